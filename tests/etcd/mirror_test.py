#!/usr/bin/python3
"""`decree mirror`. The source is the etcd that ETCD names, or else a second Decree, which speaks the same API."""

import itertools
import os
import signal
import subprocess
import threading
import unittest

from etcd_wire import Wire, prefix
from local_cluster import BIN, DECREED, TOP, ClusterTest, wait_for
from peer_proxy import PeerProxy

EVERYTHING = {"key": b"\0", "range_end": b"\0"}


class MirrorTest(ClusterTest):
    def start_source(self, *flags):
        address, data = self.client_address(9), self.work / "source"
        if "ETCD" in os.environ:
            url = f"http{'s' if flags else ''}://{address}"
            command = [os.environ["ETCD"], f"--data-dir={data}", f"--listen-client-urls={url}", "--log-level=error"]
            command += [f"--advertise-client-urls={url}", f"--listen-peer-urls=http://{self.peer_address(9)}", *flags]
        else:
            if not data.exists():
                init = ["init", f"--data={data}", "--cluster=source", "--node=9", f"--member={self.members(9)[8]}"]
                subprocess.run([DECREED, *init], check=True, stdout=subprocess.DEVNULL)
            command = [DECREED, "serve", f"--data={data}", "--password-cost=4"]
        self.source_process = self.spawn("source", command)
        self.source = Wire(self, address)
        wait_for(lambda: flags or "etcdserver: no leader" not in self.source.error("KV/Range", key=b"k"))

    def mirror_command(self, *flags):
        endpoints = ",".join(map(self.client_address, self.nodes))
        return [BIN / "decree", "mirror", f"--endpoints={endpoints}", f"--from-etcd={self.client_address(9)}", *flags]

    def mirror(self, *flags, **environment):
        """Returns the exit code and the output."""
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "env": os.environ | environment}
        result = subprocess.run(self.mirror_command(*flags), text=True, timeout=300, check=False, **options)
        return result.returncode, result.stdout

    def follow(self, *flags):
        log = self.work / "mirror.log"
        log.unlink(missing_ok=True)
        process = self.spawn("mirror", self.mirror_command(*flags))
        wait_for(lambda: "following" in log.read_text() or process.poll() is not None)
        self.assertIsNone(process.poll())
        return process

    def assert_fails(self, text, *flags):
        code, output = self.mirror(*flags)
        self.assertIn(text, output)
        self.assertNotEqual(code, 0)


class WithSource(MirrorTest):
    def setUp(self):
        super().setUp()
        self.start_source()

    def start_target(self, count=1):
        self.start_cluster("--password-cost=4", count=count)
        self.target = Wire(self, self.client_address(1))

    def contents(self, wire):
        kvs = wire.call("KV/Range", **EVERYTHING, sort_target="CREATE", sort_order="ASCEND").kvs
        return [(kv.key, kv.value, kv.lease) for kv in kvs if kv.key != b"decree-mirror"]


class CutOver(WithSource):
    def test_a_failed_finish_leaves_the_mirror_running(self):
        self.start_target()
        mirror = self.follow()
        self.assertIn("temporary file", self.mirror("--finish", TMPDIR=str(self.work / "missing"))[1])
        self.source.call("KV/Put", key=b"later")
        wait_for(lambda: self.contents(self.target))
        finish = self.spawn("finish", self.mirror_command("--finish"))
        wait_for(lambda: self.source.call("KV/Put", key=b"forgotten") and finish.poll() is not None)
        self.assertIn("at the key forgotten", (self.work / "finish.log").read_text())
        self.assertIsNone(mirror.poll())
        self.follow()
        self.assertEqual(mirror.wait(60), 1)

    def test_finish_ignores_expiries_and_hands_over_whole_ttls(self):
        self.start_target()
        for lease, ttl in (1, 100), (2, 200):
            self.source.call(
                "KV/Put", key=b"%d" % lease, lease=self.source.call("Lease/LeaseGrant", ID=lease, TTL=ttl).ID
            )
        self.follow().kill()
        self.source.call("Lease/LeaseRevoke", ID=2)
        self.source.call("KV/Put", key=b"2", lease=self.source.call("Lease/LeaseGrant", ID=2, TTL=3600).ID)
        self.assert_fails("ttl\tlease", "--verify")
        for ttl in range(2, 40):
            self.source.call("KV/Put", key=b"short/%d" % ttl, lease=self.source.call("Lease/LeaseGrant", TTL=ttl).ID)
        self.assertEqual(self.mirror("--finish")[0], 0)
        self.assertGreaterEqual(self.target.call("Lease/LeaseTimeToLive", ID=1).TTL, 98)
        copy = self.target.call("Lease/LeaseTimeToLive", ID=2, keys=True)
        self.assertEqual((copy.grantedTTL, list(copy.keys)), (3600, [b"2"]))

    def test_an_endpoint_of_another_cluster_is_not_copied(self):
        self.start_target()
        self.source.call("KV/Put", key=b"k")
        mirror = self.follow(f"--from-etcd={self.client_address(9)},{self.client_address(1)}")
        self.source_process.kill()
        self.assertEqual(mirror.wait(120), 1)
        self.assertIn("only the members of one cluster", (self.work / "mirror.log").read_text())

    def test_a_cut_over_under_load_and_faults_keeps_keys_in_their_order(self):
        self.start_target(count=3)
        lease = self.source.call("Lease/LeaseGrant", TTL=600).ID
        for i in range(300):
            self.source.call("KV/Put", key=b"lock/%d" % (i * 7919 % 300), lease=lease)
        self.source.call("KV/Put", key=b"large\xff", value=bytes(1_400_000))
        stopped = threading.Event()

        def write():
            for i in itertools.takewhile(lambda _: not stopped.wait(0.01), itertools.count()):
                self.source.error("KV/Put" if i % 3 else "KV/DeleteRange", key=b"k/%d" % (i % 50))

        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stopped.set)
        self.follow().kill()
        mirror = self.follow()
        leader = self.leader()
        self.stop(leader, signal.SIGKILL)
        self.start(leader)
        self.source_process.kill()
        self.source_process.wait()
        self.start_source()
        wait_for(lambda: self.mirror("--verify")[0] == 0)
        stopped.set()
        writer.join()
        self.assertEqual((self.mirror("--finish")[0], mirror.wait(60)), (0, 0))
        self.assertEqual(self.contents(self.target), self.contents(self.source))
        old = self.source.call("KV/Range", key=b"k").header.revision
        self.assertGreater(self.target.watch(key=b"k", start_revision=old).receive().compact_revision, 2**32)
        self.assert_fails("must be empty")

    def test_leases_live_as_long_as_in_etcd(self):
        self.start_target()
        self.follow()
        short, keyless = (self.source.call("Lease/LeaseGrant", TTL=ttl).ID for ttl in (4, 600))
        self.source.call("KV/Put", key=b"held", lease=short)
        clock = self.target.call("Lease/LeaseGrant", TTL=6).ID
        wait_for(
            lambda: (
                self.source.call("Lease/LeaseKeepAlive", ID=short).TTL
                and self.target.call("Lease/LeaseTimeToLive", ID=keyless).grantedTTL == 600
                and self.target.call("Lease/LeaseTimeToLive", ID=clock).TTL == -1
            )
        )
        created = self.target.call("KV/Range", key=b"held").kvs[0].create_revision
        for _ in range(2):
            wait_for(
                lambda: (
                    self.source.call("Lease/LeaseKeepAlive", ID=short)
                    and self.target.call("Lease/LeaseTimeToLive", ID=short).TTL >= 3
                )
            )
        self.assertEqual(self.target.call("KV/Range", key=b"held").kvs[0].create_revision, created)
        self.source.call("Lease/LeaseRevoke", ID=keyless)
        wait_for(lambda: not self.target.call("Lease/LeaseLeases").leases)
        self.assertEqual(self.contents(self.target), [])


class Mirror(WithSource):
    def test_a_stalled_mirror_changes_nothing_after_the_cut_over(self):
        self.start_target()
        self.source.call("KV/Put", key=b"k", value=b"old")
        self.follow().kill()
        guard = {"key": b"decree-mirror"}
        guard["create_revision"] = self.target.call("KV/Range", **guard).kvs[0].create_revision
        self.assertLess(guard["create_revision"], self.target.call("KV/Range", key=b"k").header.revision - 2**31)
        proxy = PeerProxy(self, self.port + 8, self.port + 1)
        proxy.holds_at = b"etcd cluster"
        command = [word for word in self.mirror_command() if "--endpoints" not in str(word)]
        late = self.spawn("late", [*command, f"--endpoints={self.client_address(8)}", "--timeout=2m"])
        wait_for(lambda: not proxy.passing.is_set())
        self.assertEqual(self.mirror("--finish")[0], 0)
        self.assertLess(self.target.call("KV/Put", key=b"k", value=b"new").header.revision, 10**14)
        proxy.passing.set()
        self.assertEqual((late.wait(180), self.decree("list")), (1, "k\tnew\n"))
        for method, request in {
            "KV/Compact": {"header": {"guard": guard}},
            "Admin/JumpRevision": {"guard": guard, "revision_min": 10**13},
            "Auth/Change": {"guard": guard, "action": "ACTION_ADD_USER", "user": "late"},
        }.items():
            self.assertIn("the guard failed", self.target.error(f"decree.v1.{method}", **request))

    def test_a_resumed_mirror_repairs_what_it_missed(self):
        self.start_target()
        self.source.fill(b"p/", 400)
        self.source.call("KV/Put", key=b"outside")
        self.follow("--prefix=p/").kill()
        self.source.call("KV/DeleteRange", key=b"p/0000000", range_end=b"p/0000300")
        self.source.call("KV/Put", key=b"p/0000000")
        self.source.call(
            "KV/Compact", revision=self.source.call("KV/Put", key=b"p/0000399", value=b"new").header.revision
        )
        code, output = self.mirror("--prefix=p/", "--verify")
        self.assertEqual((code, "extra\tp/0000001\n" in output), (4, True), output)
        self.assert_fails("the same --from-etcd and --prefix")
        self.follow("--prefix=p/")
        self.source.call("KV/DeleteRange", key=b"p/0000301", range_end=b"p/0000399")
        expected = [(b"p/0000300", b"", 0), (b"p/0000399", b"new", 0), (b"p/0000000", b"", 0)]
        wait_for(lambda: self.contents(self.target) == expected)

    def test_writes_of_other_clients_are_not_overwritten_unasked(self):
        self.start_target()
        self.source.call("KV/Put", key=b"k", value=b"etcd")
        mirror = self.follow()
        self.decree("put", "k", "early")
        self.assertEqual(mirror.wait(60), 1)
        self.assert_fails("--discard-writes", "--finish")
        self.follow("--discard-writes").kill()
        self.assertEqual(self.decree("get", "k"), "etcd")
        self.decree("put", "new", "after the cut-over")
        self.assert_fails("has written the key new")

    def test_users_and_roles_move_to_a_cluster_with_authentication(self):
        self.start_target()
        self.source.call("KV/Put", key=b"web/k", value=b"v")
        for name in ("root", "web"):
            self.source.call("Auth/UserAdd", name=name, password="old")
            self.source.call("Auth/RoleAdd", name=name)
            self.source.call("Auth/UserGrantRole", user=name, role=name)
        for keys in (prefix(b"web/"), {"key": b"revoked"}):
            self.source.call("Auth/RoleGrantPermission", name="web", perm=keys)
        self.source.call("Auth/UserGrantRole", user="web", role="root")
        self.source.call("Auth/AuthEnable")
        self.decree("user", "add", "root", "--role=root", "--new-password-file=-", input=b"new")
        self.decree("auth", "enable", stderr=subprocess.DEVNULL)
        for name in ("old", "new"):
            (self.work / name).write_text(name)
        root = ["--user=root", f"--password-file={self.work}/new"]
        self.assert_fails("--etcd-user", *root)
        flags = [*root, "--etcd-user=root", f"--etcd-password-file={self.work}/old"]
        self.follow(*flags)
        self.source.log_in("root", "old")
        self.source.call("Auth/RoleRevokePermission", role="web", key=b"revoked")
        self.source.call("Auth/UserRevokeRole", name="web", role="root")
        code, output = self.mirror(*flags, "--finish")
        self.assertEqual((code, "`decree user passwd` for: web" in output), (0, True), output)
        self.assertEqual(self.decree(*root, "role", "list"), "root\nweb\tread\tprefix web/\n")
        self.assertIn("web\tno password\tweb\n", self.decree(*root, "user", "list"))
        self.decree(*root, "user", "passwd", "web", f"--new-password-file={self.work}/new")
        self.assertEqual(self.decree("--user=web", root[1], "get", "web/k"), "v")


class RealEtcd(MirrorTest):
    def test_keys_beyond_the_limits_are_reported_before_anything_is_copied(self):
        self.start_source()
        self.start_cluster(count=1)
        self.source.call("KV/Put", key=b"k" * 5000)
        self.source.fill(b"l/", 10_001, lease=self.source.call("Lease/LeaseGrant", TTL=600).ID)
        self.assertRegex(self.mirror()[1], "(?s)in 2 cases.*5000 bytes.*at most 10000 keys")
        self.assertEqual(self.decree("list", "l/"), "")

    def test_a_limited_user_follows_a_revision_that_writes_a_key_twice(self):
        self.start_source()
        self.start_cluster(count=1)
        self.source.call("KV/Put", key=b"outside", lease=self.source.call("Lease/LeaseGrant", TTL=600).ID)
        self.source.fill(b"p/", 2)
        for name in ("root", "p"):
            self.source.call("Auth/UserAdd", name=name, password="secret")
            self.source.call("Auth/RoleAdd", name=name)
            self.source.call("Auth/UserGrantRole", user=name, role=name)
        self.source.call("Auth/RoleGrantPermission", name="p", perm=prefix(b"p/"))
        self.source.call("Auth/AuthEnable")
        self.source.log_in("root", "secret")
        (self.work / "secret").write_text("secret")
        self.follow("--prefix=p/", "--etcd-user=p", f"--etcd-password-file={self.work}/secret")
        delete, put = {"key": b"p/", "range_end": b"\0"}, {"key": b"p/0000000", "value": b"new"}
        self.source.call("KV/Txn", success=[{"request_delete_range": delete}, {"request_put": put}])
        wait_for(lambda: self.decree("list", "p/") == "p/0000000\tnew\n")

    def test_a_page_that_is_too_large_is_read_in_parts(self):
        self.start_source()
        self.start_cluster(count=1)
        self.source.fill(b"a/", 2800)
        self.source.fill(b"b/", 250, value=bytes(1_000_000))
        verify = self.spawn("verify", self.mirror_command("--verify"))
        self.assertLess(os.wait4(verify.pid, 0)[2].ru_maxrss, 200 << 10)
        self.assertIn("compared 3050 keys", (self.work / "verify.log").read_text())

    def test_mutual_tls(self):
        for words in [["init"], ["node", "node", "127.0.0.1"], ["client", "mirror"]]:
            subprocess.run([TOP / "deploy/certs.sh", self.work, *words], check=True, stdout=subprocess.DEVNULL)
        files = [f"--cert-file={self.work}/node.crt", f"--key-file={self.work}/node.key"]
        self.start_source(*files, f"--trusted-ca-file={self.work}/ca.crt", "--client-cert-auth")
        self.start_cluster(count=1)
        tls = [
            f"--etcd-cacert={self.work}/ca.crt",
            f"--etcd-cert={self.work}/mirror.crt",
            f"--etcd-key={self.work}/mirror.key",
        ]
        self.assert_fails("--etcd-cert", tls[0], "--timeout=1s")
        self.assertEqual(self.mirror(*tls, "--finish")[0], 0)


if __name__ == "__main__":
    unittest.main()
