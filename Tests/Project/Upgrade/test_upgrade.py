"""Follows "Upgrade from 0.9.0" in CHANGELOG.md step by step, with runs that wait."""

import json
import os
import re
import subprocess
import sys
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from support import PATIENCE, eventually

HERE = Path(__file__).parent
WAITING = ["person", "event", "child", "read", "stale", "packing"]


class Release:
    def __init__(self, program, package, servers):
        self.program = program
        self.variables = os.environ | servers | {"HOLDFAST_PROGRAM": program, "PYTHONPATH": f"{package}:{HERE}"}

    def output(self, *command, input=None):
        done = subprocess.run(
            command, env=self.variables, input=input, capture_output=True, text=True, timeout=PATIENCE
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def holdfast(self, *words):
        return self.output(self.program, *words)

    def python(self, expression):
        return json.loads(self.output(sys.executable, HERE / "shop.py", expression))

    @contextmanager
    def worker(self):
        with subprocess.Popen([sys.executable, HERE / "shop.py", "serve"], env=self.variables) as process:
            try:
                yield process
            finally:
                process.kill()


class Installation:
    """A shop on 0.9.0. The methods in `STEPS` upgrade it, and check what the changelog says about their step."""

    def __init__(self, folder, postgres, stack, is_local, has_archive):
        self.folder = folder
        self.postgres = postgres
        self.stack = stack
        self.has_archive = has_archive
        released = os.environ["RELEASED_PROGRAM"]
        directory = ("--dir", folder / "cluster")
        cluster = json.loads(subprocess.check_output([released, "cluster", "up", "--nodes", "3", "--json", *directory]))
        stack.callback(subprocess.run, [os.environ["HOLDFAST_PROGRAM"], "cluster", "down", *directory], check=True)
        self.servers = {
            "HOLDFAST_STORE": cluster["stores"][0],
            "HOLDFAST_NODES": ",".join(cluster["nodes"]) if is_local else "",
            "HOLDFAST_ARCHIVE": self.database("archive") if has_archive else "",
            "HOLDFAST_EMBEDDED": "off",
            "SHOP": str(folder),
            "SHOP_DATABASE": self.database("shop", role="shop"),
        }
        self.old = Release(released, os.environ["RELEASED_PACKAGE"], self.servers)
        self.new = Release(os.environ["HOLDFAST_PROGRAM"], os.environ["PYTHONPATH"], self.servers)
        assert self.old.holdfast("--version").startswith("0.9.0")

    def database(self, name, role="postgres"):
        with self.postgres.connect() as connection:
            connection.execute(f"CREATE DATABASE {name}")
        return self.url(name, role)

    def url(self, name, role="postgres"):
        return f"postgresql://{role}@/{name}?host={self.postgres.directory}&port=5432"

    def psql(self, statements):
        self.new.output(self.postgres.programs / "psql", "--set", "ON_ERROR_STOP=1", self.url("shop"), input=statements)

    def open_shop(self):
        """Leaves an ended run, runs that wait, a parked run, a step that is under way, a token and a stored key."""
        self.psql(self.old.output(sys.executable, "-m", "holdfast_agents.postgres"))
        self.psql("CREATE ROLE shop LOGIN; GRANT USAGE ON SCHEMA holdfast TO shop")
        self.psql("GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA holdfast TO shop")
        self.psql("CREATE TABLE stock (item text PRIMARY KEY, count int); GRANT ALL ON stock TO shop")
        self.psql("INSERT INTO stock VALUES ('read', 5), ('stale', 5)")
        assert self.old.python("is_first('deposit')")
        self.tokens = [self.old.python("token()")]
        self.old.python("buy.run('ended', 'nothing', id='ended')")
        if self.has_archive:
            self.move_to_archive(self.old)
        self.old_worker = self.stack.enter_context(self.old.worker())
        self.old.python(f"[buy.start(kind, kind, id=kind) for kind in {WAITING}]")
        eventually(lambda: self.old.python("len(client.runs(status='waiting'))") == 6)
        eventually((self.folder / "packing").exists)
        self.old.python("lending(days=0).start(id='lend')")
        eventually(lambda: "ZeroDivisionError" in (self.old.python("client.info('lend').obstacle") or ""))

    def move_to_archive(self, release):
        release.holdfast("agent", "archive", "--move", "--older-than", "0s")

    def archived_runs(self):
        with self.postgres.connect("archive") as connection:
            return {id for (id,) in connection.execute("SELECT id FROM holdfast_archive.run")}

    def stop(self):
        self.old_worker.terminate()
        (self.folder / "packed").touch()
        assert self.old_worker.wait(PATIENCE) == 0

    def back_up(self):
        self.new.output("redis-cli", "-u", self.servers["HOLDFAST_STORE"], "--rdb", self.folder / "backup.rdb")
        if self.has_archive:
            dump = (self.postgres.programs / "pg_dump", "--schema", "holdfast_archive", self.url("archive"))
            assert "ended" in self.new.output(*dump)
        assert "holdfast.keys" in self.new.output(self.postgres.programs / "pg_dump", self.url("shop"))

    def adapt(self):
        """The shop needs no change, and the new package must load it without a warning."""
        self.new.output(sys.executable, "-W", "error", "-c", "import shop")
        self.new.output(sys.executable, "-m", "holdfast_agents.replay", "shop", "--ignore", "lend")
        # The check must not have upgraded anything under the processes that still run.
        assert self.old.python("client.handle('ended').result(60)") == "ended"

    def install(self):
        assert not self.new.python("is_first('deposit')")
        with pytest.raises(AssertionError, match="VersionMismatch"):
            Release(self.old.program, os.environ["PYTHONPATH"], self.servers).python("client.info('person')")

    def start(self):
        self.new.holdfast("doctor", "--fail-on", "error")
        with self.new.worker():
            self.tokens += [self.new.python("token()") for _ in range(2)]
            self.new.python("buy.start('late', 'nothing', id='late'), buy.start('person', 'person', id='person')")
            self.psql("UPDATE stock SET count = 9 WHERE item = 'stale'")
            self.new.python("[client.approve(one) for one in client.questions()], client.send('event', 'paid')")
            self.new.python("buy_in_transaction('relayed')")
            eventually(lambda: self.new.python("client.info('relayed') is not None"))
            orders = [*WAITING, "relayed", "late", "ended"]
            assert self.new.python(f"[client.handle(id).result(60) for id in {orders}]") == orders
        assert self.new.python("[stock(item) for item in ('read', 'stale')]") == [4, 8]
        if self.has_archive:
            self.move_to_archive(self.new)
            assert self.archived_runs() >= set(orders)

    def resume_parked_run(self):
        """The old release has parked the run for a bug. The upgrade must undo nothing, and the repair finishes it."""
        assert self.new.python("[action.name for action in client.info('lend').actions]")[:1] == ["resume"]
        self.new.python("client.resume('lend')")
        assert self.new.python("lending(days=2).run(id='lend')") == 50
        assert self.new.python("client.unfinished()") == []


STEPS = {
    "Back up your data": Installation.back_up,
    "Check your programs": Installation.adapt,
    "Stop every process of Holdfast": Installation.stop,
    "Install the program, and then the Python package": Installation.install,
    "Run `holdfast doctor`, and start the processes": Installation.start,
}


def steps_in_changelog():
    text = (HERE.parents[2] / "CHANGELOG.md").read_text()
    section = text.partition("### Upgrade from 0.9.0")[2].partition("###")[0]
    return re.findall(r"^\d+\. \*\*(.+?)\.?\*\*", section, re.MULTILINE)


def test_the_sequence_has_the_steps_that_this_test_follows():
    assert steps_in_changelog() == list(STEPS)


@pytest.mark.parametrize("has_archive", [False, True], ids=["no archive", "archive"])
@pytest.mark.parametrize("is_local", [False, True], ids=["one server of its own", "local cluster with lock nodes"])
def test_runs_that_wait_go_on_and_tokens_grow(is_local, has_archive, postgres, tmp_path):
    with ExitStack() as stack:
        shop = Installation(tmp_path, postgres, stack, is_local, has_archive)
        shop.open_shop()
        for title in steps_in_changelog():
            STEPS[title](shop)
        shop.resume_parked_run()

    assert shop.tokens == sorted(set(shop.tokens))
    orders = [*WAITING, "child-part", "ended", "late", "relayed"]
    effects = [f"{step} {order}" for step in ("reserve", "ship") for order in orders]
    ledger = (tmp_path / "ledger").read_text().splitlines()
    assert sorted(ledger) == sorted([*effects, "pack packing", "conflict stale", "lend"])
