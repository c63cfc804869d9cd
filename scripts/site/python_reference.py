"""An extension for Griffe, which reads the package's sources for the reference without importing them."""

import re
from typing import Any

import griffe

TWIN: re.Pattern[str] = re.compile(r"^(Like|The blocking form of) `(\w*(?:Client|Handle|Run)\.\w+)`")


class AsUsersSeeIt(griffe.Extension):  # type: ignore[misc]
    def on_class(self, *, cls: griffe.Class, **_: Any) -> None:
        for name, member in list(cls.members.items()):
            if isinstance(member, griffe.Attribute) and str(member.value).startswith("blocking("):
                cls.set_member(name, blocking_form(member))
        if "dataclass" in cls.labels and cls.docstring and "Args:" not in cls.docstring.value:
            # The reference leaves out members without a docstring, but a record must show all its fields.
            for field in cls.attributes.values():
                field.docstring = field.docstring or griffe.Docstring("")
        # A constructor that nothing describes is one that only the package calls.
        constructor = cls.members.get("__init__")
        if constructor and not any("Args:" in part.docstring.value for part in (cls, constructor) if part.docstring):
            cls.del_member("__init__")

    def on_function(self, *, func: griffe.Function, **_: Any) -> None:
        if func.docstring:
            func.docstring.value = TWIN.sub(r"\1 [`\2`][holdfast_agents.\2]", func.docstring.value)
        # Where `**options` stands for the keywords of the last overload, that one tells the reader more.
        if func.overloads and len(func.overloads[-1].parameters) > len(func.parameters) + 1:
            positional = [one for one in func.parameters if one.kind is griffe.ParameterKind.positional_only]
            names: set[str] = {one.name for one in positional}
            keywords = [one for one in func.overloads[-1].parameters if one.name not in names]
            func.parameters = griffe.Parameters(*positional, *keywords)


def blocking_form(attribute: griffe.Attribute) -> griffe.Function:
    """Turns `ask = blocking(Run.ask)` into a method that links to its original."""
    written = attribute.value.arguments[0]
    original = attribute.modules_collection[written.canonical_path]
    summary: str = original.docstring.lines[0]
    return griffe.Function(
        attribute.name,
        lineno=attribute.lineno,
        parameters=original.parameters,
        returns=original.returns,
        docstring=griffe.Docstring(f"{summary} This is the blocking form of [`{written}`][holdfast_agents.{written}]."),
    )
