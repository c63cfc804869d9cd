"""Uses the services of docker-compose.yml as its first lines describe. scripts/test-docker.sh builds their images."""

import http.client
import json
import uuid
from contextlib import ExitStack, closing

import pytest
from compose import PATIENCE, eventually, output, up

SENTINELS = "redis+sentinel://sentinel-1,sentinel-2,sentinel-3/holdfast"


def ask(service, path, method="GET", body=None, token=""):
    """Returns the status and the text of the answer at the published port, or None while nothing listens there."""
    assert service.process.poll() is None, f"{service.name} has ended"
    (published,) = service.definition["ports"]
    host, _, port = published.rpartition(":")
    headers = {"Host": host, "Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    with closing(http.client.HTTPConnection(service.address, int(port), timeout=PATIENCE)) as connection:
        try:
            connection.request(method, path, body and json.dumps(body), headers)
        except ConnectionRefusedError:
            return None
        answer = connection.getresponse()
        return answer.status, answer.read().decode()


@pytest.fixture(scope="module", params=["one store", "failover"])
def services(request, tmp_path_factory):
    with ExitStack() as stack:
        folder = tmp_path_factory.mktemp("compose")
        if request.param == "failover":
            yield up({"chat", "failover"}, {"STORE_URL": SENTINELS}, folder, stack)
        else:
            yield up({"chat"}, {}, folder, stack)


def test_the_worker_runs_a_job(services):
    command = services["gateway"].inside("holdfast", "enqueue", "low", "holdfast.echo", "4711", "--wait")
    assert "4711" in output(*command)


def test_the_saved_token_opens_the_gateway_and_is_not_logged(services):
    gateway = services["gateway"]
    assert eventually(lambda: ask(gateway, "/v1/runs"))[0] == 401
    token = output(*gateway.inside("cat", "tokens/admin"))
    assert token not in gateway.log.read_text()
    assert ask(gateway, "/v1/runs", token=token)[0] == 200


def test_the_chat_answers(services):
    chat = services["chat"]
    assert eventually(lambda: ask(chat, "/ledger")) == (200, "[]")
    messages = f"/chats/{uuid.uuid4()}/messages"
    assert ask(chat, f"{messages}/{uuid.uuid4()}", "PUT", {"text": "Hello"})[0] == 202
    assert eventually(lambda: json.loads(ask(chat, messages)[1])[0]["answer"])
