#!/usr/bin/python3 -B
"""Upgrades a cluster node by node, while the release's own client counts under a lock.

rolling_upgrade_test.py RELEASE_BIN CURRENT_BIN
"""

import copy
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import interface
from fixture_cluster import PASSWORD, FixtureCluster, call_kv, wait_for
from record import write_history, write_leases_and_users

RELEASE, CURRENT = (Path(argument).resolve() for argument in sys.argv[1:3])


class RollingUpgrade(unittest.TestCase):
    def count(self, client, stop):
        while not stop.is_set():
            printed = client.decree(
                "lock", "counting", "--ttl=1m", "--", RELEASE / "decree", "incr", "count", "--timeout=1m"
            )
            self.assertEqual(int(printed), self.counted + 1)
            self.counted += 1

    def succeeds(self, *command):
        with suppress(RuntimeError):
            return self.cluster.decree(*command)

    def jump(self, node, token):
        revision = self.cluster.decree_json("put", "k", "v")[0]["revision"]
        jumped = call_kv(self.protos, node, "JumpRevision", "decree.v1.Admin", token, revision_min=revision + 10**6)
        self.assertGreaterEqual(jumped.revision, revision + 10**6)

    def test_forward_back_and_forward_again(self):
        cluster = self.cluster = self.enterContext(FixtureCluster(RELEASE, ["--password-cost=4"]))
        self.protos = interface.compile_protos(interface.SOURCE, cluster.path / "protos.desc")
        cluster.create([1, 2, 3])
        write_history(cluster)
        lease = write_leases_and_users(cluster)
        history, level = cluster.decree("history", "versions"), cluster.decree_json("status")[0][0]["feature_level"]
        token = call_kv(self.protos, 1, "Authenticate", "decree.v1.Auth", user="root", password=PASSWORD).token
        client, stop, self.counted = copy.copy(cluster), threading.Event(), 0
        client.processes = dict(cluster.processes)
        counting = self.enterContext(ThreadPoolExecutor()).submit(self.count, client, stop)
        self.addCleanup(stop.set)

        for node, programs in (1, CURRENT), (2, CURRENT), (1, RELEASE), (3, CURRENT), (1, CURRENT):
            cluster.stop(node)
            cluster.programs = programs
            cluster.start([node])
            wait_for("the transfer", lambda node=node: self.succeeds("leader", "transfer", node))
            self.jump(node, token)
            wait_for("more writes", lambda enough=self.counted + 3: self.counted >= enough or counting.done())
        cluster.decree("upgrade", "finish")
        self.jump(1, token)
        stop.set()
        counting.result()

        cluster.wait_for_agreement()
        self.assertGreater(cluster.decree_json("status")[0][0]["feature_level"], level)
        self.assertEqual(client.decree("history", "versions"), history)
        self.assertIn("web/leased", client.decree("lease", "show", lease))
        cluster.stop(1)
        with self.assertRaisesRegex(RuntimeError, "feature level"):
            client.decreed(1, "serve")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
