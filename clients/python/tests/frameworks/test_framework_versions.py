"""An adapter compares its framework's version before any import that could fail, and names the range."""

import importlib
import sys
from importlib import metadata
from pathlib import Path

import pytest

from holdfast_agents._adapters import versions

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
