"""Reads what people see of a run: its pages in the dashboard, and `holdfast agent show`."""

import html
import os
import re
import socket
import subprocess
import urllib.request
from contextlib import contextmanager, suppress

from support import PATIENCE, eventually, holdfast

from holdfast_agents._program import find_program


@contextmanager
def dashboard():
    """Serves the default cluster, and gives a function from a path to its page."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    direct.addheaders.append(("Authorization", f"Bearer {os.environ['HOLDFAST_GATEWAY_TOKEN']}"))

    def page(path, form=None):
        with direct.open(f"http://127.0.0.1:{port}{path}", form, timeout=PATIENCE) as response:
            return response.read().decode()

    def is_up():
        assert server.poll() is None, "holdfast serve has ended"
        with suppress(OSError):
            return page("/health")

    with subprocess.Popen([find_program(), "serve", "--port", str(port)], stdout=subprocess.DEVNULL) as server:
        try:
            eventually(is_up, pause=0.05)
            yield page
        finally:
            server.kill()


def texts(page):
    """The text of each element."""
    return [text for part in re.split(r"<[^>]*>", page) if (text := html.unescape(part).strip())]


def unfolded(page):
    """The page without its tracebacks."""
    return re.sub(r"<details><summary>Traceback</summary>.*?</details>", "", page, flags=re.DOTALL)


def show(run):
    return holdfast("agent", "show", run)
