"""The checkpoints of a framework go with the runs of their thread."""

import json

import pytest
from support import eventually, holdfast, store

import holdfast_agents as hf
from holdfast_agents._adapters.conversation import own_thread


def chat(thread, /, namespace="langgraph", waits=False, client=None, name=None, **options):
    """Store a message as an adapter does."""

    def code(run):
        own_thread(run.aio, namespace, thread)
        run.client.map(f"{namespace}/threads").write(put={thread: ""})
        run.client.map(f"{namespace}/thread/{thread}").write(put={run.id: "private"}, token=run.token)
        run.perform(hf.Step(str, "paid").options(approve=waits))

    options.setdefault("thread", f"{namespace}/{thread}")
    hf.run_sync(name or thread, code, checkpoints=True, client=client, **options)


def messages(thread, namespace="langgraph"):
    return dict(hf.default_client().map(f"{namespace}/thread/{thread}").range())


def life(thread):
    return store("TTL", f"rq:hf:map:langgraph/thread/{thread}")


def is_listed(thread, namespace="langgraph"):
    return hf.default_client().map(f"{namespace}/threads").read([thread]) != [None]


@pytest.mark.parametrize("namespace", ["langgraph", "shop/v2"])
@pytest.mark.parametrize("by", ["--thread={0}", "--thread={1}/{0}", "--context=customer={0}"])
def test_an_erasure_removes_the_checkpoints_of_one_thread(client, name, namespace, by):
    chat(name, namespace, context={"customer": name})
    with pytest.raises(hf.RunWaiting):
        chat(name, namespace, context={"customer": name}, waits=True)
    chat(f"{name}x", namespace)
    assert "erased: runs 2, threads 1," in holdfast("agent", "erase", by.format(name, namespace))
    assert (messages(name, namespace), is_listed(name, namespace)) == ({}, False)
    assert store("KEYS", f"rq:hf:*/{name}") == []
    assert f'{name}\\"' not in "".join(store("HVALS", "rq:hf:checkpoints:used"))
    assert len(messages(f"{name}x", namespace)) == 1
    assert "nothing matches" in holdfast("agent", "erase", by.format(name, namespace))


def test_an_erasure_reaches_a_graph_inside_a_workflow(client, name):
    chat(name, context={"customer": name}, thread=None)
    holdfast("agent", "erase", "--context", f"customer={name}")
    assert messages(name) == {}


def test_an_erasure_reaches_checkpoints_that_no_run_has_recorded(client, name):
    client.map(f"langgraph/thread/{name}").write(put={"old": "private"})
    assert "threads 1" in holdfast("agent", "erase", "--thread", name)
    assert messages(name) == {}


def test_checkpoints_expire_with_the_last_run_and_not_while_a_later_one_waits(cluster, name):
    with hf.Client(keep_for=3600) as client:
        chat(name, client=client)
        assert 3000 < life(name) <= 3601
        with pytest.raises(hf.RunWaiting):
            chat(name, client=client, id=name, waits=True)
        assert life(name) == -1
        client.cancel(name)
        assert life(name) > 3000


def test_an_expired_thread_leaves_nothing(cluster, name):
    with hf.Client(keep_for=1) as client:
        chat(name, client=client)
        eventually(lambda: chat(f"{name}x", client=client) or not is_listed(name), pause=0.5)
    assert store("KEYS", f"rq:hf:map*/{name}") == []


def test_the_oldest_runs_take_only_checkpoints_that_no_later_run_has_used(cluster, name):
    with hf.Client(keep_runs=1) as client:
        chat(name, client=client)
        chat(name, client=client)
        assert len(messages(name)) == 2
        chat(f"{name}x", client=client, name=name)
    assert (messages(name), is_listed(name), len(messages(f"{name}x"))) == ({}, False, 1)


def test_deleting_runs_keeps_the_conversation_until_none_is_left(client, name):
    chat(name, id=f"{name}-1")
    chat(name, id=f"{name}-2")
    with pytest.raises(hf.RunWaiting):
        chat(name, id=f"{name}-3", waits=True)
    client.cancel(f"{name}-3")
    holdfast("agent", "delete", "--older-than", "1ms", "--agent", name, "--state", "cancelled")
    holdfast("agent", "delete", f"{name}-2")
    assert (client.info(f"{name}-3"), len(messages(name))) == (None, 3)
    holdfast("agent", "delete", f"{name}-1")
    assert messages(name) == {}


def test_the_last_run_of_a_thread_exports_its_checkpoints(client, name, tmp_path):
    chat(name, id=f"{name}-1")
    chat(name, id=f"{name}-2")
    uses = json.loads(holdfast("info", "--json"))["memory"]["uses"]
    assert "checkpoints and maps" in json.dumps(uses)
    holdfast("agent", "delete", "--older-than", "1ms", "--agent", name, "--export", str(tmp_path / "runs"))
    runs = [json.loads(line) for line in (tmp_path / "runs").read_text().splitlines()]
    whole = {f"langgraph/{name}": {f"{name}-1": "private", f"{name}-2": "private"}}
    assert (runs[0]["run"], runs[0]["checkpoints"], messages(name)) == (f"{name}-2", whole, {})
