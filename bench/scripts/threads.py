#!/usr/bin/python3 -B
"""Prints the CPU time per operation of each of the leader's threads, and the throughput that the busiest allows.

Three nodes run on this machine, with 10,000 keys of 256 bytes. Times are in microseconds, and "main" is the event loop.
"""

import itertools

import systems

# Threads below this many microseconds per operation are left out.
NOISE_US = 0.3


def print_run(labels: list[object], result: systems.Result) -> None:
    leader = systems.busiest_server(result)
    threads: dict[str, float] = leader["thread_cpu_us_per_operation"]
    others = ", ".join(f"{name} {us:.1f}" for name, us in threads.items() if name != "main" and us >= NOISE_US)
    nodes = sum(process["cpu_us_per_operation"] for process in result["processes"][1:])
    systems.print_row(
        *labels,
        others,
        f"{threads['main']:.1f}",
        f"{leader['cpu_us_per_operation']:.1f}",
        f"{nodes:.1f}",
        f"{result['throughput']:,.0f}",
        f"{1e6 / max(threads.values()):,.0f}",
    )


def main() -> None:
    parser = systems.new_parser(__doc__)
    parser.add_argument("--front-threads", nargs="+", default=["0", "4"], help="values of that option of decreed")
    parser.add_argument("--tls", nargs="+", choices=["off", "on"], default=["off", "on"], help="mutual TLS")
    parser.add_argument(
        "--in-flight", nargs="+", type=systems.positive, default=[64, 256, 1024], help="concurrent requests"
    )
    parser.add_argument("--duration", type=systems.positive, default=3, help="seconds for each row")
    options = parser.parse_args()
    systems.print_heading(
        ["TLS", "front threads", "load", "in flight", "leader's other threads"],
        ["main", "leader", "all nodes", "measured, 1/s", "busiest thread allows, 1/s"],
    )
    for tls, front_threads in itertools.product(options.tls, options.front_threads):
        with systems.decree_cluster(tls=tls == "on", front_threads=front_threads) as cluster:
            cluster.preload(10_000)
            for load, way, in_flight in itertools.product(["get", "put"], systems.WAYS, options.in_flight):
                workload = ["--keys", 10_000, "--load", load, "--in-flight", in_flight, "--duration", options.duration]
                print_run(
                    [tls, front_threads, f"{way} {load}", in_flight], cluster.measure(*workload, *systems.WAYS[way])
                )


if __name__ == "__main__":
    systems.start(main)
