"""An operator takes any ways out of generated trees of runs, also twice. `make search IN=trees` tries 2,000 trees.

The judge has the ledger of the other side, and knows only these promises:

- The effects that Holdfast calls done and undone are those of the ledger, apart from those that it calls unknown.
- Whatever is unknown, approved and not made, or booked for an order that is not shipped, is listed as unfinished,
  and only once. A call of a run that somebody has cancelled is not owed.
- An undo pays back what was charged, and no order is shipped after its booking was undone.
- If nobody does more than answer and cancel, an order that is not shipped has no booking left, and has undone its
  bookings from the newest to the oldest.
- A cancellation or a deadline ends a run, and only one of a fork and its original goes on.
- Unchanged code is never parked, and a parent shows that its child is.
- An erasure is refused while something is owed, and a forced one leaves no run of the tree.
"""

import collections
import contextlib
import json
import os
import random
import re
import subprocess
import time
import uuid
from pathlib import Path

import pytest
import tree_agents
import trees
from mutant_programs import always_false, in_script, mutant_program
from support import LEASE, PATIENCE, worker
from trees import FRAMEWORKS, INLINE, LEAVES, STARTS, WAITS, Release, generate, ledger

import holdfast_agents as hf
from holdfast_agents._execution.execution import Execution
from holdfast_agents._program import find_program
from holdfast_agents.openai_agents import _callback_hooks
from holdfast_agents.pydantic_ai import _callbacks, _calls
from holdfast_agents.steps import Step
from holdfast_agents.testing import ScriptedModel

# These trees have found faults, and come before the others.
FINDERS = [187, 1554]
COUNT = int(os.environ.get("HOLDFAST_SEEDS", "100"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
HERE = Path(__file__).parent
BATCH = 20
WAYS = ["cancel", "cancel", "resume", "resume", "fork", "fork", "action", "answer", "answer", "answer", "undo"]
WITH_UNDO = {"book", "tool", "slow undo", "bad undo", "edited", "bug", "starting step", *FRAMEWORKS, *INLINE}


class Fault(Exception):
    pass


def covers(path, what):
    return what == path or what.startswith((f"{path}.", f"{path} "))


class Tree:
    def __init__(self, client, release, seed, leaves, waits, ways):
        self.client, self.release, self.seed, self.ways = client, release, seed, ways
        self.chance = random.Random(seed)
        self.id = f"order-{uuid.uuid4().hex}"
        self.plan = trees.plans[self.id] = generate(self.chance, leaves, waits)
        self.story, self.faults = [], []
        self.approved, self.denied, self.forked = set(), set(), set()
        self.paths = {self.id: "0"}
        # The paths at which a fork has begun a saga of its own.
        self.detached = []
        # The paths of the runs that were cancelled on purpose.
        self.cancelled = []
        self.ended = {}
        self.awaited = ""

    def play(self):
        """Yields whenever it waits for the workers."""
        self.lock = hf.lock(self.id, ttl=LEASE).acquire()
        try:
            has_deadline = self.chance.random() < 0.1
            limits = hf.Limits(deadline=self.chance.uniform(0.1, 3)) if has_deadline else None
            options = {"id": self.id, "context": {"customer": self.id}, "limits": limits}
            self.release.workflow(self.id, "0").start(self.id, "0", **options)
            if has_deadline:
                yield from self.until_ended(self.id, "its deadline")
            yield from self.intervene()
        finally:
            self.lock.release()
        Path(os.environ["ORDERS"], f"{self.id} is repaired").touch()
        yield from self.finish()
        self.judge()
        self.erase()

    def intervene(self):
        way = run = None
        for _ in range(self.chance.randint(1, 7)):
            self.awaited = "its runs neither end nor wait"
            while not all(map(self.is_at_rest, (runs := self.runs()).values())):
                yield
            self.check_parking(runs)
            if way is None or self.chance.random() < 0.7:
                way = self.chance.choice(self.ways)
            if run is None or self.chance.random() < 0.6:
                run = self.chance.choice([self.id, *runs])
            with contextlib.suppress(hf.WrongState, hf.Invalid):
                yield from getattr(self, f"way_{way}")(runs[run], runs) or ()

    def finish(self):
        self.awaited, resumed = "a run is left", set()
        while True:
            runs = self.runs()
            retries = {id for id, info in runs.items() if info.not_undone and info.status == "failed"} - resumed
            if (
                not retries
                and all(info.reason is not None for info in runs.values())
                and self.runs().keys() == runs.keys()
            ):
                return
            for info in runs.values():
                with contextlib.suppress(hf.WrongState):
                    if info.id in retries and not resumed.add(info.id) and self.chance.random() < 0.7:
                        self.way_resume(info, runs)
                    elif info.reason is None:
                        self.way_answer(info, {info.id: info})
                        self.way_action(info, {info.id: info})
            yield

    def runs(self):
        self.read_paths()
        for run in self.client.runs(context={"customer": self.id}, limit=1000):
            self.paths.setdefault(run.id, None)
        for id in list(self.paths):
            if self.paths[id] is None or id not in self.ended:
                self.paths.update({run.id: self.paths.get(run.id) for run in self.children_of(id)})
        runs = {id: self.ended.get(id) or self.client.info(id) for id in self.paths}
        self.ended = {id: info for id, info in runs.items() if info.status == "completed" and not info.unfinished}
        self.read_paths()
        return runs

    def read_paths(self):
        """A run may be listed before its code has told its path."""
        for kind, what, run in ledger().rows(self.id):
            if kind == "run" and self.paths.get(run) is None:
                self.paths[run] = what

    def children_of(self, id):
        """Those of a started run do not have the customer's context."""
        is_started = self.paths[id] is not None and self.saga(self.paths[id]) != "0"
        return self.client.runs(parent=id) if is_started else []

    def parent(self, info):
        return next(run.parent for run in self.client.runs(search=info.id) if run.id == info.id)

    def kind(self, what):
        path, _, index = what.rpartition(".")
        return self.plan[path]["kinds"][int(index)] if path and index.isdigit() else None

    def saga(self, path):
        """The path of the nearest run at or above this one that is no child."""
        while path != "0" and self.kind(path) not in (*STARTS, "result"):
            path = path.rpartition(".")[0]
        return path

    def is_at_rest(self, info):
        is_blocked = info.status == "running" and any(id == info.id for id, _ in trees.blocked.copy())
        return info.reason is not None or info.status == "waiting" or bool(info.actions) or is_blocked

    def until_ended(self, id, cause):
        self.awaited = f"{cause} has not ended the run {id}"
        while (info := self.client.info(id)).reason is None or info.successor:
            id = info.successor or id
            yield

    def check_parking(self, runs):
        for info in (info for info in runs.values() if info.actions and info.reason is None):
            if self.paths[info.id] is None or "bug" not in self.plan[self.paths[info.id]]["kinds"]:
                raise Fault(f"unchanged code is parked: {info.obstacle}")
            parent = self.parent(info)
            is_silent = parent and (above := self.client.info(parent)).status == "waiting" and not above.obstacle
            if is_silent and self.client.info(info.id) == info:
                raise Fault(f"the run {parent} does not show that its child is parked")

    def cancel(self, info):
        if was_live := self.client.cancel(info.id):
            self.cancelled.append(self.paths[info.id] or self.paths.get(self.parent(info)) or "0")
        return was_live

    def way_cancel(self, info, runs):
        if self.cancel(info):
            self.story.append(f"cancel {info.id}")
            yield from self.until_ended(info.id, "a cancellation")

    def way_resume(self, info, runs):
        self.client.resume(info.id)
        self.story.append(f"resume {info.id}")
        # An operator wants the effects of a child that goes on after the end of a run above, unless that has undone.
        above, path = [info], self.paths[info.id]
        while parent := self.parent(above[-1]):
            above.append(self.client.info(parent))
        undoers = {run for kind, _, run in ledger().rows(self.id) if kind == "undone"}
        if all(run.reason is None for run in above[1:]) or any(run.id in undoers for run in above[1:]):
            return
        if path is not None:
            self.detached.append(path)
            return
        path = self.paths[above[1].id]
        kinds = self.plan[path]["kinds"]
        self.detached += [f"{path}.{index}" for index, kind in enumerate(kinds) if kind in FRAMEWORKS + INLINE]

    def way_fork(self, info, runs):
        if self.paths[info.id] is not None and info.status != "completed":
            self.fork(info, self.chance.randint(0, 4))

    def fork(self, info, position):
        fork, path = self.client.fork(info.id, at=position), self.paths[info.id]
        self.story.append(f"fork {info.id} at {position} as {fork}")
        self.paths[str(fork)] = path
        # The original may have completed just before.
        if (original := self.client.info(info.id)).status != "completed":
            self.forked.add(info.id)
        if self.saga(path) != path and original.successor != fork:
            self.detached.append(path)

    def way_action(self, _, runs):
        for info in runs.values():
            if info.actions and info.reason is None:
                action = self.chance.choices(info.actions, [1 if one.name == "cancel" else 4 for one in info.actions])[
                    0
                ]
                self.story.append(f"{action.name} parked {info.id}")
                if action.name == "fork":
                    self.fork(info, action.at)
                elif action.name == "cancel":
                    self.cancel(info)
                else:
                    self.client.resume(info.id, rewind=action.name == "rewind")
                return

    def way_answer(self, _, runs):
        for question in [one for info in runs.values() for one in info.questions if one.run == info.id][:1]:
            if question.tool.startswith(f"{self.release.name}-"):
                self.story.append(f"give up the child {question.id}")
                self.client.deny(question)
                return
            what = question.arguments if question.tool == "gate" else question.arguments["what"]
            if question.tool != "gate" and self.chance.random() < 0.2:
                self.client.deny(question)
                self.denied.add(what)
            elif question.reason == "unknown" and self.kind(what) != "unsent":
                self.client.settle(question, None)
            elif question.tool == "charge":
                self.client.approve(question, question.arguments | {"cents": self.chance.randint(1, 900)})
            else:
                self.client.approve(question)
                self.approved |= {what} if question.tool == "refund" else set()
            self.story.append(f"answer {question.id} about {what}")

    def way_undo(self, *_):
        chosen = [effect for effect in self.effects() if effect.has_undo and self.chance.random() < 0.7]
        plan = self.client.effects.plan_undo(chosen)
        if undone := [item.effect.id for item in plan.items if item.action != "skip"]:
            self.story.append(f"undo {undone}")
            self.cancelled += [one.arguments["what"] for one in chosen if one.id in undone and one.started_runs]
            yield from self.until_ended(str(self.client.effects.undo(plan)), "nothing")

    def effects(self):
        page = self.client.effects.list(context={"customer": self.id}, limit=1000)
        return [one for one in page.effects if "what" in one.arguments and not one.tool.startswith("undo ")]

    def judge(self):
        rows = ledger().rows(self.id)
        done, undone = (
            collections.Counter(what for own, what, _ in rows if own == kind) for kind in ("done", "undone")
        )
        said = collections.Counter((effect.arguments["what"], effect.state) for effect in self.effects())
        owed = [work for id in self.paths for work in self.client.info(id).unfinished]
        listed = [
            (work.kind, path) for work in owed for path in re.findall(r'what\\*": ?\\*"([^"\\]*)', work.arguments)
        ]

        def count(what, *kinds):
            return sum(kind in kinds and covers(path, what) for kind, path in listed)

        for what in sorted({*done, *undone, *(what for what, _ in said), *self.approved}):
            known, unknown = said[what, "done"] + said[what, "undone"], said[what, "unknown"]
            if (
                not known <= done[what] <= known + unknown
                or undone[what] != said[what, "undone"]
                or said[what, "in_flight"]
            ):
                states = {state: number for (own, state), number in said.items() if own == what}
                self.faults.append(f"the ledgers differ: {what} is done {done[what]}, undone {undone[what]}, {states}")
            if unknown and what not in self.denied and not count(what, "unknown_outcome", "undo"):
                self.faults.append(f"an unknown outcome is not listed: {what}")
            is_withdrawn = any(covers(path, what) for path in self.cancelled)
            if what in self.approved - self.denied and not is_withdrawn and not count(what, "approved_call"):
                self.faults.append(f"an approved call is not listed: {what}")
            if self.kind(what) in WITH_UNDO:
                rightly = done[f"{self.saga(what.rpartition('.')[0])} shipped"] + sum(
                    covers(one, what) for one in self.detached
                )
                if done[what] - undone[what] > rightly + count(what, "undo", "started_work"):
                    self.faults.append(f"a booking stays and is not listed: {what}")
                if listed.count(("undo", what)) > done[what] - undone[what] + unknown:
                    self.faults.append(f"a debt is listed twice, or is paid: {what}")
        self.judge_amounts(rows)
        self.judge_shipments(rows)
        for id in sorted(self.forked):
            if (info := self.client.info(id)).status == "completed" and not info.successor:
                self.faults.append(f"an original has gone on beside its fork: {id}")
        self.owes = bool(owed)
        if all(event.startswith(("answer", f"cancel {self.id}")) for event in self.story) and not done["0 shipped"]:
            self.judge_undos(rows)

    def judge_amounts(self, rows):
        charged, paid_back = (
            collections.Counter(what for own, what, _ in rows if own == kind) for kind in ("charged", "paid back")
        )
        if wrong := paid_back - charged:
            self.faults.append(f"an undo has another amount: {list(wrong)} was paid back, and {list(charged)} charged")

    def judge_shipments(self, rows):
        held = collections.Counter()
        for kind, what, _ in rows:
            if kind in ("done", "undone"):
                held[what] += 1 if kind == "done" else -1
            path, _, event = what.partition(" ")
            if (kind, event) != ("done", "shipped"):
                continue
            for one in (one for one, number in held.items() if number <= 0 and covers(path, one)):
                if self.saga(one.partition(" ")[0] if " " in one else one.rpartition(".")[0]) == self.saga(path):
                    self.faults.append(f"a run has gone on from an undone effect: {path} is shipped without {one}")

    def judge_undos(self, rows):
        def booked(kind):
            found = [what for own, what, _ in rows if own == kind and self.kind(what) in WITH_UNDO]
            return [what for what in found if self.saga(what.rpartition(".")[0]) == "0"]

        made, undone = booked("done"), booked("undone")
        kinds = {kind for node in self.plan.values() for kind in node["kinds"]}
        # The undo of a child chooses its own order, and branches have none.
        is_ordered = "undone child" not in kinds and not any(node["together"] for node in self.plan.values())
        if is_ordered and undone != made[::-1][: len(undone)]:
            self.faults.append(f"the undos are out of order: {made} were booked, and {undone} undone")
        if "bad undo" not in kinds and sorted(made) != sorted(undone):
            self.faults.append(f"a booking is not undone: {made} were booked, and {undone} undone")

    def erase(self):
        try:
            self.client.erase(context={"customer": self.id})
            if self.owes:
                self.faults.append("an erasure has deleted a debt")
        except hf.WrongState as refusal:
            if not self.owes:
                self.faults.append(f"an erasure is refused: {refusal}")
            self.client.erase(context={"customer": self.id}, force=True)
        if left := [id for id in self.paths if self.client.info(id)]:
            self.faults.append(f"an erasure has left runs: {left}")

    def report(self):
        details = f"seed {self.seed}, after {self.story}: {json.dumps(self.plan)}".replace(self.id, "ORDER")
        return [f"{fault}\n  {details}" for fault in self.faults]


def play_all(batch, patience):
    playing, end = {tree: tree.play() for tree in batch}, time.monotonic() + patience
    while playing and time.monotonic() < end:
        began = time.monotonic()
        for tree, play in list(playing.items()):
            try:
                next(play)
            except (StopIteration, Fault) as last:
                tree.faults += [str(last)] if isinstance(last, Fault) else []
                del playing[tree]
                end = time.monotonic() + patience
        # The workers are threads of this process.
        time.sleep(max(0.1, time.monotonic() - began))
    for tree, play in playing.items():
        live = [(info.id, info.status, info.obstacle) for info in tree.runs().values() if info.reason is None]
        tree.faults.append(f"{tree.awaited}: {live}")
        play.close()
    for tree in (tree for tree in batch if tree.faults):
        for id in tree.paths:
            with contextlib.suppress(hf.NotFound):
                tree.client.cancel(id)


@pytest.fixture
def search(cluster, tmp_path, monkeypatch):
    monkeypatch.setenv("ORDERS", str(tmp_path))

    def faults(count, leaves=LEAVES, waits=WAITS, ways=WAYS, patience=PATIENCE, before=()):
        """Yields those of each batch."""
        release = Release(f"search{uuid.uuid4().hex[:12]}")
        command = [find_program(), "worker", release.name, "--python", "trees", "--concurrency", "1"]
        variables = os.environ | {"PYTHONPATH": os.pathsep.join([str(HERE), str(Path(hf.__file__).parent.parent)])}
        with contextlib.ExitStack() as stack:
            model = stack.enter_context(ScriptedModel(tree_agents.script(release)))
            jobs = stack.enter_context(subprocess.Popen(command, cwd=HERE, env=variables, stderr=subprocess.DEVNULL))
            stack.callback(jobs.terminate)
            served = [*release.forms.values(), *tree_agents.served(release, model.url)]
            stack.enter_context(worker(*served, concurrency=200, grace=0.2, lease=LEASE))
            chosen = [*before, *range(SEED, SEED + count)]
            for first in range(0, len(chosen), BATCH):
                seeds = chosen[first : first + BATCH]
                batch = [Tree(hf.default_client(), release, seed, leaves, waits, ways) for seed in seeds]
                play_all(batch, patience)
                yield from (fault for tree in batch for fault in tree.report())

    yield faults
    hf.tools.undos.clear()


def test_every_tree_has_the_account_of_its_ledger(search):
    faults = list(search(COUNT, before=FINDERS))
    assert not faults, "\n".join(faults)


async def unrecorded_guardrail(scope, name, data, ask):
    return await ask()


def edited_but_for_undos(step, asked, arguments, edited=Step._edited):
    return step if step._undone else edited(step, asked, arguments)


# What the judge must say, the trees in which it looks, and the change.
MUTANTS = {
    "an undo gets the arguments of the code": (
        "another amount",
        {"leaves": ["edited"], "waits": ["refusal"], "ways": ["answer"]},
        (Step, "_edited", edited_but_for_undos),
    ),
    "a guardrail is asked anew": (
        "parked",
        {"leaves": ["openai"], "ways": ["answer"]},
        (_callback_hooks, "tool_guardrail_output", unrecorded_guardrail),
    ),
    "a hook is asked anew": (
        "parked",
        {"leaves": ["pydantic"], "ways": ["answer"]},
        (_callbacks, "_guarded", lambda run, context, call, execute: execute()),
    ),
    "a tool's retry counts as its result": (
        "approved call",
        {"leaves": ["pydantic"], "ways": ["answer"]},
        (_calls, "note_refusal", lambda _: None),
    ),
    "a wait outlasts its run": (
        "has not ended",
        {"leaves": ["book"], "waits": ["lock", "result"], "ways": ["cancel"]},
        (Execution, "waiter", None),
    ),
}


def is_found(search, finding, options):
    with contextlib.closing(search(400, **options, patience=20)) as faults:
        return any(finding in fault.partition("\n")[0] for fault in faults)


@pytest.mark.parametrize("mutant", MUTANTS)
def test_the_search_finds_a_mutant(search, monkeypatch, mutant):
    finding, options, change = MUTANTS[mutant]
    monkeypatch.setattr(*change)
    assert is_found(search, finding, options)


PLAIN = {"leaves": ["book"], "waits": ["gate", "refusal"]}
PROGRAM_MUTANTS = {
    "a completed child is not undone": ("undo", PLAIN | {"ways": ["answer"]}, always_false("hasUndos")),
    "a failed undo in a child stops nothing": (
        "out of order",
        {"leaves": ["book", "bad undo"], "waits": ["refusal"], "ways": ["answer"]},
        always_false("hasFailedUndo"),
    ),
    "an operator undoes a part of a live run": (
        "gone on from an undone effect",
        {"leaves": ["tool"], "waits": ["gate"], "ways": ["undo"]},
        always_false("hasStep"),
    ),
    "a parent and its child list one debt": (
        "listed twice",
        {"leaves": ["bad undo"], "waits": ["refusal"], "ways": ["answer"]},
        in_script(b"if one.key ~= '' then settle", b"if one.key == '' then settle"),
    ),
    "a child that a fork has left is not listed": (
        "a booking stays",
        PLAIN | {"ways": ["fork"]},
        always_false("staysBehind"),
    ),
    "the undo of a child is not recorded": ("ledgers differ", PLAIN, always_false("isPartOfStep")),
    "a doubt ends with its run": ("unknown outcome", PLAIN | {"leaves": ["lost"]}, always_false("isDoubtOfEffect")),
    "a fork leaves its original alone": (
        "beside its fork",
        PLAIN | {"ways": ["fork"]},
        in_script(b"if takeover then takeOver(", b"if not true then takeOver("),
    ),
    "a parent hides its parked child": (
        "does not show",
        PLAIN | {"waits": ["bug"]},
        in_script(b"$run.parked) == 1 then return child", b"$run.parked) == 2 then return child"),
    ),
}


@pytest.mark.parametrize("mutant", PROGRAM_MUTANTS)
def test_the_search_finds_a_mutant_of_the_program(search, tmp_path, mutant):
    finding, options, change = PROGRAM_MUTANTS[mutant]
    with mutant_program(tmp_path, change):
        assert is_found(search, finding, options)
