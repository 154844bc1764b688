#!/usr/bin/python3 -B
"""Runs lint.py on small trees."""

import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
FINDINGS = {
    "kv/bad.cc": ("int* Null() { return 0; }\n", "modernize-use-nullptr"),
    "kv/bad.h": ("#pragma once\ninline int* Null() { return 0; }\n", "modernize-use-nullptr"),
    "tests/bad_test.cc": ("int* Null() { return 0; }\n", "modernize-use-nullptr"),
    "deploy/bad.sh": ("#!/bin/bash\nrm $1\n", "SC2086"),
    ".ci/bad": ("#!/usr/bin/env bash\nrm $1\n", "SC2086"),
    "tests/bad.py": ("import os\n", "unused"),
    "bench/untyped.py": ("def same(value):\n    return value\n", "no-untyped-def"),
}


class LintTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in (".clang-tidy", ".ruff.toml"):
            shutil.copy(HERE.parents[1] / name, self.root)
        source = self.root / "kv/good.cc"
        entry = {"file": str(source), "command": f"clang++ -std=c++20 -I{self.root} -o good.o -c {source}"}
        self.write("build/compile_commands.json", json.dumps([entry]))
        self.write("tests/lint/exempt.txt", "")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def lint(self, expected_code):
        command = [HERE / "lint.py", self.root, self.root / "build", self.root / "cache"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, expected_code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_each_finding_in_a_new_file_is_an_error(self):
        for name, (text, finding) in FINDINGS.items():
            self.write(name, text)
            self.assertIn(finding, self.lint(1), name)
            (self.root / name).unlink()

    def test_exempt_files_are_not_checked_even_when_included(self):
        for name, (text, _) in FINDINGS.items():
            self.write(name, text)
        self.write("tests/lint/exempt.txt", "\n".join(FINDINGS))
        self.write("kv/good.cc", '#include "kv/bad.h"\n')
        self.write("tests/untyped.py", FINDINGS["bench/untyped.py"][0])
        self.lint(0)

    def test_a_header_is_checked_with_its_source_file(self):
        self.write("kv/bad.h", FINDINGS["kv/bad.h"][0])
        self.write("kv/bad.cc", '#include "kv/bad.h"\n')
        self.assertIn("modernize-use-nullptr", self.lint(1))

    def test_rejects_an_exempt_file_that_is_gone(self):
        self.write("tests/lint/exempt.txt", "kv/moved.cc\n")
        self.assertIn("kv/moved.cc", self.lint(1))

    def test_caches_a_result_until_an_included_file_changes(self):
        self.write("kv/type.inc", "using Type = int;\n")
        self.write("kv/good.cc", '#include "kv/type.inc"\nType Zero() { return 0; }\n')
        self.assertIn("clang-tidy kv/good.cc", self.lint(0))
        self.assertNotIn("clang-tidy kv/good.cc", self.lint(0))
        self.write("kv/type.inc", "using Type = int*;\n")
        self.lint(1)
        self.lint(1)


if __name__ == "__main__":
    unittest.main()
