"""Offers the tools of sql_tools.py from Swift. Tests/Conformance/README.md describes the messages."""

import json
import os
import subprocess
from contextlib import ExitStack
from pathlib import Path


class Conflict(Exception):
    pass


class Failure(Exception):
    pass


class SwiftTools(ExitStack):
    """Each run that is open has a process of its own."""

    def __init__(self, store, database):
        super().__init__()
        self.after = lambda text: None
        self.urls = (store, database)
        self.idle = []

    def run(self, code, id=None):
        """Calls `code` with the two tools of a new run."""
        try:
            player = self.idle.pop()
        except IndexError:
            player = self.start()
        self.ask(player, run=id)
        try:
            return code(lambda text: self.ask(player, query=[text]), lambda texts: self.ask(player, change=texts))
        finally:
            self.ask(player)
            self.idle.append(player)

    def start(self):
        program = Path(os.environ["HOLDFAST_PROGRAM"]).with_name("transaction-player")
        assert program.exists(), "build it first: scripts/build.sh --product transaction-player"
        command = [program, *self.urls]
        player = self.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        player.stdout.readline()
        return player

    def ask(self, player, **message):
        while True:
            print(json.dumps(message), file=player.stdin, flush=True)
            match json.loads(player.stdout.readline()):
                case {"sent": text}:
                    self.after(text)
                    message = {}
                case {"conflict": reason}:
                    raise Conflict(reason)
                case {"failure": reason}:
                    raise Failure(reason)
                case {"rows": rows}:
                    return [[int(cell) if cell else None for cell in row[1:-1].split(",")] for row in rows]
                case _:
                    return None
