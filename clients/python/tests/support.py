import os
import time
from pathlib import Path

PATIENCE = 120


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
