"""Finds the runs that new code would stop, before that code is deployed.

python -m holdfast_agents.replay shop.workflows
"""

from __future__ import annotations

import argparse
import asyncio
import collections
import contextlib
import dataclasses
import importlib
import json
import os
import shlex
import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from ._adapters.served import workflow_of
from ._blocking import finish, refuse_running_loop
from ._bridge.connection import result
from ._client.options import Definition
from ._execution.execution import Execution
from ._execution.threads import in_thread
from ._process import set_up_django
from .client import Client, default_client
from .durable import execute
from .errors import Error, Invalid, Unavailable
from .reports import RunStatus
from .runs import Run
from .workflows import Workflow

# A run that does not fit may take two seconds to show that.
_AT_ONCE: int = 16

_LIVE: tuple[RunStatus, ...] = ("pending", "queued", "running", "waiting")

# The id, the workflow's name, the status, and the entries of an export.
_Run = tuple[str, str, str, list[Any] | None]


@dataclasses.dataclass(frozen=True)
class StoppedRun:
    """A run that the code would stop."""

    id: str
    workflow: str
    reason: str


@dataclasses.dataclass
class _Findings:
    checked: int = 0
    stopped: list[StoppedRun] = dataclasses.field(default_factory=list)
    others: dict[str, list[str]] = dataclasses.field(default_factory=lambda: collections.defaultdict(list))
    """The ids of the live runs of all other workflows and agents, by their names."""


def check_replay(
    *workflows: Workflow[..., Any],
    exported: str | os.PathLike[str] | None = None,
    client: Client | None = None,
    allow_empty: bool = False,
) -> list[StoppedRun]:
    """Execute the workflows' code against journals, and return the runs that it would stop. No step is called.

    Args:
        *workflows: The workflows, with their new code.
        exported: A file from `holdfast agent export`. Without it, the store's runs that have not ended are checked.
        client: The client to use; `hf.default_client()` by default.
        allow_empty: Whether to pass if the file or the store has no run of these workflows. That raises `Invalid`
            otherwise, because it usually means another store, or a new name.
    """
    refuse_running_loop("check_replay", "check_replay_async")
    return asyncio.run(check_replay_async(*workflows, exported=exported, client=client, allow_empty=allow_empty))


async def check_replay_async(
    *workflows: Workflow[..., Any],
    exported: str | os.PathLike[str] | None = None,
    client: Client | None = None,
    allow_empty: bool = False,
) -> list[StoppedRun]:
    """Like `check_replay`, for asyncio."""
    client = client or default_client()
    findings = await _check_all(workflows, exported, client)
    if not findings.checked and not allow_empty:
        await _require_runs(workflows, exported, client, findings, "allow_empty=True")
    return findings.stopped


async def _check_all(
    workflows: Sequence[Workflow[..., Any]],
    exported: str | os.PathLike[str] | None,
    client: Client,
    has_agents: bool = False,
) -> _Findings:
    known = {one.name: one for one in workflows}
    if not (workflows or has_agents) or len(known) < len(workflows):
        raise Invalid("a replay check needs at least one workflow, and their names must differ")
    for one in workflows:
        if one.checkpoints:
            raise Invalid(f"{one.name} continues from its checkpoints, so it has no replay to check: leave it out")
    findings = _Findings()
    runs = iter(await _live_runs(client)) if exported is None else _read(exported)

    async def work() -> None:
        for id, name, status, entries in runs:
            if name not in known:
                if status in _LIVE:
                    findings.others[name].append(id)
                continue
            findings.checked += 1
            one = known[name]
            if (reason := await replay_run(id, one._definition, one._code, one._blocks, entries, client)) is not None:
                findings.stopped.append(StoppedRun(id, name, reason))

    await asyncio.gather(*(work() for _ in range(_AT_ONCE)))
    findings.stopped.sort(key=lambda run: run.id)
    return findings


async def _require_runs(
    workflows: Sequence[Workflow[..., Any]],
    exported: str | os.PathLike[str] | None,
    client: Client,
    findings: _Findings,
    option: str,
) -> None:
    """Refuse a check without runs, unless ended runs show that the store and the names are the right ones."""
    names = [one.name for one in workflows]
    if exported is None and await client.aio.runs(name=names, limit=1):
        return
    others = f" It has live runs of {', '.join(sorted(findings.others))}." if findings.others else ""
    raise Invalid(
        f"nothing was checked: {exported or 'the store'} has no run of {', '.join(names)}.{others} "
        f"If that is right, give {option}"
    )


async def _live_runs(client: Client) -> list[_Run]:
    # Any request would start empty servers here.
    has_embedded = any((folder / ".holdfast").is_dir() for folder in (Path.cwd(), *Path.cwd().parents))
    if not client._child._settings.names_servers and not has_embedded:
        raise Unavailable(
            "no store is named: set HOLDFAST_STORE, or check a file from 'holdfast agent export' with --exported"
        )
    runs: dict[str, _Run] = {}
    before = None
    while True:
        page = await client.aio.runs(status=_LIVE, limit=1000, before=before)
        runs |= {run.id: (run.id, run.name, run.status, None) for run in page}
        if (before := page.next) is None:
            return list(runs.values())


def _read(path: str | os.PathLike[str]) -> Iterator[_Run]:
    with open(path, "rb") as file:
        for number, line in enumerate(file, 1):
            if not line.strip():
                continue
            try:
                fields = json.loads(line)
                run = fields["run"], str(fields["agent"]), fields.get("state", "waiting"), list(fields["entries"])
            except (ValueError, KeyError, TypeError):
                raise Invalid(
                    f"line {number} of {path} is no run: write the file with 'holdfast agent export'"
                ) from None
            yield run


async def replay_run(
    id: str, definition: Definition, code: Callable[[Any], Any], blocks: bool, entries: list[Any] | None, client: Client
) -> str | None:
    """Execute code against a journal. Returns why it would stop the run, or None."""
    fields = {"run": id, "entries": entries, "kind": definition.kind()}
    request = client._child.connection().request("run.replay", independent=True, **fields)
    try:
        while "event" in (message := await request.receive(False)):
            event = message | {"is_check": True, "is_exported": entries is not None}
            run = Run(Execution(request, event, is_attached=False), client, checkpoints=False)
            if blocks:
                await in_thread(lambda run=run: finish(execute(run, code, blocks=True)))  # type: ignore[misc]
            else:
                await execute(run, code, blocks=False)
    except BaseException:
        request.cancel()
        raise
    reason: str | None = result(message)
    return reason


async def _judge(values: list[object], options: argparse.Namespace) -> int:
    """Check the workflows among the values of the modules, print the findings, and return the exit status."""
    own = list(dict.fromkeys(value for value in values if isinstance(value, Workflow) and not value.checkpoints))
    client = default_client()
    served: dict[str, Workflow[..., Any]] = {}
    for value in values:
        with contextlib.suppress(Invalid):  # The durable agents of frameworks are served too.
            workflow = workflow_of(value)
            served[workflow.name] = workflow
    findings = await _check_all(own, options.exported, client, has_agents=bool(served))
    for name in options.ignore:
        findings.others.pop(name, None)
    skipped = {name: sorted(findings.others.pop(name)) for name in served if name in findings.others}
    if not findings.checked and not findings.others and not options.allow_empty:
        await _require_runs(own or list(served.values()), options.exported, client, findings, "--allow-empty")
    unserved = {name: sorted(ids) for name, ids in sorted(findings.others.items())}
    if options.json:
        stopped = [dataclasses.asdict(run) for run in findings.stopped]
        print(json.dumps({"checked": findings.checked, "stopped": stopped, "unserved": unserved, "skipped": skipped}))
    else:
        for run in findings.stopped:
            print(f"{run.id!r} ({run.workflow}): {run.reason.splitlines()[0]}")
        print(f"This code would stop {len(findings.stopped)} of {findings.checked} runs.")
        for name, ids in skipped.items():
            print(f"It has not checked {name!r}, which has {len(ids)} live runs: keep the tools that they wait for.")
        for name, ids in unserved.items():
            print(
                f"It would not serve {name!r}, which has {len(ids)} live runs, such as {ids[0]!r}. Keep that workflow "
                f"until they have ended, or give --ignore {shlex.quote(name)} if another program serves it."
            )
    return 1 if findings.stopped or unserved else 0


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        prog="python -m holdfast_agents.replay",
        description="Executes the workflows of modules against journals, and lists the runs that they would stop or "
        "would not serve. No step is called. The exit status is 1 if there are such runs, and 2 if the check could not "
        "be made or found nothing to check. For Django, set DJANGO_SETTINGS_MODULE.",
        epilog="example: holdfast agent export --state waiting > runs.jsonl; %(prog)s shop --exported runs.jsonl",
    )
    parser.add_argument("modules", nargs="+", metavar="MODULE", help="a module with workflows")
    parser.add_argument("--exported", metavar="FILE", help="check these runs, and not the live ones of the store")
    parser.add_argument(
        "--ignore", action="append", default=[], metavar="NAME", help="a workflow or agent that another program serves"
    )
    parser.add_argument("--allow-empty", action="store_true", help="pass if there is no run of these workflows")
    parser.add_argument("--json", action="store_true", help="print a JSON object")
    options = parser.parse_args(arguments)
    try:
        set_up_django()
        values = [value for name in options.modules for value in vars(importlib.import_module(name)).values()]
        return asyncio.run(_judge(values, options))
    except (Error, ImportError, OSError) as error:
        print(f"{parser.prog}: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
