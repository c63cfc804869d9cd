"""Prints what steps and whole runs cost from Python, beside DBOS. All servers and clients keep their defaults."""

import argparse
import sys
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from importlib.metadata import version
from pathlib import Path

import local_servers
from comparison import Figures, medians, milliseconds, report_of, show
from run_timing import AT_ONCE

HERE: Path = Path(__file__).parent
WORKS: dict[str, str] = {
    "step": "a step with an effect",
    "locked": "the same under a lock (DBOS takes none)",
    "run": "a whole run of three steps",
    "many": f"runs a second, {AT_ONCE} at once",
}


def contestants(options: argparse.Namespace, stack: ExitStack) -> dict[str, Callable[[], Figures]]:
    """Each turn is a new process, so that an idle contestant takes no processor time from the others."""
    shape: tuple[str, ...] = ("--nodes", "0") if options.one_server else ()
    cluster = stack.enter_context(local_servers.holdfast(options.holdfast, *shape))
    urls: list[str] = [stack.enter_context(local_servers.postgresql()), cluster.store, *cluster.nodes]
    if options.delay:
        urls = stack.enter_context(local_servers.delayed(options.holdfast, options.delay, urls))
    database, store, *nodes = urls
    servers = {"HOLDFAST_PROGRAM": options.holdfast, "HOLDFAST_STORE": store, "HOLDFAST_NODES": ",".join(nodes)}
    ours = partial(report_of, sys.executable, HERE / "holdfast_runs.py", "--seconds", options.seconds, **servers)
    dbos = partial(report_of, sys.executable, HERE / "dbos_runs.py", "--seconds", options.seconds)
    name = f"DBOS {version('dbos')}"
    # SQLite is a file, so no network can stand before it.
    local = {} if options.delay else {f"{name}, SQLite": dbos}
    return {"Holdfast": ours, **local, f"{name}, PostgreSQL": partial(dbos, "--database", database)}


def cell(work: str, microseconds: float) -> str:
    return f"{1e6 / microseconds:,.0f}" if work == "many" else str(milliseconds(microseconds))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--seconds", type=float, default=2, help="of each work of each contestant in each round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--delay", help="add this time to each round trip to a server, for example 1ms")
    parser.add_argument("--one-server", action="store_true", help="use one Redis that syncs every write, as DBOS does")
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    options = parser.parse_args()
    if not 0.1 <= options.seconds <= 600:
        parser.error("--seconds must be 0.1 to 600")
    with ExitStack() as stack:
        peers = medians(contestants(options, stack), options.rounds)
    ours = peers.pop("Holdfast")
    table: list[list[str]] = [["work", "Holdfast", *peers]]
    for work, title in WORKS.items():
        others = [f"{cell(work, peer[work])} ({ours[work] / peer[work]:.2f})" for peer in peers.values()]
        table.append([title, cell(work, ours[work]), *others])
    print("A number in brackets is Holdfast's time divided by that of DBOS.")
    show(table, options.json)


if __name__ == "__main__":
    main()
