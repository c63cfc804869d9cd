"""Functions that Python cannot stop, and the process of `hf.serve`."""

import asyncio
import json
import signal
import sys
import threading

import pytest
from support import PATIENCE, eventually

import holdfast_agents as hf
from holdfast_agents._bridge.connection import Connection
from holdfast_agents._execution.attempts import Attempt


def is_locked(name):
    try:
        with hf.lock(name, wait=0):
            return False
    except hf.LockBusy:
        return True


@pytest.fixture
def begin(monkeypatch):
    """A step's function calls this first. Until then Python does not hear that its time limit has passed."""
    held, guard, has_begun, deliver = {}, threading.RLock(), threading.Event(), Connection._deliver

    def hold_back(connection, message, loop=None):
        request = (connection, message["id"])
        with guard:
            if request in held or (message.get("event") == "abort" and not has_begun.is_set()):
                held.setdefault(request, []).append(message)
            else:
                deliver(connection, message, loop)

    def begin():
        with guard:
            has_begun.set()
            for connection, id in list(held):
                for message in held.pop((connection, id)):
                    deliver(connection, message)

    monkeypatch.setattr(Connection, "_deliver", hold_back)
    yield begin
    begin()


def test_no_step_waits_for_a_thread(client):
    # asyncio shares at most 32 threads.
    meeting = threading.Barrier(40)

    async def main():
        runs = [hf.run_async("meet", lambda run: run.step(meeting.wait, PATIENCE)) for _ in range(meeting.parties)]
        return await asyncio.gather(*runs)

    assert sorted(asyncio.run(main())) == list(range(40))


def test_a_function_that_runs_on_keeps_its_lock_and_its_result_answers_the_question(client, name, begin):
    may_end, calls = threading.Event(), []

    def migrate():
        begin()
        calls.append(1)
        may_end.wait(PATIENCE)
        return f"done with {hf.call().context['token']}"

    def call():
        def code(run):
            return run.step(migrate, lock=name, timeout=2)

        return asyncio.run(hf.run_async("migrate", code, id=name, secrets={"token": "sk-0123456789"}))

    try:
        with pytest.raises(hf.RunWaiting, match="no answer within"):
            call()
        with pytest.raises(hf.LockBusy), hf.lock(name, wait=1):
            pass
    finally:
        may_end.set()
    eventually(lambda: not client.questions(name) and not is_locked(name))
    assert call() == "done with {context.token}"
    assert calls == [1]
    assert "sk-0123456789" not in json.dumps(list(client.journal(name)))


def test_a_late_exception_frees_the_lock_and_leaves_the_question(client, name, begin):
    may_end = threading.Event()

    def migrate():
        begin()
        may_end.wait(PATIENCE)
        raise OSError("half done")

    with pytest.raises(hf.RunWaiting):
        asyncio.run(hf.run_async("migrate", lambda run: run.step(migrate, lock=name, timeout=2), id=name))
    may_end.set()
    eventually(lambda: not is_locked(name))
    assert len(client.questions(name)) == 1


def test_a_late_result_does_not_answer_for_other_arguments(client, name, monkeypatch, begin):
    may_end, has_reported, await_thread = threading.Event(), threading.Event(), Attempt._await_thread
    monkeypatch.setattr(Attempt, "_await_thread", lambda *args: (await_thread(*args), has_reported.set()))

    def pay(cents):
        begin()
        if cents == 7:
            raise OSError("no reply")
        may_end.wait(PATIENCE)
        return cents

    def call():
        with pytest.raises(hf.RunWaiting) as waiting:
            asyncio.run(hf.run_async("pay", lambda run: run.step(pay, 5, timeout=2), id=name))
        return waiting.value.questions[0]

    client.approve(call().id, arguments={"cents": 7})
    second = call()
    may_end.set()
    assert has_reported.wait(PATIENCE)
    assert client.questions(name) == [second]


def test_blocking_code_goes_on_with_the_late_result(client, name, begin):
    def migrate():
        begin()
        eventually(lambda: client.questions(name))
        return is_locked(name)

    assert hf.run_sync("migrate", lambda run: run.step(migrate, lock=name, timeout=2), id=name) is True


@pytest.mark.parametrize("effect", ["idempotent", "pure"])
def test_the_next_attempt_waits_for_the_function_of_the_last(client, name, begin, effect):
    events = []

    def work():
        begin()
        attempt = hf.call().attempt
        events.append("begins")
        if attempt == 1:
            # The second attempt has found the lock taken, or has wrongly begun.
            eventually(lambda: len(events) > 1 or "deferred" in [entry["kind"] for entry in client.journal(name)])
        events.append("ends")

    options = {"effect": effect, "lock": name, "timeout": 2, "attempts": 100}
    asyncio.run(hf.run_async("work", lambda run: run.step(work, **options), id=name))
    # On a busy machine a later attempt may reach the time limit too.
    assert events == ["begins", "ends"] * max(2, events.count("begins"))


def test_a_step_of_a_worker_may_fork(client, launch):
    worker = launch(sys.executable, "blocking.py")
    for workflow in ("awaiting", "blocking") * 3:
        assert client.wait(client.start(workflow, "pool"), timeout=PATIENCE).result == [6, 0, -signal.SIGTERM]
    assert worker.poll() is None
    worker.terminate()
    assert worker.wait(PATIENCE) == 0


def test_a_worker_closes_old_connections_of_django(client, launch, tmp_path):
    launch(sys.executable, "blocking.py", str(tmp_path / "database"))
    for workflow, step in [("awaiting", "connect"), ("blocking", "connect"), ("awaiting", "connect_async")]:
        for _ in range(2):
            assert client.wait(client.start(workflow, step), timeout=PATIENCE).result is False
