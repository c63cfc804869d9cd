"""No way to continue a run claims success for a run whose steps were undone."""

import json
import os
import socket
import urllib.error
import urllib.request

import pytest
from support import PATIENCE, eventually

import holdfast_agents as hf
from holdfast_agents._program import find_program


@pytest.fixture
def gateway(launch):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    launch(find_program(), "serve", "--port", str(port))

    def ask(path, body=None):
        data = None if body is None else json.dumps(body).encode()
        token = os.environ["HOLDFAST_GATEWAY_TOKEN"]
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
        request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, headers)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as reply:
                return reply.read().decode()
        except urllib.error.HTTPError as refusal:
            return f"{refusal.code} {refusal.read().decode()}"
        except OSError:
            return None

    eventually(lambda: ask("/health"), pause=0.1)
    return ask


def test_an_undone_run_is_refused_and_a_half_undone_one_goes_on(client, name, gateway, launch):
    def release(item):
        if item == "stuck":
            raise hf.Refused("closed")

    @hf.workflow(name=name)
    def book(run, items):
        for item in items:
            run.step(str.upper, item, undo=release)
        raise (hf.Refused if items else ValueError)("sold out")

    plain, half, undone = ids = [f"{name}-{number}" for number in range(3)]
    for id, items in zip(ids, ([], ["stuck", "b"], ["a", "b"]), strict=True):
        with pytest.raises((ValueError, hf.Refused, hf.RunFailed)):
            book.run(items, id=id)
    buttons = [[word for word in ("the run", "undoing") if f">Resume {word}" in gateway(f"/runs/{id}")] for id in ids]
    assert buttons == [["the run"], ["undoing"], []]

    journal = client.journal(undone)
    batch = json.loads(gateway("/v1/run-batches", {"action": "continue", "ids": ids}))
    assert batch["done"] == [plain, half]
    assert "were undone" in json.dumps(batch["refused"])
    assert gateway(f"/v1/runs/{undone}/continue", {}).startswith("409")
    command = launch(find_program(), "agent", "resume", "--detach", undone)
    assert "were undone" in command.communicate(timeout=PATIENCE)[0]
    assert command.returncode == 75
    with pytest.raises(hf.WrongState, match="start a new run"):
        client.reopen(undone)
    assert client.journal(undone) == journal
