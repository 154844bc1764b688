"""Generates the package decree.v1 from the protos before each build."""

import re
import subprocess
import sys
from pathlib import Path

from setuptools import setup

protos = [f"decree/v1/{name}.proto" for name in ("admin", "auth", "coordination", "kv")]
subprocess.run(
    [sys.executable, "-m", "grpc_tools.protoc", "-Iproto", "--python_out=.", "--pyi_out=.", *protos], check=True
)
Path("decree/v1/__init__.py").touch()
# Generated code needs a runtime that is at least as new as its generator.
generator = re.search(r"Protobuf Python Version: ([\d.]+)", Path("decree/v1/kv_pb2.py").read_text())
setup(install_requires=["grpcio>=1.51", f"protobuf>={generator[1] if generator else '4.21'}"])
