#!/usr/bin/python3 -B
"""Runs clang-tidy, shellcheck, ruff and mypy on the files that tests/lint/exempt.txt does not list.

    lint.py ROOT BUILD_DIR CACHE_DIR

BUILD_DIR holds compile_commands.json, without unity builds or precompiled headers. tests/lint.sh sets it up.
"""

import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FOLDERS = (".ci", "bench", "deploy", "docs", "kv", "paxos", "proto", "rpc", "tests")
GENERATED = ("rpc/python/build/", "rpc/python/decree/v1/")  # by pip
EXEMPT_LIST = "tests/lint/exempt.txt"
LANGUAGES = {".cc": "c++", ".h": "c++", ".sh": "shell", ".bash": "shell", ".py": "python"}


def language_of(path):
    if path.suffix:
        return LANGUAGES.get(path.suffix)
    with path.open("rb") as file:
        interpreter = re.match(rb"#!.*(sh|python3)\b", file.readline(200))
    return interpreter and {b"sh": "shell", b"python3": "python"}[interpreter[1]]


def files_to_check(root):
    """Maps each language to its files, as paths relative to the root."""
    exempt = {line for line in (root / EXEMPT_LIST).read_text().splitlines() if line and not line.startswith("#")}
    missing = sorted(name for name in exempt if not (root / name).is_file())
    if missing:
        sys.exit(f"{EXEMPT_LIST} lists files that do not exist; update or delete these lines: {' '.join(missing)}")
    files = {"c++": [], "shell": [], "python": []}
    for path in sorted(path for folder in FOLDERS for path in (root / folder).rglob("*")):
        name = str(path.relative_to(root))
        if name.startswith(GENERATED):
            continue
        if path.is_file() and not path.is_symlink() and name not in exempt and (language := language_of(path)):
            files[language].append(name)
    return files


def passes(root, *command):
    done = subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        print(done.stdout + done.stderr, flush=True)
    return done.returncode == 0


class ClangTidy:
    """Checks a header with its source file, or else alone, and remembers each input that passed."""

    def __init__(self, root, build, cache, names):
        self.root, self.build, self.cache, self.names = root, build, cache, names
        self.entries = json.loads((build / "compile_commands.json").read_text())
        self.version = subprocess.check_output(["clang-tidy", "--version"]).split(b"Host CPU")[0]
        cache.mkdir(parents=True, exist_ok=True)

    def flags_for(self, path):
        """A file without a compile command, such as a header, borrows that of the nearest file."""
        entry = max(self.entries, key=lambda entry: len(os.path.commonpath([entry["file"], path])))
        words = shlex.split(entry["command"])
        return ["-xc++", *words[1 : words.index("-o")], "-isystem", str(self.build / "proto")]

    def cache_key(self, path, flags):
        """Hashes everything that the result depends on, except for the location of the checkout."""
        rule = subprocess.run(["clang++", *flags, "-M", path], capture_output=True, text=True, check=False).stdout
        inputs = shlex.split(rule.replace("\\\n", " "))[1:]
        names = " ".join([str(path), *flags]).replace(str(self.build), "").replace(str(self.root), "")
        digest = hashlib.sha256(self.version + names.encode())
        for name in [self.root / ".clang-tidy", path, *inputs]:
            digest.update(hashlib.sha256(Path(name).read_bytes()).digest())
        return digest.hexdigest()

    def check(self, name):
        path = self.root / name
        sibling = Path(name).with_suffix(".cc" if path.suffix == ".h" else ".h")
        is_pair = str(sibling) in self.names and f'/{path.stem}.h"' in path.with_suffix(".cc").read_text()
        if is_pair and path.suffix == ".h":
            return True
        options = ["--quiet", "--warnings-as-errors=*"] + [f"--header-filter=/{sibling}$"] * is_pair
        flags = self.flags_for(path)
        marker = self.cache / self.cache_key(path, flags)
        if marker.exists():
            return True
        print(f"clang-tidy {name}", flush=True)
        if not passes(self.root, "clang-tidy", *options, path, "--", *flags):
            return False
        marker.touch()
        return True


def main(root, build, cache):
    files = files_to_check(root)
    typed = [name for name in files["python"] if not name.startswith("tests/")]
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(ClangTidy(root, build, cache, files["c++"]).check, files["c++"]))
    for command, names in (
        (["shellcheck", "--external-sources"], files["shell"]),
        (["ruff", "check", "--no-cache"], files["python"]),
        (["mypy", "--strict", "--scripts-are-modules", "--cache-dir=/dev/null"], typed),
    ):
        results.append(not names or passes(root, *command, *names))
    counts = ", ".join(f"{len(names)} {language}" for language, names in files.items())
    print(f"lint: {'passed' if all(results) else 'FAILED'} ({counts} files)")
    return 0 if all(results) else 1


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    sys.exit(main(*(Path(argument).absolute() for argument in sys.argv[1:])))
