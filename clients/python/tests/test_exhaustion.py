"""Steps that fail without a person."""

import asyncio
import contextlib

import pytest
from support import execute, until_asked

import holdfast_agents as hf
from holdfast_agents.testing.plugin import holdfast  # noqa: F401


def order(log, **options):
    def charge():
        log.append("charge")
        raise ConnectionError("the bank is away")

    def code(run):
        run.step(lambda: None, name="reserve", effect="idempotent", undo=lambda: log.append("release"))
        run.step(charge, undo=lambda: log.append(("refund", hf.call().result)), **options)

    return code


def test_a_person_is_asked_by_default(client, name):
    assert until_asked(name, order([], effect="idempotent", attempts=2)).reason == "unknown"


def test_a_step_fails_and_its_own_undo_is_listed(client, name):
    log = []
    code = order(log, effect="idempotent", attempts=3, retry=hf.Retry(exhausted="fail"))
    with pytest.raises(hf.RunFailed, match="may have taken effect: charge"):
        hf.Workflow(code, name=name, refusals=hf.StepFailed).run(id=name)
    assert log == ["charge"] * 3 + ["release"] and client.info(name).not_undone == ["charge"]


def test_the_only_step_with_an_undo_is_listed_too(client, name):
    options = {"effect": "idempotent", "attempts": 1, "retry": hf.Retry(exhausted="fail")}

    @hf.workflow(name=name, refusals=hf.StepFailed)
    def order(run):
        run.step(lambda: 1 / 0, name="charge", undo=lambda: None, **options)

    with pytest.raises(hf.RunFailed, match="may have taken effect: charge"):
        order.run()


def test_a_step_fails_and_is_undone_too(client, name):
    log = []
    with pytest.raises(hf.StepFailed) as failure:
        execute(name, order(log, effect="idempotent", attempts=3, retry=hf.Retry(exhausted="undo")))
    assert failure.value.may_have_taken_effect and client.info(name).not_undone == []
    assert log == ["charge"] * 3 + [("refund", None), "release"]


@pytest.mark.parametrize("effect", ["unprotected", "idempotent"])
def test_a_named_exception_says_that_nothing_happened(client, name, effect):
    log = []
    with pytest.raises(hf.StepFailed, match="ConnectionError: the bank is away") as failure:
        execute(name, order(log, effect=effect, refusals=(KeyError, ConnectionError)))
    assert not failure.value.may_have_taken_effect and log == ["charge", "release"]
    assert until_asked(f"{name}-other", order([], refusals=KeyError)).reason == "unknown"


def test_a_fixed_pause_is_neither_random_nor_growing(holdfast):  # noqa: F811
    def poll():
        if hf.call().attempt < 5:
            raise LookupError("not yet")

    def code(run):
        start = run.now()
        run.step(poll, effect="pure", retry=hf.Retry(pause=3600, total_time=86_400))
        return (run.now() - start).total_seconds() // 3600

    with holdfast.skip_time():
        assert execute("poller", code) == 4


@pytest.mark.parametrize(
    "options",
    [
        {"attempts": 3},
        {"turn": 5},
        {"effect": "idempotent", "retry": hf.Retry(exhausted="undo")},
    ],
)
def test_an_option_that_is_ignored_warns(client, name, options):
    with pytest.warns(UserWarning, match="the step idle ignores"):
        execute(name, lambda run: run.step(lambda: None, name="idle", **options))


def test_a_time_for_an_approval_is_refused_without_the_approval(client, name):
    with pytest.raises(hf.Invalid, match="add approve=True"):
        execute(name, lambda run: run.step(pytest.fail, "nobody was asked", approve_within=5))
    client.cancel(name)


@pytest.mark.parametrize("retry", [hf.Retry(pause=1, factor=2), hf.Retry(exhausted="stop")])
def test_a_retry_without_sense_is_refused(client, name, retry):
    with pytest.raises(hf.Invalid, match=r"pause|exhausted"):
        execute(name, lambda run: run.step(lambda: None, effect="idempotent", retry=retry))


def test_a_step_that_swallows_its_cancellation_has_not_finished(client, name):
    async def add():
        if hf.call().attempt > 1:
            return 1000
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.Event().wait()
        return 300

    async def code(run):
        return await run.step(add, effect="unprotected", timeout=0.5)

    with pytest.raises(hf.RunWaiting):
        asyncio.run(hf.run_async(name, code, id=name))
    client.approve(*client.questions(name))
    assert asyncio.run(hf.run_async(name, code, id=name)) == 1000
