#!/usr/bin/python3 -B
"""Checks the current build against the fixtures of one release.

    compat_test.py BUILD_DIR FIXTURE_DIR [TEST_CLASS...]
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import interface
from fixture_cluster import PASSWORD, RECORDED_SUBNET, FixtureCluster, call_kv, run, wait_for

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
        cluster.user = fixture("contents.json").get("user")
        if lease := fixture("contents.json").get("lease"):
            self.assertIn("web/leased", cluster.decree("lease", "show", lease, node=node))
            self.assertIsNotNone(cluster.decree_json("elect", "held", "--observe", "--count=1")[0]["leader"])
            self.assertEqual(cluster.decree("--user=alice", "get", "web/leased", node=node), "1")
            with self.assertRaisesRegex(RuntimeError, "PERMISSION_DENIED"):
                cluster.decree_json("--user=alice", "get", "early", node=node)
        for read in fixture("contents.json")["reads"]:
            lines = cluster.decree_json(*read["arguments"], node=node)
            self.assertEqual(len(lines), len(read["lines"]), read["arguments"])
            for actual, expected in zip(lines, read["lines"], strict=True):
                self.assert_has_fields(actual, json.loads(expected))


class DataDirectories(ContentsTest):
    def test_open_with_keys_history_members_and_sessions(self):
        contents = fixture("contents.json")
        nodes = [member["node"] for member in contents["status"]["members"]]
        with FixtureCluster(PROGRAMS, ["--compaction=off"], RECORDED_SUBNET) as cluster:
            run("tar", "-C", cluster.path, "--no-same-owner", "-xf", FIXTURES / "data.tar.xz")
            cluster.start(nodes)
            for node in nodes:
                self.assert_recorded_contents(cluster, node)
            for status in cluster.decree_json("status")[0]:
                self.assert_has_fields(status, contents["status"])

            # The session remembers the request, so a retry gets the first response and adds nothing.
            protos = (FIXTURES / "protos.desc").read_bytes()
            login = {"service": "decree.v1.Auth", "user": cluster.user, "password": PASSWORD}
            token = call_kv(protos, nodes[0], "Authenticate", **login).token if cluster.user else ""
            retry = call_kv(protos, nodes[0], "Add", token=token, key=b"session/counter", **contents["session_add"])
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
        # Version 0.1.0 wrote bytes that are not UTF-8 unescaped.
        text = (FIXTURES / "export.txt").read_text(errors="backslashreplace")
        recorded = [line for line in text.split("\n") if "\t" in line]
        self.assertTrue(recorded)
        with FixtureCluster(PROGRAMS) as cluster:
            cluster.create([1])
            cluster.decree("import", FIXTURES / "export.txt")
            self.assertEqual(cluster.decree("export", "-").split("\n")[:-1], recorded)


class Configuration(unittest.TestCase):
    def setUp(self):
        # tests/run.sh sets this, and it would override the file.
        self.enterContext(mock.patch.dict(os.environ)).pop("DECREED_FRONT_THREADS", None)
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
            arguments = [PROGRAMS / program, *words, *" ".join(flags).split(), "--unknown-flag"]
            done = subprocess.run(arguments, capture_output=True, text=True, timeout=240, check=False)
            self.assertIn("no option --unknown-flag", done.stderr, command)


class Protos(unittest.TestCase):
    def test_nothing_is_removed_or_changed(self):
        with tempfile.TemporaryDirectory() as directory:
            current = interface.compile_protos(interface.SOURCE, Path(directory) / "protos.desc")
        released = interface.proto_facts((FIXTURES / "protos.desc").read_bytes())
        self.assertTrue(released)
        # The second release renamed field 2 to `settle`. The name `close` now has a field of its own.
        moved = "field decree.v1.OutcomeRequest.close = {} LABEL_OPTIONAL TYPE_BOOL -"
        released = {moved.format(3) if fact == moved.format(2) else fact for fact in released}
        self.assertEqual(released - interface.proto_facts(current), set())


class JsonFields(unittest.TestCase):
    def test_commands_keep_their_fields_and_exit_codes(self):
        with FixtureCluster(PROGRAMS) as cluster:
            cluster.create([1, 2, 3])
            for released in fixture("json_fields.json"):
                current = interface.run_json_command(cluster, released["command"])
                self.assertEqual(set(released["fields"]) - set(current["fields"]), set(), current)
                self.assertEqual(current["exit_code"], released["exit_code"], current)


class Http(unittest.TestCase):
    def test_routes_and_metrics_remain(self):
        released = set(fixture("http.json"))
        paths = [fact.split()[1] for fact in released if fact.startswith("route ")]
        with FixtureCluster(PROGRAMS, ["--election-timeout-min=4s", "--election-timeout-max=6s"]) as cluster:
            cluster.create([1, 2, 3])
            self.assertEqual(released - interface.http_facts(cluster, paths), set())


class Settings(unittest.TestCase):
    def test_chart_values_inventory_settings_and_alerts_remain(self):
        self.assertEqual(set(fixture("settings.json")) - interface.source_facts(interface.SOURCE), set())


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


# ---- Version 0.1.0 ----


class LegacyDataDirectories(unittest.TestCase):
    def setUp(self):
        self.contents = fixture("contents.json")
        self.leader, self.lagging = self.contents["leader"], self.contents["lagging"]
        self.protos = (FIXTURES / "protos.desc").read_bytes()
        self.cluster = self.enterContext(FixtureCluster(PROGRAMS, subnet=RECORDED_SUBNET))
        run("tar", "-C", self.cluster.path, "--no-same-owner", "-xf", FIXTURES / "data.tar.xz")

    def assert_recorded_contents(self, nodes):
        for node in nodes:
            self.assertEqual(self.cluster.decree("get", "k/last", node=node), "acknowledged")
            for revision, kvs in self.contents["ranges"].items():
                page = call_kv(self.protos, node, "Range", first=b"k/", end=b"k0", revision=int(revision))
                self.assertEqual(str(page.kvs), kvs, f"n{node} at revision {revision}")

    def test_upgrade_keeps_history_sessions_and_votes(self):
        cluster = self.cluster
        # The lagging node fetches the session's entries, and the election finds the leader's last vote.
        cluster.launch([self.leader, self.lagging])
        self.assert_recorded_contents([self.leader, self.lagging])
        self.assertEqual(cluster.decree("get", "in-doubt"), "accepted")
        self.assertIn("set --compaction off", (cluster.path / f"n{self.leader}.log").read_text())
        cluster.start({1, 2, 3} - {self.leader, self.lagging})
        self.assert_recorded_contents([1, 2, 3])

        header = self.contents["session"]["header"]
        retry = call_kv(self.protos, 1, "Put", header=header, key=b"k/session", value=b"once")
        self.assertEqual(retry.version, 1)
        settled = {**header, "number": self.contents["session"]["settled_number"]}
        outcome = call_kv(self.protos, 1, "Outcome", header=settled, close=True)
        self.assertEqual(outcome.state, outcome.STATE_CLOSED)
        self.assertEqual(len(call_kv(self.protos, 1, "Status", service="decree.v1.Admin").members), 3)

        cluster.decree("upgrade", "finish")
        self.assertEqual(cluster.decree("incr", "counter").strip(), "1")
        for node in (1, 2, 3):
            cluster.kill(node)
        cluster.start([1, 2, 3])
        self.assert_recorded_contents([1, 2, 3])
        cluster.wait_for_agreement()

    def test_upgrade_survives_crashes(self):
        cluster = self.cluster
        data = cluster.data(self.leader)
        old_identity = (data / "log" / "identity").read_bytes()
        shutil.copytree(data / "store", cluster.path / "old-store")
        cluster.launch([self.leader])
        identity = data / "log" / "identity"
        wait_for("the upgrade", lambda: (data / "store.upgraded").exists() or identity.read_bytes() != old_identity)
        cluster.kill(self.leader)
        cluster.launch([self.leader])
        cluster.decree("get", "k/versions", "--read", "stale")
        cluster.stop(self.leader)

        # The state after the commit, with the old store half removed.
        (data / "store").rename(data / "store.upgraded")
        (cluster.path / "old-store").rename(data / "store")
        (data / "store" / "CURRENT").unlink()
        cluster.start([1, 2, 3])
        self.assert_recorded_contents([1, 2, 3])
        self.assertFalse((data / "store.upgraded").exists())

    def test_foreign_store_stops_the_upgrade_until_a_rebuild(self):
        cluster = self.cluster
        data = cluster.data(self.lagging)
        old_identity = (data / "log" / "identity").read_bytes()
        shutil.rmtree(data / "store")
        shutil.copytree(cluster.data(self.leader) / "store", data / "store")
        with self.assertRaisesRegex(RuntimeError, "belongs to another node.*decreed rebuild"):
            cluster.decreed(self.lagging, "serve")
        self.assertEqual((data / "log" / "identity").read_bytes(), old_identity)
        cluster.decreed(self.lagging, "rebuild")
        cluster.start([1, 2, 3])
        self.assert_recorded_contents([self.lagging])


class LegacyConfiguration(Configuration):
    def assert_in_effect(self, *flags, **environment):
        printed = run(PROGRAMS / "decreed", "serve", "--print-config", *flags, env={**os.environ, **environment})
        renamed = {
            "heartbeat": '"150ms"',
            "election-timeout-min": '"700ms"',
            "election-timeout-max": '"1500ms"',
            "batch-max": '"524288B"',
            "pending-max": '"33554432B"',
            "segment-size": '"32MiB"',
            "key-index": '"24MiB"',
            "record-cache": '"20MiB"',
            "block-cache": '"8MiB"',
        }
        current = interface.settings_of(printed)
        kept = {name: value for name, value in self.settings.items() if name in current}
        self.assertEqual((kept | renamed).items() - current.items(), set())
        self.assertEqual(len(kept) + len(renamed), len(self.settings) - 1, "all but slots-in-flight-max")


class LegacyClientProgram(unittest.TestCase):
    def test_runs(self):
        with FixtureCluster(PROGRAMS) as cluster:
            cluster.create([1])
            self.assertEqual(run(PROGRAMS / "legacy_client_program", cluster.endpoints()), "ok\n")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], "-v", *sys.argv[3:]])
