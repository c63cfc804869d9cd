"""Times Holdfast's steps and runs on the servers that the environment names, and prints microseconds as JSON."""

import argparse
import asyncio
import json
from collections.abc import Callable

import holdfast_agents as hf
import run_timing


def plain(run: hf.SyncRun, steps: int) -> None:
    for _ in range(steps):
        run.step(run_timing.step)


def locked(run: hf.SyncRun, steps: int) -> None:
    for _ in range(steps):
        run.step(run_timing.step, lock="bench")


async def concurrent(run: hf.Run, steps: int) -> None:
    for _ in range(steps):
        await run.step(run_timing.async_step)


WORKS: dict[str, Callable[[float], float]] = {
    "step": lambda seconds: run_timing.one_step(hf.workflow(plain).run, seconds),
    "locked": lambda seconds: run_timing.one_step(hf.workflow(locked).run, seconds),
    "run": lambda seconds: run_timing.one_run(hf.workflow(plain).run, seconds),
    "many": lambda seconds: asyncio.run(run_timing.many_runs(hf.workflow(concurrent).run_async, seconds)),
}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=1, help="of each work")
    parser.add_argument("--only", nargs="+", choices=WORKS, default=list(WORKS))
    options = parser.parse_args()
    print(json.dumps({name: WORKS[name](options.seconds) for name in options.only}))
