"""The Cranfield collection: abstracts on aerodynamics, questions, and which abstracts answer them."""

import gzip
import json
import re
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TypedDict


class Figures(TypedDict):
    """What is measured of a contestant."""

    recall: float
    query_ms: float
    index_s: float
    memory_mb: float
    parts: int


def _records(path: Path) -> list[dict[str, str]]:
    text = gzip.decompress(path.read_bytes()).decode("latin-1")
    records = []
    for record in re.split(r"^\.I ", text, flags=re.MULTILINE)[1:]:
        number, _, rest = record.partition("\n")
        pieces = re.split(r"^\.([TABW])\s*\n", rest, flags=re.MULTILINE)
        records.append({"I": number.strip()} | dict(zip(pieces[1::2], pieces[2::2], strict=True)))
    return records


def documents(folder: Path, copies: int = 1) -> dict[str, str]:
    """Each abstract under its number: the title, and the text, which repeats it."""
    found = {}
    for record in _records(folder / "cran.all.1400.gz"):
        title, text = record["T"].strip(), record["W"].strip()
        # Without its title an abstract is found as it would be in a report.
        body = text.removeprefix(title).strip()
        for copy in range(copies):
            found[record["I"] + (f"-{copy}" if copy else "")] = f"{title}\n\n{body}"
    return found


def questions(folder: Path) -> list[tuple[str, set[str]]]:
    """Each question with the numbers of the abstracts that answer it."""
    relevant: dict[int, set[str]] = {}
    for line in gzip.decompress((folder / "cranqrel.gz").read_bytes()).decode().splitlines():
        question, _, document, grade = line.split()
        if int(grade) > 0:
            relevant.setdefault(int(question), set()).add(document)
    asked = enumerate(_records(folder / "cran.qry.gz"), start=1)
    return [(" ".join(record["W"].split()), relevant[number]) for number, record in asked if number in relevant]


def recall(folder: Path, search: Callable[[str], list[str]]) -> tuple[float, float]:
    """The mean share of the relevant abstracts among the first five, and the milliseconds a question takes."""
    shares, seconds = [], []
    for question, relevant in questions(folder):
        start = time.perf_counter()
        found = search(question)
        seconds.append(time.perf_counter() - start)
        first = list(dict.fromkeys(name.split("-")[0] for name in found))[:5]
        shares.append(len(relevant & set(first)) / len(relevant))
    return sum(shares) / len(shares), sorted(seconds)[len(seconds) // 2] * 1000


@contextmanager
def searching(command: list[str]) -> Iterator[tuple[Callable[[str], list[str]], int]]:
    """Start `holdfast documents search … - --json`, and give a function that asks it, and its process id."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdin and process.stdout
        requests, answers = process.stdin, process.stdout

        def search(question: str) -> list[str]:
            requests.write(question + "\n")
            requests.flush()
            return [Path(passage["document"]).stem for passage in json.loads(answers.readline())]

        yield search, process.pid
        requests.close()


def memory_mb(process: int | str = "self") -> float:
    """What a process has in memory now."""
    status = Path(f"/proc/{process}/status").read_text()
    match = re.search(r"VmRSS:\s+(\d+)", status)
    return int(match.group(1)) / 1024 if match else 0.0
