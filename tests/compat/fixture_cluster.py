"""Runs decreed processes, if necessary on the fixed addresses that the recorded data directories contain."""

import fcntl
import json
import os
import subprocess
import tempfile
import time
from pathlib import Path

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

CLUSTER_NAME = "compat"
WAIT_SECONDS = 180
PASSWORD = "compat-password"
RECORDED_SUBNET = "127.0.8"
OWN_SUBNET = f"127.{1 + os.getpid() // 256 % 250}.{os.getpid() % 256}"


def client_address(node):
    return f"{FixtureCluster.subnet}.{node}:9701"


def peer_address(node):
    return f"{FixtureCluster.subnet}.{node}:9702"


def member_flags(nodes):
    return [f"--member={node}={peer_address(node)},{client_address(node)}" for node in nodes]


def wait_for(what, condition):
    deadline = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {WAIT_SECONDS} s for {what}")
        time.sleep(0.05)


def run(*command, **options):
    """Returns the command's standard output. Raises if the command fails."""
    done = subprocess.run([str(word) for word in command], capture_output=True, timeout=240, check=False, **options)
    if done.returncode != 0:
        output = (done.stdout + done.stderr).decode(errors="replace")
        raise RuntimeError(f"{done.args} exited with {done.returncode}:\n{output}")
    return done.stdout.decode()


class FixtureCluster:
    """A context manager that owns a temporary directory, the fixed addresses and the processes it starts."""

    health_command = "health"
    subnet = OWN_SUBNET  # A process has one cluster at a time.

    def __init__(self, programs, serve_flags=(), subnet=OWN_SUBNET):
        self.programs = Path(programs)
        self.serve_flags = list(serve_flags)
        self.processes = {}
        self.user = None
        FixtureCluster.subnet = subnet

    def __enter__(self):
        self._lock = os.open("/tmp", os.O_RDONLY)
        if self.subnet == RECORDED_SUBNET:
            fcntl.flock(self._lock, fcntl.LOCK_EX)
        self._directory = tempfile.TemporaryDirectory(prefix="decree-compat-")
        self.path = Path(self._directory.name)
        return self

    def __exit__(self, error_type, *_):
        for node in list(self.processes):
            self.kill(node)
        if error_type is not None:
            for log in sorted(self.path.glob("*.log")):
                print(f"---- {log.name}\n{log.read_text()[-4000:]}")
        self._directory.cleanup()
        os.close(self._lock)

    def data(self, node):
        return self.path / f"n{node}"

    def endpoints(self):
        return ",".join(client_address(node) for node in self.processes)

    def decreed(self, node, *arguments):
        return run(self.programs / "decreed", *arguments, "--data", self.data(node))

    def decree(self, *arguments, node=None, stdin=None):
        endpoints = self.endpoints() if node is None else client_address(node)
        login = {"DECREE_USER": self.user, "DECREE_PASSWORD": PASSWORD} if self.user else {}
        command = [self.programs / "decree", "--endpoints", endpoints, "--timeout", "50", *arguments]
        return run(*command, input=stdin, env=os.environ | login)

    def decree_json(self, *arguments, node=None):
        return [json.loads(line) for line in self.decree("--json", *arguments, node=node).splitlines()]

    def create(self, nodes, command=("init",)):
        for node in nodes:
            self.decreed(node, *command, "--cluster", CLUSTER_NAME, "--node", node, *member_flags(nodes))
        self.start(nodes)

    def start(self, nodes):
        """Starts the nodes and waits until the cluster is healthy."""
        self.launch(nodes)
        wait_for("a healthy cluster", self._is_healthy)

    def launch(self, nodes):
        for node in nodes:
            command = [self.programs / "decreed", "serve", "--data", self.data(node), *self.serve_flags]
            with open(self.path / f"n{node}.log", "ab") as log:
                self.processes[node] = subprocess.Popen(command, stdout=log, stderr=log)

    def kill(self, node):
        process = self.processes.pop(node)
        process.kill()
        process.wait()

    def stop(self, node):
        process = self.processes.pop(node)
        process.terminate()
        process.wait(WAIT_SECONDS)

    def wait_for_agreement(self):
        def agree():
            return len({(node["applied_index"], node["digest"]) for node in self.decree_json("status")[0]}) == 1

        wait_for("equal digests on all nodes", agree)

    def _is_healthy(self):
        for node, process in self.processes.items():
            if process.poll() is not None:
                raise RuntimeError(f"n{node} exited with {process.returncode}")
        try:
            self.decree(self.health_command)
        except RuntimeError:
            return False
        return True


def call_kv(descriptor_set, node, method, service="decree.v1.KV", token="", **fields):
    """Calls a method with the messages of a descriptor set, like a client generated from it."""
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(descriptor_set).file:
        pool.Add(file)
    factory = message_factory.MessageFactory(pool)
    descriptor = pool.FindServiceByName(service).FindMethodByName(method)
    request, response = factory.GetPrototype(descriptor.input_type), factory.GetPrototype(descriptor.output_type)
    with grpc.insecure_channel(client_address(node), [("grpc.enable_http_proxy", 0)]) as channel:
        call = channel.unary_unary(f"/{service}/{method}", request.SerializeToString, response.FromString)
        return call(request(**fields), timeout=WAIT_SECONDS, metadata=[("token", token)])
