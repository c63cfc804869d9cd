"""How many strict writes with FOR UPDATE a database commits a second, if 16 runs of one process write different rows."""

import argparse
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import local_servers
from compare_transactions import Account, create_tables, get, hf, postgres, sa

RUNS: int = 16
READS: int = 5
_IS_HELD: str = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ExclusiveLock' AND granted"


def add_under_lock(session: Any, id: int) -> None:
    session.get_one(Account, id, with_for_update=True).cents += 1


def measure(client: Any, url: str, observer: Any, seconds: float) -> tuple[float, float]:
    """Return the writes a second, and the share of samples in which the commit lock was held."""
    engine = sa.create_engine(url, pool_size=2 * RUNS)
    bank = postgres.Database(engine, strict=True)
    read, write = bank.read(get), bank.write(add_under_lock)
    commits: list[float] = []
    start = time.monotonic() + 2  # The runs first make their reads, and open their connections.
    end = start + seconds

    def code(run: Any, first: int) -> None:
        for id in range(first, first + READS):
            read(id)
        while time.monotonic() < end:
            write(first)
            commits.append(time.monotonic())

    samples: list[int] = []
    with ThreadPoolExecutor(RUNS) as threads, observer.connect() as connection:
        runs = [threads.submit(hf.run_sync, "locking", code, READS * number, client=client) for number in range(RUNS)]
        time.sleep(start - time.monotonic())
        while time.monotonic() < end:
            samples.append(connection.exec_driver_sql(_IS_HELD).scalar())
            time.sleep(0.02)
        for run in runs:
            run.result()
    engine.dispose()
    return sum(start <= one < end for one in commits) / seconds, statistics.mean(samples)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--seconds", type=float, default=10, help="of each distance")
    options = parser.parse_args()
    with ExitStack() as stack:
        cluster = stack.enter_context(local_servers.holdfast(options.holdfast))
        near = stack.enter_context(local_servers.postgresql()).replace("postgresql:", "postgresql+psycopg:")
        [far] = stack.enter_context(local_servers.delayed(options.holdfast, "1ms", [near]))
        client = stack.enter_context(hf.Client(cluster.nodes, cluster.store, program=options.holdfast))
        observer = create_tables(near)
        stack.callback(observer.dispose)
        for name, url in {"on this machine": near, "1 ms away": far}.items():
            rate, share = measure(client, url, observer, options.seconds)
            print(f"PostgreSQL {name:<18}{rate:>6.0f} writes a second, and the commit lock is held for {share:.0%}")


if __name__ == "__main__":
    main()
