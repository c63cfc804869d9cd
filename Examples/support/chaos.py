"""The commands of chaos.yml. `python chaos.py run` runs that scenario with a temporary database and bank."""

import os
import subprocess
import sys
import tempfile
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import holdfast_agents as hf
from local_postgres import local_postgres


def run() -> None:
    """Further arguments go to `holdfast chaos run`. The shop's modules need these variables when they are imported."""
    with local_postgres() as database, tempfile.TemporaryDirectory() as folder:
        os.environ.update(SHOP_DATABASE=database, SHOP_BANK=f"{folder}/bank.sqlite")
        sys.exit(subprocess.call(["holdfast", "chaos", "run", Path(__file__).with_suffix(".yml"), *sys.argv[2:]]))


def work() -> None:
    from worker import SERVED

    hf.serve(*SERVED, concurrency=8, lease=3)


def load() -> None:
    import app

    def visit(name: str) -> None:
        app.place_order(name, name, 500)
        while app.order_status(name, name) == "placed":
            time.sleep(0.2)
        app.dispatch(name, ["lamp"])
        app.deposit(name, "1", 70)

    with ThreadPoolExecutor(4) as customers:
        list(customers.map(visit, [uuid.uuid4().hex for _ in range(100)]))


def migrate() -> None:
    """It keeps the table locked, as the index of a large one would."""
    from tables import engine

    with engine.begin() as connection:
        connection.exec_driver_sql("CREATE INDEX ON orders (status)")
        time.sleep(3)


def check() -> None:
    from money import differences

    if failed := hf.default_client().runs(status="failed"):
        sys.exit(f"these runs have failed: {[one.id for one in failed]}")
    if open_cents := differences():
        sys.exit(f"the bank and the ledger differ: {open_cents}")


if __name__ == "__main__":
    {"run": run, "work": work, "load": load, "migrate": migrate, "check": check}[sys.argv[1]]()
