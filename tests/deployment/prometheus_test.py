#!/usr/bin/python3 -B
"""deploy/monitoring, with promtool and a real Prometheus that scrapes a cluster over mutual TLS."""

import json
import os
import re
import shutil
import signal
import subprocess
import unittest
import urllib.parse
from pathlib import Path

from local_cluster import TOP, ClusterTest, fetch, wait_for

PROMETHEUS = Path(os.environ["TOOLS"]) / "prometheus/usr/bin"
FILES = TOP / "deploy/monitoring"
RULES = (FILES / "alerts.yml").read_text()
PANELS = json.loads((FILES / "dashboard.json").read_text())["panels"]
QUERIES = [target["expr"] for panel in PANELS for target in panel["targets"]]


def promtool(*words, **options):
    subprocess.run([PROMETHEUS / "promtool", *words], check=True, text=True, **options)


class Monitoring(ClusterTest):
    def test_each_alert_is_tested_and_documented(self):
        tests = Path(__file__).with_name("alerts_test.yml")
        promtool("test", "rules", tests)
        alerts = set(re.findall(r"alert: (\w+)", RULES))
        self.assertEqual(alerts, set(re.findall(r"alertname: (\w+)", tests.read_text())))
        self.assertEqual(alerts, set(re.findall(r"(?m)^\| `(Decree\w+)`", (TOP / "docs/monitoring.md").read_text())))

    def ask(self, path, **parameters):
        status, body = fetch(f"http://127.0.0.1:{self.port + 199}/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
        return json.loads(body)["data"] if status == 200 else None

    def query(self, expression):
        return [sample["value"][1] for sample in (self.ask("query", query=expression) or {"result": []})["result"]]

    def start_prometheus(self):
        config = (FILES / "prometheus.yml").read_text().replace("15s", "1s")
        config = re.sub(
            r"targets: .*", f"targets: {json.dumps([self.client_address(node) for node in self.nodes])}", config
        )
        (self.work / "prometheus.yml").write_text(config)
        shutil.copy(FILES / "alerts.yml", self.work)
        promtool("check", "config", self.work / "prometheus.yml")
        self.spawn(
            "prometheus",
            [
                PROMETHEUS / "prometheus",
                f"--config.file={self.work}/prometheus.yml",
                f"--storage.tsdb.path={self.work}/tsdb",
                f"--web.listen-address=127.0.0.1:{self.port + 199}",
            ],
        )

    def test_prometheus_scrapes_every_metric_that_is_used(self):
        for words in [["init"], ["node", "node", "127.0.0.1"], ["client", "prometheus"]]:
            subprocess.run([TOP / "deploy/certs.sh", self.work, *words], check=True, stdout=subprocess.DEVNULL)
        files = {"cert": self.work / "node.crt", "key": self.work / "node.key", "ca": self.work / "ca.crt"}
        self.start_cluster(
            f"--backup-marker={files['ca']}", *[f"--client-{kind}={file}" for kind, file in files.items()]
        )
        tls = [f"--cacert={files['ca']}", f"--cert={files['cert']}", f"--key={files['key']}"]
        self.decree("put", "k", "v", *tls)
        self.decree("incr", "k", "--timeout=60s", *tls, check=False, stderr=subprocess.DEVNULL)
        self.start_prometheus()
        wait_for(lambda: self.query("sum(up)") == ["3"] and self.query("decree_request_errors_total"))
        for node in self.nodes:
            promtool("check", "metrics", input=self.get(node, "/metrics")[1])

        used = set(re.findall(r"\b(?:decree|process)_\w+", RULES + " ".join(QUERIES)))
        self.assertEqual(used - set(self.ask("label/__name__/values")), set())
        for query in QUERIES:
            self.assertIsNotNone(
                self.ask("query", query=query.replace("$job", "decree").replace("$__rate_interval", "1m")), query
            )
        wait_for(lambda: self.query("ALERTS") == [] and self.query("sum(decree_is_leader)") == ["1"])
        self.stop(1, signal.SIGKILL)
        self.stop(2, signal.SIGKILL)
        wait_for(
            lambda: (
                self.query('ALERTS{alertname="DecreeUnavailable"}')
                and len(self.query('ALERTS{alertname="DecreeNodeDown"}')) == 2
            )
        )


if __name__ == "__main__":
    unittest.main()
