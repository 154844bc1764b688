#!/usr/bin/python3 -B
"""`decreed run`, which formats an empty directory by itself."""

import shutil
import signal
import subprocess
import unittest

from local_cluster import SHORT_LOG, ClusterTest, wait_for


class BootstrapTest(ClusterTest):
    def run_node(self, node, *flags, count=3):
        options = ["--cluster=test", f"--members={' '.join(self.members(count))}", f"--self={self.peer_address(node)}"]
        self.start(node, *options, *flags, command="run")

    def lose_volume(self, node):
        self.stop(node, signal.SIGKILL)
        shutil.rmtree(self.work / f"n{node}")

    def voters(self, node):
        return [member["node"] for member in self.status(node)["members"] if member["voter"]]

    def is_formatted(self, node):
        return (self.work / f"n{node}/log/identity").exists()


class Bootstrap(BootstrapTest):
    def test_founds_a_cluster_and_replaces_a_lost_volume(self):
        self.run_node(1)
        wait_for(lambda: "waiting for the other members" in self.log(1))
        self.assertFalse(self.is_formatted(1))
        self.assertIn("waiting for the other members", self.decree("get", "k", check=False, stderr=subprocess.STDOUT))
        self.run_node(2)
        self.run_node(3)
        self.await_ready(1, 2, 3)
        self.decree("put", "k", "v")

        self.lose_volume(1)
        self.run_node(1, "--rejoin=off")
        self.assertEqual(self.nodes[1].wait(60), 1)
        self.assertIn("--replace n1", self.log(1))
        self.run_node(1)
        self.await_ready(1)
        wait_for(lambda: self.voters(2) == [2, 3, 4])
        self.assertEqual(self.decree("get", "k", "--read=stale", nodes=[1]), "v")
        self.assertEqual(self.stop(1), 0)
        self.run_node(1)
        self.await_ready(1)
        self.assertEqual(self.status(1)["node"], 4)

        self.run_node(4, count=4)
        self.await_ready(4)
        wait_for(lambda: self.voters(2) == [2, 3, 4, 5])

    def test_does_not_found_while_a_member_is_down(self):
        self.start_cluster(count=1)
        self.stop(1)
        self.run_node(2)
        wait_for(lambda: "waiting for the other members" in self.log(2))
        self.run_node(3)
        wait_for(lambda: "waiting for the other members" in self.log(3))
        self.assertFalse(self.is_formatted(2) or self.is_formatted(3))
        self.assertEqual(self.stop(2), 0)
        self.run_node(2)
        self.run_node(1)
        self.await_ready(2, 3)
        wait_for(lambda: self.voters(1) == [1, 2, 3])

    def test_does_not_replace_a_running_member(self):
        self.start_cluster()
        self.run_node(4, f"--self={self.peer_address(2)}", f"--listen-client={self.client_address(4)}")
        self.assertEqual(self.nodes[4].wait(60), 1)
        self.assertIn("n2 is running at", self.log(4))

    def test_rejects_wrong_options(self):
        self.start_cluster(count=1)
        for flag, text in [
            ("--self=a:1", "no member of --members"),
            ("--node=2", "does not take --node"),
            ("--members=2=a", "a part is missing"),
            ("--cluster=other", 'belongs to "test"'),
        ]:
            self.run_node(2, flag)
            self.assertEqual(self.nodes[2].wait(60), 2)
            self.assertIn(text, self.log(2))
            self.assertFalse(self.is_formatted(2))


class CatchingUp(BootstrapTest):
    def test_survives_a_second_loss_while_it_catches_up(self):
        self.start_cluster(*SHORT_LOG)
        self.make_catch_up(3)
        self.lose_volume(3)
        self.run_node(3, "--snapshot-rate=64KiB")
        self.await_body(3, "/readyz", "catching_up")
        self.lose_volume(3)
        self.run_node(3)
        self.await_ready(3)
        wait_for(lambda: [member["node"] for member in self.status(1)["members"]] == [1, 2, 5])


if __name__ == "__main__":
    unittest.main()
