"""Follows docs/tutorial as a reader does: in an empty folder and one shell, with only the files that the pages add."""

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from releases import free_port

ROOT: Path = Path(__file__).parents[4]
EXAMPLE: Path = ROOT / "Examples/support"
PAGES: list[Path] = sorted((ROOT / "docs/tutorial").glob("*.md"))
# The tests have the packages already. The pages stop their own processes, and the trap does so if one fails halfway.
PRELUDE: str = """
set -e
pip() { :; }
pytest() { PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 python -m pytest -p holdfast_agents.testing.plugin "$@"; }
uvicorn() { exec python -m uvicorn "$@"; }
trap 'kill $(jobs -pr) 2>/dev/null || :; wait; holdfast cluster down --quiet || :' EXIT
"""
AUDIT: str = """
python - <<END
import psycopg
query = psycopg.connect("$DATABASE_URL").execute
print("credit", *query("SELECT sum(credit) FROM orders").fetchone())
print(*(row[0] for row in query("SELECT reference FROM ledger WHERE reference LIKE 'refund/%' ORDER BY id")))
END
"""


def blocks(language: str, text: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.DOTALL | re.MULTILINE)


def commands(page: Path) -> str:
    """The page as a script. Its files come first: those of the example, and those that the reader saves."""
    text = page.read_text()
    added = "".join(re.findall(r"\bAdd\s(.*?)\sto\sthe\sfolder", text, re.DOTALL))
    lines = [f"cp {shlex.quote(str(EXAMPLE / name))} ." for name in re.findall(r"\[`(.+?)`\]", added)]
    saved = re.findall(r"[Ss]ave [a-z ]+ as `(\S+)`.*?```python\n(.*?)```", text, re.DOTALL)
    assert len(saved) == len(blocks("python", text)), f"a block of {page.name} has no file"
    lines += [f"printf %s {shlex.quote(code)} >{name}" for name, code in saved]
    return "\n".join([*lines, *blocks("sh", text)])


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_each_excerpt_is_in_the_example(page: Path) -> None:
    sources = [file.read_text() for file in EXAMPLE.glob("*.py")]
    for excerpt in blocks("py", page.read_text()):
        assert any(excerpt in source for source in sources), excerpt


def test_the_commands_print_what_the_pages_show(tmp_path: Path) -> None:
    script = PRELUDE + "\n".join(map(commands, PAGES)) + AUDIT
    script = re.sub(r"undo-[0-9a-f]{12}", "$(grep -oE 'undo-[0-9a-f]{12}' printed | tail -1)", script)
    ports = {"8000": str(free_port()), "7700": str(free_port())}
    script = re.sub(r"\b(8000|7700)\b", lambda port: ports[port[0]], script)
    program = Path(os.environ["HOLDFAST_PROGRAM"])
    folders = [Path(sys.executable).parent, program.parent, os.environ["PATH"]]
    variables = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    variables.update(PATH=os.pathsep.join(map(str, folders)))
    shell = re.findall(r"^holdfast cluster postgres .*", PAGES[1].read_text(), re.MULTILINE)[0].split()

    with (tmp_path / "printed").open("w") as output:
        command = ["timeout", "480", *shell, "-c", script]
        ended = subprocess.run(command, cwd=tmp_path, env=variables, stdout=output, stderr=output, check=False)

    printed = (tmp_path / "printed").read_text()
    assert ended.returncode == 0, printed
    rest = printed
    shown = "".join(block for page in PAGES for block in blocks("text", page.read_text()))
    for piece in re.split("[\n…]", shown):
        assert piece in rest, f"{piece!r} is missing or out of order in:\n{printed}"
        rest = rest[rest.index(piece) + len(piece) :]
    assert "credit 0\nrefund/17 refund/19\n" in rest
