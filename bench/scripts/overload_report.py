"""Prints what overload.sh has measured as a table, and draws it: overload_report.py RESULTS BEFORE SURGE [SVG-FILE]"""

import json
import math
import statistics
import sys
from dataclasses import dataclass

COLOURS = ["#1f5fa8", "#2a8f5a", "#7a4fa3", "#d9541f"]
WIDTH, PANEL_HEIGHT, MARGIN = 800, 170, 60


@dataclass
class Run:
    name: str
    capacity: int
    result: dict
    before: list  # the nodes' status; empty for etcd
    after: list

    def each_second(self, field):
        return [second[field] for second in self.result["over_time"][:int(self.result["seconds"])]]

    def grown(self, count_of):
        return sum(map(count_of, self.after)) - sum(map(count_of, self.before))


def read_run(line):
    name, capacity, before, result, after = json.loads(line)
    return Run(name, capacity, result, before, after)


def seconds_until(is_good, values):
    """Until five seconds in a row are good."""
    for second in range(len(values) - 4):
        if is_good(values[second:second + 5]):
            return "%d s" % second
    return "not in %d s" % len(values)


def row(run, begin, end):
    refusals = run.result.get("refusals_us")
    done, p50 = run.each_second("done"), run.each_second("p50_us")
    median = statistics.median(p50[begin:end])  # 0 if in most seconds nothing was answered
    cells = [run.name, str(run.capacity),
             "%.0f %%" % (100 * statistics.mean(done[begin:end]) / run.capacity),
             "%.0f" % (median / 1000) if median > 0 else "none",
             "%.0f" % (refusals["p50"] / 1000) if refusals else "none",
             seconds_until(lambda some: statistics.mean(some) >= 0.95 * run.result["rate"], done[end:]),
             seconds_until(lambda some: 0 < min(some) and max(some) <= 2 * statistics.median(p50[:begin]), p50[end:])]
    if not run.after:
        return cells + ["", ""]
    late = run.grown(lambda node: node["writes"]["late"]) / max(run.grown(lambda node: node["writes"]["proposed"]), 1)
    return cells + ["%.2f %%" % (100 * late), "yes" if run.before[0]["ballot"] == run.after[0]["ballot"] else "no"]


def print_table(runs, begin, end):
    print("| | capacity, 1/s | goodput in the surge | its median, ms | refusal, ms | 95 % of goodput after "
          "| usual latency after | carried out too late | same leader |")
    print("| --- |" + " ---: |" * 8)
    for run in runs:
        print("|", " | ".join(row(run, begin, end)), "|")


def text(x, y, words, anchor="start"):
    return '<text x="%.0f" y="%.0f" text-anchor="%s">%s</text>' % (x, y, anchor, words)


def panel(top, title, lines, ticks, begin, end):
    """`ticks` are pairs of a value and its label, lowest first. A line has a gap where its value is None."""
    low, high = ticks[0][0], ticks[-1][0]
    x_of = lambda second: MARGIN + WIDTH * second / len(lines[0])
    y_of = lambda value: top + PANEL_HEIGHT * (high - min(max(value, low), high)) / (high - low)
    yield text(MARGIN, top - 10, title)
    yield '<rect x="%.0f" y="%d" width="%.0f" height="%d" fill="#f3f3f3"/>' % (x_of(begin), top, x_of(end) - x_of(begin), PANEL_HEIGHT)
    for value, label in ticks:
        yield '<path d="M%d %.0fh%d" stroke="#ddd"/>' % (MARGIN, y_of(value), WIDTH)
        yield text(MARGIN - 5, y_of(value) + 4, label, "end")
    for second in range(0, len(lines[0]) + 1, 10):
        yield text(x_of(second), top + PANEL_HEIGHT + 16, "%d s" % second, "middle")
    for line, colour in zip(lines, COLOURS):
        steps = ["%s%.0f %.0f" % ("L" if i > 0 and line[i - 1] is not None else "M", x_of(i + 0.5), y_of(value))
                 for i, value in enumerate(line) if value is not None]
        yield '<path d="%s" fill="none" stroke="%s" stroke-width="2"/>' % ("".join(steps), colour)


def draw(runs, begin, end):
    yield '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">' % (
        WIDTH + 2 * MARGIN, MARGIN + 2 * (PANEL_HEIGHT + MARGIN))
    yield '<rect width="100%" height="100%" fill="white"/>'
    for i, run in enumerate(runs):
        yield '<rect x="%d" y="12" width="12" height="12" fill="%s"/>' % (MARGIN + 160 * i, COLOURS[i])
        yield text(MARGIN + 160 * i + 16, 22, run.name)
    goodput = [[done / run.capacity for done in run.each_second("done")] for run in runs]
    yield from panel(MARGIN, "requests answered in time, by capacity; 0.7 are due, and 3 in the grey", goodput,
                     [(part / 4, "%.2f" % (part / 4)) for part in range(6)], begin, end)
    medians = [[math.log10(us / 1000) if us > 0 else None for us in run.each_second("p50_us")] for run in runs]
    yield from panel(2 * MARGIN + PANEL_HEIGHT, "their median time over all attempts, ms", medians,
                     [(power, "{:,}".format(10 ** power)) for power in range(1, 5)], begin, end)
    yield "</svg>"


def main(results, before, surge, plot=None):
    with open(results) as lines:
        runs = [read_run(line) for line in lines]
    begin, end = int(before), int(before) + int(surge)
    print_table(runs, begin, end)
    if plot is not None:
        with open(plot, "w") as file:
            file.write("\n".join(draw(runs, begin, end)) + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
