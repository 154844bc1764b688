"""Watches that resume at another node, without a gap or a repeated event."""

import asyncio
import collections
import math
from typing import Self

import grpc
from grpc import StatusCode

from ._connection import Connection, metadata
from ._core import GET, Attempts, Core
from ._errors import AttemptError, CompactedError
from ._resource import Resource
from ._values import Event, to_record
from .v1 import coordination_pb2, kv_pb2

# Reading pauses at this many buffered bytes, so a slow consumer needs bounded memory.
_BUFFER_BYTES_MAX = 1 << 20
_EVENT_OVERHEAD_BYTES = 200


def _cluster_of(header: kv_pb2.ResponseHeader) -> bytes:
    return header.token.rpartition(b"-")[2]


def _to_event(event: coordination_pb2.WatchEvent) -> Event:
    previous = to_record(event.previous) if event.HasField("previous") else None
    return Event(event.kv.key, None if event.deleted else event.kv.value, event.kv.mod_revision, previous)


class AsyncWatch(Resource):
    """Iterates over changes in revision order until it is closed, and waits through outages of any length."""

    def __init__(self, core: Core, active: set[Resource], request: coordination_pb2.CreateWatch) -> None:
        super().__init__(core, active)
        self._request = request  # Its from_revision is the point at which to resume.
        self._cluster = b""
        self._events: collections.deque[Event] = collections.deque()
        self._buffered_bytes = 0
        self._has_news = asyncio.Event()
        self._is_drained = asyncio.Event()
        self._error: Exception | None = None
        self._reader: asyncio.Task[None] | None = None

    async def next(self, timeout: float | None = None) -> Event | None:
        """Returns the next event, or None if the timeout passes or the watch is closed."""
        if not self._is_ready:
            raise RuntimeError("the watch has not started; use `await` or `async with`")
        try:
            async with asyncio.timeout(timeout):
                while not self._events and self._error is None and self in self._active:
                    self._buffered_bytes = 0
                    self._is_drained.set()
                    self._has_news.clear()
                    await self._has_news.wait()
        except TimeoutError:
            return None
        if self._events:
            return self._events.popleft()
        if self._error is not None:
            raise self._error
        return None

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Event:
        if (event := await self.next()) is None:
            raise StopAsyncIteration
        return event

    async def _start(self) -> None:
        # Any key gives the current revision, but the user may be allowed to read only the watched ones.
        key = max(self._request.key, self._request.prefix, self._request.first, b"\0")
        header = (await self._core.call(GET, kv_pb2.GetRequest(key=key), self._core.deadline(None))).header
        self._check_open()
        self._cluster = _cluster_of(header)
        self._request.from_revision = self._request.from_revision or header.revision + 1
        # Progress reports keep the resume point of a quiet watch ahead of compaction.
        self._request.with_progress = True
        self._reader = asyncio.create_task(self._follow())

    async def _stop(self) -> None:
        if self._reader is not None:
            self._reader.cancel()
        self._events.clear()
        self._has_news.set()

    async def _follow(self) -> None:
        attempts = Attempts(math.inf)
        try:
            while True:
                token = await self._core.token(math.inf)
                node = self._core.router.current
                try:
                    await self._read_stream(node.waits, token)
                except AttemptError as error:
                    await self._core.recover(error, node, token, attempts)
        except Exception as error:
            self._error = error
            self._has_news.set()

    async def _read_stream(self, connection: Connection, token: str) -> None:
        channel = await connection.open()
        request = coordination_pb2.WatchRequest(create=self._request).SerializeToString()
        fragments: list[Event] = []
        with connection.converting_errors():
            watch: grpc.aio.UnaryStreamMultiCallable[bytes, bytes] = channel.unary_stream("/decree.v1.Watches/Watch")
            stream = watch(request, metadata=metadata(token))
            with connection.tracking(stream):
                async for data in stream:
                    response = coordination_pb2.WatchResponse.FromString(data)
                    self._check(response)
                    fragments += map(_to_event, response.events)
                    self._buffered_bytes += len(data) + _EVENT_OVERHEAD_BYTES * len(response.events)
                    if not response.fragment:
                        self._request.from_revision = max(self._request.from_revision, response.revision + 1)
                        await self._deliver(fragments)
                        fragments = []
        raise AttemptError.local(StatusCode.UNAVAILABLE, f"{connection.address} closed the stream", was_sent=True)

    def _check(self, response: coordination_pb2.WatchResponse) -> None:
        if response.cancelled:
            error = AttemptError.from_message(response.error)
            raise error.to_public() if error.reason == "TOO_MANY_WATCHES" else error
        if response.created and _cluster_of(response.header) != self._cluster:
            message = "the cluster was restored or replaced; read the keys again, and watch from there"
            raise CompactedError(message, StatusCode.OUT_OF_RANGE, "COMPACTED")

    async def _deliver(self, events: list[Event]) -> None:
        self._events += events
        self._has_news.set()
        if self._events and self._buffered_bytes > _BUFFER_BYTES_MAX:
            self._is_drained.clear()
            await self._is_drained.wait()
