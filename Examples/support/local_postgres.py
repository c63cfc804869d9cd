"""A temporary PostgreSQL, for the demonstration and the tests."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def local_postgres() -> Iterator[str]:
    """Yields the URL for SQLAlchemy. The server listens only on a socket in its own folder."""
    program = shutil.which("pg_ctl") or max(Path("/usr/lib/postgresql").glob("*/bin/pg_ctl"), default=None)
    if program is None:
        raise SystemExit("PostgreSQL is missing: sudo apt-get install postgresql")
    user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root.
    with tempfile.TemporaryDirectory(prefix="shop-", dir="/tmp") as folder:

        def control(*words: str) -> None:
            subprocess.run([program, "--silent", "--pgdata=data", *words], cwd=folder, user=user, check=True)

        if user:
            shutil.chown(folder, user)
        control("init", "-o", "--no-sync --auth=trust --username=shop --encoding=UTF8 --no-locale")
        control("start", "--log=log", "-o", f"-k {folder} -p 5432 -c listen_addresses=")
        try:
            yield f"postgresql+psycopg://shop@/postgres?host={folder}&port=5432"
        finally:
            control("stop", "--mode=immediate")
