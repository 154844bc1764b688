"""Leases that renew themselves, and the locks that rest on them."""

import asyncio
import contextlib
import math
import time

from grpc import StatusCode

from ._core import DELETE, GET, Core, Method
from ._errors import (
    DecreeError,
    GuardError,
    LeaseLostError,
    LockTimeoutError,
    OutcomeUnknownError,
    UnavailableError,
)
from ._resource import Resource
from ._values import Guard, checked_seconds, to_bytes
from .v1 import coordination_pb2, kv_pb2

_GRANT = Method("Leases/Grant", coordination_pb2.GrantLeaseResponse)
_RENEW = Method("Leases/Renew", coordination_pb2.RenewLeasesResponse)
_REVOKE = Method("Leases/Revoke", coordination_pb2.RevokeLeaseResponse)
_ACQUIRE = Method("Locks/Acquire", coordination_pb2.AcquireResponse)

# The rest of the TTL gives the holder time to stop before the cluster lets the lease expire.
_TRUSTED_SHARE = 0.8
# Unlike the event loop's clock, this one keeps running while the machine is suspended.
_BOOT_CLOCK = getattr(time, "CLOCK_BOOTTIME", None)


def _now() -> float:
    return time.monotonic() if _BOOT_CLOCK is None else time.clock_gettime(_BOOT_CLOCK)


async def grant(core: Core, ttl: float, deadline: float) -> int:
    request = coordination_pb2.GrantLeaseRequest(ttl_ms=math.ceil(checked_seconds("ttl", ttl) * 1000))
    try:
        return (await core.write(_GRANT, request, deadline)).lease
    except OutcomeUnknownError as error:
        # A lease whose id no client knows has no effect.
        raise UnavailableError("no lease was granted within the timeout; see `decree health`", error.code) from error


class AsyncLease(Resource):
    """A lease that is renewed in the background. Closing it revokes it, which deletes its keys."""

    def __init__(self, core: Core, active: set[Resource], ttl: float) -> None:
        super().__init__(core, active)
        self.ttl = checked_seconds("ttl", ttl)
        self._id = 0
        self._should_revoke = True
        self._trusted_until = -math.inf
        self._renewer: asyncio.Task[None] | None = None

    @property
    def id(self) -> int:
        if not self._id:
            raise RuntimeError("the lease is not granted yet; use `await` or `async with`")
        return self._id

    @property
    def lost(self) -> bool:
        """True once the lease has ended or may be about to expire. A lost lease stays lost."""
        return _now() >= self._trusted_until

    async def wait_lost(self, timeout: float | None = None) -> bool:
        """Waits until the lease is lost. Returns False if the timeout passes first."""
        if self._renewer is not None:
            await asyncio.wait([self._renewer], timeout=timeout)
        return self.lost

    async def _start(self) -> None:
        deadline = self._core.deadline(None)
        sent_at = _now()
        self._id = await grant(self._core, self.ttl, deadline)
        # Retries may have used up the time that the grant proves.
        while _now() - sent_at > self.ttl / 2:
            sent_at = _now()
            if not await self._renew(deadline):
                sent_at = _now()
                self._id = await grant(self._core, self.ttl, deadline)
        self._check_open()
        self._trusted_until = sent_at + _TRUSTED_SHARE * self.ttl
        self._renewer = asyncio.create_task(self._keep_alive(sent_at))

    async def _renew(self, deadline: float) -> bool:
        request = coordination_pb2.RenewLeasesRequest(leases=[self._id])
        return any((await self._core.call(_RENEW, request, deadline)).ttls_ms)

    async def _keep_alive(self, renewed_at: float) -> None:
        try:
            while not self.lost:
                sent_at = _now()
                if sent_at - renewed_at >= self.ttl / 5:
                    with contextlib.suppress(DecreeError):
                        # Short attempts, so that a success proves a recent renewal.
                        seconds = min(self.ttl / 2, self._trusted_until - sent_at)
                        if not await self._renew(time.monotonic() + seconds) or self.lost:
                            return
                        renewed_at = sent_at
                        self._trusted_until = sent_at + _TRUSTED_SHARE * self.ttl
                await asyncio.sleep(min(self.ttl / 20, 0.5))
        finally:
            self._trusted_until = -math.inf

    async def _stop(self) -> None:
        self._trusted_until = -math.inf
        if self._renewer is not None:
            self._renewer.cancel()
        if self._id and self._should_revoke:
            with contextlib.suppress(DecreeError):  # The lease then expires.
                deadline = self._core.deadline(min(self.ttl, self._core.timeout))
                await self._core.call(_REVOKE, coordination_pb2.RevokeLeaseRequest(lease=self._id), deadline)


class AsyncLock(AsyncLease):
    """A lock on a lease of its own. Pass it as `guard` to the writes that need it."""

    def __init__(self, core: Core, active: set[Resource], name: bytes, ttl: float, wait: float | None) -> None:
        super().__init__(core, active, ttl)
        self._name = name
        self._wait = wait and checked_seconds("wait", wait)
        self._guard: Guard | None = None

    @property
    def guard(self) -> Guard:
        if self._guard is None:
            raise RuntimeError("the lock is not acquired yet; use `await` or `async with`")
        return self._guard

    @property
    def token(self) -> int:
        """The fencing token, which is higher than that of every earlier holder."""
        return self.guard.token

    async def release(self) -> None:
        """Releases the lock, or lets it expire if the cluster is unavailable.

        Raises LeaseLostError if another client may have held it in the meantime.
        """
        if self not in self._active:
            return
        key, was_held = to_bytes(self.guard.key), not self.lost
        header = kv_pb2.RequestHeader(guard=kv_pb2.Guard(key=key, create_revision=self.token))
        try:
            await self._core.write(DELETE, kv_pb2.DeleteRequest(header=header, key=key), self._core.deadline(None))
            was_held = True
        except DecreeError as error:
            was_held = was_held and not isinstance(error, GuardError)
            self._should_revoke = not isinstance(error, UnavailableError | OutcomeUnknownError)
        finally:
            await self.close()
        if not was_held:
            raise self._lost_error("before its release")

    async def __aexit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        await (self.release() if error_type is None else self.close())

    async def _renew(self, deadline: float) -> bool:
        is_alive = await super()._renew(deadline)
        if not is_alive or self._guard is None:
            return is_alive
        # An operator can break a lock by deleting its key.
        try:
            record = await self._core.call(GET, kv_pb2.GetRequest(key=to_bytes(self._guard.key)), deadline)
        except DecreeError:
            return True
        return record.kv.create_revision == self._guard.token

    def _lost_error(self, when: str) -> LeaseLostError:
        message = f"the lock {self._name!r} was lost {when}: its lease ended or went unrenewed, or its key was deleted"
        return LeaseLostError(message, StatusCode.ABORTED, "LOCK_LOST")

    async def _start(self) -> None:
        await super()._start()
        assert self._renewer is not None
        request = coordination_pb2.AcquireRequest(name=self._name, lease=self.id, no_wait=self._wait == 0)
        deadline = self._core.deadline(None) if request.no_wait else math.inf
        acquiring = asyncio.create_task(self._core.call(_ACQUIRE, request, deadline))
        try:
            await asyncio.wait(
                [acquiring, self._renewer], timeout=self._wait or None, return_when=asyncio.FIRST_COMPLETED
            )
            response = acquiring.result() if acquiring.done() else None
        finally:
            acquiring.cancel()
        self._check_open()
        if self.lost:
            raise self._lost_error("during the wait")
        if response is None or not response.acquired:
            raise LockTimeoutError(
                f"the lock {self._name!r} was not acquired within {self._wait} s; any key under its name and a slash "
                "counts as a holder",
                StatusCode.DEADLINE_EXCEEDED,
            )
        self._guard = Guard(response.key, response.token)
