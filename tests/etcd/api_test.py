#!/usr/bin/python3
"""etcd's API where the differential test does not reach: large responses, streams, limits, administration and JSON."""

import base64
import hashlib
import http.client
import json
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

import grpc
from etcd_wire import Wire, prefix
from local_cluster import DECREED, STEADY_LEADER, ClusterTest, wait_for


class OneNode(ClusterTest):
    FLAGS = ("--range-max=8MiB", "--watch-progress=100ms", "--watches-max=40")

    def setUp(self):
        super().setUp()
        self.start_cluster(*self.FLAGS, count=1)
        self.wire = Wire(self, self.client_address(1))

    def grant(self):
        return self.wire.call("Lease/LeaseGrant", TTL=3600).ID

    def await_metric(self, name, value):
        wait_for(lambda: self.metrics(1)[name] == value)


class Ranges(OneNode):
    def test_counts_and_orders_beyond_a_page(self):
        self.wire.fill(b"k/", 25_000)
        keys = [b"k/%07d" % i for i in range(25_000)]
        everything = prefix(b"k/")
        for response in (
            self.wire.call("KV/Range", **everything),
            self.wire.call("KV/RangeStream", **everything).range_response,
            self.wire.call("KV/Txn", success=[{"request_range": everything}]).responses[0].response_range,
        ):
            self.assertEqual(([kv.key for kv in response.kvs], response.count, response.more), (keys, 25_000, False))
        for first in (0, 700, 12_000, 100, 24_999):
            page = self.wire.call("KV/Range", key=keys[first], range_end=b"k0", limit=11_000)
            self.assertEqual([kv.key for kv in page.kvs], keys[first : first + 11_000])
            self.assertEqual((page.count, page.more), (25_000 - first, first < 14_000))
        self.wire.call("KV/Put", key=keys[12_345])
        newest = self.wire.call("KV/Range", **everything, limit=1, sort_target="MOD", sort_order="DESCEND")
        self.assertEqual((newest.kvs[0].key, newest.count), (keys[12_345], 25_000))

    def test_a_response_beyond_the_limit_is_cut_only_for_a_client_that_pages(self):
        self.wire.fill(b"k/", 24, value=bytes(500_000))
        self.assertIn("--range-max", self.wire.error("KV/Range", **prefix(b"k/")))
        page = self.wire.call("KV/Range", **prefix(b"k/"), limit=100)
        self.assertEqual((page.more, page.count, 0 < len(page.kvs) < 24), (True, 24, True))
        deleted = self.wire.call("KV/DeleteRange", key=b"k/", range_end=b"k/0000007", prev_kv=True)
        self.assertEqual((deleted.deleted, len(deleted.prev_kvs)), (7, 7))
        rest = self.wire.call("KV/DeleteRange", **prefix(b"k/"))
        self.assertEqual((rest.deleted, rest.header.revision), (17, deleted.header.revision + 1))

    def test_the_largest_value_fits_a_transaction(self):
        value = bytes(3 << 19)
        self.wire.call("KV/Put", key=b"k", value=value)
        swap = self.wire.call("KV/Txn", success=[{"request_put": {"key": b"k", "value": value, "prev_kv": True}}])
        self.assertEqual(swap.responses[0].response_put.prev_kv.value, value)
        self.assertEqual(self.wire.error("KV/Put", key=b"k", value=value + b"x"), "etcdserver: request is too large")


class Streams(OneNode):
    def test_a_large_revision_is_fragmented_or_joined_or_rejected(self):
        self.wire.fill(b"k/", 24, value=bytes(500_000))
        fragmented = self.wire.watch(**prefix(b"k/"), prev_kv=True, fragment=True)
        joined = self.wire.watch(**prefix(b"k/000000"), prev_kv=True)
        rejected = self.wire.watch(**prefix(b"k/"), prev_kv=True)
        self.wire.call("KV/DeleteRange", **prefix(b"k/"))
        self.assertEqual([len(event.prev_kv.value) for event in joined.receive().events], [500_000] * 10)
        parts = [fragmented.receive()]
        while parts[-1].fragment:
            parts.append(fragmented.receive())
        self.assertEqual((sum(len(part.events) for part in parts), len(parts) > 1), (24, True))
        self.assertIn("--range-max", rejected.receive().cancel_reason)
        self.assertTrue(rejected.send(create_request={"key": b"k"}).receive().created)

    def test_a_reader_that_stops_catches_up_from_history(self):
        slow = Wire(self, self.client_address(1), [("grpc.http2.bdp_probe", 0)]).watch(**prefix(b"k/"))
        self.wire.fill(b"k/", 300, value=bytes(100_000))
        slow.send(progress_request={})
        keys = []
        while (response := slow.receive()).events:
            keys += [event.kv.key for event in response.events]
        self.assertEqual((keys, response.watch_id), ([b"k/%07d" % i for i in range(300)], -1))

    def test_progress_cancellation_and_the_limit(self):
        quiet = self.wire.watch(key=b"quiet", progress_notify=True)
        revision = self.wire.call("KV/Put", key=b"other").header.revision
        wait_for(lambda: quiet.receive().header.revision == revision)
        stream = self.wire.stream("Watch/Watch")
        created = [stream.send(create_request={"key": b"k"}).receive() for _ in range(30)]
        self.assertEqual([response.watch_id for response in created], [*range(29), -1])
        self.assertIn("--watches-max", created[-1].cancel_reason)
        self.assertTrue(stream.send(cancel_request={"watch_id": 3}).receive().canceled)
        self.await_metric("decree_watches", 29)
        stream.close()
        self.await_metric("decree_watches", 1)

    def test_waiters_are_served_in_order_and_leave_when_cancelled(self):
        leases = [self.grant() for _ in range(5)]
        held = self.wire.call("Lock/Lock", name=b"l", lease=leases[0])
        waiters = []
        for lease in leases[1:]:
            waiters.append(self.wire.start("Lock/Lock", name=b"l", lease=lease))
            wait_for(lambda: self.wire.call("KV/Range", **prefix(b"l/")).count == len(waiters) + 1)
        waiters[0].cancel()
        self.wire.call("Lease/LeaseRevoke", ID=leases[2])
        self.assertRaisesRegex(grpc.RpcError, "session is expired", next, waiters[1])
        wait_for(lambda: self.wire.call("KV/Range", **prefix(b"l/")).count == 3)
        self.wire.call("Lock/Unlock", key=held.key)
        self.assertEqual(next(waiters[2]).key, b"l/%x" % leases[3])
        self.await_metric("decree_lock_waiters", 1)

    def test_cancelling_an_earlier_attempt_does_not_remove_a_later_one(self):
        held = self.wire.call("Lock/Lock", name=b"l")
        lease = self.grant()
        attempts = []
        for _ in range(2):
            attempts.append(self.wire.start("Lock/Lock", name=b"l", lease=lease))
            self.await_metric("decree_lock_waiters", len(attempts))
        attempts[0].cancel()
        self.await_metric("decree_lock_waiters", 1)
        self.wire.call("Lock/Unlock", key=held.key)
        self.assertEqual(self.wire.call("KV/Range", key=next(attempts[1]).key).count, 1)

    def test_shutdown_ends_streams_as_unavailable(self):
        lease = self.grant()
        self.wire.call("Lock/Lock", name=b"l")
        renewals = self.wire.stream("Lease/LeaseKeepAlive")
        self.assertEqual(renewals.send(ID=lease).receive().TTL, 3600)
        calls = [
            renewals.responses,
            self.wire.watch(key=b"k").responses,
            self.wire.start("Lock/Lock", name=b"l", lease=lease),
        ]
        self.await_metric("decree_lock_waiters", 1)
        self.assertEqual(self.stop(1), 0)
        self.assertEqual([call.code() for call in calls], [grpc.StatusCode.UNAVAILABLE] * 3)

    def test_a_snapshot_restores_with_its_leases_and_ends_old_watches(self):
        lease = self.grant()
        self.wire.fill(b"k/", 3, lease=lease)
        revision = self.wire.call("KV/Put", key=b"k/0000001").header.revision
        file = b"".join(part.blob for part in self.wire.start("Maintenance/Snapshot"))
        self.assertEqual((len(file) % 512, file[-32:]), (32, hashlib.sha256(file[:-32]).digest()))
        (self.work / "file").write_bytes(file)
        flags = [f"--data={self.work}/n2", "--cluster=new", "--node=2", f"--member={self.members()[1]}"]
        subprocess.run([DECREED, "restore", self.work / "file", *flags, f"--revision-min={2**51}"], check=True)
        self.start(2)
        self.await_ready(2)
        restored = Wire(self, self.client_address(2))
        self.assertGreaterEqual(restored.watch(key=b"k", start_revision=revision + 1).receive().compact_revision, 2**51)
        self.assertEqual(restored.call("Lease/LeaseTimeToLive", ID=lease, keys=True).keys, [b"k/0000000", b"k/0000002"])
        restored.call("Lease/LeaseRevoke", ID=lease)
        self.assertEqual(restored.call("KV/Range", **prefix(b"k/")).count, 1)


class Gateway(OneNode):
    def post(self, path, body, address=None, **headers):
        self.connection = http.client.HTTPConnection(address or self.client_address(1), timeout=90)
        self.addCleanup(self.connection.close)
        self.connection.request("POST", path, json.dumps(body) if isinstance(body, dict) else body, headers)
        return self.connection.getresponse()

    def test_unary_calls_share_a_connection(self):
        value = base64.b64encode(bytes(1_200_000)).decode()
        txn = {"success": [{"requestPut": {"key": "aw==", "value": value}}], "unknown": 1}
        self.assertEqual(json.load(self.post("/v3beta/kv/txn", txn, Expect="100-continue"))["header"]["revision"], "2")
        self.connection.request("POST", "/v3/kv/range", b'\xef\xbb\xbf{"key": "aw==", "limit": 1}\r\n')
        kv = {"key": "aw==", "value": value, "create_revision": "2", "mod_revision": "2", "version": "1"}
        self.assertEqual(json.load(self.connection.getresponse())["kvs"], [kv])
        self.connection.request("GET", "/version")
        self.assertEqual(json.load(self.connection.getresponse())["etcdserver"], "3.6.0")

    def test_metadata_chooses_the_read_mode(self):
        revision = self.wire.call("KV/Put", key=b"k", value=b"v").header.revision
        key, keys = {"key": "aw=="}, {"key": "aw==", "range_end": "bA==", "serializable": True}

        def read(mode, path, body):
            before = json.loads(self.decree("status", "--json"))[0]["reads"]
            response = json.load(self.post(f"/v3/kv/{path}", body, **{"Grpc-Metadata-Decree-Read": mode}))
            after = json.loads(self.decree("status", "--json"))[0]["reads"]
            return str(response), {kind for kind in after if after[kind] > before[kind]}

        for path, body in [("range", key), ("range", keys), ("txn", {"success": [{"request_range": key}]})]:
            for mode, kind in [
                ("stale", "stale"),
                ("quorum", "by_round"),
                ("bounded=1h", "stale"),
                (f"at-least={revision}", "stale"),
            ]:
                response, kinds = read(mode, path, body)
                self.assertIn("'value': 'dg=='", response)
                self.assertEqual(kinds, {kind}, mode)
            self.assertIn("decree-read must be", read("st\xe4le\tx", path, body)[0])
        self.assertIn("decree-read must be", read("bounded=200", "range", key)[0])
        self.assertIn("newest is", read(f"at-least={revision + 1}", "range", key)[0])

    def test_many_chunked_requests_wait_together(self):
        body = b'{"create_request": {"key": "aw=="}}'
        connections = [http.client.HTTPConnection(self.client_address(1), timeout=90) for _ in range(60)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.request(
                "POST", "/v3/watch", b"%x\r\n%s\r\n" % (len(body), body), {"Transfer-Encoding": "chunked"}
            )
        for connection in connections:
            connection.send(b"0\r\n\r\n")
            self.assertIn(b"created", connection.getresponse().readline())

    def test_errors_name_their_cause(self):
        for path, body, status, text in (
            ("/v3/kv/put", "", 400, "etcdserver: key is not provided"),
            ("/v3/kv/put", b"{\xff", 400, "not JSON"),
            ("/v3/kv/put", "5", 400, "PutRequest"),
            ("/v3/kv/put", {"key": "not base64!"}, 400, "base64"),
            ("/v3/kv/put", "{}{}", 400, "one message"),
            ("/v3/kv/txn", "[" * 100_000, 400, "too many fields"),
            ("/v3/lease/revoke", {"ID": 5}, 404, "etcdserver: requested lease not found"),
            ("/v3/nothing", {}, 404, "no such method"),
        ):
            response = self.post(path, body)
            self.assertIn(text, json.load(response)["message"])
            self.assertEqual(response.status, status, text)
        self.assertEqual(self.post("/v3/kv/put", None, **{"Content-Length": "9000000"}).status, 413)
        self.assertEqual(self.post("/v3/kv/put", {"key": "aw=="}, Origin="http://page.example").status, 403)
        self.assertEqual(self.post("/v3/kv/put", {"key": "aw=="}, self.http_address(1)).status, 404)
        self.assertEqual(self.wire.call("KV/Range", key=b"k").count, 0)

    def test_streams_send_a_line_per_message(self):
        self.assertEqual(
            json.load(self.post("/v3/lease/keepalive", {"ID": str(self.grant())}))["result"]["TTL"], "3600"
        )
        watch = self.post("/v3/watch", '{"create_request": {"key": "YQ=="}} {"create_request": {"key": "aw=="}}')
        self.assertEqual([json.loads(watch.readline())["result"]["created"] for _ in range(2)], [True] * 2)
        self.wire.call("KV/Put", key=b"k", value=b"v")
        self.assertEqual(json.loads(watch.readline())["result"]["events"][0]["kv"]["value"], "dg==")
        self.await_metric("decree_watches", 2)
        self.connection.close()
        self.await_metric("decree_watches", 0)
        self.post("/v3/watch", {"create_request": {"key": "aw=="}}).readline()
        self.assertEqual(self.stop(1), 0)


class Cluster(ClusterTest):
    def test_members_hashes_and_the_loss_of_the_quorum(self):
        self.start_cluster(*STEADY_LEADER)
        wires = {node: Wire(self, self.client_address(node)) for node in self.nodes}
        members = wires[1].call("Cluster/MemberList", linearizable=True).members
        self.assertEqual(
            [member.clientURLs for member in members], [[f"http://{self.client_address(n)}"] for n in wires]
        )
        hashes = set()
        for value in (b"a", b"b"):
            wires[1].call("KV/Put", key=b"k", value=value)
            hashes |= {wire.call("Maintenance/HashKV").hash for wire in wires.values()}
        self.assertEqual(len(hashes), 2)
        leader = self.leader()
        follower = wires[leader % 3 + 1]
        self.assertEqual(follower.call("Maintenance/Status").leader, leader)
        self.assertEqual(follower.error("Maintenance/MoveLeader", targetID=leader), "etcdserver: not leader")
        for version in range(3, 20):
            follower.call("KV/Put", key=b"k")
            self.assertEqual(follower.call("KV/Range", key=b"k", serializable=True).kvs[0].version, version)
        for _ in range(100):
            revision = follower.call("KV/Put", key=b"other").header.revision
            follower.call("KV/Compact", revision=revision)
            self.assertIn("compacted", follower.error("KV/Range", key=b"k", revision=revision - 1, serializable=True))

        strict, lenient = follower.watch([("hasleader", "true")], key=b"k"), follower.watch(key=b"k")
        for node in set(wires) - {leader % 3 + 1}:
            self.stop(node, signal.SIGKILL)
        self.assertRaisesRegex(grpc.RpcError, "etcdserver: no leader", strict.receive)
        follower.metadata = [("hasleader", "true")]
        self.assertEqual(follower.error("KV/Put", key=b"k"), "etcdserver: no leader")
        self.start(leader)
        self.decree("put", "k", "back")
        self.assertEqual(lenient.receive().events[0].kv.value, b"back")


class Memory(OneNode):
    """Each load must stay within the default --memory, without the help of the memory guard."""

    FLAGS = ("--compaction=off",)

    def tearDown(self):
        with open(f"/proc/{self.nodes[1].pid}/status") as status:
            peak_mib = next(int(line.split()[1]) >> 10 for line in status if line.startswith("VmHWM"))
        print(f"{self.id()}: peak {peak_mib} MiB")
        self.assertLess(peak_mib, 896)

    def test_watches_that_nobody_reads(self):
        for _ in range(10):
            wire = Wire(self, self.client_address(1), [("grpc.http2.bdp_probe", 0)])
            for stream in [wire.stream("Watch/Watch") for _ in range(100)]:
                for _ in range(10):
                    stream.send(create_request=prefix(b"k/"))
        self.await_metric("decree_watches", 10_000)
        reader = self.wire.watch(key=b"last")
        self.wire.fill(b"k/", 20_000, value=bytes(5000))
        self.wire.call("KV/Put", key=b"last")
        self.assertEqual(len(reader.receive().events), 1)

    def test_as_many_leases_as_allowed(self):
        for _ in range(400):
            for call in [self.wire.start("Lease/LeaseGrant", TTL=3600) for _ in range(500)]:
                list(call)
        self.assertIn("limit of 200,000 leases", self.wire.error("Lease/LeaseGrant", TTL=3600))
        self.assertEqual(len(self.wire.call("Lease/LeaseLeases").leases), 200_000)
        self.assertEqual(self.decree("lease", "list").count("\n"), 200_000)
        self.decree("backup", self.work / "file")
        self.decree("backup", "--verify", self.work / "file")

    def test_unlimited_ranges_over_a_million_keys(self):
        self.wire.fill(b"k/", 1_000_000, value=bytes(100))
        with ThreadPoolExecutor(6) as pool:
            counts = pool.map(lambda _: len(self.wire.call("KV/Range", **prefix(b"k/")).kvs), range(6))
        self.assertEqual(list(counts), [1_000_000] * 6)


if __name__ == "__main__":
    unittest.main()
