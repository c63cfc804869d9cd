"""Starts servers on free ports of this machine, and stops them afterwards.

As a program it runs a command beside an etcd cluster, whose URLs are in HOLDFAST_NODES:

    local_servers.py etcd MEMBERS COMMAND ...
"""

import json
import os
import pwd
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

HOST: str = "127.0.0.1"
ZOOKEEPER_JAR: Path = Path("/usr/share/java/zookeeper.jar")
START_SECONDS: int = 300


@contextmanager
def servers(commands: list[list[str]], is_ready: Callable[[], bool], **options: Any) -> Iterator[None]:
    """Run all commands, from the moment when `is_ready` says so."""
    with ExitStack() as stack:
        log = stack.enter_context(tempfile.TemporaryFile("a+", errors="replace"))
        processes: list[subprocess.Popen[bytes]] = []
        for command in commands:
            processes.append(stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log, **options)))
            stack.callback(stop, processes[-1])
        deadline = time.monotonic() + START_SECONDS

        def check(is_late: bool = False) -> None:
            if is_late or any(process.poll() is not None for process in processes):
                log.seek(0)
                sys.exit(f"this server does not run: {shlex.join(commands[0])}\n{log.read()[-2000:]}")

        while not is_ready():
            check(is_late=time.monotonic() > deadline)
            time.sleep(0.2)
        try:
            yield
        except Exception:
            check()  # A server that has ended explains the failure better than its client does.
            raise


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(2)
    except subprocess.TimeoutExpired:  # The last members of a cluster wait for the others.
        process.kill()


def succeeds(*command: str) -> Callable[[], bool]:
    return lambda: subprocess.run(command, capture_output=True).returncode == 0


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1] for _ in range(count)]


@dataclass(frozen=True)
class Cluster:
    directory: str
    nodes: list[str]
    store: str


@contextmanager
def holdfast(program: str, *options: str) -> Iterator[Cluster]:
    """Give the servers that `holdfast cluster up` starts with these options."""
    with tempfile.TemporaryDirectory() as folder:
        report = json.loads(subprocess.check_output([program, "cluster", "up", "--dir", folder, "--json", *options]))
        try:
            yield Cluster(folder, report["nodes"], report["stores"][0])
        finally:
            subprocess.run([program, "cluster", "down", "--dir", folder, "--quiet"], check=True)


@contextmanager
def delayed(program: str, delay: str, urls: list[str]) -> Iterator[list[str]]:
    """Give URLs that reach the same local servers through the proxy of `holdfast bench --delay`."""
    ports = [str(urlsplit(url).port) for url in urls]
    command = [program, "bench", "proxy", "--delay", delay, *ports]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as proxy:
        if not proxy.stdout or not (line := proxy.stdout.readline()):
            sys.exit(f"the proxy does not run: {shlex.join(command)}")
        yield [url.replace(f":{old}", f":{new}") for url, old, new in zip(urls, ports, json.loads(line), strict=True)]


def postgresql_programs() -> Path | None:
    initdb = max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None) or shutil.which("initdb")
    return Path(initdb).resolve().parent if initdb else None


@contextmanager
def postgresql() -> Iterator[str]:
    """Give the URL of one server with the default settings, which sync every commit."""
    programs, port = postgresql_programs(), str(free_ports(1)[0])
    if not programs:
        sys.exit("PostgreSQL is missing: sudo apt-get install postgresql")
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        options: dict[str, Any] = {"cwd": folder}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            os.chown(folder, nobody.pw_uid, nobody.pw_gid)
            options |= {"user": nobody.pw_uid, "group": nobody.pw_gid}
        create = [f"{programs}/initdb", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--no-locale"]
        subprocess.run([*create, "--no-sync", "data"], check=True, stdout=subprocess.DEVNULL, **options)
        start = [f"{programs}/postgres", "-D", "data", "-k", folder, "-h", HOST, "-p", port]
        with servers([start], succeeds(f"{programs}/pg_isready", "-h", HOST, "-p", port), **options):
            yield f"postgresql://postgres@{HOST}:{port}/postgres"


@contextmanager
def temporal(on_disk: bool = False) -> Iterator[str]:
    """Give the address of Temporal's development server, whose SQLite database is in memory or in a file."""
    port = str(free_ports(1)[0])
    address = f"{HOST}:{port}"
    with tempfile.TemporaryDirectory() as folder:
        start = ["temporal", "server", "start-dev", "--headless", "--ip", HOST, "--port", port]
        start += ["--db-filename", f"{folder}/temporal.db"] if on_disk else []
        probe = succeeds("temporal", "operator", "namespace", "describe", "-n", "default", "--address", address)
        with servers([start], probe, env=os.environ | {"TEMPORAL_VERSION_CHECK_DISABLED": "1"}):
            yield address


def etcd_role(port: int) -> str | None:
    with suppress(OSError, HTTPException, ValueError), closing(HTTPConnection(HOST, port, timeout=2)) as connection:
        connection.request("POST", "/v3/maintenance/status", b"{}")
        status = json.load(connection.getresponse())
        if "leader" in status:
            return "leader" if status["leader"] == status["header"]["member_id"] else "follower"
    return None


@contextmanager
def etcd(members: int, *settings: str) -> Iterator[list[str]]:
    """Give the URLs of a cluster that syncs every write, with the leader's first."""
    if not shutil.which("etcd"):
        sys.exit("etcd is missing: sudo apt-get install etcd-server")
    ports = free_ports(2 * members)
    clients, peers = ports[:members], [f"http://{HOST}:{port}" for port in ports[members:]]
    cluster = ",".join(f"m{number}={url}" for number, url in enumerate(peers))
    with tempfile.TemporaryDirectory() as folder:
        commands = [
            ["etcd", f"--name=m{number}", f"--data-dir={folder}/{number}", f"--initial-cluster={cluster}", *settings]
            + [f"--{option}-client-urls=http://{HOST}:{port}" for option in ("listen", "advertise")]
            + [f"--{option}-peer-urls={peers[number]}" for option in ("listen", "initial-advertise")]
            for number, port in enumerate(clients)
        ]
        with servers(commands, lambda: all(map(etcd_role, clients))):
            yield [f"http://{HOST}:{port}" for port in sorted(clients, key=lambda port: etcd_role(port) != "leader")]


def zookeeper_status(port: int) -> str:
    with suppress(OSError), socket.create_connection((HOST, port), timeout=2) as connection:
        connection.sendall(b"srvr")
        return connection.makefile().read()
    return ""


@contextmanager
def zookeeper(members: int) -> Iterator[list[int]]:
    """Give the ports of an ensemble that syncs every write, with the leader's first."""
    ports = free_ports(3 * members)
    clients = ports[:members]
    ensemble = [f"server.{n + 1}={HOST}:{ports[members + n]}:{ports[2 * members + n]}" for n in range(members)]
    # Java's second compiler would keep a small machine busy for minutes, also while other contestants run.
    java = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", str(ZOOKEEPER_JAR)]
    with tempfile.TemporaryDirectory() as folder:
        commands: list[list[str]] = []
        for number, port in enumerate(clients, start=1):
            data = Path(folder, str(number))
            data.mkdir()
            (data / "myid").write_text(str(number))
            settings = [f"dataDir={data}", f"clientPort={port}", f"clientPortAddress={HOST}"]
            settings += ["admin.enableServer=false", "initLimit=10", "syncLimit=5"]
            (data / "zoo.cfg").write_text("\n".join(settings + ensemble))
            commands.append([*java, "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(data / "zoo.cfg")])
        with servers(commands, lambda: all("Mode: " in zookeeper_status(port) for port in clients)):
            yield sorted(clients, key=lambda port: "Mode: leader" not in zookeeper_status(port))


def main() -> int:
    if len(sys.argv) < 4 or sys.argv[1] != "etcd":
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    # A lease lasts at least one and a half election timeouts. It must end within a pause of `holdfast verify`.
    with etcd(int(sys.argv[2]), "--election-timeout=600") as urls:
        return subprocess.run(sys.argv[3:], env=os.environ | {"HOLDFAST_NODES": ",".join(urls)}).returncode


if __name__ == "__main__":
    sys.exit(main())
