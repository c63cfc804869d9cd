"""Python has the defaults of Tests/Conformance/defaults.json, as Swift has."""

import contextlib
import json
import subprocess
import sys
from pathlib import Path

import pytest
from support import execute, holdfast, store, until_asked

import holdfast_agents as hf

TABLE = json.loads((Path(__file__).parents[3] / "Tests/Conformance/defaults.json").read_text())


def attempts(name, **options):
    made = []

    def fail():
        made.append(hf.call().attempt)
        raise RuntimeError

    with pytest.raises((hf.StepFailed, hf.RunWaiting)):
        execute(name, lambda run: run.step(fail, **options))
    hf.default_client().cancel(name)
    return len(made)


def may_starter_approve(client, name):
    question = until_asked(name, lambda run: run.step(print, approve=True))
    starter = next(run.started_by for run in client.runs(search=name) if run.id == name)
    with contextlib.suppress(hf.WrongState):
        client.approve(question, by=starter)
    is_approved = not client.questions(name)
    client.cancel(name)
    return is_approved


def has_witness(client, name):
    """The store forgets a payment, and its run must not make it again."""
    paid = []
    for _ in range(2):
        with contextlib.suppress(hf.RunWaiting):
            execute(name, lambda run: run.step(paid.append, 1))
        if len(paid) == 1 and client.info(name).status == "completed":
            store("DEL", f"rq:hf:run:{name}", f"rq:hf:journal:{name}")
            holdfast("agent", "forget-ids", name)
    client.cancel(name)
    return paid == [1]


def test_python_has_the_defaults_of_the_table(client, name):
    # The tests give their locks longer leases, so a fresh process tells the defaults.
    program = "import json, holdfast_agents as hf; print(json.dumps(hf.lock.__init__.__kwdefaults__))"
    lock = json.loads(subprocess.check_output([sys.executable, "-c", program]))
    found = {
        "the lease of a lock, in seconds": lock["ttl"],
        "the wait for a lock, in seconds": lock["wait"],
        "the time limit of a step, in seconds": hf.Step(print)._describe()["timeout"],
        "a step without a declared effect is repeated": attempts(f"{name}-plain") > 1,
        "the attempts of a pure step that fails": attempts(f"{name}-pure", effect="pure"),
        "a worker with lock nodes has a witness": has_witness(client, f"{name}-lost"),
        "the named starter of a run may approve its calls": may_starter_approve(client, name),
    }
    assert found == {rule: value["python"] if isinstance(value, dict) else value for rule, value in TABLE.items()}
