"""A Redis and a PostgreSQL that a test backs up, restores, copies and fails over.

It follows docs/operate/backup-and-restore.md.
"""

import contextlib
import json
import shutil
import subprocess
import tempfile
import uuid
from pathlib import Path

import redis
from archive_support import command
from postgres_server import PostgresServer
from releases import free_port, output
from support import eventually

import holdfast_agents as hf
from holdfast_agents._adapters.conversation import own_thread


@hf.workflow
def talk(run, text: str) -> list[str]:
    """Like `chat`, without the read, for which a store that has just started would make it wait."""
    own_thread(run, "langgraph", run.thread)
    checkpoints = hf.default_client().map(f"langgraph/thread/{run.thread}")
    checkpoints.write(put={text: text}, token=run.token)
    return [key for key, _ in checkpoints.range()]


class Store:
    """One server with its directory. `snapshot` is a file of `back_up`."""

    def __init__(self, folder, snapshot=None):
        self.folder, self.port, self.process = folder, free_port(), None
        self.url = f"redis://127.0.0.1:{self.port}"
        self.client = redis.Redis(port=self.port, host="127.0.0.1", retry=None)
        self.restore(snapshot)

    def start(self, *options):
        settings = ["--bind", "127.0.0.1", "--port", str(self.port), "--dir", self.directory, "--appendonly", "yes"]
        settings += ["--appendfsync", "always", "--save", "", "--repl-diskless-sync", "no"]
        self.process = subprocess.Popen(["redis-server", *settings, *options], stdout=subprocess.DEVNULL)
        eventually(self._answers)

    def stop(self):
        """The server has written all that it has confirmed, so a kill loses nothing."""
        if self.process:
            self.process.kill()
            self.process.wait()

    def restart(self):
        self.stop()
        self.start()

    def back_up(self):
        file = self.folder / f"{uuid.uuid4().hex}.rdb"
        output("redis-cli", "-u", self.url, "--rdb", file)
        return file

    def restore(self, snapshot):
        self.stop()
        self.directory = Path(tempfile.mkdtemp(dir=self.folder)) / "data"
        self.directory.mkdir()
        if snapshot:
            shutil.copy(snapshot, self.directory / "appendonly.aof")
        self.start()

    def fail_over(self):
        """A replica that has everything takes the address, as behind the endpoint of a managed service."""
        replica = Store(self.folder)
        try:
            replica.client.replicaof("127.0.0.1", self.port)
            eventually(lambda: replica.client.info("replication")["master_link_status"] == "up")
            eventually(lambda: not any(replica.client.info()[f"aof_rewrite_{w}"] for w in ("in_progress", "scheduled")))
            self.client.client_pause(600_000, all=False)
            offset = self.client.info("replication")["master_repl_offset"]
            eventually(lambda: replica.client.info("replication")["slave_repl_offset"] >= offset)
            self.stop()
            replica.client.replicaof("NO", "ONE")
            replica.client.config_set("port", self.port)
        except BaseException:
            replica.stop()
            raise
        self.process, self.directory = replica.process, replica.directory

    def _answers(self):
        assert self.process.poll() is None, "Redis did not start"
        with contextlib.suppress(redis.ConnectionError):
            return self.client.ping()


class Pair:
    def __init__(self, postgres, folder):
        self.postgres, self.folder, self.database = postgres, folder, f"archive_{uuid.uuid4().hex}"
        (folder / "secrets.key").write_text("5a" * 32)  # As in a local cluster.
        self.store, self.copies = Store(folder), []
        self.archive_url = self.new_database(self.database)

    def new_database(self, name):
        with self.postgres.connect() as connection:
            connection.execute(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")
            connection.execute(f"CREATE DATABASE {name}")
        return f"postgresql://postgres@/{name}?host={self.postgres.directory}&port=5432"

    def sql(self, statement):
        with self.postgres.connect(self.database) as connection:
            cursor = connection.execute(statement)
            return cursor.fetchall() if cursor.description else None

    def dump(self, *options):
        file = self.folder / f"{uuid.uuid4().hex}.sql"
        output(self.postgres.programs / "pg_dump", "--schema=holdfast_archive", "-f", file, *options, self.archive_url)
        return file

    def load(self, dump, url=None):
        psql = [self.postgres.programs / "psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1"]
        output(*psql, f"--file={dump}", url or self.archive_url)

    def restore_archive(self, dump):
        self.new_database(self.database)
        self.load(dump)

    def copy(self, snapshot):
        self.copies.append(Store(self.folder, snapshot))
        return self.copies[-1]

    def archive(self, *options, **variables):
        status, text = command("agent", "archive", "--json", *options, **variables)
        assert status == 0, text
        return json.loads(text[text.index("{") :])

    def move(self):
        return self.archive("--move", "--older-than", "0s")

    @contextlib.contextmanager
    def standby(self):
        """Yields a server that follows the archive's."""
        with tempfile.TemporaryDirectory(prefix="holdfast-pg-", dir="/tmp") as directory:
            server = PostgresServer(directory, primary=self.postgres)
            server.start()
            try:
                yield server
            finally:
                server.stop()


@contextlib.contextmanager
def server_pair(postgres, monkeypatch, folder):
    pair, outer = Pair(postgres, folder), hf.default_client()
    try:
        monkeypatch.delenv("HOLDFAST_DIR", raising=False)
        monkeypatch.setenv("HOLDFAST_STORE", pair.store.url)
        monkeypatch.setenv("HOLDFAST_ARCHIVE", pair.archive_url)
        with hf.Client() as pair.client:
            hf.set_default_client(pair.client)
            yield pair
    finally:
        hf.set_default_client(outer)
        for store in (pair.store, *pair.copies):
            store.stop()
