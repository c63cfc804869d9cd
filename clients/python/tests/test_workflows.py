import asyncio
import datetime
import json
import threading
from dataclasses import dataclass

import pytest
from support import PATIENCE, eventually

import holdfast_agents as hf


class Crash(BaseException):
    pass


@pytest.fixture
def crash_once():
    removers = []

    def arrange(point, name):
        left = [Crash()]

        def hook(at, call):
            if (at, call.name) == (point, name) and left:
                raise left.pop()

        removers.append(hf.add_step_hook(hook))

    yield arrange
    for remove in removers:
        remove()


@dataclass
class Seat:
    row: int
    day: datetime.date


def test_a_completed_run_returns_its_result_without_its_code(client, name):
    calls = []

    def reserve(row: int) -> Seat:
        calls.append(hf.call().key)
        return Seat(row, datetime.date(2030, 1, 2))

    @hf.workflow
    def trip(run, row: int) -> Seat:
        seat = run.step(reserve, row)
        assert seat.day.year == 2030
        return seat

    assert trip.run(7, id=name) == trip.run(7, id=name) == Seat(7, datetime.date(2030, 1, 2))
    assert calls == [f"{name}:1:0"]
    assert client.info(name).result == {"row": 7, "day": "2030-01-02"}
    assert " ".join(entry["kind"] for entry in client.watch(name)) == "created begun planned called ended finished"
    with pytest.raises(hf.OtherRequest):
        trip.run(8, id=name)


@pytest.mark.parametrize("value", ["7", "text", 7, None, {"a": [1.5, "ü\n"]}, ""])
def test_inputs_and_results_keep_their_type(client, value):
    assert hf.run_sync("echo", lambda run: run.step(lambda: run.input, effect="pure"), value) == value


def test_steps_of_tasks_run_side_by_side_and_replay_in_any_order(client, name, crash_once):
    order, calls = ["a", "b", "c"], []

    async def code(run):
        everybody = asyncio.Event()

        async def work(item):
            calls.append(item)
            if len(calls) == 3:
                everybody.set()
            await everybody.wait()
            return item.upper()

        results = await asyncio.gather(*(run.step(work, item) for item in order))
        await run.step(lambda: None, name="last", effect="idempotent")
        return dict(zip(order, results, strict=True))

    crash_once("before", "last")
    with pytest.raises(Crash):
        asyncio.run(hf.run_async("tasks", code, id=name))
    order.reverse()
    assert asyncio.run(hf.run_async("tasks", code, id=name)) == {"a": "A", "b": "B", "c": "C"}
    assert sorted(calls) == ["a", "b", "c"]


def test_blocking_steps_run_side_by_side(client):
    barrier = threading.Barrier(3, timeout=PATIENCE)
    steps = [hf.Step(lambda: barrier.wait()) for _ in range(3)]
    assert sorted(hf.run_sync("threads", lambda run: run.all(*steps))) == [0, 1, 2]


def test_an_unknown_outcome_gets_past_handlers_and_asks_a_person(client, name):
    payments, handled = [], []

    def pay():
        payments.append(1)
        raise ConnectionError("no reply")

    def code(run):
        try:
            return run.step(pay)
        except Exception as error:
            handled.append(error)
            return run.step(pay)

    for _ in range(2):
        with pytest.raises(hf.RunWaiting, match=f"holdfast agent approve {name}:1:0") as waiting:
            hf.run_sync("pay", code, id=name)
    (question,) = waiting.value.questions
    assert question.reason == "unknown"
    assert question.message.startswith("ConnectionError: no reply\nTraceback")
    assert 'raise ConnectionError("no reply")' in question.message
    client.settle(question, "paid")
    assert hf.run_sync("pay", code, id=name) == "paid"
    assert (payments, handled) == ([1], [])


def test_a_refusal_fails_the_step_and_reopening_tries_it_again(client, name):
    funds = []

    def pay():
        if not funds:
            raise hf.Refused("no funds")
        return "paid"

    with pytest.raises(hf.StepFailed, match="no funds") as failed:
        hf.run_sync("pay", lambda run: run.step(pay), id=name)
    assert not failed.value.may_have_taken_effect
    assert isinstance(failed.value.__cause__, hf.Refused)
    with pytest.raises(hf.RunFailed, match="Traceback"):
        hf.run_sync("pay", lambda run: run.step(pay), id=name)
    funds.append(1)
    assert hf.run_sync("pay", lambda run: run.step(pay), id=name, reopen=True) == "paid"


def test_an_idempotent_step_is_repeated_with_its_key_after_its_time_limit(client, name):
    keys = []

    async def send():
        keys.append(hf.call().key)
        if hf.call().attempt == 1:
            await asyncio.sleep(PATIENCE)
        return "sent"

    async def code(run):
        return await run.step(send, effect="idempotent", timeout=1, attempts=100)

    assert asyncio.run(hf.run_async("send", code, id=name)) == "sent"
    assert set(keys) == {f"{name}:1:0"}


def test_a_result_that_cannot_be_stored_is_named_and_the_effect_is_not_repeated(client, name):
    calls = []

    def pay():
        calls.append(1)
        return {"receipt": [object()]}

    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync("pay", lambda run: run.step(pay), id=name)
    assert "the result of pay['receipt'][0] is of the type object" in str(waiting.value)
    client.settle(waiting.value.questions[0], 1)
    assert hf.run_sync("pay", lambda run: run.step(pay), id=name) == len(calls) == 1
    for value in (float("nan"), 2**64, "\ud83d", b"bytes"):
        with pytest.raises(hf.NotStorable, match="the input is"):
            client.start("pay", value)


def test_a_tool_brings_its_approval_and_its_lock(client, name):
    @hf.tool(effect="idempotent", lock="order/{order}", approve={"cents": {"minimum": 100}})
    def refund(order: str, cents: int):
        with pytest.raises(hf.LockBusy), hf.lock(f"order/{order}", wait=0):
            pass
        return cents

    def code(run):
        return [run.step(refund, name, 99), run.step(refund, name, 100)]

    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync("refund", code, id=name)
    (question,) = waiting.value.questions
    assert (question.reason, question.arguments) == ("permission", {"order": name, "cents": 100})
    client.approve(question, {"order": f"{name}-other", "cents": 50})
    assert hf.run_sync("refund", code, id=name) == [99, 50]

    # A rule cannot judge a text, so a person must.
    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync("refund", lambda run: run.step(refund, name, "5000"), id=f"{name}-2")
    client.deny(waiting.value.questions[0], "too much")
    with pytest.raises(hf.StepFailed, match="too much") as failed:
        hf.run_sync("refund", lambda run: run.step(refund, name, "5000"), id=f"{name}-2")
    assert failed.value.denied


@pytest.mark.parametrize("rule", [{"approve": True}, {"approve": {}}, {"lock": "till"}])
def test_a_step_inside_a_step_cannot_skip_its_approval_or_lock(client, rule):
    calls = []

    def code(run):
        def outer():
            run.step(calls.append, "plain")
            run.step(calls.append, "guarded", **rule)

        run.step(outer)

    with pytest.raises(hf.RunWaiting, match="append would skip its approval, .* inside the step outer"):
        hf.run_sync("nested", code)
    assert calls == ["plain"]


def test_a_step_is_the_same_however_its_arguments_are_given(client, name):
    class Till:
        def pay(self, order, cents=5):
            return cents

    def code(run):
        for args, kwargs in [(("a", 1), {}), (("a",), {"cents": 1}), ((), {"cents": 1, "order": "a"}), (("a",), {})]:
            run.step(Till().pay, *args, **kwargs)
        run.step(Till.pay, None, "a", 1)
        for kwargs in ({"order": "b"}, {"euros": 1}):
            with pytest.raises(hf.Invalid, match="do not fit the step pay"):
                run.step(Till().pay, "a", **kwargs)

    hf.run_sync("till", code, id=name)
    planned = [entry["data"]["steps"][0] for entry in client.journal(name) if entry["kind"] == "planned"]
    full = {"order": "a", "cents": 1}
    assert [json.loads(step["arguments"]) for step in planned] == [*[full] * 3, {"order": "a"}, full | {"self": None}]


def test_steps_that_do_not_fit_into_one_message_are_sent_in_several(client, monkeypatch):
    monkeypatch.setattr("holdfast_agents._execution.turns.LONGEST_MESSAGE", 250_000)

    async def code(run):
        with pytest.raises(hf.NotStorable, match="64 MiB"):
            await run.step(len, "x" * (64 << 20))
        return await asyncio.gather(*(run.step(str.upper, letter * 100_000) for letter in "abc"))

    assert asyncio.run(hf.run_async("large", code)) == [letter * 100_000 for letter in "ABC"]


def test_a_rule_that_would_protect_nothing_is_refused(client):
    with pytest.raises(hf.Invalid, match="names 'cent'"):
        hf.tool(approve={"cent": {"minimum": 1}})(lambda cents: None)
    with pytest.raises(hf.Invalid, match="approve cannot use minimun"):
        hf.run_sync("typo", lambda run: run.step(lambda cents: None, 1, approve={"cents": {"minimun": 1}}))


def test_a_run_waits_for_a_time_and_a_person(client, name):
    tokens = []

    async def code(run):
        tokens.append(run.token)
        await run.check()
        await asyncio.gather(run.sleep(0.1), run.sleep(0.2))
        answer = await run.ask("go", {"to": "Rome"})
        return [answer.approved, answer.details, answer.by]

    with pytest.raises(hf.RunWaiting):
        asyncio.run(hf.run_async("wait", code, id=name, thread=name))
    with pytest.raises(hf.ThreadBusy) as busy:
        asyncio.run(hf.run_async("wait", code, thread=name))
    assert busy.value.run == name
    client.approve(client.wait(name).questions[0], by="Ada")
    assert asyncio.run(hf.run_async("wait", code, id=name, thread=name)) == [True, {"to": "Rome"}, "Ada"]
    assert len(tokens) >= 2
    assert tokens == sorted(set(tokens))


def test_a_second_process_cannot_execute_a_run_that_has_an_owner(cluster, name):
    def code(run):
        with cluster.client() as other, pytest.raises(hf.RunBusy):
            hf.run_sync("owned", code, id=name, patience=0, client=other)
        return "mine"

    assert hf.run_sync("owned", code, id=name) == "mine"


def test_a_renamed_step_fails_the_run_and_is_not_executed(client, name, crash_once):
    calls = []

    def code(step):
        return lambda run: [run.step(calls.append, 1, name=step), run.step(int, name="last", effect="pure")]

    crash_once("before", "last")
    with pytest.raises(Crash):
        hf.run_sync("renamed", code("charge"), id=name)
    with pytest.raises(hf.RunFailed, match="its step 1 was charge, and is pay now"):
        hf.run_sync("renamed", code("pay"), id=name)
    assert hf.run_sync("renamed", code("charge"), id=name, reopen=True) == [None, 0]
    assert calls == [1]


def test_code_with_checkpoints_may_skip_steps(client, name, crash_once):
    calls, done = [], set()

    def code(run):
        for key in sorted({"a", "b", "c"} - done):
            run.step(calls.append, key, name="work", key=key)
            assert client.journal(name)[-1]["kind"] in ("ended", "begun")
            done.add(key)
            if key == "a":
                crash_once("recorded", "work")

    with pytest.raises(Crash):
        hf.run_sync("skips", code, id=name, checkpoints=True)
    hf.run_sync("skips", code, id=name, checkpoints=True)
    assert calls == ["a", "b", "c"]


def test_a_task_that_is_cancelled_between_steps_leaves_its_run_at_once(client, name):
    async def main():
        started = asyncio.Event()

        async def code(run):
            if not started.is_set():
                started.set()
                await asyncio.Event().wait()
            return "done"

        def attach():
            return hf.run_async("cancelled", code, id=name, patience=0)

        task = asyncio.ensure_future(attach())
        await started.wait()
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        return await attach()

    assert asyncio.run(main()) == "done"


def test_a_failed_undo_stops_the_undoing_until_the_run_is_reopened(client, name):
    done, is_open = [], []

    def release(item):
        if item == "b" and not is_open:
            raise hf.Refused("closed")
        done.append(f"release {hf.call().result}")

    def code(run):
        for item in "abc":
            run.step(str.upper, item, undo=release)
        raise hf.Refused("sold out")

    with pytest.raises(hf.RunFailed, match="sold out.*Not undone: upper, upper.*closed"):
        hf.run_sync("undo", code, id=name)
    is_open.append(1)
    for _ in range(2):
        with pytest.raises(hf.Refused, match="sold out"):
            hf.run_sync("undo", code, id=name, reopen=True)
    assert done == ["release C", "release B", "release A"]


def test_steps_read_the_context_and_the_journal_has_no_secret(client, name):
    seen = []
    options = {"context": {"customer": "7"}, "secrets": {"token": "very-secret"}}
    hf.run_sync("context", lambda run: run.step(lambda: seen.append(hf.call().context)), id=name, **options)
    assert seen == [{"customer": "7", "token": "very-secret"}]
    assert "very-secret" not in str(client.journal(name))


def test_a_client_keeps_only_so_many_runs(cluster, name):
    @hf.workflow(name=name)
    def echo(run, number: int) -> int:
        return run.step(abs, number)

    with hf.Client(keep_runs=2) as client:
        for number in range(4):
            echo.run(number, id=f"{name}-{number}", client=client)
        assert [client.info(f"{name}-{number}") is not None for number in range(4)] == [False, False, True, True]


def test_a_client_keeps_runs_only_so_long(cluster, name):
    @hf.workflow(name=name)
    def echo(run, number: int) -> int:
        return run.step(abs, number)

    with hf.Client(keep_for=5) as client:
        for number in range(10):
            echo.run(number, id=f"{name}-{number}", client=client)
        # Without a pause, so that some runs expire while they are being read.
        eventually(lambda: all(client.info(f"{name}-{number}") is None for number in range(10)), pause=0)


@pytest.mark.parametrize("limit", [{"keep_for": 0}, {"keep_for": "7d"}, {"keep_for": float("nan")}, {"keep_runs": -1}])
def test_a_wrong_retention_is_refused(limit):
    with pytest.raises(hf.Invalid, match=next(iter(limit))):
        hf.Client(**limit)
