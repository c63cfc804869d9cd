"""Measures the commit lock, which strict writes with FOR UPDATE hold alone. Each run writes a row of its own."""

import argparse
import functools
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import local_servers
from compare_transactions import Account, create_tables, get, hf, postgres, sa

# Whether PostgreSQL is 1 ms away, the runs of the one process, and the reads of each run.
CASES: list[tuple[bool, int, int]] = [(False, 16, 5), (True, 16, 5), (True, 1, 5), (True, 1, 1)]
_IS_HELD: str = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ExclusiveLock' AND granted"


def add_under_lock(session: Any, id: int) -> None:
    session.get_one(Account, id, with_for_update=True).cents += 1


def measure(client: Any, url: str, observer: Any, runs: int, reads: int, seconds: float) -> tuple[float, float]:
    """Return the writes a second, and the share of samples in which the commit lock was held."""
    engine = sa.create_engine(url, pool_size=2 * runs)
    bank = postgres.Database(engine)
    read, write = bank.read(get), bank.write(add_under_lock)
    commits: list[float] = []
    start = time.monotonic() + 2  # The runs first make their reads, and open their connections.
    end = start + seconds

    def code(first: int, run: Any) -> None:
        for id in range(first, first + reads):
            read(id)
        while time.monotonic() < end:
            write(first)
            commits.append(time.monotonic())

    samples: list[int] = []
    with ThreadPoolExecutor(runs) as threads, observer.connect() as connection:
        codes = [functools.partial(code, reads * number) for number in range(runs)]
        futures = [threads.submit(hf.run_sync, "locking", one, client=client) for one in codes]
        time.sleep(start - time.monotonic())
        while time.monotonic() < end:
            samples.append(connection.exec_driver_sql(_IS_HELD).scalar())
            time.sleep(0.007)
        for future in futures:
            future.result()
    engine.dispose()
    return sum(start <= one < end for one in commits) / seconds, statistics.mean(samples)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--seconds", type=float, default=10, help="of each case")
    options = parser.parse_args()
    with ExitStack() as stack:
        cluster = stack.enter_context(local_servers.holdfast(options.holdfast))
        near = stack.enter_context(local_servers.postgresql()).replace("postgresql:", "postgresql+psycopg:")
        [far] = stack.enter_context(local_servers.delayed(options.holdfast, "1ms", [near]))
        client = stack.enter_context(hf.Client(cluster.nodes, cluster.store, program=options.holdfast))
        observer = create_tables(near)
        stack.callback(observer.dispose)
        print("distance  runs  reads  writes a second  lock held  for each write")
        for is_far, runs, reads in CASES:
            rate, share = measure(client, far if is_far else near, observer, runs, reads, options.seconds)
            print(f"{int(is_far):>5} ms{runs:>6}{reads:>7}{rate:>17.0f}{share:>11.0%}{1000 * share / rate:>13.1f} ms")


if __name__ == "__main__":
    main()
