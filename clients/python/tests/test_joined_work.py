"""Work that is sent together, or put off, still has its effect."""

import json

import pytest
import redis
from support import PATIENCE, holdfast, until_waiting, worker

import holdfast_agents as hf


@hf.workflow
def empty(run) -> None:
    pass


@hf.workflow
async def family(run) -> None:
    await run.child(asking_later)


@hf.workflow
async def asking_later(run) -> None:
    await run.receive("now")
    await run.ask("go")


@pytest.fixture(scope="module")
def own():
    with hf.LocalCluster(nodes=0) as local, hf.Client(directory=local.directory) as client:
        status = json.loads(holdfast("cluster", "status", "--dir", local.directory, "--json"))
        with redis.Redis.from_url(status["stores"][0]) as store:
            yield client, store


@pytest.mark.parametrize("begin", [empty.run, empty.start])
def test_the_index_follows_the_runs_although_nobody_lists_them(own, begin):
    client, store = own
    before = store.hlen("rq:hf:index")
    for _ in range(150):
        begin(client=client)
    assert store.hlen("rq:hf:index") - before >= 100


def test_a_run_is_running_from_its_first_line(own, name):
    client, store = own

    @hf.workflow
    def looking(run):
        return run.token, run.step(lambda: store.hget(f"rq:hf:run:{name}", "status").decode(), effect="pure")

    token, status = looking.run(id=name, client=client)
    assert token > 0
    assert status == "running"
    assert [entry["kind"] for entry in client.journal(name)][:2] == ["created", "begun"]


def test_a_step_whose_start_is_declined_frees_the_lock_that_came_with_it(own, name):
    client, store = own

    @hf.workflow
    def woken(run):
        run.step(lambda: None, lock=name)
        # The store declines the next start, because the run has news.
        run.step(lambda: store.hincrby(f"rq:hf:run:{name}", "wakes"))
        run.step(lambda: None, lock=name)

    woken.run(id=name, client=client)
    assert "deferred" not in [entry["kind"] for entry in client.journal(name)]


def test_the_question_of_a_child_is_announced_to_its_parent(own):
    client, store = own
    with worker(family, asking_later, client=client), store.pubsub() as news:
        parent = family.start(client=client)
        until_waiting(parent)
        (child,) = store.smembers(f"rq:hf:children:{parent.id}")
        news.subscribe(f"rq:hf:watch:{parent.id}")
        assert news.get_message(timeout=PATIENCE)["type"] == "subscribe"
        client.send(child.decode(), "now")
        assert news.get_message(timeout=PATIENCE)["type"] == "message"
        assert client.questions(parent)
