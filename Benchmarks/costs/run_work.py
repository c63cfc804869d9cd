"""The work that runs.py counts. Usage: run_work.py WORK REPEATS"""

import sys
from collections.abc import Callable

import holdfast_agents as hf

# The steps come in runs of this size, whose fixed cost adds a few percent to each step.
STEPS: int = 100


def echo(number: int) -> int:
    return number


def plain_steps(run: hf.SyncRun, steps: int) -> None:
    for number in range(steps):
        run.step(echo, number)


def locked_steps(run: hf.SyncRun, steps: int) -> None:
    for number in range(steps):
        run.step(echo, number, lock="order")


plain = hf.workflow(plain_steps)
locked = hf.workflow(locked_steps)
WORK: dict[str, Callable[[int], object]] = {
    "a run": lambda repeats: [plain.run(0) for _ in range(repeats)],
    "a step": lambda repeats: [plain.run(STEPS) for _ in range(repeats // STEPS)],
    "a step under a lock": lambda repeats: [locked.run(STEPS) for _ in range(repeats // STEPS)],
}

if __name__ == "__main__":
    for workflow in (plain, locked):
        workflow.run(3)
    WORK[sys.argv[1]](int(sys.argv[2]))
    # The engine writes its profile when it ends.
    hf.default_client().close()
