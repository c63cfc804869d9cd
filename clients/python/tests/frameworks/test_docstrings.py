"""The reference comes from docstrings, so each public name must be on a page, and each parameter described."""

import inspect
import pkgutil
import re
import typing
from pathlib import Path

import pytest

import holdfast_agents as hf

PAGES = (Path(__file__).parents[4] / "docs/api").glob("*.md")
LISTED = {name for page in PAGES for name in re.findall(r"^::: (\S+)", page.read_text(), re.MULTILINE)}
# Users get these from the package, and do not call their constructors.
HANDED_OUT = {
    "Answer", "AsyncClient", "AsyncMap", "Call", "DurableGraph", "Guarded", "Holder", "Holdfast", "Lease", "Map",
    "Message", "Question", "Result", "Run", "RunInfo", "StoppedRun", "SyncRun", "Tool", "AsyncJobHandle",
    "AsyncRunHandle", "Erasure", "JobHandle", "ListedRun", "RunHandle", "RunPage", "Schedule", "Serving", "Emitter",
    "AsyncEffects", "Cap", "ControlChange", "ControlStatus", "EffectPage", "Effects", "RecordedEffect", "Switch",
    "HeldCall", "UndoItem", "UndoPlan", "Campaign", "Leader", "Leadership", "SharedLease", "RunAction",
    "UnfinishedRun", "UnfinishedWork", "Held",
}  # fmt: skip


def is_ours(thing):
    return getattr(thing, "__module__", "").startswith("holdfast_agents")


def described_in(text):
    sections = re.findall(r"^(?:Keyword )?Args:\n((?: .*\n?)+)", inspect.cleandoc(text), re.MULTILINE)
    return set(re.findall(r"^    \**(\w+): \S", "".join(sections), re.MULTILINE))


def docstring_of_twin(function, text):
    """The blocking and the asynchronous form of a function may share one description."""
    if not (twin := re.match(r"(?:Like|The \w+ form of) `([\w.]+)`", text)):
        return ""
    owner = [] if "." in twin[1] else function.__qualname__.split(".")[:-1]
    return pkgutil.resolve_name(f"{function.__module__}:{'.'.join([*owner, twin[1]])}").__doc__


def undescribed(function, text):
    """The parameters that have no line under `Args:`."""
    described = described_in(text) | described_in(docstring_of_twin(function, text))
    forms = typing.get_overloads(function) or [function]
    parameters = {one.name: one for form in (*forms, function) for one in inspect.signature(form).parameters.values()}
    open_ended = {name for name, one in parameters.items() if one.kind is one.VAR_KEYWORD}
    own = set(inspect.signature(function).parameters)
    if open_ended & described:  # One line covers the keywords that overloads spell out.
        return own - described - {"self", "cls"}
    return set(parameters) - described - {"self", "cls"} - (open_ended if described - own else set())


def functions(name, thing):
    """Each public function below a name, with its docstring."""
    if inspect.ismodule(thing):
        for member in thing.__all__:
            yield from functions(f"{name}.{member}", getattr(thing, member))
    elif inspect.isroutine(thing) and is_ours(thing):
        yield name, thing, thing.__doc__
    elif inspect.isclass(thing) and is_ours(thing):
        if thing.__name__ not in HANDED_OUT and not issubclass(thing, BaseException | dict | hf.StreamEvent):
            yield name, thing.__init__, thing.__init__.__doc__ or thing.__doc__
        # A framework describes the methods of its own interfaces.
        foreign = {member for base in thing.__mro__ if not is_ours(base) for member in vars(base)}
        for member, method in inspect.getmembers(thing, inspect.isroutine):
            if not member.startswith("_") and member not in foreign and callable(method):
                yield from functions(f"{name}.{member}", method)


def test_each_public_name_is_on_a_page():
    packages = [module.name for module in pkgutil.iter_modules(hf.__path__) if module.ispkg and module.name[0] != "_"]
    assert {f"holdfast_agents.{name}" for name in [*hf.__all__, *packages]} - LISTED == set()


@pytest.mark.parametrize("name", sorted(LISTED))
def test_each_parameter_is_described(name):
    found = list(functions(name, pkgutil.resolve_name(name)))
    gaps = {path: undescribed(function, text) if text else "a docstring" for path, function, text in found}
    missing = {path: gap for path, gap in gaps.items() if gap}
    assert not missing, f"not described: {missing}"
    assert [path for path, _, text in found if re.search(r"\w\.md\b", text)] == [], "say it in place"


def test_a_missing_description_is_found():
    def pay(order, *items, cents, **options): ...

    text = "Pays.\n\nArgs:\n    order: The order.\n\nRaises:\n    cents: This is no parameter."
    assert undescribed(pay, text) == {"items", "cents", "options"}
