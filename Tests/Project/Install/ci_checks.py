"""Tries the checks of docs/verify/ci.md with nothing of Holdfast but its wheel, in the current environment."""

import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

GIVEN = Path(__file__).parent
SCENARIOS = Path(sys.prefix) / "share/holdfast/chaos"
_, CLERKS, RACE = re.findall(r"```python\n(.*?)```", (GIVEN / "README.md").read_text(), re.DOTALL)


def run(*command, status=0, **variables):
    ended = subprocess.run(
        command, env=os.environ | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300
    )
    assert ended.returncode == status, f"{command} ended with {ended.returncode}:\n{ended.stdout}"
    return ended.stdout


@contextlib.contextmanager
def postgresql():
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
    run(programs / "initdb", "--no-sync", "--auth=trust", "--username=postgres", "data")
    options = f"-k {Path.cwd()} -c listen_addresses= -c fsync=off"
    run(programs / "pg_ctl", "start", "--pgdata=data", "--log=postgres.log", f"--options={options}")
    try:
        yield f"host={Path.cwd()} user=postgres"
    finally:
        run(programs / "pg_ctl", "stop", "--pgdata=data", "--mode=immediate")


def scenarios():
    assert "counter" in run("holdfast", "chaos", "list", "--quiet").split()
    assert "can be run" in run("holdfast", "chaos", "check", "counter")


def plain_del():
    right = re.search(r"```python\n(.*?)```", (GIVEN / "lock-libraries.md").read_text(), re.DOTALL)[1]
    wrong = right.replace("self.node.eval(RELEASE, 1, lock, lease)", "self.node.delete(lock)")
    assert wrong != right
    for text, status in ((right, 0), (wrong, 1)):
        Path("adapter.py").write_text(text)
        output = run("holdfast", "verify", "--adapter", "python adapter.py", status=status)
        assert ("as a plain DEL does" in output) == bool(status), output


def shop():
    shutil.copy(SCENARIOS / "shop/shop.py", ".")
    run("holdfast", "chaos", "new")
    with postgresql() as url:
        run("holdfast", "chaos", "run", "chaos.yml", DATABASE_URL=url)
        output = run("holdfast", "chaos", "run", "chaos.yml", "--report", "r", status=1, DATABASE_URL=url, SHOP="wrong")
    assert re.search(r"was charged \d+ times", output) and "was charged" in Path("r/junit.xml").read_text(), output


def clerks():
    Path("clerks.py").write_text(CLERKS)
    with postgresql() as url:
        printed = run("python", "clerks.py", DATABASE_URL=url)
    run("holdfast", "cluster", "down")
    assert printed.endswith("the order has changed\nrefunds: 1\n"), printed


def race():
    Path("test_bank.py").write_text(RACE)
    output = run("pytest", status=1)
    assert "RaceFound: Expired lease" in output, output


def readme():
    lines = re.findall(r"^holdfast (?:verify|chaos|bench) .*", (GIVEN / "README.md").read_text(), re.MULTILINE)
    assert len(lines) == 3, lines
    for line in lines:
        output = run(*line.split())
    page = Path("locks.html").read_text()
    assert all(name in output and name in page for name in ("redis-py", "pottery", "holdfast", "cut off")), output


run("pip", "install", "--quiet", "--no-index", "--find-links", GIVEN / "wheels", "redis", "psycopg", "pottery")
# The README's examples share one folder, as they do for a reader.
for checks in ([scenarios], [plain_del], [shop], [clerks, race, readme]):
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        for check in checks:
            check()
            print(f"  {check.__name__}: passed", flush=True)
