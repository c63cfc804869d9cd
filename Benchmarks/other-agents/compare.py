"""Crash-tests the same payment agent on each system, and prints the tables of docs/other-agents.md.

    compare.py HOLDFAST REPORTS [SYSTEM ...]

REPORTS is a folder. It gets each test's crash file, JSON and page, and the tables show all results that it has.
"""

import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from importlib.metadata import version
from pathlib import Path

import local_servers

HERE: Path = Path(__file__).resolve().parent
HOLDFAST: str = str(Path(sys.argv[1]).resolve())
REPORTS: Path = Path(sys.argv[2]).resolve()
BANKS: dict[str, str] = {"keys": "The bank knows keys", "no-keys": "The bank knows no keys"}
OUTCOMES: list[str] = ["right", "keys", "waits", "twice", "lost", "stuck", "undecided"]
Variables = dict[str, str]


@contextmanager
def postgresql() -> Iterator[Variables]:
    with local_servers.postgresql() as url:
        yield {"DATABASE_URL": url}


@contextmanager
def temporal() -> Iterator[Variables]:
    with local_servers.temporal() as address:
        yield {"TEMPORAL_ADDRESS": address}


@contextmanager
def cluster() -> Iterator[Variables]:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([HOLDFAST, "cluster", "up", "--nodes", "3", "--dir", folder, "--quiet"], check=True)
        try:
            yield {"HOLDFAST_DIR": folder, "HOLDFAST_NODES": "", "HOLDFAST_STORE": "", "HOLDFAST_PROGRAM": HOLDFAST}
        finally:
            subprocess.run([HOLDFAST, "cluster", "down", "--dir", folder, "--quiet"], check=True)


@contextmanager
def preloaded(modules: list[str]) -> Iterator[list[str]]:
    """Gives the command that starts a script."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        preload, path = str(HERE / "preload.py"), f"{folder}/socket"
        with local_servers.servers([[sys.executable, preload, "serve", path, *modules]], Path(path).is_socket):
            yield [sys.executable, "-S", preload, "run", path]


@dataclass
class System:
    title: str
    packages: list[str]
    # The modules that are imported once, before the processes of the agent are forked.
    modules: list[str]
    servers: Callable[[], AbstractContextManager[Variables]] = lambda: nullcontext({})


OPENAI_AGENTS: list[str] = ["agents", "openai.resources"]
LANGGRAPH: list[str] = ["langchain.agents", "langchain_openai", "langgraph.checkpoint.postgres", "openai.resources"]
PYDANTIC_AI: list[str] = ["pydantic_ai", "pydantic_ai.models.openai", "openai.resources"]
SYSTEMS: dict[str, System] = {
    "openai_agents": System("OpenAI Agents SDK", ["openai-agents"], OPENAI_AGENTS),
    "langgraph": System("LangGraph", ["langgraph", "langgraph-checkpoint-postgres"], LANGGRAPH, postgresql),
    "dbos": System("DBOS", ["dbos"], ["dbos", "psycopg", "sqlalchemy.dialects.postgresql"], postgresql),
    "temporal": System("Temporal", ["temporalio"], ["temporalio.client", "temporalio.worker"], temporal),
    "agent_file": System("Holdfast, agent file", [], []),
    "holdfast-pydantic_ai": System("Holdfast under Pydantic AI", ["pydantic-ai-slim"], PYDANTIC_AI, cluster),
    "holdfast-langgraph": System("Holdfast under LangGraph", [], LANGGRAPH, cluster),
    "holdfast-openai_agents": System("Holdfast under the OpenAI Agents SDK", [], OPENAI_AGENTS, cluster),
}


def crash_file(name: str, bank: str, python: list[str]) -> Path:
    if name == "agent_file":
        return HERE / f"agent-{bank}.yml"
    system, _, framework = name.partition("-")
    effect = {"variable": "BANK_URL", "request": "POST /transfer"}
    content = {
        "start": f"exec {shlex.join([*python, str(HERE / f'with_{system}.py')])} {{run}} {bank} {{dir}} {framework}",
        "model": {"script": str(HERE / "plan.json")},
        "effects": [effect | ({"keys": "Idempotency-Key"} if bank == "keys" else {})],
        "takeover": "20s",
        "timeout": "3m",
    }
    path = REPORTS / f"{name}-{bank}.yml"
    path.write_text(json.dumps(content, indent=2))
    return path


def test(name: str) -> None:
    with SYSTEMS[name].servers() as variables, preloaded(SYSTEMS[name].modules) as python:
        for bank in BANKS:
            print(f"{SYSTEMS[name].title}: {BANKS[bank].lower()}", file=sys.stderr)
            command = [HOLDFAST, "verify", "agent", str(crash_file(name, bank, python)), "--json"]
            command += ["--model", f"scripted:{HERE / 'plan.json'}", "--html", str(REPORTS / f"{name}-{bank}.html")]
            result = subprocess.run(command, env=os.environ | variables, stdout=subprocess.PIPE)
            if not result.stdout:
                sys.exit(f"the test gave no report: {shlex.join(command)}")
            (REPORTS / f"{name}-{bank}.json").write_bytes(result.stdout)


def show(bank: str) -> None:
    print(f"\n### {BANKS[bank]}\n")
    print(f"| system | {' | '.join(OUTCOMES)} | goes wrong in |\n|---|{'--:|' * len(OUTCOMES)}---|")
    for name, system in SYSTEMS.items():
        if (path := REPORTS / f"{name}-{bank}.json").exists():
            runs = [run for run in json.loads(path.read_text())["runs"] if "fault" in run or "finding" in run]
            counts = [str(sum(run["outcome"] == outcome for run in runs) or "") for outcome in OUTCOMES]
            failed = ", ".join(run["name"] for run in runs if "finding" in run)
            print(f"| {system.title} | {' | '.join(counts)} | {failed} |")


def main() -> None:
    names = sys.argv[3:] or list(SYSTEMS)
    if unknown := set(names) - set(SYSTEMS):
        sys.exit(f"there is no system {min(unknown)}; there are {', '.join(SYSTEMS)}")
    REPORTS.mkdir(parents=True, exist_ok=True)
    for name in names:
        test(name)
    for bank in BANKS:
        show(bank)
    packages = sorted({package for system in SYSTEMS.values() for package in system.packages})
    print(f"\nVersions: {', '.join(f'{package} {version(package)}' for package in packages)}.")
    print(f"The pages with the timelines are in {REPORTS}.")


main()
