"""What a tool changes in its `context` or `deps` comes back after an approval, or is reported as lost."""

import sqlite3
import uuid
from dataclasses import dataclass, field
from types import SimpleNamespace

import pytest
from pydantic import BaseModel, SecretStr
from sqlalchemy.orm import DeclarativeBase, Mapped, MappedAsDataclass, mapped_column

from holdfast_agents._adapters.kept_state import STATE, KeptState, _warn_of_loss

from .chats import Customer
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
async def test_the_state_of_a_tool_comes_back_after_an_approval(kind, scripted, client, name, caplog):  # noqa: F811
    seen = []

    def pay(shop):
        seen.append((shop.name, shop.address.city, list(shop.visits), shop.api_key))
        shop.name, shop.address.city, shop.api_key = "ann", "Oslo", "second-key"
        shop.visits.append(len(seen))
        return "receipt"

    _warn_of_loss.cache_clear()
    scripted(TWO_PAYMENTS)
    chat = kind(name, {"pay": {"approve": True}})
    chat.pay = pay
    for _ in range(2):
        await approved(chat.call("run", "Pay.", name, id=name, **{chat.context: Shop()}))
    shops = [Shop(), Shop()]
    for shop in shops:
        await chat.call("run", "Pay.", name, id=name, **{chat.context: shop})
    assert seen == [("", "", [], "first-key"), ("ann", "Oslo", [1], "first-key")]
    assert [shop.visits for shop in shops] == [[1, 2], [1, 2]]
    assert "-key" not in str(client.journal(name)) and f"pay has changed {chat.context}.api_key" in caplog.text


def watch(root, change, secret="unused"):
    """Returns the record of a tool that makes this change, and the id of its run."""
    run = SimpleNamespace(id=uuid.uuid4().hex, _execution=SimpleNamespace(event={"masks": [(secret, "{secret}")]}))
    with KeptState("deps", root).watched(run, run.id, "key") as members:
        change(root)
    return run.id, members.get(STATE)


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
def test_a_change_that_cannot_be_stored_is_reported(change, caplog):
    assert watch({"cart": Cart()}, change, secret="hunter2")[1] is None
    assert "gone after a crash" in caplog.text


def test_a_replay_does_not_turn_back_an_object_that_runs_share():
    orders = {"7": "open"}
    recorded = watch({"orders": orders}, lambda state: state["orders"].update({"7": "refunded"}))
    orders["7"] = "closed"
    KeptState("deps", {"orders": orders}).restore(*recorded)
    assert orders == {"7": "closed"}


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
