"""One gRPC channel to one node. Every failure is an AttemptError."""

import asyncio
import functools
import os
from collections.abc import Iterator
from contextlib import contextmanager

import grpc
from grpc import StatusCode

from ._errors import AttemptError

_CONNECT_SECONDS = 10
_CHANNEL_OPTIONS = {
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 500,
    "grpc.min_reconnect_backoff_ms": 5000,  # gRPC uses this as the connection timeout
    "grpc.dns_min_time_between_resolutions_ms": 1000,
    # Pings let a quiet watch notice that its node has stopped.
    "grpc.keepalive_time_ms": 5000,
    "grpc.keepalive_timeout_ms": 5000,
    "grpc.http2.ping_timeout_ms": 5000,
    "grpc.http2.max_pings_without_data": 0,
    "grpc.max_receive_message_length": 64 << 20,
    "grpc.enable_retries": 0,
    "grpc.enable_http_proxy": 0,
    "grpc.service_config_disable_resolution": 1,
    "grpc.use_local_subchannel_pool": 1,
}


@functools.cache
def _first_pid() -> int:
    return os.getpid()


def check_not_forked() -> None:
    if _first_pid() != os.getpid():
        raise RuntimeError(
            "this process was forked after a Decree client was used, which gRPC does not support; "
            'fork before the first request, or use the "spawn" start method'
        )


def metadata(token: str) -> tuple[tuple[str, str], ...]:
    return (("token", token),) if token else ()


class Connection:
    def __init__(self, address: str, credentials: grpc.ChannelCredentials | None) -> None:
        self.address = address
        self._credentials = credentials
        self._channel: grpc.aio.Channel | None = None
        self._is_closed = False
        self._calls: set[grpc.aio.Call] = set()

    async def open(self, seconds: float | None = None) -> grpc.aio.Channel:
        """Connects with a health check, because a failed call does not reveal whether its request was sent."""
        if self._is_closed:
            raise AttemptError.local(StatusCode.CANCELLED, "the client is closed", was_sent=False)
        if self._channel is None:
            target, options = f"dns:///{self.address}", list(_CHANNEL_OPTIONS.items())
            self._channel = (
                grpc.aio.secure_channel(target, self._credentials, options)
                if self._credentials
                else grpc.aio.insecure_channel(target, options)
            )
        channel = self._channel
        if channel.get_state() != grpc.ChannelConnectivity.READY:
            try:
                await self._send(channel, "/grpc.health.v1.Health/Check", b"", "", seconds or _CONNECT_SECONDS)
            except AttemptError as error:
                advice = "the certificates match" if self._credentials else "cacert is set if it uses TLS"
                message = f"{error}; check that the node is running, and that {advice}"
                raise AttemptError.local(error.code, message, was_sent=False) from None
        return channel

    async def call(self, path: str, request: bytes, token: str, seconds: float | None) -> bytes:
        loop = asyncio.get_running_loop()
        started = loop.time()
        channel = await self.open(seconds)
        left = None if seconds is None else max(seconds - (loop.time() - started), 0.001)
        return await self._send(channel, path, request, token, left)

    async def _send(self, channel: grpc.aio.Channel, path: str, data: bytes, token: str, limit: float | None) -> bytes:
        with self.converting_errors():
            method: grpc.aio.UnaryUnaryMultiCallable[bytes, bytes] = channel.unary_unary(path)
            call = method(data, timeout=limit, metadata=metadata(token))
            with self.tracking(call):
                return await call

    @contextmanager
    def tracking(self, call: grpc.aio.Call) -> Iterator[None]:
        self._calls.add(call)
        try:
            yield
        finally:
            self._calls.remove(call)
            call.cancel()

    def cancel_calls(self) -> None:
        for call in self._calls:
            call.cancel()

    @contextmanager
    def converting_errors(self) -> Iterator[None]:
        try:
            yield
        except grpc.aio.AioRpcError as error:
            raise AttemptError.from_grpc(self.address, error) from None
        except (asyncio.CancelledError, grpc.aio.BaseError):
            # gRPC reports a closed channel as the cancellation of each task that uses it.
            task = asyncio.current_task()
            if task is not None and task.cancelling():
                raise
            raise AttemptError.local(
                StatusCode.CANCELLED, f"the connection to {self.address} was closed", was_sent=True
            ) from None

    async def close(self) -> None:
        self._is_closed = True
        # Some versions of gRPC leave the calls of a closed channel waiting.
        self.cancel_calls()
        channel, self._channel = self._channel, None
        if channel is not None:
            await channel.close(None)
