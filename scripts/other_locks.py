#!/usr/bin/env python3
"""Judges published lock libraries with `holdfast verify`: each release with a known bug, and a sound one beside it.

    scripts/other_locks.py                  all releases, once
    scripts/other_locks.py --runs 10 redis  the releases whose names contain "redis", with ten seeds

It installs them from PyPI into .build/other-locks. The exit status is 1 if a bug is missed or a sound release fails.
"""

import argparse
import json
import os
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


@dataclass(frozen=True)
class Release:
    """The first package is the library. A release without findings is a sound one."""

    adapter: str
    packages: str
    findings: tuple[str, ...] = ()

    @property
    def name(self) -> str:
        return self.packages.split()[0].replace("==", " ")


# Each sound release follows those that it repairs or replaces. docs/verify/lock-libraries.md describes the bugs.
RELEASES = [
    Release("redis_py_2", "redis==2.9.1", ("former-holder/release",)),
    Release("redis_py_2", "redis==2.10.6", ("former-holder/release", "stuck-lock/acquire")),
    Release("beaker_redis", "beaker==1.10.0 redis==3.5.3", ("former-holder/release", "stuck-lock/acquire")),
    Release("beaker_redis", "beaker==1.14.1 redis==3.5.3", ("former-holder/release",)),
    Release("redis_py_2", "redis==3.0.1"),
    Release("redis_py", "redis==8.1.0"),
    Release("sherlock_redis", "sherlock==0.4.0 redis==5.2.1", ("short-extension",)),
    Release("sherlock_redis", "sherlock==0.4.1 redis==5.2.1"),
    Release("python_redis_lock", "python-redis-lock==3.3.1 redis==3.5.3", ("missed-turn",)),
    Release("python_redis_lock", "python-redis-lock==3.4.0 redis==3.5.3"),
    Release("walrus_lock", "walrus==0.8.0 redis==3.5.3", ("missed-turn",)),
    Release("walrus_lock", "walrus==0.8.1 redis==3.5.3"),
    Release("portalocker_redis", "portalocker==4.1.0 redis==5.2.1", ("two-holders/acquire",)),
    Release("portalocker_redis", "portalocker==4.2.0 redis==5.2.1"),
    Release("redlock_1", "redlock==1.2.0 redis==5.2.1", ("minority",)),
    Release("redlock_py", "redlock-py==1.0.8 redis==5.2.1", ("minority",)),
    Release("pottery_redlock", "pottery==3.0.1 redis==5.2.1"),
]


@dataclass(frozen=True)
class Run:
    status: int
    findings: frozenset[str]
    seconds: float
    output: str

    def is_expected(self, release: Release) -> bool:
        return self.status == 1 and self.findings >= set(release.findings) if release.findings else self.status == 0


def install(release: Release) -> Path:
    """Several of the libraries have the same module, so each release gets a folder."""
    folder = ROOT / ".build/other-locks" / release.packages.replace(" ", "+")
    if not (folder / "complete").exists():
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--upgrade"]
        environment = os.environ | {"PIP_ROOT_USER_ACTION": "ignore"}
        subprocess.run([*pip, "--target", str(folder), *release.packages.split()], check=True, env=environment)
        (folder / "complete").touch()
    return folder


def judge(holdfast: str, release: Release, seed: int, options: list[str]) -> Run:
    """A search ends soon after its first finding. Accepting the known bugs that it has found lets it reach the rest."""
    run = verify(holdfast, release, seed, options)
    missing = tuple(finding for finding in release.findings if finding not in run.findings)
    if run.status != 1 or len(missing) in (0, len(release.findings)):
        return run
    accepted = ["--accept", ",".join(sorted(run.findings))]
    rest = judge(holdfast, replace(release, findings=missing), seed, options + accepted)
    return Run(rest.status, run.findings | rest.findings, run.seconds + rest.seconds, run.output + rest.output)


def verify(holdfast: str, release: Release, seed: int, options: list[str]) -> Run:
    # -S keeps the machine's own packages out.
    adapter = shlex.join([sys.executable, "-S", str(ROOT / f"chaos/adapters/{release.adapter}.py")])
    environment = {name: value for name, value in os.environ.items() if name not in ("HOLDFAST_NODES", "HOLDFAST_DIR")}
    environment["PYTHONPATH"] = str(install(release))
    began = time.monotonic()
    ended = subprocess.run(
        [holdfast, "verify", "--adapter", adapter, "--accept", "no-tokens", "--seed", str(seed), "--json", *options],
        capture_output=True,
        text=True,
        env=environment,
        cwd="/",
    )
    judgements = json.loads(ended.stdout or "{}").get("judgements", [])
    failed = [judgement for judgement in judgements if judgement["verdict"] != "valid"]
    findings = {violation.get("finding") for judgement in failed for violation in judgement["violations"]} - {None}
    output = json.dumps(failed, indent=1, ensure_ascii=False) + ended.stderr
    return Run(ended.returncode, frozenset(findings), time.monotonic() - began, output)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", help="parts of the names of the releases to judge")
    parser.add_argument("--runs", type=int, default=1, help="how many seeds each release gets")
    parser.add_argument("--jobs", type=int, default=1, help="how many runs go on at the same time")
    parser.add_argument("--seconds", help="the option of holdfast verify")
    parser.add_argument("--holdfast", default=str(ROOT / ".build/debug/holdfast"), help="the program")
    arguments = parser.parse_args()
    options = ["--seconds", arguments.seconds] if arguments.seconds else []
    chosen = [release for release in RELEASES if any(part in release.name for part in arguments.names or [""])]
    if not chosen:
        parser.error(f"no release has such a name: {', '.join(release.name for release in RELEASES)}")
    for release in chosen:
        install(release)
    print(f"{'release':26}{'expected':10}{'runs':>8}{'slowest':>10}  findings", flush=True)
    status = 0
    with ThreadPoolExecutor(arguments.jobs) as pool:
        seeds = range(1, arguments.runs + 1)
        planned = [[pool.submit(judge, arguments.holdfast, one, seed, options) for seed in seeds] for one in chosen]
        for release, futures in zip(chosen, planned, strict=True):
            runs = [future.result() for future in futures]
            wrong = [run for run in runs if not run.is_expected(release)]
            findings = ", ".join(sorted({finding for run in runs for finding in run.findings}))
            right = f"{len(runs) - len(wrong)} of {len(runs)}"
            slowest = max(run.seconds for run in runs)
            expected = "fails" if release.findings else "passes"
            print(f"{release.name:26}{expected:10}{right:>8}{slowest:>8.0f} s  {findings}", flush=True)
            if wrong:
                print(f"{release.name} ended with status {wrong[0].status}:\n{wrong[0].output}", file=sys.stderr)
                status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
