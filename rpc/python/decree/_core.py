"""Retries requests across the nodes until their deadline, logs in, and executes each write at most once."""

import asyncio
import contextlib
import math
import random
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import Any, Generic, TypeVar

from google.protobuf.message import Message
from grpc import StatusCode

from ._connection import check_not_forked
from ._errors import AttemptError, ClosedError, DecreeError, InvalidArgumentError, OutcomeUnknownError, UnavailableError
from ._routing import Node, Router
from ._values import checked_seconds
from .v1 import auth_pb2, kv_pb2

Response = TypeVar("Response", bound=Message)

_REQUEST_BYTES_MAX = 3 << 20
_FIRST_ATTEMPT_SECONDS = 2.0
_SESSIONS_PER_WRITE_MAX = 3
_FROZEN_SECONDS = 1.0
# The session stores these rejections, so they also cover the earlier attempts.
_FINAL_REASONS = {"GUARD", "NOT_A_NUMBER", "OUT_OF_BOUNDS", "OVER_BUDGET", "LEASE_NOT_FOUND", "LEASE_FULL"}


@dataclass(frozen=True)
class Method(Generic[Response]):
    name: str  # SERVICE/METHOD for a unary call, or else a field of PipelinedRequest
    response: type[Response]


_AUTHENTICATE = Method("Auth/Authenticate", auth_pb2.AuthenticateResponse)
_OPEN_SESSION = Method("KV/OpenSession", kv_pb2.OpenSessionResponse)
_CLOSE_SESSION = Method("KV/CloseSession", kv_pb2.CloseSessionResponse)


class Session:
    """Numbers writes, and tracks the lowest number whose response the cluster must still keep."""

    def __init__(self, session_id: int) -> None:
        self.id = session_id
        self.first_unanswered = 1
        self._next = 1
        self._unanswered: set[int] = set()

    @property
    def is_idle(self) -> bool:
        return not self._unanswered

    def take(self) -> int:
        self._unanswered.add(self._next)
        self._next += 1
        return self._next - 1

    def release(self, number: int) -> None:
        self._unanswered.remove(number)
        while self.first_unanswered < self._next and self.first_unanswered not in self._unanswered:
            self.first_unanswered += 1


@dataclass(slots=True)
class Attempts:
    """The history of one request."""

    deadline: float  # by time.monotonic(); infinite for a call that waits
    session: Session | None = None
    failures: int = 0
    timeouts: int = 0
    may_have_run: bool = False
    followers: list[Node] = field(default_factory=list)
    cause: AttemptError | None = None  # the most informative failure


class Core:
    """Belongs to the event loop of its first request."""

    def __init__(self, router: Router, timeout: float, login: tuple[str, str] | None) -> None:
        self.router = router
        self.timeout = timeout
        self._login = login
        self._token = None if login else ""
        self._token_lock = asyncio.Lock()
        self._session: Session | None = None
        self._session_lock = asyncio.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._is_closed = False

    def deadline(self, timeout: float | None) -> float:
        return time.monotonic() + (self.timeout if timeout is None else checked_seconds("timeout", timeout))

    async def call(self, method: Method[Response], request: Message, deadline: float) -> Response:
        """For a request that is safe to repeat."""
        return await self._retry(method, request, Attempts(deadline))

    async def write(self, method: Method[Response], request: Any, deadline: float) -> Response:
        """For a request with a RequestHeader."""
        sessions = 0
        while True:
            session = self._session or await self._open_session(deadline)
            sessions += 1
            request.header.session = session.id
            request.header.number = number = session.take()
            attempts = Attempts(deadline, session)
            is_unknown = False
            try:
                return await self._retry(method, request, attempts)
            except DecreeError as error:
                is_unknown = attempts.may_have_run and error.reason not in _FINAL_REASONS
                # After an unknown outcome, the session keeps the response for `settle`, and later writes get a new one.
                if (is_unknown or error.reason == "SESSION_UNKNOWN") and self._session is session:
                    self._session = None
                if is_unknown:
                    unknown = OutcomeUnknownError(
                        f"{error}; the write may have been executed", error.code, error.reason
                    )
                    unknown.session, unknown.number = session.id, number
                    raise unknown from None
                if error.reason != "SESSION_UNKNOWN" or sessions == _SESSIONS_PER_WRITE_MAX:
                    raise
            finally:
                if not is_unknown:
                    session.release(number)

    async def token(self, deadline: float) -> str:
        """Returns the login token, which is empty if none is needed."""
        if self._token is None and self._login:
            async with _holding(self._token_lock, deadline, "the login"):
                if self._token is None:
                    request = auth_pb2.AuthenticateRequest(user=self._login[0], password=self._login[1])
                    try:
                        self._token = (await self.call(_AUTHENTICATE, request, deadline)).token
                    except DecreeError as error:
                        if error.reason != "AUTH_DISABLED":
                            raise
                        self._token = ""
        return self._token or ""

    async def recover(self, error: AttemptError, node: Node, token: str, attempts: Attempts) -> None:
        """Prepares the next attempt, or raises a DecreeError if there must be none."""
        # A node that does not know the session cannot vouch for earlier attempts, but this client can.
        attempts.may_have_run |= error.may_have_run and error.reason != "SESSION_UNKNOWN"
        self._check_usable()
        if (
            attempts.cause is None
            or attempts.cause.reason in ("UNSPECIFIED", "NOT_LEADER")
            or error.reason not in ("UNSPECIFIED", "NOT_LEADER")
        ):
            attempts.cause = error
        if error.reason == "NOT_LEADER":
            attempts.followers.append(node)
            self.router.on_redirect(error.detail.leader_address, attempts.followers)
        elif error.reason in ("NO_CREDENTIALS", "INVALID_TOKEN") and self._login:
            if self._token == token:
                self._token = None
        elif not error.detail.transient:
            raise error.to_public() from None
        elif error.reason not in ("SHED", "SESSION_FULL"):
            self.router.on_failure(node)
        attempts.failures += 1
        attempts.timeouts += error.code == StatusCode.DEADLINE_EXCEEDED
        # Each node gets one attempt before the backoff starts.
        rounds = min(attempts.failures // len(self.router.nodes), 5)
        pause = (error.detail.retry_after_ms / 1000 + 0.005 * (2**rounds - 1)) * random.uniform(1, 2)
        await asyncio.sleep(min(pause, attempts.deadline - time.monotonic()))

    async def close(self) -> None:
        if self._is_closed:
            return
        session, self._session = self._session, None
        try:
            if session is not None and session.is_idle:
                with contextlib.suppress(DecreeError):  # A session that stays open expires.
                    request = kv_pb2.CloseSessionRequest(header=kv_pb2.RequestHeader(session=session.id))
                    await self.call(_CLOSE_SESSION, request, self.deadline(0.5))
        finally:
            self._is_closed = True
            for node in self.router.nodes:
                await node.close()
            # gRPC offers no way to await its cancelled operations, and logs errors if the loop closes before they end.
            await asyncio.sleep(0.02)

    def _check_usable(self) -> None:
        check_not_forked()
        if self._is_closed:
            raise ClosedError("the client is closed", StatusCode.CANCELLED)
        loop = asyncio.get_running_loop()
        self._loop = self._loop or loop
        if self._loop is not loop:
            raise RuntimeError("this AsyncClient belongs to another event loop; create one client for each loop")

    async def _open_session(self, deadline: float) -> Session:
        async with _holding(self._session_lock, deadline, "opening a session"):
            if self._session is None:
                self._session = Session((await self.call(_OPEN_SESSION, kv_pb2.OpenSessionRequest(), deadline)).session)
            return self._session

    async def _retry(self, method: Method[Response], request: Any, attempts: Attempts) -> Response:
        self._check_usable()
        if (size := request.ByteSize()) > _REQUEST_BYTES_MAX:
            message = f"the request has {size} bytes; a value may have 1.5 MiB, and a whole write 2 MiB"
            raise InvalidArgumentError(message, StatusCode.INVALID_ARGUMENT, "TOO_LARGE")
        # A stalled node must leave time for another. Each timeout doubles the limit, in case the cluster is slow.
        first_limit = min(_FIRST_ATTEMPT_SECONDS, (attempts.deadline - time.monotonic()) / 3)
        while True:
            token = "" if method.name == _AUTHENTICATE.name else await self.token(attempts.deadline)
            left = attempts.deadline - time.monotonic()
            if left <= 0:
                if attempts.cause is None:
                    raise UnavailableError(
                        "the timeout passed before the request was sent", StatusCode.DEADLINE_EXCEEDED
                    )
                raise attempts.cause.to_public()
            node = self.router.current
            if attempts.session is not None:
                request.header.first_unanswered = attempts.session.first_unanswered
                request.header.no_forwarding = self.router.wants_redirect
            elif method.name in ("get", "range"):
                needs_leader = request.read in (kv_pb2.READ_MODE_LINEARIZABLE, kv_pb2.READ_MODE_QUORUM)
                request.no_forwarding = needs_leader and self.router.wants_redirect
            seconds = min(left, first_limit * 2 ** min(attempts.timeouts, 10))
            try:
                if "/" not in method.name:
                    reply = await node.pipeline().call(
                        kv_pb2.PipelinedRequest(**{method.name: request}), token, seconds
                    )
                    response: Response = getattr(reply, method.name)
                    return response
                connection, limit = (node.waits, None) if left == math.inf else (node.calls, seconds)
                data = await connection.call(f"/decree.v1.{method.name}", request.SerializeToString(), token, limit)
                return method.response.FromString(data)
            except AttemptError as error:
                # Watches and lock waits would notice a frozen node only when their pings time out.
                if error.is_silence and seconds >= _FROZEN_SECONDS and len(self.router.nodes) > 1:
                    node.waits.cancel_calls()
                await self.recover(error, node, token, attempts)


@contextlib.asynccontextmanager
async def _holding(lock: asyncio.Lock, deadline: float, purpose: str) -> AsyncIterator[None]:
    try:
        async with asyncio.timeout(None if deadline == math.inf else deadline - time.monotonic()):
            await lock.acquire()
    except TimeoutError:
        raise UnavailableError(
            f"{purpose} did not finish within the timeout; see `decree health`", StatusCode.DEADLINE_EXCEEDED
        ) from None
    try:
        yield
    finally:
        lock.release()


GET = Method("get", kv_pb2.GetResponse)
RANGE = Method("range", kv_pb2.RangeResponse)
DELETE = Method("delete", kv_pb2.DeleteResponse)
