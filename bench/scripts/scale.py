#!/usr/bin/python3 -B
"""Prints and plots the throughput and p99 latency of Decree and etcd by number of cores.

Three nodes share the first N cores, and Decree chooses its front threads from that number. The load generator runs on
the remaining cores with one thread on each, or beside the nodes if none remains. ETCD names the etcd binary (default:
Debian's package, which is downloaded but not installed).
"""

import argparse
import os
from collections.abc import Iterator
from pathlib import Path

import systems

COLOURS = {"etcd": "#d9541f", "Decree, etcd API": "#7a4fa3", "Decree, unary": "#1f5fa8", "Decree, pipelined": "#2a8f5a"}
LOADS = ["get", "put"]
WIDTH, HEIGHT, MARGIN = 340, 170, 70

# For each load and system, one result for each number of cores.
Results = dict[tuple[str, str], list[systems.Result]]


def measure(
    cores: list[int], client_cores: list[int], options: argparse.Namespace
) -> Iterator[tuple[str, str, systems.Result]]:
    threads = min(max(len(client_cores), 1), options.in_flight)
    common = ["--keys", 10_000, "--in-flight", options.in_flight, "--duration", options.duration, "--threads", threads]
    common += ["--channels", max(8, 2 * threads)]
    with systems.etcd_cluster(cores=cores) as cluster:
        cluster.preload(10_000, "--target", "etcd")
        for load in LOADS:
            yield load, "etcd", cluster.measure(*common, "--load", load, "--target", "etcd", cores=client_cores)
    with systems.decree_cluster(cores=cores) as cluster:
        cluster.preload(10_000)
        for load in LOADS:
            for way, flags in systems.WAYS.items():
                yield load, f"Decree, {way}", cluster.measure(*common, "--load", load, *flags, cores=client_cores)


def panel(left: int, top: int, title: str, counts: list[int], lines: dict[str, list[float]]) -> Iterator[str]:
    highest = max(max(values) for values in lines.values())
    columns = [left + WIDTH * (index + 0.5) / len(counts) for index in range(len(counts))]
    yield f'<text x="{left}" y="{top - 10}">{title}</text>'
    for share in (0, 0.5, 1):
        y = top + HEIGHT * (1 - share)
        yield f'<path d="M{left} {y}h{WIDTH}" stroke="#ddd"/>'
        yield f'<text x="{left - 5}" y="{y + 4}" text-anchor="end">{highest * share:,.0f}</text>'
    for x, count in zip(columns, counts, strict=True):
        yield f'<text x="{x:.0f}" y="{top + HEIGHT + 16}" text-anchor="middle">{count}</text>'
    for name, values in lines.items():
        points = [
            (round(x), round(top + HEIGHT * (1 - value / highest))) for x, value in zip(columns, values, strict=True)
        ]
        path = " ".join(f"{x},{y}" for x, y in points)
        yield f'<polyline points="{path}" fill="none" stroke="{COLOURS[name]}" stroke-width="2"/>'
        yield from (f'<circle cx="{x}" cy="{y}" r="3" fill="{COLOURS[name]}"/>' for x, y in points)


def draw(counts: list[int], results: Results) -> Iterator[str]:
    box = f"0 0 {2 * (WIDTH + MARGIN) + 10} {2 * (HEIGHT + MARGIN) + 30}"
    yield f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="{box}" font-family="sans-serif" font-size="12">'
    yield '<rect width="100%" height="100%" fill="white"/>'
    for index, (name, colour) in enumerate(COLOURS.items()):
        yield f'<text x="{MARGIN + 160 * index}" y="22" fill="{colour}" font-weight="bold">{name}</text>'
    for row, load in enumerate(LOADS):
        top = MARGIN + row * (HEIGHT + MARGIN)
        rates = {name: [run["throughput"] for run in results[load, name]] for name in COLOURS}
        p99s = {name: [run["latency_us"]["p99"] / 1000 for run in results[load, name]] for name in COLOURS}
        yield from panel(MARGIN, top, f"{load}s per second, by cores", counts, rates)
        yield from panel(2 * MARGIN + WIDTH, top, f"p99 of {load}s in ms, by cores", counts, p99s)
    yield "</svg>"


def main() -> None:
    allowed = sorted(os.sched_getaffinity(0))
    powers = [1 << power for power in range(len(allowed).bit_length())]
    parser = systems.new_parser(__doc__, "scale.sh")
    parser.add_argument(
        "--cores", nargs="+", type=systems.positive, default=powers, help="numbers of cores for the nodes"
    )
    parser.add_argument("--in-flight", type=systems.positive, default=512, help="concurrent requests")
    parser.add_argument("--duration", type=systems.positive, default=5, help="seconds for each row")
    parser.add_argument("--plot", type=Path, default="scale.svg", help="the SVG file to write")
    options = parser.parse_args()
    if not all(count <= len(allowed) for count in options.cores):
        parser.error(f"--cores: this process may use 1 to {len(allowed)} cores")
    if options.plot.is_dir() or not os.access(options.plot if options.plot.exists() else options.plot.parent, os.W_OK):
        parser.error(f"--plot: cannot write {options.plot}; name a file in a writable directory")
    systems.require_free_port()
    results: Results = {}
    systems.print_heading(["cores", "load", "system"], ["1/s", "p99, ms"])
    for count in options.cores:
        for load, name, result in measure(allowed[:count], allowed[count:], options):
            results.setdefault((load, name), []).append(result)
            systems.print_row(
                count, load, name, f"{result['throughput']:,.0f}", f"{result['latency_us']['p99'] / 1000:.1f}"
            )
    options.plot.write_text("\n".join(draw(options.cores, results)) + "\n")


if __name__ == "__main__":
    systems.start(main)
