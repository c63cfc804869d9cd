"""Prints the speed and the fairness of Holdfast's locks beside those of etcd, ZooKeeper and PostgreSQL.

All servers sync every write. The contestants take turns in each round, and the tables show the medians of the rounds.
"""

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import local_servers
from hand_over_floor import majority_of_servers, measure_floor
from lock_clients import Load, etcd_lock, measure, postgresql_lock, zookeeper_lock

Contestant = Callable[[Load], dict[str, Any]]

MEMBERS: int = 5
PROCESSES: int = 8
HOLD_SECONDS: float = 0.005
FLOOR: str = "floor: one message"
# The key, the title and the format of each column.
FAIRNESS: list[tuple[str, str, Callable[[float], str]]] = [
    ("hand_over_us", "between two holders", lambda us: f"{us / 1000:.2f} ms"),
    ("smallest_share", "smallest share", "{:.2f}".format),
    ("longest_wait_us", "longest wait", lambda us: f"{us / 1000:.0f} ms"),
]
SPEED: list[tuple[str, str, Callable[[float], str]]] = [
    ("p50_us", "acquire, 1 process", lambda us: f"{us / 1000:.2f} ms"),
    ("cycles_per_s", f"cycles/s, {PROCESSES} processes", "{:.0f}".format),
]


def holdfast(program: str, load: Load) -> dict[str, Any]:
    command = [program, "bench", "locks", "--json", "--fsync", "always"]
    command += ["--processes", str(load.processes), "--seconds", str(load.seconds)]
    command += ["--names", "shared", "--hold", str(load.hold)] if load.hold else []
    variables = os.environ | {"HOLDFAST_NODES": "", "HOLDFAST_DIR": ""}
    report: dict[str, Any] = json.loads(subprocess.check_output(command, env=variables))
    return report


def version(text: str) -> str:
    found = re.search(r"\d+(\.\d+)+", text)
    return found[0] if found else "of unknown version"


def start_peers(stack: ExitStack) -> dict[str, Contestant]:
    """Start the servers. Clients connect to the leader, which saves their requests a step."""
    print("starting etcd, ZooKeeper and PostgreSQL", file=sys.stderr)
    zookeeper = stack.enter_context(local_servers.zookeeper(MEMBERS))[0]
    etcd = stack.enter_context(local_servers.etcd(MEMBERS))[0]
    postgresql = stack.enter_context(local_servers.postgresql())
    postgres = f"{local_servers.postgresql_programs()}/postgres"
    versions = [version(subprocess.check_output([name, "--version"], text=True)) for name in ("etcd", postgres)]
    on_zookeeper = partial(measure, zookeeper_lock, f"{local_servers.HOST}:{zookeeper}")
    # Java compiles what runs often.
    on_zookeeper(Load(PROCESSES, seconds=4))
    return {
        f"etcd {versions[0]}": partial(measure, etcd_lock, etcd),
        f"ZooKeeper {version(local_servers.zookeeper_status(zookeeper))}": on_zookeeper,
        f"PostgreSQL {versions[1]}, one server": partial(measure, postgresql_lock, postgresql),
    }


def one_round(contestant: Contestant, seconds: float) -> dict[str, float]:
    # A short contest would give each process so few turns that one more or less decides its share.
    contest = contestant(Load(PROCESSES, 3 * seconds, HOLD_SECONDS))
    return {
        "hand_over_us": contest["hand_over_us"]["p50"],
        "smallest_share": contest["smallest_share"],
        "longest_wait_us": contest["acquire_us"]["max"],
        "p50_us": contestant(Load(1, seconds / 2))["acquire_us"]["p50"],
        "cycles_per_s": contestant(Load(PROCESSES, seconds))["cycles_per_s"],
    }


def show(title: str, columns: list[tuple[str, str, Callable[[float], str]]], rows: list[dict[str, Any]]) -> None:
    print(f"\n{title:<36}" + "".join(f"{head:>24}" for _, head, _ in columns))
    for row in rows:
        print(f"{row['name']:<36}" + "".join(f"{text(row['figures'][key]):>24}" for key, _, text in columns))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--seconds", type=float, default=2, help="the contest for one lock takes three times as long")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--json", type=Path, help="also write the medians to this file")
    arguments = parser.parse_args()
    if not 0.2 <= arguments.seconds <= 600 or arguments.rounds < 1:
        parser.error("--seconds must be 0.2 to 600, and --rounds at least 1")
    with ExitStack() as stack:
        contestants: dict[str, Contestant] = {"Holdfast": partial(holdfast, arguments.holdfast), **start_peers(stack)}
        found: dict[str, list[dict[str, float]]] = {name: [] for name in contestants}
        redis_ports = stack.enter_context(majority_of_servers())
        floors: list[float] = []
        for number in range(arguments.rounds):
            for name, contestant in contestants.items():
                print(f"round {number + 1} of {arguments.rounds}: {name}", file=sys.stderr)
                found[name].append(one_round(contestant, arguments.seconds))
            floors.append(measure_floor(redis_ports, arguments.seconds, HOLD_SECONDS))
    rows = [
        {"name": name, "figures": {key: statistics.median(one[key] for one in rounds) for key in rounds[0]}}
        for name, rounds in found.items()
    ]
    show("a lock for each process", SPEED, rows)
    show(f"{PROCESSES} processes, one lock, {HOLD_SECONDS * 1000:.0f} ms each", FAIRNESS, rows)
    floor = statistics.median(floors)
    print(f"{FLOOR:<36}{floor / 1000:>21.2f} ms")
    if arguments.json:
        rows.append({"name": FLOOR, "figures": {"hand_over_us": floor}})
        arguments.json.write_text(json.dumps({"services": rows}))


if __name__ == "__main__":
    main()
