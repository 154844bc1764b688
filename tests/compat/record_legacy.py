#!/usr/bin/python3 -B
"""Records the compatibility fixtures of version 0.1.0, whose commands differ too much for record.py.

    record_legacy.py SOURCE_DIR DIRECTORY
"""

import contextlib
import signal
import sys
from pathlib import Path

import grpc
import interface
from fixture_cluster import RECORDED_SUBNET, FixtureCluster, call_kv, run
from record import write_json

JSON_COMMANDS = [
    "decree put colour blue --json",
    "decree get colour --json",
    "decree get colour missing --json",
    "decree cas colour green --expect blue --json",
    "decree cas colour black --expect red --json",
    "decree export keys.txt --json",
    "decree export - --json",
    "decree import keys.txt --json",
    "decree del colour --json",
    "decree del colour --json",
    "decree outcome 1 1 --close --json",
    "until decree leader transfer 1 --json >out 2>&1; do sleep 0.1; done; cat out",
    "until decree status --json >out; do sleep 0.1; done; cat out",
]
# Every option, with a value that is not its default.
SETTINGS = """\
data = "/var/lib/decree"
cluster = "compat"
node = 1
listen-client = "127.0.0.1:7001"
listen-peer = "127.0.0.1:7101"
heartbeat-ms = 150
election-timeout-min-ms = 700
election-timeout-max-ms = 1500
lease = "off"
batch-bytes-max = 524288
slots-in-flight-max = 4
pending-bytes-max = 33554432
requests-max = 5000
segment-mib = 32
key-index-mib = 24
record-cache-mib = 20
block-cache-mib = 8
open-files-max = 400
log-level = "warning"
log-verbosity = 1
log-dir = "/var/log/decree"
"""


class LegacyCluster(FixtureCluster):
    health_command = "status"


def write_in_session(protos, node):
    """Fills a session with previous values, so that it rejects writes. Returns one executed request and its version."""
    session = call_kv(protos, node, "OpenSession").session

    def header(number, floor):
        return {"session": session, "number": number, "first_unanswered": floor}

    rejected = 0
    for number in [*range(2, 14), 1]:
        try:
            big = {"key": b"big", "value": bytes(1 << 20), "return_previous": True}
            call_kv(protos, node, "Put", header=header(number, 1), **big)
        except grpc.RpcError:
            rejected += 1
    assert rejected == 4, rejected
    call_kv(protos, node, "Delete", header=header(20, 20), key=b"big")
    call_kv(protos, node, "Outcome", header=header(21, 20), close=True)
    with contextlib.suppress(grpc.RpcError):
        call_kv(protos, node, "Put", header=header(21, 20), key=b"k/settled", value=b"never")
    request = {"header": header(22, 20), "key": b"k/session", "value": b"once"}
    call_kv(protos, node, "Put", **request)
    swap = {"key": b"k/versions", "value": b"swapped", "expected_version": 12}
    call_kv(protos, node, "CompareAndSwap", header=header(23, 20), **swap)
    return {"header": request["header"], "settled_number": 21}


def record_data(programs, protos, out):
    with LegacyCluster(programs, ["--segment-mib=16"], RECORDED_SUBNET) as cluster:
        cluster.create([1, 2, 3])
        for version in range(12):
            cluster.decree("put", "k/versions", f"v{version}")
        for command in (["put", "k/empty", ""], ["put", "k/again", "1"], ["del", "k/again"], ["put", "k/again", "2"]):
            cluster.decree(*command)
        cluster.wait_for_agreement()
        leader = cluster.decree_json("status")[0][0]["leader"]
        follower, lagging = (node for node in (1, 2, 3) if node != leader)
        cluster.stop(lagging)
        session = write_in_session(protos, leader)
        cluster.decree("import", "-", stdin=b"k/binary\\x00\\xff\t\\x00\\n\nk/imported\t1\n")
        newest = cluster.decree_json("put", "k/last", "acknowledged")[0]["revision"]
        ranges = {
            revision: str(call_kv(protos, leader, "Range", first=b"k/", end=b"k0", revision=revision).kvs)
            for revision in (5, 15, 17, newest - 3, newest)
        }
        cluster.decree("export", out / "export.txt")
        write_json(out / "contents.json", {"leader": leader, "lagging": lagging, "session": session, "ranges": ranges})

        # Only the leader accepts this write, so no node knows whether it is chosen.
        cluster.processes[follower].send_signal(signal.SIGSTOP)
        with contextlib.suppress(grpc.RpcError):
            call_kv(protos, leader, "Put", key=b"in-doubt", value=b"accepted")
        cluster.kill(follower)
        cluster.kill(leader)
        anonymous = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name"]
        run("tar", "-C", cluster.path, "-cJf", out / "data.tar.xz", *anonymous, "n1", "n2", "n3")


def main(source, out):
    programs = source / "build" / "bin"
    out.mkdir(exist_ok=True)
    protos = interface.compile_protos(source, out / "protos.desc")
    write_json(out / "flags.json", interface.flags_of(programs, ["decree"]) | interface.flags_of(programs, ["decreed"]))
    (out / "decreed.toml").write_text(SETTINGS)
    run(programs / "decreed", "serve", "--config", out / "decreed.toml", "--print-config")
    with LegacyCluster(programs) as cluster:
        cluster.create([1, 2, 3])
        write_json(out / "json_fields.json", [interface.run_json_command(cluster, line) for line in JSON_COMMANDS])
    record_data(programs, protos, out)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve())
