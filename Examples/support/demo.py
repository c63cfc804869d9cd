"""Starts the shop with temporary servers, two workers and the dashboard. Control-C deletes it all."""

import argparse
import os
import secrets
import signal
import subprocess
import sys
from contextlib import ExitStack, suppress
from pathlib import Path

import holdfast_agents as hf
from local_postgres import local_postgres


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=8000, help="the port of the API (default: 8000)")
    parser.add_argument("--dashboard-port", type=int, default=7700, help="the port of the dashboard (default: 7700)")
    options = parser.parse_args()
    holdfast = os.environ.get("HOLDFAST_PROGRAM", "holdfast")
    here = Path(__file__).parent
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt), ExitStack() as parts:

        def start(*command: str) -> subprocess.Popen[bytes]:
            process = parts.enter_context(subprocess.Popen(command, cwd=here))
            parts.callback(process.terminate)
            return process

        for name in ("HOLDFAST_STORE", "HOLDFAST_NODES"):  # They may name production.
            os.environ.pop(name, None)
        database = parts.enter_context(local_postgres())
        cluster = parts.enter_context(hf.LocalCluster(nodes=0))
        os.environ.update(
            cluster.environment,
            HOLDFAST_ARCHIVE=database.replace("+psycopg", ""),
            HOLDFAST_ENCRYPTION_KEYS=secrets.token_hex(32),
            SHOP_DATABASE=database,
            SHOP_BANK=f"{cluster.directory}/bank.sqlite",
        )
        subprocess.run([sys.executable, "tables.py"], cwd=here, check=True)
        for _ in range(2):
            start(sys.executable, "worker.py")
        start(holdfast, "serve", "--port", str(options.dashboard_port))
        sys.exit(start(sys.executable, "-m", "uvicorn", "app:app", "--port", str(options.port)).wait())


if __name__ == "__main__":
    main()
