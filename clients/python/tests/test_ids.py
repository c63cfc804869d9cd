"""An id never gets a second meaning."""

import subprocess

import pytest
from support import execute, holdfast, store, until_asked
from test_jobs import worker  # noqa: F401

import holdfast_agents as hf

# ruff: noqa: F811 (The fixture is imported.)


def test_an_approval_that_arrives_twice_does_not_repeat_the_call(client, name):
    payments = []

    def pay():
        payments.append("paid")
        if len(payments) == 1:
            raise TimeoutError("the bank has not answered")

    def code(run):
        run.step(pay, approve=True)

    holdfast("agent", "approve", (first := until_asked(name, code)).id)
    second = until_asked(name, code)
    with pytest.raises(hf.WrongState, match="is not the newest question"):
        client.approve(first.id)
    assert (second.id, client.questions(name), payments) == (f"{first.id}.2", [second], ["paid"])
    holdfast("agent", "approve", second.id)
    execute(name, code)
    assert payments == ["paid"] * 2


@pytest.mark.parametrize("forgetting", [["ID"], ["--older-than", "0s"]])
def test_the_id_of_a_run_outlives_its_record(client, name, forgetting):
    executions = []

    def code(run):
        executions.append(run.id)

    execute(name, code)
    client.delete(name)
    holdfast("agent", "forget-ids", "--older-than", "1d")
    with pytest.raises(hf.WrongState, match=f"holdfast agent forget-ids {name}"):
        execute(name, code)
    assert len(executions) == 1
    holdfast("agent", "forget-ids", *(word.replace("ID", name) for word in forgetting))
    execute(name, code)
    assert len(executions) == 2


def test_an_id_that_nobody_has_chosen_leaves_nothing(client, name):
    before = store("ZCARD", "rq:hf:ids"), store("KEYS", "rq:hf:used:*")
    hf.run_sync(name, lambda run: hf.run_sync(f"{name}-child", lambda run: None))
    client.enqueue("shop.tasks.echo", queue=name)
    assert (store("ZCARD", "rq:hf:ids"), store("KEYS", "rq:hf:used:*")) == before


def test_the_id_of_a_job_outlives_its_record(client, worker, name, effects):
    def enqueue(argument=1, **options):
        return client.enqueue("shop.tasks.echo", argument, queue=name, id=name, **options)

    def by_command(*options):
        holdfast("enqueue", name, "shop.tasks.echo", "1", "--id", name, "--wait", *options)

    worker()
    enqueue().result()
    with pytest.raises(subprocess.CalledProcessError):
        by_command()
    store("DEL", f"rq:job:{name}", f"rq:results:{name}")
    with pytest.raises(hf.WrongState, match="again=True"):
        enqueue()
    with pytest.raises(hf.OtherRequest):
        enqueue(2)
    with pytest.raises(subprocess.CalledProcessError):
        by_command()
    assert (effects.lines(), store("EXISTS", f"rq:job:{name}")) == (["echo"], 0)
    enqueue(again=True).result()
    by_command("--again")
    assert effects.lines() == ["echo"] * 3
