"""Searches the Cranfield collection with Holdfast, LlamaIndex and rank-bm25 in turn, and prints a table."""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from importlib.metadata import version
from pathlib import Path

import cranfield
from minilm import MiniLM, serve

HERE = Path(__file__).parent


def holdfast(program: str, folder: Path, copies: int, embeddings: str | None) -> cranfield.Figures:
    """Index the abstracts as files, and ask one process all questions.

    The memory is that of the process that searches: the index stays on the disk.
    """
    with tempfile.TemporaryDirectory() as directory:
        files = Path(directory, "files")
        files.mkdir()
        for name, text in cranfield.documents(folder, copies).items():
            Path(files, f"{name}.txt").write_text(text)
        library = ["--library", f"{directory}/library"]
        model = ["--embeddings", "all-MiniLM-L6-v2", "--embeddings-url", embeddings] if embeddings else []
        start = time.perf_counter()
        subprocess.run([program, "documents", "add", "cranfield", str(files), "--quiet", *model, *library], check=True)
        seconds = time.perf_counter() - start
        listed = subprocess.check_output([program, "documents", "status", "--json", *library])
        parts = int(json.loads(listed)[0]["parts"])
        command = [program, "documents", "search", "cranfield", "-", "--limit", str(min(100, 8 * copies)), *library]
        with cranfield.searching([*command, "--json"]) as (search, process):
            recall, query_ms = cranfield.recall(folder, search)
            memory = cranfield.memory_mb(process)
        return {
            "recall": recall,
            "query_ms": query_ms,
            "index_s": seconds,
            "memory_mb": memory,
            "parts": parts,
        }


def peer(script: str, folder: Path, copies: int) -> cranfield.Figures:
    """Run a contestant in a process of its own."""
    output = subprocess.check_output([sys.executable, str(HERE / script), str(folder), str(copies)])
    figures: cranfield.Figures = json.loads(output)
    return figures


def main() -> None:
    """Run all contestants in turn and print one table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("cranfield", type=Path, help="the folder with the collection")
    parser.add_argument("--copies", type=int, default=1, help="index each abstract so many times")
    parser.add_argument("--words-only", action="store_true", help="leave out those that need the embedding model")
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    arguments = parser.parse_args()
    folder, copies = arguments.cranfield, arguments.copies
    table: list[list[str]] = []

    def show(name: str, *cells: str) -> None:
        table.append([name, *cells])
        print(f"{name:<34}" + "".join(f"{cell:>22}" for cell in cells), flush=True)

    def report(name: str, figures: cranfield.Figures) -> None:
        scale = 10_000 / figures["parts"]
        costs = f"{figures['index_s'] * scale:.1f} s", f"{figures['memory_mb'] * scale:.0f} MB"
        show(name, f"{figures['recall']:.3f}", f"{figures['query_ms']:.1f} ms", *costs)

    show("contestant", "recall", "a question", "indexing 10,000 parts", "memory for them")
    report("Holdfast, words", holdfast(arguments.holdfast, folder, copies, None))
    report(f"rank-bm25 {version('rank-bm25')}", peer("bm25_search.py", folder, copies))
    if not arguments.words_only:
        server = serve(MiniLM())
        url = f"http://127.0.0.1:{server.server_port}"
        report("Holdfast, words and embeddings", holdfast(arguments.holdfast, folder, copies, url))
        server.shutdown()
        report(f"LlamaIndex {version('llama-index-core')}, embeddings", peer("llamaindex_search.py", folder, copies))
    if arguments.json:
        arguments.json.write_text(json.dumps({"table": table}))


if __name__ == "__main__":
    main()
