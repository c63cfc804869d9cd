"""Times the steps and runs of DBOS, and prints microseconds as JSON."""

import argparse
import asyncio
import json
import tempfile

import run_timing
from dbos import DBOS

step = DBOS.step()(run_timing.step)
async_step = DBOS.step()(run_timing.async_step)


def plain(steps: int) -> None:
    for _ in range(steps):
        step()


async def concurrent(steps: int) -> None:
    for _ in range(steps):
        await async_step()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=1, help="of each work")
    parser.add_argument("--database", help="the URL of PostgreSQL; default: a file of SQLite")
    options = parser.parse_args()
    run, run_async = DBOS.workflow()(plain), DBOS.workflow()(concurrent)
    with tempfile.TemporaryDirectory() as folder:
        database = options.database or f"sqlite:///{folder}/state.db"
        DBOS(config={"name": "runs", "system_database_url": database, "log_level": "ERROR"})
        DBOS.launch()
        figures: dict[str, float] = {
            "step": run_timing.one_step(run, options.seconds),
            "run": run_timing.one_run(run, options.seconds),
            "many": asyncio.run(run_timing.many_runs(run_async, options.seconds)),
        }
        DBOS.destroy()
    # DBOS has no locks, so its plain step is compared with the locked one too.
    print(json.dumps(figures | {"locked": figures["step"]}))


if __name__ == "__main__":
    main()
