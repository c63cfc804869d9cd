"""Finds the runs that new code would stop, before that code is deployed.

python -m holdfast_agents.replay shop.workflows
"""

from __future__ import annotations

import argparse
import asyncio
import dataclasses
import importlib
import json
import os
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from ._blocking import finish, refuse_running_loop
from ._bridge.connection import result
from ._execution.execution import Execution
from ._execution.threads import in_thread
from .client import Client, default_client
from .durable import execute
from .errors import Error, Invalid
from .runs import Run
from .workflows import Workflow

# A run that does not fit takes two seconds to show that.
_AT_ONCE: int = 16

_Journal = tuple[str, Workflow[..., Any], list[Any] | None]


@dataclasses.dataclass(frozen=True)
class StoppedRun:
    """A run that the code would stop."""

    id: str
    workflow: str
    reason: str


def check_replay(
    *workflows: Workflow[..., Any], exported: str | os.PathLike[str] | None = None, client: Client | None = None
) -> list[StoppedRun]:
    """Execute the workflows' code against journals, and return the runs that it would stop. No step is called.

    Args:
        *workflows: The workflows, with their new code.
        exported: A file from `holdfast agent export`. Without it, the store's runs that have not ended are checked.
        client: The client to use; `hf.default_client()` by default.
    """
    refuse_running_loop("check_replay", "check_replay_async")
    return asyncio.run(check_replay_async(*workflows, exported=exported, client=client))


async def check_replay_async(
    *workflows: Workflow[..., Any], exported: str | os.PathLike[str] | None = None, client: Client | None = None
) -> list[StoppedRun]:
    """Like `check_replay`, for asyncio.

    Args:
        *workflows: The workflows, with their new code.
        exported: A file from `holdfast agent export`. Without it, the store's runs that have not ended are checked.
        client: The client to use; `hf.default_client()` by default.
    """
    return (await _check_all(workflows, exported, client or default_client()))[1]


async def _check_all(
    workflows: Sequence[Workflow[..., Any]], exported: str | os.PathLike[str] | None, client: Client
) -> tuple[int, list[StoppedRun]]:
    """Returns the number of checked runs too."""
    known = {one.name: one for one in workflows}
    if not workflows or len(known) < len(workflows):
        raise Invalid("a replay check needs at least one workflow, and their names must differ")
    for one in workflows:
        if one.checkpoints:
            raise Invalid(f"{one.name} continues from its checkpoints, so it has no replay to check: leave it out")
    journals: Iterator[_Journal]
    if exported is None:
        connection = client._child.connection()
        live = [(one, await connection.call(False, "run.live", names=[one.name])) for one in workflows]
        journals = ((id, one, None) for one, ids in live for id in ids)
    else:
        journals = _read(exported, known)
    reasons: list[StoppedRun | None] = []

    async def work() -> None:
        for id, workflow, entries in journals:
            reason = await _check(id, workflow, entries, client)
            reasons.append(None if reason is None else StoppedRun(id, workflow.name, reason))

    await asyncio.gather(*(work() for _ in range(_AT_ONCE)))
    return len(reasons), sorted((run for run in reasons if run is not None), key=lambda run: run.id)


def _read(path: str | os.PathLike[str], known: dict[str, Workflow[..., Any]]) -> Iterator[_Journal]:
    with open(path, "rb") as file:
        for number, line in enumerate(file, 1):
            if not line.strip():
                continue
            try:
                run = json.loads(line)
                journal = run["run"], known.get(run["agent"]), list(run["entries"])
            except (ValueError, KeyError, TypeError):
                raise Invalid(
                    f"line {number} of {path} is no run: write the file with 'holdfast agent export'"
                ) from None
            if journal[1] is not None:
                yield journal[0], journal[1], journal[2]


async def _check(id: str, workflow: Workflow[..., Any], entries: list[Any] | None, client: Client) -> str | None:
    fields = {"run": id, "entries": entries, "kind": workflow._definition.kind()}
    request = client._child.connection().request("run.replay", independent=True, **fields)
    try:
        while "event" in (message := await request.receive(False)):
            run = Run(Execution(request, message, is_attached=False), client, checkpoints=False)
            if workflow._blocks:
                await in_thread(lambda run=run: finish(execute(run, workflow._code, blocks=True)))  # type: ignore[misc]
            else:
                await execute(run, workflow._code, blocks=False)
    except BaseException:
        request.cancel()
        raise
    reason: str | None = result(message)
    return reason


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        prog="python -m holdfast_agents.replay",
        description="Executes the workflows of modules against journals, and lists the runs that they would stop. "
        "No step is called. The exit status is 1 if there are such runs, and 2 if the check could not be made.",
        epilog="example: holdfast agent export --state waiting > runs.jsonl; %(prog)s shop --exported runs.jsonl",
    )
    parser.add_argument("modules", nargs="+", metavar="MODULE", help="a module with workflows")
    parser.add_argument("--exported", metavar="FILE", help="check these runs, and not the live ones of the store")
    parser.add_argument("--json", action="store_true", help="print a JSON object")
    options = parser.parse_args(arguments)
    try:
        values = [value for name in options.modules for value in vars(importlib.import_module(name)).values()]
        found = dict.fromkeys(value for value in values if isinstance(value, Workflow) and not value.checkpoints)
        count, stopped = asyncio.run(_check_all(list(found), options.exported, default_client()))
    except (Error, ImportError, OSError) as error:
        print(f"{parser.prog}: {error}", file=sys.stderr)
        return 2
    if options.json:
        print(json.dumps({"checked": count, "stopped": [dataclasses.asdict(run) for run in stopped]}))
    else:
        for run in stopped:
            print(f"{run.id!r} ({run.workflow}): {run.reason.splitlines()[0]}")
        print(f"This code would stop {len(stopped)} of {count} runs.")
    return 1 if stopped else 0


if __name__ == "__main__":
    sys.exit(main())
