"""The gateway beside the Swift API and a bare Hummingbird route that answers the same bytes, and idle event streams.

usage: compare.py PROGRAMS [--seconds N] [--streams N] [--only WORK …] [--json FILE]

PROGRAMS is the folder of holdfast and holdfast-bench. Without the latter, only the gateway is measured.

All servers run on this machine and share its processors. Needs wrk.
"""

import argparse
import asyncio
import contextlib
import json
import os
import re
import resource
import secrets
import shutil
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import local_servers
from comparison import show

HERE = Path(__file__).parent
WORKS: list[str] = ["run", "job", "lock", "streams"]
TOKEN: str = secrets.token_hex(32)


def ask(url: str, body: object = None, headers: dict[str, str] | None = None) -> bytes:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json", **(headers or {})})
    request.add_header("Authorization", f"Bearer {TOKEN}")
    with urllib.request.urlopen(request, timeout=30) as answer:
        return bytes(answer.read())


@contextlib.contextmanager
def running(command: list[str], url: str) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            for _ in range(200):
                with contextlib.suppress(OSError):
                    ask(url)
                    break
                time.sleep(0.05)
            yield process
        finally:
            process.terminate()


class Figures(NamedTuple):
    """Requests a second, and the latencies of the median and of the slowest percent in ms."""

    rate: float
    p50: float
    p99: float


def wrk(url: str, script: str, connections: int, seconds: int) -> Figures:
    # Each connection of the locks' script keeps a lock, and only a thread has variables.
    threads = connections if script == "lock" else 1
    text = subprocess.run(
        ["wrk", "--threads", str(threads), "--connections", str(connections), "--duration", f"{seconds}s", "--latency",
         "--header", f"Authorization: Bearer {TOKEN}", "--script", str(HERE / f"{script}.lua"), url],
        capture_output=True, text=True, check=True,
    ).stdout  # fmt: skip
    if "Non-2xx" in text:
        raise SystemExit(f"{url} refused requests:\n{text}")

    def latency(percentile: str) -> float:
        found = re.search(rf"{percentile}%\s+([\d.]+)(us|ms|s)", text)
        assert found, text
        return float(found[1]) * {"us": 0.001, "ms": 1.0, "s": 1000.0}[found[2]]

    rate = re.search(r"Requests/sec:\s+([\d.]+)", text)
    assert rate, text
    return Figures(float(rate[1]), latency("50"), latency("99"))


def swift_api(bench: str, servers: list[str], work: str, callers: int, seconds: int) -> float:
    """Requests a second."""
    command = [bench, "swift-api", *servers, "--callers", str(callers), "--seconds", str(seconds), work]
    return float(subprocess.run(command, capture_output=True, text=True, check=True).stdout)


def limit(bench: str, servers: list[str], work: str, path: str, answer: bytes, clients: int, seconds: int) -> float:
    """The rate at which a request costs as much as the Swift API and a bare route together."""
    port = local_servers.free_ports(1)[0]
    bare = f"http://127.0.0.1:{port}"
    with tempfile.NamedTemporaryFile() as file:
        Path(file.name).write_bytes(answer)
        with running([bench, "bare-server", "--port", str(port), file.name], f"{bare}/"):
            http = wrk(bare + path, work, clients, seconds).rate
    api = swift_api(bench, servers, work, clients, seconds)
    print(f"{work}, {clients} clients: Swift API {api:,.0f} a second, bare route {http:,.0f}")
    return 1 / (1 / api + 1 / http)


def compare(url: str, cluster: local_servers.Cluster, given: argparse.Namespace) -> list[list[str]]:
    """Return the cells of a table."""
    bench = shutil.which("holdfast-bench", path=given.programs)
    table: list[list[str]] = [["request", "clients", "requests/s", "p50", "p99", *(["of the limit"] if bench else [])]]
    run = json.loads(ask(f"{url}/v1/runs", {"agent": "nobody", "input": "Wait."}))["id"]
    servers = ["--store", cluster.store, "--nodes", ",".join(cluster.nodes), "--id", run]
    cases = [
        ("read a run", "run", f"/v1/runs/{run}", ask(f"{url}/v1/runs/{run}"), (1, 32)),
        ("start a job", "job", "/v1/jobs", ask(f"{url}/v1/jobs", {"function": "noop"}), (1, 32)),
        ("acquire or release a lock", "lock", "/v1/locks/", ask(f"{url}/v1/locks/sample", {}), (1, 16)),
    ]
    for name, work, path, answer, clients in cases:
        for count in clients if work in given.only else ():
            ours = wrk(url + path, work, count, given.seconds)
            table.append([name, str(count), f"{ours.rate:,.0f}", f"{ours.p50:.2f} ms", f"{ours.p99:.2f} ms"])
            if bench:
                table[-1].append(f"{ours.rate / limit(bench, servers, work, path, answer, count, given.seconds):.2f}")
    return table


def memory(pid: int) -> int:
    """Bytes of the process in memory."""
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")


async def streams(url: str, gateway: int, count: int) -> str:
    """Return a sentence about what so many idle event streams cost."""
    run = json.loads(ask(f"{url}/v1/runs", {"agent": "nobody", "input": "Wait."}))["id"]
    port = int(url.rsplit(":", 1)[1])
    before = memory(gateway)
    readers = []
    for _ in range(count):
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        head = f"GET /v1/runs/{run}/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {TOKEN}\r\n\r\n"
        writer.write(head.encode())
        readers.append((reader, writer))
    await asyncio.gather(*(reader.readuntil(b"id: 1\n") for reader, _ in readers))
    await asyncio.sleep(2)
    each = (memory(gateway) - before) / count
    delays = []
    for number in range(2, 5):
        waiting = asyncio.gather(*(reader.readuntil(f"id: {number}\n".encode()) for reader, _ in readers))
        await asyncio.sleep(0)
        begun = time.monotonic()
        await asyncio.to_thread(ask, f"{url}/v1/runs/{run}/messages", {"text": "news"})
        await waiting
        delays.append(time.monotonic() - begun)
    for _, writer in readers:
        writer.close()
    return (
        f"Each of {count:,} open event streams took {each / 1024:.1f} KiB of the gateway's memory.\n"
        f"One Python process had read a message from all of them after {min(delays) * 1000:.0f} ms."
    )


def main() -> None:
    options = argparse.ArgumentParser()
    options.add_argument("programs")
    options.add_argument("--seconds", type=int, default=3)
    options.add_argument("--streams", type=int, default=10_000)
    options.add_argument("--only", nargs="+", choices=WORKS, default=WORKS)
    options.add_argument("--json", type=Path, help="also write the table's cells to this file")
    given = options.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    if most < given.streams + 100:
        raise SystemExit(f"only {most} files may be open: raise the limit with ulimit -n, or give --streams")
    holdfast = f"{given.programs}/holdfast"
    with local_servers.holdfast(holdfast) as cluster:
        command = [holdfast, "serve", "--dir", cluster.directory, "--port", "0", "--json"]
        variables = os.environ | {"HOLDFAST_GATEWAY_TOKEN": TOKEN}
        with subprocess.Popen(command, stdout=subprocess.PIPE, env=variables) as server:
            try:
                assert server.stdout
                url = json.loads(server.stdout.readline())["url"]
                table = compare(url, cluster, given)
                note = asyncio.run(streams(url, server.pid, given.streams)) if "streams" in given.only else ""
            finally:
                server.terminate()
    show(table, given.json, note)


if __name__ == "__main__":
    main()
