#!/usr/bin/python3 -B
"""The status page in headless Chromium. Screenshots are left in $TOOLS/screenshots."""

import base64
import json
import os
import signal
import unittest
import urllib.request
from pathlib import Path

from local_cluster import BIN, SHORT_LOG, ClusterTest, is_listening, wait_for

SCREENSHOTS = Path(os.environ["TOOLS"]) / "screenshots"
CHROMIUM_FLAGS = [
    "headless",
    "no-sandbox",
    "disable-gpu",
    "disable-quic",
    "no-first-run",
    "disable-background-networking",
    "disable-component-update",
    "disable-sync",
    "no-proxy-server",
    "hide-scrollbars",
    "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
]


class Page(ClusterTest):
    def setUp(self):
        super().setUp()
        SCREENSHOTS.mkdir(exist_ok=True)
        self.spawn("chromedriver", ["chromedriver", f"--port={self.port + 199}"])
        wait_for(lambda: is_listening(self.port + 199))
        self.session = "/session"
        options = {
            "goog:chromeOptions": {"args": [*CHROMIUM_FLAGS, f"user-data-dir={self.work}/profile"]},
            "goog:loggingPrefs": {"browser": "ALL"},
        }
        self.session += "/" + self.drive("", capabilities={"alwaysMatch": options})["sessionId"]
        self.addCleanup(self.drive, "", "DELETE")

    def drive(self, path, method="POST", **body):
        url = f"http://127.0.0.1:{self.port + 199}{self.session}{path}"
        request = urllib.request.Request(url, json.dumps(body).encode() if method == "POST" else None, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
            return json.load(response)["value"]

    def evaluate(self, expression):
        return self.drive("/execute/sync", script=f"return {expression}", args=[])

    def text(self, selector):
        return self.evaluate(f"document.querySelector({selector!r})?.innerText ?? ''")

    def states(self):
        return self.evaluate("[...document.querySelectorAll('.member')].map((card) => card.dataset.state).sort()")

    def open(self, node):
        self.drive("/url", url=f"http://{self.client_address(node)}/")

    def screenshot(self, name, width=1140, scheme="light"):
        def emulate(command, **params):
            self.drive("/goog/cdp/execute", cmd=f"Emulation.{command}", params=params)

        emulate("setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        for measure in ["600", "document.body.offsetHeight"]:
            emulate(
                "setDeviceMetricsOverride",
                width=width,
                height=self.evaluate(measure),
                deviceScaleFactor=1,
                mobile=False,
            )
        self.assertLessEqual(self.evaluate("document.documentElement.scrollWidth"), width)
        (SCREENSHOTS / f"{name}.png").write_bytes(base64.b64decode(self.drive("/screenshot", "GET")))
        return self.evaluate("getComputedStyle(document.body).backgroundColor")

    def test_a_healthy_cluster_and_a_killed_leader(self):
        self.start_cluster(name="prod")
        leader = self.leader()
        viewer = leader % 3 + 1
        self.open(viewer)
        endpoints = ",".join(self.client_address(node) for node in self.nodes)
        self.spawn(
            "bench",
            [
                BIN / "decree-bench",
                f"--endpoints={endpoints}",
                "--duration=600s",
                "--in-flight=64",
                "--channels=1",
                "--mix=put=25,get=75",
                "--rate=2000",
                "--preload",
                "--keys=100000",
            ],
        )
        wait_for(lambda: self.text("#health") == "Healthy" and self.states() == ["follower", "follower", "leader"])
        before = self.text("#facts")
        wait_for(
            lambda: (
                self.text("#facts") != before and self.evaluate("document.querySelectorAll('.plot path').length") >= 6
            )
        )
        self.assertIn(f"n{leader} became leader", self.text("#events"))
        # PLOT_SECONDS=60 fills the plots, for the picture in the README.
        wait_for(
            lambda: (
                sum(map(bool, self.status(viewer)["activity"]["writes"])) >= int(os.environ.get("PLOT_SECONDS", "3"))
            )
        )
        self.assertNotEqual(self.screenshot("healthy"), self.screenshot("healthy-dark", scheme="dark"))
        self.screenshot("phone", width=360)

        self.stop(self.leader(), signal.SIGKILL)
        wait_for(
            lambda: self.states() == ["follower", "leader", "unreachable"] and "fell silent" in self.text("#events")
        )
        self.assertEqual(self.text("#health"), "Degraded")
        self.assertIn("does not respond", self.text("#problems"))
        wait_for(lambda: self.evaluate("document.querySelectorAll('#problems .bad').length") == 1)
        self.screenshot("killed-leader", scheme="dark")
        self.screenshot("killed-leader-phone", width=360)
        self.assertEqual(self.drive("/se/log", type="browser"), [])
        self.stop(viewer, signal.SIGKILL)
        wait_for(lambda: self.text("#health") == "Disconnected")

    def test_a_node_that_catches_up_in_a_cluster_with_markup_in_its_name(self):
        name = '<img src=x onerror="alert(1)">'
        self.start_cluster(*SHORT_LOG, name=name)
        self.make_catch_up(3)
        self.open(1)
        wait_for(lambda: "MiB of" in self.text('[data-state="catching up"]'))
        self.assertEqual(self.text("#cluster"), name)
        self.assertEqual(self.evaluate("document.querySelectorAll('img').length"), 1)
        self.screenshot("catching-up")


if __name__ == "__main__":
    unittest.main()
