"""Describes what a build offers to programs: protos, flags, configuration keys and JSON fields."""

import http.client
import json
import os
import re
import subprocess
from pathlib import Path

import yaml
from fixture_cluster import client_address, run, wait_for
from google.protobuf import descriptor_pb2

SOURCE = Path(__file__).resolve().parents[2]
PUBLIC_PROTOS = [
    *(f"decree/v1/{name}.proto" for name in ("kv", "admin", "backup", "auth", "coordination")),
    *(f"etcd/{name}.proto" for name in ("rpc", "admin", "auth", "election", "lock")),
]
# Lists whose entries come and go with the load on the machine.
TRANSIENT_LISTS = (".slow_work[]", ".errors.", ".activity", ".thread_cpu_us_per_operation.", ".warnings[]")


def compile_protos(source, output):
    protos = [name for name in PUBLIC_PROTOS if (source / "proto" / name).exists()]
    run("protoc", "-I", source / "proto", "--include_imports", f"--descriptor_set_out={output}", *protos)
    return output.read_bytes()


def proto_facts(descriptor_set):
    """One line for each method, message, field and enum value, with everything that clients depend on."""
    facts = set()

    def add_types(scope, messages, enums):
        for enum in enums:
            facts.update(f"enum {scope}.{enum.name}.{value.name} = {value.number}" for value in enum.value)
        for message in messages:
            name = f"{scope}.{message.name}"
            facts.add(f"message {name}")
            for field in message.field:
                in_oneof = field.HasField("oneof_index") and not field.proto3_optional
                oneof = message.oneof_decl[field.oneof_index].name if in_oneof else "-"
                if field.proto3_optional:
                    facts.add(f"presence {name}.{field.name}")
                kind = field.type_name or field.Type.Name(field.type)
                facts.add(f"field {name}.{field.name} = {field.number} {field.Label.Name(field.label)} {kind} {oneof}")
            add_types(name, message.nested_type, message.enum_type)

    for file in descriptor_pb2.FileDescriptorSet.FromString(descriptor_set).file:
        facts.add(f"file {file.name}")
        add_types(file.package, file.message_type, file.enum_type)
        for service in file.service:
            for rpc in service.method:
                streams = f"client_streaming={rpc.client_streaming} server_streaming={rpc.server_streaming}"
                facts.add(f"rpc {file.package}.{service.name}/{rpc.name} {rpc.input_type} {rpc.output_type} {streams}")
    return facts


def flags_of(programs, command):
    """Maps the command and each of its subcommands to their flags, each with placeholders for its values."""
    text = run(programs / command[0], *command[1:], "--help").split("\nExample")[0]
    found = re.findall(r"^  (?:-h,)?(--[a-z0-9-]+(?: [A-Z][A-Z:@]+\b)*)", text, re.MULTILINE)
    # The help shows no placeholder for --prefix where it is also a positional argument.
    flags = {" ".join(command): [{"--prefix": "--prefix TEXT"}.get(flag, flag) for flag in found if flag != "--help"]}
    for section in re.findall(r"^(?:Subcommands|.*[Cc]ommands):\n((?:  .*\n)+)", text, re.MULTILINE):
        for name in re.findall(r"^  ([a-z-]+) ", section, re.MULTILINE):
            flags.update(flags_of(programs, [*command, name]))
    return flags


def settings_of(toml):
    """The `name = value` lines of a configuration file, with the values as they are written."""
    return dict(re.findall(r"^([a-z-]+) = (.*)$", toml, re.MULTILINE))


def json_fields(value, path=""):
    """The path and type of every field of a JSON value, such as `.members[].node: number`."""
    if any(part in path for part in TRANSIENT_LISTS):
        return set()
    if isinstance(value, dict):
        return {f"{path}: object"}.union(*(json_fields(item, f"{path}.{name}") for name, item in value.items()))
    if isinstance(value, list):
        return {f"{path}: array"}.union(*(json_fields(item, f"{path}[]") for item in value))
    kinds = {bool: "boolean", int: "number", float: "number", str: "string", type(None): "null"}
    return {f"{path}: {kinds[type(value)]}"}


def run_json_command(cluster, command):
    """Runs a line of bash against the cluster. Returns its exit code and the JSON fields that it printed."""
    environment = {
        **os.environ,
        "PATH": f"{cluster.programs}:{os.environ['PATH']}",
        "DECREE_ENDPOINTS": cluster.endpoints(),
        "DECREE_TIMEOUT": "30",
        "N3_PID": str(cluster.processes[3].pid),
    }
    done = subprocess.run(
        ["bash", "-c", command], cwd=cluster.path, env=environment, capture_output=True, timeout=120, check=False
    )
    fields = set()
    for stream, output in (("stdout", done.stdout), ("stderr", done.stderr)):
        rest = output.decode().strip()
        while rest.startswith(("{", "[")):
            value, end = json.JSONDecoder().raw_decode(rest)
            fields |= json_fields(value, stream)
            rest = rest[end:].strip()
    return {"command": command, "exit_code": done.returncode, "fields": sorted(fields)}


def http_get(path):
    connection = http.client.HTTPConnection(client_address(1), timeout=120)
    connection.request("GET", path)
    with connection.getresponse() as response:
        result = response.status, response.getheader("Content-Type"), response.read().decode()
    connection.close()
    return result


def http_facts(cluster, paths):
    """The status, type and JSON fields of each route, and the type and labels of each metric.

    A route of the gateway responds to GET with 501, and an unknown one with 404.
    """
    cluster.decree("list", "--read=stale", node=1)
    wait_for("request metrics", lambda: "Range" in http_get("/metrics")[2] and http_get("/health")[0] == 200)
    facts = set()
    for path in paths:
        status, kind, body = http_get(path)
        facts.add(f"route {path} {status} {kind}")
        if status == 200 and kind == "application/json":
            facts |= {fact for fact in json_fields(json.loads(body), f"json {path} ") if ".problems[]" not in fact}
    metrics = http_get("/metrics")[2]
    facts.update(f"metric {line}" for line in re.findall(r"^# TYPE (.*)", metrics, re.MULTILINE))
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", metrics, re.MULTILINE):
        facts.update(f"label {name} {label}" for label in re.findall(r'(\w+)="', labels))
    # These appear only after an error or a delay. `source_facts` has their names.
    return {fact for fact in facts if not re.search("request_errors|slow_work", fact)}


def source_facts(source):
    """The chart's values, the inventory's settings, the alerts, and the names of all metrics."""
    facts = json_fields(yaml.safe_load((source / "deploy/helm/decree/values.yaml").read_text()), "chart ")
    script = 'source "$0"; for name in "${!setting[@]}"; do echo "inventory $name=${setting[$name]}"; done'
    facts.update(run("bash", "-c", script, source / "deploy/hosts/inventory.sh").splitlines())
    facts.update(re.findall(r"alert: \w+", (source / "deploy/monitoring/alerts.yml").read_text()))
    documented = re.findall(r"`((?:decree|process)_\w+)", (source / "docs/metrics.md").read_text())
    return facts | {f"metric {name}" for name in documented}
