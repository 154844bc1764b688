#!/usr/bin/python3 -B
"""Runs the examples of the manual's pages for programmers, and compares docs/api.md with the protos."""

import json
import os
import re
import subprocess
import sys
import unittest

import grpc
from local_cluster import TOP, ClusterTest
from python_package import decree

API = (TOP / "docs/api.md").read_text()


def blocks(text, language):
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.M | re.S)


def section(title):
    return re.search(rf"^### {title}\n(.*?)^##", API, re.M | re.S)[1]


class Examples(ClusterTest):
    def setUp(self):
        super().setUp()
        self.start(1, f"--port={self.port + 1}", command="dev")
        self.await_ready(1)

    def localized(self, text):
        return re.sub(r"127\.0\.0\.1:700\d", self.client_address(1), text)

    def execute(self, *command):
        variables = {"DECREE_ENDPOINTS": self.client_address(1), "DECREE_TIMEOUT": "60s", "no_proxy": "127.0.0.1"}
        words = [self.localized(word) for word in command]
        return subprocess.check_output(words, cwd=self.work, env=os.environ | variables, text=True, timeout=900)


class Reference(Examples):
    def test_every_method_field_and_reason_is_listed(self):
        from decree.v1 import admin_pb2, auth_pb2, coordination_pb2, kv_pb2

        for module in (admin_pb2, auth_pb2, coordination_pb2, kv_pb2):
            for service in module.DESCRIPTOR.services_by_name.values():
                for method in service.methods:
                    row = re.search(rf"^\| `{service.name}\.{method.name}` .*", API, re.M)
                    self.assertTrue(row, f"{method.full_name} is missing")
                    fields = {field.name for field in method.input_type.fields}
                    # The page refers to admin.proto for the many fields of a status.
                    if not method.name.endswith("Status"):
                        fields |= {field.name for field in method.output_type.fields}
                    text = API if "As `" in row[0] else row[0]
                    common = {"header", "read", "freshness", "no_forwarding", "previous_omitted", "current_omitted"}
                    self.assertEqual({name for name in fields - common if f"`{name}`" not in text}, set(), method.name)
        reasons = [name.removeprefix("REASON_") for name, number in kv_pb2.ErrorDetail.Reason.items() if number]
        self.assertEqual([name for name in reasons if f"`{name}`" not in API], [])

    def test_the_client_library(self):
        for page in ("README.md", "docs/python.md"):
            program = "".join(blocks((TOP / page).read_text(), "python"))
            expected = re.findall(r"# prints (.*)", program)
            self.assertTrue(expected)
            self.assertEqual(self.execute(sys.executable, "-c", program).splitlines(), expected)
            self.decree("del", "--range", "a", "z", "--yes")


class Tools(Examples):
    """Needs the tools that run.sh installs."""

    def run_section(self, title, language="", file=""):
        (self.work / "proto").symlink_to(TOP / "proto")
        text = section(title)
        if language:
            (self.work / file).write_text(self.localized(blocks(text, language)[0]))
        output = self.execute("bash", "-ec", "".join(blocks(text, "sh")))
        self.assertEqual(self.decree("get", "colour").strip(), "green")
        return output

    def test_grpcurl(self):
        self.assertRegex(self.run_section("grpcurl"), r'(?s)"value": "Ymx1ZQ==".*"swapped": true')
        error = self.execute("bash", "-c", "! grpcurl -plaintext -format-error 127.0.0.1:7001 decree.v1.KV/Put 2>&1")
        self.assertEqual(json.loads(error)["details"][-1]["outcome"], "OUTCOME_NOT_EXECUTED")

    def test_python(self):
        self.assertRegex(self.run_section("Python", "python", "example.py"), "b'blue'\nTrue\n$")

    def test_go(self):
        self.assertRegex(self.run_section("Go", "go", "main.go"), "blue true\n$")

    def test_standard_error_details(self):
        from google.rpc import error_details_pb2
        from grpc_status import rpc_status

        request = decree.v1.kv_pb2.AddRequest(key=b"n", amount=-1, min=0).SerializeToString()
        channel = self.enterContext(grpc.insecure_channel(self.client_address(1), [("grpc.enable_http_proxy", 0)]))
        with self.assertRaises(grpc.RpcError) as caught:
            channel.unary_unary("/decree.v1.KV/Add")(request)
        info = error_details_pb2.ErrorInfo()
        self.assertTrue(rpc_status.from_call(caught.exception).details[0].Unpack(info))
        self.assertEqual((info.reason, info.metadata["outcome"]), ("REASON_OUT_OF_BOUNDS", "OUTCOME_NOT_EXECUTED"))


if __name__ == "__main__":
    unittest.main()
