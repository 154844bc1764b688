"""Nodes on loopback, for the tests that are written in Python."""

import fcntl
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
BIN = Path(os.environ.get("DECREE_BIN", TOP / "build/bin"))
DECREED = os.environ.get("DECREED", BIN / "decreed")
# Small enough that a few dozen megabytes make a node that was away need a snapshot.
SHORT_LOG = ["--segment-size=16MiB", "--tail-size=1MiB", "--log-keep-max=1MiB", "--checkpoint-size=1MiB"]
# For tests whose clients do not retry, so that a busy machine causes no election.
STEADY_LEADER = ["--election-timeout-min=4s", "--election-timeout-max=6s"]


def wait_for(condition, seconds=90):
    """Returns the condition's first true value."""
    limit = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > limit:
            raise TimeoutError(f"the condition in line {condition.__code__.co_firstlineno} never held")
        time.sleep(0.05)
    return value


def fetch(url, context=None):
    """Returns the status and the body; the status is 0 if there is no response."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    try:
        with opener.open(url, timeout=30) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class ClusterTest(unittest.TestCase):
    """Owns a directory, a block of ports and the processes that it starts."""

    def setUp(self):
        self.work = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.work)
        self.port = self.reserve_ports()
        self.nodes = {}
        self.launcher = []  # a command that runs each node
        self.has_slow_disks = False  # allows `delay_syncs`
        self.addCleanup(self.print_logs_of_failure)

    def reserve_ports(self):
        """Follows reserve_ports of expect.sh."""
        for port in range(20000, 32000, 200):
            lock = os.open(f"/tmp/decree-test-ports-{port}.lock", os.O_RDONLY | os.O_CREAT, 0o644)
            self.addCleanup(os.close, lock)
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            if not any(is_listening(taken) for taken in range(port, port + 200)):
                return port
        raise RuntimeError("no block of ports is free")

    def print_logs_of_failure(self):
        if not self._outcome.success or any(
            test is self for test, _ in self._outcome.result.errors + self._outcome.result.failures
        ):
            for log in sorted(self.work.glob("*.log")):
                print(f"---- {log.name}", *log.read_text().splitlines()[-15:], sep="\n", file=sys.stderr)

    def client_address(self, node):
        return f"127.0.0.1:{self.port + node}"

    def peer_address(self, node):
        return f"127.0.0.1:{self.port + 50 + node}"

    def http_address(self, node):
        return f"127.0.0.1:{self.port + 100 + node}"

    def members(self, count=3):
        return [f"{node}={self.peer_address(node)},{self.client_address(node)}" for node in range(1, count + 1)]

    def spawn(self, name, command, **options):
        with (self.work / f"{name}.log").open("ab") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log, **options)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start(self, node, *flags, command="serve"):
        own = [f"--data={self.work}/n{node}", f"--listen-http={self.http_address(node)}"]
        slow = {"LD_PRELOAD": str(BIN / "libslow_sync.so"), "SYNC_DELAY": str(self.work / f"n{node}.delay")}
        environment = os.environ | (slow if self.has_slow_disks else {})
        self.nodes[node] = self.spawn(f"n{node}", [*self.launcher, DECREED, command, *own, *flags], env=environment)

    def delay_syncs(self, seconds, *nodes):
        for node in nodes:
            (self.work / "delay").write_text(str(round(seconds * 1e6)))
            (self.work / "delay").rename(self.work / f"n{node}.delay")

    def stop(self, node, how=signal.SIGTERM):
        self.nodes[node].send_signal(how)
        return self.nodes[node].wait(60)

    def start_cluster(self, *flags, count=3, name="test", init=("init",)):
        members = [f"--member={member}" for member in self.members(count)]
        for node in range(1, count + 1):
            words = [DECREED, *init, f"--data={self.work}/n{node}", f"--cluster={name}", f"--node={node}", *members]
            subprocess.run(words, check=True, stdout=subprocess.DEVNULL)
            self.start(node, *flags)
        self.await_ready(*self.nodes)

    def get(self, node, path):
        return fetch(f"http://{self.http_address(node)}{path}")

    def await_ready(self, *nodes):
        wait_for(lambda: all(self.get(node, "/readyz")[0] == 200 for node in nodes))

    def await_body(self, node, path, text):
        """Returns the status of the first response that contains the text."""
        return wait_for(lambda: text in (response := self.get(node, path))[1] and response)[0]

    def metrics(self, node):
        lines = [
            line.rpartition(" ")
            for line in self.get(node, "/metrics")[1].splitlines()
            if line.startswith(("decree", "process"))
        ]
        return {name: float(value) for name, _, value in lines}

    def status(self, node):
        return json.loads(self.get(node, "/api/status")[1])

    def leader(self):
        return wait_for(lambda: next((node for node in self.nodes if self.metrics(node).get("decree_is_leader")), 0))

    def log(self, node):
        return (self.work / f"n{node}.log").read_text()

    def decree(self, *words, nodes=None, check=True, **options):
        endpoints = ",".join(self.client_address(node) for node in nodes or self.nodes)
        command = [BIN / "decree", f"--endpoints={endpoints}", *words]
        environment = os.environ | {"DECREE_TIMEOUT": "60s" if check else "1s"}
        return subprocess.run(
            command, check=check, stdout=subprocess.PIPE, env=environment, timeout=120, **options
        ).stdout.decode()

    def make_catch_up(self, node):
        """Leaves the node downloading a snapshot, slowly. The cluster must run with SHORT_LOG."""
        self.stop(node)
        others = [other for other in self.nodes if other != node]
        for i in range(48):
            self.decree("put", f"large/{i}", "-", nodes=others, input=os.urandom(1 << 20))
        wait_for(
            lambda: (
                self.decree("put", "k", "v", nodes=others)
                and all(self.metrics(other)["decree_log_bytes"] < 40 << 20 for other in others)
            )
        )
        self.start(node, *SHORT_LOG, "--snapshot-rate=512KiB")
