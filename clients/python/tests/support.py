import asyncio
import contextlib
import inspect
import json
import os
import socket
import subprocess
import threading
import time
from pathlib import Path

import holdfast_agents as hf

PATIENCE = 120
# No load outlasts a lease of so many seconds. The lock nodes allow no longer one.
LEASE = 60
# The options with which no load makes `holdfast worker` lose a job or kill a process that is ending.
PATIENT_WORKER = ("--lease", f"{LEASE}s", "--kill-after", f"{LEASE}s")


def eventually(condition, pause=0.01):
    """Wait for what another process does, and return the condition's value."""
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(pause)
    return value


def state(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return "X"


class Ledger:
    def __init__(self):
        self.path = Path(os.environ["LEDGER"])

    def add(self, line):
        with self.path.open("a") as file:
            file.write(f"{line}\n")

    def lines(self, beginning=""):
        lines = self.path.read_text().splitlines() if self.path.exists() else []
        return [line for line in lines if line.startswith(beginning)]

    def first_time(self, line):
        """Add a line, and tell whether it is new."""
        self.add(line)
        return self.lines().count(line) == 1


def execute(name, code):
    """Execute blocking or `async` code as the run `name`."""
    if inspect.iscoroutinefunction(code):
        return asyncio.run(hf.run_async(name, code, id=name))
    return hf.run_sync(name, code, id=name)


def until_asked(name, code):
    """Execute code until it waits for a person, and return the question."""
    try:
        execute(name, code)
    except hf.RunWaiting as waiting:
        return waiting.questions[0]
    raise AssertionError("the run has not asked")


def continued(name, code):
    """Approve the run's question, and execute this code, which may be that of a later deployment."""
    hf.default_client().approve(*hf.default_client().questions(name))
    return execute(name, code)


def until_waiting(handle):
    eventually(lambda: handle.status() == "waiting")


def holdfast(*arguments):
    """Run a command of the program, and return its output."""
    command = [os.environ["HOLDFAST_PROGRAM"], *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout


def store_url():
    return json.loads(holdfast("cluster", "status", "--json"))["stores"][0]


def store(*command):
    """Send a command to the store, and return its reply."""
    words = ["redis-cli", "--no-auth-warning", "-u", store_url(), "--json", *command]
    return json.loads(subprocess.check_output(words, timeout=PATIENCE))


def expire_on_nodes(directory, *keys):
    """Do on each lock node of a local cluster what the expiry of these Redis keys does."""
    cluster = json.loads((Path(directory) / "cluster.json").read_text())
    for server in cluster["members"]:
        with socket.create_connection(("127.0.0.1", server["port"]), PATIENCE) as link:
            link.sendall(f"AUTH {cluster['password']}\r\n".encode())
            assert link.recv(100).startswith(b"+")
            link.sendall(f"DEL {' '.join(keys)}\r\n".encode())
            assert link.recv(100).startswith(b":")


@contextlib.contextmanager
def worker(*workflows, **options):
    """Serve the workflows in a thread of this process. The block begins when the store knows the worker."""
    started, stop = threading.Event(), threading.Event()

    async def serve():
        async with hf.serving(*workflows, **options):
            started.set()
            await asyncio.to_thread(stop.wait)

    (thread := threading.Thread(target=asyncio.run, args=(serve(),))).start()
    try:
        assert started.wait(PATIENCE), "the worker did not start"
        yield
    finally:
        stop.set()
        thread.join()
