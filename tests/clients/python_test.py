#!/usr/bin/python3 -B
"""The Python client, on real nodes."""

import asyncio
import os
import signal
import subprocess
import sys
import threading
import time
import tomllib
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import grpc
from local_cluster import BIN, TOP, ClusterTest, wait_for
from python_package import decree

op, compare, kv = decree.op, decree.compare, decree.v1.kv_pb2


class ClientTest(ClusterTest):
    def endpoints(self, *nodes):
        return [self.client_address(node) for node in nodes or self.nodes]

    def connect(self, *nodes, **options):
        return self.enterContext(decree.Client(self.endpoints(*nodes), **{"timeout": 60} | options))

    def single_node(self, *flags):
        self.start(1, f"--port={self.port + 1}", *flags, command="dev")
        self.await_ready(1)
        return self.connect()

    def fails(self, kind, call, *args, **kwargs):
        with self.assertRaises(kind) as caught:
            call(*args, **kwargs)
        return caught.exception


class Keys(ClientTest):
    def test_reads_writes_and_transactions(self):
        db = self.single_node()
        self.assertIsNone(db.get("colour"))
        put = db.put("colour", "blå")
        for read in [decree.QUORUM, decree.STALE, decree.bounded(0.2), decree.at_least(put.token)]:
            self.assertEqual(db.get(b"colour", read=read).value, "blå".encode())
        self.assertEqual(
            self.fails(decree.DecreeError, db.get, "k", read=decree.at_least("ffff" + put.token)).reason,
            "FOREIGN_TOKEN",
        )
        failed = db.cas("colour", "red", expect="")
        self.assertEqual((bool(failed), failed.previous.version), (False, 1))
        self.assertFalse(db.cas("colour", "red", expect=None))
        self.assertTrue(db.cas("colour", "", expect_revision=put.revision))
        self.assertTrue(db.cas("colour", "red", expect=""))
        self.assertTrue(db.cas("new", "1", expect_version=0))
        self.assertEqual([db.incr("new"), db.incr("new", -2, min=0)], [2, 0])
        error = self.fails(decree.DecreeError, db.incr, "new", -1, min=0)
        self.assertEqual((error.reason, error.may_have_happened), ("OUT_OF_BOUNDS", False))

        then = [op.incr("new", 5), op.delete("colour"), op.get("colour"), op.delete_range("z"), op.put("a", "b")]
        conditions = [compare("new", "<", number=1), compare("a", exists=False), compare("colour", value="red")]
        self.assertEqual(db.txn(conditions, then).results[:4], [5, True, None, 0])
        again = db.txn(conditions, then, [op.range("n")])
        self.assertEqual((bool(again), again.results), (False, [[db.get("new")]]))
        self.assertEqual(db.txn(then=[op.get("a")], read=decree.STALE).results[0].value, b"b")
        self.assertEqual([db.delete("a"), db.delete("a"), db.delete_range("n")], [True, False, 1])

        for key, value in [("", "v"), ("k", bytes(2 << 20)), ("k", bytes(5 << 20))]:
            self.fails(decree.InvalidArgumentError, db.put, key, value)
        self.fails(ValueError, db.delete_range, first="a", end="")
        self.fails(decree.InvalidArgumentError, db.txn, then=[op.get("k")] * 9000)
        self.fails(TypeError, db.put, "k", 5)
        db.close()
        self.fails(decree.ClosedError, db.put, "k", "v")

    def test_pages_show_one_revision_and_a_watch_continues_from_it(self):
        db = self.single_node()
        keys = [b"big/%d" % i for i in range(8)]
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda key: db.put(key, bytes(700_000)), keys))
        self.assertEqual([record.key for record in db.range("big/", reverse=True, limit=3)], keys[:-4:-1])
        self.assertEqual((list(db.range(limit=0)), db.count(first="big/6")), ([], 2))
        listing = db.range("big/")
        db.delete_range("big/")
        self.assertEqual([record.key for record in listing], keys)
        with db.watch(prefix="big/", from_revision=listing.revision + 1, previous=True) as watch:
            events = [watch.next(60) for _ in keys]
            self.assertEqual(
                [(e.key, e.deleted, len(e.previous.value)) for e in events], [(k, True, 700_000) for k in keys]
            )
            self.assertIsNone(watch.next(0.01))
            db.put("big/more", "")
            self.assertEqual(watch.next(60).value, b"")
        self.assertEqual(list(watch), [])
        self.decree("compact")
        self.fails(decree.CompactedError, db.watch("big/1", from_revision=2).next, 60)

    def test_replaces_an_expired_session(self):
        db = self.single_node()
        db.incr("n")
        with grpc.insecure_channel(self.client_address(1), [("grpc.enable_http_proxy", 0)]) as channel:
            request = kv.CloseSessionRequest(header={"session": db._inner._core._session.id})
            channel.unary_unary("/decree.v1.KV/CloseSession")(request.SerializeToString(), timeout=60)
        self.assertEqual(db.incr("n"), 2)

    def test_settings(self):
        for options in [{"endpoints": text} for text in ("", "host", "h:0", "https://h:1", "a:1 b:2")] + [
            {"timeout": 0},
            {"cacert": __file__ + ".missing"},
            {"cacert": TOP / "README.md"},
            {"user": "alice"},
        ]:
            self.fails(ValueError, decree.Client, **options)
        variables = {"DECREE_ENDPOINTS": f"http://{self.client_address(9)}/", "DECREE_TIMEOUT": "0m300ms"}
        with mock.patch.dict(os.environ, variables), decree.Client() as db:
            self.assertFalse(self.fails(decree.UnavailableError, db.put, "k", "v").may_have_happened)
        version = tomllib.loads((TOP / "rpc/python/pyproject.toml").read_text())["project"]["version"]
        self.assertEqual(subprocess.check_output([BIN / "decree", "--version"], text=True).strip(), version)

    def test_tls_and_logins(self):
        for words in [["init"], ["node", "n", "127.0.0.1"], ["client", "root"]]:
            subprocess.run([TOP / "deploy/certs.sh", self.work / "c", *words], check=True, capture_output=True)
        self.single_node(
            f"--client-cert={self.work}/c/n.crt",
            f"--client-key={self.work}/c/n.key",
            f"--client-ca={self.work}/c/ca.crt",
            "--password-cost=4",
        )
        tls = {"cacert": self.work / "c/ca.crt", "cert": self.work / "c/root.crt", "key": self.work / "c/root.key"}
        (self.work / "secret").write_bytes("secret\r\n".encode("utf-8-sig"))
        password = f"--new-password-file={self.work}/secret"

        def admin(command):
            self.decree(*command.split(), *(f"--{name}={path}" for name, path in tls.items()))

        for command in [
            "user add root --role root --no-password",
            "role add web",
            "role grant web readwrite --prefix web/",
            f"user add alice --role web {password}",
            "auth enable",
        ]:
            admin(command)
        with mock.patch.dict(os.environ, DECREE_USER="alice", DECREE_PASSWORD_FILE=f"{self.work}/secret"):
            db = self.connect(**tls)
        self.fails(decree.AuthError, db.put, "other", "v")
        with db.watch(prefix="web/n") as watch, db.lock("web/lock", ttl=60):
            self.assertEqual(db.incr("web/n"), 1)
            admin(f"user passwd alice {password}")  # This revokes the token.
            self.assertEqual(db.incr("web/n"), 2)
            self.assertEqual([watch.next(60).value, watch.next(60).value], [b"1", b"2"])
        self.fails(decree.AuthError, self.connect(**tls, user="alice", password="wrong").get, "web/n")


class Locks(ClientTest):
    def test_a_lock_excludes_and_fences(self):
        db = self.single_node()
        with db.lock("deploy", ttl=60) as first:
            db.put("version", "7", guard=first)
            for wait in (0, 0.05):
                self.fails(decree.LockTimeoutError, db.lock, "deploy", ttl=60, wait=wait)
            self.assertEqual(db.count("deploy/"), 1)
            self.fails(RuntimeError, first.__enter__)
        self.assertTrue(first.lost)
        self.fails(decree.GuardError, db.put, "version", "8", guard=first)
        with self.assertRaises(decree.LeaseLostError), db.lock("deploy", ttl=60) as second:
            self.assertGreater(second.token, first.token)
            self.decree("lease", "revoke", f"{second.id:x}")
        db.put("k", "v", lease=db.lease(600))
        db.close()
        self.assertEqual(self.decree("list", "--keys-only"), "version\n")

    def test_asyncio_tasks_take_turns_and_a_cancelled_waiter_leaves(self):
        self.single_node().put("n", "0")

        async def increment(db):
            async with db.lock("l", ttl=60):
                await db.put("n", str(int((await db.get("n")).value) + 1))

        async def main():
            async with decree.AsyncClient(self.endpoints(), timeout=60) as db:
                async with db.lock("l", ttl=60), db.watch(prefix="l/") as watch:
                    tasks = [asyncio.create_task(increment(db)) for _ in range(10)]
                    for _ in tasks:
                        await anext(watch)
                    tasks[3].cancel()
                await asyncio.wait(tasks)
                return [record.value async for record in db.range()]

        self.assertEqual(asyncio.run(main()), [b"9"])

    def run_program(self, program):
        # The current grpcio must print nothing. Debian's sometimes logs errors at exit.
        errors = subprocess.STDOUT if sys.prefix != sys.base_prefix else None
        variables = {"DECREE_ENDPOINTS": self.client_address(1), "DECREE_TIMEOUT": "60s"}
        return subprocess.check_output(
            [sys.executable, "-c", program], env=os.environ | variables, stderr=errors, text=True, timeout=120
        )

    def test_a_program_that_closes_nothing_releases_its_lock_at_exit(self):
        db = self.single_node()
        output = self.run_program("import decree; decree.Client().lock('l', ttl=600); print(decree.Client().count())")
        self.assertEqual((output, db.count()), ("1\n", 0))

    def test_finalizers_may_close_clients_on_any_thread(self):
        db = self.single_node()
        self.run_program("""
import decree
class Owner:
    def __init__(self): self.db, self.cycle = decree.Client(), self
    def __del__(self): self.db.close()
for _ in range(40): (owner := Owner()).db.incr("n")
""")
        self.assertEqual(db.get("n").value, b"40")

    def test_misuse_raises_instead_of_hanging_or_missing_events(self):
        db = self.single_node()
        db.get("k")
        with mock.patch("os.getpid", return_value=1 << 30):
            self.assertIn("forked", str(self.fails(RuntimeError, db.get, "k")))
            self.fails(RuntimeError, asyncio.run, decree.AsyncClient(self.endpoints()).get("k"))
        self.fails(RuntimeError, asyncio.run, decree.AsyncClient(self.endpoints()).watch("k").next())


class Failover(ClientTest):
    faults = (signal.SIGKILL, signal.SIGKILL)

    def test_increments_and_their_watch_are_exact(self):
        # With slow syncs, nearly every fault hits writes that the followers have received, but not acknowledged.
        self.has_slow_disks = True
        self.start_cluster()
        self.delay_syncs(0.04, *self.nodes)
        db = self.connect()
        watch = db.watch("n")
        counts, is_done = [], threading.Event()

        def increment():
            while not is_done.is_set():
                counts.append(db.incr("n"))

        with ThreadPoolExecutor(16) as pool:
            workers = [pool.submit(increment) for _ in range(16)]

            def await_progress():
                wait_for(lambda enough=len(counts) + 50: len(counts) > enough or any(w.done() for w in workers))  # noqa: B008

            try:
                for fault in self.faults:
                    await_progress()
                    leader = self.leader()
                    if fault == signal.SIGSTOP:
                        self.nodes[leader].send_signal(fault)
                        await_progress()
                        self.nodes[leader].send_signal(signal.SIGCONT)
                    else:
                        self.stop(leader, fault)
                        self.start(leader)
                    self.await_ready(leader)
                await_progress()
            finally:
                is_done.set()
        self.assertEqual([worker.exception() for worker in workers], [None] * 16)
        expected = list(range(1, int(db.get("n").value) + 1))
        self.assertEqual(sorted(counts), expected)
        self.assertEqual([int(watch.next(60).value) for _ in expected], expected)

    def test_an_unknown_outcome_is_settled(self):
        db = self.single_node()
        db.incr("n")
        self.nodes[1].send_signal(signal.SIGSTOP)
        os.waitpid(self.nodes[1].pid, os.WUNTRACED)
        error = wait_for(
            lambda: (e := self.fails(decree.DecreeError, db.incr, "n", timeout=0.3)).may_have_happened and e
        )
        self.assertFalse(self.fails(decree.UnavailableError, db.get, "n", timeout=0.1).may_have_happened)
        self.fails(decree.OutcomeUnknownError, db.settle, error, timeout=0.1)
        self.nodes[1].send_signal(signal.SIGCONT)
        db.put("later", "write")
        self.assertEqual(2 + db.settle(error), db.incr("n"))


class LongFaults(Failover):
    faults = (signal.SIGKILL, signal.SIGSTOP, signal.SIGTERM) * 3

    def test_a_lease_and_a_watch_outlive_a_paused_node_but_not_the_quorum(self):
        self.start_cluster()
        db = self.connect()
        db.put("brief", "v", ttl=1)
        lease, watch = db.lease(8), db.watch("k")
        db.put("k", "1", lease=lease)
        self.assertEqual(watch.next(60).value, b"1")
        leader = self.leader()
        self.nodes[leader].send_signal(signal.SIGSTOP)
        self.assertFalse(lease.wait_lost(12))
        db.put("k", "2", lease=lease)
        self.assertEqual((watch.next(60).value, db.get("brief")), (b"2", None))
        self.stop(leader % 3 + 1, signal.SIGKILL)
        self.assertTrue(lease.wait_lost(60))
        self.assertEqual(db.get("k", read=decree.STALE).lease, lease.id)
        self.nodes[leader].send_signal(signal.SIGCONT)
        self.assertTrue(watch.next(60).deleted)

    def test_a_waiter_leaves_a_paused_node_and_notices_a_deleted_key(self):
        self.start_cluster()
        db = self.connect()
        first, leader = db.lock("l"), self.leader()
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.connect().lock, "l", wait=60)
            wait_for(lambda: db.count("l/") == 2)
            self.nodes[leader].send_signal(signal.SIGSTOP)
            first.release()
            second = waiting.result()
        self.nodes[leader].send_signal(signal.SIGCONT)
        self.assertFalse(second.wait_lost(5), "the abandoned call must not delete the key")
        db.delete(second.guard.key)
        self.assertTrue(second.wait_lost(60))

    def test_settles_a_write_that_was_executed_late(self):
        self.has_slow_disks = True
        db = self.single_node()
        db.incr("n")
        time.sleep(1)  # The node finishes its idle work.
        self.delay_syncs(3, 1)
        error = self.fails(decree.OutcomeUnknownError, db.incr, "n", timeout=1.5)
        self.delay_syncs(0, 1)
        self.assertEqual((db.incr("n"), db.settle(error)), (3, True))

    def test_finds_the_leader_under_another_name_or_lets_a_follower_forward(self):
        self.start_cluster()
        leader = self.leader()
        followers = [node for node in self.nodes if node != leader]
        self.assertEqual(self.connect(*followers).incr("n"), 1)
        with decree.Client([f"localhost:{self.port + node}" for node in [*followers, leader]]) as db:
            self.assertEqual(db.incr("n"), 2)
            self.assertEqual(db._inner._core.router.current.address, f"localhost:{self.port + leader}")


if __name__ == "__main__":
    unittest.main()
