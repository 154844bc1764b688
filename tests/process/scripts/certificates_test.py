#!/usr/bin/python3
"""Certificates as other tools make them."""

import ssl
import subprocess
import time
import unittest
import urllib.request

import grpc
from etcd_wire import Wire
from grpc.experimental.session_cache import ssl_session_cache_lru
from local_cluster import BIN, TOP, ClusterTest, wait_for

DAY = 86400
CA_SETTINGS = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
copy_extensions = copy
policy = any
[any]
commonName = supplied
"""


class CertificateTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.shell(f"{TOP}/deploy/certs.sh . init && touch index")
        (self.work / "ca.cnf").write_text(CA_SETTINGS)
        self.issue("node")

    def shell(self, command):
        return subprocess.run(["bash", "-c", command], cwd=self.work, capture_output=True, text=True, check=True).stdout

    def issue(self, name, subject="/CN=x", uses="serverAuth,clientAuth", seconds=(-60, DAY), signer="-keyfile ca.key"):
        start, end = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + offset)) for offset in seconds)
        self.shell(
            f"openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key -subj {subject} "
            f"-addext subjectAltName=IP:127.0.0.1,DNS:localhost -addext extendedKeyUsage={uses} -out request && "
            f"openssl ca -batch -notext -preserveDN -config ca.cnf -cert ca.crt {signer} -in request -out {name}.crt "
            f"-startdate {start} -enddate {end}"
        )

    def flags(self, port="client", name="node"):
        files = {"cert": f"{name}.crt", "key": f"{name}.key", "ca": "ca.crt"}
        return [f"--{port}-{kind}={self.work / file}" for kind, file in files.items()]

    def wire(self, name, *options):
        files = ((self.work / file).read_bytes() for file in ("ca.crt", f"{name}.key", f"{name}.crt"))
        return Wire(self, self.client_address(1), options, grpc.ssl_channel_credentials(*files))


class Makes(CertificateTest):
    def test_the_last_common_name_is_the_user_over_grpc_and_https(self):
        self.start_cluster(*self.flags(), count=1)
        self.issue("alice", "/CN=root/CN=alice")
        self.wire("alice").call("Auth/RoleAdd", name="one")
        context = ssl.create_default_context(cafile=self.work / "ca.crt")
        context.load_cert_chain(self.work / "alice.crt", self.work / "alice.key")
        https = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context)
        )
        https.open(f"https://{self.client_address(1)}/v3/auth/role/add", b'{"name": "two"}').close()
        self.assertEqual(self.log(1).count('by="alice"'), 2)

    def test_only_an_overdue_renewal_is_a_problem(self):
        self.issue("old-root", seconds=(-2 * DAY, -DAY), subject="/CN=old", signer="-selfsign -keyfile old-root.key")
        self.shell("cat old-root.crt >>node.crt")
        self.start_cluster(*self.flags(), count=1)
        files = "--cacert <(sed 's/^/    /' ca.crt) --cert node.crt --key node.key"
        self.shell(f"{BIN}/decree health --endpoints {self.client_address(1)} --timeout 1m {files}")
        self.assertNotIn("renew it", self.log(1))
        self.issue("node", seconds=(-4 * DAY, DAY))
        self.await_body(1, "/api/status", "the certificate of --client-cert expires on")

    def test_run_needs_no_client_use_in_the_server_certificate(self):
        self.issue("server", uses="serverAuth")
        common = ["--cluster=c", f"--members={' '.join(self.members())}", *self.flags(name="server")]
        self.start(1, *common, f"--self={self.peer_address(1)}", command="run")
        self.assertEqual(self.nodes[1].wait(120), 2)
        self.assertIn("give --cacert, --cert and --key", self.log(1))
        for node in 1, 2, 3:
            self.start(node, *common, *self.flags("peer"), f"--self={self.peer_address(node)}", command="run")
        self.await_ready(1, 2, 3)


class Expiry(CertificateTest):
    def test_an_expired_certificate_resumes_no_session(self):
        self.start_cluster(*self.flags(), count=1)
        self.issue("alice", seconds=(-60, 8))
        options = ("grpc.ssl_session_cache", ssl_session_cache_lru(8)), ("grpc.ssl_target_name_override", "localhost")
        kept = self.wire("alice", *options)
        kept.call("KV/Put", key=b"k")
        time.sleep(10)
        put = self.wire("alice", *options).start("KV/Put", key=b"k")
        wait_for(lambda: "certificate has expired" in self.log(1))
        put.cancel()
        self.assertEqual(kept.call("KV/Range", key=b"k").kvs[0].version, 1)


if __name__ == "__main__":
    unittest.main()
