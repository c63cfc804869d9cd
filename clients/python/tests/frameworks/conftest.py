import os
import pwd
import shutil
import signal
import subprocess
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

import pytest

# No framework may send traces or look for updates.
os.environ.update(OPENAI_AGENTS_DISABLE_TRACING="1", LANGSMITH_TRACING="false", PYDANTIC_AI_NO_BANNER="1")
os.environ.update(OPENAI_BASE_URL="http://127.0.0.1:1/v1", OPENAI_API_KEY="none", NO_PROXY="127.0.0.1")


@pytest.fixture
def scripted(monkeypatch):
    """Starts scripted models, at which clients of OpenAI's API then point."""
    from holdfast_agents.testing import ScriptedModel

    with ExitStack() as models:

        def start(script, **options):
            model = models.enter_context(ScriptedModel(script, **options))
            for variable, value in model.environment.items():
                monkeypatch.setenv(variable, value)
            return model

        yield start


@pytest.fixture(scope="session")
def postgresql():
    """The directory of the socket of a server of our own, with the schema holdfast."""
    import psycopg

    from holdfast_agents import postgres

    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb")) or [shutil.which("initdb")]
    assert found[-1], "PostgreSQL is not installed: run `make setup`"
    programs = Path(found[-1]).resolve().parent
    with tempfile.TemporaryDirectory(prefix="holdfast-pg-", dir="/tmp") as directory:
        as_user = {"cwd": directory}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            os.chown(directory, nobody.pw_uid, nobody.pw_gid)
            as_user |= {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
        options = ["--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--no-locale"]
        subprocess.run([programs / "initdb", *options, "data"], check=True, stdout=subprocess.DEVNULL, **as_user)
        options = ["-D", "data", "-k", directory, "-c", "listen_addresses=", "-c", "fsync=off", "-p", "5432"]
        with subprocess.Popen([programs / "postgres", *options], **as_user) as server:
            try:
                while subprocess.run([programs / "pg_isready", "-q", "-h", directory, "-p", "5432"]).returncode:
                    assert server.poll() is None, "PostgreSQL did not start"
                    time.sleep(0.05)
                with psycopg.connect(host=directory, port=5432, user="postgres") as connection:
                    postgres.install(connection)
                yield directory
            finally:
                server.send_signal(signal.SIGINT)
