#!/usr/bin/python3 -B
"""Checks that every link, anchor and repository path in the Markdown files exists.

    links.py ROOT
"""

import re
import sys
from pathlib import Path

FOLDERS = ("bench", "deploy", "docs", "kv", "paxos", "proto", "rpc", "tests", ".ci")
SOURCE_SUFFIXES = (".h", ".cc", ".sh", ".py", ".proto", ".md", ".cmake", ".scenario")
CODE = re.compile(r"^```.*?^```|`[^`]+`", re.DOTALL | re.MULTILINE)
BLOCK = re.compile(r"^```.*?^```", re.DOTALL | re.MULTILINE)


def anchors_of(page):
    headings = re.findall(r"^#+ (.*)$", BLOCK.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def broken_links(page):
    for link in re.findall(r"\]\(([^)]+)\)", CODE.sub("", page.read_text())):
        if link.startswith("https://"):
            continue
        name, _, anchor = link.partition("#")
        target = page.parent / name if name else page
        if not target.exists() or (anchor and anchor not in anchors_of(target)):
            yield link


def broken_paths(page, known):
    """A path in code is any word that starts with a top-level folder or has the suffix of a source file.

    It may omit leading folders, as `replica.h` does. Words with an upper-case placeholder or a wildcard are patterns.
    """
    for code in CODE.findall(page.read_text()):
        for word in re.findall(r"[^\s`'\"<>()=,;]+", code):
            path = word.removeprefix("./").rstrip("/")
            is_path = path.endswith(SOURCE_SUFFIXES) or ("/" in path and path.split("/")[0] in FOLDERS)
            if not is_path or re.search(r"[*$]|^/|^example\.|[A-Z]{3,}(?<!README)(?![A-Z])", path):
                continue
            if not (page.parent / path).exists() and not any(f"/{name}".endswith(f"/{path}") for name in known):
                yield word


def main(root):
    paths = [path for folder in FOLDERS for path in (root / folder).rglob("*")] + list(root.iterdir())
    known = [str(path.relative_to(root)) for path in paths]
    pages = sorted(path for path in paths if path.suffix == ".md")
    problems = [
        f"{page.relative_to(root)}: {target} does not exist"
        for page in pages
        for target in (*broken_links(page), *broken_paths(page, known))
    ]
    readme = (root / "README.md").read_text()
    for page in pages:
        if page.parent.name == "docs" and f"(docs/{page.name})" not in readme:
            problems.append(f"README.md: no link to docs/{page.name}")
    print("\n".join(problems) or f"checked {len(pages)} pages")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
