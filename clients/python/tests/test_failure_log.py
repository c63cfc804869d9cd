"""A worker logs what a step raises, and neither its log nor the journal repeats a traceback."""

import contextlib

from support import PATIENCE, worker

import holdfast_agents as hf


def test_an_exception_is_logged_and_stored_once_and_a_refusal_is_not_logged(client, name, caplog):
    def flaky():
        if (attempt := hf.call().attempt) < 5:
            raise TypeError(f"attempt {attempt} with {hf.call().context['pin']}")
        raise hf.Refused("closed for today")

    def refuse():
        raise hf.Refused("closed for today")

    def code(run):
        for step in (flaky, refuse):
            with contextlib.suppress(hf.StepFailed):
                run.step(step, effect="pure", attempts=5, retry=hf.Retry(pause=0.01))

    with worker(flow := hf.Workflow(code, name=name)):
        flow.start(id=name, secrets={"pin": "zq-secret-qz"}).result(PATIENCE)
    [line] = [line for line in caplog.messages if name in line]
    assert "flaky" in line and "Traceback" in line and "zq-secret-qz" not in line
    retries = [str(entry["data"]) for entry in client.journal(name) if entry["kind"] == "retrying"]
    assert ["Traceback" in entry for entry in retries] == [True, False, False, False]
    assert "attempt 4" in retries[-1]
