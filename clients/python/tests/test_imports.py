"""The modules of the package import each other in one direction only, and pytest imports none of them by itself."""

import ast
import graphlib
import re
import subprocess
import sys
from pathlib import Path

import pytest

PACKAGE = Path(__file__).parents[1] / "src" / "holdfast_agents"
# These imports only name a type, and the other module is the one that uses this one. Add none.
ONLY_FOR_TYPES = {
    ("_typing", "workflows"),
    ("_execution.step_request", "_execution.execution"),
    ("_client.options", "client"),
}


def imports(package):
    """The modules that each module imports, also in functions and for type checkers."""
    paths = {path.relative_to(package.parent).with_suffix("").parts: path for path in package.rglob("*.py")}
    names = {parts: ".".join(parts).removesuffix(".__init__") for parts in paths}
    graph = {name: set() for name in names.values()}
    for parts, path in paths.items():
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.Import):
                graph[names[parts]] |= {alias.name for alias in node.names}
            elif isinstance(node, ast.ImportFrom):
                origin = ".".join(filter(None, [*(parts[: -node.level] if node.level else ()), node.module]))
                members = (f"{origin}.{alias.name}" for alias in node.names)
                graph[names[parts]] |= {member if member in graph else origin for member in members}
    return graph


def test_the_package_has_no_circle_of_imports():
    graph = imports(PACKAGE)
    for module, other in ONLY_FOR_TYPES:
        graph[f"{PACKAGE.name}.{module}"].discard(f"{PACKAGE.name}.{other}")
    order = list(graphlib.TopologicalSorter(graph).static_order())
    assert order.index("holdfast_agents.errors") < order.index("holdfast_agents.client")


@pytest.mark.parametrize(
    "back", ["from . import a", "import shop.a", "def late():\n from .a import x", "if False:\n from shop.a import x"]
)
def test_each_form_of_a_circle_is_found(tmp_path, back):
    (package := tmp_path / "shop").mkdir()
    (package / "a.py").write_text("from .b import y")
    (package / "b.py").write_text(back)
    with pytest.raises(graphlib.CycleError):
        graphlib.TopologicalSorter(imports(package)).prepare()


@pytest.mark.parametrize("adapter", ["langgraph", "openai_agents", "pydantic_ai", "web"])
def test_an_adapter_imports_the_private_names_of_its_framework_in_one_file(adapter):
    def has_private_import(path):
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.Import) or (isinstance(node, ast.ImportFrom) and not node.level):
                names = (f"{getattr(node, 'module', '')}.{alias.name}" for alias in node.names)
                if any(re.search(r"\._[^_]|run_internal", name) for name in names):
                    return True
        return False

    found = [path.name for path in (PACKAGE / adapter).glob("*.py") if has_private_import(path)]
    assert found == ([] if adapter == "web" else ["_private.py"])


def test_the_plugin_imports_the_package_only_when_a_test_uses_it(tmp_path):
    plugin = re.search(r'pytest11]\nholdfast = "(.*)"', (PACKAGE.parents[1] / "pyproject.toml").read_text())[1]
    (tmp_path / "test_plain.py").write_text(
        "import sys\n"
        "def test_plain(): assert 'holdfast_agents' not in sys.modules\n"
        "def test_with_fixture(holdfast): assert 'holdfast_agents' in sys.modules\n"
    )
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-p", plugin]
    ended = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert "2 passed" in ended.stdout, ended.stdout + ended.stderr
