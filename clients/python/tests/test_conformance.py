"""Plays the scenarios that Swift's workflows pass too. Tests/Conformance/README.md describes them."""

import contextlib
import json
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support import store

import holdfast_agents as hf

ROOT = Path(__file__).parents[3]
SCENARIOS = json.loads((ROOT / "Tests/Conformance/workflows.json").read_text())
ENDS = {
    hf.LeaseLost: ("was free while the run waited", "gap"),
    hf.Invalid: ("a workflow's code cannot", "forbidden"),
    hf.RunFailed: ("has changed since", "changed"),
    hf.StepFailed: ("sold out", "refused"),
}


class Player:
    def __init__(self, client, name):
        self.client = client
        self.name = name
        self.effects = []

    def act(self, argument):
        self.effects.append(argument)
        return argument

    def undo(self, result):
        self.effects.append(f"undo {result}")

    def refuse(self):
        raise hf.Refused("sold out")

    def hold(self, form):
        return {
            "exclusive": hf.lock(self.name),
            "shared": hf.shared_lock(self.name),
            "reentrant": hf.lock(self.name, reentrant=True),
            "limited": hf.lock(self.name, hold_at_most=600),
            "slot": hf.semaphore(self.name, 2),
            "leader": hf.Election(self.name).lead(),
        }[form]

    def act_under(self, form, argument):
        with self.hold(form):
            return self.act(argument)

    def play(self, run, code):
        for instruction in code:
            match instruction:
                case {"do": "step", "name": name, "with": argument}:
                    run.step(self.act, argument, name=name, undo=self.undo if instruction.get("undo") else None)
                case {"do": "read", "name": name}:
                    run.step(lambda: 0, name=name, effect="pure")
                case {"do": "refuse", "name": name}:
                    run.step(self.refuse, name=name)
                case {"do": "wait", "name": name}:
                    run.ask(name)
                case {"do": "start"}:
                    self.client.start(f"{self.name}-other", "7").cancel()
                case {"do": "enqueue"}:
                    self.client.enqueue("mail.send", 7, queue=self.name)
                case {"do": "count", "name": name}:
                    run.step(self.act, str(self.client.count(name=f"{self.name}-other")), name=name)
                case {"do": "together", "body": body}:
                    with ThreadPoolExecutor() as threads:
                        list(threads.map(lambda one: self.play(run, [one]), body))
                case {"do": "scope", "body": body}:
                    with run.read_scope():
                        self.play(run, body)
                case {"do": "cleanup", "name": name, "with": argument, "body": body}:
                    try:
                        self.play(run, body)
                    finally:
                        run.step(self.act, argument, name=name)
                case {"do": "lock", "inStep": True, "form": form, "name": name, "with": argument}:
                    run.step(self.act_under, form, argument, name=name)
                case {"do": "lock", "body": body}:
                    with self.hold(instruction.get("form", "exclusive")):
                        self.play(run, body)
                case {"do": "retry", "body": body}:
                    while True:
                        with contextlib.suppress(Exception):
                            self.play(run, body)
                            break
                case _:
                    pytest.fail(f"unknown instruction {instruction}")

    def end(self, scenario, code):
        try:
            hf.run_sync(self.name, lambda run: self.play(run, code), id=self.name)
        except hf.RunWaiting as waiting:
            (question,) = waiting.questions
        except hf.Error as error:
            sign, end = ENDS[type(error)]
            assert sign in str(error)
            return end
        else:
            return "completed"
        for field, form in (("lockTakenDuring", "exclusive"), ("lockReadDuring", "shared")):
            if question.tool == scenario.get(field):
                with self.hold(form):
                    pass
        self.client.approve(question)
        return self.end(scenario, scenario.get("replay", code))


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario["rule"])
def test_a_scenario_has_its_result(client, name, scenario):
    notes = client.map("holdfast/waiting-locks").range()
    player = Player(client, name)
    if scenario.get("isForbiddenInPython"):
        scenario = scenario | {"end": "forbidden", "effects": []}
    with hf.lock(name) if scenario.get("callerHoldsLock") else contextlib.nullcontext():
        assert player.end(scenario, scenario["code"]) == scenario["end"]
    assert player.effects == scenario["effects"]
    assert client.count(name=f"{name}-other") == scenario.get("runs", 0)
    assert store("LLEN", f"rq:queue:{name}") == scenario.get("jobs", 0)
    assert client.map("holdfast/waiting-locks").range() == notes


def test_the_guide_has_the_instructions_that_both_languages_play():
    instructions = json.loads((ROOT / "Tests/Conformance/instructions.json").read_text())
    assert set(re.findall(r'"do": "(\w+)"', json.dumps(SCENARIOS))) == instructions.keys()
    rows = "".join(f"| {one['means']} | `{one['swift']}` | `{one['python']}` |\n" for one in instructions.values())
    assert f"|---|---|---|\n{rows}\n" in (ROOT / "docs/swift/first-service.md").read_text(), rows
