"""redis-py and valkey-py: their commands, from blocking and asynchronous clients."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable
from typing import Any

from .patching import give_each_caller_its_own, installed, wrap
from .recorder import Recorder
from .setting import Setting


def attach(recorder: Recorder) -> None:
    def note(package: Any, connection: Any, commands: Iterable[Any]) -> None:
        words: list[Any] = [command[0] for command in commands]
        names: list[str] = [word.decode(errors="replace") if isinstance(word, bytes) else str(word) for word in words]
        recorder.note_redis_commands([name.partition(" ")[0].upper() for name in names], connection, package)

    def command(package: Any, send: Callable[..., Any], connection: Any, *words: Any, **options: Any) -> Any:
        note(package, connection, [words])
        return send(connection, *words, **options)

    def pipeline(package: Any, pack: Callable[..., Any], connection: Any, commands: Iterable[Any]) -> Any:
        commands = list(commands)
        note(package, connection, commands)
        return pack(connection, commands)

    for name in ("redis", "valkey"):
        if (package := installed(name)) is None:
            continue
        for module in filter(None, [installed(f"{name}.connection"), installed(f"{name}.asyncio.connection")]):
            owner: Any = getattr(module, "AbstractConnection", module.Connection)
            wrap(owner, "send_command", functools.partial(command, package))
            wrap(owner, "pack_commands", functools.partial(pipeline, package))
        if asyncio := installed(f"{name}.asyncio"):
            recorder.adapters.append(functools.partial(_prepare, asyncio.ConnectionPool))


def _prepare(pool_class: Any, setting: Setting) -> None:
    """A blocking pool notices a fork by itself. The connections of an asynchronous one belong to one event loop."""
    for pool in setting.instances(pool_class):
        make = functools.partial(pool_class, connection_class=pool.connection_class, **pool.connection_kwargs)
        give_each_caller_its_own(pool, make)
