#!/usr/bin/python3
"""The recipes, with killed and paused clients and a killed leader."""

import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from local_cluster import BIN, ClusterTest, wait_for

# Holds a lock on the first free file among 1 to $1 for as long as it lives; the kernel does the counting.
OCCUPY = """for slot in $(seq $1); do exec 9>slot$slot; flock -n 9 && { echo $0 >>entered; exec sleep 600; }; done
echo $0 >>exceeded"""


class RecipeTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.start_cluster()
        self.command = [
            BIN / "decree",
            "--endpoints=" + ",".join(map(self.client_address, self.nodes)),
            "--timeout=60s",
        ]
        self.clients = {}

    def launch(self, name, *words):
        self.clients[name] = self.spawn(name, [*self.command, *words], cwd=self.work)
        return self.clients[name]

    def code(self, *words):
        return subprocess.run([*self.command, *words], capture_output=True, timeout=90, check=False).returncode

    def lines(self, name):
        return (self.work / name).read_text().splitlines() if (self.work / name).exists() else []

    def await_keys(self, prefix, count):
        wait_for(lambda: int(self.decree("list", prefix, "--count")) == count)

    def kill_leader(self):
        leader = self.leader()
        self.stop(leader, signal.SIGKILL)
        self.start(leader)
        self.decree("put", "served", "again")


class Permits(RecipeTest):
    def test_a_semaphore_is_fair_and_never_exceeded(self):
        for i in range(5):
            self.launch(f"c{i}", "semaphore", "s", "--permits=2", "--ttl=5s", "--", "sh", "-c", OCCUPY, f"c{i}", "2")
            self.await_keys("s/", i + 1)
            wait_for(lambda: len(self.lines("entered")) == min(len(self.clients), 2))
        self.assertEqual(
            [self.code("semaphore", "s", f"--permits={n}", "--wait=0", "--", "true") for n in (2, 3)], [4, 1]
        )
        self.kill_leader()
        for i, fault in enumerate([signal.SIGKILL, signal.SIGSTOP, signal.SIGTERM]):
            self.assertEqual(len(self.lines("entered")), i + 2)
            self.clients[f"c{i}"].send_signal(fault)
            wait_for(lambda count=i + 3: len(self.lines("entered") + self.lines("exceeded")) == count)
        self.assertEqual((self.lines("entered"), self.lines("exceeded")), (list(self.clients), []))
        self.clients["c1"].send_signal(signal.SIGCONT)
        self.assertEqual(self.clients["c1"].wait(60), 1)

    def test_readers_share_and_a_waiting_writer_is_not_overtaken(self):
        for i, name in enumerate(["r1", "r2", "w", "r3"]):
            mode = ["--shared"] if name != "w" else []
            script = f"exec 9>file; flock -n {'-s' if mode else '-x'} 9 && echo {name} >>entered && exec sleep 600"
            self.launch(name, "lock", "l", *mode, "--ttl=5s", "--", "sh", "-c", script)
            self.await_keys("l/", i + 1)
        wait_for(lambda: sorted(self.lines("entered")) == ["r1", "r2"])
        self.kill_leader()
        self.clients["r1"].kill()
        self.clients["r2"].send_signal(signal.SIGSTOP)
        wait_for(lambda: self.lines("entered")[2:] == ["w"])
        self.assertEqual(self.code("lock", "l", "--shared", "--wait=0", "--", "true"), 4)
        self.clients["w"].kill()
        wait_for(lambda: self.lines("entered")[2:] == ["w", "r3"])


class Barriers(RecipeTest):
    def test_a_barrier_opens_only_when_released(self):
        self.assertEqual(self.code("barrier", "wait", "b", "--wait=0"), 0)
        self.decree("barrier", "set", "b")
        waiters = [self.launch(name, "barrier", "wait", "b") for name in ("running", "paused")]
        wait_for(lambda: sum(self.metrics(node).get("decree_watches", 0) for node in self.nodes) == 2)
        waiters[1].send_signal(signal.SIGSTOP)
        self.kill_leader()
        self.assertEqual((self.code("barrier", "wait", "b", "--wait=200ms"), waiters[0].poll()), (4, None))
        self.decree("barrier", "release", "b")
        self.decree("barrier", "set", "b")
        waiters[1].send_signal(signal.SIGCONT)
        self.assertEqual([waiter.wait(60) for waiter in waiters], [0, 0])

    def test_a_double_barrier_counts_only_live_members(self):
        self.assertEqual(self.code("barrier", "enter", "alone", "--count=1", "--wait=0", "--", "true"), 0)

        def enter(name):
            script = f"echo {name} >>entered; until [ -e finish-{name} ]; do sleep 0.05; done"
            return self.launch(name, "barrier", "enter", "b", "--count=3", "--ttl=5s", "--", "sh", "-c", script)

        for name in ("killed", "paused"):
            enter(name)
        self.await_keys("b/members/", 2)
        self.clients["killed"].kill()
        self.clients["paused"].send_signal(signal.SIGSTOP)
        self.await_keys("b/members/", 0)
        self.clients["paused"].send_signal(signal.SIGCONT)
        first, second = enter("first"), enter("second")
        self.await_keys("b/members/", 2)
        self.kill_leader()
        self.assertEqual((self.clients["paused"].wait(60), self.lines("entered")), (1, []))
        third = enter("third")
        wait_for(lambda: len(self.lines("entered")) == 3)
        for name in ("first", "second"):
            (self.work / f"finish-{name}").touch()
        self.await_keys("b/members/", 1)
        self.assertEqual((first.poll(), second.poll()), (None, None))
        third.kill()
        self.assertEqual((first.wait(60), second.wait(60)), (0, 0))


class Queues(RecipeTest):
    def test_no_item_is_lost(self):
        items = [f"item-{i}" for i in range(24)]
        for item in items:
            self.decree("queue", "push", "q", item)
        for i, name in enumerate(["killed", "paused"]):
            self.launch(name, "queue", "take", "q", "--ttl=3s", "--", "sleep", "600")
            wait_for(lambda taken=i + 1: f"{taken} taken" in self.decree("queue", "size", "q"))
        self.assertEqual(self.code("queue", "take", "q", "--", "sh", "-c", "exit 7"), 7)
        self.clients["killed"].kill()
        self.clients["paused"].send_signal(signal.SIGSTOP)
        script = f"echo $(cat) $DECREE_DELIVERIES >>{self.work}/done"

        def consume():
            while self.decree("queue", "size", "q") != "0 waiting, 0 taken\n":
                self.code("queue", "take", "q", "--wait=1s", "--ttl=10s", "--", "sh", "-c", script)

        with ThreadPoolExecutor() as pool:
            consumers = [pool.submit(consume) for _ in range(3)]
            wait_for(lambda: self.lines("done"))
            self.kill_leader()
        self.assertEqual([consumer.result() for consumer in consumers], [None] * 3)
        deliveries = dict(line.split() for line in self.lines("done"))
        self.assertEqual(set(deliveries), set(items))
        self.assertEqual([deliveries[item] for item in items[:3]], ["2"] * 3)
        self.clients["paused"].send_signal(signal.SIGCONT)
        self.assertEqual((self.clients["paused"].wait(60), self.code("queue", "take", "q", "--wait=0")), (1, 4))

    def test_sequential_keys_have_no_gaps(self):
        with ThreadPoolExecutor(4) as pool:
            keys = pool.map(lambda i: self.decree("put", "log/", str(i), "--sequential").strip(), range(60))
            self.kill_leader()
        self.assertEqual(sorted(keys), [f"log/{number:020}" for number in range(1, 61)])

    def test_a_group_shows_its_live_members(self):
        self.launch("view", "group", "list", "g", "--watch")
        for i, name in enumerate("abc"):
            self.launch(name, "group", "join", "g", name, f"--value=host-{name}", "--ttl=5s")
            wait_for(lambda count=i + 1: len(self.lines("view.log")) == count)
        self.assertEqual(self.code("group", "join", "g", "a", "--wait=0", "--", "true"), 4)
        self.kill_leader()
        self.clients["a"].kill()
        self.clients["b"].send_signal(signal.SIGSTOP)
        wait_for(lambda: sorted(self.lines("view.log")[3:]) == ["leave\ta", "leave\tb"])
        self.assertEqual(self.lines("view.log")[0], "join\ta\thost-a")
        self.assertEqual(self.decree("group", "list", "g"), "c\thost-c\n")


if __name__ == "__main__":
    unittest.main()
