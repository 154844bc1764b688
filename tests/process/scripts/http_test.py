#!/usr/bin/python3 -B
"""Metrics, probes, logs and the HTTP server, on real nodes."""

import http.client
import json
import os
import re
import signal
import socket
import ssl
import subprocess
import time
import unittest

from etcd_wire import Wire
from local_cluster import BIN, DECREED, SHORT_LOG, TOP, ClusterTest, fetch, wait_for


class Probes(ClusterTest):
    def test_without_a_quorum(self):
        self.start_cluster()
        self.assertEqual(fetch(f"http://{self.client_address(1)}/readyz?verbose"), (200, "ok\n"))
        self.assertEqual(json.loads(self.get(1, "/health")[1])["health"], "true")
        self.stop(2, signal.SIGKILL)
        self.stop(3, signal.SIGKILL)
        self.assertEqual(self.await_body(1, "/readyz", "no_quorum: "), 503)
        self.assertEqual(self.await_body(1, "/health", '"health":"false"'), 503)
        self.assertEqual(self.get(1, "/livez"), (200, "ok\n"))
        self.assertEqual(
            [member["state"] for member in self.status(1)["members"]], ["no_quorum", "unreachable", "unreachable"]
        )
        self.start(2)
        self.await_ready(1, 2)

    def test_with_a_full_disk(self):
        self.start_cluster(count=1)
        self.stop(1)
        # The reserve is in use, and more than half of it is left.
        free = os.statvfs(self.work)
        self.start(1, f"--disk-reserve={min(free.f_bavail * free.f_frsize * 3 // 2, 1 << 40)}B")
        self.assertEqual(self.await_body(1, "/health", '"code":"disk_full"'), 503)
        self.await_ready(1)
        self.assertEqual(self.metrics(1)["decree_disk_full"], 1)
        self.decree("put", "k", "v", check=False, stderr=subprocess.DEVNULL)
        self.await_body(1, "/metrics", 'reason="disk_full"')

    def test_during_shutdown(self):
        self.start_cluster(count=1)

        def sees_it_stopping():
            # A gRPC client that stays connected prolongs the shutdown.
            with socket.create_connection(("127.0.0.1", self.port + 1)) as client:
                client.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
                client.recv(1)
                self.nodes[1].terminate()
                response = wait_for(lambda: (response := self.get(1, "/readyz"))[0] != 200 and response)
            self.assertEqual(self.nodes[1].wait(60), 0)
            self.start(1)
            self.await_ready(1)
            return response == (503, "stopping: the node is shutting down\n")

        wait_for(sees_it_stopping)


class Metrics(ClusterTest):
    def test_count_requests_by_method_and_read_mode(self):
        marker = self.work / "last-good"
        self.start_cluster(f"--backup-marker={marker}", count=1)
        self.decree("put", "secret-key", "secret-value")
        self.decree("get", "secret-key", "secret-key", "secret-key", "--read=stale")
        self.decree("get", "secret-key")
        self.decree("incr", "secret-key", check=False, stderr=subprocess.DEVNULL)
        self.await_body(
            1, "/metrics", 'method="decree.v1.KV/Add",code="FAILED_PRECONDITION",reason="not_a_number"} 1\n'
        )
        metrics = self.metrics(1)
        for method, mode, count in [("Put", "none", 1), ("Get", "stale", 3), ("Get", "linearizable", 1)]:
            labels = f'method="decree.v1.KV/{method}",read_mode="{mode}"'
            self.assertEqual(metrics[f"decree_requests_total{{{labels}}}"], count)
            self.assertEqual(metrics[f'decree_request_duration_seconds_bucket{{{labels},le="+Inf"}}'], count)
        for name in [
            "log_sync_duration_seconds_sum",
            "apply_duration_seconds_sum",
            "loop_duration_seconds_sum",
            "applied_slot",
        ]:
            self.assertGreater(metrics[f"decree_{name}"], 0, name)
        self.assertAlmostEqual(metrics["process_start_time_seconds"], time.time(), delta=600)
        self.assertEqual(metrics["decree_last_backup_timestamp_seconds"], 0)
        marker.touch()
        self.assertEqual(self.metrics(1)["decree_last_backup_timestamp_seconds"], int(marker.stat().st_mtime))
        wait_for(lambda: sum(self.status(1)["activity"]["p99_us"]) > 0)
        for path in ["/metrics", "/api/status"]:
            self.assertNotIn("secret", self.get(1, path)[1])

    def test_a_redirect_to_the_leader_is_no_error(self):
        self.start_cluster()
        follower = self.leader() % 3 + 1
        wire = Wire(self, self.client_address(follower))
        self.assertIn("is not the leader", wire.error("decree.v1.KV/Put", key=b"k", header={"no_forwarding": True}))
        wire.call("KV/Range", key=b"k")
        wait_for(lambda: "KV/Range" in self.get(follower, "/metrics")[1])
        self.assertNotIn("KV/Put", self.get(follower, "/metrics")[1])

    def test_the_documented_table_is_current(self):
        self.start_cluster(count=1)
        families = re.findall(r"# HELP (\S+) (.*)\n# TYPE \S+ (\w+)", self.get(1, "/metrics")[1])
        table = "| Metric | Type | Meaning |\n| --- | --- | --- |\n"
        table += "".join(f"| `{name}` | {kind} | {text} |\n" for name, text, kind in families)
        page = TOP / "docs/metrics.md"
        wanted = page.read_text().partition("| Metric | Type |")[0] + table
        if "WRITE_DOCS" in os.environ:
            page.write_text(wanted)
        self.assertEqual(page.read_text(), wanted, "run this test with WRITE_DOCS=1")

    def test_health_warns_of_a_flapping_peer_and_version_skew(self):
        self.start_cluster()
        for disconnects in range(1, 4):
            wait_for(lambda: self.metrics(1)['decree_peer_connected{peer="n3"}'])
            self.stop(3, signal.SIGKILL)
            wait_for(lambda least=disconnects: self.metrics(1)['decree_peer_disconnects_total{peer="n3"}'] >= least)
            self.nodes[3] = self.spawn("n3", [BIN / "next_decreed", "serve", f"--data={self.work}/n3"])
        report = wait_for(
            lambda: (health := json.loads(self.decree("health", "--json", check=False)))["health"] == "well" and health
        )
        self.assertLessEqual(
            {"CODE_PEER_FLAPPING", "CODE_VERSION_SKEW"}, {warning["code"] for warning in report["warnings"]}
        )
        self.assertIn("warning: n1: n3 is flapping", self.decree("health", check=False))


class Process(ClusterTest):
    def test_logs_json_and_slow_requests(self):
        self.start_cluster("--log-format=json", "--slow-request=200ms", name='a "quoted"\nname')
        leader = self.leader()
        followers = [self.nodes[node] for node in self.nodes if node != leader]
        for follower in followers:
            follower.send_signal(signal.SIGSTOP)
        # Through etcd's API the put waits, however late it comes.
        put = Wire(self, self.client_address(leader)).start("KV/Put", key=b"secret")
        wait_for(lambda: self.metrics(leader)["decree_requests_in_flight"])
        time.sleep(0.3)
        for follower in followers:
            follower.send_signal(signal.SIGCONT)
        next(put)
        times = " ".join(rf"{part}_ms=(\d+)" for part in ["total", "admission", "queue", "execution"])
        line = wait_for(lambda: re.search(f"slow request: method=etcdserverpb.KV/Put .* {times}", self.log(leader)))
        total, *parts = map(int, line.groups())
        self.assertGreaterEqual(total, 200)
        self.assertAlmostEqual(total, sum(parts), delta=3)
        self.assertEqual(self.stop(leader), 0)
        self.start(leader, "--log-format=json", "--cluster=other")
        self.assertEqual(self.nodes[leader].wait(60), 2)
        entries = [json.loads(line) for line in self.log(leader).splitlines()]
        self.assertEqual(set(entries[0]), {"time", "level", "source", "message"})
        self.assertEqual(entries[-1]["level"], "error")
        self.assertIn('a "quoted"\nname', entries[-1]["message"])
        self.assertNotIn("secret", self.log(leader))

    def test_feeds_the_watchdog(self):
        self.start_cluster(count=1)
        self.stop(1)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(str(self.work / "notify"))
            manager.settimeout(60)
            variables = {"NOTIFY_SOCKET": str(self.work / "notify"), "WATCHDOG_USEC": "400000"}
            self.spawn("n1", [DECREED, "serve", f"--data={self.work}/n1"], env=os.environ | variables)
            self.assertEqual([manager.recv(100) for _ in range(5)].count(b"WATCHDOG=1"), 4)


class Server(ClusterTest):
    def exchange(self, request, port=1):
        with socket.create_connection(("127.0.0.1", self.port + port), timeout=60) as connection:
            connection.sendall(request)
            return connection.makefile("rb").read()

    def test_rejects_what_it_does_not_serve(self):
        self.start_cluster(count=1)
        for request, status in [
            (b"GET /nothing HTTP/1.0\r\n\r\n", 404),
            (b"POST /metrics HTTP/1.1\r\nContent-Length: 100000\r\n\r\n" + bytes(100000), 405),
            (b"\xff\x00 nonsense\r\n\r\n", 400),
            (b"GET / HTTP/1.1\r\nCookie: " + b"x" * 100000 + b"\r\n\r\n", 431),
        ]:
            self.assertTrue(self.exchange(request).startswith(b"HTTP/1.1 %d " % status), status)
        both = self.exchange(b"HEAD / HTTP/1.1\r\n\r\nGET /livez HTTP/1.1\r\nConnection: close\r\n\r\n")
        self.assertRegex(both, rb"(?s)^HTTP/1.1 200 .*Content-Security-Policy.*\r\n\r\nHTTP/1.1 200 .*\r\n\r\nok\n$")
        # The HTTP port never serves keys.
        self.assertTrue(self.exchange(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", port=101).startswith(b"HTTP/1.1 400 "))

    def test_a_client_that_hoards_connections_loses_its_own(self):
        self.launcher = ["prlimit", "--nofile=1024"]
        self.start_cluster(count=1)
        scraper = http.client.HTTPConnection("127.0.0.1", self.port + 1, timeout=60, source_address=("127.0.0.2", 0))
        self.addCleanup(scraper.close)
        scraper.request("GET", "/livez")
        scraper.getresponse().read()
        for _ in range(400):
            hoarder = socket.create_connection(("127.0.0.1", self.port + 1))
            self.addCleanup(hoarder.close)
            hoarder.sendall(b"GET /met")
        self.decree("put", "k", "v")
        self.assertLess(self.metrics(1)["process_open_fds"], 320)
        scraper.request("GET", "/livez")
        self.assertEqual(scraper.getresponse().read(), b"ok\n")
        self.assertEqual(self.stop(1), 0)

    def certs(self, name, *words):
        subprocess.run([TOP / "deploy/certs.sh", self.work / name, *words], check=True, stdout=subprocess.DEVNULL)

    def test_follows_the_tls_rules_of_the_client_port(self):
        for name in ["own", "foreign"]:
            self.certs(name, "init")
            self.certs(name, "client", "admin")
        self.certs("own", "node", "node", "127.0.0.1")
        own = self.work / "own"
        files = {"cert": "node.crt", "key": "node.key", "ca": "ca.crt"}
        self.start_cluster(
            *[f"--{side}-{kind}={own / file}" for side in ["client", "peer"] for kind, file in files.items()]
        )

        def context_of(identity):
            context = ssl.create_default_context(cafile=own / "ca.crt")
            context.set_alpn_protocols(["h2", "http/1.1"])
            if identity:
                context.load_cert_chain(self.work / identity / "admin.crt", self.work / identity / "admin.key")
            return context

        url = f"https://{self.client_address(1)}"
        self.assertEqual(fetch(f"{url}/livez", context_of("own")), (200, "ok\n"))
        wait_for(lambda: fetch(f"{url}/api/status", context_of("own"))[1].count('"state":"ready"') == 3)
        for identity in [None, "foreign"]:
            self.assertEqual(fetch(f"{url}/livez", context_of(identity))[0], 0)
        self.assertEqual(
            fetch(f"http://{self.client_address(1)}/metrics"), (400, "this port requires TLS; use https://\n")
        )
        expiry = 'decree_certificate_expiry_timestamp_seconds{port="client",file="cert"}'
        self.assertAlmostEqual(self.metrics(1)[expiry], time.time() + 365 * 86400, delta=3600)
        self.certs("own", "renew", "node", "--days", "99")
        wait_for(lambda: self.metrics(1)[expiry] < time.time() + 100 * 86400)
        with context_of("own").wrap_socket(
            socket.create_connection(("127.0.0.1", self.port + 1)), server_hostname="127.0.0.1"
        ) as tls:
            self.assertEqual(
                tls.getpeercert(binary_form=True), ssl.PEM_cert_to_DER_cert((own / "node.crt").read_text())
            )


class CatchingUp(ClusterTest):
    def test_while_catching_up(self):
        self.start_cluster(*SHORT_LOG)
        self.make_catch_up(3)
        self.assertEqual(self.await_body(3, "/readyz", "catching_up: the node is downloading a snapshot"), 503)
        self.assertEqual(self.get(3, "/livez")[0], 200)
        wait_for(lambda: self.metrics(1)['decree_peer_lag_slots{peer="n3"}'] >= 48)
        self.stop(3)
        self.start(3, *SHORT_LOG)
        self.await_body(3, "/metrics", "\ndecree_snapshots_installed_total 1\n")
        self.await_ready(3)


if __name__ == "__main__":
    unittest.main()
