"""Local Decree and etcd clusters, and decree-bench, for the benchmark scripts that are written in Python."""

import argparse
import json
import os
import shlex
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

TOP = Path(__file__).resolve().parents[2]
BIN = Path(os.environ.get("DECREE_BIN", TOP / "build/bin"))
PORT = 17001
# The options of decree-bench for each way to reach Decree.
WAYS: dict[str, list[str]] = {"unary": ["--unary"], "etcd API": ["--target", "etcd"], "pipelined": []}

Result = dict[str, Any]


def start(main: Callable[[], None]) -> None:
    """Runs a script so that Ctrl-C and SIGTERM stop its nodes, without a traceback."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _frame: sys.exit(128 + received))
    main()


def new_parser(description: str | None, name: str | None = None) -> argparse.ArgumentParser:
    epilog = (
        f"DECREE_BIN names the directory of Decree's programs (default: build/bin). Nodes listen from port {PORT} on."
    )
    return argparse.ArgumentParser(
        name, description=description, epilog=epilog, formatter_class=argparse.ArgumentDefaultsHelpFormatter
    )


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a whole number from 1, without a unit")
    return int(text)


def require_free_port() -> None:
    """Otherwise the load would go to another cluster, and overwrite its keys."""
    with socket.socket() as probe:
        if probe.connect_ex(("127.0.0.1", PORT)) == 0:
            sys.exit(f"port {PORT} is in use, and this benchmark needs it; stop the process that listens there")


def require_etcd() -> None:
    with tempfile.TemporaryDirectory() as work:
        run([TOP / "bench/scripts/etcd_cluster.sh", "--data", work, "fetch"])


def run(command: Sequence[object], env: dict[str, str] | None = None, cores: Iterable[int] = ()) -> str:
    """Returns the command's output, and exits if it fails."""
    pin = ",".join(map(str, cores))
    words = [*(["taskset", "-c", pin] if pin else []), *map(str, command)]
    try:
        process = subprocess.Popen(words, env={**os.environ, **(env or {})}, stdout=subprocess.PIPE, text=True)
    except FileNotFoundError:
        sys.exit(f"{words[0]} is missing; run ./deploy/packages.sh --bench && ./deploy/build.sh")
    try:
        output: str = process.communicate()[0]
    finally:
        # An interrupted cluster script could leave a node without a pid file, so it may finish.
        if not str(command[0]).endswith(".sh"):
            process.kill()
        process.wait()
    if process.returncode != 0:
        sys.exit(f"{shlex.join(words)} failed with exit code {process.returncode}\n{output[:2000]}")
    return output


@dataclass
class Cluster:
    endpoints: str
    env: dict[str, str]  # for clients

    def preload(self, keys: int, *options: object) -> None:
        self.run_bench(["--keys", keys, "--in-flight", 1024, "--preload-only", *options])

    def measure(self, *options: object, cores: Iterable[int] = ()) -> Result:
        result: Result = json.loads(self.run_bench(["--warm-up", "1s", "--json", *options], cores))
        return result

    def run_bench(self, options: Sequence[object], cores: Iterable[int] = ()) -> str:
        return run([BIN / "decree-bench", "--endpoints", self.endpoints, *options], self.env, cores)


@contextmanager
def decree_cluster(*, tls: bool = False, front_threads: str = "auto", cores: Iterable[int] = ()) -> Iterator[Cluster]:
    require_free_port()
    with tempfile.TemporaryDirectory() as work:
        script = [TOP / "deploy/cluster.sh", "--data", f"{work}/nodes", "--base-port", PORT]
        try:
            said = run([*script, "up", *(["--tls"] if tls else [])], {"DECREED_FRONT_THREADS": front_threads}, cores)
            exports = [shlex.split(line)[1:] for line in said.splitlines() if line.startswith("  export ")]
            env = {name: value for line in exports for name, _, value in (word.partition("=") for word in line)}
            yield Cluster(",".join(f"127.0.0.1:{PORT + node}" for node in range(3)), env)
        finally:
            run([*script, "wipe"])


@contextmanager
def etcd_cluster(*, cores: Iterable[int] = ()) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory() as work:
        script = [TOP / "bench/scripts/etcd_cluster.sh", "--data", work]
        try:
            run([*script, "up"], cores=cores)
            yield Cluster(run([*script, "endpoints"]).strip(), {})
        finally:
            run([*script, "wipe"])


def busiest_server(result: Result) -> Result:
    """The entry of the process that has used the most CPU, except the client's."""
    server: Result = max(result["processes"][1:], key=lambda process: float(process["cpu_us_per_operation"]))
    return server


def print_row(*cells: object) -> None:
    print("|", " | ".join(map(str, cells)), "|", flush=True)


def print_heading(labels: Sequence[str], numbers: Sequence[str]) -> None:
    print_row(*labels, *numbers)
    print_row(*["---"] * len(labels), *["---:"] * len(numbers))
