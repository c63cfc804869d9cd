"""Follows "When you upgrade" in CHANGELOG.md, with runs that wait and with clients of both releases."""

import json
import os
import re
import subprocess
import sys
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

HERE = Path(__file__).parent
PATIENCE = 120


class Release:
    def __init__(self, program, package, servers):
        self.program = program
        self.variables = os.environ | servers | {"HOLDFAST_PROGRAM": program, "PYTHONPATH": f"{package}:{HERE}"}

    def output(self, *command):
        done = subprocess.run(command, env=self.variables, capture_output=True, text=True, timeout=PATIENCE)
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


def eventually(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.1)


def test_the_sequence_has_the_steps_that_this_test_follows():
    section = (HERE / "../../../CHANGELOG.md").read_text().partition("### When you upgrade")[2].partition("###")[0]
    verbs = ["Prepare", "Adapt", "Check", "Stop", "Install", "If", "Start", "Run"]
    assert re.findall(r"^\d\. \*\*(\w+)", section, re.MULTILINE) == verbs


@pytest.mark.parametrize("has_lock_nodes", [True, False])
def test_runs_that_wait_go_on_and_tokens_grow(has_lock_nodes, tmp_path):
    released, directory = os.environ["RELEASED_PROGRAM"], ("--dir", tmp_path / "cluster")
    with ExitStack() as stack:
        cluster = json.loads(subprocess.check_output([released, "cluster", "up", "--nodes", "3", "--json", *directory]))
        stack.callback(subprocess.run, [released, "cluster", "down", *directory], check=True)
        store, nodes = cluster["stores"][0], ",".join(cluster["nodes"]) if has_lock_nodes else ""
        servers = {"HOLDFAST_STORE": store, "HOLDFAST_NODES": nodes, "HOLDFAST_EMBEDDED": "off", "SHOP": str(tmp_path)}
        old = Release(released, os.environ["RELEASED_PACKAGE"], servers)
        new = Release(os.environ["HOLDFAST_PROGRAM"], os.environ["PYTHONPATH"], servers)
        assert old.holdfast("--version").startswith("0.2.0")

        with old.worker() as worker:
            old.python("[buy.start(kind, kind, id=kind) for kind in ('person', 'event', 'child', 'packing')]")
            eventually(lambda: old.python("len(client.runs(status='waiting'))") == 4)
            eventually((tmp_path / "packing").exists)
            tokens = [old.python("token()")] if has_lock_nodes else []

            # Steps 1 and 3. This application has nothing to adapt.
            new.output("redis-cli", "-u", store, "--rdb", tmp_path / "backup.rdb")
            new.output("redis-cli", "-u", store, "config", "set", "maxmemory-policy", "noeviction")
            new.output(sys.executable, "-m", "holdfast_agents.replay", "shop")

            # Step 4.
            worker.terminate()
            (tmp_path / "packed").touch()
            assert worker.wait(PATIENCE) == 0
        old.python("buy.start('queued', 'nothing', id='queued')")

        # Step 5 says that the new package refuses the old program.
        with pytest.raises(AssertionError, match="VersionMismatch"):
            Release(released, os.environ["PYTHONPATH"], servers).python("client.info('person')")

        # Step 6.
        if not has_lock_nodes:
            with pytest.raises(AssertionError, match="cluster move --to-store"):
                new.python("token()")
            new.holdfast("cluster", "move", "--to-store")

        # Step 7. With lock nodes, the web application is still of the old release for a while.
        application = old if has_lock_nodes else new
        with new.worker():
            tokens += [release.python("token()") for release in (new, application, new)]
            application.python("[client.approve(one) for one in client.questions()], client.send('event', 'paid')")
            application.python("buy.start('late', 'nothing', id='late'), buy.start('person', 'person', id='person')")
            orders = ["person", "event", "child", "packing", "queued", "late"]
            assert application.python(f"[client.handle(id).result(60) for id in {orders}]") == orders

            # Step 8.
            new.holdfast("cluster", "doctor", "--fail-on", "error")

    assert tokens == sorted(set(tokens))
    effects = [f"{step} {order}" for step in ("reserve", "ship") for order in [*orders, "child-part"]]
    assert sorted((tmp_path / "ledger").read_text().splitlines()) == sorted([*effects, "pack packing"])
