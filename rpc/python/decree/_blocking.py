"""The blocking client. Each method runs its counterpart of AsyncClient on a background thread."""

import atexit
import collections
import functools
import gc
import inspect
import weakref
from collections.abc import Callable, Coroutine, Sequence
from typing import Any, Concatenate, Generic, ParamSpec, Self, TypeVar

from ._client import AsyncClient
from ._leases import AsyncLease, AsyncLock
from ._loop_thread import LoopThread
from ._ranges import AsyncRange
from ._resource import Resource
from ._settings import FilePath
from ._values import Event, Guard, KeyValue
from ._watches import AsyncWatch

P = ParamSpec("P")
T = TypeVar("T")
Inner = TypeVar("Inner")
AnyResource = TypeVar("AnyResource", bound=Resource)
AnyLease = TypeVar("AnyLease", bound=AsyncLease)

_thread = LoopThread()
_clients: set[AsyncClient] = set()  # closed at exit, which releases their locks


@atexit.register
def _close_clients() -> None:
    if _thread.is_running:
        for client in list(_clients):
            _thread.run(client.close())
        # gRPC prints errors if its objects are first freed while the interpreter shuts down.
        _clients.clear()
        gc.collect()


def _blocking(method: Callable[Concatenate[Inner, P], Coroutine[Any, Any, T]]) -> Callable[Concatenate[Any, P], T]:
    @functools.wraps(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return _thread.run(method(self._inner, *args, **kwargs))

    return call


def _wrapping(
    method: Callable[Concatenate[AsyncClient, P], Inner], wrapper: Callable[["Client", Inner], T]
) -> Callable[Concatenate["Client", P], T]:
    @functools.wraps(method)
    def call(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> T:
        return wrapper(self, method(self._inner, *args, **kwargs))

    vars(call)["__signature__"] = inspect.signature(method).replace(return_annotation=wrapper)  # for help()

    return call


class Range:
    """Iterates over the keys in order. `revision` is the revision that is being read."""

    def __init__(self, client: "Client", inner: AsyncRange) -> None:
        self._client = client
        self._inner = inner
        self._records = collections.deque(_thread.run(inner.next_page()))
        self.revision = inner.revision

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> KeyValue:
        if not self._records:
            self._records += _thread.run(self._inner.next_page())
        if not self._records:
            raise StopIteration
        return self._records.popleft()


class _Resource(Generic[AnyResource]):
    def __init__(self, client: "Client", inner: AnyResource) -> None:
        self._client = client
        self._inner = inner
        try:
            _thread.run(inner._started())
        except BaseException:
            # An interrupt may arrive just after the start has succeeded.
            _thread.run_in_background(inner.close())
            raise

    def __enter__(self) -> Self:
        _thread.run(self._inner.__aenter__())
        return self

    def __exit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        _thread.clean_up(self._inner.__aexit__(error_type))

    def close(self) -> None:
        _thread.clean_up(self._inner.close())


class _Leased(_Resource[AnyLease]):
    @property
    def id(self) -> int:
        return self._inner.id

    @property
    def lost(self) -> bool:
        """True once the lease has ended or may be about to expire. A lost lease stays lost."""
        return self._inner.lost

    wait_lost = _blocking(AsyncLease.wait_lost)


class Lease(_Leased[AsyncLease]):
    """A lease that is renewed in the background. Closing it revokes it, which deletes its keys."""


class Lock(_Leased[AsyncLock]):
    """A held lock. Pass it as `guard` to the writes that need it."""

    @property
    def guard(self) -> Guard:
        return self._inner.guard

    @property
    def token(self) -> int:
        """The fencing token, which is higher than that of every earlier holder."""
        return self._inner.token

    release = _blocking(AsyncLock.release)


class Watch(_Resource[AsyncWatch]):
    """Iterates over changes in revision order until it is closed, and waits through outages of any length."""

    def __init__(self, client: "Client", inner: AsyncWatch) -> None:
        super().__init__(client, inner)
        weakref.finalize(self, lambda: _thread.run_in_background(inner.close())).atexit = False

    next = _blocking(AsyncWatch.next)

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Event:
        if (event := self.next()) is None:
            raise StopIteration
        return event


async def _close_if_unused(client: AsyncClient) -> None:
    # A lock must last even if the program keeps no reference to it or its client.
    if not any(isinstance(resource, AsyncLease) for resource in client._active):
        await client.close()
        _clients.discard(client)


class Client:
    """A blocking client, which threads may share. The arguments are those of AsyncClient."""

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
        self._inner = inner = AsyncClient(
            endpoints, timeout=timeout, cacert=cacert, cert=cert, key=key, user=user, password=password
        )
        _clients.add(inner)
        weakref.finalize(self, lambda: _thread.run_in_background(_close_if_unused(inner))).atexit = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Revokes the client's leases, releases its locks, ends its watches and disconnects."""
        _thread.clean_up(self._inner.close())

    get = _blocking(AsyncClient.get)
    put = _blocking(AsyncClient.put)
    cas = _blocking(AsyncClient.cas)
    incr = _blocking(AsyncClient.incr)
    delete = _blocking(AsyncClient.delete)
    delete_range = _blocking(AsyncClient.delete_range)
    count = _blocking(AsyncClient.count)
    txn = _blocking(AsyncClient.txn)
    settle = _blocking(AsyncClient.settle)
    range = _wrapping(AsyncClient.range, Range)
    watch = _wrapping(AsyncClient.watch, Watch)
    lease = _wrapping(AsyncClient.lease, Lease)
    lock = _wrapping(AsyncClient.lock, Lock)
