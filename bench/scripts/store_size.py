#!/usr/bin/python3 -B
"""Measures gets, puts, ranges, counts, memory and restart time by number of keys, beside etcd.

Each system runs as one node, so that only its storage differs between rows. Keys have 24 bytes and values 256, and are
chosen uniformly. Ten million keys take 4 GB of disk. DECREED_ variables set Decree's options. ETCD names the etcd
binary; without it only Decree is measured.
"""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import systems

CLIENT, PEER = f"127.0.0.1:{systems.PORT}", f"127.0.0.1:{systems.PORT + 100}"
START_SECONDS_MAX = 300


class Node:
    def __init__(self, system: str, work: Path) -> None:
        self.target = ["--target", system]
        self.log = work / "log"
        if system == "decree":
            decreed = [str(systems.BIN / "decreed")]
            systems.run(
                [*decreed, "init", f"--data={work}/data", "--cluster=bench", "--node=1", f"--member=1={PEER},{CLIENT}"]
            )
            self.command = [*decreed, "serve", f"--data={work}/data"]
        else:
            self.command = [os.environ["ETCD"], f"--data-dir={work}/data", f"--initial-cluster=default=http://{PEER}"]
            self.command += [f"--{flag}-urls=http://{CLIENT}" for flag in ("listen-client", "advertise-client")]
            self.command += [f"--{flag}-urls=http://{PEER}" for flag in ("listen-peer", "initial-advertise-peer")]
        self.process = self.spawn()

    def spawn(self) -> "subprocess.Popen[bytes]":
        with self.log.open("ab") as log:
            return subprocess.Popen(self.command, stdout=log, stderr=log)

    def await_first_read(self) -> None:
        """Uses a stale read, which needs no election."""
        read = [str(systems.BIN / "decree-bench"), *self.target, f"--endpoints={CLIENT}", "--load=stale-get"]
        read += ["--channels=1", "--in-flight=1", "--warm-up=0", "--duration=20ms"]
        limit = time.monotonic() + START_SECONDS_MAX
        while subprocess.run(read, capture_output=True, check=False).returncode != 0:
            if self.process.poll() is not None or time.monotonic() > limit:
                sys.exit(f"the node did not start:\n{self.log.read_text()[-2000:]}")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()

    def restart_seconds(self) -> float:
        self.stop()
        began = time.monotonic()
        self.process = self.spawn()
        self.await_first_read()
        return time.monotonic() - began


def measure(node: Node, keys: int, duration: int) -> list[str]:
    cluster = systems.Cluster(CLIENT, {})
    is_decree = "decree" in node.target
    node.await_first_read()
    cluster.preload(keys, *node.target, "--timeout", "60s")

    def run(load: str, in_flight: int, *flags: str, seconds: int = duration) -> systems.Result:
        workload = ["--keys", keys, "--load", load, "--in-flight", in_flight, "--duration", seconds]
        return cluster.measure(*node.target, *workload, "--timeout", "60s", *flags)

    unary = ["--unary"] if is_decree else []
    results = [run("get", 256, *unary), run("get", 256) if is_decree else None, run("range", 64, *unary)]
    count_us = run("count", 1, *unary, seconds=duration + keys // 2_000_000)["latency_us"]["p50"]
    results += [run("put", 256, *unary), run("put", 256) if is_decree else None]
    rates = [f"{result['throughput']:,.0f}" if result else "" for result in results]
    memory = max(systems.busiest_server(result)["resident_mib"] for result in results if result)
    return [*rates, f"{count_us / 1000:,.0f}", f"{memory:,.0f}", f"{node.restart_seconds():.1f}"]


def main() -> None:
    parser = systems.new_parser(__doc__)
    parser.add_argument(
        "--keys", nargs="+", type=systems.positive, default=[100_000, 1_000_000, 10_000_000], help="numbers of keys"
    )
    parser.add_argument(
        "--etcd-keys-max", type=systems.positive, default=3_000_000, help="the most keys within etcd's 2 GiB quota"
    )
    parser.add_argument("--duration", type=systems.positive, default=10, help="seconds for each workload")
    options = parser.parse_args()
    systems.require_free_port()
    if "ETCD" in os.environ:
        systems.require_etcd()
    rates = ["gets/s", "pipelined", "ranges/s", "puts/s", "pipelined"]
    systems.print_heading(["keys", "system"], [*rates, "count, ms", "memory, MiB", "restart, s"])
    for keys in options.keys:
        for system in ["decree", "etcd"] if "ETCD" in os.environ and keys <= options.etcd_keys_max else ["decree"]:
            with tempfile.TemporaryDirectory() as work:
                node = Node(system, Path(work))
                try:
                    systems.print_row(f"{keys:,}", system, *measure(node, keys, options.duration))
                finally:
                    node.stop()


if __name__ == "__main__":
    systems.start(main)
