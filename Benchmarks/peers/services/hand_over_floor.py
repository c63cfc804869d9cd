"""The least time between two holders on this machine, if the next holder must hear from a majority.

One process sends a message to three Redis servers. Another process waits for the three messages. There is
no script, no lease and no client library.
"""

import multiprocessing
import socket
import statistics
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from local_servers import HOST, free_ports, servers, succeeds

MAJORITY: int = 3


@contextmanager
def majority_of_servers() -> Iterator[list[int]]:
    ports = free_ports(MAJORITY)
    with ExitStack() as stack:
        for port in ports:
            start = ["redis-server", "--bind", HOST, "--port", str(port), "--save", ""]
            start += ["--dir", stack.enter_context(tempfile.TemporaryDirectory())]
            stack.enter_context(servers([start], succeeds("redis-cli", "-h", HOST, "-p", str(port), "ping")))
        yield ports


@contextmanager
def connected(ports: list[int]) -> Iterator[list[socket.socket]]:
    with ExitStack() as stack:
        yield [stack.enter_context(socket.create_connection((HOST, port), timeout=60)) for port in ports]


def read_lines(connection: socket.socket, count: int) -> bytes:
    text = b""
    while text.count(b"\n") < count:
        if not (more := connection.recv(4096)):
            raise ConnectionError("a Redis server has closed the connection")
        text += more
    return text


def release(ports: list[int], turns: int, hold: float) -> None:
    with connected(ports) as connections:
        for _ in range(turns):
            time.sleep(hold)
            request = b"PUBLISH turn %d\r\n" % time.monotonic_ns()
            for connection in connections:
                connection.sendall(request)
            for connection in connections:
                read_lines(connection, 1)


def measure_floor(ports: list[int], seconds: float, hold: float) -> float:
    """Return the median in microseconds."""
    turns = int(seconds / hold)
    gaps: list[float] = []
    with connected(ports) as connections:
        for connection in connections:
            connection.sendall(b"SUBSCRIBE turn\r\n")
            read_lines(connection, 6)
        streams = [connection.makefile("rb") for connection in connections]
        holder = multiprocessing.get_context("fork").Process(target=release, args=(ports, turns, hold))
        holder.start()
        for _ in range(turns):
            # A message has seven lines, and the last one is the time of the release.
            lines = [stream.readline() for stream in streams for _ in range(7)]
            gaps.append((time.monotonic_ns() - int(lines[-1])) / 1000)
        holder.join()
        for stream in streams:
            stream.close()
    return statistics.median(gaps)
