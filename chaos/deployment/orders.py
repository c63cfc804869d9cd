"""Orders with a child, whose workers change between two releases. No order may fail or be undone."""

import os
import random
import signal
import subprocess
import sys
import time
import uuid

import holdfast_agents as hf

IS_NEW: bool = os.environ.get("RELEASE") == "new"
# Each release is wanted for so many seconds. The last one stays.
RELEASES: tuple[str, ...] = ("old", "new", "old", "new")
SECONDS: float = 4.5


@hf.tool(effect="idempotent")
def act(order: str, what: str) -> None:
    print(order, what)


@hf.tool(effect="idempotent")
def take_back(order: str, what: str) -> None:
    print(order, "undo", what)


@hf.workflow
def payment(run: hf.SyncRun, order: str) -> None:
    if IS_NEW and run.patched("check fraud"):
        act(order, "check fraud")
    run.step(act, order, "charge", undo=take_back)
    run.sleep(2)
    act(order, "book")


@hf.workflow
def buy(run: hf.SyncRun, order: str) -> None:
    run.step(act, order, "reserve", undo=take_back)
    if IS_NEW and run.patched("check stock"):
        act(order, "check stock")
    run.child(payment, order)
    run.sleep(2)
    act(order, "ship")


def setup() -> None:
    hf.run_sync("start", lambda run: time.time(), id="start")


def supervise() -> None:
    """Restarts one worker whenever its release changes. Each supervisor lags differently, so the releases overlap."""
    start: float = hf.default_client().handle("start").result() + random.uniform(0, 2)

    def wanted() -> str:
        return RELEASES[min(max(0, int((time.time() - start) / SECONDS)), len(RELEASES) - 1)]

    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    while True:
        release: str = wanted()
        with subprocess.Popen([sys.executable, __file__, "work"], env=os.environ | {"RELEASE": release}) as worker:
            try:
                while wanted() == release and worker.poll() is None:
                    time.sleep(0.1)
            finally:
                worker.terminate()


def work() -> None:
    hf.serve(buy, payment, lease=3)


def load() -> None:
    while True:
        order: str = f"order-{uuid.uuid4().hex[:12]}"
        buy.start(order, id=order)
        time.sleep(0.2)


def check() -> None:
    client: hf.Client = hf.default_client()
    runs: hf.RunPage = client.runs(name=["buy", "payment"], limit=1000)
    passed_on: int = 0
    for run in runs:
        # A run that has undone a step never completes.
        if run.status != "completed":
            sys.exit(f"the run {run.id} is {run.status}: {run.reason}")
        passed_on += any(entry["data"].get("outage") for entry in client.journal(run.id))
    print(f"{len(runs)} runs have completed, and {passed_on} of them have met code that did not fit")


if __name__ == "__main__":
    {"setup": setup, "supervise": supervise, "work": work, "load": load, "check": check}[sys.argv[1]]()
