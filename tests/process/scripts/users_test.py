#!/usr/bin/python3
"""Users and roles on real processes: the rule of every method, tokens, revocations and recovery."""

import base64
import http.client
import json
import signal
import subprocess
import unittest

import grpc
from etcd_wire import METHODS, Wire, prefix
from local_cluster import BIN, DECREED, STEADY_LEADER, TOP, ClusterTest, wait_for

CHEAP = "--password-cost=4"
KEY, LEASE = b"secret/k", 7
NAMED = {"key": KEY}
LOCK = {"name": b"secret/l", "lease": 8}
LEADER = {"leader": {"name": b"secret/l", "key": b"secret/l/8", "rev": 1, "lease": 8}}
USER, ROLE = {"name": "other"}, {"role": "other"}

# Each method of the client port, with who may call it and a request that needs just that.
PUBLIC = {
    "grpc.health.v1.Health": {"Check": {}, "Watch": {}},
    "grpc.reflection.v1alpha.ServerReflection": {"ServerReflectionInfo": {"list_services": ""}},
    "decree.v1.Admin": {"NodeStatus": {}, "Status": {}},
    "decree.v1.Auth": {"Authenticate": {"user": "nobody", "password": "nobody-secret"}, "Get": {}},
    "etcdserverpb.Auth": {"AuthStatus": {}, "Authenticate": {"name": "nobody", "password": "nobody-secret"}},
    # Those that change members, and Downgrade, only respond that they are not supported.
    "etcdserverpb.Cluster": {"MemberList": {}, "MemberAdd": {}, "MemberUpdate": {}, "MemberPromote": {}},
    "etcdserverpb.Maintenance": {"Status": {}, "Alarm": {}, "Downgrade": {}},
}
ANY_USER = {
    "decree.v1.KV": {
        "OpenSession": {},
        "CloseSession": {"header": {"session": 5}},
        "Outcome": {"header": {"session": 5, "number": 1}},
    },
    "decree.v1.Leases": {"Grant": {"ttl_ms": 60_000}},
    "etcdserverpb.Lease": {"LeaseGrant": {"TTL": 60}},
}
READERS = {
    "decree.v1.KV": {
        "Get": NAMED,
        "History": NAMED,
        "Range": {"prefix": KEY},
        "StreamRange": {"prefix": KEY},
        "Txn": {"compares": [{"key": KEY, "version": 1}]},
        "Pipeline": {"requests": [{"id": 1, "get": NAMED}]},
    },
    "decree.v1.Watches": {"Watch": {"create": NAMED}},
    "decree.v1.Leases": {"Get": {"lease": LEASE, "with_keys": True}, "List": {}},
    "decree.v1.Locks": {"Observe": {"name": b"secret"}},
    "etcdserverpb.KV": {"Range": NAMED, "RangeStream": NAMED, "Txn": {"failure": [{"request_range": NAMED}]}},
    "etcdserverpb.Watch": {"Watch": {"create_request": NAMED}},
    "etcdserverpb.Lease": {"LeaseTimeToLive": {"ID": LEASE, "keys": True}, "LeaseLeases": {}},
    "v3electionpb.Election": {"Leader": {"name": b"secret"}, "Observe": {"name": b"secret"}},
}
WRITERS = {
    "decree.v1.KV": {
        **dict.fromkeys(["Put", "Delete", "PutIfAbsent", "Add", "Max", "Min", "Append"], NAMED),
        "CompareAndSwap": NAMED | {"expected_version": 9},
        "CompareAndDelete": NAMED | {"expected_version": 9},
        "DeleteRange": {"prefix": KEY},
    },
    "decree.v1.Leases": {"Renew": {"leases": [LEASE]}, "Revoke": {"lease": LEASE}},
    "decree.v1.Locks": {"Acquire": LOCK},
    "etcdserverpb.KV": {"Put": NAMED, "DeleteRange": NAMED},
    "etcdserverpb.Lease": {"LeaseKeepAlive": {"ID": LEASE}, "LeaseRevoke": {"ID": LEASE}},
    "v3lockpb.Lock": {"Lock": LOCK, "Unlock": NAMED},
    "v3electionpb.Election": {"Campaign": LOCK, "Proclaim": LEADER, "Resign": LEADER},
}
ROOT = {
    "decree.v1.KV": {"Compact": {"revision": 1}},
    "decree.v1.Admin": {
        "TransferLeadership": {},
        "ChangeMembers": {"promote": {"node": 9}},
        "ClearAlarms": {},
        "ReadBackup": {},
        "JumpRevision": {"revision_min": 1},
    },
    "decree.v1.Auth": {"Change": {"action": "ACTION_ADD_ROLE", "role": "new"}},
    "etcdserverpb.KV": {"Compact": {"revision": 2}},
    "etcdserverpb.Cluster": {"MemberRemove": {"ID": 9}},
    "etcdserverpb.Maintenance": {
        **{name: {} for name in ("Defragment", "Hash", "HashKV", "Snapshot")},
        "MoveLeader": {"targetID": 9},
    },
    "etcdserverpb.Auth": {
        **{name: {} for name in ("AuthEnable", "UserList", "RoleList")},
        **dict.fromkeys(["UserGet", "UserDelete", "RoleAdd"], USER),
        **dict.fromkeys(["UserAdd", "UserChangePassword"], USER | {"password": "p"}),
        **dict.fromkeys(["RoleGet", "RoleDelete"], ROLE),
        "UserGrantRole": ROLE | {"user": "other"},
        "UserRevokeRole": ROLE | USER,
        "RoleGrantPermission": USER | {"perm": NAMED},
        "RoleRevokePermission": ROLE | NAMED,
        "AuthDisable": {},
    },
}
# Each caller may call the methods of one more table than the one before.
RULES = [PUBLIC, ANY_USER, READERS, WRITERS, ROOT]
CALLERS = [None, "nobody", "reader", "writer", "root"]


class WithUsers(ClusterTest):
    def start_with_users(self, *flags, count=1):
        self.start_cluster(CHEAP, *flags, count=count)
        for name, access in [("nobody", None), ("reader", "read"), ("writer", "readwrite"), ("root", None)]:
            self.decree("role", "add", name)
            if access:
                self.decree("role", "grant", name, access, "--prefix=")
            self.decree("user", "add", name, f"--role={name}", "--new-password-file=-", input=f"{name}-secret".encode())
        self.decree("auth", "enable", stderr=subprocess.DEVNULL)

    def login(self, user):
        (self.work / user).write_text(f"{user}-secret\r\n")
        return [f"--user={user}", f"--password-file={self.work / user}"]

    def root(self, *words, **options):
        return self.decree(*self.login("root"), *words, **options)

    def wire(self, user, node=1):
        wire = Wire(self, self.client_address(node))
        if user:
            wire.log_in(user, f"{user}-secret")
        return wire

    def failure(self, *words):
        command = [BIN / "decree", f"--endpoints={self.client_address(1)}", *words]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        self.assertNotEqual(result.returncode, 0, words)
        return result.stderr


class Rules(WithUsers):
    def is_denied(self, wire, method, fields):
        stream = wire.stream(method).send(**fields)
        stream.requests.put(None)
        try:
            response = stream.receive()
        except grpc.RpcError as error:
            codes = (grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.UNAUTHENTICATED)
            return error.code() in codes or error.details() == "etcdserver: user name is empty"
        finally:
            stream.close()
        # Streams report a denial in a response.
        texts = ("REASON_PERMISSION_DENIED", "REASON_NO_CREDENTIALS", "permission denied", "user name is empty")
        return any(text in str(response) for text in texts)

    def test_every_method_has_a_rule_and_obeys_it(self):
        self.start_with_users()
        wires = [self.wire(user) for user in CALLERS]
        rules = {
            f"{service}/{name}": (level, fields)
            for level, table in enumerate(RULES)
            for service, methods in table.items()
            for name, fields in methods.items()
        }
        listed = wires[0].call("ServerReflection/ServerReflectionInfo", list_services="").list_services_response
        offered = {service.name for service in listed.service}
        self.assertEqual(offered, {method.split("/")[0] for method in rules})
        self.assertEqual({method for method in METHODS if method.split("/")[0] in offered}, set(rules))
        for method, (level, fields) in rules.items():
            for lease in (LEASE, 8):
                wires[-1].error("Lease/LeaseRevoke", ID=lease)
                wires[-1].call("Lease/LeaseGrant", ID=lease, TTL=600)
            wires[-1].call("KV/Put", key=KEY, value=b"1", lease=LEASE)
            verdicts = [self.is_denied(wire, method, fields) for wire in wires[: level + 1]]
            with self.subTest(method):
                self.assertEqual(verdicts, [True] * level + [False])

    def test_what_a_write_reveals_needs_the_right_to_read(self):
        self.start_with_users()
        self.root("role", "grant", "nobody", "write", "--prefix=w/")
        wire = self.wire("nobody")
        wire.call("KV/Put", key=b"w/k")
        for method, fields in [
            ("KV/Put", {"key": b"w/k", "prev_kv": True}),
            ("KV/DeleteRange", {**prefix(b"w/"), "prev_kv": True}),
            ("KV/DeleteRange", {"key": b"w/", "range_end": b"x"}),
            ("decree.v1.KV/DeleteRange", {"prefix": b"w/", "partial": True, "keys_max": 1}),
            ("decree.v1.KV/Add", {"key": b"w/k"}),
            ("decree.v1.KV/PutIfAbsent", {"key": b"w/k"}),
            ("decree.v1.KV/Put", {"key": b"w/k", "header": {"guard": {"key": b"w/k"}}}),
            ("decree.v1.KV/Txn", {"otherwise": [{"txn": {"then": [{"put": NAMED}]}}]}),
            ("decree.v1.KV/Pipeline", {"requests": [{"id": 1, "put": NAMED}]}),
        ]:
            self.assertTrue(self.is_denied(wire, method, fields), (method, fields))
        self.assertTrue(self.is_denied(self.wire("writer"), "Maintenance/Alarm", {"action": "DEACTIVATE", "alarm": 2}))

    def test_a_session_belongs_to_its_user(self):
        self.start_with_users()
        writer = self.wire("writer")
        header = {"session": writer.call("KV/OpenSession").session, "number": 1, "first_unanswered": 1}
        writer.call("decree.v1.KV/Put", header=header, **NAMED)
        self.assertEqual(writer.call("KV/Outcome", header=header).answer.version, 1)
        self.assertIn("session", self.wire("reader").error("KV/Outcome", header=header))


class Users(WithUsers):
    def test_a_revocation_holds_at_every_node_at_once(self):
        self.start_with_users(*STEADY_LEADER, count=3)
        root, wires = self.wire("root"), [self.wire("writer", node) for node in self.nodes]
        for wire in wires * 5:
            root.call("Auth/UserGrantRole", user="writer", role="writer")
            wire.call("KV/Put", **NAMED)
            watch = wire.watch(key=b"quiet")
            root.call("Auth/UserRevokeRole", name="writer", role="writer")
            self.assertEqual(
                {wire.error(method, **NAMED) for method in ("KV/Range", "KV/Put")}, {"etcdserver: permission denied"}
            )
            self.assertIn("permission denied", watch.receive().cancel_reason)

    def test_a_node_that_lags_enforces_the_rights_on_leases(self):
        self.start_with_users(*STEADY_LEADER, count=3)
        self.root("role", "grant", "nobody", "write", "--prefix=own/")
        follower = self.leader() % 3 + 1
        root, wire = self.wire("root", self.leader()), self.wire("nobody", follower)
        for method, field, fields in [("KV/Put", "lease", {"key": b"own/k"}), ("Lease/LeaseKeepAlive", "ID", {})] * 2:
            lease = root.call("Lease/LeaseGrant", TTL=600).ID
            wire.call("Lease/LeaseKeepAlive", ID=lease)
            self.nodes[follower].send_signal(signal.SIGSTOP)
            root.call("KV/Put", lease=lease, **NAMED)
            call = wire.start(method, **fields, **{field: lease})
            self.nodes[follower].send_signal(signal.SIGCONT)
            self.assertRaisesRegex(grpc.RpcError, "permission denied", next, call)

    def test_a_token_ends_with_its_password_and_its_user_but_not_with_a_crash(self):
        self.start_with_users()
        reader, writer = self.wire("reader"), self.wire("writer")
        self.stop(1, signal.SIGKILL)
        self.start(1, CHEAP)
        wait_for(lambda: [wire.error("KV/Range", **NAMED) for wire in (reader, writer)] == ["", ""])
        self.root("user", "passwd", "reader", "--new-password-file=-", input=b"reader-secret")
        self.root("user", "delete", "writer")
        self.root("user", "add", "writer", "--role=writer", "--new-password-file=-", input=b"writer-secret")
        self.assertEqual(
            {wire.error("KV/Range", **NAMED) for wire in (reader, writer)}, {"etcdserver: invalid auth token"}
        )
        self.assertRegex(self.log(1), r'audit: delete-user user="writer" by="root"')
        self.assertNotIn("-secret", self.log(1))
        self.assertFalse(
            [file for file in self.work.glob("n1/**/*") if file.is_file() and b"-secret" in file.read_bytes()]
        )

    def test_a_restarted_node_without_a_quorum_keeps_the_rights_that_it_has_applied(self):
        self.start_with_users(count=3)
        self.root("user", "revoke", "reader", "reader")
        for node in self.nodes:
            self.assertIn("denied", self.wire("reader", node).error("KV/Range", **NAMED))
        for process in self.nodes.values():
            process.kill()
        self.nodes[1].wait()
        self.start(1, CHEAP)
        self.await_body(1, "/readyz", "no_quorum")
        for user in None, "reader", "writer":
            error = self.wire(user).error("decree.v1.KV/Get", read="READ_MODE_STALE", **NAMED)
            self.assertEqual(error == "", user == "writer", error)
        self.assertEqual(self.wire(None).error("KV/Range", serializable=True, **NAMED), "etcdserver: no leader")

    def test_a_node_that_joins_serves_nothing_without_a_login(self):
        self.start_with_users()
        addresses = [f"--peer-address={self.peer_address(2)}", f"--client-address={self.client_address(2)}"]
        join = ["join", f"--data={self.work}/n2", f"--endpoints={self.client_address(1)}", *addresses]
        subprocess.run([DECREED, *join, *self.login("root")], check=True, stdout=subprocess.DEVNULL)
        self.stop(1)
        self.start(2)
        stranger = self.wire(None, 2)
        self.assertNotEqual(stranger.error("decree.v1.KV/Get", read="READ_MODE_STALE", **NAMED), "")
        self.assertNotEqual(stranger.error("decree.v1.Admin/ClearAlarms"), "")
        self.assertIn("catching up", stranger.error("Watch/Watch", create_request=NAMED))
        self.assertEqual(stranger.error("Maintenance/Status"), "")

    def test_audit_lines_tell_names_and_rights_apart_at_any_log_level(self):
        self.start_cluster("--log-level=error", count=1)
        self.decree("role", "add", 'é" by="bob')
        self.decree("role", "grant", 'é" by="bob', "read", "--single=k")
        self.assertIn(r'role="\xc3\xa9\" by=\"bob" right=read on=key by=""', self.log(1))

    def test_a_wait_outlasts_new_passwords_and_blanks_in_their_file(self):
        self.start_with_users()
        self.root("put", "l/holder", "")
        (self.work / "blanks").write_text("writer-secret \t\n  \n")
        login = ["--user=writer", f"--password-file={self.work}/blanks", f"--endpoints={self.client_address(1)}"]
        waiter = self.spawn("waiter", [BIN / "decree", *login, "--timeout=1m", "lock", "l", "--ttl=5m", "--", "true"])
        for _ in range(2):
            wait_for(lambda: self.root("count", "l/").strip() == "2")
            self.root("user", "passwd", "writer", "--new-password-file=-", input=b"writer-secret")
        self.root("del", "l/holder")
        self.assertEqual(waiter.wait(120), 0)

    def test_the_client_outlives_its_tokens(self):
        self.start_with_users("--token-ttl=1s")
        script = f"sleep 2.5; {BIN}/decree put k v --guard $DECREE_GUARD"
        wire = self.wire("reader")
        self.assertIn("revision", self.decree(*self.login("writer"), "lock", "l", "--", "sh", "-c", script))
        self.assertEqual(wire.error("KV/Range", **NAMED), "etcdserver: invalid auth token")

    def test_a_restore_keeps_users_and_ends_tokens(self):
        self.start_with_users()
        old = self.wire("reader")
        self.assertIn("root", self.failure(*self.login("writer"), "backup", self.work / "file"))
        self.root("backup", self.work / "file")
        flags = [f"--data={self.work}/n2", "--cluster=new", "--node=2", f"--member={self.members()[1]}"]
        subprocess.run([DECREED, "restore", self.work / "file", *flags], check=True, stdout=subprocess.DEVNULL)
        self.start(2, CHEAP)
        self.await_ready(2)
        restored = self.wire("reader", 2)
        self.assertEqual(restored.error("KV/Range", **NAMED), "")
        self.assertEqual(restored.error("KV/Put", **NAMED), "etcdserver: permission denied")
        restored.metadata = old.metadata
        self.assertEqual(restored.error("KV/Range", **NAMED), "etcdserver: invalid auth token")

    def test_a_lost_root_password_is_replaced(self):
        self.start_with_users()
        (self.work / "recovery").write_text("one-time\n")
        recovery = ["--user=root", f"--password-file={self.work}/recovery"]
        self.assertIn("password is wrong", self.failure(*recovery, "user", "list"))
        self.stop(1)
        self.start(1, CHEAP, f"--recovery-password-file={self.work}/recovery")
        self.decree(*recovery, "user", "passwd", "root", "--new-password-file=-", input=b"one-time")
        self.stop(1)
        self.start(1, CHEAP)
        self.assertIn("reader\tpassword\treader", self.decree(*recovery, "user", "list"))

    def test_the_gateway_takes_a_token(self):
        self.start_with_users()
        connection = http.client.HTTPConnection(self.client_address(1), timeout=60)
        self.addCleanup(connection.close)

        def post(path, body, **headers):
            connection.request("POST", path, json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, json.load(response)

        token = post("/v3/auth/authenticate", {"name": "reader", "password": "reader-secret"})[1]["token"]
        key = {"key": base64.b64encode(KEY).decode()}
        self.assertEqual(post("/v3/kv/range", key, Authorization=token)[0], 200)
        self.assertEqual(post("/v3/kv/put", key, Authorization=token)[0], 403)
        self.assertEqual(post("/v3/kv/range", key)[0], 400)

    def test_a_node_joins_and_is_rebuilt(self):
        self.start_with_users(count=3)
        join = [DECREED, "join", f"--data={self.work}/n4", f"--endpoints={self.client_address(1)}"]
        join += [f"--peer-address={self.peer_address(4)}", f"--client-address={self.client_address(4)}"]
        self.assertIn(b"--user", subprocess.run(join, capture_output=True, check=False).stderr)
        subprocess.run([*join, *self.login("root")], check=True, stdout=subprocess.DEVNULL)
        self.start(4, CHEAP)
        self.stop(2)
        subprocess.run([DECREED, "rebuild", f"--data={self.work}/n2"], check=True, stdout=subprocess.DEVNULL)
        self.start(2, CHEAP)
        self.await_ready(2)
        self.assertIn("n4", self.decree("member", "list"))
        self.assertIn(
            "written", self.root("put", "k", "written") + self.decree(*self.login("reader"), "get", "k", nodes=[2])
        )
        self.assertEqual(
            self.wire(None, 2).error("KV/Range", serializable=True, **NAMED), "etcdserver: user name is empty"
        )

    def test_a_certificate_names_its_user(self):
        for words in [["init"], ["node", "node", "127.0.0.1"], ["client", "root"], ["client", "web"]]:
            subprocess.run([TOP / "deploy/certs.sh", self.work, *words], check=True, stdout=subprocess.DEVNULL)
        files = {"cert": "node.crt", "key": "node.key", "ca": "ca.crt"}
        self.start_cluster(*[f"--client-{kind}={self.work / file}" for kind, file in files.items()], count=1)
        root, web = (
            [f"--cacert={self.work}/ca.crt", f"--cert={self.work}/{name}.crt", f"--key={self.work}/{name}.key"]
            for name in ("root", "web")
        )
        self.decree(*root, "user", "add", "root", "--no-password", "--role=root")
        self.assertIn("peer TLS", self.decree(*root, "auth", "enable", stderr=subprocess.STDOUT))
        self.assertIn("web", self.failure(*web, "get", "web/k"))
        self.decree(*root, "role", "add", "web")
        self.decree(*root, "role", "grant", "web", "readwrite", "--prefix=web/")
        self.decree(*root, "user", "add", "web", "--no-password", "--role=web")
        self.decree(*web, "put", "web/k", "v")
        self.assertIn("permission", self.failure(*web, "put", "web", "v"))
        self.assertEqual(self.decree(*web, "auth", "status"), "authentication is on; you are web\n")


class Tokens(WithUsers):
    def test_only_a_token_of_etcd_lasts_while_it_is_used(self):
        self.start_with_users("--token-ttl=3s")
        for sliding in "on", "off":
            used, native = self.wire("reader"), self.wire(None)
            login = native.call("decree.v1.Auth/Authenticate", user="reader", password="reader-secret")
            native.metadata = [("token", login.token)]
            errors = wait_for(
                lambda wires=(native, used): (now := [w.error("KV/Range", **NAMED) for w in wires])[0] and now
            )
            self.assertEqual(errors[1] == "", sliding == "on")
            self.stop(1)
            self.start(1, CHEAP, "--token-ttl=3s", "--token-sliding=off")


if __name__ == "__main__":
    unittest.main()
