"""The event loop on which all blocking clients of a process run."""

import asyncio
import gc
import os
import sys
import threading
from collections.abc import Coroutine
from typing import Any, TypeVar

from ._connection import check_not_forked

T = TypeVar("T")


class LoopThread:
    """Thread-safe. The thread starts with the first request."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._pid = 0
        self._collecting_thread = 0
        self._loop_thread = 0
        gc.callbacks.append(self._on_collection)

    def _on_collection(self, phase: str, _: object) -> None:
        self._collecting_thread = threading.get_ident() if phase == "start" else 0

    @property
    def may_block(self) -> bool:
        """False in a finalizer, which can run on a thread that the request itself needs."""
        return threading.get_ident() not in (self._collecting_thread, self._loop_thread) and not sys.is_finalizing()

    def clean_up(self, coroutine: Coroutine[Any, Any, None]) -> None:
        if self.may_block:
            self.run(coroutine)
        else:
            self.run_in_background(coroutine)

    @property
    def is_running(self) -> bool:
        return self._pid == os.getpid()

    def run(self, coroutine: Coroutine[Any, Any, T]) -> T:
        try:
            check_not_forked()
            if not self.may_block:
                raise RuntimeError("a finalizer such as __del__ cannot wait for a request; it may only call close()")
        except RuntimeError:
            coroutine.close()
            raise
        future = asyncio.run_coroutine_threadsafe(coroutine, self._loop or self._start())
        try:
            return future.result()
        finally:
            future.cancel()  # after a KeyboardInterrupt

    def run_in_background(self, coroutine: Coroutine[Any, Any, None]) -> None:
        """Safe in a finalizer, because it takes no lock. Does nothing unless the loop is running."""
        if self._loop is not None and self.is_running:
            asyncio.run_coroutine_threadsafe(coroutine, self._loop)
        else:
            coroutine.close()

    def _start(self) -> asyncio.AbstractEventLoop:
        with self._lock:
            if self._loop is None:
                self._pid = os.getpid()
                self._loop = asyncio.new_event_loop()
                thread = threading.Thread(target=self._loop.run_forever, name="decree", daemon=True)
                thread.start()
                self._loop_thread = thread.ident or 0
            return self._loop
