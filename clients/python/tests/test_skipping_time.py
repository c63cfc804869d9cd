"""A test that did not skip its waits would take a day, so none of these asserts a duration."""

import asyncio
import subprocess
import sys
from datetime import timedelta

import pytest
from support import PATIENCE, continued, until_asked

import holdfast_agents as hf
from holdfast_agents.testing.plugin import holdfast  # noqa: F401

DAY = 86_400

WORKER = """
import holdfast_agents as hf

@hf.workflow
def trial(run):
    run.sleep(86_400)
    run.sleep(86_400, name="grace")
    return "over"

hf.serve(trial, lease=60)
"""


def test_sleeps_retries_and_timeouts_are_skipped(holdfast):  # noqa: F811
    attempts = []

    @hf.tool(effect="idempotent", retry=hf.Retry(first_pause=3600, longest_pause=3600, total_time=DAY))
    def remind():
        attempts.append(hf.call().attempt)
        if len(attempts) < 3:
            raise ConnectionError("the mail server is away")

    @hf.workflow
    def trial(run):
        run.sleep(DAY)
        run.step(remind)
        with pytest.raises(hf.ReceiveTimeout):
            run.receive("payment", timeout=7 * DAY)
        return "over"

    @hf.workflow
    async def impatient(run):
        with pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(run.sleep(2 * DAY), DAY)
        return await asyncio.wait_for(run.sleep(DAY, name="nap"), 2 * DAY)

    with holdfast.skip_time():
        assert trial.run(id="a") == "over" and attempts == [1, 2, 3]
        assert impatient.run(id="b") is None
    # The journal has the times of the store.
    first, *_, last = holdfast.client.journal("a")
    assert 8 * DAY < last["at"] - first["at"] < 8 * DAY + 3 * 3600


def test_a_question_expires_only_when_the_test_says_so(holdfast):  # noqa: F811
    @hf.workflow
    def ship(run):
        return run.ask("ship", expires=DAY).expired

    with holdfast.skip_time():
        for id in ("answered", "forgotten"):
            with pytest.raises(hf.RunWaiting):
                ship.run(id=id)
        holdfast.advance(timedelta(hours=23))
        holdfast.client.approve(*holdfast.client.questions("answered"))
        assert ship.run(id="answered") is False
    holdfast.advance(timedelta(hours=2))
    assert ship.run(id="forgotten") is True


def test_a_late_worker_goes_by_the_time_at_which_an_event_came(holdfast, name):  # noqa: F811
    async def code(run):
        waits = (run.receive("early", timeout=DAY), run.receive("late", timeout=DAY), run.ask("go on"))
        early, late, _ = await asyncio.gather(*waits, return_exceptions=True)
        return [early, type(late).__name__, await run.receive("late")]

    until_asked(name, code)
    holdfast.client.send(name, "early", 1)
    holdfast.advance(DAY + 1)
    holdfast.client.send(name, "late", 2)
    assert continued(name, code) == [1, "ReceiveTimeout", 2]


def test_a_worker_in_another_process_has_the_same_clock(holdfast):  # noqa: F811
    with subprocess.Popen([sys.executable, "-c", WORKER]) as worker:
        try:
            run = holdfast.client.start("trial")
            with holdfast.skip_time():
                assert run.result(timeout=PATIENCE) == "over"
            run = holdfast.client.start("trial")
            holdfast.advance(2 * DAY - 600)
            assert holdfast.client.info(run).status == "waiting"
            holdfast.advance(700)
            assert holdfast.client.info(run).status == "completed"
        finally:
            worker.terminate()
