"""The rules of a tool or a step. This package passes them on, and the program `holdfast` judges calls by them."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ._durations import Seconds, keep_seconds
from ._values.encoding import signature_of, to_json
from .errors import Invalid
from .look_ups import LookUp
from .retries import Exceptions, Retry, check_exceptions

NameFunction = Callable[..., str | Sequence[str]]
"""Gives the names of a call. Its parameters are some of the tool's, and get their values."""
Names = str | Sequence[str] | NameFunction | Sequence[str | NameFunction]
Approve = bool | Mapping[str, Mapping[str, Any]]
Recheck = bool | Sequence[str]

_NAME_LISTS: tuple[str, ...] = ("lock", "reads", "writes")
_PLACE: re.Pattern[str] = re.compile(r"\{(?!context\.)([^{}.]+)[^{}]*\}")


@dataclass(frozen=True, kw_only=True)
class CallRules:
    """Each public field has a row in the tests' grid. None stands for a rule that nobody has given."""

    effect: str | None = None
    lock: Names | None = None
    approve: Approve | None = None
    approve_within: Seconds | None = None
    timeout: Seconds | None = None
    reads: Names | None = None
    writes: Names | None = None
    recheck: Recheck | None = None
    must_read: bool | None = None
    commutative: bool | None = None
    turn: Seconds | None = None
    attempts: int | None = None
    retry: Retry | None = None
    look_up: LookUp | None = None
    tags: bool | None = None
    refusals: Exceptions | None = None
    _undo_name: str | None = None
    """The name under which workers know the undo of a tool."""
    _undo_commutes: bool | None = None
    _tool: Any = field(default=None, compare=False, repr=False)
    """The `Tool` that has declared these rules."""
    _counts_rows: bool | None = None
    """Whether the function is a transaction, which follows a cap on rows."""

    def __post_init__(self) -> None:
        if (self.approve_within, self.timeout, self.turn) != (None, None, None):
            keep_seconds(self, "approve_within", "timeout", "turn")
        if not isinstance(self.retry, Retry | None):
            raise Invalid(f"retry must be an hf.Retry, such as hf.Retry(total_time=300), not {self.retry!r}")
        if self.refusals is not None:
            check_exceptions("refusals", self.refusals)
        if not isinstance(self.look_up, LookUp | None):
            example = "hf.LookUp(find, lands_within=30)"
            raise Invalid(f"look_up must be an hf.LookUp, such as {example}, not {self.look_up!r}")

    @classmethod
    def among(cls, values: Mapping[str, Any]) -> CallRules:
        """Pick the rules from other values, such as the arguments of a public function."""
        return cls(**{name: value for name, value in values.items() if name in cls.__dataclass_fields__})

    @classmethod
    def declared(cls, values: Mapping[str, Any]) -> CallRules:
        """Like `among`, for signatures whose defaults are False, () and "unprotected" in place of None."""
        unset: tuple[Any, ...] = ((), [], "unprotected")
        given: dict[str, Any] = cls.among(values).given
        return cls(**{name: value for name, value in given.items() if value is not False and value not in unset})

    @property
    def given(self) -> dict[str, Any]:
        return {name: value for name, value in vars(self).items() if value is not None}

    @property
    def has_approval(self) -> bool:
        return self.approve not in (None, False)

    @property
    def is_guarded(self) -> bool:
        """Whether a call has names or may need an approval, so that only a step can follow its rules."""
        return self.has_approval or self.shares_state

    @property
    def shares_state(self) -> bool:
        return bool(self.lock or self.reads or self.writes or self.tags)

    @property
    def is_read(self) -> bool:
        """Whether a call that succeeds counts as a read. It must then fail if the model gets an error and no data."""
        return self.effect == "pure" and bool(self.reads or self.tags)

    @property
    def name_arguments(self) -> list[str]:
        """The arguments that names such as "order/{order}" need."""
        places = (place for name in self.templates(*_NAME_LISTS) for place in _PLACE.findall(name))
        return [*places, *self._function_inputs]

    @property
    def _function_inputs(self) -> list[str]:
        functions = filter(callable, self.names(*_NAME_LISTS))
        return [argument for function in functions for argument in signature_of(function).parameters]

    def ignored(self, has_undo: bool) -> str | None:
        """Name a rule that has no effect, and what it needs."""
        exhausted: str = self.retry.exhausted if self.retry else "ask"
        if (self.attempts or 1) > 1 and self.effect in (None, "unprotected", "unprotected-fail") and not self.look_up:
            return "attempts, because its effect allows only one: declare it 'idempotent' or 'pure' if it is that"
        if self.turn is not None and not self.shares_state:
            return "turn, because it has no writes"
        if exhausted == "undo" and (not has_undo or self.effect == "pure"):
            return "exhausted='undo', because it has no effect with an undo: write exhausted='fail'"
        return None

    def names(self, *rules: str) -> list[str | NameFunction]:
        return [name for rule in rules for name in listed(getattr(self, rule) or ())]

    def templates(self, *rules: str) -> list[str]:
        return [name for name in self.names(*rules) if isinstance(name, str)]

    def overridden(self, other: CallRules) -> CallRules:
        return CallRules(**self.given | other.given)

    def extended(self, table: CallRules, name: str) -> CallRules:
        """Add the rules of a table to those of the function `name`. Raises `Invalid` if they contradict each other."""
        rules: dict[str, Any] = self.given
        for rule, value in table.given.items():
            if rule in _NAME_LISTS:
                rules[rule] = list(dict.fromkeys(self.names(rule) + table.names(rule)))
            elif rules.setdefault(rule, value) != value and rule != "_tool":
                raise Invalid(
                    f"@hf.tool gives {name!r} {rule}={rules[rule]!r}, and the table {rule}={value!r}: remove one"
                )
        return CallRules(**rules)

    def check_arguments(self, name: str, arguments: Collection[str]) -> None:
        """Refuse a rule about an argument that the function lacks. The program does not know its signature."""
        for argument in self.name_arguments + (list(self.approve) if isinstance(self.approve, Mapping) else []):
            if argument not in arguments:
                raise Invalid(f"a rule of {name} names '{argument}', but its arguments are: {', '.join(arguments)}")

    def fields(self, values: Callable[[], Mapping[str, Any]] | None = None) -> dict[str, Any]:
        """The rules in the words of the protocol. `values` gives the call's arguments as its function gets them."""
        fields: dict[str, Any] = {}
        functions = NameFunctions(self._function_inputs, values)
        for rule, value in self.given.items():
            if rule in _NAME_LISTS:
                may_list = rule == "reads" and self.effect == "pure"
                templates = [each for name in listed(value) for each in functions.templates(rule, name, may_list)]
                fields["locks" if rule == "lock" else rule] = templates
            elif rule == "_tool":
                fields["tool_names"] = [value.name]
            elif rule.startswith("_"):
                fields[rule[1:]] = value
            elif rule != "refusals":
                fields[rule] = value._fields() if isinstance(value, Retry | LookUp) else to_json(value, rule)
        if self.retry is not None and self.retry._key_lifetime is not None:
            fields["key_lifetime"] = self.retry._key_lifetime
        return fields | {"name_function": functions} if functions.places else fields


class NameFunctions(list[str]):
    """The functions that give a call's names. In a message this is the list of the arguments that they take.

    The engine asks for their results once, and records them. They fill places such as `{$0}`, because a template would
    read the braces in a name as places.
    """

    def __init__(self, inputs: list[str], values: Callable[[], Mapping[str, Any]] | None) -> None:
        super().__init__(inputs)
        self._values = values
        self.places: dict[str, tuple[str, NameFunction, bool]] = {}

    def templates(self, rule: str, name: str | NameFunction, may_list: bool) -> list[str]:
        if isinstance(name, str):
            return [name]
        if self._values is None:
            raise Invalid(f"a function cannot give the {rule} of this call: write a name such as 'order/{{order}}'")
        place = f"${len(self.places)}"
        self.places[place] = (rule, name, may_list)
        return [f"{{{place}}}", f"{{{place}s}}/*"] if may_list else [f"{{{place}}}"]

    def results(self) -> dict[str, list[str]]:
        assert self._values is not None
        given, results = self._values(), dict[str, list[str]]()
        for place, (rule, function, may_list) in self.places.items():
            result = function(**{argument: given[argument] for argument in signature_of(function).parameters})
            names = [result] if isinstance(result, str) else list(result)
            if not all(isinstance(each, str) for each in names):
                raise Invalid(f"the function in {rule} must return a text or a list of texts, not {result!r}")
            lists = [each for each in names if rule == "reads" and each.endswith("/*")]
            if lists and not may_list:
                raise Invalid(f"only a pure call can read {lists[0]!r}: read and write a name of the set instead")
            results[place] = [each for each in names if each not in lists]
            results[f"{place}s"] = [each.removesuffix("/*") for each in lists]
        return results


NO_RULES: CallRules = CallRules()


def listed(names: Names) -> list[str | NameFunction]:
    return [names] if isinstance(names, str) or callable(names) else list(names)
