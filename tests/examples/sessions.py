#!/usr/bin/python3
"""A small client of Decree that needs nothing but gRPC, and carries out each write once, whichever nodes die.

    sessions.py COUNT HOST:PORT[,HOST:PORT]...

puts a key, and then counts it up by COUNT gets and swaps. README.md says how to generate the two modules below.
"""

import itertools
import os
import random
import sys
import time
from pathlib import Path

import grpc
from decree.v1 import kv_pb2, kv_pb2_grpc

# For errors that come from gRPC itself, and so have no detail.
TRANSIENT = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED, grpc.StatusCode.CANCELLED,
             grpc.StatusCode.RESOURCE_EXHAUSTED)


def detail_of(error):
    trailer = dict(error.trailing_metadata() or ()).get("decree-error-bin")
    if trailer is None:
        return kv_pb2.ErrorDetail(transient=error.code() in TRANSIENT)
    return kv_pb2.ErrorDetail.FromString(trailer)


def open_channel(endpoint):
    """Uses TLS if DECREE_CACERT is set, like the `decree` command."""
    options = [("grpc.enable_http_proxy", 0), ("grpc.max_reconnect_backoff_ms", 500)]
    files = [os.environ.get(f"DECREE_{name}") for name in ("CACERT", "KEY", "CERT")]
    if not files[0]:
        return grpc.insecure_channel(endpoint, options)
    credentials = grpc.ssl_channel_credentials(*(Path(file).read_bytes() if file else None for file in files))
    return grpc.secure_channel(endpoint, credentials, options)


class Client:
    """For one thread. A session expires after ten minutes without a write; make a new client then."""

    def __init__(self, endpoints, timeout=20):
        self.nodes = itertools.cycle([kv_pb2_grpc.KVStub(open_channel(at)) for at in endpoints])
        self.node = next(self.nodes)  # Any node takes any request.
        self.timeout = timeout
        self.number = 0
        self.session = self._call("OpenSession", kv_pb2.OpenSessionRequest()).session

    def close(self):
        self._call("CloseSession", kv_pb2.CloseSessionRequest(header={"session": self.session}))

    def get(self, key):
        response = self._call("Get", kv_pb2.GetRequest(key=key))
        return response.kv.value if response.found else None

    def put(self, key, value):
        self._call("Put", kv_pb2.PutRequest(header=self._next_header(), key=key, value=value))

    def swap(self, key, expected, value):
        request = kv_pb2.CompareAndSwapRequest(header=self._next_header(), key=key, expected_value=expected, value=value)
        return self._call("CompareAndSwap", request).swapped

    def _next_header(self):
        # All earlier writes have ended, so the cluster may forget their answers.
        self.number += 1
        return kv_pb2.RequestHeader(session=self.session, number=self.number, first_unanswered=self.number)

    def _call(self, method, request):
        """Sends the same request until it is answered. That is safe, because a write keeps its number.

        If this raises an error for a write, the write may have been carried out; `Outcome` in kv.proto tells.
        """
        deadline = time.monotonic() + self.timeout
        for failures in itertools.count():
            try:
                return getattr(self.node, method)(request, timeout=min(2, deadline - time.monotonic()))
            except grpc.RpcError as error:
                detail = detail_of(error)
                pause = detail.retry_after_ms / 1000 + random.uniform(0, min(1, 0.02 * 2**failures))
                if not detail.transient or time.monotonic() + pause >= deadline:
                    raise
                self.node = next(self.nodes)
                time.sleep(pause)


def main():
    if len(sys.argv) < 3 or not sys.argv[1].isdigit():
        sys.exit(__doc__)
    client = Client(",".join(sys.argv[2:]).split(","))
    client.put(b"python/count", b"0")
    for _ in range(int(sys.argv[1])):
        old = client.get(b"python/count")
        new = b"%d" % (int(old) + 1)
        # Without the session, a swap whose answer was lost would be sent again, and refused for its own change.
        if not client.swap(b"python/count", old, new):
            sys.exit("somebody else has changed the key")
        print(new.decode(), flush=True)
    client.close()


if __name__ == "__main__":
    main()
