"""Chooses the node for each attempt: the leader if the client can reach it, and otherwise a node that forwards.

Only the given endpoints are contacted, because an address that a node advertises may mean another host here.
"""

import math
import time

import grpc

from ._connection import Connection
from ._pipeline import Pipeline

# How long a failed node is avoided, and requests are forwarded instead of redirected.
_AVOID_SECONDS = 10


class Node:
    def __init__(self, address: str, credentials: grpc.ChannelCredentials | None) -> None:
        self.address = address
        self.calls = Connection(address, credentials)
        # Watches and lock waiters could use up a connection's streams, and so block the renewal of leases.
        self.waits = Connection(address, credentials)
        self.failed_at = -math.inf
        self._pipeline: Pipeline | None = None

    def pipeline(self) -> Pipeline:
        if self._pipeline is None or not self._pipeline.is_open:
            self._pipeline = Pipeline(self.calls)
        return self._pipeline

    async def close(self) -> None:
        await self.calls.close()
        await self.waits.close()
        if self._pipeline is not None:
            await self._pipeline.close()


class Router:
    def __init__(self, nodes: list[Node]) -> None:
        self.nodes = nodes
        self.current = nodes[0]
        self._forward_until = math.inf if len(nodes) == 1 else -math.inf

    @property
    def wants_redirect(self) -> bool:
        return time.monotonic() >= self._forward_until

    def on_failure(self, node: Node) -> None:
        node.failed_at = time.monotonic()
        if node is self.current:
            self.current = min(self.nodes, key=lambda other: other.failed_at)

    def on_redirect(self, leader_address: str, followers: list[Node]) -> None:
        """`followers` are the nodes that have redirected this request."""
        now = time.monotonic()
        for node in [node for node in self.nodes if node.address == leader_address] or self.nodes:
            if node not in followers and now - node.failed_at > _AVOID_SECONDS:
                self.current = node
                return
        self._forward_until = now + _AVOID_SECONDS
