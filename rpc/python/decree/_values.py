"""Results, read modes and guards, and the conversion of arguments."""

import math
from dataclasses import dataclass
from typing import Protocol, Self, TypedDict

from .v1 import kv_pb2

Data = str | bytes


def to_bytes(data: Data) -> bytes:
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, bytes | bytearray | memoryview):
        return bytes(data)
    raise TypeError(f"keys and values must be str or bytes, not {type(data).__name__}")


def checked_seconds(name: str, seconds: float) -> float:
    if not isinstance(seconds, int | float) or not 0 < seconds < math.inf:
        raise ValueError(f"{name} must be a positive number of seconds, not {seconds!r}")
    return seconds


class Bounds(TypedDict):
    prefix: bytes
    first: bytes
    end: bytes


def bounds(prefix: Data, first: Data, end: Data) -> Bounds:
    return Bounds(prefix=to_bytes(prefix), first=to_bytes(first), end=to_bytes(end))


@dataclass(frozen=True, slots=True)
class KeyValue:
    """A key's record. `version` counts its writes since it was created, and `lease` is 0 if it has none."""

    key: bytes
    value: bytes
    create_revision: int
    mod_revision: int
    version: int
    lease: int


def to_record(kv: kv_pb2.KeyValue) -> KeyValue:
    return KeyValue(kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease)


@dataclass(frozen=True, slots=True)
class PutResult:
    """`token` is a read token for `at_least`."""

    revision: int
    version: int
    token: str


@dataclass(frozen=True, slots=True)
class CasResult:
    """True if the value was swapped.

    `previous` is the record that was compared. It is None if the key did not exist, or if `previous_omitted` is true
    because the node could not return it.
    """

    swapped: bool
    previous: KeyValue | None
    previous_omitted: bool
    revision: int
    token: str

    def __bool__(self) -> bool:
        return self.swapped


@dataclass(frozen=True, slots=True)
class Event:
    """A change of a key. `value` is None for a deletion. `previous` is set only if the watch asked for it."""

    key: bytes
    value: bytes | None
    revision: int
    previous: KeyValue | None

    @property
    def deleted(self) -> bool:
        return self.value is None


@dataclass(frozen=True, slots=True)
class Guard:
    """Makes a write depend on a key that was created at the revision `token`. With 0, the key must not exist."""

    key: Data
    token: int

    @property
    def guard(self) -> Self:
        return self


class HasGuard(Protocol):
    """A guard or a lock."""

    @property
    def guard(self) -> Guard: ...


class HasId(Protocol):
    @property
    def id(self) -> int: ...


LeaseOrId = HasId | int


def lease_id(lease: LeaseOrId | None) -> int:
    return 0 if lease is None else lease if isinstance(lease, int) else lease.id


@dataclass(frozen=True, slots=True)
class ReadMode:
    """How fresh a read must be: LINEARIZABLE, QUORUM, STALE, `bounded(...)` or `at_least(...)`."""

    mode: kv_pb2.ReadMode
    freshness: kv_pb2.Freshness | None = None


def set_read_mode(request: kv_pb2.GetRequest | kv_pb2.RangeRequest | kv_pb2.TxnRequest, read: ReadMode) -> None:
    if not isinstance(read, ReadMode):
        raise TypeError(f"read must be a read mode, such as decree.STALE or decree.bounded(0.2), not {read!r}")
    request.read = read.mode
    if read.freshness is not None:
        request.freshness.CopyFrom(read.freshness)


LINEARIZABLE = ReadMode(kv_pb2.READ_MODE_LINEARIZABLE)
QUORUM = ReadMode(kv_pb2.READ_MODE_QUORUM)
STALE = ReadMode(kv_pb2.READ_MODE_STALE)


def bounded(seconds: float) -> ReadMode:
    """Misses no write older than `seconds`. A node that cannot prove that reads linearizably instead."""
    microseconds = math.ceil(checked_seconds("the bound", seconds) * 1e6)
    return ReadMode(kv_pb2.READ_MODE_BOUNDED, kv_pb2.Freshness(staleness_max_us=microseconds, or_linearizable=True))


def at_least(token: str) -> ReadMode:
    """Sees the write whose result had this token, and all earlier ones."""
    if not isinstance(token, str):
        raise TypeError(f"at_least needs the `token` of a write's result, not {token!r}")
    return ReadMode(kv_pb2.READ_MODE_AT_LEAST, kv_pb2.Freshness(at_least=token.encode()))
