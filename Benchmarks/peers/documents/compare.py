"""Searches the Cranfield collection with Holdfast, LlamaIndex and rank-bm25 in turn, and prints a table."""

import argparse
import json
import subprocess
import sys
import tempfile
import time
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
    arguments = parser.parse_args()
    folder, copies = arguments.cranfield, arguments.copies
    print(f"{'contestant':<34}{'recall at 5':>12}{'ms a query':>12}{'s a 10,000':>12}{'MB a 10,000':>13}{'parts':>8}")

    def show(name: str, figures: cranfield.Figures) -> None:
        scale = 10_000 / figures["parts"]
        print(
            f"{name:<34}{figures['recall']:>12.3f}{figures['query_ms']:>12.2f}{figures['index_s'] * scale:>12.1f}"
            f"{figures['memory_mb'] * scale:>13.0f}{figures['parts']:>8}",
            flush=True,
        )

    show("holdfast, words", holdfast(arguments.holdfast, folder, copies, None))
    show("rank-bm25", peer("bm25_search.py", folder, copies))
    if arguments.words_only:
        return
    server = serve(MiniLM())
    url = f"http://127.0.0.1:{server.server_port}"
    show("holdfast, words and all-MiniLM-L6", holdfast(arguments.holdfast, folder, copies, url))
    server.shutdown()
    show("LlamaIndex, all-MiniLM-L6", peer("llamaindex_search.py", folder, copies))


if __name__ == "__main__":
    main()
