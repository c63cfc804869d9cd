"""Turns Python's values into JSON, and back by their type hints."""

from __future__ import annotations

import dataclasses
import datetime
import enum
import functools
import inspect
import json
import math
import sys
import types
import typing
import unicodedata
import weakref
from collections.abc import Callable, Mapping, Sequence
from decimal import Decimal
from pathlib import PurePath
from typing import Annotated, Any, Literal, TypeVar, Union
from uuid import UUID

from ..errors import NotStorable
from .columns import FEWEST_ROWS, Column, Lists, Records, layouts, only_type, representatives, table_of

T = TypeVar("T")

_DEEPEST = 200
SCALARS = frozenset({type(None), bool, int, float, str})
PLAIN = SCALARS | {list, dict}
TIMES = (datetime.datetime, datetime.date, datetime.time)
COLLECTIONS = (list, tuple, set, frozenset)
TEXTUAL = (UUID, Decimal, PurePath, *TIMES)
UNIONS = (Union, types.UnionType)
LISTS = (list, set, frozenset, tuple, Sequence)
DICTIONARIES = (dict, Mapping)


class Mismatch(ValueError):
    """A value does not fit its type hint."""


Place = str | tuple[Any, str, Any] | Callable[[], Any]
"""The name of a value, or a place within one: its parent, a format and a key, or a function that returns those.

Only a message needs it as a text.
"""
Writer = Callable[[Column], list[Any]]


def spelled(place: Place) -> str:
    parts: list[str] = []
    while not isinstance(place, str):
        place, form, key = place() if callable(place) else place
        parts.append(form.format(key))
    return place + "".join(reversed(parts))


def dumped(models: Column) -> list[Any]:
    return [model.model_dump(mode="json", by_alias=True) for model in models]


def to_json(value: Any, what: Place, *, lenient: bool = False, dump: Writer = dumped) -> Any:
    """Return the value as JSON. With `lenient`, a value without such a form becomes the name of its type.

    `dump` writes the Pydantic models in it, and gets those of one class at a time.
    """
    return _json(value, what, lenient, dump, 0)


def _json(value: Any, what: Place, lenient: bool, dump: Writer, depth: int) -> Any:
    kind = type(value)
    if value is None or kind is bool or kind is str and value.isascii() or kind is int and -(2**63) <= value < 2**63:
        return value
    if kind is float and math.isfinite(value):
        return value
    if depth > _DEEPEST:
        raise NotStorable(f"{spelled(what)[:80]}… contains itself, or has more than {_DEEPEST} levels")
    if kind is list and len(value) < FEWEST_ROWS:
        return [_json(item, (what, "[{}]", index), lenient, dump, depth + 1) for index, item in enumerate(value)]
    if kind is list:
        return _json_column(value, lambda index: (what, "[{}]", index), lenient, dump, depth + 1)
    if kind is not dict:
        return _converted(value, what, lenient, dump, depth)
    for key in value:
        if type(key) is not str or not key.isascii():
            return _converted(value, what, lenient, dump, depth)
    return {key: _json(item, (what, "[{!r}]", key), lenient, dump, depth + 1) for key, item in value.items()}


def _json_column(values: Column, place: Callable[[int], Place], lenient: bool, dump: Writer, depth: int) -> list[Any]:
    """`_json` of each value. `place` gives the place of an index."""
    if len(values) >= FEWEST_ROWS and depth <= _DEEPEST:
        if _are_json_scalars(values):
            return list(values)
        if is_model(only_type(values)) and not isinstance(values[0], (Mapping, *COLLECTIONS)):
            return _json_column(dump(values), place, lenient, dump, depth + 1)
        if (table := table_of(values)) is not None and _keeps_names(table, functools.partial(place, 0), lenient):
            return table.joined(
                [
                    _json_column(column, functools.partial(_cell_place, place, table, number), lenient, dump, depth + 1)
                    for number, column in enumerate(table.columns)
                ]
            )
    return [_json(value, functools.partial(place, index), lenient, dump, depth) for index, value in enumerate(values)]


def _cell_place(place: Callable[[int], Place], table: Records | Lists, column: int, index: int) -> Place:
    row, form, key = table.locate(column, index)
    return place(row), form, key


def _keeps_names(table: Records | Lists, what: Place, lenient: bool) -> bool:
    return isinstance(table, Lists) or list(to_json(dict.fromkeys(table.names), what, lenient=lenient)) == table.names


def _are_json_scalars(values: Column) -> bool:
    kinds = set(map(type, values))
    if not kinds <= SCALARS:
        return False

    def of(kind: type) -> Column:
        return () if kind not in kinds else values if len(kinds) == 1 else [one for one in values if type(one) is kind]

    integers = of(int)
    has_64_bits = min(integers, default=0) >= -(2**63) and max(integers, default=0) < 2**63
    return has_64_bits and all(map(math.isfinite, of(float))) and _is_unicode("".join(of(str)))


def _converted(value: Any, what: Place, lenient: bool, dump: Writer, depth: int) -> Any:
    """The rest of `to_json`, for values that take more than a look at their type."""

    def part(item: Any, form: str = "", key: Any = None) -> Any:
        return _json(item, (what, form, key), lenient, dump, depth + 1)

    if isinstance(value, enum.Enum):
        return part(value.value)
    if isinstance(value, str) and _is_unicode(value):
        return str.__str__(value)  # A subclass, such as a handle, must fit the hint `str`.
    if isinstance(value, int) and -(2**63) <= value < 2**63 or isinstance(value, float) and math.isfinite(value):
        return value
    if isinstance(value, Mapping):
        keys = [part(key, "'s key") for key in value]
        if all(isinstance(key, (str, int)) for key in keys):
            # The program takes two spellings of one accented letter for the same key.
            if not lenient and len({unicodedata.normalize("NFC", str(key)) for key in keys}) < len(keys):
                raise NotStorable(f"{spelled(what)} has two keys that are the same in JSON: rename one")
            return {str(key): part(item, "[{!r}]", key) for key, item in zip(keys, value.values(), strict=True)}
    if isinstance(value, (list, tuple)):
        return [part(item, "[{}]", index) for index, item in enumerate(value)]
    if isinstance(value, (set, frozenset)):
        return sorted((part(item) for item in value), key=repr)
    if is_model(type(value)):
        return part(dump([value])[0])
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: part(getattr(value, field.name), ".{}", field.name) for field in dataclasses.fields(value)}
    if isinstance(value, TIMES):
        return value.isoformat()
    if isinstance(value, TEXTUAL):
        return str(value)
    if lenient:
        return ascii(value) if isinstance(value, (str, int, float)) else f"<{type(value).__name__}>"
    if hasattr(value, "body_iterator") or hasattr(value, "streaming_content"):  # Of Starlette, and of Django.
        raise NotStorable(
            f"{spelled(what)} is a streamed response, whose work begins only after the run: in place of an adapter's "
            "dispatch_request inside a run, let the route return holdfast_agents.web.ag_ui(…) or vercel_ai(…)"
        )
    shown = ascii(value)[:40] if isinstance(value, (str, int, float)) else f"of the type {type(value).__qualname__}"
    raise NotStorable(
        f"{spelled(what)} is {shown}, which cannot be stored as JSON: use texts, numbers of 64 bits, lists, dicts, "
        "dataclasses or Pydantic models"
    )


def from_json(hint: Any, value: Any, what: str) -> Any:
    """Build a value of the hinted type. Raises `Mismatch`. An unknown hint leaves the value alone."""
    if hint is Any or hint is type(value):
        return value
    origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
    if needs_pydantic(hint):
        return _validated(hint, value, what)
    if (meant := aliased(hint)) is not hint:
        return restored(meant, value)
    if origin is Annotated:
        return from_json(parts[0], value, what)
    if origin in UNIONS:
        return _one_of(parts, value, what)
    if origin is Literal:
        _require(value in parts, what, f"one of {', '.join(map(repr, parts))}", value)
    elif origin is None or origin is type(None):
        _require(value is None, what, "null", value)
    elif origin in (str, int, bool):
        _require(type(value) is origin, what, f"of the type {origin.__name__}", value)
    elif origin is float:
        _require(type(value) in (int, float), what, "a number", value)
        return float(value)
    elif origin in LISTS:
        return _list(origin, parts, value, what)
    elif origin in DICTIONARIES:
        _require(isinstance(value, dict), what, "an object", value)
        key_hint, item_hint = parts or (Any, Any)
        return {_key(key_hint, key, what): from_json(item_hint, item, f"{what}.{key}") for key, item in value.items()}
    elif is_record(origin):
        return _record(origin, value, what)
    elif is_named_tuple(origin) and isinstance(value, list) and len(value) == len(origin._fields):
        known = hints(origin)
        return origin(*(restored(known.get(name, Any), item) for name, item in zip(origin._fields, value, strict=True)))
    elif isinstance(origin, type) and issubclass(origin, (enum.Enum, *TEXTUAL)):
        return _scalar(origin, value, what)
    return value


def restored(hint: Any, value: Any) -> Any:
    """Like `from_json`, for a recorded value: it is returned as it is if the hint does not fit."""
    try:
        return from_json(hint, value, "")
    except Mismatch:
        return value


def to_text(value: Any, what: str) -> str:
    """Write a run's input or result. A text stands as itself, as in Swift, unless it would be read as JSON."""
    plain = to_json(value, what)
    if isinstance(plain, str) and from_text(plain) is plain:
        return plain
    return json.dumps(plain, ensure_ascii=False, sort_keys=True, separators=(",", ":"))


def from_text(text: str, hint: Any = Any) -> Any:
    """Read what `to_text` or another client has written."""
    try:
        value = json.loads(text)
    except (ValueError, RecursionError):
        value = text
    return text if hint is str and not isinstance(value, str) else restored(hint, value)


def _remembered(read: Callable[[Any], T]) -> Callable[[Any], T]:
    """Read a property of each function and method once. Reading it takes longer than the rest of a step."""
    functions: weakref.WeakKeyDictionary[Any, T] = weakref.WeakKeyDictionary()
    methods: weakref.WeakKeyDictionary[Any, T] = weakref.WeakKeyDictionary()

    def get(function: Any) -> T:
        known, key = (methods, function.__func__) if type(function) is types.MethodType else (functions, function)
        if type(key) is not types.FunctionType and type(key) is not types.BuiltinFunctionType:
            return read(function)
        try:
            return known[key]
        except KeyError:
            pass
        return known.setdefault(key, read(function))

    return get


def read_signature(function: Any, follow_wrapped: bool = True, with_types: bool = False) -> inspect.Signature:
    """Since Python 3.14, `inspect.signature` evaluates annotations, which may name what is defined later or never.

    Here they are texts. `with_types` evaluates those that can be, and the others then keep the function alive.
    """
    if sys.version_info >= (3, 14):
        from annotationlib import Format

        form = Format.FORWARDREF if with_types else Format.STRING
        return inspect.signature(function, follow_wrapped=follow_wrapped, annotation_format=form)
    return inspect.signature(function, follow_wrapped=follow_wrapped)


def set_annotations(function: Any, annotations: dict[str, Any]) -> None:
    """Since Python 3.14, `functools.wraps` passes on only `__annotate__`, which `__annotations__ = …` would clear."""
    if sys.version_info >= (3, 14):
        from annotationlib import Format, annotations_to_string

        texts = annotations_to_string(annotations)
        function.__annotate__ = lambda form: dict(texts if form == Format.STRING else annotations)
    else:
        function.__annotations__ = annotations


signature_of: Callable[[Any], inspect.Signature] = _remembered(read_signature)
_hints: Callable[[Any], dict[str, Any]] = _remembered(functools.partial(typing.get_type_hints, include_extras=True))


@_remembered
def parameter_names(function: Any) -> dict[str, None] | None:
    """The names in their order, if each parameter can be given both by its position and by its name."""
    try:
        parameters = signature_of(function).parameters
    except ValueError:  # Some functions in C have no signature.
        return None
    is_plain = all(parameter.kind is parameter.POSITIONAL_OR_KEYWORD for parameter in parameters.values())
    return dict.fromkeys(parameters) if is_plain else None


def hints(function: Any) -> Mapping[str, Any]:
    """The type hints of a function; none if they name something that is not defined at run time."""
    try:
        return _hints(function)
    except (NameError, TypeError):
        return {}


def is_model(hint: Any) -> bool:
    return isinstance(hint, type) and hasattr(hint, "model_validate") and hasattr(hint, "model_dump")


def is_unvalidated(kind: Any) -> bool:
    """Whether this is a model of a provider's package, such as `openai`, which builds them without validation.

    Their fields often break their hints, so Pydantic could not read them back.
    """
    return is_model(kind) and sum("construct" in vars(base) for base in kind.__mro__) > 1


def model_members(model: Any) -> dict[str, Any]:
    """The fields by their aliases, and the extra members."""
    known = type(model).model_fields
    own = {known[name].alias or name: value for name, value in vars(model).items() if name in known}
    return own | (model.__pydantic_extra__ or {})


def is_record(hint: Any) -> bool:
    return isinstance(hint, type) and (dataclasses.is_dataclass(hint) or hasattr(hint, "__required_keys__"))


def is_named_tuple(hint: Any) -> bool:
    return isinstance(hint, type) and hasattr(hint, "_fields") and issubclass(hint, tuple)


def aliased(hint: Any) -> Any:
    """The type behind a `NewType` or a `type` statement, or else the hint itself."""
    if type(hint).__name__ == "TypeAliasType":
        return hint.__value__
    return hint.__supertype__ if isinstance(hint, typing.NewType) else hint


def needs_pydantic(hint: Any) -> bool:
    """Whether the hint is a model, or has constraints such as `Field(gt=0)`."""
    notes = typing.get_args(hint)[1:] if typing.get_origin(hint) is Annotated else ()
    return is_model(hint) or any(type(note).__module__.startswith(("pydantic", "annotated_types")) for note in notes)


_adapters: dict[int, tuple[Any, Any]] = {}


def pydantic_adapter(hint: Any) -> Any:
    # Building one takes longer than a call. Hints need not be hashable, so each is kept beside its id.
    if id(hint) not in _adapters:
        from pydantic import TypeAdapter

        if len(_adapters) >= 1000:
            _adapters.clear()
        _adapters[id(hint)] = (hint, TypeAdapter(hint))
    return _adapters[id(hint)][1]


def _validated(hint: Any, value: Any, what: str) -> Any:
    adapter = pydantic_adapter(hint)
    built = _validated_by(adapter, value, what)
    _refuse_time_from_number(adapter, built, value, what)
    return built


def models_from_json(kind: Any, values: Column, what: str) -> list[Any]:
    """`from_json` of each value, for one class of models. Pydantic reads them in one call."""
    if len(values) < FEWEST_ROWS:
        return [_validated(kind, value, what) for value in values]
    models: list[Any] = _validated_by(pydantic_adapter(_list_of(kind)), values, what)
    for index in representatives(layouts(values)).values():
        _refuse_time_from_number(pydantic_adapter(kind), models[index], values[index], what)
    return models


@functools.lru_cache(1000)
def _list_of(kind: Any) -> Any:
    """`pydantic_adapter` knows a hint by its id."""
    return list[kind]


def _validated_by(adapter: Any, value: Any, what: str) -> Any:
    # Strict models read their own JSON only as a text. Before 2.11, Pydantic reads no field by name beside its alias.
    options = {"by_name": True} if "by_name" in signature_of(adapter.validate_json).parameters else {}
    try:
        return adapter.validate_json(json.dumps(value), **options)
    except ValueError as error:
        raise Mismatch(f"{what}: {error}") from None


def _refuse_time_from_number(adapter: Any, built: Any, value: Any, what: str) -> None:
    # A model that writes its times as numbers means Unix time.
    if _has_time_from_number(built, value) and not _has_time_from_number(
        built, adapter.dump_python(built, mode="json", by_alias=True)
    ):
        raise Mismatch(f"{what} has a number for a time, which Swift counts from 2001: send it as a text in ISO 8601")


def _has_time_from_number(built: Any, value: Any) -> bool:
    """The first element of a list stands for all."""
    if isinstance(value, dict):
        fields = built if isinstance(built, dict) else getattr(built, "__dict__", {})
        names = {field.alias: name for name, field in getattr(type(built), "model_fields", {}).items()}
        return any(_has_time_from_number(fields.get(names.get(name, name)), one) for name, one in value.items())
    if isinstance(value, list):
        return isinstance(built, list | tuple) and any(map(_has_time_from_number, built, value[:1]))
    return isinstance(built, datetime.date) and isinstance(value, int | float)


def _is_unicode(text: str) -> bool:
    try:
        return text.isascii() or bool(text.encode())
    except UnicodeEncodeError:
        return False


def _require(fits: bool, what: str, wanted: str, value: Any) -> None:
    if not fits:
        raise Mismatch(f"{what} must be {wanted}, got {json.dumps(value)[:60]}")


def _one_of(choices: tuple[Any, ...], value: Any, what: str) -> Any:
    """Several classes may accept one object. The best is the one that would have written it."""
    reasons: list[str] = []
    fitting: list[Any] = []
    for choice in choices:
        try:
            fitting.append(from_json(choice, value, what))
        except Mismatch as error:
            reasons.append(str(error))
        else:
            if not isinstance(value, (dict, list)) or fitting[0] == value:
                return fitting[0]
    if not fitting:
        raise Mismatch("; or ".join(reasons))

    def distance(built: Any) -> tuple[int, bool]:
        written = to_json(built, what, lenient=True)
        lost = value.keys() - written.keys() if isinstance(value, dict) and isinstance(written, dict) else ()
        return len(lost), written != value

    classes = [built for built in fitting if built != value]
    return classes[0] if len(classes) == 1 else min(classes, key=distance)


def _list(kind: Any, parts: tuple[Any, ...], value: Any, what: str) -> Any:
    _require(isinstance(value, list), what, "a list", value)
    if kind is tuple and parts and parts[-1] is not ...:
        _require(len(value) == len(parts), what, f"a list of {len(parts)}", value)
    else:
        parts = (parts[0] if parts else Any,) * len(value)
    items = [from_json(parts[index], item, f"{what}[{index}]") for index, item in enumerate(value)]
    return items if kind is Sequence else kind(items)


def _key(hint: Any, key: str, what: str) -> Any:
    return from_json(hint, int(key) if hint is int and key.removeprefix("-").isdecimal() else key, f"a key of {what}")


def _record(kind: Any, value: Any, what: str) -> Any:
    _require(isinstance(value, dict), what, "an object", value)
    known = hints(kind)
    fields = {name: from_json(known.get(name, Any), item, f"{what}.{name}") for name, item in value.items()}
    missing = sorted(getattr(kind, "__required_keys__", set()) - fields.keys())
    _require(not missing, what, f"an object with {', '.join(missing)}", value)
    computed = (
        {field.name for field in dataclasses.fields(kind) if not field.init} if dataclasses.is_dataclass(kind) else ()
    )
    try:
        return kind(**{name: item for name, item in fields.items() if name not in computed})
    except (TypeError, ValueError) as error:
        raise Mismatch(f"{what}: {error}") from None


def _scalar(kind: Any, value: Any, what: str) -> Any:
    try:
        if issubclass(kind, TIMES):
            # Python 3.10 does not read the Z.
            return kind.fromisoformat(value.replace("Z", "+00:00"))
        return kind(str(value) if kind is Decimal else value)
    except (ArithmeticError, AttributeError, TypeError, ValueError):
        raise Mismatch(f"{what} must be a {kind.__name__}, got {json.dumps(value)[:60]}") from None
