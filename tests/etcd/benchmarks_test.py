#!/usr/bin/python3
"""Runs the benchmark scripts that compare Decree with etcd at their smallest sizes. Checks their tables, not speed."""

import subprocess
import tempfile
import unittest
from xml.dom import minidom

from local_cluster import TOP


def table(script, *options):
    """Returns the rows of the script's Markdown table, as dictionaries."""
    output = subprocess.check_output([TOP / script, *options], text=True)
    heading, _, *rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in output.splitlines()]
    return [dict(zip(heading, row, strict=True)) for row in rows]


def number(cell):
    return float(cell.replace(",", ""))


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


if __name__ == "__main__":
    unittest.main()
