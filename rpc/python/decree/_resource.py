"""The life cycle of leases, locks and watches."""

from abc import ABC, abstractmethod
from collections.abc import Generator
from typing import Any, Self

from grpc import StatusCode

from ._core import Core
from ._errors import ClosedError


class Resource(ABC):
    """Starts with `await` or `async with`, and ends at the latest when its client closes."""

    def __init__(self, core: Core, active: set["Resource"]) -> None:
        self._core = core
        self._active = active
        self._is_started = False
        self._is_ready = False
        self._was_entered = False

    @abstractmethod
    async def _start(self) -> None: ...

    @abstractmethod
    async def _stop(self) -> None:
        """Frees as much as the cluster allows, also after a failed start, and raises no DecreeError."""

    async def close(self) -> None:
        if self in self._active:
            self._active.remove(self)
            await self._stop()

    def _check_open(self) -> None:
        if self not in self._active:
            raise ClosedError("the client, or this lease, lock or watch, was closed", StatusCode.CANCELLED)

    async def _started(self) -> Self:
        if self._is_started:
            raise RuntimeError("a lease, lock or watch can be used only once; create another with the client")
        self._is_started = True
        self._active.add(self)
        try:
            await self._start()
        except BaseException:
            await self.close()
            raise
        self._is_ready = True
        return self

    def __await__(self) -> Generator[Any, None, Self]:
        return self._started().__await__()

    async def __aenter__(self) -> Self:
        # A second holder of one lock object would not be excluded.
        may_adopt = self._is_ready and not self._was_entered and self in self._active
        self._was_entered = True
        return self if may_adopt else await self._started()

    async def __aexit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        await self.close()
