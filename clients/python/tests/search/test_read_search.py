"""Generates workflows that add amounts to orders, and disturbs them between their reads and their writes. Every serial
order gives each order the sum of its amounts. `make search IN=reads` tries 2,000 of them."""

import asyncio
import contextlib
import os
import random
import subprocess

import pytest
from shared_orders import Orders, forget_versions

import holdfast_agents as hf
from holdfast_agents._execution import branches
from holdfast_agents._program import find_program

COUNT = int(os.environ.get("HOLDFAST_SEEDS", "50"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
EVENTS = ["another source", "approval", "other order", "other field", "expiry", "writer", "holder", "by hand"]
WRITERS = {"writer", "holder", "by hand"}


class Trial:
    def __init__(self, cluster, name, seed):
        self.cluster, self.name, self.chance = cluster, f"{name}-{seed}", random.Random(seed)
        self.rechecks = self.chance.random() < 0.25
        self.orders, self.sums, self.unfounded = Orders(self.name, self.rechecks), [0, 0, 0], 0
        self.form = self.chance.choice(["one after the other", "branches", "children"])
        self.adders = [self.draw_adder() for _ in range(self.chance.randint(1, 3))]
        # A restart takes a second.
        self.restarts = seed % 8 == 0

    def draw_adder(self):
        events = self.chance.sample(EVENTS if self.rechecks else EVENTS[:-1], 2)
        return self.chance.randrange(2), self.chance.randint(1, 9), self.chance.choice(["get", "list"]), events

    def disturb(self, event, order):
        orders = self.orders
        if event == "expiry":
            forget_versions(self.cluster.directory, self.name)
        elif event in ("other order", "other field", "writer", "holder"):
            target, amount = 2 if event == "other order" else order, 0 if event == "other field" else 100
            orders.change_elsewhere(target, lambda cents: cents + amount, is_plain=event == "holder")
            self.sums[target] += amount
        elif event == "by hand":
            # Nothing protects a write from an edit that comes after its last check.
            with hf.lock(f"{self.name}/{order}") if self.form == "branches" else contextlib.nullcontext():
                orders.cents[order] += 1000
            self.sums[order] += 1000

    async def add(self, run, number):
        order, amount, source, events = self.adders[number]
        orders = self.orders
        for attempt in range(20):
            seen = await run.step(orders.get, order) if source == "get" else (await run.step(orders.list))[order]
            for event in events if attempt == 0 else ():
                if event == "another source":
                    await run.step(orders.address, order)
                elif event != "approval":
                    await run.step(self.disturb, event, order, effect="pure", key=f"{number} {event}")
            try:
                return await run.step(orders.put, order, seen + amount, approve=attempt == 0 and "approval" in events)
            except hf.Conflict as conflict:
                # A list differs after any write, and so does what an earlier adder has read and overwritten.
                is_first = len(self.adders) == 1 or number == 0 and self.form != "branches"
                is_comparable = source == "get" or "other order" not in events
                self.unfounded += is_first and is_comparable and not WRITERS & set(events)
                for reader in {"get", "list", "address"}.intersection(conflict.readers) - {source}:
                    await run.step(getattr(orders, reader), *[order] * (reader != "list"))
        raise AssertionError("an adder never gets through")

    async def code(self, run):
        numbers = range(len(self.adders))
        if self.form == "branches":
            await asyncio.gather(*(self.add(run, number) for number in numbers))
        for number in numbers if self.form != "branches" else ():
            if self.form == "children":
                await hf.run_async(f"adder-{number}", lambda child, number=number: self.add(child, number))
            else:
                await self.add(run, number)

    def fault(self):
        while True:
            try:
                asyncio.run(hf.run_async("adders", self.code, id=self.name))
                break
            except hf.RunWaiting as waiting:
                for word in ("down", "up") if self.restarts else ():
                    subprocess.run([find_program(), "cluster", word], check=True, capture_output=True)
                for question in waiting.questions:
                    hf.default_client().approve(question)
        for order, amount, _, _ in self.adders:
            self.sums[order] += amount
        if self.orders.cents != self.sums:
            return "an update was lost"
        return "a conflict without a writer" if self.unfounded else None


@pytest.fixture(scope="module")
def cluster(cluster):
    """Other tests keep connections to their servers, which must not restart."""
    with pytest.MonkeyPatch.context() as patch, hf.LocalCluster(nodes=3) as own:
        patch.setenv("HOLDFAST_DIR", own.directory)
        yield own


def test_no_update_is_lost_and_no_conflict_lacks_a_writer(cluster, name):
    for seed in range(SEED, SEED + COUNT):
        trial = Trial(cluster, name, seed)
        assert trial.fault() is None, f"HOLDFAST_SEED={seed}: {trial.form}, {trial.adders}"


def test_the_search_notices_branches_that_share_their_reads(cluster, name, monkeypatch):
    monkeypatch.setattr(branches.Branches, "path", lambda self, identity: "")
    trials = (Trial(cluster, name, seed) for seed in range(1, 400))
    assert any(trial.fault() == "an update was lost" for trial in trials if trial.form == "branches")
