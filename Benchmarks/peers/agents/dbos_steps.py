"""Steps of a DBOS workflow: a model that answers at once, a tool that does nothing."""

import argparse
import json
import tempfile
import time

from dbos import DBOS, DBOSConfig

from langgraph_steps import summary

answers: list[float] = []


@DBOS.step()
def model(step: int, steps: int) -> str:
    """Answer, with a call or without one."""
    answers.append(time.perf_counter())
    return "call" if step < steps else "done"


@DBOS.step()
def tool() -> None:
    """Do nothing."""


@DBOS.workflow()
def agent(steps: int) -> int:
    """Ask and call until the model is done."""
    step = 0
    while model(step, steps) == "call":
        tool()
        step += 1
    return step


def main() -> None:
    """Run one workflow and print its figures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--steps", type=int, default=100)
    parser.add_argument("--database", help="the URL of PostgreSQL; default: a file of SQLite")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        config: DBOSConfig = {
            "name": "steps",
            "system_database_url": arguments.database or f"sqlite:///{directory}/state.db",
            "log_level": "ERROR",
        }
        DBOS(config=config)
        DBOS.launch()
        agent(arguments.steps)
        DBOS.destroy()
    print(json.dumps(summary(answers)))


if __name__ == "__main__":
    main()
