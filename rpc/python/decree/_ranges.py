"""Reads a range page by page, at one revision."""

import collections
from collections.abc import Generator
from typing import Any, Self

from ._core import RANGE, Core
from ._values import KeyValue, to_record
from .v1 import kv_pb2

_PAGE_KEYS_MAX = 10_000


class AsyncRange:
    """Iterates over the keys in order. The timeout applies to each page."""

    def __init__(self, core: Core, request: kv_pb2.RangeRequest, limit: int | None, timeout: float | None) -> None:
        if limit is not None and limit < 0:
            raise ValueError(f"limit must be 0 or more, not {limit}")
        self._core = core
        self._request = request
        self._left = limit
        self._timeout = timeout
        self._has_more = True
        self._records: collections.deque[KeyValue] = collections.deque()

    @property
    def revision(self) -> int:
        """The revision that is being read. A watch from the next one continues without a gap."""
        if self._has_more and not self._request.revision:
            raise RuntimeError("the revision is not known before the first page; await the range first")
        return self._request.revision

    async def next_page(self) -> list[KeyValue]:
        """Returns the next keys, or an empty list after the last."""
        await self._fill()
        page = list(self._records)
        self._records.clear()
        return page

    def __await__(self) -> Generator[Any, None, Self]:
        yield from self._fill().__await__()
        return self

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> KeyValue:
        await self._fill()
        if not self._records:
            raise StopAsyncIteration
        return self._records.popleft()

    async def _fill(self) -> None:
        while self._has_more and not self._records:
            if self._left is not None:
                self._request.limit = max(1, min(self._left, _PAGE_KEYS_MAX))
            page = await self._core.call(RANGE, self._request, self._core.deadline(self._timeout))
            self._records += map(to_record, page.kvs[: self._left])
            if self._left is not None:
                self._left -= len(self._records)
            self._has_more = bool(page.next) and self._left != 0
            self._request.revision = page.revision
            if self._request.reverse:
                self._request.end = page.next
            else:
                self._request.first = page.next
