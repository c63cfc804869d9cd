"""Prints what loads cost at their usual size and at ten times that, beside DBOS. All settings are the defaults."""

import argparse
import sys
from collections.abc import Callable
from importlib.metadata import version
from pathlib import Path

import local_servers
from comparison import milliseconds, report_of, show
from growth_loads import GROWTH, USUAL_SIZES, Costs

HERE: Path = Path(__file__).parent
TITLES: dict[str, str] = {
    "status": "one `status()` beside {} waiting runs",
    "history": "{} turns that pass their history to a step",
    "result": "a run whose step returns {} rows of 100 bytes",
    "branches": "{} branches that read and write",
    "callers": "{} waiting callers",
    "exchanges": "{} exchanges of a LangGraph agent",
}
LOADS_OF_DBOS: set[str] = {"status", "history", "result", "callers"}


def measure_holdfast(program: str, load: str) -> list[Costs]:
    with local_servers.holdfast(program) as cluster:
        nodes = ",".join(cluster.nodes)
        servers = {"HOLDFAST_PROGRAM": program, "HOLDFAST_STORE": cluster.store, "HOLDFAST_NODES": nodes}
        costs: list[Costs] = report_of(sys.executable, HERE / "holdfast_growth.py", load, **servers)
    return costs


def measure_dbos(load: str) -> list[Costs]:
    if load not in LOADS_OF_DBOS:
        return [{}, {}]
    with local_servers.postgresql() as database:
        costs: list[Costs] = report_of(sys.executable, HERE / "dbos_growth.py", load, database)
    return costs


def writer(cost: str) -> Callable[[float], str]:
    if "time" in cost:
        return lambda seconds: milliseconds(1e6 * seconds)
    if "bytes" in cost:
        return lambda size: f"{size / 1000:,.1f} KB"
    return lambda count: f"{count:,.0f}"


def cells(cost: str, usual: Costs, large: Costs) -> list[str]:
    if cost not in usual:
        return ["–"] * 3
    ratio = f"{large[cost] / usual[cost]:.1f}" if usual[cost] else "–"
    return [*map(writer(cost), (usual[cost], large[cost])), ratio]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--only", nargs="+", choices=TITLES, default=list(TITLES))
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    options = parser.parse_args()
    larger = [f"× {GROWTH}", "ratio"]
    table: list[list[str]] = [["work", "cost", "Holdfast", *larger, f"DBOS {version('dbos')}", *larger]]
    for load in options.only:
        print(f"measuring {load}", file=sys.stderr)
        ours, theirs = measure_holdfast(options.holdfast, load), measure_dbos(load)
        title = TITLES[load].format(f"{USUAL_SIZES[load]:,}")
        table += [[title, cost, *cells(cost, *ours), *cells(cost, *theirs)] for cost in ours[0]]
    show(table, options.json)


if __name__ == "__main__":
    main()
