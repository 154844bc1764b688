"""Seeded random requests of etcd's API, over few keys and leases so that they meet."""

import random

KEYS = [b"\0", b"a", b"a\0", b"a/1", b"a/2", b"ab", b"b", b"b/1", b"\xff", b"\xff\xff"]


class RandomRequests:
    def __init__(self, seed, empty_ranges=True):
        self.empty_ranges = empty_ranges
        self.random = random.Random(seed)
        self.revision = 1

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def some(self, probability, **fields):
        return {name: value for name, value in fields.items() if self.chance(probability)}

    def key(self):
        return b"" if self.chance(0.005) else self.pick(*KEYS)

    def bounds(self, share=0.6):
        bounds = {"key": self.key(), **self.some(share, range_end=self.pick(b"\0", b"\0", b"c", *KEYS))}
        is_empty = b"\0" < bounds.get("range_end", b"") <= bounds["key"]
        return self.bounds(share) if is_empty and not self.empty_ranges else bounds

    def near_revision(self):
        return (
            self.pick(-1, self.revision + 1) if self.chance(0.1) else max(0, self.revision - self.random.randrange(15))
        )

    def lease(self):
        return self.pick(1, 2, 255, 2**63 - 1)

    def range(self, past=True):
        filters = {
            f"{end}_{kind}_revision": self.near_revision() for end in ("min", "max") for kind in ("mod", "create")
        }
        return {
            **self.bounds(),
            **self.some(
                0.4, limit=self.pick(-1, 1, 2, 3, 2**40), sort_order=self.pick(1, 2), sort_target=self.pick(1, 2, 3, 4)
            ),
            **self.some(0.15, serializable=True, keys_only=True, count_only=True),
            **self.some(0.07, **filters),
            **self.some(0.005, sort_order=9),
            **self.some(0.25 if past else 0, revision=max(0, self.near_revision())),
        }

    def put(self):
        request = {
            "key": self.key(),
            **self.some(0.8, value=self.pick(b"x", b"y", b"xy", b"\xff")),
            **self.some(0.3, prev_kv=True),
        }
        return request | self.pick(
            {}, {}, {}, {"lease": self.lease()}, self.some(0.4, ignore_value=True, ignore_lease=True)
        )

    def delete(self):
        return {**self.bounds(0.3), **self.some(0.5, prev_kv=True)}

    def compare(self):
        target = self.random.randrange(5)
        operand = [
            {"version": self.pick(-1, 0, 1, 2)},
            {"create_revision": self.pick(0, self.near_revision())},
            {"mod_revision": self.near_revision()},
            {"value": self.pick(b"", b"x", b"y")},
            {"lease": self.pick(0, -1, self.lease())},
        ][target]
        return {**self.bounds(0.2), "target": target, "result": self.random.randrange(4), **self.some(0.95, **operand)}

    def operation(self, writes, depth):
        if depth < 3 and self.chance(0.12):
            return {"request_txn": self.txn(writes, depth + 1)}
        if not writes or self.chance(0.45):
            return {"request_range": self.range(past=not writes)}
        # etcd overlooks a put within a nested delete, or within one without an end: see `duplicate-keys`.
        delete = self.delete()
        is_checked = (
            depth == 1 and delete.get("range_end", b"\xff" * 3) > delete["key"] and delete.get("range_end") != b"\0"
        )
        return {"request_delete_range": delete} if is_checked and self.chance(0.4) else {"request_put": self.put()}

    def txn(self, writes, depth=1):
        return {
            "compare": [self.compare() for _ in range(self.pick(0, 1, 1, 2))],
            "success": [self.operation(writes, depth) for _ in range(self.random.randrange(4))],
            "failure": [self.operation(writes, depth) for _ in range(self.random.randrange(3))],
        }

    def watch(self):
        options = self.some(0.3, prev_kv=True, filters=[self.pick(0, 1)], watch_id=self.pick(1, 7), fragment=True)
        return {**self.bounds(), **options, "start_revision": min(self.near_revision(), self.revision) or 1}

    def permissions(self):
        """Yields requests that change the role web. etcd does not always replace a grant, so each is revoked first."""
        keys = self.bounds(0.8)
        yield "Auth/RoleRevokePermission", keys | {"role": "web"}
        if self.chance(0.3):
            yield "Auth/RoleGrantPermission", {"name": "web", "perm": keys | {"permType": self.pick(0, 1, 2)}}

    def next(self):
        """Returns a method and the fields of its request."""
        lease = {"ID": self.lease()}
        choices = [
            (20, "KV/Range", self.range),
            (3, "KV/RangeStream", lambda: self.range() | {"sort_target": 0}),
            (25, "KV/Put", self.put),
            (4, "KV/DeleteRange", self.delete),
            (25, "KV/Txn", lambda: self.txn(self.chance(0.7))),
            (1, "KV/Compact", lambda: {"revision": max(2, self.near_revision()), "physical": True}),
            (2, "Watch/Watch", self.watch),
            (3, "Lease/LeaseGrant", lambda: lease | {"TTL": self.pick(3600, 9 * 10**9, 9 * 10**9 + 1)}),
            (1, "Lease/LeaseRevoke", lambda: lease),
            (1, "Lease/LeaseKeepAlive", lambda: lease),
            (2, "Lease/LeaseTimeToLive", lambda: lease | self.some(0.7, keys=True)),
            (1, "Lease/LeaseLeases", dict),
        ]
        _, method, make = self.random.choices(choices, [choice[0] for choice in choices])[0]
        return method, make()
