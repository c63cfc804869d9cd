"""An adapter compares its framework's version before any import that could fail, and names the range."""

import ast
import importlib
import re
import sys
from importlib import metadata
from pathlib import Path

import pytest

from holdfast_agents._adapters import versions
from holdfast_agents._adapters.private_names import PrivateNames

PACKAGE = Path(versions.__file__).parents[1]
ADAPTERS = {
    "langgraph": (versions.LANGGRAPH, "langgraph.pregel"),
    "openai_agents": (versions.OPENAI_AGENTS, "agents.run"),
    "pydantic_ai": (versions.PYDANTIC_AI, "pydantic_ai.durable_exec"),
}


@pytest.mark.parametrize("adapter", ADAPTERS)
@pytest.mark.parametrize(("version", "reason"), [("0.9.1", "it is too old"), ("99.0", "import of .* halted")])
def test_a_framework_that_does_not_fit_is_refused_with_the_range(monkeypatch, adapter, version, reason):
    framework, needed = ADAPTERS[adapter]
    importlib.import_module(f"holdfast_agents.{adapter}")  # The framework itself must be whole for the other tests.
    for module in [module for module in sys.modules if module.startswith(f"holdfast_agents.{adapter}")]:
        monkeypatch.delitem(sys.modules, module)
    monkeypatch.setitem(sys.modules, needed, None)
    monkeypatch.setattr(metadata, "version", lambda package: version)
    wanted = f"{framework.package}>={framework.oldest}"
    with pytest.raises(ImportError, match=f"{version}: {reason}.* needs {wanted}"):
        importlib.import_module(f"holdfast_agents.{adapter}")
    assert f'{framework.extra} = ["{wanted},' in (Path(__file__).parents[2] / "pyproject.toml").read_text()


def private_names(adapter):
    return importlib.import_module(f"holdfast_agents.{adapter}._private").NAMES


@pytest.mark.parametrize("adapter", ADAPTERS)
def test_the_import_names_each_replaced_function_with_other_parameters(monkeypatch, adapter):
    replaced = private_names(adapter).replaced
    for module in [module for module in sys.modules if module.startswith(f"holdfast_agents.{adapter}")]:
        monkeypatch.delitem(sys.modules, module)
    for owner, name, _ in replaced:
        monkeypatch.setattr(owner, name, lambda other: None)
    with pytest.raises(ImportError, match="Holdfast cannot use .*pip install") as refusal:
        importlib.import_module(f"holdfast_agents.{adapter}")
    assert re.findall(r"(\w+) takes \(other\)", str(refusal.value)) == [name for _, name, _ in replaced]


class Node:
    def __init__(self):
        self._tools = []

    def _run(self, call, kind, *, config=None):
        pass

    def _wrapped(*args, **kwargs):
        pass


def test_a_framework_that_fits_passes():
    replaced = [(Node, "_run", "self call kind * config"), (Node, "_run", "self call ..."), (Node, "_wrapped", "self")]
    assert PrivateNames({Node: "_tools _run"}, replaced, [(Node._run, 3, "config")]).check() is None


@pytest.mark.parametrize(
    ("names", "reason"),
    [
        (PrivateNames({Node: "_tools _errors"}, [], []), "^Node has no _errors$"),
        (PrivateNames({}, [(Node, "_call", "self")], []), "Node has no _call"),
        (PrivateNames({}, [(Node, "_run", "self kind call ...")], []), "Node._run takes"),
        (PrivateNames({}, [(Node, "_run", "self call kind")], []), "Node._run takes"),
        (PrivateNames({}, [(Node, "_run", "self * runtime ...")], []), "Node._run takes"),
        (PrivateNames({}, [], [(Node._run, 2, "")]), "Node._run has other parameters .*kind"),
    ],
)
def test_each_kind_of_change_is_named(names, reason):
    with pytest.raises(ImportError, match=reason):
        names.check()


def nodes(paths):
    return [node for path in paths for node in ast.walk(ast.parse(path.read_text()))]


def defined_name(node):
    match node:
        case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.Name(name, ast.Store()):
            return name
        case ast.Attribute(ast.Name("self"), name, ast.Store()):
            return name


def used_name(node):
    match node:
        case ast.Attribute(_, name) | ast.Call(ast.Name("getattr" | "hasattr"), [_, ast.Constant(name), *_]):
            return name if re.match("_[^_]", name) else None


@pytest.mark.parametrize("adapter", ADAPTERS)
def test_each_private_attribute_that_an_adapter_uses_is_checked(adapter):
    names = private_names(adapter)
    checked = set(" ".join(names.members.values()).split())
    checked |= {word for owner, name, _ in names.replaced for word in (owner.__name__, name)}
    others = ADAPTERS.keys() - {adapter}
    ours = set(map(defined_name, nodes(path for path in PACKAGE.rglob("*.py") if path.parent.name not in others)))
    # Python and OpenAI's client have these for their users.
    public = {"_asdict", "_get_running_loop", "_replace", "_request_id"}
    unchecked = set(map(used_name, nodes((PACKAGE / adapter).glob("*.py")))) - ours - checked - public
    assert not unchecked, f"list these in {adapter}/_private.py"
