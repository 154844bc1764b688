#!/usr/bin/python3
"""Paused nodes, held links and slow disks, as a client sees them that never retries."""

import contextlib
import signal
import time
import unittest

import grpc
from etcd_wire import Wire, prefix
from local_cluster import ClusterTest, wait_for
from peer_proxy import PeerProxy

HAS_LEADER = [("hasleader", "true")]


class ThreeNodes(ClusterTest):
    def connect(self):
        self.wires = {node: Wire(self, self.client_address(node)) for node in self.nodes}
        self.first = self.leader()
        self.second, self.third = (node for node in self.nodes if node != self.first)

    def signal(self, number, *nodes):
        for node in nodes:
            self.nodes[node].send_signal(number)

    def hold_and_wait(self):
        """Lease 1 holds the lock, and the returned call of lease 2 waits at a follower."""
        for lease in 1, 2, 3:
            self.wires[self.first].call("Lease/LeaseGrant", ID=lease, TTL=600)
        self.wires[self.first].call("Lock/Lock", name=b"l", lease=1)
        waiter = self.wires[self.second].start("Lock/Lock", name=b"l", lease=2)
        wait_for(lambda: self.wires[self.second].call("KV/Range", **prefix(b"l/")).count == 2)
        return waiter


class Pauses(ThreeNodes):
    def setUp(self):
        super().setUp()
        self.start_cluster()
        self.connect()

    def test_requests_wait_for_a_leader_unless_they_require_one(self):
        wire, strict = self.wires[self.second], Wire(self, self.client_address(self.second))
        strict.metadata = HAS_LEADER
        wire.call("KV/Put", key=b"k")
        self.signal(signal.SIGSTOP, self.first, self.third)
        self.assertEqual(wire.error("KV/Range", key=b"k", serializable=True), "")
        self.await_body(self.second, "/readyz", "no_quorum")
        calls = [wire.start(method, key=b"k") for method in ("KV/Put", "KV/Range", "KV/DeleteRange")]
        self.assertEqual(strict.error("KV/Put", key=b"k"), "etcdserver: no leader")
        self.assertIn("cannot reach a quorum", wire.error("decree.v1.KV/Put", key=b"k"))
        wait_for(lambda: self.metrics(self.second)["decree_requests_in_flight"] == len(calls))
        self.signal(signal.SIGCONT, self.first, self.third)
        self.assertTrue(all(next(call).header.revision for call in calls))

    def test_a_lock_that_was_lost_during_a_pause_is_not_granted(self):
        waiter = self.hold_and_wait()
        self.signal(signal.SIGSTOP, self.second)
        for lease in 1, 2:
            self.wires[self.first].call("Lease/LeaseRevoke", ID=lease)
        self.wires[self.first].call("Lock/Lock", name=b"l", lease=3)
        self.signal(signal.SIGCONT, self.second)
        self.assertRaises(grpc.RpcError, next, waiter)

    def test_open_streams_get_a_grace_period(self):
        waiter, watch = self.hold_and_wait(), self.wires[self.second].watch(HAS_LEADER, key=b"k")
        began = time.monotonic()
        self.signal(signal.SIGSTOP, self.first, self.third)
        wait_for(lambda: waiter.done() or watch.responses.done())
        self.assertGreater(time.monotonic() - began, 3)
        self.assertEqual(watch.responses.details(), "etcdserver: no leader")
        # The key stays in the queue, so the error must not say that nothing was done.
        self.assertIn("previous leader failure", waiter.details())


class LongPauses(ThreeNodes):
    def test_a_lock_call_waits_for_a_leader(self):
        self.start_cluster()
        self.connect()
        wire = self.wires[self.second]
        wire.call("Lease/LeaseGrant", ID=1, TTL=600)
        self.signal(signal.SIGSTOP, self.first, self.third)
        self.await_body(self.second, "/readyz", "no_quorum")
        lock = wire.start("Lock/Lock", name=b"l", lease=1)
        time.sleep(8)  # Longer than the deadlines of the node's own requests.
        self.signal(signal.SIGCONT, self.first, self.third)
        self.assertEqual(next(lock).key, b"l/1")


class HeldLinks(ThreeNodes):
    def start(self, node, *flags):
        super().start(node, f"--listen-peer=127.0.0.1:{self.port + 150 + node}", *flags)

    def test_an_abandoned_lock_call_does_not_evict_its_repetition(self):
        proxies = {node: PeerProxy(self, self.port + 50 + node, self.port + 150 + node) for node in (1, 2, 3)}
        self.start_cluster()
        self.connect()
        leader, follower = self.wires[self.first], self.wires[self.second]
        self.hold_and_wait()
        proxies[self.first].holds_at = b"l/3"
        abandoned = follower.start("Lock/Lock", name=b"l", lease=3)
        wait_for(lambda: not proxies[self.first].passing.is_set())
        repeated = leader.start("Lock/Lock", name=b"l", lease=3)
        time.sleep(0.2)  # Usually enough for the repetition to reach the log first. Either order must work.
        proxies[self.first].passing.set()
        for _ in range(3):
            follower.call("KV/Put", key=b"k")
        abandoned.cancel()
        for lease in 1, 2:
            follower.call("Lease/LeaseRevoke", ID=lease)
        self.assertEqual(next(repeated).key, b"l/3")

    def test_a_leader_reports_the_outcome_of_a_write_after_it_has_stepped_down(self):
        proxies = {node: PeerProxy(self, self.port + 50 + node, self.port + 150 + node) for node in (1, 2, 3)}
        self.start_cluster()
        self.connect()
        self.wires[self.first].call("KV/Put", key=b"k")
        for proxy in proxies.values():
            proxy.passing.clear()
        put = self.wires[self.first].start("KV/Put", key=b"k")
        self.await_body(self.first, "/readyz", "no_quorum")
        for proxy in proxies.values():
            proxy.passing.set()
        self.assertEqual(next(put).header.revision, 3)


class Disks(ThreeNodes):
    def setUp(self):
        super().setUp()
        self.has_slow_disks = True
        self.start_cluster()
        self.connect()

    def test_slow_disks_keep_their_leader_and_elect_the_next(self):
        term = self.wires[self.first].call("KV/Put", key=b"k").header.raft_term
        self.delay_syncs(1, *self.nodes)
        puts = []
        for wire in [*self.wires.values()] * 30:
            puts.append(wire.start("KV/Put", key=b"k"))
            time.sleep(0.1)
        self.assertEqual({next(put).header.raft_term for put in puts}, {term})
        self.stop(self.first, signal.SIGKILL)
        time.sleep(0.5)
        self.assertGreater(self.wires[self.second].call("KV/Put", key=b"k").header.raft_term, term)

    def test_a_leader_with_a_slow_disk_gives_way_and_fails_no_write(self):
        self.delay_syncs(2, self.first)
        puts = []
        for wire in [*self.wires.values()] * 20:
            puts.append(wire.start("KV/Put", key=b"k"))
            time.sleep(0.03)
        self.assertEqual(len({next(put).header.revision for put in puts}), len(puts))
        self.assertIn("reason=disk_stuck", self.log(self.first))

    def test_a_former_leader_with_a_hung_disk_holds_no_write(self):
        self.delay_syncs(300, self.first)
        puts = [self.wires[self.second].start("KV/Put", key=b"k") for _ in range(8)]
        wait_for(lambda: self.get(self.first, "/readyz")[0] == 503)
        for put in puts:
            with contextlib.suppress(grpc.RpcError):
                list(put)
            self.assertGreater(put.time_remaining(), 60)

    def test_a_node_with_a_hung_disk_sends_its_clients_away(self):
        wire = self.wires[self.second]
        waiter, watch = self.hold_and_wait(), wire.watch(key=b"k")
        self.delay_syncs(300, self.second)
        wire.call("KV/Put", key=b"k")
        read = wire.start("KV/Range", key=b"k")
        self.assertEqual({call.code() for call in (waiter, watch.responses, read)}, {grpc.StatusCode.UNAVAILABLE})
        wait_for(lambda: self.get(self.second, "/readyz")[0] == 503)
        self.assertEqual(self.get(self.second, "/livez")[0], 200)
        self.assertEqual(wire.error("KV/Range", key=b"k", serializable=True), "")

    def test_a_lease_outlasts_a_stall_of_all_disks(self):
        wire = self.wires[self.first]
        wire.call("Lease/LeaseGrant", ID=1, TTL=4)
        self.delay_syncs(7, *self.nodes)
        put = wire.start("KV/Put", key=b"k")
        time.sleep(1)
        self.delay_syncs(0, *self.nodes)
        next(put)
        self.assertEqual(wire.call("Lease/LeaseKeepAlive", ID=1).TTL, 4)


if __name__ == "__main__":
    unittest.main()
