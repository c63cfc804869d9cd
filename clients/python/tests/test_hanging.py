"""A worker whose threads hang says so, and still ends."""

import sys
import threading
import urllib.error
import urllib.request

import pytest
from support import PATIENCE, eventually

pytestmark = pytest.mark.slow


def health(url):
    try:
        with urllib.request.urlopen(url, timeout=PATIENCE):
            return "ok"
    except urllib.error.HTTPError as error:
        return error.read().decode()


@pytest.fixture(params=[("blocking", 4), ("waiting", 32)], ids=["blocking", "async"])
def stuck(request, launch, client, name, tmp_path):
    kind, count = request.param
    process = launch(sys.executable, "hanging.py", name, kind, GATE=str(tmp_path / "gate"))
    url = next(line for line in process.stdout if "metrics are at" in line).split()[-1].replace("metrics", "health")
    threading.Thread(target=process.stdout.read, daemon=True).start()
    runs = [client.start(name) for _ in range(count)]
    eventually(lambda: "hang" in health(url), 0.1)
    yield process, url
    for run in runs:
        client.cancel(run)


def test_it_is_unhealthy_until_the_functions_return(stuck, client, name, tmp_path):
    (tmp_path / "gate").touch()
    eventually(lambda: health(stuck[1]) == "ok", 0.1)
    assert client.handle(client.start(name)).wait(PATIENCE).status == "completed"


def test_it_ends_on_sigterm(stuck):
    stuck[0].terminate()
    assert stuck[0].wait(PATIENCE) == 0
