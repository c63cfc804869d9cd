"""Measures a library in PostgreSQL: its recall on the Cranfield collection, and how a search slows as it grows.

The database must be one of your own. The script makes the collection `cranfield-benchmark`, and removes it.
"""

import argparse
import json
import subprocess
import tempfile
import time
from pathlib import Path

import cranfield

COLLECTION = "cranfield-benchmark"


def measure(documents: list[str], library: list[str], folder: Path) -> tuple[float, float]:
    """The recall at 5 and the median milliseconds of a question, in the second of two rounds."""
    command = [*documents, "search", COLLECTION, "-", "--limit", "8", "--json", *library]
    with cranfield.searching(command) as (search, _):
        cranfield.recall(folder, search)
        figures: tuple[float, float] = cranfield.recall(folder, search)
    return figures


def main() -> None:
    """Index the abstracts, add copies of them up to each size, and print a row for each."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the program")
    parser.add_argument("cranfield", type=Path, help="the folder with the collection")
    parser.add_argument("library", help="a postgresql:// URL")
    parser.add_argument("--parts", type=int, nargs="*", default=[10_000, 100_000], help="the sizes to measure")
    arguments = parser.parse_args()
    documents, library = [arguments.holdfast, "documents"], ["--library", arguments.library]
    abstracts = cranfield.documents(arguments.cranfield)

    def add(files: dict[str, str]) -> int:
        with tempfile.TemporaryDirectory() as directory:
            for name, text in files.items():
                Path(directory, name).write_text(text)
            subprocess.run([*documents, "add", COLLECTION, directory, "--quiet", *library], check=True)
        listed = json.loads(subprocess.check_output([*documents, "status", "--json", *library]))
        return next(int(row["parts"]) for row in listed if row["collection"] == COLLECTION)

    print(f"{'parts':>8}{'s to index':>12}{'ms a question':>15}{'recall at 5':>13}")
    try:
        start = time.perf_counter()
        parts = add({f"{name}.txt": text for name, text in abstracts.items()})
        seconds = time.perf_counter() - start
        recall, milliseconds = measure(documents, library, arguments.cranfield)
        print(f"{parts:>8}{seconds:>12.0f}{milliseconds:>15.1f}{recall:>13.3f}", flush=True)
        # Each copy is a file of 100 abstracts. Copies crowd each other out of the first five, so recall says nothing.
        texts, copies = list(abstracts.values()), 0
        for size in arguments.parts:
            start = time.perf_counter()
            while parts < size:
                numbers = range(copies, copies + max(1, (size - parts) // 200))
                parts = add({f"copy{n}.txt": "\n\n".join(texts[n * 100 % len(texts) :][:100]) for n in numbers})
                copies = numbers.stop
            seconds += time.perf_counter() - start
            _, milliseconds = measure(documents, library, arguments.cranfield)
            print(f"{parts:>8}{seconds:>12.0f}{milliseconds:>15.1f}", flush=True)
    finally:
        subprocess.run([*documents, "remove", COLLECTION, "--all", "--quiet", *library], check=False)


if __name__ == "__main__":
    main()
