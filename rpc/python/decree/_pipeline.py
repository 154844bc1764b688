"""Carries concurrent requests to one node in batches, over one KV.Pipeline stream."""

import asyncio
import contextlib
import itertools

import grpc
from grpc import StatusCode

from ._connection import Connection
from ._errors import AttemptError
from .v1.kv_pb2 import PipelinedRequest, PipelinedResponse, RequestBatch, ResponseBatch

_BATCH_BYTES_MAX = 1 << 20


class Pipeline:
    """Lasts as long as its stream."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._loop = asyncio.get_running_loop()
        self._ids = itertools.count(1)
        self._waiters: dict[int, asyncio.Future[PipelinedResponse | AttemptError]] = {}
        self._unsent: dict[int, PipelinedRequest] = {}
        self._has_unsent = asyncio.Event()
        self._token = ""
        self.is_open = True
        self._task = self._loop.create_task(self._run())

    async def call(self, request: PipelinedRequest, token: str, seconds: float) -> PipelinedResponse:
        request.id = request_id = next(self._ids)
        request.time_left_us = int(seconds * 1e6) + 1
        self._token = token
        self._unsent[request_id] = request
        self._has_unsent.set()
        waiter = self._waiters[request_id] = self._loop.create_future()
        timer = self._loop.call_later(seconds, self._time_out, request_id)
        try:
            response: PipelinedResponse | AttemptError = await waiter
        finally:
            timer.cancel()
            del self._waiters[request_id]
            self._unsent.pop(request_id, None)
        if isinstance(response, AttemptError):
            raise response
        if response.HasField("error"):
            raise AttemptError.from_message(response.error)
        return response

    async def close(self) -> None:
        self._task.cancel()
        await asyncio.wait([self._task])

    def _resolve(self, request_id: int, result: PipelinedResponse | AttemptError) -> None:
        waiter = self._waiters.get(request_id)
        if waiter is not None and not waiter.done():
            waiter.set_result(result)

    def _time_out(self, request_id: int) -> None:
        was_sent = self._unsent.pop(request_id, None) is None
        message = f"{self._connection.address} did not respond in time"
        self._resolve(request_id, AttemptError.local(StatusCode.DEADLINE_EXCEEDED, message, was_sent=was_sent))

    async def _run(self) -> None:
        end = AttemptError.local(StatusCode.UNAVAILABLE, f"{self._connection.address} closed the stream", was_sent=True)
        try:
            await self._exchange(await self._connection.open())
        except AttemptError as error:
            end = error
        finally:
            self.is_open = False
            # Only a node that shuts down, or a port without this service, vouches for all unanswered requests.
            is_vouched = not end.may_have_run and (end.reason == "ASK_ANOTHER" or end.code == StatusCode.UNIMPLEMENTED)
            for request_id in self._waiters:
                was_sent = self._unsent.pop(request_id, None) is None and not is_vouched
                self._resolve(request_id, AttemptError.local(end.code, str(end), was_sent=was_sent))

    async def _exchange(self, channel: grpc.aio.Channel) -> None:
        with self._connection.converting_errors():
            stream: grpc.aio.StreamStreamCall[bytes, bytes] = channel.stream_stream("/decree.v1.KV/Pipeline")()
            writer = self._loop.create_task(self._write(stream))
            try:
                async for batch in stream:
                    for response in ResponseBatch.FromString(batch).responses:
                        self._resolve(response.id, response)
            finally:
                writer.cancel()
                stream.cancel()

    async def _write(self, stream: "grpc.aio.StreamStreamCall[bytes, bytes]") -> None:
        sent_token = ""
        # The reader reports why the stream has ended.
        with contextlib.suppress(grpc.RpcError, grpc.aio.BaseError, asyncio.InvalidStateError):
            while True:
                await self._has_unsent.wait()
                if requests := self._take_batch():
                    if self._token != sent_token:
                        requests[0].token = sent_token = self._token
                    requests[0].sent_at_us = int(self._loop.time() * 1e6)
                    await stream.write(RequestBatch(requests=requests).SerializeToString())

    def _take_batch(self) -> list[PipelinedRequest]:
        batch: list[PipelinedRequest] = []
        size = 0
        for request in self._unsent.values():
            size += request.ByteSize()
            if batch and size > _BATCH_BYTES_MAX:
                break
            batch.append(request)
        for request in batch:
            del self._unsent[request.id]
        if not self._unsent:
            self._has_unsent.clear()
        return batch
