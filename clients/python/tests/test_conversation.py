"""What the engine does for the adapters of frameworks, tried without a framework."""

import base64
import json

import pytest
from support import PATIENCE, execute, holdfast, until_asked

import holdfast_agents as hf
from holdfast_agents._adapters.conversation import AskedCall, ModelTurn, raise_if_ended, record_turn
from holdfast_agents._adapters.masks import masked, masked_before_start

SECRET = "sk-0123456789abcdef"


def turn(text="", model="small-2026", **arguments):
    return ModelTurn(model, text, [AskedCall("c", "pay", arguments)] if arguments else [], 600_000, 400_000, 100_000)


def shown(run):
    return json.loads(holdfast("agent", "show", run, "--json"))


def test_a_turn_is_recorded_once_before_its_calls_with_tokens_and_cost(cluster, name):
    def code(run):
        record_turn(run.aio, "1", turn(cents=5))
        run.perform(hf.Step(str, "paid").options(approve=True))
        record_turn(run.aio, "2", turn("Paid."))

    prices = {"large*": hf.Price(9, 9), "small*": hf.Price(1, 10, cache_read=0)}
    with hf.Client(prices=prices) as client:
        with pytest.raises(hf.RunWaiting) as waiting:
            hf.run_sync(name, code, id=name, client=client, labels={"order": "7"})
        client.approve(waiting.value.questions[0])
        hf.run_sync(name, code, id=name, client=client, labels={"order": "7"})
        entries = [entry for entry in client.journal(name) if entry["kind"] in ("answered", "planned", "ended")]
    assert [entry["kind"] for entry in entries] == ["answered", "planned", "ended", "answered"]
    first, last = entries[0]["data"], entries[-1]["data"]
    assert (first["calls"][0]["arguments"], last["text"], last["cost"]) == ('{"cents":5}', "Paid.", 4.5)
    assert name in holdfast("agent", "list", "order=7")
    assert {key: shown(name)[key] for key in ("turns", "cost")} == {"turns": 2, "cost": 9}
    assert f"Run {name}: 2 turns, 1 tool call." in holdfast("agent", "show", name)


def test_a_run_without_a_model_has_steps_and_no_turns(cluster, name):
    hf.run_sync(name, lambda run: [run.step(str, number) for number in range(3)], id=name)
    assert f"Run {name}: 3 steps." in holdfast("agent", "show", name)


@pytest.mark.parametrize("budget", [hf.Budget(tokens=2_500_000), hf.Budget(cost=12)])
def test_a_budget_stops_a_run_before_its_next_step_and_resuming_grants_it_again(cluster, name, effects, budget):
    def code(run):
        for number in range(4):
            record_turn(run.aio, str(number), turn(cents=number))
            run.step(effects.add, number)

    with hf.Client(prices={"*": hf.Price(1, 10)}) as client:
        with pytest.raises(hf.RunFailed, match="limit of .* is reached"):
            hf.run_sync(name, code, id=name, client=client, budget=budget)
        assert (client.info(name).status, effects.lines()) == ("stopped", ["0", "1"])
        client.reopen(name)
        hf.run_sync(name, code, id=name, client=client, budget=budget)
    assert effects.lines() == ["0", "1", "2", "3"]


def test_a_budget_that_cannot_be_checked_is_refused(client, name, effects):
    def code(run):
        record_turn(run.aio, "1", turn(cents=1))
        run.step(effects.add, "paid")

    with pytest.raises(hf.RunFailed, match="small-2026 has no price"):
        hf.run_sync(name, code, id=name, budget=hf.Budget(cost=1))
    with pytest.raises(hf.Invalid, match="tokens of a budget"):
        hf.run_sync(name, code, budget=hf.Budget(tokens=0))
    assert effects.lines() == []


@pytest.mark.parametrize("fails", [True, False])
def test_a_secret_that_the_code_repeats_is_masked(client, name, fails):
    packed = []

    def code(run):
        packed.append(masked(run.aio, f"{SECRET} {base64.b64encode(SECRET.encode()).decode()}"))
        record_turn(run.aio, "1", turn(SECRET, key=SECRET))
        if fails:
            raise ValueError(f"https://bank.test/?key={SECRET}")
        return SECRET

    try:
        assert hf.run_sync(name, code, id=name, secrets={"key": SECRET}) == "{context.key}"
    except ValueError:
        assert "?key={context.key}" in client.info(name).reason
    assert SECRET not in json.dumps(client.journal(name))
    assert packed == ["{context.key} {context.key}"]


def test_a_large_result_is_stored_beside_the_journal(client, name, effects):
    def receipt() -> dict[str, str]:
        effects.add("paid")
        return {"number": "7", "text": "ä" * 700_000}

    def code(run):
        result = run.step(receipt)
        run.perform(hf.Step(str, "sent").options(approve=True))
        return len(result["text"])

    client.approve(until_asked(name, code))
    assert (execute(name, code), effects.lines()) == (700_000, ["paid"])
    ended = next(entry["data"] for entry in client.journal(name) if entry["kind"] == "ended")
    assert ended["omitted"] > 1_400_000
    assert ended["result"] == {"number": "7", "text": "ä" * 2000 + "…"}
    exported = json.loads(holdfast("agent", "export", "--agent", name))
    assert "attachments" not in exported
    assert "ä" * 700_000 in json.dumps(exported, ensure_ascii=False)


@pytest.mark.parametrize("effect", ["unprotected", "idempotent"])
def test_a_person_is_asked_about_a_result_beyond_the_limit(client, name, effects, effect):
    def receipt():
        effects.add("paid")
        return "x" * (64 << 20)

    question = until_asked(name, lambda run: run.step(receipt, effect=effect))
    assert (question.reason, "64 MiB" in question.message, effects.lines()) == ("unknown", True, ["paid"])


def waits(run):
    run.perform(hf.Step(str, "paid").options(approve=True))


def test_a_cancelled_run_ends_without_a_worker(client, name):
    with pytest.raises(hf.RunWaiting):
        hf.run_sync(name, waits, id=name, thread=name)
    assert client.cancel(name, reason="too late")
    assert (client.info(name).reason, client.questions(name)) == ("cancelled: too late", [])
    assert hf.run_sync(name, lambda run: "next", thread=name) == "next"


def test_a_run_that_was_left_before_its_first_step_ends_without_a_worker(client, name):
    def code(run):
        raise SystemExit

    with pytest.raises(SystemExit):
        hf.run_sync(name, code, id=name)
    client.cancel(name)
    assert client.wait(name, timeout=PATIENCE).status == "cancelled"


def test_a_run_with_something_to_undo_waits_for_its_code(client, name, effects):
    def code(run):
        run.step(effects.add, "booked", undo=lambda line: effects.add("undone"))
        waits(run)

    until_asked(name, code)
    client.cancel(name)
    assert client.info(name).status == "queued"
    with pytest.raises(hf.RunFailed, match="cancelled"):
        execute(name, code)
    assert effects.lines() == ["booked", "undone"]


@pytest.mark.parametrize("on_busy", ["interrupt", "replace"])
def test_a_new_run_ends_the_one_that_it_replaces(client, name, on_busy):
    with pytest.raises(hf.RunWaiting):
        hf.run_sync(name, waits, id=name, thread=name)
    assert hf.run_sync(name, lambda run: "next", thread=name, on_busy=on_busy) == "next"
    assert client.info(name).status == "cancelled"


def test_a_cancelled_run_that_never_began_frees_its_thread(client, name):
    client.start(name, id=name, thread=name)
    client.cancel(name)
    assert hf.run_sync(name, lambda run: "next", thread=name) == "next"


def test_waiting_behind_a_run_that_nobody_executes_names_that_run(client, name):
    client.start(name, id=name, thread=name)
    with pytest.raises(hf.ThreadBusy, match=f"run {name}"):
        hf.run_sync(name, lambda run: None, id=f"{name}-2", thread=name, on_busy="queue", patience=0)
    client.cancel(name)
    assert hf.run_sync(name, lambda run: "next", id=f"{name}-2", thread=name, on_busy="queue") == "next"


def test_code_without_steps_learns_of_a_cancellation(client, name):
    passed = []

    def code(run):
        for node in range(3):
            raise_if_ended(run.aio)
            passed.append(node)
            client.cancel(name)

    with pytest.raises(hf.RunFailed, match="cancelled"):
        execute(name, code)
    assert passed == [0]


def test_a_secret_is_masked_whole_and_as_python_writes_it_in_json(client, name):
    secrets = {"short": "pässword", "long": 'pässword-"2"'}
    text = json.dumps([secrets["long"], secrets["short"]])
    expected = '["{context.long}", "{context.short}"]'
    assert masked_before_start(secrets, text) == expected
    packed = []
    hf.run_sync(name, lambda run: packed.append(masked(run.aio, text)), id=name, secrets=secrets)
    assert packed == [expected]
