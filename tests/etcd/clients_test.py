#!/usr/bin/python3
"""Unmodified clients of etcd. run.sh installs them."""

import http.client
import itertools
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import time
import unittest
from concurrent import futures
from pathlib import Path

import etcd3
import mirror_test
from local_cluster import STEADY_LEADER, TOP, ClusterTest, fetch, wait_for
from peer_proxy import PeerProxy

TOOLS = Path(os.environ["TOOLS"])


class ClientTest(ClusterTest):
    def endpoints(self, scheme=""):
        return ",".join(scheme + self.client_address(node) for node in self.nodes)

    def environment(self, **more):
        return os.environ | {"ENDPOINTS": self.endpoints()} | more

    def execute(self, *command, check=True, **options):
        result = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False, **options)
        self.assertFalse(check and result.returncode, f"{command}\n{result.stdout[-3000:]}{result.stderr[-3000:]}")
        return result.stdout


class Libraries(ClientTest):
    def setUp(self):
        super().setUp()
        self.start_cluster(*STEADY_LEADER, *self.node_flags())

    def node_flags(self):
        return []

    def python_options(self):
        return {}

    def check_etcdctl(self, program):
        def etcdctl(words, **options):
            return self.execute(
                program, f"--endpoints={self.endpoints()}", *words.split(), env=self.environment(), **options
            )

        lease = etcdctl("lease grant 600").split()[1]
        self.assertIn("SUCCESS", etcdctl("txn", input='version("a") = "0"\n\nput a 1\n\n\n'))
        revision = json.loads(etcdctl("get a -w json"))["header"]["revision"]
        self.assertEqual(f"{revision:.14g}", str(revision), "as Lua prints it")
        for words, expected in [
            (f"put ab 2 --lease={lease}", "OK"),
            ("get a --prefix --order=DESCEND", "ab\n2\na\n1\n"),
            (f"lease keep-alive --once {lease}", "TTL(600)"),
            (f"lease timetolive --keys {lease}", "[ab]"),
            (f"lease revoke {lease}", "revoked"),
            ("del a --prefix", "1"),
            (f"compact {revision}", f"compacted revision {revision}"),
            ("lock l echo held", "held"),
            ("member list", self.client_address(3)),
            ("endpoint status --cluster", "true"),
            ("endpoint health -w json", '"health":true'),
            ("defrag", "Finished"),
        ]:
            self.assertIn(expected, etcdctl(words))

    def test_etcdctl_3_4(self):
        self.check_etcdctl("/usr/bin/etcdctl")

    def test_etcdctl_3_7(self):
        self.check_etcdctl(TOOLS / "etcdctl")

    def test_go(self):
        self.assertIn(
            "--- PASS", self.execute(TOOLS / "client.test", "-test.v", "-test.run=Recipe", env=self.environment())
        )

    def test_java(self):
        source = Path(__file__).with_name("java") / "JetcdTest.java"
        self.execute(
            "java",
            "-cp",
            (TOOLS / "classpath").read_text(),
            source,
            *self.endpoints("http://").split(","),
            env=self.environment(),
        )

    def test_python(self):
        client = etcd3.client("127.0.0.1", self.port + 1, timeout=60, **self.python_options())
        self.addCleanup(client.close)
        events, cancel = client.watch_prefix("p/")
        lease = client.lease(600)
        client.put("p/a", "1", lease=lease)
        self.assertEqual(lease.refresh()[0].TTL, 600)
        self.assertFalse(client.replace("p/a", "0", "2"))
        lease.revoke()
        self.assertEqual([type(next(events)).__name__ for _ in range(2)], ["PutEvent", "DeleteEvent"])
        cancel()
        with client.lock("l") as lock:
            self.assertTrue(lock.is_acquired())
        self.assertEqual(client.status().leader.id, self.leader())


class LibrariesAfterMirror(Libraries, mirror_test.MirrorTest):
    def setUp(self):
        super().setUp()
        self.start_source()
        self.source.call("KV/Put", key=b"from etcd")
        self.assertEqual(self.mirror("--finish")[0], 0)


class LibrariesAfterRestore(Libraries):
    def start_cluster(self, *flags):
        super().start_cluster(count=1)
        self.decree("put", "from the backup", "")
        self.decree("backup", self.work / "backup")
        self.stop(1)
        shutil.rmtree(self.work / "n1")
        super().start_cluster(*flags, init=("restore", self.work / "backup"))


class LibrariesWithAuthentication(Libraries):
    USER, PASSWORD = "root", "secret"

    def setUp(self):
        super().setUp()
        etcdctl = ["/usr/bin/etcdctl", f"--endpoints={self.endpoints()}"]
        for words in ("user add root:secret", "user grant-role root root", "auth enable"):
            self.execute(*etcdctl, *words.split())

    def node_flags(self):
        if not self.id().endswith("test_python"):
            return []
        for words in [["init"], ["node", "node", "127.0.0.1"]]:
            self.execute(TOP / "deploy/certs.sh", self.work, *words)
        return [f"--client-cert={self.work}/node.crt", f"--client-key={self.work}/node.key", "--client-tls=allow"]

    def python_options(self):
        """This client sends a token only over TLS."""
        return {"user": self.USER, "password": self.PASSWORD, "ca_cert": self.work / "ca.crt"}

    def environment(self, **more):
        return super().environment(ETCDCTL_USER=self.USER, ETCDCTL_PASSWORD=self.PASSWORD, **more)

    def check_etcdctl(self, program):
        super().check_etcdctl(program)
        etcdctl = [program, f"--endpoints={self.endpoints()}"]
        for words, expected in [
            ("role add web", "created"),
            ("role grant-permission web read web/ --prefix", "updated"),
            ("role get web", "(prefix web/)"),
            ("user add web --new-user-password=old", "created"),
            ("user passwd web --interactive=false", "updated"),
            ("user grant-role web web", "granted"),
            ("user list", "root\nweb\n"),
            ("put web/k v", "OK"),
        ]:
            self.assertIn(expected, self.execute(*etcdctl, *words.split(), input="new\n", env=self.environment()))
        self.assertEqual(self.execute(*etcdctl, "--user=web:new", "put", "web/k", "w", check=False), "")
        self.assertEqual(self.execute(*etcdctl, "--user=web:new", "get", "web/k"), "web/k\nv\n")


class Faults(ClientTest):
    def start(self, node, *flags):
        super().start(node, f"--listen-peer=127.0.0.1:{self.port + 150 + node}", *flags)

    def test_the_history_is_linearizable(self):
        proxies = {node: PeerProxy(self, self.port + 50 + node, self.port + 150 + node) for node in (1, 2, 3)}
        self.start_cluster()
        load = self.spawn("load", [TOOLS / "client.test", "-test.v", "-test.run=Faults"], env=self.environment())
        faults = itertools.cycle(["kill", "pause", "cut inbound", "cut outbound"])
        while load.poll() is None:
            time.sleep(2)
            fault, leader = next(faults), self.leader()
            if fault == "kill":
                self.stop(leader, signal.SIGKILL)
                self.start(leader)
            elif fault == "pause":
                self.nodes[leader].send_signal(signal.SIGSTOP)
            else:
                for node in [leader] if fault == "cut inbound" else proxies.keys() - {leader}:
                    proxies[node].passing.clear()
            time.sleep(3)
            self.nodes[leader].send_signal(signal.SIGCONT)
            for proxy in proxies.values():
                proxy.passing.set()
        self.assertIn("--- PASS", (self.work / "load.log").read_text())
        self.assertEqual(load.returncode, 0)


class Storage(ClientTest):
    def test_the_storage_tests_of_kubernetes(self):
        cases = re.findall(r"^case (\S+)", self.execute(TOOLS / "storage.test"), re.MULTILINE)
        self.assertGreater(len(cases), 50)
        for case in cases:
            self.start_cluster("--compaction=off", "--watch-progress=1s", count=1)
            with self.subTest(case):
                self.execute(TOOLS / "storage.test", "-test.timeout=120s", env=self.environment(CASE=case))
            self.stop(1, signal.SIGKILL)
            shutil.rmtree(self.work / "n1")


class Kubernetes(ClientTest, mirror_test.MirrorTest):
    def start_api_server(self, servers):
        """Returns the kubectl command for it."""
        if not (self.work / "key").exists():
            self.execute("openssl", "genrsa", "-out", self.work / "key", "2048")
        (self.work / "tokens").write_text("secret,admin,1,system:masters\n")
        flags = [
            f"--etcd-servers={servers}",
            "--etcd-compaction-interval=10s",
            f"--secure-port={self.port + 8}",
            f"--cert-dir={self.work}",
            f"--token-auth-file={self.work}/tokens",
            "--bind-address=127.0.0.1",
            "--advertise-address=192.0.2.1",
            "--service-account-issuer=https://localhost",
            f"--service-account-key-file={self.work}/key",
            f"--service-account-signing-key-file={self.work}/key",
        ]
        self.api_server = self.spawn("apiserver", [TOOLS / "kubernetes/bin/kube-apiserver", *flags])
        server = [f"--server=https://{self.client_address(8)}", "--token=secret", "--insecure-skip-tls-verify"]
        kubectl = [
            TOOLS / "kubernetes/bin/kubectl",
            "--kubeconfig=/dev/null",
            f"--cache-dir={self.work}/cache",
            *server,
        ]
        wait_for(lambda: self.execute(*kubectl, "get", "--raw=/readyz", check=False) == "ok", 240)
        return kubectl

    def test_a_cut_over_from_etcd_loses_no_object(self):
        self.start_source()
        self.start_cluster("--compaction=off")
        kubectl = self.start_api_server(f"http://{self.client_address(9)}")
        self.execute(*kubectl, "create", "secret", "generic", "before", "--from-literal=k=v")
        mirror = self.follow()
        for i in range(10):
            self.execute(*kubectl, "create", "configmap", f"map-{i}", f"--from-literal=k={i}")
        self.execute(*kubectl, "delete", "configmap", "map-3")
        self.assertEqual(self.mirror("--verify")[0], 0)
        kinds = "configmaps,secrets,namespaces,services,clusterroles,flowschemas,priorityclasses"
        listing = ["get", kinds, "--all-namespaces", "--output=custom-columns=:.metadata.uid,:.metadata.name,:.data.k"]
        objects = self.execute(*kubectl, *listing)
        self.assertIn("map-9", objects)
        self.api_server.terminate()
        self.api_server.wait(120)
        self.assertEqual((self.mirror("--finish")[0], mirror.wait(60)), (0, 0))
        self.source_process.kill()
        self.assertEqual(self.execute(*self.start_api_server(self.endpoints("http://")), *listing), objects)
        self.execute(*kubectl, "patch", "configmap", "map-9", '--patch={"data": {"k": "moved"}}')

    def test_no_create_fails_while_all_disks_stall(self):
        self.has_slow_disks = True
        self.start_cluster("--compaction=off")
        self.start_api_server(self.endpoints("http://"))

        def create(worker):
            connection = http.client.HTTPSConnection(self.client_address(8), context=ssl._create_unverified_context())
            self.addCleanup(connection.close)
            headers = {"Authorization": "Bearer secret", "Content-Type": "application/json"}
            for i in range(500):
                body = json.dumps({"metadata": {"name": f"map-{worker}-{i}"}, "data": {"k": "v" * 3000}})
                connection.request("POST", "/api/v1/namespaces/default/configmaps", body, headers)
                response = connection.getresponse()
                self.assertEqual(response.status, 201, response.read())
                time.sleep(0.1)

        with futures.ThreadPoolExecutor(10) as pool:
            workers = [pool.submit(create, worker) for worker in range(10)]
            while futures.wait(workers, timeout=9).not_done:
                self.delay_syncs(1, *self.nodes)
                time.sleep(1)
                self.delay_syncs(0, *self.nodes)
        for worker in workers:
            worker.result()
        self.assertEqual(self.decree("count", "/registry/configmaps/default/map-").strip(), "5000")
        self.assertTrue(all("writing the log took" in self.log(node) for node in self.nodes))

    def test_a_dead_leader_and_a_rolling_restart(self):
        self.start_cluster("--compaction=off")
        kubectl = self.start_api_server(self.endpoints("http://"))
        self.spawn("watch", [*kubectl, "get", "configmaps", "--watch", "--output=name"])
        names = []

        def create():
            name = f"map-{len(names)}"
            manifest = json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}})
            wait_for(lambda: self.execute(*kubectl, "apply", "--filename=-", input=manifest, check=False))
            names.append(f"configmap/{name}")
            wait_for(lambda: (self.work / "watch.log").read_text().split() == names)

        create()
        for node, how in [(self.leader(), signal.SIGKILL), *[(node, signal.SIGTERM) for node in self.nodes]]:
            self.stop(node, how)
            create()
            self.start(node, "--compaction=off")
            self.await_ready(node)
        self.assertEqual(self.execute(*kubectl, "get", "configmaps", "--chunk-size=2", "--output=name").split(), names)


class Patroni(ClientTest):
    def start_member(self, member):
        home = self.work / f"pg{member}"
        home.mkdir()
        home.chmod(0o777)
        api, database = self.client_address(10 + member), self.client_address(20 + member)
        config = {
            "scope": "pair",
            "name": home.name,
            "etcd3": {"hosts": self.endpoints()},
            "restapi": {"listen": api, "connect_address": api},
            "bootstrap": {"dcs": {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}, "initdb": ["no-sync"]},
            "watchdog": {"mode": "off"},
            "postgresql": {
                "listen": database,
                "connect_address": database,
                "data_dir": f"{home}/data",
                "pgpass": f"{home}/pgpass",
                "bin_dir": str(max(Path("/usr/lib/postgresql").glob("*/bin"))),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "parameters": {"unix_socket_directories": str(home)},
                "basebackup": {"checkpoint": "fast"},
            },
        }
        (home / "patroni.yml").write_text(json.dumps(config))
        user = "nobody" if os.getuid() == 0 else None
        patroni = self.spawn(home.name, ["/usr/bin/patroni", home / "patroni.yml"], user=user, cwd=home)

        def crash():
            patroni.kill()
            patroni.wait()
            stop = [f"{config['postgresql']['bin_dir']}/pg_ctl", "stop", "--mode=immediate", f"--pgdata={home}/data"]
            self.execute(*stop, user=user, cwd=home, check=False)

        self.addCleanup(crash)
        return crash

    def await_role(self, member, role):
        wait_for(lambda: fetch(f"http://{self.client_address(10 + member)}/{role}")[0] == 200)

    def sql(self, member, text):
        return self.execute(
            "psql", f"postgresql://postgres@{self.client_address(20 + member)}", "-Atc", text, check=False
        )

    def test_failover(self):
        self.work.chmod(0o755)
        self.start_cluster()
        crash_primary = self.start_member(1)
        self.await_role(1, "primary")
        self.start_member(2)
        self.await_role(2, "replica")
        self.stop(self.leader(), signal.SIGKILL)
        self.sql(1, "create table t as select 1 as n")
        wait_for(lambda: self.sql(2, "select n from t") == "1\n")
        crash_primary()
        self.await_role(2, "primary")
        wait_for(lambda: self.sql(2, "update t set n = 2") == "UPDATE 1\n")
        self.assertEqual(self.decree("get", "/service/pair/leader").strip(), "pg2")


if __name__ == "__main__":
    unittest.main()
