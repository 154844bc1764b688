"""Describes what a build offers to programs: protos, flags, configuration keys and JSON fields."""

import json
import os
import re
import subprocess
from pathlib import Path

from fixture_cluster import run
from google.protobuf import descriptor_pb2

SOURCE = Path(__file__).resolve().parents[2]
PUBLIC_PROTOS = ["decree/v1/kv.proto", "decree/v1/admin.proto", "decree/v1/backup.proto"]
# Lists whose entries come and go with the load on the machine.
TRANSIENT_LISTS = (".slow_work[]", ".errors.")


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
