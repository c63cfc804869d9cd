"""Passes the rules of tools and steps on to the program `holdfast`, which alone judges calls by them."""

from __future__ import annotations

import difflib
import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ._values.encoding import to_json
from .errors import Invalid
from .look_ups import LookUp
from .retries import Retry

Names = str | Sequence[str]
Approve = bool | Mapping[str, Mapping[str, Any]]
Recheck = bool | Sequence[str]

_NAME_LISTS: tuple[str, ...] = ("lock", "reads", "writes")
_PLAIN_RULES: tuple[str, ...] = ("effect", "attempts", "must_read", "turn")


def listed(names: Names) -> list[str]:
    return [names] if isinstance(names, str) else list(names)


def is_guarded(options: Mapping[str, Any]) -> bool:
    """Whether a call has names or may need an approval, so that only a step can follow its rules."""
    return options.get("approve", False) is not False or any(options.get(rule) for rule in _NAME_LISTS)


def rule_fields(options: Mapping[str, Any]) -> dict[str, Any]:
    """The rules among the options, in the words of the protocol."""
    fields = {rule: options[rule] for rule in _PLAIN_RULES if rule in options}
    for rule in _NAME_LISTS:
        if options.get(rule):
            fields["locks" if rule == "lock" else rule] = listed(options[rule])
    for rule in ("approve", "recheck"):
        if options.get(rule, False) is not False:
            fields[rule] = to_json(options[rule], rule)
    if (retry := options.get("retry")) is not None:
        if not isinstance(retry, Retry):
            raise Invalid(f"retry must be an hf.Retry, such as hf.Retry(total_time=300), not {retry!r}")
        fields["retry"] = retry._fields()
    if (look_up := options.get("look_up")) is not None:
        if not isinstance(look_up, LookUp):
            raise Invalid(f"look_up must be an hf.LookUp, such as hf.LookUp(find, lands_within=30), not {look_up!r}")
        fields["look_up"] = look_up._fields()
    return fields


def name_arguments(options: Mapping[str, Any]) -> list[str]:
    """The arguments that names such as "order/{order}" need."""
    names = [name for rule in _NAME_LISTS for name in listed(options.get(rule) or ())]
    return [argument for name in names for argument in re.findall(r"\{(?!context\.)([^{}]+)\}", name)]


def check_arguments(name: str, options: Mapping[str, Any], arguments: Collection[str]) -> None:
    """Refuse a rule about an argument that the function lacks. The program does not know its signature."""
    approve = options.get("approve", False)
    for argument in name_arguments(options) + (list(approve) if isinstance(approve, Mapping) else []):
        if argument not in arguments:
            raise Invalid(f"a rule of {name} names '{argument}', but its arguments are: {', '.join(arguments)}")


def near_misses(table: Collection[Mapping[str, Any]]) -> list[tuple[str, str]]:
    """Pairs of a name that is only written and one that is only read, which look as if they should be the same."""

    def patterns(*rules: str) -> dict[str, str]:
        names = (name for options in table for rule in rules for name in listed(options.get(rule) or ()))
        return {re.sub(r"\{[^{}]+\}", "{}", name): name for name in names}

    written, read = patterns("writes", "lock"), patterns("reads")
    return [
        (written[own], read[other])
        for own in sorted(written.keys() - read)
        for other in difflib.get_close_matches(own, read.keys() - written, n=1, cutoff=0.85)
    ]
