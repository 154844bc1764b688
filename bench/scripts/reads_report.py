"""Prints what reads.sh has measured as tables, and draws it: reads_report.py RESULTS PAIRS [SVG-FILE]"""

import collections
import json
import math
import statistics
import sys
from dataclasses import dataclass

COLOURS = ["#1f5fa8", "#7a4aa0", "#2a8f5a", "#d98a1f", "#808080"]
PANEL_WIDTH, PANEL_HEIGHT, MARGIN = 400, 170, 60


@dataclass
class Run:
    round_trip: int
    mode: str
    node: str
    throughput: float
    p50_ms: float
    p99_ms: float
    errors: int
    confirmed: int  # reads for which the node has asked others


def read_run(line):
    round_trip, mode, _, [before], result, [after] = json.loads(line)
    asked = lambda status: status["reads"]["by_round"] + status["reads"]["at_leaders_index"]
    return Run(round_trip, mode, "n%d%s" % (after["node"], ", leads" if after["role"] == "leader" else ""),
               result["throughput"], result["latency_us"]["p50"] / 1000, result["latency_us"]["p99"] / 1000,
               sum(result["errors"].values()), asked(after) - asked(before))


def distinct(values):
    return list(dict.fromkeys(values))


def print_table(runs):
    nodes = distinct(run.node for run in runs)
    print("\n| %d ms: gets/s (p50, p99 in ms) | %s | refused | asked others |" % (runs[0].round_trip, " | ".join(nodes)))
    print("| --- |" + " ---: |" * (len(nodes) + 2))
    by_mode = {mode: [run for run in runs if run.mode == mode] for mode in distinct(run.mode for run in runs)}
    for mode, row in by_mode.items():
        cells = ["%.0f (%.2f, %.1f)" % (run.throughput, run.p50_ms, run.p99_ms) for run in row]
        print("|", " | ".join([mode, *cells]), "|", sum(run.errors for run in row), "|", sum(run.confirmed for run in row), "|")


def print_pairs(path):
    ratios = collections.defaultdict(list)
    with open(path) as lines:
        for round_trip, stale, bounded in map(json.loads, lines):
            ratios[round_trip].append(stale["throughput"] / max(bounded["throughput"], 1))
    for round_trip, row in ratios.items():
        mean = statistics.geometric_mean(row)
        error = mean * statistics.stdev(map(math.log, row)) / math.sqrt(len(row))
        print("\nstale by bounded, %d ms: %.2f, give or take %.2f" % (round_trip, mean, error))


def text(x, y, words, anchor="start"):
    return '<text x="%.0f" y="%.0f" text-anchor="%s">%s</text>' % (x, y, anchor, words)


def panel(left, top, title, runs, value_of, powers):
    """Bars on a logarithmic scale, grouped by node."""
    y_of = lambda power: top + PANEL_HEIGHT * (powers[-1] - power) / (powers[-1] - powers[0])
    yield text(left, top - 10, title)
    for power in powers:
        yield '<path d="M%d %.0fh%d" stroke="#ddd"/>' % (left, y_of(power), PANEL_WIDTH)
        yield text(left - 5, y_of(power) + 4, "{:,.10g}".format(10 ** power), "end")
    nodes, modes = distinct(run.node for run in runs), distinct(run.mode for run in runs)
    group = PANEL_WIDTH / len(nodes)
    bar = group / (len(modes) + 1)
    for i, node in enumerate(nodes):
        yield text(left + group * (i + 0.5), top + PANEL_HEIGHT + 16, node, "middle")
    for run in runs:
        x = left + group * nodes.index(run.node) + bar * (modes.index(run.mode) + 0.5)
        y = y_of(math.log10(value_of(run)))
        yield '<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="%s"/>' % (
            x, y, bar - 1, top + PANEL_HEIGHT - y, COLOURS[modes.index(run.mode)])


def draw(runs, by_distance):
    width, height = MARGIN + len(by_distance) * (PANEL_WIDTH + MARGIN), MARGIN + 2 * (PANEL_HEIGHT + MARGIN)
    yield '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">' % (width, height)
    yield '<rect width="100%" height="100%" fill="white"/>'
    for i, mode in enumerate(distinct(run.mode for run in runs)):
        yield '<rect x="%d" y="12" width="12" height="12" fill="%s"/>' % (MARGIN + 120 * i, COLOURS[i])
        yield text(MARGIN + 120 * i + 16, 22, mode)
    for row, (what, value_of) in enumerate([("gets a second", lambda run: run.throughput), ("median, ms", lambda run: run.p50_ms)]):
        logs = [math.log10(value_of(run)) for run in runs]
        powers = range(math.ceil(min(logs)) - 1, math.ceil(max(logs)) + 1)
        for column, some in enumerate(by_distance):
            yield from panel(MARGIN + column * (PANEL_WIDTH + MARGIN), MARGIN + row * (PANEL_HEIGHT + MARGIN),
                             "%s, %d ms between nodes" % (what, some[0].round_trip), some, value_of, powers)
    yield "</svg>"


def main(results, pairs, plot=None):
    with open(results) as lines:
        runs = [read_run(line) for line in lines]
    by_distance = [[run for run in runs if run.round_trip == ms] for ms in distinct(run.round_trip for run in runs)]
    for some in by_distance:
        print_table(some)
    print_pairs(pairs)
    if plot is not None:
        with open(plot, "w") as file:
            file.write("\n".join(draw(runs, by_distance)) + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
