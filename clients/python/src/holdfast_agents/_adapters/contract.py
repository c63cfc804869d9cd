"""The contract of an adapter: it says how to execute its agent and restore a result, and this module does the rest."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Collection, Mapping
from dataclasses import dataclass, replace
from typing import Any, TypeVar

import holdfast_agents as hf

from .._client.options import Definition, Order, RunOptions
from .._values.encoding import from_text
from ..durable import attach
from ..replay import replay_run
from ..streams import PRIVATE
from .stored_calls import Factory, StoredCall, check_factories

T = TypeVar("T")
Continue = Callable[[hf.Run, StoredCall, dict[str, Any]], Awaitable[Any]]
"""Makes a stored call on a worker, with the arguments that the factories have made. Returns the run's result."""

# The frameworks have a `context` of their own. A failed run is always continued by the same call.
OPTION_NAMES: frozenset[str] = frozenset(RunOptions.__dataclass_fields__) - {"context", "patience", "reopen"} | {
    "run_context"
}


def run_options(given: Mapping[str, Any], **usual: Any) -> RunOptions:
    """Pick the run's options from an adapter's keywords. `usual` has the adapter's values for those that are None."""
    ours = usual | {name: value for name, value in given.items() if name in OPTION_NAMES and value is not None}
    return RunOptions.among(ours | {"context": ours.get("run_context"), "reopen": True})


@dataclass(frozen=True)
class DurableAgent:
    """An agent of a framework, as the engine knows it."""

    name: str
    definition: Definition

    def order(self, call: StoredCall, input: Any, options: RunOptions) -> Order:
        """`input` is the short form for people. Raises `Invalid` if a worker would need more than `call` holds."""
        return Order(self.name, input, options, self.definition, call.text())

    def served(self, factories: Mapping[str, Factory], known: Collection[str], go_on: Continue) -> hf.Workflow:
        """`known` names the arguments that a factory may make."""
        check_factories(factories, known)

        async def serve(run: hf.Run, input: Any) -> Any:
            return await go_on(run, *await StoredCall.for_worker(run, str(self.definition.framework), factories))

        definition: Definition = self.definition
        workflow = hf.Workflow(serve, name=self.name, checkpoints=definition.checkpoints, limits=definition.limits)
        workflow._origin = replace(workflow._origin, framework=definition.framework)
        return workflow


def run_result(output: Any, details: dict[str, Any]) -> dict[str, Any]:
    """People and browsers get the `output`. The adapter builds its framework's result from the `details`."""
    text: str = json.dumps({PRIVATE: True} | details, ensure_ascii=False, separators=(",", ":"))
    return {"output": output, "details": text}


async def execute(order: Order, function: Callable[[Any], Any], blocks: bool = False) -> Any:
    """Execute the run in this process, and return its recorded result."""
    return from_text(await attach(order, function, blocks))


async def replay(order: Order, function: Callable[[hf.Run], Awaitable[Any]]) -> bool:
    """Execute the code of a completed run over its journal, which calls no step. Returns whether it still fits."""
    assert order.options.id is not None and order.definition is not None
    client: hf.Client = order.options.client or hf.default_client()
    return await replay_run(order.options.id, order.definition, function, False, None, client) is None


async def start(order: Order, restore: Callable[[hf.RunInfo], Awaitable[T] | T], blocks: bool) -> hf.RunHandle[T]:
    """Start the run for the workers. `restore` makes the framework's result from the completed run."""
    return (await (order.options.client or hf.default_client())._start(order, blocks))._reading(restore)
