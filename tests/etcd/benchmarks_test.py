#!/usr/bin/python3
"""Runs the benchmark scripts that compare Decree with etcd at their smallest sizes. Checks their tables, not speed."""

import os
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path
from xml.dom import minidom

from local_cluster import TOP, wait_for


def table(script, *options):
    """Returns the rows of the script's Markdown table, as dictionaries."""
    output = subprocess.check_output([TOP / script, *options], text=True)
    heading, _, *rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in output.splitlines()]
    return [dict(zip(heading, row, strict=True)) for row in rows]


def number(cell):
    return float(cell.replace(",", ""))


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Benchmarks(unittest.TestCase):
    def test_threads_reports_each_front_thread(self):
        rows = table("bench/scripts/threads.py", "--front-threads=2", "--tls=on", "--in-flight=64", "--duration=1")
        self.assertEqual(len(rows), 6)
        for row in rows:
            self.assertIn("front", row["leader's other threads"])
            self.assertLess(number(row["main"]), number(row["leader"]))
            self.assertLess(number(row["leader"]), number(row["all nodes"]))

    def test_scale_plots_each_system(self):
        with tempfile.NamedTemporaryFile(suffix=".svg") as plot:
            rows = table("bench/scale.sh", "--cores=1", "--in-flight=16", "--duration=1", f"--plot={plot.name}")
            self.assertEqual(len(minidom.parse(plot.name).getElementsByTagName("polyline")), 2 * len(rows))
        self.assertEqual(len(rows), 8)
        self.assertTrue(all(number(row["1/s"]) > 0 for row in rows))

    def test_store_size_omits_etcd_beyond_its_quota(self):
        rows = table("bench/scripts/store_size.py", "--keys", "500", "1000", "--etcd-keys-max=500", "--duration=1")
        self.assertEqual(
            [(row["keys"], row["system"]) for row in rows], [("500", "decree"), ("500", "etcd"), ("1,000", "decree")]
        )
        self.assertTrue(all(number(row["gets/s"]) > 0 for row in rows))

    def test_a_port_in_use_is_rejected_and_the_old_plot_kept(self):
        with tempfile.TemporaryDirectory() as work:
            plot = Path(work, "scale.svg")
            plot.write_text("old")
            for script, port in [("scripts/store_size.py", 17001), ("scale.sh", 17001), ("scale.sh", 23792)]:
                with socket.create_server(("127.0.0.1", port)):
                    done = subprocess.run(
                        [TOP / "bench" / script], cwd=work, capture_output=True, text=True, check=False
                    )
                self.assertEqual(done.returncode, 1)
                self.assertIn(f"{port} is in use", done.stderr)
            self.assertEqual(plot.read_text(), "old")

    def test_sigterm_stops_the_nodes_and_deletes_their_data(self):
        for script in ("threads.py", "store_size.py"):
            with tempfile.TemporaryDirectory() as work:
                env = {**os.environ, "TMPDIR": work}
                with subprocess.Popen([TOP / "bench/scripts" / script], env=env, stdout=subprocess.DEVNULL) as process:
                    try:
                        wait_for(lambda: is_listening(17001))
                    finally:
                        process.terminate()
                self.assertEqual(process.returncode, 143)
                self.assertFalse(is_listening(17001))
                self.assertEqual(os.listdir(work), [])


if __name__ == "__main__":
    unittest.main()
