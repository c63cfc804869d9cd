"""The process of `holdfast verify job`, which makes one call of a function and then repeats it on copies.

Its argument is the path of a JSON file with the settings. It replaces that file's content with the result.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import importlib
import inspect
import json
import os
import re
import sys
import time
import traceback
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from ..._process import set_up_django
from ...errors import Error
from .._race_callers import current_part
from .._race_host import Message
from .drivers import Drivers
from .job_call import job_call
from .patching import rebind
from .races import Races
from .replay import Setting
from .services import read_again

_LONGEST_SLEEP: float = 0.02


class _Failure(Exception):
    """Its text is for the user."""


def _check(settings: Message) -> Message:
    sys.path.insert(0, os.getcwd())
    session: Message = {"isJob": True, "baseline": "", "accepts": False}
    session |= {name: settings.get(name) for name in ("budget", "replay", "ignored")}
    with contextlib.ExitStack() as resources:
        races = resources.enter_context(contextlib.closing(Races(Path.cwd(), session, lambda _: None)))
        drivers = Drivers(races.recorder)
        loop = resources.enter_context(contextlib.closing(asyncio.new_event_loop()))
        asyncio.set_event_loop(loop)
        with _users_code("the import"):
            set_up_django()
            job: Any = _find(settings["function"])
            set_up: Any = _find(settings["setup"]) if settings.get("setup") else lambda: None
        context: dict[str, Any] = {}
        with _users_code("the set-up"):
            given: Any = _set_up(set_up, context, loop, resources)
        arguments, named = _arguments(settings["arguments"], given)
        call: Callable[[], Any] = job_call(job, settings["jobID"], context, *arguments, **named)
        races.attach()
        races.recorder.adapters.append(_shorten_sleeps)
        with (
            races.recorder.test(settings["function"], settings["command"]),
            races.recorder.operation("job", settings["function"], call) as recording,
        ):
            drivers.copy_rows()
            if recording.obstacle is None:
                with _users_code("the first call"):
                    if inspect.isgenerator(result := _finish(call(), loop)) or inspect.isasyncgen(result):
                        raise _Failure(f"{settings['function']} is a generator, so its call does nothing")
        read_again(races.recorder, recording.tape)
        races.race_chosen()
        return races.recorder.ask(finish=[])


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


def _finish(result: Any, loop: asyncio.AbstractEventLoop) -> Any:
    return loop.run_until_complete(result) if inspect.iscoroutine(result) else result


def _set_up(function: Any, context: Message, loop: asyncio.AbstractEventLoop, resources: contextlib.ExitStack) -> Any:
    """A generator goes on after the test, as a fixture of pytest does."""
    result: Any = _finish(function(context) if "ctx" in inspect.signature(function).parameters else function(), loop)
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


def _shorten_sleeps(setting: Setting) -> None:
    """A backoff or a pause would be paid in each of many repetitions."""

    def shortened(sleep: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(sleep)
        def short(delay: float, *arguments: Any, **named: Any) -> Any:
            return sleep(delay if current_part.get() == "setup" else min(delay, _LONGEST_SLEEP), *arguments, **named)

        return short

    rebind(setting.objects, {sleep: shortened(sleep) for sleep in (time.sleep, asyncio.sleep)})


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
