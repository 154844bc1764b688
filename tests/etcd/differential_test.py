#!/usr/bin/python3
"""Sends the same requests to Decree and to etcd, and compares the responses.

`Live` needs the path of etcd 3.7 in ETCD. With RECORD=1 it also rewrites the sample that `Recorded` replays.
"""

import ast
import lzma
import os
import unittest
from pathlib import Path

import differences
import grpc
from etcd_wire import Wire
from google.protobuf.json_format import MessageToDict
from local_cluster import STEADY_LEADER, ClusterTest
from random_requests import RandomRequests

SAMPLE = Path(__file__).with_name("sample.txt.xz")


def normalized(value, without):
    if isinstance(value, list):
        return [normalized(item, without) for item in value]
    if not isinstance(value, dict):
        return value
    return {
        name: sorted(item, key=str) if name in ("keys", "leases") else normalized(item, without)
        for name, item in value.items()
        if name not in without
    }


def read_watch(wire, create):
    """Merges a watch's responses up to the present revision."""
    stream = wire.stream("Watch/Watch").send(create_request=create)
    merged = stream.receive()
    # etcd ignores a request for progress while the watch lags. The response to an invalid watch marks each round.
    is_current = False
    while not merged.canceled and not is_current:
        stream.send(progress_request={}).send(create_request={"start_revision": -1})
        while not (response := stream.receive()).created:
            is_current |= response.watch_id == -1
            response.ClearField("header")
            response.ClearField("watch_id")
            merged.MergeFrom(response)
    stream.close()
    return merged


def outcome(wire, method, fields):
    try:
        response = read_watch(wire, fields) if method == "Watch/Watch" else wire.call(method, **fields)
    except grpc.RpcError as error:
        return {"code": error.code().name, "text": error.details()}
    without = {"cluster_id", "member_id", "raft_term"}
    if method == "Lease/LeaseTimeToLive" and response.TTL > 0:
        without.add("TTL")
    if "keys_only" in str(fields):  # see `keys-only`
        without.add("lease")
    return normalized(MessageToDict(response, preserving_proto_field_name=True), without)


def fixed_requests():
    """Cases that random requests would not reach. They start on an empty store."""
    leader = {"name": b"e", "key": b"e/9", "rev": 2, "lease": 9}
    yield "Lease/LeaseGrant", {"ID": 9, "TTL": 3600}
    yield "Election/Leader", {"name": b"e"}
    yield "Election/Campaign", {"name": b"e", "lease": 9, "value": b"1"}
    for method in ("Proclaim", "Leader", "Resign", "Proclaim", "Resign"):
        yield f"Election/{method}", {"name": b"e"} if method == "Leader" else {"leader": leader}
    yield "Election/Proclaim", {}
    yield "Lock/Lock", {"name": b"l", "lease": 9}
    yield "Lock/Unlock", {"key": b"l/9"}
    yield "KV/Put", {"key": b"a", "lease": 9, "ignore_lease": True}
    yield "KV/Put", {"key": b"a", "lease": 9, "ignore_value": True}
    yield "KV/Txn", {"success": [{}]}
    for count in (128, 129):
        yield "KV/Txn", {"success": [{"request_range": {"key": b"a"}}] * count}
    yield "KV/Range", {"key": b"a" * 5000}
    yield "KV/Compact", {"revision": 0}
    yield "Cluster/MemberRemove", {"ID": 99}
    yield "Maintenance/MoveLeader", {"targetID": 99}
    yield "Auth/Authenticate", {}


def auth_requests():
    """Sets up the users root and web, with every error on the way."""
    for name in ("root", "web"):
        yield "Auth/AuthEnable", {}
        yield "Auth/UserGet", {"name": name}
        yield "Auth/RoleGet", {"role": name}
        for _ in range(2):
            yield "Auth/UserAdd", {"name": name, "password": "secret"}
            yield "Auth/RoleAdd", {"name": name}
        yield "Auth/UserGrantRole", {"user": name, "role": "missing"}
        yield "Auth/UserRevokeRole", {"name": name, "role": name}
    for name in ("web", "root"):
        yield "Auth/AuthEnable", {}
        yield "Auth/UserGrantRole", {"user": name, "role": name}
        yield "Auth/UserGet", {"name": name}
        yield "Auth/RoleGet", {"role": name}
    for method in ("UserList", "RoleList", "UserAdd", "RoleAdd", "UserDelete", "RoleDelete", "AuthEnable", "UserList"):
        yield f"Auth/{method}", {}
    yield "KV/Range", {"key": b"a"}
    yield "Auth/Authenticate", {"name": "web", "password": "wrong"}


class Recorded(ClusterTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.start_cluster(count=1)
        self.wire = Wire(self, self.client_address(1))

    def test_responses_equal_those_of_etcd(self):
        lines = lzma.decompress(SAMPLE.read_bytes()).decode().splitlines()
        self.assertGreater(len(lines), 1000)
        for method, fields, expected in map(ast.literal_eval, lines):
            self.assertEqual(outcome(self.wire, method, fields), expected, (method, fields))

    def test_differences_are_as_documented(self):
        self.assertEqual(set(differences.PROBES), differences.documented())
        for name, probe in differences.PROBES.items():
            self.assertTrue(probe(self.wire), name)


class Live(ClusterTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        url = f"http://{self.client_address(9)}"
        flags = [f"--data-dir={self.work}/etcd", f"--listen-client-urls={url}", f"--advertise-client-urls={url}"]
        self.spawn(
            "etcd",
            [os.environ["ETCD"], *flags, f"--listen-peer-urls=http://{self.peer_address(9)}", "--log-level=error"],
        )
        self.etcd = Wire(self, self.client_address(9))
        self.record = []

    def compare(self, wire, method, fields):
        expected = outcome(self.etcd, method, fields)
        self.assertEqual(outcome(wire, method, fields), expected, (len(self.record), method, fields))
        self.record.append(repr((method, fields, expected)))
        return expected

    def test_responses_are_equal(self):
        self.start_cluster(*STEADY_LEADER)
        wires = {node: Wire(self, self.client_address(node)) for node in self.nodes}
        for method, fields in fixed_requests():
            self.compare(wires[self.leader()], method, fields)
        requests = RandomRequests(int(os.environ.get("SEED", "1")))
        compacted = 0
        for wire in wires.values():
            self.compare(wire, "KV/Range", {"key": b"a"})
            for _ in range(4000):
                method, fields = requests.next()
                if fields.get("start_revision") == compacted:  # see `previous-value`
                    fields.pop("prev_kv", None)
                header = self.compare(wire, method, fields).get("header")
                if header:
                    requests.revision = int(header["revision"])
                    compacted = fields["revision"] if method == "KV/Compact" else compacted
        if os.environ.get("RECORD"):
            SAMPLE.write_bytes(lzma.compress("\n".join(self.record[:2000]).encode()))

    def test_responses_are_equal_with_authentication(self):
        self.start_cluster("--password-cost=4", count=1)
        root = Wire(self, self.client_address(1))
        for method, fields in auth_requests():
            self.compare(root, method, fields)
        sides = {}
        for user in ("root", "web"):
            sides[user] = Wire(self, self.client_address(9)), Wire(self, self.client_address(1))
            for wire in sides[user]:
                wire.log_in(user, "secret")
        # docs/etcd.md has the differences for empty ranges and the list of leases.
        requests = RandomRequests(int(os.environ.get("SEED", "1")), empty_ranges=False)
        denials = 0
        for _ in range(6000):
            self.etcd, wire = sides["root"]
            for method, fields in requests.permissions() if requests.chance(0.05) else []:
                self.compare(wire, method, fields)
            self.etcd, wire = sides["root" if requests.chance(0.1) else "web"]
            method, fields = requests.next()
            if method in ("Watch/Watch", "KV/Compact", "Lease/LeaseLeases"):
                continue
            result = self.compare(wire, method, fields)
            requests.revision = int(result.get("header", {}).get("revision", requests.revision))
            denials += result.get("code") == "PERMISSION_DENIED"
        self.assertGreater(denials, 500)

    def test_each_documented_difference_exists(self):
        for name in sorted(differences.documented()):
            self.assertFalse(differences.PROBES[name](self.etcd), name)


if __name__ == "__main__":
    unittest.main()
