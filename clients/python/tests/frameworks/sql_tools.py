"""Two tools that take any SQL, in each library. As a program, this plays one group until it kills itself."""

import contextlib
import contextvars
import itertools
import os
import random
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import psycopg
import swift_tools
from transaction_groups import Group, rows

import holdfast_agents as hf
from holdfast_agents import postgres

PATIENCE = 120
CONFLICTS = (hf.Conflict, swift_tools.Conflict)
FAILURES = (hf.StepFailed, swift_tools.Failure)


class SQLTools:
    """`after` is called with each statement that a tool has sent."""

    def __init__(self, database, kind, **rules):
        self.after = lambda text: None

        def execute(handle, text):
            if kind == "django":
                (cursor := sys.modules["django.db"].connection.cursor()).execute(text)
            else:
                cursor = handle.execute(text) if kind == "psycopg" else handle.connection().exec_driver_sql(text)
            found = rows(cursor) if text.startswith(("SELECT", "SHOW")) else None
            self.after(text)
            return found

        def query(handle, text):
            return execute(handle, text)

        def change(handle, texts):
            return [execute(handle, text) for text in texts][-1]

        async def query_async(handle, text):
            return await handle.run_sync(query, text)

        async def change_async(handle, texts):
            return await handle.run_sync(change, texts)

        forms = {
            "django": (lambda text: query(None, text), lambda texts: change(None, texts)),
            "sqlalchemy_async": (query_async, change_async),
        }
        read, write = forms.get(kind, (query, change))
        self.query = database.read(name="query")(read)
        self.change = database.write(name="change", **rules)(write)

    def run(self, code, id=None):
        """Calls `code` with the two tools of a new run."""
        tools = (self.query, self.change)
        return hf.run_sync("search", lambda run: code(*(partial(run.step, tool) for tool in tools)), id=id)


def outside(function, *arguments):
    """Lets a tool's function do something as another program would."""
    with ThreadPoolExecutor() as thread:
        return thread.submit(contextvars.Context().run, function, *arguments).result(PATIENCE)


def play(group, languages, url, name, has_begun=False, disturb=lambda: None):
    """Returns the rounds of results of each program. The programs take the tools in `languages` in turn."""
    have_read = threading.Barrier(len(group.programs) + 1)

    def code(program, query, change):
        seen = []
        while len(seen) < 6:
            seen.append([query(text) for text in program.reads])
            for _ in range(0 if has_begun or len(seen) > 1 else 2):
                have_read.wait(PATIENCE)
            with contextlib.suppress(*CONFLICTS):
                for write in program.decided(seen[-1]):
                    change(write)
                    disturb()
                break
        return seen

    def execute(number, program):
        return languages[number % len(languages)].run(partial(code, program), id=f"{name}-{number}")

    def after(text):
        disturb()
        time.sleep(random.choice([0, 0.002, 0.01]))

    for tools in languages:
        tools.after = lambda text: None
    with ThreadPoolExecutor() as threads:
        runs = [threads.submit(execute, *each) for each in enumerate(group.programs)]
        if not has_begun:
            have_read.wait(PATIENCE)
            for tools in languages:
                tools.after = after
            write_outside(group, url, lambda: have_read.wait(PATIENCE), runs[0].done)
        return [run.result(PATIENCE) for run in runs]


def write_outside(group, url, release_programs, is_over):
    for write in group.outsider.decided([]):
        with psycopg.connect(url) as outsider:
            outsider.execute(";".join(write))
            if group.shape == "request":
                release_programs()
                while not is_over() and not outsider.execute("SELECT 1 FROM pg_locks WHERE NOT granted").fetchone():
                    time.sleep(0.002)
                return
    release_programs()


def play_until_killed(url, name, seed):
    group, events = Group(int(seed)), itertools.count()
    # No program ends with fewer events.
    last = group.chance.randrange(sum(3 * len(program.reads) + 3 for program in group.programs))

    def disturb():
        if next(events) == last:
            os.kill(os.getpid(), signal.SIGKILL)

    hf.add_step_hook(lambda point, call: (point, call.name) == ("after", "change") and disturb())
    play(group, [SQLTools(postgres.Database(url, strict=True), "psycopg")], url, name, disturb=disturb)


if __name__ == "__main__":
    play_until_killed(*sys.argv[1:])
