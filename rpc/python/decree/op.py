"""The operations of a transaction. Each works like the client's method of the same name."""

from ._values import Data, LeaseOrId, bounds, lease_id, to_bytes
from .v1 import kv_pb2
from .v1.kv_pb2 import TxnOperation

__all__ = ["delete", "delete_range", "get", "incr", "put", "range"]


def put(key: Data, value: Data, *, lease: LeaseOrId | None = None) -> TxnOperation:
    return TxnOperation(put=kv_pb2.PutRequest(key=to_bytes(key), value=to_bytes(value), lease=lease_id(lease)))


def get(key: Data) -> TxnOperation:
    return TxnOperation(get=kv_pb2.GetRequest(key=to_bytes(key)))


def delete(key: Data) -> TxnOperation:
    return TxnOperation(delete=kv_pb2.DeleteRequest(key=to_bytes(key)))


def incr(key: Data, amount: int = 1, *, min: int | None = None, max: int | None = None) -> TxnOperation:
    return TxnOperation(add=kv_pb2.AddRequest(key=to_bytes(key), amount=amount, min=min, max=max))


def range(prefix: Data = b"", *, first: Data = b"", end: Data = b"") -> TxnOperation:
    return TxnOperation(range=kv_pb2.RangeRequest(**bounds(prefix, first, end)))


def delete_range(prefix: Data = b"", *, first: Data = b"", end: Data = b"") -> TxnOperation:
    if not prefix and not (first and end):
        raise ValueError("delete_range needs a prefix, or both first and end, and they must not be empty")
    return TxnOperation(delete_range=kv_pb2.DeleteRangeRequest(**bounds(prefix, first, end), ignore_value_bytes=True))
