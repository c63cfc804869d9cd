"""What a tool changes in its `context` or `deps` comes back after an approval, or the replay stops."""

import asyncio
import gc
import json
import sqlite3
import uuid
import weakref
from dataclasses import dataclass, field
from types import SimpleNamespace

import pytest
from pydantic import BaseModel, SecretStr
from sqlalchemy.orm import DeclarativeBase, Mapped, MappedAsDataclass, mapped_column
from support import eventually

import holdfast_agents as hf
from holdfast_agents._adapters.kept_state import STATE, KeptState, _warn_of_sharing
from holdfast_agents._execution.state import Phase, State

from .chats import Customer, LangGraph
from .test_serving import approved, client, in_loop, kind  # noqa: F401

pytestmark = pytest.mark.usefixtures("own_cluster", "effects")
TWO_PAYMENTS = [{"calls": [{"tool": "pay"}]}] * 2 + [{"say": "Done."}]


class Address(BaseModel):
    city: str = ""


@dataclass
class Shop(Customer):
    name: str = ""
    address: Address = field(default_factory=Address)
    visits: list[int] = field(default_factory=list)
    api_key: str = "first-key"
    database: sqlite3.Connection = field(default_factory=lambda: sqlite3.connect(":memory:"))


@in_loop
async def test_the_state_of_a_tool_comes_back_after_an_approval(kind, scripted, client, name):  # noqa: F811
    seen = []

    def pay(shop):
        seen.append((shop.name, shop.address.city, list(shop.visits)))
        shop.name, shop.address.city = "ann", "Oslo"
        shop.visits.append(len(seen))
        return "receipt"

    scripted(TWO_PAYMENTS)
    chat = kind(name, {"pay": {"approve": True}})
    chat.pay = pay
    for _ in range(2):
        await approved(chat.call("run", "Pay.", name, id=name, **{chat.context: Shop()}))
    shops = [Shop(), Shop()]
    for shop in shops:
        await chat.call("run", "Pay.", name, id=name, **{chat.context: shop})
    assert seen == [("", "", []), ("ann", "Oslo", [1])]
    assert [shop.visits for shop in shops] == [[1, 2], [1, 2]]
    assert "-key" not in str(client.journal(name))


@in_loop
async def test_no_tool_goes_on_without_a_change_that_was_not_stored(kind, scripted, client, name):  # noqa: F811
    seen = []

    def pay(shop):
        seen.append(shop.api_key)
        shop.api_key = "second-key"
        return "receipt"

    scripted(TWO_PAYMENTS)
    chat = kind(name, {"pay": {"approve": True}})
    chat.pay = pay
    for _ in range(2):
        await approved(chat.call("run", "Pay.", name, id=name, **{chat.context: Shop()}))
    with pytest.raises(hf.RunFailed, match=f"pay has changed {chat.context}.api_key"):
        await chat.call("run", "Pay.", name, id=name, **{chat.context: Shop()})
    assert seen == ["first-key"] and "-key" not in str(client.journal(name))


class Execution:
    def __init__(self, secret):
        self.event, self.state = {"masks": [(secret, "{secret}")]}, State()

    def diverge(self, reason):
        return RuntimeError(reason)


def new_run(secret="unused", thread=None):
    return SimpleNamespace(id=uuid.uuid4().hex, thread=thread, _execution=Execution(secret))


def watch(root, change, secret="unused", run=None):
    """Returns the run of a tool that makes this change, and its record."""
    _warn_of_sharing.cache_clear()
    run = run or new_run(secret)
    with KeptState("deps", root).watched(run, run.id, "key") as members:
        change(root)
    return run, members.get(STATE)


class Cart:
    def __init__(self):
        self._items, self.notes = {7: 1}, {"gone": 1}

    def __eq__(self, other):
        return vars(self) == vars(other)


@pytest.mark.parametrize(
    ("make", "change"),
    [
        (dict, lambda state: state.update(address=Address(city="Oslo"), pair=(1, 2.0))),
        (list, lambda state: state.append("ann")),
        (Cart, lambda cart: (cart._items.update({8: 2}), cart.notes.clear())),
        (lambda: SimpleNamespace(tags={"a"}), lambda state: state.tags.add("b")),
    ],
)
def test_a_replay_makes_the_same_change(make, change, caplog):
    first, second = make(), make()
    KeptState("deps", second).restore(*watch(first, change))
    assert second == first != make() and caplog.text == ""


@pytest.mark.parametrize(
    "change",
    [
        lambda state: state.update(database=sqlite3.connect(":memory:")),
        lambda state: state.update(login={"password": "x"}),
        lambda state: state.update(pin=SecretStr("x")),
        lambda state: state.update(header="Bearer hunter2"),
        lambda state: state["cart"].notes.clear(),
    ],
)
def test_a_replay_stops_at_a_change_that_cannot_be_stored(change):
    run, recorded = watch(first := {"cart": Cart()}, change, secret="hunter2")
    assert json.loads(recorded)["changes"] == []
    KeptState("deps", first).restore(run, recorded)
    with pytest.raises(RuntimeError, match="A replay stops there"):
        KeptState("deps", {"cart": Cart()}).restore(run, recorded)


SERVICE = Cart()


def test_a_service_in_a_variable_of_a_module_lets_a_replay_go_on():
    recorded = watch({"cart": Cart()}, lambda state: state["cart"].notes.clear())
    KeptState("deps", {"cart": SERVICE}).restore(*recorded)
    assert SERVICE.notes == {"gone": 1}


def test_a_replay_does_not_turn_back_an_object_that_runs_share():
    orders = {"7": "open"}
    recorded = watch({"orders": orders}, lambda state: state["orders"].update({"7": "refunded"}))
    orders["7"] = "closed"
    KeptState("deps", {"orders": orders}).restore(*recorded)
    assert orders == {"7": "closed"}


def test_an_object_that_another_run_reaches_is_neither_stored_nor_written_back(caplog):
    def while_another_run_shops(deps):
        watch({"carts": carts}, lambda other: other["carts"].update(bob="insulin"))
        deps["carts"]["ann"], deps["visits"] = "book", 1

    carts = {}
    changes = json.loads(watch({"carts": carts}, while_another_run_shops)[1])["changes"]
    assert [path for path, *_ in changes] == [["visits"]]
    assert "deps.carts has changed" in caplog.text and "bob" not in caplog.text
    recorded = watch({"carts": {}}, lambda deps: deps["carts"].update(ann="lamp"))
    KeptState("deps", {"carts": carts}).restore(*recorded)
    assert carts == {"ann": "book", "bob": "insulin"}


@pytest.mark.parametrize(
    ("threads", "has_same_root", "is_kept"),
    [("aa", False, True), ("ab", True, False), ([None, None], True, True), ([None, None], False, False)],
)
def test_the_runs_of_a_conversation_hand_an_object_on(threads, has_same_root, is_kept):
    first, second = (new_run(thread=thread) for thread in threads)
    watch(root := {"cart": []}, lambda deps: deps["cart"].append("lamp"), run=first)
    first._execution.state = State(Phase.CLOSED)
    later = root if has_same_root else dict(root)
    assert (watch(later, lambda deps: deps["cart"].append("book"), run=second)[1] is not None) == is_kept


@dataclass
class Plan:
    name: str


@pytest.mark.parametrize(
    "choose",
    [
        lambda deps, plan: deps.update(plan=plan),
        lambda deps, plan: deps.update(order={"plan": plan}),
        lambda deps, plan: deps["seen"].append(plan),
        lambda deps, plan: deps.pop("plan"),
    ],
)
def test_each_run_keeps_its_choice_among_shared_objects(choose, caplog):
    free, pro = Plan("free"), Plan("pro")
    for _ in range(3):
        first, replayed, untouched = ({"plan": free, "seen": [free]} for _ in range(3))
        KeptState("deps", replayed).restore(*watch(first, lambda deps: choose(deps, pro)))
        assert replayed == first != untouched
    assert (free, pro, caplog.text) == (Plan("free"), Plan("pro"), "")


def test_a_change_of_a_shared_object_is_none_of_the_list_around_it(caplog):
    watch({"plans": [plan := Plan("free")]}, lambda deps: None)
    assert watch({"plans": [plan]}, lambda deps: setattr(plan, "name", "basic"))[1] is None
    assert "deps.plans.0 has changed" in caplog.text


def with_circle(upload):
    deps = {"files": [upload]}
    upload.owner = lambda: deps
    return deps


@pytest.mark.parametrize("make", [lambda upload: {"files": [upload]}, with_circle])
def test_the_objects_of_an_ended_run_are_freed(make):
    upload = Cart()
    watch(make(upload), lambda deps: deps.update(is_read=True))
    upload = weakref.ref(upload)
    for _ in range(2):
        gc.collect()
    assert upload() is None


def test_they_are_freed_without_a_full_collection():
    uploads = weakref.WeakValueDictionary()
    gc.disable()
    try:
        for number in range(300):
            watch({"files": [uploads.setdefault(number, Cart())]}, lambda deps: deps.update(is_read=True))
    finally:
        gc.enable()
    assert len(uploads) < 100


def test_a_shared_dictionary_is_known_after_its_first_run_is_freed():
    shop = {"carts": {}}
    watch({"shop": shop}, lambda deps: None)
    gc.collect()
    assert watch({"carts": shop["carts"]}, lambda deps: deps["carts"].update(bob="book"))[1] is None


@in_loop
async def test_a_finished_agent_keeps_no_deps(kind, scripted, client, name):  # noqa: F811
    scripted(TWO_PAYMENTS[1:])
    chat = kind(name, {})
    chat.pay = lambda shop: shop.visits.append(1) or "receipt"
    shops = weakref.WeakValueDictionary()
    for id in (f"{name}-{number}" for number in range(4)):
        await chat.call("run", "Pay.", id, id=id, **{chat.context: shops.setdefault(id, Shop(database=None))})
    if kind is not LangGraph:
        # The framework's own context variable stays in cancelled timers, until the loop has over 100 and drops them.
        for _ in range(101):
            asyncio.get_running_loop().call_later(3600, print).cancel()
        await asyncio.sleep(0)

    def are_freed():
        gc.collect()
        return not shops

    # The thread of a tool drops its arguments only after it has handed its result on.
    await asyncio.to_thread(eventually, are_freed, 0.5)


def test_a_tool_that_only_uses_its_connection_has_no_changes(caplog):
    assert watch(Shop(), lambda shop: shop.database.execute("CREATE TABLE t (a)"))[1] is None
    assert caplog.text == ""


def test_the_rows_of_a_database_are_left_to_it(caplog):
    class Base(MappedAsDataclass, DeclarativeBase):
        pass

    class Account(Base):
        __tablename__ = "accounts"
        cents: Mapped[int] = mapped_column(primary_key=True)

    assert watch({"account": Account(5)}, lambda state: setattr(state["account"], "cents", 7))[1] is None
    assert caplog.text == ""
