#!/usr/bin/python3 -B
"""`decreed dev`, and the first commands that a new user types."""

import os
import signal
import subprocess
import unittest

from local_cluster import BIN, DECREED, ClusterTest


class Dev(ClusterTest):
    def dev(self, *flags):
        """Returns the process and its address."""
        command = ["env", "--default-signal", f"TMPDIR={self.work}", DECREED, "dev", *flags]
        node = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(node.kill)
        return node, node.stdout.readline().strip().removeprefix("DECREE_ENDPOINTS=")

    def expect(self, code, text, command, address=None):
        program, *words = command.split()
        variables = {"DECREE_TIMEOUT": "60s", "DECREE_ENDPOINTS": address or self.client_address(9)}
        done = subprocess.run(
            [BIN / program, *words], env=os.environ | variables, capture_output=True, text=True, timeout=90, check=False
        )
        self.assertIn(text, done.stdout + done.stderr)
        self.assertEqual(done.returncode, code, command)

    def test_nodes_on_free_ports_are_separate_and_leave_nothing(self):
        nodes = {stop: self.dev("--port=0") for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)}
        self.assertEqual(len(list(self.work.iterdir())), 3)
        for stop, (node, address) in nodes.items():
            self.expect(0, "created", "decree put k v --if-absent --ttl 7d", f"http://{address}/")
            node.send_signal(stop)
            self.assertEqual(node.wait(60), 0)
        self.assertEqual(list(self.work.iterdir()), [])

    def test_keeps_a_given_directory_across_ports(self):
        for count in (1, 2):
            node, address = self.dev(f"--port={self.port + count}", f"--data={self.work}/d", "--store-quota=2Gi")
            self.assertEqual(address, self.client_address(count))
            self.expect(0, str(count), "decree incr n", address)
            self.expect(0, "cluster: healthy", "decree health", address)
            self.expect(1, "choose another --port", f"decreed dev --port={self.port + count}")
            node.terminate()
            node.wait(60)

    def test_rejects_the_directory_of_a_real_cluster(self):
        members = " ".join(f"--member={member}" for member in self.members())
        self.expect(0, "Formatted", f"decreed init --data={self.work}/d --cluster=dev --node=1 {members}")
        self.expect(2, "decreed serve", f"decreed dev --port=0 --data={self.work}/d")

    def test_habits_get_a_pointer(self):
        for typed, pointer in [
            ("set a b", "decree put"),
            ("rm a", "decree del"),
            ("ls", "decree list"),
            ("snapshot save f", "decree backup"),
            ("cas k old new", "--expect OLD"),
            ("get k --rev=3", "decree history"),
            ("member add n4", "new machine"),
        ]:
            self.expect(2, pointer, f"decree {typed}")
        self.expect(2, "cacert", "decree get k", f"https://{self.client_address(9)}")


if __name__ == "__main__":
    unittest.main()
