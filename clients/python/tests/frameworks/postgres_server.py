"""A PostgreSQL server of the tests' own."""

import os
import pwd
import shutil
import signal
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

import psycopg
from support import eventually


class PostgresServer:
    """It listens on a socket in its directory."""

    def __init__(self, directory):
        found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb")) or [shutil.which("initdb")]
        assert found[-1], "PostgreSQL is not installed: run `make setup`"
        self.directory, self.programs, self.as_user = directory, Path(found[-1]).resolve().parent, {"cwd": directory}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            os.chown(directory, nobody.pw_uid, nobody.pw_gid)
            self.as_user |= {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
        options = ["--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--no-locale", "data"]
        subprocess.run([self.programs / "initdb", *options], check=True, stdout=subprocess.DEVNULL, **self.as_user)

    def start(self):
        options = ["-D", "data", "-k", self.directory, "-c", "listen_addresses=", "-c", "fsync=off", "-p", "5432"]
        self.process = subprocess.Popen([self.programs / "postgres", *options], **self.as_user)
        eventually(self._answers)

    def stop(self):
        """Stop it without a checkpoint, so that it recovers as after a crash."""
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()

    def connect(self, database="postgres"):
        return psycopg.connect(host=self.directory, port=5432, user="postgres", dbname=database, autocommit=True)

    def _answers(self):
        assert self.process.poll() is None, "PostgreSQL did not start"
        try:
            self.connect().close()
        except psycopg.OperationalError:
            return False
        return True


@contextmanager
def running_postgres():
    with tempfile.TemporaryDirectory(prefix="holdfast-pg-", dir="/tmp") as directory:
        server = PostgresServer(directory)
        server.start()
        try:
            yield server
        finally:
            server.stop()
