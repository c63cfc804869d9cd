"""Spells the steps and waits of generated workflows in every way, and cancels their runs or kills their worker.

The worker has one slot and one event loop. Whenever the run waits, another run must get both.
`make search IN=spellings` tries 2,000 programs.
"""

import asyncio
import collections
import contextlib
import itertools
import os
import random
import threading
import time
import types
import uuid
from concurrent.futures import ThreadPoolExecutor

from support import PATIENCE

import holdfast_agents as hf
from holdfast_agents._execution import cleanup

COUNT = int(os.environ.get("HOLDFAST_SEEDS", "25"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
WORK = ["step", "step", "approval", "approval", "ask", "receive", "sleep"]
SPELLINGS = ["awaited", "async tool", "blocking tool", "sync", "thread"]
WRAPPERS = {
    "sequence": lambda work: work,
    "wait_for": lambda work: asyncio.wait_for(work, 3600),
    "shield": asyncio.shield,
}
JOINS = [*WRAPPERS, "gather", "group"]


def tree(chance, kinds, numbers, depth):
    if depth == 0 or chance.random() < 0.3:
        return chance.choice(kinds), chance.choice(SPELLINGS), next(numbers)
    return chance.choice(JOINS), [tree(chance, kinds, numbers, depth - 1) for _ in range(chance.randint(1, 3))]


def leaves(node):
    return [node] if len(node) == 3 else [leaf for child in node[1] for leaf in leaves(child)]


class Trial:
    def __init__(self, client, seed):
        self.client, self.chance = client, random.Random(seed)
        numbers = itertools.count()
        self.body = tree(self.chance, WORK, numbers, 2)
        self.cleanup = tree(self.chance, ["step"], numbers, 1)
        self.keys, self.approved, self.has_begun = collections.defaultdict(set), set(), False
        self.name = f"spelling-{uuid.uuid4().hex}"
        self.workflow = hf.Workflow(self.blocking_code if self.chance.random() < 0.2 else self.code, name=self.name)
        self.ping = hf.Workflow(self.pong, name=f"{self.name}-ping")
        self.stay = self.chance.choice([0, None])

    def act(self, number):
        self.keys[number].add(hf.call().key)

    async def act_later(self, number):
        await asyncio.sleep(0.001)
        self.act(number)

    def tool(self, kind, function):
        return hf.tool(name=kind, effect="idempotent", approve=kind == "approval")(function)

    def blocking_leaf(self, run, kind, spelling, number):
        if kind in ("step", "approval"):
            tool = self.tool(kind, self.act)
            return tool(number) if "tool" in spelling else run.step(tool, number)
        return run.sleep(0.002, name=f"sleep {number}") if kind == "sleep" else getattr(run, kind)(f"{kind} {number}")

    async def leaf(self, run, kind, spelling, number):
        if spelling == "thread":
            await asyncio.to_thread(self.blocking_leaf, run.sync, kind, spelling, number)
        elif spelling in ("blocking tool", "sync"):
            self.blocking_leaf(run.sync, kind, spelling, number)
        elif spelling == "async tool" and kind in ("step", "approval"):
            await self.tool(kind, self.act_later)(number)
        else:
            await self.blocking_leaf(run, kind, "awaited", number)

    async def node(self, run, node):
        if len(node) == 3:
            await self.leaf(run, *node)
            return
        join, children = node
        if join == "gather":
            await asyncio.gather(*(self.node(run, child) for child in children))
        elif join == "group":
            async with asyncio.TaskGroup() as group:
                for child in children:
                    group.create_task(self.node(run, child))
        else:
            for child in children:
                await WRAPPERS[join](self.node(run, child))

    def blocking_node(self, run, node):
        if len(node) == 3:
            self.blocking_leaf(run, *node)
            return
        with ThreadPoolExecutor(3) as pool:
            list((map if node[0] == "sequence" else pool.map)(lambda child: self.blocking_node(run, child), node[1]))

    async def code(self, run):
        try:
            self.has_begun = True
            await self.node(run, self.body)
        finally:
            await self.node(run, self.cleanup)

    def blocking_code(self, run):
        try:
            self.has_begun = True
            self.blocking_node(run, self.body)
        finally:
            self.blocking_node(run, self.cleanup)

    async def pong(self, run):
        await asyncio.sleep(0)

    async def serve(self):
        """A worker that is cancelled leaves its runs as a crash does. The next one begins on the same loop."""
        self.loop, self.stop = asyncio.get_running_loop(), asyncio.Event()
        while not self.stop.is_set():
            options = {"concurrency": 1, "keep_in_memory": self.stay, "stop": self.stop, "grace": 0}
            self.worker = asyncio.create_task(hf.serve_async(self.workflow, self.ping, **options))
            self.is_serving.set()
            await asyncio.wait([self.worker])

    def disturb(self):
        if self.disturbance == "cancel":
            with ThreadPoolExecutor(1) as outside:
                outside.submit(self.client.cancel, self.name).result()
        elif self.disturbance == "kill":
            self.loop.call_soon_threadsafe(lambda: self.worker.cancel())

    def reach_point(self, *_):
        if next(self.points) == self.point:
            self.disturb()

    def run(self):
        self.disturbance = self.chance.choice(["none", "cancel", "cancel", "kill", "kill"])
        self.points, self.point = itertools.count(), self.chance.randrange(2 * len(leaves(self.body)) + 1)
        self.is_serving = threading.Event()
        (thread := threading.Thread(target=asyncio.run, args=(self.serve(),), daemon=True)).start()
        self.is_serving.wait()
        remove = hf.add_step_hook(lambda moment, call: moment != "recorded" and self.reach_point())
        try:
            self.judge(self.drive(self.workflow.start(id=self.name)))
        finally:
            remove()
            self.client.cancel(self.name)
            self.loop.call_soon_threadsafe(self.stop.set)
            thread.join(PATIENCE)
        assert not thread.is_alive(), "the worker does not stop"

    def drive(self, handle):
        events = [f"receive {number}" for kind, _, number in leaves(self.body) if kind == "receive"]
        deadline = time.monotonic() + PATIENCE
        while (info := handle.info()).reason is None:
            assert time.monotonic() < deadline, f"the run stays {info.status}"
            if info.status != "waiting":
                time.sleep(0.003)
                continue
            assert self.ping.start().wait(PATIENCE).status == "completed", "another run gets nowhere"
            self.reach_point()
            with contextlib.suppress(hf.WrongState, hf.NotFound):
                if info.questions:
                    question = self.chance.choice(info.questions)
                    self.approved.add((question.arguments or {}).get("number"))
                    self.client.approve(question)
                elif events:
                    handle.send(events.pop())
        return info

    def judge(self, info):
        assert info.status == "completed" or (info.status, self.disturbance) == ("cancelled", "cancel"), info.reason
        for kind, _, number in leaves(self.body):
            if kind in ("step", "approval"):
                count = len(self.keys[number])
                assert count == 1 or count == 0 and info.status == "cancelled", f"{number} has {count} effects"
                assert kind == "step" or count == 0 or number in self.approved, f"{number} was not approved"
        # A step that would block the loop of another open cleanup is skipped, with all that follows it.
        may_skip = info.unused and any(spelling in ("blocking tool", "sync") for _, spelling, _ in leaves(self.cleanup))
        for _, _, number in leaves(self.cleanup):
            count = len(self.keys[number])
            assert count == self.has_begun or count == 0 and may_skip, f"the cleanup {number} has {count} effects"


def search(client, seeds):
    """Returns the first failure."""
    for seed in seeds:
        trial = Trial(client, seed)
        try:
            trial.run()
        except AssertionError as error:
            return f"seed {seed}: {error}\nrun: {trial.name}\nbody: {trial.body}\ncleanup: {trial.cleanup}"
    return None


def test_no_spelling_stops_another_run_or_skips_a_step(client):
    failure = search(client, range(SEED, SEED + COUNT))
    assert failure is None, failure


def test_the_search_finds_a_cleanup_that_its_tasks_do_not_inherit(client, monkeypatch):
    monkeypatch.setattr(cleanup, "inherited", types.SimpleNamespace(get=lambda: None, set=lambda _: None))
    assert "the cleanup" in search(client, range(1, 200))
