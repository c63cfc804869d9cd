"""A user's table of effects: its rules, those that the tools bring along, and the check of its names."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Mapping
from typing import Any, Literal, TypedDict, get_args

import holdfast_agents as hf

from .._collisions import warn
from .._durations import Seconds
from .._rules import CallRules, Names, Recheck
from ..retries import Exceptions
from ..tools import rules_of, tool_behind

# "unprotected-fail" is left out: a framework would show that failure to the model, which would call the tool again.
# A tool with "delegate" is no step. It only runs another agent, which records its own steps.
Effect = Literal["pure", "idempotent", "unprotected", "unprotected-repeat", "delegate"]
DELEGATE: CallRules = CallRules(effect="delegate")


class ToolOptions(TypedDict, total=False):
    effect: Effect
    lock: str
    approve: bool | dict[str, Any]
    approve_within: Seconds
    timeout: Seconds
    attempts: int
    retry: hf.Retry
    look_up: hf.LookUp
    reads: Names
    writes: Names
    recheck: Recheck
    must_read: bool
    commutative: bool
    turn: Seconds
    tags: bool
    refusals: Exceptions


Tools = Mapping[str, Effect | ToolOptions]
"""The effect or the options of tools, by their names. All other tools are unprotected."""


def read_table(tools: Tools | None) -> dict[str, CallRules]:
    """Checks what a user has declared, before any run depends on it."""
    table: dict[str, CallRules] = {}
    for name, declared in (tools or {}).items():
        options: Mapping[str, Any] = {"effect": declared} if isinstance(declared, str) else declared
        if unknown := sorted(options.keys() - CallRules.__dataclass_fields__.keys()):
            known = ", ".join(ToolOptions.__annotations__)
            raise hf.Invalid(f"{name!r} has the unknown option {unknown[0]!r}: the options are {known}")
        table[name] = _checked(name, CallRules(**options))
    for written, read in _near_misses(table.values()):
        warn(f"no tool reads {written!r}, so its writes are not checked against reads. Did you mean {read!r}?")
    return table


def rules_under(entry: CallRules, function: object) -> CallRules:
    """The rules of a framework's tool, from its entry in the table and from `@hf.tool` on its function."""
    run, declared = hf.current_run(), tool_behind(function)
    if declared is None or (run is not None and run._execution.replay_rules.ignores_declared_rules):
        return entry
    if entry == DELEGATE:
        raise hf.Invalid(f"{declared.name!r} delegates, so it is no step: remove @hf.tool from it")
    return _checked(declared.name, rules_of(declared, entry))


def needs_run(rules: CallRules) -> bool:
    """Whether a call outside of a run would skip a protection. Reads alone protect nothing."""
    return rules.approve not in (None, False) or bool(rules.lock or rules.writes)


def refuse_unknown_names(declared: Collection[str], known: Collection[str]) -> None:
    """For agents whose tools are fixed. The tool that a wrong name was meant for would skip its rules."""
    if unknown := sorted(set(declared) - set(known)):
        raise hf.Invalid(
            f"the table of effects names {unknown[0]!r}, but no tool has that name. Name each tool as the model sees "
            f"it: {', '.join(sorted(known)) or 'there are none'}"
        )


def refuse_unnamed_tools(unmatched: Collection[str], unnamed: Collection[str]) -> None:
    """For agents whose tools may appear later. A name that has met no tool may be meant for one without an entry."""
    if unmatched and unnamed:
        raise hf.Invalid(
            f"the table of effects names {min(unmatched)!r}, but no tool has that name now, so {min(unnamed)!r} was "
            "not called. Correct the name. If it means a tool that comes later, or one of an inner agent, name these "
            f"too: {', '.join(sorted(unnamed))}"
        )


def reject_inside_step(name: str, rules: CallRules) -> None:
    """A call inside a step is not a step, so it would silently skip its rules."""
    outer = hf.current_call()
    if outer is not None and rules.effect != "pure" and name != outer.name and rules._tool is None:
        outer._findings.watch.check(name, outer.name)
    if outer is not None and rules.is_guarded and not (outer._is_repeat and rules.is_read):
        raise hf.Error(
            f"{name!r} has an approval, a lock, reads or writes, but its agent runs inside the step {outer.name!r}: "
            f'give {outer.name!r} the effect "delegate"'
        )


def _checked(name: str, rules: CallRules) -> CallRules:
    if rules.effect not in (None, *get_args(Effect)):
        known = ", ".join(get_args(Effect))
        raise hf.Invalid(f"{name!r} has the effect {rules.effect!r}, but the tools of a framework take only {known}")
    if rules.effect == "delegate" and rules != DELEGATE:
        raise hf.Invalid(f"{name!r} delegates, so it takes no other option: give them to the other agent's tools")
    return rules


def _near_misses(table: Collection[CallRules]) -> list[tuple[str, str]]:
    """Pairs of a name that is only written and one that is only read, which look as if they should be the same."""

    def patterns(*kinds: str) -> dict[str, str]:
        return {re.sub(r"\{[^{}]+\}", "{}", name): name for rules in table for name in rules.templates(*kinds)}

    written, read = patterns("writes", "lock"), patterns("reads")
    prefixes = tuple(name.removesuffix("*") for name in read if name.endswith("/*"))
    return [
        (written[own], read[other])
        for own in sorted(written.keys() - read)
        if not own.startswith(prefixes)
        for other in difflib.get_close_matches(own, read.keys() - written, n=1, cutoff=0.85)
    ]
