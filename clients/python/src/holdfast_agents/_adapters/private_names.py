"""Checks the private parts of a framework when its adapter is imported, so that no run finds out that they changed."""

from __future__ import annotations

import inspect
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._values.encoding import read_signature


@dataclass(frozen=True)
class PrivateNames:
    """What an adapter needs besides the names that it imports."""

    members: Mapping[type, str]
    """The attributes and methods of each class and its objects, with spaces between them."""
    replaced: Sequence[tuple[Any, str, str]]
    """The owner, the name and the parameters of each function that the adapter replaces or overrides. Those after `*`
    are keywords, and `...` says that the replacement passes further ones on."""
    called: Sequence[tuple[Any, int, str]]
    """The functions that it calls, with the number of positional arguments and with the keywords."""

    def check(self) -> None:
        """Raises an ImportError that names all that has changed."""
        if changes := list(self._changes()):
            raise ImportError("; ".join(changes))

    def _changes(self) -> Iterator[str]:
        for owner, names in self.members.items():
            for name in sorted(set(names.split()) - _members(owner)):
                yield f"{owner.__name__} has no {name}"
        for owner, name, expected in self.replaced:
            if not hasattr(owner, name):
                yield f"{owner.__name__} has no {name}"
            elif not _has_parameters(signature := read_signature(getattr(owner, name)), expected):
                yield f"{owner.__name__}.{name} takes ({' '.join(signature.parameters)}), and not ({expected})"
        for function, count, keywords in self.called:
            try:
                read_signature(function).bind(*range(count), **dict.fromkeys(keywords.split()))
            except TypeError as error:
                yield f"{function.__qualname__} has other parameters ({error})"


def _members(owner: type) -> set[object]:
    """An attribute that only the objects have shows in the methods that set it."""
    found: set[object] = {*dir(owner), *getattr(owner, "__dataclass_fields__", ())}
    for base in owner.__mro__:
        for method in vars(base).values():
            function = inspect.unwrap(method) if inspect.isroutine(method) else None
            if inspect.isfunction(function):
                found.update(function.__code__.co_names, function.__code__.co_consts)
    return found


def _has_parameters(signature: inspect.Signature, expected: str) -> bool:
    parameters = signature.parameters.values()
    if {inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD} <= {each.kind for each in parameters}:
        return True  # This is the wrapper of a monitoring library, which hides the real ones.
    positional, _, keywords = map(str.split, expected.removesuffix("...").partition("*"))
    leading = [each.name for each in parameters if each.kind <= each.POSITIONAL_OR_KEYWORD][: len(positional)]
    others = signature.parameters.keys() - positional
    return leading == positional and (others >= set(keywords) if expected.endswith("...") else others == set(keywords))
