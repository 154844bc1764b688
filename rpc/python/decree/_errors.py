"""The exceptions, and their conversion from gRPC's errors."""

from typing import Self

import grpc
from grpc import StatusCode

from .v1.kv_pb2 import ErrorDetail, RequestError


class DecreeError(Exception):
    """A request has failed. A write was not executed unless `may_have_happened` is true.

    `reason` is a name from ErrorDetail.Reason without its prefix, such as "OUT_OF_BOUNDS".
    """

    may_have_happened = False

    def __init__(self, message: str, code: StatusCode = StatusCode.UNKNOWN, reason: str = "UNSPECIFIED") -> None:
        super().__init__(message)
        self.code = code
        self.reason = reason


class UnavailableError(DecreeError):
    """No node executed the request within the timeout. Trying again later is safe."""


class OutcomeUnknownError(DecreeError):
    """The write may have been executed, or may still be. The client's `settle` method finds out."""

    may_have_happened = True
    session = 0
    number = 0


class InvalidArgumentError(DecreeError, ValueError):
    """The request is malformed, or exceeds a limit."""


class AuthError(DecreeError):
    """The login has failed, or the user lacks a permission."""


class GuardError(DecreeError):
    """The write's guard does not hold, usually because its lock was lost."""


class CompactedError(DecreeError):
    """The revision is no longer available. Read the keys again, and continue from that revision."""


class LeaseLostError(DecreeError):
    """A lease or lock has expired, was revoked, or could not be renewed in time."""


class LockTimeoutError(DecreeError, TimeoutError):
    """The lock was not acquired within the waiting time."""


class ClosedError(DecreeError):
    """The client is closed."""


_CODES = {code.value[0]: code for code in StatusCode}
_REASON_NAMES = {number: name.removeprefix("REASON_") for name, number in ErrorDetail.Reason.items()}
_CLASSES: dict[str | StatusCode, type[DecreeError]] = {
    "GUARD": GuardError,
    "COMPACTED": CompactedError,
    "LEASE_NOT_FOUND": LeaseLostError,
    "LOCK_LOST": LeaseLostError,
    "WRONG_PASSWORD": AuthError,
    StatusCode.UNAUTHENTICATED: AuthError,
    StatusCode.PERMISSION_DENIED: AuthError,
    StatusCode.INVALID_ARGUMENT: InvalidArgumentError,
}
_PERMANENT_CODES = (StatusCode.UNIMPLEMENTED, StatusCode.UNAUTHENTICATED, StatusCode.PERMISSION_DENIED)


class AttemptError(Exception):
    """The failure of one attempt at one node. Callers of the library never see it."""

    def __init__(self, code: StatusCode, message: str, detail: ErrorDetail) -> None:
        # The node's verdict covers only this attempt.
        super().__init__(message[: len(message) - detail.verdict_bytes])
        self.code = code
        self.detail = detail
        self.is_silence = False  # The attempt timed out without a response.
        self.reason = _REASON_NAMES.get(detail.reason, "UNSPECIFIED")
        self.may_have_run = detail.outcome != ErrorDetail.OUTCOME_NOT_EXECUTED

    @classmethod
    def local(cls, code: StatusCode, message: str, *, was_sent: bool) -> Self:
        """A failure without a response from the node."""
        outcome = ErrorDetail.OUTCOME_UNKNOWN if was_sent else ErrorDetail.OUTCOME_NOT_EXECUTED
        error = cls(code, message, ErrorDetail(outcome=outcome, transient=code not in _PERMANENT_CODES))
        error.is_silence = code == StatusCode.DEADLINE_EXCEEDED
        return error

    @classmethod
    def from_message(cls, error: RequestError) -> Self:
        return cls(_CODES.get(error.code, StatusCode.UNKNOWN), error.message, error.detail)

    @classmethod
    def from_grpc(cls, address: str, error: grpc.aio.AioRpcError) -> Self:
        detail = (error.trailing_metadata() or grpc.aio.Metadata()).get_all("decree-error-bin")
        if detail and isinstance(detail[0], bytes):
            return cls(error.code(), error.details() or "", ErrorDetail.FromString(detail[0]))
        if error.code() == StatusCode.UNIMPLEMENTED:
            message = (
                f"{address} does not serve this request ({error.details()}); check that it is a Decree client port"
            )
            return cls.local(error.code(), message, was_sent=False)
        return cls.local(error.code(), f"no response from {address}: {error.details()}", was_sent=True)

    def to_public(self) -> DecreeError:
        kind = _CLASSES.get(self.reason) or _CLASSES.get(self.code, DecreeError)
        return (UnavailableError if self.detail.transient else kind)(str(self), self.code, self.reason)
