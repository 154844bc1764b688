#!/usr/bin/python3 -B
"""Checks the current build against the fixtures of one release.

    compat_test.py BUILD_DIR FIXTURE_DIR [TEST_CLASS...]
"""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import interface
from fixture_cluster import FixtureCluster, call_kv, run

BUILD, FIXTURES = (Path(argument).resolve() for argument in sys.argv[1:3])
PROGRAMS = BUILD / "bin"


def fixture(name):
    return json.loads((FIXTURES / name).read_text())


class ContentsTest(unittest.TestCase):
    maxDiff = None

    def assert_has_fields(self, actual, expected):
        """A later build may add fields."""
        self.assertEqual({name: actual.get(name) for name in expected}, expected)

    def assert_recorded_contents(self, cluster, node):
        for read in fixture("contents.json")["reads"]:
            lines = cluster.decree_json(*read["arguments"], node=node)
            self.assertEqual(len(lines), len(read["lines"]), read["arguments"])
            for actual, expected in zip(lines, read["lines"], strict=True):
                self.assert_has_fields(actual, json.loads(expected))


class DataDirectories(ContentsTest):
    def test_open_with_keys_history_members_and_sessions(self):
        contents = fixture("contents.json")
        nodes = [member["node"] for member in contents["status"]["members"]]
        with FixtureCluster(PROGRAMS, ["--compaction=off"]) as cluster:
            run("tar", "-C", cluster.path, "--no-same-owner", "-xf", FIXTURES / "data.tar.xz")
            cluster.start(nodes)
            for node in nodes:
                self.assert_recorded_contents(cluster, node)
            for status in cluster.decree_json("status")[0]:
                self.assert_has_fields(status, contents["status"])

            # The session remembers the request, so a retry gets the first response and adds nothing.
            protos = (FIXTURES / "protos.desc").read_bytes()
            retry = call_kv(protos, nodes[0], "Add", key=b"session/counter", **contents["session_add"])
            self.assertEqual(retry.new_number, 5)
            self.assertEqual(cluster.decree("incr", "session/counter").strip(), "6")

            for node in nodes:
                cluster.kill(node)
            cluster.start(nodes)
            self.assertEqual(cluster.decree("get", "session/counter"), "6")
            cluster.wait_for_agreement()


class Backup(ContentsTest):
    def test_restores_with_history(self):
        with FixtureCluster(PROGRAMS, ["--compaction=off"]) as cluster:
            run(PROGRAMS / "decree", "backup", "--verify", FIXTURES / "cluster.backup")
            cluster.create([1], command=("restore", FIXTURES / "cluster.backup"))
            self.assert_recorded_contents(cluster, 1)
            revision = cluster.decree_json("put", "new", "1")[0]["revision"]
            self.assertGreater(revision, fixture("contents.json")["status"]["revision"])


class Export(unittest.TestCase):
    def test_imports_and_exports_the_same_lines(self):
        recorded = [line for line in (FIXTURES / "export.txt").read_text().split("\n") if "\t" in line]
        self.assertTrue(recorded)
        with FixtureCluster(PROGRAMS) as cluster:
            cluster.create([1])
            cluster.decree("import", FIXTURES / "export.txt")
            self.assertEqual(cluster.decree("export", "-").split("\n")[:-1], recorded)


class Configuration(unittest.TestCase):
    def setUp(self):
        self.settings = interface.settings_of((FIXTURES / "decreed.toml").read_text())
        self.plain = {name: value.strip('"') for name, value in self.settings.items()}

    def assert_in_effect(self, *flags, **environment):
        printed = run(PROGRAMS / "decreed", "serve", "--print-config", *flags, env={**os.environ, **environment})
        self.assertEqual(self.settings.items() - interface.settings_of(printed).items(), set())

    def test_file(self):
        self.assert_in_effect("--config", FIXTURES / "decreed.toml")

    def test_flags(self):
        self.assert_in_effect(*(f"--{name}={value}" for name, value in self.plain.items()))

    def test_environment(self):
        variables = {"DECREED_" + name.upper().replace("-", "_"): value for name, value in self.plain.items()}
        self.assert_in_effect(**variables)

    def test_retired_option_is_accepted(self):
        self.assert_in_effect("--config", FIXTURES / "decreed.toml", "--slots-in-flight-max=4")


class Flags(unittest.TestCase):
    def test_every_command_accepts_its_flags(self):
        # The parser stops at the first unknown flag or surplus word, before it checks any value or runs the command.
        for command, flags in fixture("flags.json").items():
            program, *words = command.split()
            for flag in flags or [""]:
                arguments = [PROGRAMS / program, *words, *flag.split(), "--unknown-flag"]
                done = subprocess.run(arguments, capture_output=True, text=True, timeout=60, check=False)
                self.assertIn("no option --unknown-flag", done.stderr, f"{command} {flag}")


class Protos(unittest.TestCase):
    def test_nothing_is_removed_or_changed(self):
        with tempfile.TemporaryDirectory() as directory:
            current = interface.compile_protos(interface.SOURCE, Path(directory) / "protos.desc")
        released = interface.proto_facts((FIXTURES / "protos.desc").read_bytes())
        self.assertTrue(released)
        self.assertEqual(released - interface.proto_facts(current), set())


class JsonFields(unittest.TestCase):
    def test_commands_keep_their_fields_and_exit_codes(self):
        with FixtureCluster(PROGRAMS) as cluster:
            cluster.create([1, 2, 3])
            for released in fixture("json_fields.json"):
                current = interface.run_json_command(cluster, released["command"])
                self.assertEqual(set(released["fields"]) - set(current["fields"]), set(), current)
                self.assertEqual(current["exit_code"], released["exit_code"], current)


class ClientProgram(unittest.TestCase):
    def test_builds_against_the_installed_library_and_runs(self):
        with tempfile.TemporaryDirectory(dir=BUILD) as name:
            directory = Path(name)
            run("cmake", "--install", BUILD, "--component", "client", "--prefix", directory / "prefix")
            run("cmake", "-S", FIXTURES / "client", "-B", directory, f"-DCMAKE_PREFIX_PATH={directory / 'prefix'}")
            run("cmake", "--build", directory)
            with FixtureCluster(PROGRAMS) as cluster:
                cluster.create([1])
                self.assertEqual(run(directory / "client_program", cluster.endpoints()), "ok\n")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *sys.argv[3:]])
