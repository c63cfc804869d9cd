"""The cluster that starts by itself if nothing names servers."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys

import pytest
from support import PATIENCE, eventually, state

from holdfast_agents._program import find_program

HEAD = "import sys, holdfast_agents as hf\n"
pytestmark = pytest.mark.slow
COUNT = """
with hf.lock("count") as lease:
    count = (lease.read() or 0) + 1
    lease.write(count)
print(count, lease.token, flush=True)
"""
COUNT_FOR_EACH_LINE = f"for _ in sys.stdin: exec({COUNT!r})"
STARTED = "holdfast: started local servers in "


class Project:
    """An empty directory in which nothing names servers."""

    def __init__(self, path):
        self.path, self.directory, self.children = path, path / ".holdfast", []
        path.mkdir(exist_ok=True)

    def start(self, *command, **variables):
        kept = ("HOLDFAST_PROGRAM", "HOLDFAST_REDIS_SERVER")
        plain = {name: value for name, value in os.environ.items() if name in kept or not name.startswith("HOLDFAST_")}
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        self.children.append(subprocess.Popen(command, cwd=self.path, env=plain | variables, text=True, **pipes))
        return self.children[-1]

    def python(self, code=COUNT, **variables):
        return self.start(sys.executable, "-c", HEAD + code, **variables)

    def holdfast(self, *words, **variables):
        return ended(self.start(find_program(), *words, **variables))

    def count(self, **variables):
        return int(succeeded(self.python(**variables)).stdout.split()[0])

    def agent(self, tool="echo x >> effects"):
        (self.path / "tool.sh").write_text(tool)
        (self.path / "script.json").write_text('{"turns": [{"calls": [{"tool": "act"}]}, {"say": "Done."}]}')
        tools = [{"name": "act", "description": "Acts.", "command": "sh tool.sh", "effect": "idempotent"}]
        (self.path / "a.yml").write_text(json.dumps({"name": "a", "model": "scripted:script.json", "tools": tools}))
        return "agent", "run", "a.yml", "go", "--run-id", "r"

    def servers(self):
        members = json.loads((self.directory / "cluster.json").read_text())["members"]
        return [member["process"]["pid"] for member in members if "process" in member]

    def keeper(self):
        return int((self.directory / "keeper.lock").read_text())

    def processes(self):
        return [self.keeper(), *self.servers()]

    def close(self):
        for child in self.children:
            child.kill()
            child.wait()
        if (self.directory / "cluster.json").exists():
            eventually(lambda: self.holdfast("cluster", "down").returncode == 0)
            with contextlib.suppress(FileNotFoundError):
                wait_for_end([self.keeper()])


def ended(child):
    # This returns only when no background process holds the pipes, as a shell's $(…) does.
    output, error = child.communicate(timeout=PATIENCE)
    return subprocess.CompletedProcess(child.args, child.returncode, output, error)


def succeeded(child):
    outcome = ended(child)
    assert outcome.returncode == 0, outcome.stderr
    return outcome


def count_in(child):
    print(file=child.stdin, flush=True)
    return int((child.stdout.readline() or pytest.fail(child.stderr.read())).split()[0])


def wait_for_end(pids):
    eventually(lambda: all(state(pid) in "XZ" for pid in pids))


@pytest.fixture
def project(tmp_path):
    with contextlib.closing(Project(tmp_path / "a project")) as project:
        yield project


@pytest.fixture
def silent():
    """The URL of a port that refuses connections."""
    with socket.socket() as port:
        port.bind(("127.0.0.1", 0))
        yield f"redis://127.0.0.1:{port.getsockname()[1]}"


def test_processes_that_start_at_once_share_one_cluster(project):
    outcomes = [succeeded(child) for child in [project.python() for _ in range(6)]]
    assert sorted(int(outcome.stdout.split()[0]) for outcome in outcomes) == [1, 2, 3, 4, 5, 6]
    (notice,) = "".join(outcome.stderr for outcome in outcomes).splitlines()
    assert notice.startswith(f"{STARTED}{project.directory};")
    assert (project.directory / ".gitignore").read_text() == "*\n"


def test_it_stays_for_a_user_then_ends_and_keeps_its_data(project, tmp_path):
    user = project.python(COUNT_FOR_EACH_LINE, HOLDFAST_EMBEDDED="1s")
    assert count_in(user) == 1
    first = project.processes()
    # A cluster that started later has ended, so the idle time of the first has passed too.
    with contextlib.closing(Project(tmp_path / "later")) as later:
        later.count(HOLDFAST_EMBEDDED="2s")
        wait_for_end(later.processes())
    assert (count_in(user), project.processes()) == (2, first)
    user.kill()
    wait_for_end(first)
    assert project.count() == 3


def test_tokens_grow_and_nothing_is_lost_if_all_its_processes_are_killed(project):
    before = succeeded(project.python()).stdout.split()
    for pid in (killed := project.processes()):
        os.kill(pid, signal.SIGKILL)
    wait_for_end(killed)
    after = succeeded(project.python()).stdout.split()
    assert after[0] == "2"
    assert int(after[1]) > int(before[1])


def test_killed_servers_come_back_for_a_running_user(project):
    user = project.python(COUNT_FOR_EACH_LINE)
    assert count_in(user) == 1
    for pid in (killed := project.servers()):
        os.kill(pid, signal.SIGKILL)
    eventually(lambda: len(set(project.servers()) - set(killed)) == 1)
    assert (project.count(), count_in(user)) == (2, 3)


def test_the_next_user_replaces_a_killed_keeper_and_keeps_the_servers(project):
    project.count()
    keeper, *servers = project.processes()
    os.kill(keeper, signal.SIGKILL)
    wait_for_end([keeper])
    user = project.python(COUNT_FOR_EACH_LINE, HOLDFAST_EMBEDDED="1s")
    assert (count_in(user), project.servers()) == (2, servers)
    user.kill()
    wait_for_end(servers)


def test_a_keeper_that_is_killed_while_it_starts_servers_leaves_none_behind(project):
    real = os.environ.get("HOLDFAST_REDIS_SERVER") or shutil.which("redis-server") or "valkey-server"
    server = project.path / "server"
    server.write_text(f'#!/bin/sh\nread keeper <../keeper.lock\nkill -9 $keeper\necho $$ >>../pids\nexec {real} "$@"\n')
    server.chmod(0o755)
    assert "its keeper ended by SIGKILL" in ended(project.python(HOLDFAST_REDIS_SERVER=str(server))).stderr
    eventually(lambda: list(project.directory.glob("*/redis.pid")))
    assert project.count() == 1
    assert project.holdfast("cluster", "down").returncode == 0
    wait_for_end([int(pid) for pid in (project.directory / "pids").read_text().split()])


def test_removing_the_directory_ends_its_processes(project):
    project.count()
    first = project.processes()
    shutil.rmtree(project.directory)
    assert project.count() == 1
    wait_for_end(first)


def test_a_copy_of_the_project_gets_servers_of_its_own(project, tmp_path):
    project.count()
    with contextlib.closing(Project(shutil.copytree(project.path, tmp_path / "copy"))) as copy:
        assert (copy.count(), copy.count(), project.count()) == (2, 3, 2)


def test_cluster_down_stops_it_and_cluster_up_takes_it_over(project):
    project.count()
    first = project.processes()
    assert project.holdfast("cluster", "down").returncode == 0
    wait_for_end(first)
    assert project.count() == 2
    assert project.holdfast("cluster", "up").returncode == 0
    wait_for_end([project.keeper()])
    assert project.count(HOLDFAST_EMBEDDED="off") == 3
    project.holdfast("cluster", "down")
    assert "is down; start it with" in ended(project.python()).stderr


def test_named_servers_that_do_not_answer_stay_an_error(project, silent):
    read, lock = "hf.default_client().read('a')", "with hf.lock('a', wait=0): pass"
    for child in [
        project.python(read, HOLDFAST_STORE=silent),
        project.python(lock, HOLDFAST_NODES=silent),
        project.python(f"hf.Client(store={silent!r}).read('a')"),
        project.python(lock, HOLDFAST_STORE=silent),
        project.python(read, HOLDFAST_DIR=".."),
    ]:
        assert ".errors.Unavailable" in ended(child).stderr, child.args
    assert project.holdfast(*project.agent(), "--nodes", silent, "--store", silent).returncode != 0
    assert not project.directory.exists()


def test_other_commands_do_not_create_it(project):
    assert project.holdfast("lock", "a", "--", "true").returncode == 69
    assert not project.directory.exists()


def test_its_lock_node_never_guards_a_named_store(project, silent):
    project.count()
    outcome = ended(project.python("with hf.lock('a', wait=0): pass", HOLDFAST_STORE=silent))
    assert ".errors.Unavailable" in outcome.stderr


def test_a_subfolder_finds_it_and_a_named_new_folder_gets_another(project):
    assert project.count() == 1
    with contextlib.closing(Project(project.path / "scripts")) as below:
        assert (below.count(), below.directory.exists()) == (2, False)
        below.directory = below.path / "new" / "data"
        assert below.count(HOLDFAST_DIR="new/data") == 1
        assert below.holdfast("cluster", "down", "--dir", "new/data").returncode == 0
        below.directory = below.path / ".holdfast"


def test_one_with_a_lock_node_keeps_it(project):
    assert project.holdfast("cluster", "up", "--nodes", "1", "--store-fsync", "always").returncode == 0
    assert project.count() == 1
    project.holdfast("cluster", "down")
    # Release 0.2.0 wrote this.
    file = project.directory / "cluster.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {"isOnDemand": True}))
    assert (project.count(), len(project.servers())) == (2, 2)


def test_the_child_of_a_command_with_servers_starts_no_others(project, cluster):
    outcome = project.holdfast("lock", "--dir", cluster.directory, "a", "--", sys.executable, "-c", HEAD + COUNT)
    assert "no lock nodes given" in outcome.stderr
    assert not project.directory.exists()


def test_the_option_forbids_a_new_one_and_a_running_one(project):
    for exists in (False, True):
        agent = project.holdfast(*project.agent(), HOLDFAST_EMBEDDED="off")
        for outcome in (agent, ended(project.python(HOLDFAST_EMBEDDED="off"))):
            assert "HOLDFAST_EMBEDDED=off forbids" in outcome.stderr
        assert (agent.returncode, project.directory.exists()) == (69, exists)
        project.count()


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        ({"HOLDFAST_EMBEDDED": "0"}, "HOLDFAST_EMBEDDED must be off, or"),
        ({"HOLDFAST_REDIS_SERVER": "/no/such"}, "HOLDFAST_REDIS_SERVER is '/no/such'"),
        ({"HOLDFAST_REDIS_SERVER": "false"}, "the embedded cluster did not start"),
    ],
)
def test_a_wrong_setting_is_named(project, variables, message):
    assert message in ended(project.python(**variables)).stderr


def test_a_run_of_an_agent_is_kept_and_its_tools_find_the_cluster(project):
    (project.path / "count.py").write_text(HEAD + COUNT)
    run = project.agent(f'here="$PWD"; cd ..; "{sys.executable}" "$here/count.py"')
    first = project.holdfast(*run, HOLDFAST_EMBEDDED="1s")
    assert (first.returncode, first.stderr.count(STARTED)) == (0, 1)
    eventually(lambda: not project.servers())
    assert "completed" in project.holdfast("agent", "list").stdout
    assert project.holdfast(*run).returncode == 0
    assert project.count() == 2


def test_checkers_and_benchmarks_start_the_lock_nodes_that_it_lacks(project):
    project.count()
    for variables in ({}, {"HOLDFAST_DIR": str(project.directory)}):
        bench = project.holdfast("bench", "locks", "--seconds", "1", **variables)
        assert bench.returncode == 0 and "5 lock nodes" in bench.stdout, bench
    verify = project.holdfast("verify", "--seconds", "5")
    assert verify.returncode == 0 and "so this tests new ones" in verify.stdout + verify.stderr, verify
    assert project.count() == 2
