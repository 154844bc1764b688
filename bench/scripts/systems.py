"""Local Decree and etcd clusters, and decree-bench, for the benchmark scripts that are written in Python."""

import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

TOP = Path(__file__).resolve().parents[2]
BIN = Path(os.environ.get("DECREE_BIN", TOP / "build/bin"))
# The options of decree-bench for each way to reach Decree.
WAYS: dict[str, list[str]] = {"unary": ["--unary"], "etcd API": ["--target", "etcd"], "pipelined": []}

Result = dict[str, Any]


def run(command: Sequence[object], env: dict[str, str] | None = None, cores: Iterable[int] = ()) -> str:
    """Returns the command's output, and exits if it fails."""
    pin = ",".join(map(str, cores))
    words = [*(["taskset", "-c", pin] if pin else []), *map(str, command)]
    try:
        done = subprocess.run(words, env={**os.environ, **(env or {})}, stdout=subprocess.PIPE, text=True, check=False)
    except FileNotFoundError:
        sys.exit(f"{words[0]} is missing; run ./deploy/packages.sh --bench && ./deploy/build.sh")
    if done.returncode != 0:
        sys.exit(f"{shlex.join(words)} failed with exit code {done.returncode}\n{done.stdout[:2000]}")
    return done.stdout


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
    with tempfile.TemporaryDirectory() as work:
        script = [TOP / "deploy/cluster.sh", "--data", f"{work}/nodes", "--base-port", 17001]
        try:
            said = run([*script, "up", *(["--tls"] if tls else [])], {"DECREED_FRONT_THREADS": front_threads}, cores)
            exports = [shlex.split(line)[1:] for line in said.splitlines() if line.startswith("  export ")]
            env = {name: value for line in exports for name, _, value in (word.partition("=") for word in line)}
            yield Cluster("127.0.0.1:17001,127.0.0.1:17002,127.0.0.1:17003", env)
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
