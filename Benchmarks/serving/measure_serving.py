"""Prints how long a served run takes to start, to deliver a token, to stop, and to go on after a kill."""

import argparse
import asyncio
import os
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import AsyncGenerator, Awaitable, Callable
from contextlib import aclosing, closing, suppress
from functools import partial
from pathlib import Path

import chat_process
import holdfast_agents as hf
import local_servers
from chat_process import LONG_CONVERSATION, TOKENS_A_SECOND, WORKER_LEASE
from comparison import milliseconds, show

# Conversations last this much longer than the measurement, because they do not all start at the same moment.
RAMP_SECONDS: int = 4
PATIENCE_SECONDS: int = 180


class Processes:
    """The workers and callers on one cluster, and a client of it."""

    def __init__(self, program: str, cluster: local_servers.Cluster) -> None:
        nodes = ",".join(cluster.nodes)
        self._variables = {"HOLDFAST_PROGRAM": program, "HOLDFAST_STORE": cluster.store, "HOLDFAST_NODES": nodes}
        self._running: list[subprocess.Popen[bytes]] = []
        self.client = hf.Client(nodes=nodes, store=cluster.store, program=program)

    def start(self, *words: str) -> None:
        command = [sys.executable, chat_process.__file__, *words]
        self._running.append(subprocess.Popen(command, env=os.environ | self._variables))

    async def start_worker(self, name: str, *conversations: int) -> None:
        """Return when the worker has completed a run."""
        self.start("worker", name, *map(str, conversations))
        await self.time_to_first_step(name)

    async def time_to_first_step(self, name: str) -> float:
        began = time.monotonic()
        info = await self.client.aio.wait(await self.client.aio.start(name))
        if info.status != "completed":
            sys.exit(f"a run of {name} is {info.status}: {info.reason}")
        return float(info.text) - began

    async def tokens(self, run: str) -> AsyncGenerator[tuple[float, float], None]:
        """Yield the times at which each token was emitted and received."""
        async with aclosing(self.client.aio.stream(run)) as events:
            async for event in events:
                received = time.monotonic()
                for token in event.text.split() if event.kind == "text" else ():
                    yield float(token), received

    def kill_oldest(self) -> None:
        """Kill its `holdfast bridge` too, which would otherwise hand the run over without waiting for the lease."""
        process = self._running.pop(0)
        process.send_signal(signal.SIGSTOP)
        for status in Path("/proc").glob("[0-9]*/status") if process.returncode is None else ():
            with suppress(OSError):
                if f"\nPPid:\t{process.pid}\n".encode() in status.read_bytes():
                    os.kill(int(status.parent.name), signal.SIGKILL)
        process.kill()
        process.wait()

    def close(self) -> None:
        while self._running:
            self.kill_oldest()
        self.client.close()


Measurement = Callable[[Processes, argparse.Namespace], Awaitable[list[str]]]


def percentiles(seconds: list[float]) -> list[str]:
    cuts = statistics.quantiles(seconds, n=100, method="inclusive")
    return [milliseconds(1e6 * cuts[49]), milliseconds(1e6 * cuts[98])]


async def start_delay(processes: Processes, options: argparse.Namespace) -> list[str]:
    await asyncio.gather(*(processes.start_worker(f"kind{number}") for number in range(4)))
    delays: list[float] = []
    end = time.monotonic() + options.seconds
    while time.monotonic() < end or len(delays) < 2:
        await asyncio.sleep(0.02)  # The worker becomes idle again.
        delays.append(await processes.time_to_first_step("kind0"))
    return ["from `start` to the first step", *percentiles(delays)]


async def token_delay(processes: Processes, options: argparse.Namespace) -> list[str]:
    await processes.start_worker("talker", options.conversations)
    count = round((RAMP_SECONDS + options.seconds) * TOKENS_A_SECOND)

    async def read() -> list[tuple[float, float]]:
        run = await processes.client.aio.start("conversation", count)
        tokens = [times async for times in processes.tokens(run)]
        if len(tokens) != count:
            sys.exit(f"a reader got {len(tokens)} of {count} tokens")
        return tokens

    streams = await asyncio.gather(*(read() for _ in range(options.conversations)))
    # Only the time counts in which every conversation is written and read.
    began, ended = max(stream[0][1] for stream in streams), min(stream[-1][0] for stream in streams)
    if ended - began < 0.5:
        sys.exit("the conversations hardly overlapped: give more --seconds, or fewer --conversations")
    delays = [received - emitted for stream in streams for emitted, received in stream if began <= emitted < ended]
    rate = len(delays) / (ended - began) / len(streams)
    title = f"from a token to its reader, with {len(streams)} conversations of {rate:.0f} tokens a second"
    return [title, *percentiles(delays)]


async def takeover(processes: Processes, _: argparse.Namespace, *, of_worker: bool) -> list[str]:
    if of_worker:
        await processes.start_worker("victim", 4)
        await processes.client.aio.start("conversation", LONG_CONVERSATION, id="long")
    else:
        processes.start("caller", "long")
        while not await processes.client.aio.info("long"):
            await asyncio.sleep(0.1)
    victim = f"worker (lease {WORKER_LEASE} s)" if of_worker else "caller (lease 5 s)"
    async with aclosing(processes.tokens("long")) as tokens:
        await anext(tokens)
        await processes.start_worker("successor", 4)
        processes.kill_oldest()
        killed = time.monotonic()
        async for emitted, received in tokens:
            if emitted > killed:
                return [f"from killing a {victim} to the next token", f"{received - killed:.1f} s", "–"]
    sys.exit("the run ended without another token")


async def stop_delay(processes: Processes, options: argparse.Namespace) -> list[str]:
    await processes.start_worker("talker", 4)
    delays: list[float] = []
    end = time.monotonic() + options.seconds
    while time.monotonic() < end or len(delays) < 2:
        run = await processes.client.aio.start("conversation", LONG_CONVERSATION)
        count, cancelled = 0, 0.0
        async for _ in processes.tokens(run):
            if (count := count + 1) == 10:
                cancelled = time.monotonic()
                await run.cancel()
        delays.append(time.monotonic() - cancelled)
    return ["from `cancel` to the end of the answer and its stream", *percentiles(delays)]


MEASUREMENTS: dict[str, list[Measurement]] = {
    "start": [start_delay],
    "tokens": [token_delay],
    "stop": [stop_delay],
    "kill": [partial(takeover, of_worker=False), partial(takeover, of_worker=True)],
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", type=os.path.abspath, help="the optimised program")
    parser.add_argument("--seconds", type=float, default=3, help="of starts, and of tokens")
    parser.add_argument("--conversations", type=int, default=200)
    parser.add_argument("--only", nargs="+", choices=MEASUREMENTS, default=list(MEASUREMENTS))
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    options = parser.parse_args()
    if not 0.1 <= options.seconds <= 60 or not 1 <= options.conversations <= 1000:
        parser.error("--seconds must be 0.1 to 60, and --conversations 1 to 1000")
    table: list[list[str]] = [["delay", "median", "p99"]]
    program = options.holdfast
    for name in options.only:
        for measure in MEASUREMENTS[name]:
            print(f"measuring {name}", file=sys.stderr)
            with local_servers.holdfast(program) as cluster, closing(Processes(program, cluster)) as processes:
                try:
                    table.append(asyncio.run(asyncio.wait_for(measure(processes, options), PATIENCE_SECONDS)))
                except TimeoutError:
                    sys.exit(f"the measurement '{name}' did not end within {PATIENCE_SECONDS} s")
    show(table, options.json)


if __name__ == "__main__":
    main()
