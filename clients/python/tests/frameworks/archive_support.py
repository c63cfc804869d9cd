"""A store with an archive, and a proxy that holds a process between two of its requests."""

import contextlib
import json
import os
import selectors
import socket
import subprocess
import tempfile
import threading
import uuid

import redis
from support import PATIENCE, holdfast

import holdfast_agents as hf
from holdfast_agents._adapters.conversation import own_thread


class Installation:
    def __init__(self, postgres, store_url):
        self.postgres, self.store_url, self.database = postgres, store_url, f"archive_{uuid.uuid4().hex}"
        with postgres.connect() as connection:
            connection.execute(f"CREATE DATABASE {self.database}")
        self.archive_url = f"postgresql://postgres@/{self.database}?host={postgres.directory}&port=5432"
        self.client = hf.Client(store=store_url, archive=self.archive_url)

    @property
    def redis(self):
        return redis.Redis.from_url(self.store_url, decode_responses=True)

    def move(self):
        return json.loads(holdfast("agent", "archive", "--move", "--older-than", "0s", "--json"))

    def sql(self, statement, *parameters):
        with self.postgres.connect(self.database) as connection:
            cursor = connection.execute(statement, parameters or None)
            return cursor.fetchall() if cursor.description else None

    def stored(self, text=""):
        """The keys of runs, threads and checkpoints whose names have this text."""
        families = ("run", "journal", "stream", "files", "sent", "thread", "map", "map-order", "map-fence")
        with self.redis as store:
            return sorted(key for key in store.keys(f"rq:hf:*{text}*") if key.split(":")[2] in families)

    def rows(self, text):
        """The number of the archive's rows that have this text in a name or in their data."""
        found = self.sql(
            """SELECT (SELECT count(*) FROM holdfast_archive.item WHERE position(%s IN head) > 0)
                + (SELECT count(*) FROM holdfast_archive.chunk WHERE position(%s IN data) > 0)
                + (SELECT count(*) FROM holdfast_archive.run WHERE strpos(run::text, %s) > 0)""",
            text.encode(), text.encode(), text,
        )  # fmt: skip
        return found[0][0]


@contextlib.contextmanager
def installation(postgres, monkeypatch, *options, directory=None):
    with tempfile.TemporaryDirectory(prefix="holdfast-") as temporary:
        directory = directory or temporary
        report = holdfast("cluster", "up", "--json", "--dir", directory, *(options or ("--nodes", "0")))
        outer = hf.default_client()
        try:
            both = Installation(postgres, json.loads(report)["stores"][0])
            monkeypatch.delenv("HOLDFAST_DIR", raising=False)
            monkeypatch.setenv("HOLDFAST_STORE", both.store_url)
            monkeypatch.setenv("HOLDFAST_ARCHIVE", both.archive_url)
            hf.set_default_client(both.client)
            with both.client:
                yield both
        finally:
            hf.set_default_client(outer)
            holdfast("cluster", "down", "--dir", directory)


def command(*words, **variables):
    """Run a command that may fail, and return its exit status and all its output."""
    done = subprocess.run(
        [os.environ["HOLDFAST_PROGRAM"], *words], env=os.environ | variables, capture_output=True, text=True,
        timeout=PATIENCE, check=False,
    )  # fmt: skip
    return done.returncode, done.stdout + done.stderr


effects = []


@hf.workflow
def chat(run, text: str, fails: bool = False) -> list[str]:
    """It leaves all three kinds of items: a run, the reads of its thread, and checkpoints."""
    own_thread(run, "langgraph", run.thread)
    checkpoints = hf.default_client().map(f"langgraph/thread/{run.thread}")
    checkpoints.write(put={text: text}, token=run.token)
    run.perform(hf.Step(str, text).options(effect="pure", reads=f"order/{run.thread}"))
    run.step(effects.append, run.id)
    if fails and run.id not in mended:
        raise ValueError("not yet")
    return [key for key, _ in checkpoints.range()]


mended = set()


class Holder:
    """A proxy in front of the store and the archive. It holds the `place`th request that has one of the `words`."""

    def __init__(self, both, words, place, without=b""):
        self.words, self.left, self.without = words, place, without
        self.is_holding, self.released = threading.Event(), threading.Event()
        self.listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
        ports = [listener.getsockname()[1] for listener in self.listeners]
        self.variables = {
            "HOLDFAST_STORE": f"{both.store_url.rpartition(':')[0]}:{ports[0]}",
            "HOLDFAST_ARCHIVE": f"postgresql://postgres@127.0.0.1:{ports[1]}/{both.database}?sslmode=disable",
        }
        store = (socket.AF_INET, ("127.0.0.1", int(both.store_url.rpartition(":")[2])))
        archive = (socket.AF_UNIX, f"{both.postgres.directory}/.s.PGSQL.5432")
        for listener, target in zip(self.listeners, (store, archive), strict=True):
            threading.Thread(target=self._accept, args=(listener, *target), daemon=True).start()

    @contextlib.contextmanager
    def running(self, *words):
        """Yields the process when it is held, or has ended."""
        environment, program = os.environ | self.variables, os.environ["HOLDFAST_PROGRAM"]
        with subprocess.Popen([program, *words], env=environment, stdout=subprocess.DEVNULL) as process:
            try:
                while not self.is_holding.wait(0.01) and process.poll() is None:
                    pass
                yield process
            finally:
                process.kill()
                self.released.set()
                for listener in self.listeners:
                    listener.shutdown(socket.SHUT_RDWR)
                    listener.close()

    def _accept(self, listener, family, address):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._relay, args=(listener.accept()[0], family, address), daemon=True).start()

    def _relay(self, client, family, address):
        with contextlib.suppress(OSError), client, socket.socket(family) as server:
            server.connect(address)
            with selectors.DefaultSelector() as ready:
                ready.register(client, selectors.EVENT_READ, server)
                ready.register(server, selectors.EVENT_READ, client)
                while True:
                    for key, _ in ready.select():
                        if not (data := key.fileobj.recv(1 << 20)):
                            return
                        key.data.sendall(self._pass(data) if key.fileobj is client else data)

    def _pass(self, request):
        if any(word.encode() in request for word in self.words):
            self.left -= 1
            if self.left == -1:
                self.is_holding.set()
                self.released.wait(PATIENCE)
        # Spaces keep the length of a script from which a protection is removed.
        return request.replace(self.without, b" " * len(self.without)) if self.without else request
