"""Prints the puts per second of an asyncio client with 64 calls in flight. python.sh runs it.

python_puts.py decree|etcd HOST:PORT SECONDS
"""

import asyncio
import importlib
import itertools
import os
import sys
import time

IN_FLIGHT = 64


async def measure(system: str, address: str, seconds: float) -> float:
    host, port = address.split(":")
    library = importlib.import_module("decree" if system == "decree" else "aetcd")
    client = library.AsyncClient(address) if system == "decree" else library.Client(host, int(port))
    numbers = itertools.count()
    value = os.urandom(256)

    async def put_until(end: float) -> int:
        done = 0
        while time.monotonic() < end:
            await client.put(b"bench/%d" % (next(numbers) % 10_000), value)
            done += 1
        return done

    async def rate(duration: float) -> float:
        start = time.monotonic()
        counts = await asyncio.gather(*[put_until(start + duration) for _ in range(IN_FLIGHT)])
        return sum(counts) / (time.monotonic() - start)

    async with client:
        await rate(1)
        return await rate(seconds)


if __name__ == "__main__":
    print(round(asyncio.run(measure(sys.argv[1], sys.argv[2], float(sys.argv[3])))))
