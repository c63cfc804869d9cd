"""Generated trees of runs: workflows with steps, children, started runs, jobs and the agents of three frameworks.

Each effect has the path of its node as the argument `what`, and writes that into a ledger outside of Holdfast.
"""

import asyncio
import contextlib
import os
import time
from pathlib import Path

from programs import World

import holdfast_agents as hf

FRAMEWORKS = ["langgraph", "openai", "pydantic"]
# The workflow's own code calls these agents, and the others are children. A graph needs a run of its own.
INLINE = ["inline openai", "inline pydantic"]
LEAVES = ["book", "book", "tool", "mail", "slow undo", "bad undo", "edited", "owed", "lost", "unsent", "job"]
LEAVES += ["agent", "agent"]
WAITS = ["gate", "gate", "gate", "bug", "bug", "lock", "result", "refusal"]
# The runs of these nodes are children, and those of the others are sagas of their own.
CHILDREN = ["child", "child", "undone child"]
STARTS = ["started", "starting step"]

# By the ids of their orders.
plans = {}
# The waits for a lock or for another run, each with the id of the run, which keeps its worker meanwhile.
blocked = set()


def generate(chance, leaves=LEAVES, waits=WAITS, path="0", depth=2):
    """Returns the nodes of each run by the run's path. A node is its kind, or a list of kinds that run together."""
    is_async = chance.random() < 0.6
    kinds = [
        chance.choice(chance.choices([leaves, waits, CHILDREN, STARTS], [5, 2, depth * 1.5, depth * 0.4])[0])
        for _ in range(chance.randint(1, 4))
    ]
    if path == "0":
        kinds = ["book", *kinds, chance.choice(waits)]
    kinds = [chance.choice(FRAMEWORKS + INLINE * is_async) if kind == "agent" else kind for kind in kinds]
    plan = {path: {"kinds": kinds, "is_async": is_async, "together": is_async and chance.random() < 0.25}}
    for index, kind in enumerate(kinds):
        if kind in CHILDREN + STARTS:
            plan |= generate(chance, leaves, waits, f"{path}.{index}", depth - 1)
        elif kind == "result":
            plan[f"{path}.{index}"] = {"kinds": ["gate"], "is_async": False, "together": False}
    return plan


def ledger():
    return World(os.environ["ORDERS"])


def is_repaired(order):
    return Path(os.environ["ORDERS"], f"{order} is repaired").exists()


def note(order, kind, what):
    ledger().add(order, kind, what, hf.call().run)


def unbook(order: str, what: str) -> None:
    note(order, "undone", what)


def unbook_slowly(order: str, what: str) -> None:
    time.sleep(0.3)
    note(order, "undone", what)


def unbook_later(order: str, what: str) -> None:
    if not is_repaired(order):
        raise hf.Refused("the airline is closed")
    note(order, "undone", what)


def unbook_all(order: str, what: str) -> None:
    """The undo of a child, whose result lists its effects."""
    for part in hf.call().result:
        note(order, "undone", part)


def book(order: str, what: str) -> str:
    """Books a seat."""
    note(order, "done", what)
    return "booked"


def charge(order: str, what: str, cents: int) -> None:
    note(order, "done", what)
    note(order, "charged", f"{what} {cents}")


def pay_back(order: str, what: str, cents: int) -> None:
    note(order, "undone", what)
    note(order, "paid back", f"{what} {cents}")


def refund(order: str, what: str) -> None:
    """Pays money back."""
    raise hf.Refused("the account is locked")


def lose_reply(order: str, what: str, arrives: bool) -> None:
    if arrives:
        note(order, "done", what)
    if arrives or not is_repaired(order):
        raise ConnectionError("no answer")
    note(order, "done", what)


def weigh(order, what):
    """A job."""
    ledger().add(order, "done", what, "")


class Release:
    def __init__(self, name):
        self.name = name
        self.tool = hf.tool(book, name=f"book_{name}", undo=unbook)
        # The functions that ask an agent, by the kinds of INLINE.
        self.inline = {}
        self.forms = {
            True: hf.Workflow(self._waiting, name=f"{name}-async"),
            False: hf.Workflow(self._blocking, name=f"{name}-blocking"),
        }

    def workflow(self, order, what):
        return self.forms[plans[order][what]["is_async"]]

    def start(self, order: str, what: str) -> None:
        ledger().add(order, "run", what, self.workflow(order, what).start(order, what, id=hf.call().key))
        note(order, "done", what)

    async def _waiting(self, run, order: str, what: str) -> list:
        ledger().add(order, "run", what, run.id)
        plan, made = plans[order][what], []
        parts = [(order, f"{what}.{index}", kind) for index, kind in enumerate(plan["kinds"])]
        if plan["together"]:
            made = await asyncio.gather(*(self._waiting_node(run, *part) for part in parts))
        else:
            made = [await self._waiting_node(run, *part) for part in parts]
        await run.step(book, order, f"{what} shipped")
        return [*sum(made, []), f"{what} shipped"]

    def _blocking(self, run, order: str, what: str) -> list:
        ledger().add(order, "run", what, run.id)
        kinds = plans[order][what]["kinds"]
        made = [self._blocking_node(run, order, f"{what}.{index}", kind) for index, kind in enumerate(kinds)]
        run.step(book, order, f"{what} shipped")
        return [*sum(made, []), f"{what} shipped"]

    async def _waiting_node(self, run, order, what, kind):
        """Returns the effects of the node and of its children."""
        if kind in ("started", "result"):
            handle = await self.workflow(order, what).start_async(order, what)
            with self._started(run, order, what, handle):
                await handle.result() if kind == "result" else None
        elif kind == "lock":
            with self._started(run):
                async with hf.shared_lock(order, wait=None):
                    pass
        else:
            with contextlib.suppress(hf.StepFailed) if kind == "owed" else contextlib.nullcontext():
                return _effects(kind, what, await self._ask(run, order, what, kind))
        return []

    def _blocking_node(self, run, order, what, kind):
        if kind in ("started", "result"):
            handle = self.workflow(order, what).start(order, what)
            with self._started(run, order, what, handle):
                handle.result() if kind == "result" else None
        elif kind == "lock":
            with self._started(run), hf.shared_lock(order, wait=None):
                pass
        else:
            with contextlib.suppress(hf.StepFailed) if kind == "owed" else contextlib.nullcontext():
                return _effects(kind, what, self._ask(run, order, what, kind))
        return []

    @contextlib.contextmanager
    def _started(self, run, order=None, what=None, handle=None):
        if handle is not None:
            ledger().add(order, "run", what, str(handle))
        blocked.add(wait := (run.id, object()))
        yield
        blocked.discard(wait)

    def _ask(self, run, order, what, kind):
        """Blocking code gets the result, and `async` code awaits it."""
        if kind == "refusal":
            raise hf.Refused("no room")
        if kind == "bug" and not is_repaired(order):
            raise NameError("a typo")
        if kind in FRAMEWORKS:
            return run.child(f"{self.name}-{kind}", f"{order} {what}")
        if kind in INLINE:
            return self.inline[kind](f"{order} {what}")
        if kind == "edited":
            return run.step(charge, order, what, 900, approve=True, undo=pay_back)
        if kind in CHILDREN:
            undo = {"undo": unbook_all} if kind == "undone child" else {}
            return run.child(self.workflow(order, what), order, what, **undo)
        if kind == "job":
            return run.job("trees.weigh", {"order": order, "what": what}, queue=self.name)
        if kind == "gate":
            return run.ask("gate", what)
        if kind in ("lost", "unsent"):
            return run.step(lose_reply, order, what, kind == "lost")
        function, options = {
            "tool": (self.tool, {}),
            "mail": (book, {}),
            "slow undo": (book, {"undo": unbook_slowly}),
            "bad undo": (book, {"undo": unbook_later}),
            "owed": (refund, {"approve": True}),
            "starting step": (self.start, {"undo": unbook}),
        }.get(kind, (book, {"undo": unbook}))
        return run.step(function, order, what, **options)


def _effects(kind, what, result):
    return [] if kind in ("gate", "owed") else result if kind in CHILDREN else [what]
