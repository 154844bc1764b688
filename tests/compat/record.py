#!/usr/bin/python3 -B
"""Records the compatibility fixtures of a release.

    record.py SOURCE_DIR DIRECTORY

SOURCE_DIR is a checkout of the release, built in SOURCE_DIR/build. See README.md.
"""

import json
import sys
from pathlib import Path

import interface
from fixture_cluster import (
    PASSWORD,
    RECORDED_SUBNET,
    FixtureCluster,
    call_kv,
    client_address,
    peer_address,
    run,
    wait_for,
)

PROGRAMS = ["decree", "decreed", "decree-bench", "decree-bench-report", "decree-sim"]
SMALL_LOG = ["--segment-size=16MiB", "--tail-size=1MiB", "--checkpoint-size=1MiB", "--compaction=off"]
# Values for the options that --print-config leaves commented out.
UNSET_OPTIONS = {
    "cluster": '"compat"',
    "node": "1",
    "listen-client": '"127.0.0.1:7001"',
    "listen-peer": '"127.0.0.1:7101"',
    "log-dir": '"/var/log/decree"',
    "log-verbosity": "1",
    "store-quota": '"8GiB"',
    "listen-http": '"127.0.0.1:7201"',
    "backup-marker": '"/var/lib/decree/last-backup"',
    "members": '"1=127.0.0.1:7101,127.0.0.1:7001"',
    "self": '"127.0.0.1:7101"',
    "user": '"root"',
    **{f"{port}-tls": '"require"' for port in ("client", "peer")},
    **{f"{port}-{file}": f'"/etc/decree/{file}"' for port in ("client", "peer") for file in ("cert", "key", "ca")},
    **{name: f'"/etc/decree/{name}"' for name in ("cacert", "cert", "key", "password-file", "recovery-password-file")},
}


def write_json(path, value):
    path.write_text(json.dumps(value, indent=1) + "\n")


def trim_logs(cluster):
    """Overwrites one key with a compressible value until every node has deleted its first log segment."""
    first_segments = [min((cluster.data(node) / "log").glob("*.segment")) for node in cluster.processes]

    def is_trimmed():
        cluster.decree("put", "filler", "-", stdin=bytes(1 << 20))
        return not any(segment.exists() for segment in first_segments)

    wait_for("trimmed logs", is_trimmed)
    cluster.decree("del", "filler")
    cluster.decree("compact")


def write_history(cluster):
    """Uses every kind of write. Some keys get enough versions to need the history index."""
    for version in range(12):
        cluster.decree("put", "versions", f"v{version}")
    cluster.decree("import", "-", stdin="".join(f"many/{key:03}\t{key}\n" for key in range(50)).encode())
    cluster.decree("put", r"binary\x00\xff\t\n", "-", stdin=bytes(range(256)))
    for command in (
        ["put", "empty", ""],
        ["put", "grüße", "héllo"],
        ["put", "deleted", "1"],
        ["del", "deleted"],
        ["put", "recreated", "first"],
        ["del", "recreated", "--expect", "first"],
        ["put", "recreated", "second", "--if-absent"],
        ["cas", "recreated", "third", "--expect", "second"],
        ["incr", "counter", "7"],
        ["max", "counter", "40"],
        ["min", "counter", "30"],
        ["append", "list", "a,"],
        ["append", "list", "b,"],
        ["del", "--range", "many/010", "many/020", "--yes"],
    ):
        cluster.decree(*command)
    cluster.decree("txn", stdin=b"if exists counter\nincr counter 1\nput txn/a 1\ndel many/000\nend\n")


def write_leases_and_users(cluster):
    """Returns the id of a lease with two keys, one of which holds a lock."""
    lease = cluster.decree("lease", "grant", "24h").strip()
    cluster.decree("put", "web/leased", "1", "--lease", lease)
    cluster.decree("put", f"held/{lease}", "", "--lease", lease)
    cluster.decree("queue", "push", "jobs", "first")
    cluster.decree("role", "add", "web")
    cluster.decree("role", "grant", "web", "readwrite", "--prefix", "web/")
    for user, role in ("root", "root"), ("alice", "web"):
        cluster.decree("user", "add", user, "--role", role, "--new-password-file=-", stdin=PASSWORD.encode())
    cluster.decree("auth", "enable")
    cluster.user = "root"
    return lease


def record_data(programs, protos, out):
    with FixtureCluster(programs, [*SMALL_LOG, "--password-cost=4"], RECORDED_SUBNET) as cluster:
        cluster.create([1, 2, 3])
        cluster.decree("put", "early", "only in the store, not in the trimmed log")
        trim_logs(cluster)
        cluster.kill(3)
        addresses = ["--peer-address", peer_address(4), "--client-address", client_address(4)]
        cluster.decreed(4, "join", "--endpoints", cluster.endpoints(), "--replace", "n3", *addresses)
        cluster.start([4])
        wait_for("n3's removal", lambda: len(cluster.decree_json("member", "list")[0]) == 3)
        write_history(cluster)
        session = call_kv(protos, 1, "OpenSession").session
        request = {"header": {"session": session, "number": 1, "first_unanswered": 1}, "amount": 5}
        call_kv(protos, 1, "Add", key=b"session/counter", **request)
        call_kv(protos, 1, "JumpRevision", service="decree.v1.Admin", revision_min=1_000_000)
        lease = write_leases_and_users(cluster)
        cluster.wait_for_agreement()

        status = cluster.decree_json("status")[0][0]
        keys = ["early", "versions", "deleted", "recreated", "counter", "list", "many/015", "txn/a"]
        middle = cluster.decree_json("history", "versions")[5]["mod_revision"]
        reads = [["list"], ["list", "--revision", str(middle)], *(["history", key] for key in keys)]
        reads += [["user", "list"], ["role", "list"]]
        kept = ("cluster_id", "feature_level", "revision", "oldest_revision", "store_epoch", "members")
        contents = {
            "status": {name: status[name] for name in kept},
            "session_add": request,
            "lease": lease,
            "user": cluster.user,
            "reads": [{"arguments": read, "lines": cluster.decree("--json", *read).splitlines()} for read in reads],
        }
        write_json(out / "contents.json", contents)
        cluster.decree("backup", out / "cluster.backup")
        cluster.decree("export", out / "export.txt")

        # Two nodes crash, and one shuts down gracefully.
        cluster.kill(2)
        cluster.kill(4)
        cluster.stop(1)
        unneeded = ["--exclude=ballast", "--exclude=segment.spare"]
        anonymous = ["--owner=0", "--group=0", "--numeric-owner", "--sort=name"]
        run("tar", "-C", cluster.path, "-cJf", out / "data.tar.xz", *unneeded, *anonymous, "n1", "n2", "n4")


def record_configuration(programs, out):
    printed = run(programs / "decreed", "serve", "--data", "/var/lib/decree", "--print-config")
    settings = interface.settings_of(printed.replace("\n# ", "\n"))
    settings.update(UNSET_OPTIONS)
    (out / "decreed.toml").write_text("".join(f"{name} = {value}\n" for name, value in settings.items()))


def record_json_fields(programs, out):
    commands = (Path(__file__).parent / "json_commands.txt").read_text().splitlines()
    with FixtureCluster(programs) as cluster:
        cluster.create([1, 2, 3])
        write_json(out / "json_fields.json", [interface.run_json_command(cluster, command) for command in commands])


def record_http(programs, out):
    paths = (Path(__file__).parent / "http_routes.txt").read_text().split()
    with FixtureCluster(programs) as cluster:
        cluster.create([1, 2, 3])
        write_json(out / "http.json", sorted(interface.http_facts(cluster, paths)))


def main(source, out):
    programs = source / "build" / "bin"
    out.mkdir(exist_ok=True)
    protos = interface.compile_protos(source, out / "protos.desc")
    flags = {}
    for program in PROGRAMS:
        flags.update(interface.flags_of(programs, [program]))
    write_json(out / "flags.json", flags)
    write_json(out / "settings.json", sorted(interface.source_facts(source)))
    record_http(programs, out)
    record_configuration(programs, out)
    record_json_fields(programs, out)
    record_data(programs, protos, out)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve())
