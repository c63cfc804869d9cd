"""Django: the requests of its test client, the project's management commands, and the statements of its ORM."""

from __future__ import annotations

import copy
import functools
import sys
from collections.abc import Callable
from typing import Any

from .arguments import fresh
from .copies import address_of
from .patching import installed, wrap
from .recorder import Recorder
from .setting import Setting


def attach(recorder: Recorder) -> None:
    if installed("django") is None or not installed("django.conf").settings.configured:
        return
    client: Any = installed("django.test.client")

    def request(handle: Callable[..., Any], handler: Any, environ: dict[str, Any]) -> Any:
        if not recorder.records("request"):
            return handle(handler, environ)
        body: bytes = environ["wsgi.input"].read()
        # The handler of Django REST framework has the user that a test has logged in.
        state: dict[str, Any] = dict(vars(handler))

        def repeat() -> Any:
            own: Any = copy.copy(handler)
            vars(own).update(fresh(state))
            return handle(own, environ | {"wsgi.input": client.FakePayload(body)})

        with recorder.operation("request", None, repeat) as recording:
            response: Any = handle(handler, environ | {"wsgi.input": client.FakePayload(body)})
            if (match := response.wsgi_request.resolver_match) is not None:
                recording.name = f"{environ['REQUEST_METHOD']} {match.view_name}"
                recording.has_failed = response.status_code >= 500
                recording.answer = str(response.status_code)
                texts: list[Any] = [value for value in environ.values() if isinstance(value, str)]
                recording.input = hash((body, *texts, id(state.get("_force_user"))))
            return response

    def command(execute: Callable[..., Any], called: Any, /, *arguments: Any, **options: Any) -> Any:
        module: Any = sys.modules.get(type(called).__module__)
        if not recorder.records("task") or not recorder.project.is_application(getattr(module, "__file__", "")):
            return execute(called, *arguments, **options)

        def repeat() -> None:
            execute(copy.copy(called), *fresh(arguments), **fresh(options))

        with recorder.operation("task", f"command {module.__name__.rpartition('.')[2]}", repeat):
            return execute(called, *arguments, **options)

    def statement(execute: Callable[..., Any], cursor: Any, sql: Any, *arguments: Any, **named: Any) -> Any:
        raw: Any = cursor.db.connection
        recorder.note_statement(str(sql), cursor.db.vendor, lambda: (raw, address_of(raw)))
        return execute(cursor, sql, *arguments, **named)

    def commit(original: Callable[..., Any], database: Any) -> Any:
        recorder.note_step()
        return original(database)

    wrap(client.ClientHandler, "__call__", request)
    wrap(installed("django.core.management").BaseCommand, "execute", command)
    for name in ("execute", "executemany"):
        wrap(installed("django.db.backends.utils").CursorWrapper, name, statement)
    wrap(installed("django.db.backends.base.base").BaseDatabaseWrapper, "commit", commit)
    recorder.adapters.append(functools.partial(_prepare, recorder))


def _prepare(recorder: Recorder, setting: Setting) -> None:
    installed("django.conf").settings.DEBUG_PROPAGATE_EXCEPTIONS = True
    for database in installed("django.db").connections.settings.values():
        # The threads of a pool have not come along into the fork.
        database["OPTIONS"].pop("pool", None)
    # A job's process makes its own connection, with all that Django sets there.
    for database in installed("django.db").connections.all() if recorder.is_job else ():
        database.connection = None
    # The test client would keep a copy of each template's context.
    installed("django.test.signals").template_rendered.receivers = []

    def signal(send: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
        sender: Any = sys._getframe(2).f_code
        # Django's own signals only accompany writes, which are compared anyway.
        if recorder.project.is_application(sender.co_filename):
            setting.effects.add(f"signal of {sender.co_name}")
        return send(*arguments, **named)

    # A job has its real receivers, whose effects count by themselves.
    for name in () if recorder.is_job else ("send", "send_robust"):
        wrap(installed("django.dispatch").Signal, name, signal)
    memory: Any = installed("django.core.cache.backends.locmem")
    saved: list[tuple[Any, Any]] = [(store, copy.deepcopy(store)) for store in (memory._caches, memory._expire_info)]

    def rewind_caches() -> None:
        for store, contents in saved:
            for name, cache in store.items():
                cache.clear()
                cache.update(contents.get(name, {}))

    setting.before_run.append(rewind_caches)
