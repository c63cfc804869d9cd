"""Kills generated workflows at random points. Each execution must see what the earlier ones saw, and the ledger must
have each effect once. `make search IN=replay` tries 2,000 programs."""

import collections
import contextlib
import os
import random
import signal
import tempfile
import uuid
from builtins import ExceptionGroup

import hypothesis
import pytest
from hypothesis import strategies as st
from programs import PROGRAMS, Bug, Interpreter, World, nodes

import holdfast_agents as hf
from holdfast_agents import steps
from holdfast_agents._execution import execution, identity, turns

COUNT = int(os.environ.get("HOLDFAST_SEEDS", "50"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))


class Killed(BaseException):
    pass


class Trial:
    def __init__(self, client, folder, program, seed):
        self.client, self.world, self.program, self.chance = client, World(folder), program, random.Random(seed)
        self.id = f"search-{uuid.uuid4().hex}"
        self.nodes = dict(nodes(program))
        # By default a bug parks the run, so only the other half of the trials undoes steps after one.
        self.options = {"refusals": Exception} if seed % 2 else {}

    def run(self):
        kills = self.chance.randint(1, 3)
        while (info := self.client.info(self.id)) is None or info.reason is None:
            for question in info.questions[:1] if info else ():
                self.answer(question)
            point = self.chance.randrange(12) if kills > 0 else None
            kills -= 1
            # A process costs much more than an exception that leaves the run in the same way.
            if point is not None and self.chance.random() < 0.1:
                self.execute_in_process_of_its_own(point)
            else:
                self.execute(point, self.interrupt)
        self.judge(info)

    def interrupt(self):
        raise Killed

    def execute(self, point, die):
        points = iter(range(10**9))
        remove = hf.add_step_hook(lambda *_: next(points) == point and die())
        try:
            # On an overloaded machine a process can lose its lease.
            ends = (Killed, hf.LeaseLost, hf.RunWaiting, hf.RunFailed, hf.StepFailed, Bug, ExceptionGroup)
            with contextlib.suppress(*ends):
                hf.Workflow(self.code, name="search", **self.options).run(id=self.id)
        finally:
            remove()

    def execute_in_process_of_its_own(self, point):
        if (child := os.fork()) == 0:
            try:
                self.execute(point, lambda: os.kill(os.getpid(), signal.SIGKILL))
            finally:
                os._exit(0)
        os.waitpid(child, 0)

    async def code(self, run):
        await Interpreter(run, self.world, self.program).node(self.program, "0")

    def answer(self, question):
        """A person looks into the ledger before a call is repeated."""
        rows = {key: path for _, path, key in self.world.rows("ledger")}
        with contextlib.suppress(hf.WrongState):  # A time limit has closed the question.
            if question.reason == "unknown" and question.id in rows:
                self.client.settle(question, self.nodes[rows[question.id]][1] if question.tool == "charge" else None)
            else:
                self.client.approve(question)

    def judge(self, info):
        is_parked = not self.options and "none of the workflow's refusals" in info.reason
        assert info.changed == is_parked and not info.not_undone, info.reason
        is_undone = info.status == "failed" and not is_parked
        seen = collections.defaultdict(set)
        for path, what in self.world.rows("seen"):
            seen[path].add(what)
        ledger = self.world.rows("ledger")
        for path, (kind, *rest) in self.nodes.items():
            assert len(seen[path]) <= 1, f"the executions differ at {path}: {seen[path]}"
            if kind not in ("idempotent", "unprotected", "pure"):
                continue
            assert seen[path] <= {repr(rest[0])}, f"{path} has got another value: {seen[path]}"
            charges = [key for what, whose, key in ledger if (what, whose) == ("charged", path)]
            refunds = [key for what, whose, key in ledger if (what, whose) == ("refunded", path)]
            effects = len(set(charges)) if kind == "idempotent" else len(charges)
            assert effects <= 1 and (effects or not seen[path] or kind == "pure"), f"{path} has {effects} effects"
            assert len(refunds) == (effects if rest[1] and is_undone else 0), f"the undo of {path}"
        keys = {(key, whose) for _, whose, key in ledger}
        assert len(keys) == len({key for key, _ in keys}), "two steps have had one key"
        for path, (kind, *rest) in self.nodes.items():
            if kind == "try" and rest[0][0][0] == "refused":
                assert seen[path] <= {repr(("CardDeclined", f"CardDeclined('{path}.0')"))}, seen[path]


def search(client, count):
    @hypothesis.seed(SEED)
    @hypothesis.settings(
        max_examples=count, deadline=None, database=None, phases=[hypothesis.Phase.generate],
        suppress_health_check=list(hypothesis.HealthCheck), report_multiple_bugs=False,
    )  # fmt: skip
    @hypothesis.given(PROGRAMS, st.integers(0, 2**32))
    def attempt(program, seed):
        # Hypothesis would run a failed example again, but the timing of its branches is not repeatable.
        if not failures:
            with tempfile.TemporaryDirectory() as folder:
                trial = Trial(client, folder, program, seed)
                try:
                    trial.run()
                except AssertionError as error:
                    failures.append(f"{error}\nrun: {trial.id}\nprogram: {program}")

    failures = []
    attempt()
    return failures


def test_no_program_sees_two_histories(client):
    assert search(client, COUNT) == []


async def no_order(self, reply, blocks):
    self.skip(reply)


def no_recorded_error(step, reply, original):
    failure = hf.StepFailed(step, reply["error"]["message"], False)
    failure.__cause__ = original
    return failure


def no_recorded_type(value, hint, what, compact):
    return steps.to_json(value, what), None


MUTANTS = {
    "steps that look alike are the same": (identity.Identities, "of", lambda *_: None),
    "a value has no recorded type": (steps, "record", no_recorded_type),
    "only the first execution knows the error": (execution, "failure_of", no_recorded_error),
    "results come in any order": (turns.Turns, "take", no_order),
}


@pytest.mark.parametrize("mutant", MUTANTS)
def test_the_search_finds_a_mutant(client, monkeypatch, mutant):
    monkeypatch.setattr(*MUTANTS[mutant])
    assert search(client, 200)
