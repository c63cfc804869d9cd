"""Schedules can be paused, triggered and backfilled, and follow the clock of a test."""

from datetime import datetime, timedelta, timezone

import pytest
from support import PATIENCE, worker

import holdfast_agents as hf
from holdfast_agents.testing.plugin import holdfast  # noqa: F401

DAY = timedelta(days=1)


@hf.workflow
def report(run, days: int = 7):
    assert days == 7
    return run.due.isoformat()


def test_skipped_time_fires_a_schedule_unless_it_is_paused(holdfast):  # noqa: F811
    # No run becomes due through the real time that the test takes.
    client, cron = holdfast.client, f"0 {(datetime.now(timezone.utc).hour + 12) % 24} * * *"
    with worker(report, ready := hf.workflow(name="ready")(lambda run: None)):
        ready.start().result(PATIENCE)
        client.schedule("nightly", cron, report)
        first = client.schedules()[0].due
        holdfast.advance(3 * DAY)
        dues = sorted(client.handle(run.id).result(PATIENCE) for run in client.runs(name="report"))
        assert dues == [(first + number * DAY).isoformat() for number in range(3)]

        client.pause_schedule("nightly")
        client.schedule("nightly", cron, report)
        assert [(one.paused, one.due) for one in client.schedules()] == [(True, None)]
        holdfast.advance(2 * DAY)
        client.resume_schedule("nightly")
        holdfast.advance(DAY)
        assert client.count(name="report") == 4

        ids = client.backfill("nightly", first)
        assert len(ids) == 6 == client.count(name="report") and client.backfill("nightly", first) == ids
        assert client.handle(ids[3]).result(PATIENCE) == (first + 3 * DAY).isoformat()


def test_a_trigger_with_an_id_starts_one_run(client, name):
    client.schedule(name, "0 3 1 1 *", name, labels={"of": name})
    client.pause_schedule(name)
    assert {client.trigger(name, id=name) for _ in range(2)} == {name} != {client.trigger(name)}
    assert client.count(name=name, labels={"of": name}, status="queued") == 2
    assert client.count(name=name, until=datetime(2000, 1, 1, tzinfo=timezone.utc)) == 0
    for run in client.runs(name=name):
        client.cancel(run.id)
    assert client.unschedule(name)


def test_what_a_schedule_cannot_do_is_refused(client, name):
    now = datetime.now(timezone.utc)
    for request in (client.pause_schedule, client.resume_schedule, client.trigger):
        with pytest.raises(hf.NotFound, match="no schedule"):
            request(name)
    client.schedule(name, "@hourly", name)
    for span in [(now - 100 * DAY, now), (now, now + DAY), (now, now - DAY)]:
        with pytest.raises(hf.Invalid, match="backfill"):
            client.backfill(name, *span)
    assert client.unschedule(name) and client.count(name=name) == 0
