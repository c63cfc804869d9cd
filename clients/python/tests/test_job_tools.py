"""A tool's rules hold when a job calls it."""

import pytest
from rq import Retry
from support import PATIENCE
from support import eventually as until
from support import worker as serving
from test_jobs import ended, expire_lease, queue, redis, worker  # noqa: F401

import holdfast_agents as hf

# ruff: noqa: F811 (The fixtures are imported.)

pytestmark = pytest.mark.usefixtures("cluster")


@pytest.mark.parametrize(("function", "rule"), [("refund", "approval"), ("settle", "approval"), ("restock", "locks")])
def test_a_job_cannot_skip_an_approval_or_a_lock(queue, worker, effects, function, rule):
    worker()
    assert f"this job would skip its {rule}" in ended(queue.enqueue(f"shop.job_tools.{function}", "7"))
    assert effects.lines() == []


def test_a_run_must_keep_the_rules_of_a_job_that_it_names(client, worker, name, effects):
    def refund(order): ...

    refund.__module__, refund.__qualname__ = "shop.job_tools", "refund"

    def code(run, is_asked):
        function = hf.tool(refund, approve=True) if is_asked else "shop.job_tools.refund"
        run.job(function, {"order": str(is_asked)}, queue=name)

    worker()
    with serving(flow := hf.Workflow(code, name=name, refusals=hf.StepFailed)):
        assert "would skip its approval" in flow.start(False).wait(PATIENCE).reason
        handle = flow.start(True)
        client.approve(*until(lambda: client.questions(handle)))
        handle.result(PATIENCE)
    assert effects.lines() == ["refund True"]


def test_only_a_tool_that_may_be_repeated_is_retried(queue, worker, effects):
    worker()
    assert "TimeoutError" in ended(queue.enqueue("shop.job_tools.mail", "raises", retry=Retry(3)))
    assert ended(queue.enqueue("shop.job_tools.index", retry=Retry(3))) is None
    assert effects.lines() == ["mail", "index", "index"]


def test_an_unprotected_tool_is_not_repeated_after_a_crash(queue, worker, effects):
    first, job = worker(), queue.enqueue("shop.job_tools.mail", "hangs")
    until(effects.lines)
    first.kill()
    worker()
    expire_lease(job)
    ended(job)
    assert (job.get_status(), effects.lines()) == ("failed", ["mail"])
