"""Generated orders: each pays, does the work of a random tree with one trouble in it, and ships.

The other side is a folder of files, so that workers in other processes share it. `python orders.py` is such a worker.
"""

import asyncio
import contextlib
import contextvars
import os
import subprocess
import time
from pathlib import Path

from programs import HOUR, World

import holdfast_agents as hf
from holdfast_agents._program import find_program

DECISIONS = ["refused step", "own refusal", "timeout", "time limit", "refused job"]
FAULTS = ["bug in code", "bug in step", "outage"]
# A branch that waits for the turn of its own run then waits for good.
LONG_TIMES = {"timeout": HOUR, "turn": HOUR}
_LEAVES = ["book", "book", "book", "look", "sleep", "job", "conflict"]
_WRAPPERS = ["finally", "handler", "wrap", "limit", "child", "plain child", "started"]
_JOINS = ["sequence", "sequence", "gather", "group", "collect"]
# A run without refusals undoes its steps after a bug too.
BORDERS = {"child": "part", "plain child": "plain part", "started": "part"}


def generate(chance, trouble, depth=3):
    """Returns a tree that has the trouble in one of its leaves."""
    if depth == 0 or chance.random() < (0.15 if trouble else 0.5):
        return [trouble or chance.choice(_LEAVES)]
    if chance.random() < 0.55:
        return [chance.choice(_WRAPPERS), generate(chance, trouble, depth - 1)]
    parts = [generate(chance, one, depth - 1) for one in (trouble, *[None] * chance.randint(1, 2))]
    chance.shuffle(parts)
    return [chance.choice(_JOINS), *parts]


def nodes(node, path="0", above=()):
    """Yields the path and the kind of each node, with the kinds of those above it."""
    yield path, node[0], above
    for index, child in enumerate(node[1:]):
        yield from nodes(child, f"{path}.{index}", (*above, node[0]))


class OutOfStock(Exception):
    pass


def world():
    return World(os.environ["ORDERS"])


def is_broken():
    return not Path(os.environ["ORDERS"], "repaired").exists()


@hf.tool(effect="idempotent")
async def book(order: str, what: str) -> None:
    world().add(order, "done", what, hf.call().key)


@hf.tool(effect="idempotent")
async def unbook(order: str, what: str) -> None:
    world().add(order, "undone", what, hf.call().key)


@hf.tool(effect="pure")
async def look(what: str) -> str:
    return what


@hf.tool(effect="pure", attempts=1)
async def label() -> None:
    if is_broken():
        raise KeyError("zip")


@hf.tool(effect="idempotent", retry=hf.Retry(total_time=30 * 24 * HOUR))
async def notify(server: str) -> None:
    if server == "mail" and is_broken():
        raise ConnectionRefusedError
    if server == "chat" and not Path(os.environ["ORDERS"], "chat is back").exists():
        raise BrokenPipeError


def enqueue_with_limit(queue: str, id: str, *call: str) -> None:
    """Only the command can give a job a limit."""
    options = ["--id", id, "--limit", queue, "--limit-concurrency", "100"]
    subprocess.run([find_program(), "enqueue", queue, *call, *options], check=True, capture_output=True)


@hf.tool(effect="idempotent")
def reprice(price: str) -> None:
    """Another run changes the price."""

    def change(run):
        run.step(world().add, price, "changed", name="change", effect="idempotent", writes=price)

    contextvars.Context().run(hf.run_sync, "reprice", change, id=f"reprice-{price}")


async def read_price(price: str) -> int:
    return len(world().rows(price))


async def write_line(price: str, number: int) -> None:
    world().add(price, number)


@hf.tool(effect="pure", tags=True)
async def read_page(page: str) -> None:
    hf.call().report_tag(page, str(len(world().rows(page))))


@hf.tool(effect="idempotent", tags=True, **LONG_TIMES)
async def save_page(page: str, number: int) -> None:
    # A refusal after a kill would leave the outcome unknown, so this store knows the key of a repeated call.
    if hf.call().attempt == 1 and any(tag != str(len(world().rows(page))) for tag in hf.call().tags(page)):
        raise hf.Conflict(names=[page])


@hf.tool(effect="idempotent")
async def render(order: str) -> None:
    world().add(order, "renders", str(os.getpid()), "")
    while is_broken():
        await asyncio.sleep(HOUR)


async def decline() -> None:
    raise hf.Refused("the card is declined")


def weigh(order, what, refuses=False):
    """A job."""
    if refuses:
        raise hf.Refused("too heavy")
    world().add(order, "done", what, str(time.monotonic_ns()))


class Release:
    """The workflows of one release. The withdrawn one has two further steps."""

    def __init__(self, name, is_withdrawn=False):
        self.name, self.is_withdrawn = name, is_withdrawn
        self.order = hf.Workflow(self._order, name=name, refusals=OutOfStock)
        self.parts = {
            "part": hf.Workflow(self._part, name=f"{name}-part", refusals=OutOfStock),
            "plain part": hf.Workflow(self._part, name=f"{name}-plain-part"),
        }
        self.workflows = [self.order, *self.parts.values()]

    async def _order(self, run, order: str, tree: list) -> None:
        await run.step(book, order, "payment", undo=unbook)
        await self._part(run, order, tree, "0")
        await run.step(book, order, "shipment")

    async def _part(self, run, order: str, tree: list, path: str) -> None:
        world().add(order, "runs", run.id, "")
        await Interpreter(self, run, order).node(tree, path)


class Interpreter:
    def __init__(self, release, run, order):
        self.release, self.run, self.order = release, run, order

    async def node(self, node, path):
        kind, *children = node
        if kind in BORDERS:
            return await self._cross(kind, children[0], f"{path}.0")
        parts = [(child, f"{path}.{index}") for index, child in enumerate(children)]
        return await getattr(self, "_" + kind.replace(" ", "_"))(path, *parts)

    async def _cross(self, kind, tree, path):
        workflow = self.release.parts[BORDERS[kind]]
        if kind == "started":
            await (await workflow.start_async(self.order, tree, path)).result()
        else:
            await self.run.child(workflow, self.order, tree, path)

    async def _book(self, path):
        await self.run.step(book, self.order, path, undo=unbook)

    async def _look(self, path):
        assert await look(path) == path

    async def _sleep(self, path):
        await self.run.sleep(0.01, name=path)

    async def _job(self, path, **more):
        await self.run.job("orders.weigh", {"order": self.order, "what": path, **more}, queue=self.release.name)

    async def _refused_step(self, _):
        await self.run.step(decline)

    async def _own_refusal(self, _):
        raise OutOfStock

    async def _timeout(self, _):
        await self.run.receive("confirmed", timeout=0.01)

    async def _time_limit(self, _):
        await asyncio.wait_for(self.run.receive("confirmed"), 0.01)

    async def _refused_job(self, path):
        await self._job(path, refuses=True)

    async def _bug_in_code(self, path):
        if is_broken():
            raise NameError("a typo")
        await self._book(path)

    async def _bug_in_step(self, _):
        await label()

    async def _outage(self, _):
        await notify("mail")

    async def _other_outage(self, _):
        await notify("chat")

    async def _deadly_neighbour(self, _):
        queue, job = f"{self.release.name}-limited", f"pack-{self.order}"
        await self.run.step(enqueue_with_limit, queue, job, "holdfast.sleep", "2", effect="idempotent")
        world().add(self.order, "jobs", job, "")
        await hf.default_client().job(job).aio.result()

    async def _conflict(self, path):
        """Branches lose a declared name to another run, and then a name whose tag their store compares."""
        price = f"{self.order}-{path}"

        async def line(number):
            with contextlib.suppress(hf.Conflict):
                await self.run.step(write_line, price, number, effect="idempotent", writes=price, **LONG_TIMES)

        async def paragraph(number):
            with contextlib.suppress(hf.Conflict):
                await save_page(price, number)

        await self.run.step(read_price, price, effect="pure", reads=price)
        await read_page(price)
        await self.run.step(reprice, price)
        await asyncio.gather(*map(line, range(3)))
        await asyncio.gather(*map(paragraph, range(3)))
        await self._book(path)

    async def _kills(self, _):
        await render(self.order)

    async def _rollback(self, path):
        if self.release.is_withdrawn:
            await look("fraud")
            await self._book(f"{path} of the withdrawn release")
        await self._book(path)
        await self.run.ask("dispatch")

    async def _finally(self, path, part):
        try:
            await self.node(*part)
        finally:
            await book(self.order, f"cleanup of {path}")

    async def _handler(self, path, part):
        try:
            await self.node(*part)
        except Exception:
            await book(self.order, f"alert of {path}")
            raise

    async def _wrap(self, _, part):
        try:
            await self.node(*part)
        except hf.StepFailed as failure:
            if failure.step == "label":
                raise RuntimeError("the parcel has no label") from failure
            raise

    async def _limit(self, _, part):
        async with asyncio.timeout(HOUR):
            await self.node(*part)

    async def _sequence(self, _, *parts):
        for part in parts:
            await self.node(*part)

    async def _gather(self, _, *parts):
        await asyncio.gather(*(self.node(*part) for part in parts))

    async def _group(self, _, *parts):
        async with asyncio.TaskGroup() as group:
            for part in parts:
                group.create_task(self.node(*part))

    async def _collect(self, _, *parts):
        for outcome in await asyncio.gather(*(self.node(*part) for part in parts), return_exceptions=True):
            if isinstance(outcome, BaseException):
                raise outcome


if __name__ == "__main__":
    hf.serve(*Release(os.environ["RELEASE"]).workflows, concurrency=100, lease=1)
