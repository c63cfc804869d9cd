"""The Python examples of the README. `make test-install` also runs them, and the commands, from the wheel."""

import os
import re
import subprocess
import sys
from pathlib import Path

from postgres_server import PostgresServer

ROOT: Path = Path(__file__).parents[4]
CLERKS, RACE = re.findall(r"```python\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)


def test_two_agents_refund_an_order_once(cluster: object, postgres_server: PostgresServer) -> None:
    with postgres_server.connect() as connection:
        connection.execute("CREATE DATABASE readme")
    url = f"postgresql://postgres@/readme?host={postgres_server.directory}&port=5432"
    printed = subprocess.check_output([sys.executable, "-c", CLERKS], env=os.environ | {"DATABASE_URL": url}, text=True)
    assert printed == "the order has changed\nrefunds: 1\n"


def test_the_race_is_the_one_that_the_guide_tests() -> None:
    assert RACE in (ROOT / "docs/verify/application-races.md").read_text()
