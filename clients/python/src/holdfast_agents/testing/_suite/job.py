"""The process of `holdfast verify job`, which makes one call of a function and then repeats it on copies.

Its argument is the path of a JSON file with the settings. It replaces that file's content with the result.
"""

from __future__ import annotations

import asyncio
import contextlib
import fnmatch
import functools
import importlib
import inspect
import json
import os
import re
import sys
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ..._process import set_up_django
from ...errors import Error
from .._race_callers import current_part
from .._race_host import Message
from . import queues
from .clock import Clock
from .drivers import Drivers
from .files import open_files
from .module_values import Values, module_values, set_values, values_of_another_process
from .queues import huey
from .queues.broker import Broker
from .queues.delivery import Example, finish
from .races import Races
from .services import ask_again, serving_reads
from .setting import Setting
from .sites import Project


class _Failure(Exception):
    """Its text is for the user."""


def _check(settings: Message) -> Message:
    def load() -> Any:
        set_up_django()
        return _find(settings["function"])

    sys.path.insert(0, os.getcwd())
    project = Project(Path.cwd())
    other_values: Values = values_of_another_process(project, load)
    session: Message = {"isJob": True, "baseline": "", "accepts": False}
    session |= {"budget": settings["budget"], "replay": settings.get("replay")}
    session["ignored"] = settings["ignored"] + queues.OWN_KEYS
    with contextlib.ExitStack() as resources:
        races = resources.enter_context(contextlib.closing(Races(Path.cwd(), session, lambda _: None)))
        drivers = Drivers(races.recorder)
        loop = resources.enter_context(contextlib.closing(asyncio.new_event_loop()))
        asyncio.set_event_loop(loop)
        with _users_code("the import"):
            job: Any = load()
            own_values: Values = module_values(project)
            set_up: Any = _find(settings["setup"]) if settings.get("setup") else lambda: None
        changed: Values = {name: value for name, value in other_values.items() if own_values.get(name, value) != value}
        context: dict[str, Any] = {}
        with _users_code("the set-up"):
            given: Any = _set_up(set_up, context, loop, resources)
        name: str = settings["function"]
        example = Example(name, job, settings["jobID"], context, _arguments(settings["arguments"], given))
        broker = Broker(settings["ignored"])
        queues.intercept(broker.send)
        call: Callable[[], None] = functools.partial(broker.work, queues.delivery_of(example))
        races.attach()

        def prepare(setting: Setting) -> None:
            setting.before_call.append(lambda: set_values(changed if current_part.get() == "b" else {}))

        races.recorder.adapters += [Clock.install, broker.prepare, huey.prepare, prepare]
        with races.recorder.test(name, settings["command"]), races.recorder.operation("job", name, call) as recording:
            drivers.copy_rows()
            files: dict[str, int] = open_files()
            if recording.obstacle is None:
                with _users_code("the first call"):
                    call()
            recording.obstacle = recording.obstacle or _unseen_file(files, settings["ignored"])
        broker.close()
        ask_again(races.recorder, recording.tape)
        with serving_reads(races.recorder, races.directory):
            races.race_chosen()
        return races.recorder.ask(finish=[])


def _unseen_file(before: dict[str, int], ignored: list[str]) -> str | None:
    after: dict[str, int] = open_files()
    for path in before:
        name: str = f"file {os.path.relpath(path)}"
        if after.get(path) != before[path] and not any(fnmatch.fnmatchcase(name, pattern) for pattern in ignored):
            return (
                f"it writes the {name}, which was open before the call and is not compared. If that does no harm, "
                f"give --ignore '{name}'"
            )
    return None


@contextlib.contextmanager
def _users_code(part: str) -> Iterator[None]:
    try:
        yield
    except _Failure:
        raise
    except (Exception, SystemExit) as error:
        traceback.print_exc()
        raise _Failure(f"{part} has failed with {type(error).__name__}: {error}") from None


def _find(name: str) -> Any:
    """The name is `shop.tasks:pay`, `shop.tasks.pay` or `shop/tasks.py:pay`."""
    module, _, path = name.rpartition(":" if ":" in name else ".")
    try:
        found: Any = importlib.import_module(module.removesuffix(".py").removeprefix("./").replace("/", ".") or name)
    except ModuleNotFoundError as error:
        advice: str = "Run the command in the project's folder, and name its Python in HOLDFAST_PYTHON"
        raise _Failure(f"{sys.executable} finds no module {error.name}. {advice}") from None
    for part in path.split("."):
        if (found := getattr(found, part, None)) is None:
            raise _Failure(f"there is no function {name}. Name one as MODULE:FUNCTION")
    return found


def _set_up(function: Any, context: Message, loop: asyncio.AbstractEventLoop, resources: contextlib.ExitStack) -> Any:
    """A generator goes on after the test, as a fixture of pytest does."""
    result: Any = finish(function(context) if "ctx" in inspect.signature(function).parameters else function())
    if inspect.isgenerator(result):
        resources.callback(next, result, None)
        return next(result)
    if inspect.isasyncgen(result):
        resources.callback(lambda: loop.run_until_complete(anext(result, None)))
        return loop.run_until_complete(anext(result))
    return result


def _arguments(words: list[str], given: Any) -> tuple[list[Any], dict[str, Any]]:
    """Those of the set-up come first: a dictionary by name, a tuple in order, and another value as the only one."""
    named: dict[str, Any] = dict(given) if type(given) is dict else {}
    arguments: list[Any] = (
        [] if given is None or type(given) is dict else list(given) if type(given) is tuple else [given]
    )
    for word in words:
        if match := re.fullmatch(r"([^\W\d]\w*)=(.*)", word, re.S):
            named[match[1]] = _value(match[2])
        else:
            arguments.append(_value(word))
    return arguments, named


def _value(word: str) -> Any:
    try:
        return json.loads(word)
    except ValueError:
        return word


def _main() -> None:
    file = Path(sys.argv[1])
    # The report is the only output of the command, whatever the job prints.
    os.dup2(2, 1)
    try:
        result: Message = _check(json.loads(file.read_bytes()))
    except (_Failure, Error) as failure:
        result = {"failure": str(failure)}
    except KeyboardInterrupt:
        result = {"failure": "it was interrupted"}
    file.write_text(json.dumps(result))
    sys.stdout.flush()
    # A job may have left threads that never end.
    os._exit(0)


if __name__ == "__main__":
    _main()
