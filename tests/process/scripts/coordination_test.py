#!/usr/bin/python3
"""The commands watch, lease, lock and elect."""

import json
import os
import signal
import subprocess
import unittest
from pathlib import Path

from local_cluster import BIN, ClusterTest, wait_for

OTHER_GROUP = ["timeout", "300", "sh", "-c"]


def is_running(pid):
    try:
        return ") Z " not in Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return False


class OneNode(ClusterTest):
    def setUp(self):
        super().setUp()
        self.start_cluster(count=1)
        self.command = [BIN / "decree", f"--endpoints={self.client_address(1)}"]

    def code(self, *words):
        return subprocess.run([*self.command, *words], capture_output=True, timeout=60, check=False).returncode


class Commands(OneNode):
    def test_watch_reports_an_expiring_key(self):
        self.decree("put", "a/1", "v", "--ttl=1s")
        lines = self.decree("watch", "--prefix=a/", "--from=1", "--count=2").splitlines()
        self.assertEqual([line.split("\t")[1:3] for line in lines], [["put", "a/1"], ["delete", "a/1"]])
        self.assertIn("a/1", str(json.loads(self.decree("watch", "a/1", "--from=1", "--count=1", "--json"))))

    def test_exec_treats_a_key_as_text(self):
        self.decree("put", "$(false) 'k", "v")
        output = self.decree("watch", "--prefix=$", "--from=1", "--count=1", '--exec=echo "<$DECREE_EVENT_KEY>"')
        self.assertIn("<$(false) 'k>", output)

    def test_a_lease_survives_a_crash_and_takes_its_keys_with_it(self):
        lease = self.decree("lease", "grant", "1h").strip()
        self.decree("put", "attached", "v", f"--lease={lease}")
        self.stop(1, signal.SIGKILL)
        self.start(1)
        self.assertIn(lease, self.decree("lease", "list"))
        self.assertIn("attached", self.decree("lease", "show", lease))
        self.decree("lease", "revoke", lease)
        self.assertEqual((self.code("get", "attached"), self.code("lease", "renew", lease)), (3, 3))


class Locks(OneNode):
    def hold(self, ttl):
        """Returns the holder and the pid of its command, which ignores SIGTERM."""
        script = "trap '' TERM; echo $$; exec sleep 120"
        holder = self.spawn("holder", [*self.command, "lock", "l", f"--ttl={ttl}", "--", *OTHER_GROUP, script])
        return holder, int(wait_for((self.work / "holder.log").read_text))

    def test_the_command_gets_its_words_and_a_rising_token(self):
        words = ["[a,b]", "{}", "", "--json", "--", "%%", "++", "get"]
        self.assertEqual(self.decree("lock", "l", "--", "printf", r"%s\n", *words).splitlines(), words)
        first, second = (int(self.decree("lock", "l", "--", "printenv", "DECREE_TOKEN")) for _ in range(2))
        self.assertLess(first, second)
        self.assertEqual(self.code("lock", "l", "--", "sh", "-c", "exit 42"), 42)
        self.assertEqual(self.code("lock", "l", "--", self.work / "missing"), 127)

    def test_a_forgotten_argument_is_a_usage_error(self):
        for line in ("lock -- true", "elect e -- echo hi", "lock l true", "lock l --"):
            self.assertEqual(self.code(*line.split()), 2, line)

    def test_the_command_reaches_the_same_cluster(self):
        self.assertEqual(self.decree("lock", "l", "--", "printenv", "DECREE_ENDPOINTS").strip(), self.client_address(1))

    def test_a_key_without_a_lease_is_named(self):
        self.decree("put", "l/stray", "")
        self.spawn("waiter", [*self.command, "lock", "l"])
        wait_for(lambda: "l/stray has no lease" in (self.work / "waiter.log").read_text())

    def test_the_command_dies_with_its_holder(self):
        holder, pid = self.hold("1m")
        self.assertEqual(self.code("lock", "l", "--wait=0s", "--", "true"), 4)
        holder.kill()
        wait_for(lambda: not is_running(pid))

    def test_the_command_of_a_paused_holder_is_stopped(self):
        holder, pid = self.hold("5s")
        holder.send_signal(signal.SIGSTOP)
        self.decree("lock", "l", "--", "true")
        wait_for(lambda: not is_running(pid))
        holder.send_signal(signal.SIGCONT)
        self.assertEqual(holder.wait(60), 1)

    def test_the_command_ends_with_the_lease(self):
        holder, pid = self.hold("1m")
        self.decree("lease", "revoke", json.loads(self.decree("lease", "list", "--json"))["lease"])
        self.assertEqual((holder.wait(120), is_running(pid)), (1, False))

    def test_signals_are_passed_on_and_the_clean_up_runs_under_the_lock(self):
        clean_up = f'trap "" TERM HUP USR1; {BIN}/decree incr cleaned --timeout 1m --guard $DECREE_GUARD; exit'
        (self.work / "job").write_text(f"trap '{clean_up}' TERM HUP USR1; echo ready; while :; do sleep 0.1; done")
        for count, number in enumerate([signal.SIGTERM, signal.SIGHUP, signal.SIGUSR1], start=1):
            command = ["lock", "l", "--ttl=5m", "--", "sh", "-c", f"setsid sh {self.work}/job; true"]
            holder = self.spawn(number.name, [*self.command, *command])
            wait_for((self.work / f"{number.name}.log").read_text)
            holder.send_signal(number)
            holder.send_signal(number)
            holder.wait(120)
            self.assertEqual((self.decree("get", "cleaned"), self.decree("list", "l/")), (str(count), ""))

    def test_the_command_ends_when_its_watchdog_is_killed(self):
        holder, pid = self.hold("5m")
        watchdog = pid
        while Path(f"/proc/{watchdog}/comm").read_text() != "lock-watchdog\n":
            watchdog = int(Path(f"/proc/{watchdog}/stat").read_text().split()[3])
        os.kill(watchdog, signal.SIGKILL)
        self.assertEqual((holder.wait(120), is_running(pid)), (137, False))

    def test_a_daemon_outlives_a_normal_exit(self):
        daemon = "setsid -f sh -c 'echo $$; exec sleep 120 >/dev/null' | head -n 1"
        pid = int(self.decree("lock", "l", "--", "sh", "-c", daemon))
        self.assertTrue(is_running(pid))
        os.kill(pid, signal.SIGKILL)

    def test_other_commands_end_with_decree_too(self):
        self.decree("put", "k", "v")
        script = "timeout 300 sh -c 'echo $$ >&2; exec sleep 300'"
        for words, number in ("watch k --from=1 --exec", signal.SIGTERM), ("cas k --with", signal.SIGKILL):
            parent = self.spawn(number.name, [*self.command, *words.split(), script])
            pid = int(wait_for((self.work / f"{number.name}.log").read_text))
            parent.send_signal(number)
            self.assertEqual(parent.wait(120), -number)
            wait_for(lambda pid=pid: not is_running(pid))

    def test_a_command_that_keeps_restarting_itself_is_stopped(self):
        # Every generation inherits the pipe, so it closes only when the last one is gone.
        (self.work / "hop").write_text(f"sh {self.work}/hop &")
        script = f"trap '' TERM; setsid sh {self.work}/hop; echo ready; exec sleep 300"
        holder = subprocess.Popen([*self.command, "lock", "l", "--", "sh", "-c", script], stdout=subprocess.PIPE)
        holder.stdout.readline()
        holder.kill()
        self.assertEqual(holder.communicate(timeout=120)[0], b"")

    def test_an_interrupted_command_does_not_acknowledge_its_item(self):
        self.decree("queue", "push", "q", "item")
        script = "timeout 300 sh -c 'echo ready; exec sleep 300'; true"
        for attempt in range(5):
            worker = self.spawn(f"worker{attempt}", [*self.command, "queue", "take", "q", "--", "sh", "-c", script])
            wait_for((self.work / f"worker{attempt}.log").read_text)
            worker.terminate()
            self.assertNotEqual(worker.wait(120), 0)

    def test_an_observer_sees_the_next_leader(self):
        first = self.spawn("first", [*self.command, "elect", "e", "alpha"])
        self.spawn("observer", [*self.command, "elect", "e", "--observe"])
        wait_for(lambda: "alpha" in (self.work / "observer.log").read_text())
        self.spawn("second", [*self.command, "elect", "e", "beta"])
        first.terminate()
        wait_for(lambda: "beta" in (self.work / "observer.log").read_text())


if __name__ == "__main__":
    unittest.main()
