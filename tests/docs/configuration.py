#!/usr/bin/python3 -B
"""Checks that the option tables of docs/configuration.md match `decreed --help`.

    configuration.py PATH_TO_DECREED [--write]

With --write it regenerates them.
"""

import difflib
import re
import subprocess
import sys
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "docs/configuration.md"
MARKER = "<!-- tests/docs/configuration.py generates the rest of this page. -->\n"


def sections_of(decreed, *command):
    """Maps each heading of the help to its entries, one line per entry."""
    text = subprocess.check_output([decreed, *command, "--help"], text=True)
    text = re.sub(r"\n {10,}", "\t", text)
    return dict(re.findall(r"^(\w[^\n]*):\n((?:  .*\n)+)", text, re.MULTILINE))


def table_of(heading, entries):
    rows = [f"\n## {heading}\n", "| Option | Default | Allowed values | Meaning |", "| --- | --- | --- | --- |"]
    for name, kind, rest in re.findall(r"^  (--[a-z0-9-]+)(?: ([A-Z:]{4,}))?\s+(.*)$", entries, re.MULTILINE):
        meaning, notes = re.fullmatch(r"(.*?)(?: \[(.*)\])?", " ".join(rest.split())).groups("")
        allowed, _, default = notes.partition("default: ")
        allowed = allowed.rstrip("; ") or (kind if ":" in kind else kind.lower())
        rows.append(f"| `{name}` | {default and f'`{default}`'} | {allowed} | {meaning}. |")
    return "\n".join(rows) + "\n"


def main(decreed, write):
    groups = {heading: entries for heading, entries in sections_of(decreed).items() if heading.endswith(" options")}
    groups["Cluster settings"] = sections_of(decreed, "init")["Options"]
    present = PAGE.read_text()
    wanted = present[: present.index(MARKER)] + MARKER + "".join(table_of(*group) for group in groups.items())
    if write:
        PAGE.write_text(wanted)
    elif present != wanted:
        sys.stdout.writelines(difflib.unified_diff(present.splitlines(True), wanted.splitlines(True), n=0))
        sys.exit(f"{PAGE.name} is out of date; run: tests/docs/configuration.py {decreed} --write")


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--write"]):
        sys.exit(__doc__)
    main(sys.argv[1], write=len(sys.argv) == 3)
