"""Makes the package `decree` importable from the source tree, unless the tests run in a virtual environment."""

import atexit
import os
import shutil
import subprocess
import sys
import tempfile

from local_cluster import TOP

if sys.prefix == sys.base_prefix:
    directory = tempfile.mkdtemp()
    atexit.register(shutil.rmtree, directory)
    shutil.copytree(TOP / "rpc/python/decree", f"{directory}/decree")
    protos = [f"decree/v1/{name}.proto" for name in ("admin", "auth", "coordination", "kv")]
    subprocess.run(["protoc", f"-I{TOP}/proto", f"--python_out={directory}", *protos], check=True)
    sys.path.insert(0, directory)
    os.environ["PYTHONPATH"] += f":{directory}"

import decree

__all__ = ["decree"]
