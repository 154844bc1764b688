"""One probe for each row of the table of differences in docs/etcd.md. A probe is true for Decree and false for etcd."""

import re

from etcd_wire import prefix
from local_cluster import TOP


def documented():
    return set(re.findall(r"^\| `([a-z-]+)` \|", (TOP / "docs/etcd.md").read_text(), re.MULTILINE))


def put(key):
    return {"request_put": {"key": key}}


def key_size(wire):
    return "too large" in wire.error("KV/Put", key=b"k" * 4097)


def txn_depth(wire):
    txn = {}
    for _ in range(4):
        txn = {"success": [{"request_txn": txn}]}
    return "too many operations" in wire.error("KV/Txn", **txn)


def txn_budget(wire):
    wire.fill(b"budget/", 3, value=bytes(500_000))
    return "too large" in wire.error("KV/Txn", success=[put(b"k"), {"request_range": prefix(b"budget/")}])


def txn_past(wire):
    revision = wire.call("KV/Put", key=b"k").header.revision
    return "past revision" in wire.error(
        "KV/Txn", success=[put(b"k"), {"request_range": {"key": b"k", "revision": revision}}]
    )


def duplicate_keys(wire):
    delete = {"request_delete_range": {"key": b"z", "range_end": b"\0"}}
    return "duplicate key" in wire.error("KV/Txn", success=[delete, put(b"zz")])


def large_delete(wire):
    wire.fill(b"many/", 10_001)
    before = wire.call("KV/Range", key=b"k").header.revision
    deleted = wire.call("KV/DeleteRange", **prefix(b"many/"))
    return (deleted.deleted, deleted.header.revision) == (10_001, before + 2)


def lease_size(wire):
    lease = wire.call("Lease/LeaseGrant", TTL=3600).ID
    wire.fill(b"leased/", 10_000, lease=lease)
    return "limit of 10,000 keys" in wire.error("KV/Put", key=b"k", lease=lease)


def keys_only(wire):
    wire.call("KV/Put", key=b"k", lease=wire.call("Lease/LeaseGrant", TTL=3600).ID)
    return wire.call("KV/Range", key=b"k", keys_only=True).kvs[0].lease != 0


def previous_value(wire):
    wire.call("KV/Put", key=b"k")
    revision = wire.call("KV/Put", key=b"k").header.revision
    wire.call("KV/Compact", revision=revision, physical=True)
    response = wire.watch(key=b"k", start_revision=revision, prev_kv=True).receive()
    return response.compact_revision == revision + 1 or response.events[0].HasField("prev_kv")


def repeated_lock(wire):
    lease = wire.call("Lease/LeaseGrant", TTL=3600).ID
    keys = {wire.call("Lock/Lock", name=b"lock", lease=lease).key for _ in range(2)}
    return [wire.call("KV/Range", key=key).kvs[0].version for key in keys] == [2]


def membership(wire):
    return "decree member" in wire.error("Cluster/MemberPromote")


PROBES = {
    probe.__name__.replace("_", "-"): probe
    for probe in (
        key_size,
        txn_depth,
        txn_budget,
        txn_past,
        duplicate_keys,
        large_delete,
        lease_size,
        keys_only,
        previous_value,
        repeated_lock,
        membership,
    )
}
