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
    """It listens on a socket in its directory. With a `primary`, it is that one's standby."""

    def __init__(self, directory, primary=None):
        found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb")) or [shutil.which("initdb")]
        assert found[-1], "PostgreSQL is not installed: run `make setup`"
        self.directory, self.programs, self.as_user = directory, Path(found[-1]).resolve().parent, {"cwd": directory}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            os.chown(directory, nobody.pw_uid, nobody.pw_gid)
            self.as_user |= {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
        if primary:
            options = ["-h", primary.directory, "-p", "5432", "-U", "postgres", "-D", "data", "-c", "fast", "-N", "-R"]
            subprocess.run([self.programs / "pg_basebackup", *options], check=True, **self.as_user)
            return
        options = ["--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--no-locale", "data"]
        subprocess.run([self.programs / "initdb", *options], check=True, stdout=subprocess.DEVNULL, **self.as_user)

    def start(self, tcp_port=None):
        options = ["-D", "data", "-k", self.directory, "-c", "fsync=off", "-p", str(tcp_port or 5432)]
        options += ["-c", f"listen_addresses={'127.0.0.1' if tcp_port else ''}"]
        self.process = subprocess.Popen([self.programs / "postgres", *options], **self.as_user)
        eventually(lambda: self._answers(tcp_port or 5432))

    def stop(self):
        """Stop it without a checkpoint, so that it recovers as after a crash."""
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()

    def connect(self, database="postgres", port=5432):
        return psycopg.connect(host=self.directory, port=port, user="postgres", dbname=database, autocommit=True)

    @contextmanager
    def pooled(self):
        """Puts PgBouncer in front, with a connection for each transaction. Gives the port in its socket's name."""
        program = shutil.which("pgbouncer", path=f"{os.environ['PATH']}:/usr/sbin")
        assert program, "PgBouncer is not installed: run `make setup`"
        settings = Path(self.directory) / "pgbouncer.ini"
        settings.write_text(
            f"[databases]\n* = host={self.directory} port=5432 user=postgres\n[pgbouncer]\nlisten_port = 6432\n"
            f"unix_socket_dir = {self.directory}\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 3\n"
            "server_round_robin = 1\n"
        )
        with subprocess.Popen([program, "--quiet", settings], **self.as_user) as process:
            try:
                eventually(lambda: process.poll() is not None or self._answers(6432))
                assert process.poll() is None, "PgBouncer did not start"
                yield 6432
            finally:
                process.terminate()

    def _answers(self, port=5432):
        assert self.process.poll() is None, "PostgreSQL did not start"
        try:
            self.connect(port=port).close()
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
