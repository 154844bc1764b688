#!/usr/bin/python3 -B
"""The Helm chart: its manifests, a real kube-apiserver, and its commands as real processes.

Run it in its own mount, network and pid namespaces.
"""

import os
import re
import shutil
import ssl
import subprocess
import unittest
from pathlib import Path

import yaml
from local_cluster import BIN, TOP, ClusterTest, fetch, wait_for

TOOLS = Path(os.environ["TOOLS"]) / "conda/bin"
CHART = TOP / "deploy/helm/decree"


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=300, **options).stdout


def settings(*values):
    return [f"--set={value}" for value in values]


def render(*values):
    text = run(TOOLS / "helm", "template", "prod", CHART, "--namespace=data", *settings(*values))
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(text) if item}


def container_of(manifests):
    return manifests["StatefulSet", "prod-decree"]["spec"]["template"]["spec"]["containers"][0]


def setUpModule():
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    run("ip", "link", "set", "lo", "up")


class Manifests(ClusterTest):
    def test_lint(self):
        run(TOOLS / "helm", "lint", "--strict", CHART)
        version = yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"]
        self.assertEqual(version, run(BIN / "decreed", "--version").strip())
        with self.assertRaises(subprocess.CalledProcessError):
            run(TOOLS / "helm", "template", CHART, "--set=replicas=0", stderr=subprocess.DEVNULL)

    def test_pods_find_each_other_before_any_is_ready(self):
        manifests = render()
        spec = manifests["StatefulSet", "prod-decree"]["spec"]
        self.assertEqual(spec["podManagementPolicy"], "Parallel")
        headless = manifests["Service", spec["serviceName"]]["spec"]
        self.assertEqual((headless["clusterIP"], headless["publishNotReadyAddresses"]), ("None", True))
        self.assertNotIn("publishNotReadyAddresses", manifests["Service", "prod-decree"]["spec"])

    def test_a_startup_probe_covers_a_long_recovery(self):
        probe = container_of(render())["startupProbe"]
        self.assertGreaterEqual(probe["periodSeconds"] * probe["failureThreshold"], 1800)

    def test_pods_are_spread_and_evicted_one_at_a_time(self):
        manifests = render()
        pod = manifests["StatefulSet", "prod-decree"]["spec"]["template"]
        rule = pod["spec"]["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"][0]
        budget = manifests["PodDisruptionBudget", "prod-decree"]["spec"]
        self.assertEqual(budget["maxUnavailable"], 1)
        for selector in [rule["labelSelector"], budget["selector"]]:
            self.assertLessEqual(selector["matchLabels"].items(), pod["metadata"]["labels"].items())
        self.assertIn(("ServiceMonitor", "prod-decree"), render("serviceMonitor.enabled=true"))

    def test_slips_in_the_values_do_no_silent_harm(self):
        for slip in "tls.secretname=certs", "tls.enabled=true":
            self.assertRaises(subprocess.CalledProcessError, render, slip)
            self.assertIn("--peer-ca", str(render(slip, "tls.secretName=certs")))
        self.assertEqual(render("tls.enabled=false", "unknown=1"), render())
        self.assertIn('decree:20261229"', run(TOOLS / "helm", "template", CHART, "-f-", input="image: {tag: 20261229}"))


class Kubernetes(ClusterTest):
    def setUp(self):
        super().setUp()
        run("openssl", "genrsa", "-out", self.work / "accounts.key", "2048")
        (self.work / "tokens").write_text("secret,admin,1,system:masters\n")
        self.spawn("etcd", [TOOLS / "etcd", f"--data-dir={self.work}/etcd"])
        flags = {
            "etcd-servers": "http://127.0.0.1:2379",
            "cert-dir": self.work,
            "token-auth-file": self.work / "tokens",
            "bind-address": "127.0.0.1",
            "disable-admission-plugins": "ServiceAccount",
            "advertise-address": "10.86.0.1",
            "endpoint-reconciler-type": "none",
            "service-cluster-ip-range": "10.96.0.0/24",
            "service-account-issuer": "https://localhost",
            "service-account-key-file": self.work / "accounts.key",
            "service-account-signing-key-file": self.work / "accounts.key",
        }
        self.spawn("apiserver", [TOOLS / "kube-apiserver", *[f"--{name}={value}" for name, value in flags.items()]])
        wait_for(lambda: fetch("https://127.0.0.1:6443/readyz", ssl._create_unverified_context())[0] in (200, 401), 300)
        cluster = {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}
        config = {
            "current-context": "own",
            "contexts": [{"name": "own", "context": {"cluster": "own", "user": "admin", "namespace": "data"}}],
            "clusters": [{"name": "own", "cluster": cluster}],
            "users": [{"name": "admin", "user": {"token": "secret"}}],
        }
        (self.work / "config").write_text(yaml.safe_dump(config))
        self.config = f"--kubeconfig={self.work}/config"
        kubectl = self.kubectl = [
            TOOLS / "kubectl",
            self.config,
            f"--cache-dir={self.work}/cache",
            "--warnings-as-errors",
        ]
        wait_for(
            lambda: (
                subprocess.run([*kubectl, "create", "namespace", "data"], capture_output=True, check=False).returncode
                == 0
            )
        )

    def pods(self):
        return set(run(*self.kubectl, "get", "pods", "-o=jsonpath={.items[*].metadata.uid}").split())

    def set_ready(self, *ready):
        """Stands in for the kubelets."""
        wait_for(lambda: len(self.pods()) == 3)
        for pod in range(3):
            condition = {"type": "Ready", "status": str(pod in ready), "lastTransitionTime": "2020-01-01T00:00:00Z"}
            patch = yaml.safe_dump({"status": {"phase": "Running", "conditions": [condition]}})
            run(*self.kubectl, "patch", "pod", f"prod-decree-{pod}", "--subresource=status", f"--patch={patch}")
        count = ["get", "statefulset", "prod-decree", "-o=jsonpath={.status.readyReplicas}"]
        wait_for(lambda: run(*self.kubectl, *count) == str(len(ready)))

    def test_an_upgrade_restarts_no_pod_while_another_is_down(self):
        flags = ["--controllers=statefulset", "--secure-port=0", "--leader-elect=false"]
        self.spawn("manager", [TOOLS / "kube-controller-manager", self.config, *flags])
        upgrade = [TOOLS / "helm", self.config, "upgrade", "--install", "prod", CHART]
        self.assertIn("storage.class is not a value", run(*upgrade, "--set=storage.class=fast"))
        self.set_ready(1, 2)
        before = self.pods()
        with self.assertRaises(subprocess.CalledProcessError) as rejected:
            run(*upgrade, "--set=options.requests-max=5000", stderr=subprocess.STDOUT)
        self.assertIn("only 2 of 3 pods are ready", rejected.exception.stdout)
        self.assertNotIn("Warning", run(*upgrade, "--set=allowDegradedUpgrade=true"))
        self.set_ready(0, 1, 2)
        self.assertEqual(self.pods(), before)
        run(*upgrade, "--set=options.requests-max=5000")
        self.assertEqual(len(wait_for(lambda: before - self.pods())), 1)

    def test_a_real_api_server_accepts_the_manifests(self):
        kubectl = self.kubectl
        run(*kubectl, "label", "namespace", "data", "pod-security.kubernetes.io/warn=restricted")
        for values in [
            [],
            [
                "replicas=5",
                "tls.secretName=certs",
                "auth.secretName=root",
                "antiAffinity=preferred",
                "options.requests-max=1000000",
            ],
        ]:
            run(
                *kubectl,
                "--namespace=data",
                "apply",
                "--validate=strict",
                "--filename=-",
                input=yaml.safe_dump_all(render(*values).values()),
            )
        self.assertEqual(
            run(*kubectl, "--namespace=data", "get", "statefulset", "prod-decree", "-o=jsonpath={.spec.replicas}"), "5"
        )


class Pods(ClusterTest):
    """Each pod is a network namespace, and directories stand in for its volumes."""

    DOMAIN = "prod-decree-headless.data.svc.cluster.local"

    def setUp(self):
        super().setUp()
        run("ip", "link", "add", "lab", "type", "bridge")
        run("ip", "address", "add", "10.86.0.1/24", "dev", "lab")
        run("ip", "link", "set", "lab", "up")
        for pod in range(5):
            run("ip", "netns", "add", f"pod{pod}")
            run("ip", "link", "add", f"link{pod}", "type", "veth", "peer", "name", "eth0", "netns", f"pod{pod}")
            run("ip", "link", "set", f"link{pod}", "master", "lab", "up")
            run("ip", "-n", f"pod{pod}", "address", "add", f"10.86.0.1{pod}/24", "dev", "eth0")
            run("ip", "-n", f"pod{pod}", "link", "set", "eth0", "up")
            run("ip", "-n", f"pod{pod}", "link", "set", "lo", "up")
        (self.work / "hosts").write_text(
            "".join(f"10.86.0.1{pod} prod-decree-{pod}.{self.DOMAIN}\n" for pod in range(5))
        )
        run("mount", "--bind", self.work / "hosts", "/etc/hosts")
        self.addCleanup(run, "umount", "/etc/hosts")
        run(TOP / "deploy/certs.sh", self.work / "tls", "init")
        run(TOP / "deploy/certs.sh", self.work / "tls", "node", "tls", f"*.{self.DOMAIN}")

    def expand(self, text, pod):
        text = text.replace("$(POD_NAME)", f"prod-decree-{pod}").replace("/var/lib/decree", f"{self.work}/volume{pod}")
        return text.replace("/etc/decree", str(self.work))

    def environment(self, pod):
        variables = {item["name"]: self.expand(item["value"], pod) for item in self.container["env"] if "value" in item}
        for item in self.container["env"]:
            if reference := item.get("valueFrom", {}).get("secretKeyRef"):
                variables[item["name"]] = {"username": "root", "password": "secret\n"}[reference["key"]]
        return variables | {"PATH": f"{BIN}:{os.environ['PATH']}", "DECREE_TIMEOUT": "60s"}

    def start_pod(self, pod):
        command = [self.expand(word, pod) for word in self.container["command"]]
        self.nodes[pod] = self.spawn(
            f"n{pod}", ["ip", "netns", "exec", f"pod{pod}", *command], env=self.environment(pod)
        )

    def execute(self, pod, *command):
        return run("ip", "netns", "exec", f"pod{pod}", *command, env=self.environment(pod))

    def passes(self, probe, *pods):
        request = self.container[probe]["httpGet"]
        port = next(port["containerPort"] for port in self.container["ports"] if port["name"] == request["port"])
        return all(fetch(f"http://10.86.0.1{pod}:{port}{request['path']}")[0] == 200 for pod in pods)

    def voters(self):
        return re.findall(r"(?m)^n(\d+) +yes", self.execute(0, "decree", "member", "list"))

    def test_the_life_of_a_stateful_set(self):
        values = [
            "tls.secretName=certs",
            "auth.secretName=root",
            "options.lease=false",
            "options.history-revisions=1000000",
        ]
        self.container = container_of(render(*values))
        for pod in range(3):
            self.start_pod(pod)
        wait_for(lambda: self.passes("readinessProbe", 0, 1, 2))
        self.execute(0, "decree", "put", "greeting", "hello")
        self.execute(0, "sh", "-c", "echo secret | decree user add root --role=root --new-password-file=-")
        self.execute(0, "decree", "auth", "enable")
        self.assertIn("client_tls=mutual peer_tls=mutual", self.log(0))

        # Liveness does not depend on a quorum.
        self.assertEqual([self.stop(1), self.stop(2)], [0, 0])
        wait_for(lambda: not self.passes("readinessProbe", 0))
        self.assertTrue(self.passes("livenessProbe", 0) and self.passes("startupProbe", 0))

        # One of them has lost its volume.
        shutil.rmtree(self.work / "volume1")
        self.start_pod(1)
        self.start_pod(2)
        wait_for(lambda: self.passes("readinessProbe", 0, 1, 2))
        wait_for(lambda: self.voters() == ["1", "3", "4"])
        self.assertEqual(self.execute(1, "decree", "get", "greeting", "--read=stale"), "hello")

        self.container = container_of(render(*values, "replicas=5"))
        self.start_pod(3)
        self.start_pod(4)
        wait_for(lambda: self.passes("readinessProbe", 3, 4))
        wait_for(lambda: self.voters() == ["1", "3", "4", "5", "6"])


if __name__ == "__main__":
    unittest.main()
