"""The client of Decree, a replicated key-value store.

    with decree.Client("127.0.0.1:7001") as db:
        db.put("colour", "blue")

`Client` blocks, and `AsyncClient` has the same methods for asyncio.
"""

from . import op
from ._blocking import Client, Lease, Lock, Range, Watch
from ._client import AsyncClient
from ._errors import (
    AuthError,
    ClosedError,
    CompactedError,
    DecreeError,
    GuardError,
    InvalidArgumentError,
    LeaseLostError,
    LockTimeoutError,
    OutcomeUnknownError,
    UnavailableError,
)
from ._leases import AsyncLease, AsyncLock
from ._ranges import AsyncRange
from ._transactions import TxnResult, compare
from ._values import (
    LINEARIZABLE,
    QUORUM,
    STALE,
    CasResult,
    Event,
    Guard,
    KeyValue,
    PutResult,
    ReadMode,
    at_least,
    bounded,
)
from ._watches import AsyncWatch

__all__ = [
    "LINEARIZABLE",
    "QUORUM",
    "STALE",
    "AsyncClient",
    "AsyncLease",
    "AsyncLock",
    "AsyncRange",
    "AsyncWatch",
    "AuthError",
    "CasResult",
    "Client",
    "ClosedError",
    "CompactedError",
    "DecreeError",
    "Event",
    "Guard",
    "GuardError",
    "InvalidArgumentError",
    "KeyValue",
    "Lease",
    "LeaseLostError",
    "Lock",
    "LockTimeoutError",
    "OutcomeUnknownError",
    "PutResult",
    "Range",
    "ReadMode",
    "TxnResult",
    "UnavailableError",
    "Watch",
    "at_least",
    "bounded",
    "compare",
    "op",
]
