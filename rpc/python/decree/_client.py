"""The asyncio client, on which the blocking one is built."""

import asyncio
from collections.abc import Iterable, Sequence
from types import EllipsisType
from typing import Self

from grpc import StatusCode

from . import _settings, op
from ._core import DELETE, GET, RANGE, Core, Method
from ._errors import DecreeError, InvalidArgumentError, OutcomeUnknownError
from ._leases import AsyncLease, AsyncLock, grant
from ._ranges import AsyncRange
from ._resource import Resource
from ._routing import Node, Router
from ._settings import FilePath
from ._transactions import TxnResult, to_txn_result
from ._values import (
    LINEARIZABLE,
    CasResult,
    Data,
    HasGuard,
    KeyValue,
    LeaseOrId,
    PutResult,
    ReadMode,
    bounds,
    lease_id,
    set_read_mode,
    to_bytes,
    to_record,
)
from ._watches import AsyncWatch
from .v1 import coordination_pb2, kv_pb2

_PUT = Method("put", kv_pb2.PutResponse)
_CAS = Method("compare_and_swap", kv_pb2.CompareAndSwapResponse)
_ADD = Method("add", kv_pb2.CounterResponse)
_DELETE_RANGE = Method("delete_range", kv_pb2.DeleteRangeResponse)
_TXN = Method("txn", kv_pb2.TxnResponse)
_OUTCOME = Method("KV/Outcome", kv_pb2.OutcomeResponse)
_TXN_LIST_MAX = 128


def _header(guard: HasGuard | None) -> kv_pb2.RequestHeader | None:
    if guard is None:
        return None
    if not hasattr(guard, "guard"):
        raise TypeError(f"guard must be a lock or a decree.Guard(key, token), not {type(guard).__name__}")
    return kv_pb2.RequestHeader(guard=kv_pb2.Guard(key=to_bytes(guard.guard.key), create_revision=guard.guard.token))


class AsyncClient:
    """A client for one event loop. Concurrent calls share a connection, and are sent in batches.

    Each argument defaults to its variable, such as DECREE_ENDPOINTS. `timeout` is the time in seconds for each request,
    including its retries. Keys and values may be str, which is encoded as UTF-8, and are returned as bytes.
    A write whose task is cancelled may still be executed.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str] | None = None,
        *,
        timeout: float | None = None,
        cacert: FilePath | None = None,
        cert: FilePath | None = None,
        key: FilePath | None = None,
        user: str | None = None,
        password: str | None = None,
    ) -> None:
        credentials = _settings.credentials(cacert, cert, key)
        addresses = _settings.addresses(endpoints, uses_tls=credentials is not None)
        router = Router([Node(address, credentials) for address in addresses])
        self._core = Core(router, _settings.timeout(timeout), _settings.login(user, password))
        self._active: set[Resource] = set()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Revokes the client's leases, releases its locks, ends its watches and disconnects."""
        try:
            await asyncio.gather(*[resource.close() for resource in self._active])
        finally:
            await self._core.close()

    async def get(self, key: Data, *, read: ReadMode = LINEARIZABLE, timeout: float | None = None) -> KeyValue | None:
        """Returns the key's record, or None if it does not exist."""
        request = kv_pb2.GetRequest(key=to_bytes(key))
        set_read_mode(request, read)
        response = await self._core.call(GET, request, self._core.deadline(timeout))
        return to_record(response.kv) if response.found else None

    async def put(
        self,
        key: Data,
        value: Data,
        *,
        ttl: float | None = None,
        lease: LeaseOrId | None = None,
        guard: HasGuard | None = None,
        timeout: float | None = None,
    ) -> PutResult:
        """Sets the key. The key is deleted after `ttl` seconds, or when `lease` ends."""
        deadline = self._core.deadline(timeout)
        request = kv_pb2.PutRequest(
            header=_header(guard), key=to_bytes(key), value=to_bytes(value), lease=lease_id(lease)
        )
        if ttl is not None:
            if lease is not None:
                raise TypeError("give ttl or lease, not both")
            request.lease = await grant(self._core, ttl, deadline)
        response = await self._core.write(_PUT, request, deadline)
        return PutResult(response.header.revision, response.version, response.header.token.decode())

    async def cas(
        self,
        key: Data,
        value: Data,
        *,
        expect: Data | None | EllipsisType = ...,
        expect_version: int | None = None,
        expect_revision: int | None = None,
        lease: LeaseOrId | None = None,
        guard: HasGuard | None = None,
        timeout: float | None = None,
    ) -> CasResult:
        """Sets the key if it has the expected value, version or mod revision. `expect=None` requires a missing key."""
        if (expect is not ...) + (expect_version is not None) + (expect_revision is not None) != 1:
            raise TypeError("give exactly one of expect, expect_version and expect_revision")
        request = kv_pb2.CompareAndSwapRequest(
            header=_header(guard),
            key=to_bytes(key),
            value=to_bytes(value),
            expected_version=expect_version,
            expected_mod_revision=expect_revision,
            lease=lease_id(lease),
        )
        if expect is None:
            request.expected_absent = True
        elif not isinstance(expect, EllipsisType):
            request.expected_value = to_bytes(expect)
        response = await self._core.write(_CAS, request, self._core.deadline(timeout))
        previous = to_record(response.current) if response.HasField("current") else None
        header = response.header
        return CasResult(response.swapped, previous, response.current_omitted, header.revision, header.token.decode())

    async def incr(
        self,
        key: Data,
        amount: int = 1,
        *,
        min: int | None = None,
        max: int | None = None,
        guard: HasGuard | None = None,
        timeout: float | None = None,
    ) -> int:
        """Adds to a counter, and returns the new count. A missing key counts as 0.

        A count outside `min` and `max` raises a DecreeError with the reason "OUT_OF_BOUNDS".
        """
        request = kv_pb2.AddRequest(header=_header(guard), key=to_bytes(key), amount=amount, min=min, max=max)
        return (await self._core.write(_ADD, request, self._core.deadline(timeout))).new_number

    async def delete(self, key: Data, *, guard: HasGuard | None = None, timeout: float | None = None) -> bool:
        """Deletes the key, and returns whether it existed."""
        request = kv_pb2.DeleteRequest(header=_header(guard), key=to_bytes(key))
        return (await self._core.write(DELETE, request, self._core.deadline(timeout))).deleted

    async def delete_range(
        self,
        prefix: Data = b"",
        *,
        first: Data = b"",
        end: Data = b"",
        guard: HasGuard | None = None,
        timeout: float | None = None,
    ) -> int:
        """Deletes a range of up to 10,000 keys atomically, and returns their number."""
        request = kv_pb2.DeleteRangeRequest(header=_header(guard))
        request.MergeFrom(op.delete_range(prefix, first=first, end=end).delete_range)
        return (await self._core.write(_DELETE_RANGE, request, self._core.deadline(timeout))).deleted

    def range(
        self,
        prefix: Data = b"",
        *,
        first: Data = b"",
        end: Data = b"",
        limit: int | None = None,
        reverse: bool = False,
        keys_only: bool = False,
        revision: int = 0,
        read: ReadMode = LINEARIZABLE,
        timeout: float | None = None,
    ) -> AsyncRange:
        """Iterates over the keys with `prefix`, from `first` up to but excluding `end`, at one revision."""
        request = kv_pb2.RangeRequest(
            **bounds(prefix, first, end), reverse=reverse, keys_only=keys_only, revision=revision
        )
        set_read_mode(request, read)
        return AsyncRange(self._core, request, limit, timeout)

    async def count(
        self,
        prefix: Data = b"",
        *,
        first: Data = b"",
        end: Data = b"",
        read: ReadMode = LINEARIZABLE,
        timeout: float | None = None,
    ) -> int:
        """Returns the number of keys in a range."""
        request = kv_pb2.RangeRequest(**bounds(prefix, first, end), count_only=True)
        set_read_mode(request, read)
        return (await self._core.call(RANGE, request, self._core.deadline(timeout))).count

    async def txn(
        self,
        conditions: Iterable[kv_pb2.Compare] = (),
        then: Iterable[kv_pb2.TxnOperation] = (),
        otherwise: Iterable[kv_pb2.TxnOperation] = (),
        *,
        read: ReadMode | None = None,
        guard: HasGuard | None = None,
        timeout: float | None = None,
    ) -> TxnResult:
        """Atomically executes `then` if all conditions hold, or else `otherwise`. See `compare` and `op`."""
        header = _header(guard)
        try:
            request = kv_pb2.TxnRequest(header=header, compares=conditions, then=then, otherwise=otherwise)
        except TypeError as error:
            raise TypeError("write txn([compare(...)], then=[op.put(...)], otherwise=[...]), with lists") from error
        # A far longer list would end the pipeline that other calls share.
        if (length := max(len(request.compares), len(request.then), len(request.otherwise))) > _TXN_LIST_MAX:
            message = f"a list of the transaction has {length} entries; the limit is {_TXN_LIST_MAX}"
            raise InvalidArgumentError(message, StatusCode.INVALID_ARGUMENT, "TOO_MANY_OPERATIONS")
        if read is not None:
            set_read_mode(request, read)
        kinds = {operation.WhichOneof("operation") for operation in [*request.then, *request.otherwise]}
        deadline = self._core.deadline(timeout)
        if kinds <= {"get", "range"}:
            return to_txn_result(await self._core.call(_TXN, request, deadline))
        return to_txn_result(await self._core.write(_TXN, request, deadline))

    async def settle(self, error: OutcomeUnknownError, *, timeout: float | None = None) -> bool:
        """Returns whether the write changed the store. If it did not, it never will.

        The cluster keeps the outcome for ten minutes. Raises OutcomeUnknownError if it is still unknown.
        """
        header = kv_pb2.RequestHeader(session=error.session, number=error.number)
        try:
            response = await self._core.call(
                _OUTCOME, kv_pb2.OutcomeRequest(header=header, settle=True), self._core.deadline(timeout)
            )
        except DecreeError as cause:
            unknown = OutcomeUnknownError(f"the outcome is still unknown: {cause}", cause.code, cause.reason)
            unknown.session, unknown.number = error.session, error.number
            raise unknown from None
        return response.answer.changed

    def watch(
        self, key: Data | None = None, *, prefix: Data | None = None, from_revision: int = 0, previous: bool = False
    ) -> AsyncWatch:
        """Reports each change of a key or prefix, from now on or from a revision."""
        if (key is None) == (prefix is None) or key in ("", b""):
            raise TypeError('give either a key or a prefix; prefix="" watches all keys')
        request = coordination_pb2.CreateWatch(
            key=None if key is None else to_bytes(key),
            prefix=None if prefix is None else to_bytes(prefix),
            from_revision=from_revision,
            with_previous=previous,
        )
        return AsyncWatch(self._core, self._active, request)

    def lease(self, ttl: float = 10) -> AsyncLease:
        """Grants a lease that renews itself. If the process dies, its keys are deleted after `ttl` seconds."""
        return AsyncLease(self._core, self._active, ttl)

    def lock(self, name: Data, *, ttl: float = 10, wait: float | None = None) -> AsyncLock:
        """Acquires a lock, or raises LockTimeoutError after `wait` seconds. Locks are fair, and not reentrant."""
        return AsyncLock(self._core, self._active, to_bytes(name), ttl, wait)
