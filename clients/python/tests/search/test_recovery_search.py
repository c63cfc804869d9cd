"""Puts a decision, a bug, an outage, kills or a rolled-back release at any point of generated orders, and repairs it.
An operator takes any action that a parked run offers. `make search IN=recovery` tries 2,000 orders.

The judge knows only the promise: an order is paid and shipped, or neither. Only a decision or the operator undoes it.
Each action changes something, no run is left, and a neighbour never stands still.
"""

import collections
import contextlib
import itertools
import os
import random
import subprocess
import sys
import time
import uuid
from pathlib import Path

import orders
import pytest
from mutant_programs import always_false, in_script, mutant_program
from orders import BORDERS, DECISIONS, FAULTS, Release, generate, nodes
from support import PATIENCE, worker

import holdfast_agents as hf
from holdfast_agents import durable, steps
from holdfast_agents._client import requests
from holdfast_agents._execution import decisions, origins
from holdfast_agents._program import find_program

COUNT = int(os.environ.get("HOLDFAST_SEEDS", "100"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
HERE = Path(__file__).parent
# The orders of one batch share their workers. Each batch has one of these groups of troubles, and so many orders.
BATCHES = [
    (FAULTS, 40),
    (DECISIONS, 18),
    (["rollback"], 12),
    (FAULTS[:2], 18),
    (["kills"], 8),
    (["deadly neighbour"], 4),
]
MOST_ACTIONS = 6
# The leaves that book something, and can undo that.
BOOKINGS = ("book", "conflict", "bug in code", "rollback")


class Order:
    def __init__(self, client, seed, troubles):
        self.client, self.seed, self.chance = client, seed, random.Random(seed)
        self.trouble = self.chance.choice(troubles)
        self.tree = generate(self.chance, self.trouble)
        self.id = f"order-{uuid.uuid4().hex}"
        self.actions, self.faults = [], []
        self._progress_at_action = {}

    def rows(self, kind):
        return [(what, key) for own, what, key in orders.world().rows(self.id) if own == kind]

    def live_runs(self):
        ids = {self.id, *(run for run, _ in self.rows("runs"))}
        infos = [self.client.info(run) for run in sorted(ids)]
        successors = [self.client.info(info.successor) for info in infos if info.successor not in (None, *ids)]
        return [info for info in infos + successors if info.reason is None]

    def has_met_its_trouble(self):
        return not (live := self.live_runs()) or any(self.is_stopped(info) for info in live)

    def is_stopped(self, info):
        return info.questions or info.obstacle and info.status != "running"

    def operate(self, has_fitting_worker=True):
        """Returns whether the operator has nothing more to do."""
        live = self.answer_questions()
        for info in live:
            if (offered := info.actions) and not self.faults:
                if not has_fitting_worker and self.chance.random() < 0.5:
                    return True
                self.act(info, offered if has_fitting_worker else offered[-1:])
        return not live or bool(self.faults)

    def answer_questions(self):
        """Returns the runs that were live before."""
        live = self.live_runs()
        for question in (question for info in live for question in info.questions):
            with contextlib.suppress(hf.WrongState):
                # The operator has cancelled a child in the middle of a call.
                self.client.deny(question) if question.reason == "unknown" else self.client.approve(question)
        return live

    def act(self, info, offered):
        journal = [entry["kind"] for entry in self.client.journal(info.id)]
        progress = sum(kind in ("called", "planned", "joined", "rewound") for kind in journal)
        if self.trouble in DECISIONS:
            self.faults.append("a decision has parked it")
        elif self.trouble != "outage" and self._progress_at_action.get(info.id) == (progress, offered):
            self.faults.append(f"{self.actions[-1]} has changed nothing: {info.obstacle}\n  {info.id}: {journal}")
        elif self.trouble != "outage" and len(self.actions) == MOST_ACTIONS:
            self.faults.append(f"it is parked again and again: {info.obstacle}")
        if self.faults:
            return
        self._progress_at_action[info.id] = (progress, offered)
        action = self.chance.choices(offered, [1 if one.name == "cancel" else 4 for one in offered])[0]
        # The run may have gone on by itself.
        with contextlib.suppress(hf.WrongState):
            if action.name == "cancel":
                self.client.cancel(info.id)
            elif action.name == "fork":
                self.client.fork(info.id, at=action.at)
            else:
                self.client.reopen(info.id, **({"rewind": True} if action.name == "rewind" else {}))
            self.actions.append(action.name)

    def judge_before_repair(self):
        if self.trouble in DECISIONS:
            return
        # Swift's tasks and Python's handlers wait for a cancelled child, and only then show that a bug has ended them.
        may_undo = [path for path, kind, above in nodes(self.tree) if kind in BORDERS and self._may_undo(kind, above)]
        undone = [what for what, _ in self.rows("undone") if not what.startswith(tuple(may_undo))]
        if undone:
            self.faults.append(f"a fault has undone {undone}")

    def _may_undo(self, kind, above):
        makes_steps_while_failing = any(one in ("finally", "handler", "collect") for _, one, _ in nodes(self.tree))
        has_tasks_that_wait = any(one in ("started", "gather", "plain child") for _, one, _ in nodes(self.tree))
        return kind == "plain child" or "group" in above and (makes_steps_while_failing or has_tasks_that_wait)

    def judge(self):
        if self.faults:
            return
        if live := self.live_runs():
            self.faults.append(f"a run is left: it is {live[0].status}, {live[0].obstacle}")
            return
        end = self.client.wait(self.id)
        done = collections.Counter(what for what, _ in set(self.rows("done")))
        left = done - collections.Counter(what for what, _ in set(self.rows("undone")))
        if extra := {what for what, _ in self.rows("undone")} - done.keys():
            self.faults.append(f"it has undone {extra}, which was never done")
        if end.status == "completed":
            self._judge_shipped(left)
        elif self.trouble not in DECISIONS and "cancel" not in self.actions:
            self.faults.append(f"nobody has decided that it ends: {end.reason}")
        else:
            own = [path for path, _, above in nodes(self.tree) if not BORDERS.keys() & set(above)]
            booked = [path for path, kind, _ in nodes(self.tree) if kind in BOOKINGS]
            kept = [what for what in left if what == "payment" or what.split()[0] in set(own) & set(booked)]
            # The operator may cancel an order while its last step is made.
            if (kept or done["shipment"] and self.trouble != "outage") and not end.not_undone:
                self.faults.append(f"it has ended with {dict(left)}")
            # A child that has completed keeps its bookings, and its parent lists them.
            in_children = sum(count for what, count in left.items() if what.split()[0] in set(booked) - set(own))
            if len(end.not_undone) > in_children and "rewind" not in self.actions:
                self.faults.append(f"it has not undone {end.not_undone}")

    def _judge_shipped(self, left):
        if self.trouble in DECISIONS:
            self.faults.append("it has ignored a decision")
        rows = [what for what, _ in self.rows("done")]
        wanted = [path for path, kind, _ in nodes(self.tree) if kind in (*BOOKINGS, "job")]
        if wrong := {what: left[what] for what in ("payment", "shipment", *wanted) if left[what] != 1}:
            self.faults.append(f"it has completed with {wrong}")
        last = {what: number for number, what in enumerate(rows)}
        for path, kind, above in nodes(self.tree):
            # The cleanup of a task that a group has cancelled is a finished effect, and is not repeated.
            if kind == "finally" and "group" not in above:
                inner = [last.get(what, -1) for what in wanted if what.startswith(f"{path}.")]
                if last.get(f"cleanup of {path}", -1) <= max(inner, default=-1):
                    self.faults.append(f"it has not cleaned up after {path}")


class Batch:
    def __init__(self, client, seeds, troubles, patience):
        self.client, self.troubles, self.patience = client, troubles, patience
        self.name = f"search-{uuid.uuid4().hex[:12]}"
        self.orders = [Order(client, seed, troubles) for seed in seeds]
        self.release = Release(self.name)

    def run(self):
        with self.process(find_program(), "worker", self.name, "--python", "orders", "--concurrency", "1"):
            for order in self.orders:
                self.release.order.start(order.id, order.tree, id=order.id)
            scenes = {"rollback": self.roll_back, "kills": self.kill_twice, "deadly neighbour": self.restart_workers}
            scenes.get(self.troubles[0], self.repair_in_place)()
        for order in self.orders:
            order.judge()
            for info in order.live_runs():
                self.client.cancel(info.id)
        return [
            f"{fault}\n  seed {order.seed}, {order.id}, after {order.actions}: {order.tree}"
            for order in self.orders
            for fault in order.faults
        ]

    def repair_in_place(self):
        with self.serving(self.release):
            self.until(Order.has_met_its_trouble)
            self.serve_a_neighbour()
            if "outage" in self.troubles:
                self.end_another_outage()
            self.repair()
            self.until(Order.operate)

    def roll_back(self):
        withdrawn = Release(self.name, is_withdrawn=True)
        with self.serving(withdrawn):
            self.until(Order.has_met_its_trouble)
        self.repair()
        with self.serving(self.release):
            self.until(lambda order: order.operate(has_fitting_worker=False))
            with self.serving(withdrawn, only_unfit=True):
                self.serve_a_neighbour("rollback")
                # A run shows its question only when code that fits has taken it.
                self.until(lambda order: not order.answer_questions())

    def kill_twice(self):
        for _ in range(2):
            with self.process(sys.executable, "orders.py") as doomed:
                self.until(lambda order, pid=str(doomed.pid): (pid, "") in order.rows("renders"))
                doomed.kill()
        self.repair()
        with self.serving(self.release):
            self.serve_a_neighbour()
            self.until(Order.operate)

    def restart_workers(self):
        """Each order waits for a job with a limit, beside a job that kills every worker which executes it."""
        queue = f"{self.name}-limited"
        handler = "crash=sh -c 'sleep 0.2; kill -9 $(cat \"$ORDERS/worker\")'"
        options = ["--handler", handler, "--lease", "1s", "--concurrency", "10"]
        orders.enqueue_with_limit(queue, queue, "crash")
        with self.serving(self.release):
            self.until(lambda order: order.rows("jobs"))
            for _ in range(20):
                with self.process(find_program(), "worker", queue, *options) as doomed:
                    (orders.world().folder / "worker").write_text(str(doomed.pid))
                    self.until(lambda order, doomed=doomed: doomed.poll() or order.has_met_its_trouble())
                    if doomed.poll() is None:
                        return

    def end_another_outage(self):
        neighbour = self.start_a_neighbour("other outage")
        self.until(Order.has_met_its_trouble, [neighbour])
        (orders.world().folder / "chat is back").touch()
        self.until(lambda order: not order.live_runs(), [neighbour])
        if not neighbour.rows("done")[1:]:
            self.orders[0].faults.append("its neighbour waits for a server that is back")

    def start_a_neighbour(self, leaf):
        neighbour = Order(self.client, 0, [None])
        self.release.order.start(neighbour.id, [leaf], id=neighbour.id)
        return neighbour

    def serve_a_neighbour(self, leaf="book"):
        neighbour = self.start_a_neighbour(leaf)
        self.until(Order.operate, [neighbour])
        if sorted(what for what, _ in set(neighbour.rows("done"))) != ["0", "payment", "shipment"] or neighbour.actions:
            self.orders[0].faults.append(f"its neighbour has done {neighbour.rows('done')}")

    def repair(self):
        for order in self.orders:
            order.judge_before_repair()
        (orders.world().folder / "repaired").touch()

    def until(self, is_done, waiting=None):
        """An order for which the condition never holds is left to the judge."""
        waiting, end = waiting or self.orders, time.monotonic() + self.patience
        while (waiting := [order for order in waiting if not is_done(order)]) and time.monotonic() < end:
            time.sleep(0.1)

    def serving(self, release, **options):
        return worker(*release.workflows, concurrency=10, grace=0.2, **options)

    @contextlib.contextmanager
    def process(self, *command):
        paths = os.pathsep.join([str(HERE), str(HERE.parent.parent / "src")])
        variables = os.environ | {"PYTHONPATH": paths, "RELEASE": self.name}
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        with subprocess.Popen(command, cwd=HERE, env=variables, **quiet) as process:
            try:
                yield process
            finally:
                process.terminate()


@pytest.fixture
def search(client, tmp_path, monkeypatch):
    def faults(count, batches=BATCHES, patience=PATIENCE):
        """Yields those of each batch."""
        seeds = iter(range(SEED, SEED + count))
        for number, (troubles, size) in enumerate(itertools.cycle(batches)):
            if not (own := list(itertools.islice(seeds, size))):
                return
            (folder := tmp_path / str(number)).mkdir()
            monkeypatch.setenv("ORDERS", str(folder))
            yield from Batch(hf.default_client(), own, troubles, patience).run()

    return faults


@pytest.mark.filterwarnings("ignore:.*is started, so it is no child")
def test_every_order_ends_rightly(search):
    faults = list(search(COUNT))
    assert not faults, "\n".join(faults)


def without(field):
    fields = origins.Origins.fields
    return lambda *given, **more: fields(*given, **more) | {field: []}


def taking_new_runs(*workflows, only_unfit=False, **options):
    return hf.workers.serving(*workflows, **options)


def taking_all_for_handlers(*given, fields=origins.Origins.fields, **more):
    return fields(*given, **more) | {"handlers": list(range(2, 200))}


MUTANTS = {
    "a rewind repeats finished effects": (FAULTS[:2], origins.Origins, "fields", taking_all_for_handlers),
    "a bug is a decision": (FAULTS[:2], durable, "is_decision", lambda *_: True),
    "a rewind keeps the cleanup": (FAULTS[:2], origins.Origins, "fields", without("handlers")),
    "a failure has no cause": (FAULTS[:2], origins.Origins, "fields", without("causes")),
    "a timeout is a bug": (["timeout", "time limit"], decisions, "is_timeout", lambda _: False),
    "a refusal ends at a border": (["own refusal"], durable, "error_types", lambda _: []),
    "an undo has no name": (["rollback"], steps, "reference_to", lambda *_: None),
    "a withdrawn release takes new runs": (["rollback"], hf, "serving", taking_new_runs),
    "a suspect waits in its place": (["kills"], requests, "slot_field", lambda _: {}),
}


@pytest.mark.parametrize("mutant", MUTANTS)
def test_the_search_finds_a_mutant(search, monkeypatch, mutant):
    troubles, *change = MUTANTS[mutant]
    monkeypatch.setattr(*change)
    assert next(search(400, [(troubles, 20)], patience=20), None)


PROGRAM_MUTANTS = {
    "a fork leaves its original parked": (
        (FAULTS[:2], 20),
        in_script(b"if takeover then takeOver(", b"if not true then takeOver("),
    ),
    "a rewind is not recorded": (
        (FAULTS[:2], 20),
        in_script(b"write(id, 'rewound', rewind)", b"live(id, 'rewound', rewind) "),
    ),
    "runs with other errors share their probes": (
        (["outage"], 60),
        in_script(b"known.agent, tool, cause })", b"known.agent, tool        })"),
    ),
    "suspects with a limit run side by side": (
        (["deadly neighbour"], 4),
        in_script(
            b"  if field(records .. job, $field.suspect) ~= '1'", b"if field(records..job,$field.suspect)..limit~='1'"
        ),
    ),
    "a branch waits for the turn of its own run": ((["conflict"], 10), always_false("sharesNames")),
}


@pytest.mark.parametrize("mutant", PROGRAM_MUTANTS)
def test_the_search_finds_a_mutant_of_the_program(search, tmp_path, mutant):
    batch, change = PROGRAM_MUTANTS[mutant]
    with mutant_program(tmp_path, change):
        assert next(search(400, [batch], patience=20), None)
