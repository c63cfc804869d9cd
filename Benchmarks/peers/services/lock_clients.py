"""The locks of other services, each taken in the usual way, and processes that compete for them."""

import json
import multiprocessing
import statistics
import time
import zlib
from base64 import b64encode
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import AbstractContextManager, closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection
from itertools import pairwise
from multiprocessing.synchronize import Barrier
from typing import Any, NamedTuple

import psycopg
from kazoo.client import KazooClient

# Two functions: one waits for the lock, the other releases it.
Lock = tuple[Callable[[], object], Callable[[], object]]
# Takes a server's address and the name of the lock.
Connect = Callable[[str, str], AbstractContextManager[Lock]]


@contextmanager
def etcd_lock(url: str, name: str) -> Iterator[Lock]:
    """The lock service of etcd, with one lease for all turns, over HTTP and JSON."""
    with closing(HTTPConnection(url.removeprefix("http://"), timeout=60)) as connection:

        def call(path: str, body: dict[str, Any]) -> Any:
            connection.request("POST", f"/v3/{path}", json.dumps(body).encode())
            response = connection.getresponse()
            if response.status != 200:
                raise RuntimeError(f"etcd refused {path}: {response.read()!r}")
            return json.load(response)

        request = {"name": b64encode(name.encode()).decode(), "lease": call("lease/grant", {"TTL": 7200})["ID"]}
        keys: list[str] = []
        yield lambda: keys.append(call("lock/lock", request)["key"]), lambda: call("lock/unlock", {"key": keys.pop()})


@contextmanager
def zookeeper_lock(address: str, name: str) -> Iterator[Lock]:
    """The recipe of kazoo: each waiter creates a numbered node, and watches the one before it."""
    with closing(KazooClient(address)) as client:
        client.start()
        try:
            lock = client.Lock(f"/{name}")
            yield lock.acquire, lock.release
        finally:
            client.stop()


@contextmanager
def postgresql_lock(url: str, name: str) -> Iterator[Lock]:
    """An advisory lock of a session. It lives in the memory of one server, and has neither a lease nor a token."""
    key = [zlib.crc32(name.encode())]
    with psycopg.connect(url, autocommit=True) as connection:
        yield (
            lambda: connection.execute("SELECT pg_advisory_lock(%s)", key),
            lambda: connection.execute("SELECT pg_advisory_unlock(%s)", key),
        )


@dataclass(frozen=True)
class Load:
    processes: int
    seconds: float
    # The seconds for which each holder keeps the one lock of all; None if each process has a lock of its own.
    hold: float | None = None


class Turn(NamedTuple):
    began: float
    released: float
    requested: float
    client: int


ready: Barrier


def set_barrier(barrier: Barrier) -> None:
    global ready
    ready = barrier


def take_turns(connect: Connect, address: str, load: Load, client: int) -> list[Turn]:
    turns: list[Turn] = []
    with connect(address, "bench-shared" if load.hold else f"bench-{client}") as (acquire, release):
        acquire()
        release()
        ready.wait(60)
        end = time.monotonic() + load.seconds
        while (requested := time.monotonic()) < end:
            acquire()
            began = time.monotonic()
            if load.hold:
                time.sleep(load.hold)
            turns.append(Turn(began, time.monotonic(), requested, client))
            release()
    return turns


def measure(connect: Connect, address: str, load: Load) -> dict[str, Any]:
    """Run the load, and return its figures with the keys and meanings of `holdfast bench locks --json`."""
    context = multiprocessing.get_context("fork")
    with ProcessPoolExecutor(load.processes, context, set_barrier, (context.Barrier(load.processes),)) as pool:
        futures = [pool.submit(take_turns, connect, address, load, client) for client in range(load.processes)]
        clients = [future.result() for future in futures]
    turns = sorted(turn for client in clients for turn in client)
    waits = [1e6 * (turn.began - turn.requested) for turn in turns]
    report: dict[str, Any] = {
        "cycles_per_s": len(turns) / (turns[-1].released - min(turn.requested for turn in turns)),
        "acquire_us": {"p50": statistics.median(waits), "max": max(waits)},
        "smallest_share": min(map(len, clients)) / max(map(len, clients)),
    }
    if load.hold:
        gaps = [1e6 * (later.began - one.released) for one, later in pairwise(turns) if one.client != later.client]
        report["hand_over_us"] = {"p50": statistics.median(gaps)}
    return report
