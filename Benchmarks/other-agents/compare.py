"""Tests the same agents on each system, with faults and with a race, for docs/evidence/systems-compared.md.

    compare.py HOLDFAST REPORTS [crashes|races] [SYSTEM ...]

REPORTS is a folder. It gets each test's crash file, JSON and page, and the tables show all results that it has.
"""

import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass
from importlib.metadata import version
from pathlib import Path
from typing import Any

import local_servers

HERE: Path = Path(__file__).resolve().parent
HOLDFAST: str = str(Path(sys.argv[1]).resolve())
REPORTS: Path = Path(sys.argv[2]).resolve()
BANKS: dict[str, str] = {"keys": "The bank knows keys", "no-keys": "The bank knows no keys"}
KINDS: set[str] = {"crashes", "races"}
PROTECTIONS: list[str] = ["plain", "protected"]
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
    # A look-up matters only for crashes at the bank without keys.
    looks_up: bool = False


OPENAI_AGENTS: list[str] = ["agents", "openai.resources"]
LANGGRAPH: list[str] = ["langchain.agents", "langchain_openai", "langgraph.checkpoint.postgres", "openai.resources"]
PYDANTIC_AI: list[str] = ["pydantic_ai", "pydantic_ai.models.openai", "openai.resources"]
SYSTEMS: dict[str, System] = {
    "openai_agents": System("OpenAI Agents SDK", ["openai-agents"], OPENAI_AGENTS),
    "langgraph": System("LangGraph", ["langgraph", "langgraph-checkpoint-postgres"], LANGGRAPH, postgresql),
    "dbos": System("DBOS", ["dbos"], ["dbos", "psycopg", "sqlalchemy.dialects.postgresql"], postgresql),
    "temporal": System("Temporal", ["temporalio"], ["temporalio.client", "temporalio.worker"], temporal),
    "agent_file": System("Holdfast, agent file", [], []),
    "look_up": System("Holdfast, agent file with a look-up", [], [], looks_up=True),
    "holdfast-pydantic_ai": System("Holdfast under Pydantic AI", ["pydantic-ai-slim"], PYDANTIC_AI, cluster),
    "holdfast-langgraph": System("Holdfast under LangGraph", [], LANGGRAPH, cluster),
    "holdfast-openai_agents": System("Holdfast under the OpenAI Agents SDK", [], OPENAI_AGENTS, cluster),
}


def crash_file(name: str, bank: str, python: list[str]) -> Path:
    if name == "agent_file":
        return HERE / f"agent-{bank}.yml"
    if name == "look_up":
        return HERE / "agent-look-up.yml"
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


def race_file(name: str, protection: str, python: list[str]) -> Path:
    tasks = [
        {
            "task": f"Add {cents} cents to Ann's account.",
            "calls": [
                {"read": "get_account", "with": {"name": "ann"}},
                {"write": "set_balance", "with": {"name": "ann", "cents": f"{{cents}} + {cents}"}},
            ],
        }
        for cents in (30, 50)
    ]
    # The patience is long, so that a slow task does not look blocked and hide an interleaving.
    content: dict[str, Any] = {"data": {"ann": {"cents": 100}}, "race": tasks, "patience": "10s", "timeout": "3m"}
    read: dict[str, str]
    if name == "agent_file":
        content["agent"] = str(HERE / f"clerk-{protection}.yml")
        read, write = {"tool": "get_account"}, {"tool": "set_balance"}
    else:
        system, _, framework = name.partition("-")
        program = shlex.join([*python, str(HERE / f"race_{system}.py")])
        content["start"] = f"exec {program} {{run}} {protection} {{race}} {{task}} {framework}"
        read, write = ({"variable": "BANK_URL", "request": f"{verb} /accounts/{{name}}"} for verb in ("GET", "PUT"))
        # Only this program needs a bank that checks versions.
        write |= {"version": "If-Match"} if (name, protection) == ("openai_agents", "protected") else {}
    content |= {"reads": [read | {"record": "{name}"}], "effects": [write | {"record": "{name}"}]}
    path = REPORTS / f"{name}-{protection}.yml"
    path.write_text(json.dumps(content, indent=2))
    return path


def verify(file: Path, report: str, variables: Variables, *options: str) -> None:
    print(report, file=sys.stderr)
    command = [HOLDFAST, "verify", "agent", str(file), "--json", "--html", str(REPORTS / f"{report}.html"), *options]
    result = subprocess.run(command, env=os.environ | variables, stdout=subprocess.PIPE)
    if not result.stdout:
        sys.exit(f"the test gave no report: {shlex.join(command)}")
    (REPORTS / f"{report}.json").write_bytes(result.stdout)


def test(name: str, kinds: set[str]) -> None:
    with SYSTEMS[name].servers() as variables, preloaded(SYSTEMS[name].modules) as python:
        looks_up = SYSTEMS[name].looks_up
        for bank in (["no-keys"] if looks_up else BANKS) if "crashes" in kinds else []:
            script = f"scripted:{HERE / 'plan.json'}"
            verify(crash_file(name, bank, python), f"{name}-{bank}", variables, "--model", script)
        for protection in PROTECTIONS if "races" in kinds and not looks_up else []:
            verify(race_file(name, protection, python), f"{name}-{protection}", variables)


def show_races() -> None:
    print("\n### Two tasks, one account\n")
    print("| system | plain | protected |\n|---|---|---|")
    for name, system in SYSTEMS.items():
        paths = [REPORTS / f"{name}-{protection}.json" for protection in PROTECTIONS]
        if all(path.exists() for path in paths):
            tallies = [Counter(run["outcome"] for run in json.loads(path.read_text())["runs"]) for path in paths]
            cells = [", ".join(f"{count} {outcome}" for outcome, count in tally.items()) for tally in tallies]
            print(f"| {system.title} | {' | '.join(cells)} |")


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
    kinds = KINDS.intersection(sys.argv[3:]) or KINDS
    names = [word for word in sys.argv[3:] if word not in KINDS] or list(SYSTEMS)
    if unknown := set(names) - set(SYSTEMS):
        sys.exit(f"there is no system {min(unknown)}; there are {', '.join(SYSTEMS)}")
    REPORTS.mkdir(parents=True, exist_ok=True)
    for name in names:
        test(name, kinds)
    for bank in BANKS if "crashes" in kinds else []:
        show(bank)
    if "races" in kinds:
        show_races()
    packages = sorted({package for system in SYSTEMS.values() for package in system.packages})
    print(f"\nVersions: {', '.join(f'{package} {version(package)}' for package in packages)}.")
    print(f"The pages with the timelines are in {REPORTS}.")


main()
