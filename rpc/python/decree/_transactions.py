"""The conditions and results of transactions."""

from dataclasses import dataclass
from typing import Any, Literal

from ._values import Data, PutResult, to_bytes, to_record
from .v1 import kv_pb2
from .v1.kv_pb2 import Compare

_RELATIONS = {
    "==": Compare.RELATION_EQUAL,
    "!=": Compare.RELATION_NOT_EQUAL,
    "<": Compare.RELATION_LESS,
    ">": Compare.RELATION_GREATER,
}


def compare(
    key: Data,
    relation: Literal["==", "!=", "<", ">"] = "==",
    *,
    value: Data | None = None,
    number: int | None = None,
    version: int | None = None,
    create_revision: int | None = None,
    mod_revision: int | None = None,
    exists: bool | None = None,
) -> Compare:
    """A condition on one property of a key, such as `compare("seats", ">", number=0)`.

    A missing key has 0 for all numbers, and no comparison of its value holds.
    """
    if relation not in _RELATIONS:
        raise ValueError(f"the relation must be ==, !=, < or >, not {relation!r}")
    if sum(operand is not None for operand in (value, number, version, create_revision, mod_revision, exists)) != 1:
        raise TypeError("give exactly one of value, number, version, create_revision, mod_revision and exists")
    return Compare(
        key=to_bytes(key),
        relation=_RELATIONS[relation],
        value=None if value is None else to_bytes(value),
        number=number,
        version=version,
        create_revision=create_revision,
        mod_revision=mod_revision,
        exists=exists,
    )


@dataclass(frozen=True, slots=True)
class TxnResult:
    """True if all conditions held.

    `results` has one entry for each executed operation. If the node could not return the records of a transaction that
    writes, `records_omitted` is true, and the entries of its gets and ranges are `...`.
    """

    succeeded: bool
    results: list[Any]
    records_omitted: bool
    revision: int
    token: str

    def __bool__(self) -> bool:
        return self.succeeded


def to_txn_result(response: kv_pb2.TxnResponse) -> TxnResult:
    revision, token = response.header.revision, response.header.token.decode()

    def convert(result: kv_pb2.TxnResult) -> object:
        match result.WhichOneof("result"):
            case "get" | "range" if response.records_omitted:
                return ...
            case "get":
                return to_record(result.get.kv) if result.get.found else None
            case "range":
                return [to_record(kv) for kv in result.range.kvs]
            case "put":
                return PutResult(revision, result.put.version, token)
            case "delete":
                return result.delete.deleted
            case "delete_range":
                return result.delete_range.deleted
            case "counter":
                return result.counter.new_number
        return result

    return TxnResult(
        response.succeeded, list(map(convert, response.results)), response.records_omitted, revision, token
    )
