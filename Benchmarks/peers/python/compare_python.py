"""Prints what the Python package costs beside its peers. The contestants take turns in each round."""

import argparse
import asyncio
import itertools
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import holdfast_agents as hf
import local_servers
from local_servers import Cluster
from redis import Redis
from rq import Queue

HERE = Path(__file__).parent
BUILD = HERE.parents[2] / ".build"
PROGRAM = os.environ["HOLDFAST_PROGRAM"]
TURNS, JOBS = 50, 500

# Each contestant returns the microseconds of one operation. The first one is the peer.
Contestants = dict[str, Callable[[], float]]


def output(*command: str | Path, **variables: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, env=os.environ | variables).stdout


def versioned(name: str, environment: str) -> str:
    """The name of a peer, with the version that its environment has."""
    code = f"from importlib.metadata import version; print(version({name!r}))"
    return f"{name} {output(BUILD / environment / 'bin/python', '-c', code).strip()}"


def median_gap(times: list[float]) -> float:
    return 1e6 * statistics.median(after - before for before, after in itertools.pairwise(times))


def tools(cluster: Cluster, options: argparse.Namespace) -> Contestants:
    """A whole turn of an agent. The difference from the turn with a Swift function is the cost of calling Python."""

    def swift() -> float:
        report = output(PROGRAM, "bench", "agents", "--json", "--nodes", "5", "--steps", str(TURNS))
        return float(json.loads(report)["step_us"]["p50"])

    def turn(tool: dict[str, Any], turns: int) -> float:
        folder = Path(cluster.directory)
        script = {"turns": [{"calls": [{"tool": "now"}]}] * turns + [{"say": "done"}]}
        (folder / "script.json").write_text(json.dumps(script))
        limits = {"turns": 1000, "tool_calls": 1000}
        agent = {"name": "bench", "model": "scripted:script.json", "limits": limits, "tools": [tool]}
        (folder / "agent.yml").write_text(json.dumps(agent))
        run = os.urandom(8).hex()
        command = (PROGRAM, "agent", "run", folder / "agent.yml", "go", "--run-id", run, "--dir", folder, "--quiet")
        output(*command, HOLDFAST_PYTHON=sys.executable)
        with hf.Client(directory=folder) as client:
            return median_gap([entry["at"] for entry in client.journal(run) if entry["kind"] == "answered"])

    program = {"command": [sys.executable, str(HERE / "trivial.py")], "name": "now", "description": "Tells the time."}
    return {
        "Holdfast, a Swift function": swift,
        "Holdfast, a warm Python tool": lambda: turn({"python": "trivial"}, TURNS),
        "Holdfast, a new Python for each call": lambda: turn(program | {"effect": "idempotent"}, 10),
    }


def jobs(cluster: Cluster, options: argparse.Namespace) -> Contestants:
    """From the first job of a full queue to the last, in one process."""
    plain = cluster.store.partition("?")[0]  # redis-py refuses the options of Holdfast.
    queue = Queue("bench", connection=Redis.from_url(plain), serializer="json")

    def drain(*command: str | Path) -> float:
        enqueued = queue.enqueue_many([Queue.prepare_data("trivial.now") for _ in range(JOBS)])
        output(*command, "--burst", "--quiet", "bench", HOLDFAST_PYTHON=sys.executable)
        first, last = (float(job.return_value(refresh=True) or 0) for job in (enqueued[0], enqueued[-1]))
        return 1e6 * (last - first) / (JOBS - 1)

    rq = (Path(sys.executable).with_name("rq"), "worker", "-u", plain, "-S", "json")
    ours = (PROGRAM, "worker", "--store", cluster.store, "--python", "trivial", "--concurrency", "1")
    return {
        f"{versioned('rq', 'peers-python')}, SimpleWorker": lambda: drain(*rq, "-w", "rq.worker.SimpleWorker"),
        "Holdfast": lambda: drain(*ours),
    }


def locks(cluster: Cluster, options: argparse.Namespace) -> Contestants:
    """One client takes and releases a lock on five nodes."""

    def aioredlock() -> float:
        ports = ",".join(node.rpartition(":")[2].partition("/")[0] for node in cluster.nodes)
        password = urlsplit(cluster.nodes[0]).password or ""
        command = (BUILD / "peers-aio/bin/python", HERE.parent / "aio_redlock.py")
        report = output(*command, "--ports", ports, "--seconds", str(options.seconds), PASSWORD=password)
        return 1e6 / float(json.loads(report)["cycles_per_s"])

    async def ours(blocks: bool) -> float:
        with hf.Client(nodes=cluster.nodes) as client:
            times: list[float] = []
            while len(times) < 2 or times[-1] - times[0] < options.seconds:
                if blocks:
                    with hf.lock("bench", client=client):
                        pass
                else:
                    async with hf.lock("bench", client=client):
                        pass
                times.append(time.perf_counter())
        return 1e6 * (times[-1] - times[0]) / (len(times) - 1)

    return {
        versioned("aioredlock", "peers-aio"): aioredlock,
        "Holdfast, async with": lambda: asyncio.run(ours(False)),
        "Holdfast, with": lambda: asyncio.run(ours(True)),
    }


WORKS = {"tools": tools, "jobs": jobs, "locks": locks}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("works", nargs="*", metavar="WORK", help=f"some of {', '.join(WORKS)}; default: all")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=2, help="of each contestant for locks in each round")
    parser.add_argument("--json", type=Path, help="also write the medians to this file")
    arguments = parser.parse_args()
    if unknown := set(arguments.works) - set(WORKS):
        parser.error(f"there is no work {unknown.pop()}")
    rows: list[dict[str, Any]] = []
    for name in arguments.works or WORKS:
        with local_servers.holdfast(PROGRAM) as cluster:
            contestants = WORKS[name](cluster, arguments)
            rounds = [[measure() for measure in contestants.values()] for _ in range(arguments.rounds)]
        medians = [statistics.median(figures) for figures in zip(*rounds, strict=True)]
        print(f"\n{name:<38}{'us each':>9}{'a second':>10}{'speed':>8}{'us more':>9}")
        for contestant, span in zip(contestants, medians, strict=True):
            figures = f"{span:>9.0f}{1e6 / span:>10.0f}{medians[0] / span:>7.2f}x{span - medians[0]:>9.0f}"
            print(f"{contestant:<38}{figures}", flush=True)
            rows.append({"name": contestant, "work": name, "figures": {"each_us": span, "speed": medians[0] / span}})
    if arguments.json:
        arguments.json.write_text(json.dumps({"python": rows}))


if __name__ == "__main__":
    main()
