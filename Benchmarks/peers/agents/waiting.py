"""Measures runs that wait: for slow models, for jobs, and at each step. Needs nothing but the program."""

import argparse
import asyncio
import itertools
import json
import os
import secrets
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

THINKING_SECONDS = 2.0
JOB_SECONDS = 0.05


class Bench:
    """A store, a gateway and a folder of agent files."""

    def __init__(self, program: str, folder: Path) -> None:
        self.program, self.folder = program, folder
        self.environment = {key: value for key, value in os.environ.items() if not key.startswith("HOLDFAST_")}
        self.environment["HOLDFAST_DIR"] = str(folder / "cluster")
        self.environment["HOLDFAST_GATEWAY_TOKEN"] = self.token = secrets.token_hex(32)
        self.port = free_port()
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def command(self, *words: str) -> str:
        return subprocess.run(
            [self.program, *words], env=self.environment, check=True, stdout=subprocess.PIPE, text=True
        ).stdout

    @contextmanager
    def running(self, *words: str) -> Iterator[None]:
        with subprocess.Popen([self.program, *words], env=self.environment, stdout=subprocess.DEVNULL) as process:
            try:
                yield
            finally:
                process.terminate()

    def wait_for_gateway(self) -> None:
        for _ in range(600):
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", self.port)) == 0:
                    return
            time.sleep(0.1)
        sys.exit("the gateway did not start")

    def request(self, path: str, body: dict[str, Any] | None = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"}
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", data, headers)
        with self.opener.open(request) as answer:
            return json.load(answer)

    def start(self, agent: str, run: str) -> None:
        self.request("/v1/runs", {"agent": agent, "input": "Go.", "id": run})

    def wait(self, run: str) -> None:
        while (status := self.request(f"/v1/runs/{run}?wait=20")["status"]) != "completed":
            if status in ("failed", "stopped", "cancelled"):
                sys.exit(f"the run {run} is {status}")

    def store(self, *words: str) -> str:
        url = next(line.split()[2] for line in (self.folder / "servers").read_text().splitlines() if " store " in line)
        return subprocess.check_output(["redis-cli", "--no-auth-warning", "-u", url, *words], text=True)


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


async def slow_model(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Thinks for a while, calls a tool twice, and then answers."""
    try:
        while head := (await reader.readuntil(b"\r\n\r\n")).decode().lower():
            request = json.loads(await reader.readexactly(int(head.partition("content-length:")[2].split("\r")[0])))
            await asyncio.sleep(THINKING_SECONDS)
            done = sum(message["role"] == "tool" for message in request["messages"])
            function = {"name": "count_jobs", "arguments": '{"queue": "work"}'}
            call = {"id": f"c{done}", "type": "function", "function": function}
            message = {"content": "Done."} if done == 2 else {"tool_calls": [call]}
            choice = {"message": message, "finish_reason": "stop" if done == 2 else "tool_calls"}
            body = json.dumps({"choices": [choice]}).encode()
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n")
            writer.write(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
    except (asyncio.IncompleteReadError, ConnectionError):
        writer.close()


async def serve_model(port: int) -> None:
    async with await asyncio.start_server(slow_model, "127.0.0.1", port, backlog=4096) as server:
        await server.serve_forever()


def write_agents(folder: Path, model_port: int, steps: list[int]) -> None:
    folder.mkdir()
    model = f'{{name: slow, base_url: "http://127.0.0.1:{model_port}/v1", stream: false}}'
    (folder / "thinker.yml").write_text(f"name: thinker\nmodel: {model}\ntools: [{{jobs: [work]}}]\n")
    tool = "{name: work, description: Works., job: holdfast.sleep, queue: work, arguments: {seconds: number}}"
    for name, count, seconds in [("caller", 40, JOB_SECONDS)] + [(f"steps{count}", count, 0.005) for count in steps]:
        turns = [{"calls": [{"tool": "work", "arguments": {"seconds": seconds}}]}] * count
        (folder / f"{name}.json").write_text(json.dumps({"turns": [*turns, {"say": "Done."}]}))
        limits = "{turns: 1000, tool_calls: 1000}"
        (folder / f"{name}.yml").write_text(
            f"name: {name}\nmodel: scripted:{name}.json\ntools: [{tool}]\nlimits: {limits}\n"
        )


def many_runs(bench: Bench, worker: list[str], count: int) -> float:
    """The seconds from the start of one worker until it has completed all runs."""
    for number in range(count):
        bench.start("thinker", f"thinker{number}")
    began = time.monotonic()
    with bench.running(*worker, "--concurrency", str(count)):
        while int(bench.store("ZCARD", "rq:hf:runs:completed")) < count:
            if int(bench.store("ZCARD", "rq:hf:runs:failed")):
                sys.exit("a run has failed")
            time.sleep(0.1)
        return time.monotonic() - began


def job_overhead(bench: Bench) -> float:
    """The median milliseconds from one answer of the model to the next, less the time that the job sleeps."""
    bench.start("caller", "caller")
    bench.wait("caller")
    lines = bench.store("XRANGE", "rq:hf:journal:caller", "-", "+").splitlines()
    times = [int(lines[at + 2]) for at, line in enumerate(lines) if line == "answered"]
    steps = [late - early for early, late in itertools.pairwise(times)]
    return statistics.median(steps) / 1000 - JOB_SECONDS * 1000


def bytes_read(bench: Bench, steps: int) -> int:
    """What the store sends while a run waits for a job at each of its steps."""
    bench.store("CONFIG", "RESETSTAT")
    bench.start(f"steps{steps}", f"steps{steps}")
    while bench.store("HGET", f"rq:hf:run:steps{steps}", "status").strip() not in ("completed", "failed", "stopped"):
        time.sleep(0.2)
    sent = int(bench.store("INFO", "stats").partition("total_net_output_bytes:")[2].split()[0])
    bench.wait(f"steps{steps}")
    return sent


def main() -> None:
    """Run the three measurements and print one table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--runs", type=int, default=1000)
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    arguments = parser.parse_args()
    table: list[list[str]] = [["work", "result"]]

    def show(work: str, result: str) -> None:
        table.append([work, result])
        print(f"{work:<62}{result:>20}", flush=True)

    with tempfile.TemporaryDirectory() as directory:
        bench, model_port = Bench(arguments.holdfast, Path(directory)), free_port()
        agents = bench.folder / "agents"
        threading.Thread(target=asyncio.run, args=(serve_model(model_port),), daemon=True).start()
        write_agents(agents, model_port, [50, 500])
        (bench.folder / "servers").write_text(bench.command("cluster", "up", "--nodes", "1"))
        worker = ["worker", "agents", "--agents", str(agents), "-q"]
        try:
            with bench.running("serve", "--port", str(bench.port), "--agents", str(agents), "--no-worker"):
                bench.wait_for_gateway()
                seconds = many_runs(bench, worker, arguments.runs)
                show(f"{arguments.runs} runs in one worker each wait for three answers of 2 s", f"{seconds:.1f} s")
                with bench.running("worker", "work", "-q"), bench.running(*worker), bench.running(*worker):
                    show("the time that a step adds to a job of 50 ms", f"{job_overhead(bench):.1f} ms")
                    few, many = bytes_read(bench, 50), bytes_read(bench, 500)
                    show("bytes read when a run waits 500 times instead of 50", f"{many / few:.1f} times as many")
        finally:
            bench.command("cluster", "down")
    if arguments.json:
        arguments.json.write_text(json.dumps({"table": table}))


if __name__ == "__main__":
    main()
