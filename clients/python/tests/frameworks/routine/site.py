"""The servers, releases and workers of the support shop."""

import builtins
import faulthandler
import multiprocessing
import os
import secrets
import shutil
import signal
import sys
import tempfile
import threading
import time
from contextlib import ExitStack, suppress
from pathlib import Path

from postgres_server import PostgresServer
from server_pair import Store
from support import PATIENCE, eventually, holdfast

import holdfast_agents as hf
from holdfast_agents.replay import check_replay

from . import mutants

EXAMPLE = Path(__file__).parents[5] / "Examples/support"
SLOTS = 8
CHANGES = {
    "parameter": [
        ("orders.py", "parcels: list[str])", "parcels: list[str], express: bool = False)"),
        ("orders.py", "SyncRun, order: str, cents: int)", "SyncRun, order: str, cents: int, gift: bool = False)"),
        ("app.py", "cents, id=f\"order-", "cents, gift=True, id=f\"order-"),
        ("money.py", "order: str, cents: int)", "order: str, cents: int, urgent: bool = False)"),
        ("agent.py", "found.cents, id=", "found.cents, urgent=True, id="),
    ],
    "field": [("money.py", "class Balance:\n    cents: int", "class Balance:\n    cents: int\n    bonus: int = 0")],
    "tool": [
        ("agent.py", "agent = Agent(", "def opening_hours() -> str:\n    return 'always'\n\n\nagent = Agent("),
        ("agent.py", "tools=[", "tools=[opening_hours, "),
    ],
    "prompt": [("agent.py", "You help the", "Be brief. You help the")],
}
# Each release of the workers uses one of these columns.
COLUMNS = {
    name: [("tables.py", "    customer: Mapped[str]\n", f"    customer: Mapped[str]\n    {name}: Mapped[str | None]\n")]
    for name in ("note", "remark")
}
# Importing the libraries takes longer than a seed, so workers are forked from a process that has them.
PROCESSES = multiprocessing.get_context("forkserver")
PROCESSES.set_forkserver_preload(
    [__name__, "holdfast_agents.pydantic_ai", "pydantic_ai.models.function", "sqlalchemy.orm"]
    + ["sqlalchemy.dialects.postgresql", "fastapi"]
)


def served_by(release):
    mutants.apply()
    sys.path.insert(0, str(release))
    from worker import SERVED

    return SERVED


@hf.workflow
def report(run, kind: str):
    """Another team's workflow on the same workers, which hangs or kills them."""

    def render():
        if kind == "hanging":
            threading.Event().wait()
        time.sleep(0.7)  # The other runs must get onto this worker first.
        os.killpg(0, signal.SIGKILL)

    run.step(render, effect="pure", attempts=1, timeout=60 if kind == "deadly" else 0.2)


def work(release, started, health_port):
    os.setsid()
    faulthandler.register(signal.SIGUSR1, chain=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    served = served_by(release)
    _let_bank_wait(release.parent)
    _let_orders_raise(release.parent)
    options = {"concurrency": SLOTS, "lease": 2, "keep_in_memory": 0, "metrics_port": health_port}
    with suppress(KeyboardInterrupt), hf.serving(*served, report, **options):
        started.send(True)
        # Another thread may get the signal, and Python handles it only when the main thread wakes up.
        while multiprocessing.parent_process().is_alive():
            time.sleep(0.1)


def _let_bank_wait(folder):
    """A payout is too short to meet an act by chance, so the bank takes its time with the one that `slow` names."""
    import bank

    transfer = bank.transfer

    def transfer_slowly(reference, cents):
        while (folder / "slow").read_text() == reference:
            time.sleep(0.05)
        if (folder / "slow").read_text() == "all":
            time.sleep(2)
        transfer(reference, cents)

    bank.transfer = transfer_slowly


def _let_orders_raise(folder):
    import sqlalchemy
    import tables

    @sqlalchemy.event.listens_for(tables.Order.status, "set")
    def raise_named(order, status, *_):
        if status in ("paid", "shipped") and (name := (folder / "exception").read_text()):
            raise getattr(builtins, name)("trouble")


def place_order(release, done, name, cents):
    served_by(release)
    import app

    done.send(app.place_order(name, name, cents))


def check(release, results):
    workflows = [one for one in served_by(release) if isinstance(one, hf.Workflow)]
    results.send(check_replay(*workflows, allow_empty=True))


def forked(function, release, *arguments):
    """Returns the process and its first message."""
    reading, writing = PROCESSES.Pipe(duplex=False)
    process = PROCESSES.Process(target=function, args=(release, writing, *arguments))
    process.start()
    writing.close()
    assert reading.poll(PATIENCE), f"{function.__name__} says nothing"
    return process, reading.recv()


class Site(ExitStack):
    def start(self):
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-routine-", dir="/tmp")))
        self.folder.chmod(0o755)
        self.primary = self.new_postgres()
        self.direct_to(self.primary)
        for database in ("shop", "archive"):
            self.sql(f"CREATE DATABASE {database}", database="postgres")
        self.store = Store(self.folder)
        self.callback(self.store.stop)
        self.add_key()
        for name in ("HOLDFAST_NODES", "HOLDFAST_DIR", "SHOP_MODEL"):
            os.environ.pop(name, None)
        os.environ.update(
            HOLDFAST_STORE=self.store.url,
            HOLDFAST_ARCHIVE=self.url("archive"),
            HOLDFAST_ENCRYPTION_KEYS=str(self.folder / "keys"),
            HOLDFAST_AUDIT="off",
            PYDANTIC_AI_NO_BANNER="1",
            SHOP_DATABASE=self.url("shop").replace(":", "+psycopg:", 1),
            SHOP_BANK=str(self.folder / "bank.sqlite"),
        )
        sys.path.insert(0, str(EXAMPLE))
        self.slow_down(None)
        self.break_workers(None)
        self.workers = []
        self.callback(self.stop_workers, signal.SIGKILL)

    def open_empty(self):
        """Seeds share the servers, and no data."""
        import tables

        self.stop_workers(signal.SIGKILL)
        hf.default_client().close()
        self.store.restore(None)
        self.sql("DROP SCHEMA IF EXISTS holdfast_archive CASCADE", database="archive")
        self.sql("DROP SCHEMA IF EXISTS holdfast CASCADE; DROP TABLE IF EXISTS orders, ledger")
        Path(os.environ["SHOP_BANK"]).unlink(missing_ok=True)
        tables.create()
        self._shorten_lock_timeout()
        holdfast("agent", "archive")
        hf.default_client().schedule("reconcile", "0 0 1 1 *", "reconcile")
        self.sql("ALTER TABLE orders ADD note text")
        self.changes = frozenset({"note"})
        self.start_workers()

    def _shorten_lock_timeout(self):
        """A migration must outlast Holdfast's own timeout, and a seed has no time for 30 s."""
        functions = "SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'holdfast'::regnamespace"
        found = [text for (text,) in self.sql(functions) if "'lock_timeout', '30s'" in text]
        assert found
        for text in found:
            self.sql(text.replace("'lock_timeout', '30s'", "'lock_timeout', '300ms'"))

    def url(self, database):
        return f"postgresql://postgres@/{database}?host={self.folder}/endpoint&port=5432"

    def sql(self, statement, database="shop"):
        with self.primary.connect(database) as connection:
            cursor = connection.execute(statement)
            return cursor.fetchall() if cursor.description else None

    def new_postgres(self, primary=None):
        server = PostgresServer(tempfile.mkdtemp(dir=self.folder), primary)
        server.start()
        self.callback(server.stop)
        if primary:
            eventually(lambda: self.sql("SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'"), 0.1)
        return server

    def direct_to(self, server):
        """The link stands for the endpoint of a managed service."""
        (self.folder / "endpoint").unlink(missing_ok=True)
        (self.folder / "endpoint").symlink_to(server.directory)

    def add_key(self):
        with (self.folder / "keys").open("a") as keys:
            keys.write(secrets.token_hex(32) + "\n")

    def release(self, changes):
        folder = self.folder / "-".join(["release", *sorted(changes)])
        if not folder.exists():
            shutil.copytree(EXAMPLE, folder, ignore=shutil.ignore_patterns("__pycache__"))
            for file, old, new in (edit for change in changes for edit in (CHANGES | COLUMNS)[change]):
                text = (folder / file).read_text()
                assert text.count(old) == 1, f"{file} has changed near {old!r}"
                (folder / file).write_text(text.replace(old, new))
        return folder

    def check_replay(self, changes):
        return forked(check, self.release(changes))[1]

    def place_order(self, changes, customer):
        forked(place_order, self.release(changes), customer.name, customer.cents)[0].join()

    def slow_down(self, reference):
        (self.folder / "slow").write_text(reference or "")

    def break_workers(self, exception):
        (self.folder / "exception").write_text(exception or "")

    def replace_dead_workers(self, count):
        self.workers = [worker for worker in self.workers if worker.is_alive()]
        self.start_workers(count)

    def start_workers(self, count=2, health_port=None):
        while len(self.workers) < count:
            self.workers.append(forked(work, self.release(self.changes), health_port)[0])

    def stop_worker(self, number=signal.SIGTERM):
        worker = self.workers[0]
        (os.killpg if number == signal.SIGKILL else os.kill)(worker.pid, number)
        self.slow_down(None)
        worker.join(PATIENCE)
        if worker.is_alive():
            os.kill(worker.pid, signal.SIGUSR1)
            worker.join(PATIENCE)
            raise AssertionError("a worker does not stop; it has printed the stacks of its threads")
        self.workers.remove(worker)

    def stop_workers(self, number=signal.SIGTERM):
        while self.workers:
            self.stop_worker(number)
