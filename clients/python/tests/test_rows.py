"""Many rows are checked and written by columns, with the same outcome as each row by itself."""

import copy
import dataclasses
import json
import re
import sys
from collections.abc import Callable
from typing import Any, Literal

import pytest
from pydantic import BaseModel, Field
from test_values import DAY, EXACT, Doubled, Hidden, Invoice, Outcome, Paid, PaidLate

import holdfast_agents as hf
from holdfast_agents._values.encoding import Mismatch, to_json
from holdfast_agents._values.hints import fits
from holdfast_agents._values.results import record, replay

COUNT: int = 20


@dataclasses.dataclass
class Line:
    price: float
    note: Any = None


class Item(BaseModel):
    price: float
    tags: list[str] = Field(default_factory=list)


def row(number: int) -> dict[str, Any]:
    return {"name": f"é{number}", "id": number, "price": number / 4, "tags": ["a"] * (number % 3), "note": None}


def with_one(odd: Any, usual: Callable[[int], Any] = row) -> list[Any]:
    return [odd if number == 17 else usual(number) for number in range(COUNT)]


ROWS: list[tuple[Any, list[Any]]] = [
    *((hint, [copy.deepcopy(value) for _ in range(COUNT)]) for hint, value in EXACT),
    *((object, with_one(row(17) | {"note": odd})) for odd in (-0.0, 1.0, True, (1,), DAY, {"b": 1, "a": 2}, [2.0])),
    (Any, with_one(dict(reversed(row(17).items())))),
    (Any, with_one({"id": 17})),
    (object, with_one({"1": "a"}, lambda _: {1: "a"})),
    (object, with_one((1, 2.0), lambda number: (number, 0.5))),
    (Line, with_one(Line(2, {"b": 1.0, "a": 2}), lambda number: Line(number / 2))),
    (Item, with_one(Item(price=1, tags=["a"]), lambda number: Item(price=number / 2))),
    (Paid, with_one(PaidLate(order="7", days=3), lambda _: Paid(order="8"))),
    (Invoice, with_one(Invoice(total_cents=900, tax=5), lambda _: Invoice())),
]


@pytest.mark.parametrize(("hint", "rows"), ROWS)
def test_rows_are_recorded_as_each_is_alone_and_come_back_exactly(hint: Any, rows: list[Any]) -> None:
    data, shape = record(rows, list[hint], "it")
    alone = [record([one], list[hint], "it") for one in rows]
    assert repr(data) == repr([one[0] for one, _ in alone])
    assert shape.get("items", [shape.get("each")] * COUNT) == [one.get("each") for _, one in alone]
    assert repr(replay(data, shape, list[hint])) == repr(rows)
    stored = json.loads(json.dumps(record(rows, list[hint], "it", compact=True)))
    assert repr(replay(*stored, list[hint])) == repr(rows)


def test_the_compact_shape_of_rows_is_small_beside_them() -> None:
    value = {"rows": [row(number) for number in range(1000)]}
    data, shape = record(value, Any, "it", compact=True)
    assert len(json.dumps(shape)) < len(json.dumps(data)) / 20
    assert repr(replay(data, shape, Any)) == repr(value)


@pytest.mark.parametrize(
    ("hint", "rows", "reason"),
    [
        (Any, with_one(row(17) | {"id": 2**63}), "it[17]['id'] is 92"),
        (Any, with_one(row(17) | {"price": float("nan")}), "it[17]['price'] is nan"),
        (Any, with_one(row(17) | {"note": "\ud800"}), "it[17]['note'] is '\\ud800'"),
        (Any, with_one(row(17) | {"tags": ["a", b""]}), "it[17]['tags'][1] is of the type bytes"),
        (Any, [{"é": 1, "e\u0301": 2} for _ in range(COUNT)], "it[0] has two keys"),
        (Line, with_one(Line(float("inf")), Line), "it[17].price is inf"),
        (Hidden, with_one(Hidden(cents=9), lambda _: Hidden()), "it[17].cents would come back with another value"),
        (Doubled, with_one(Doubled(cents=1), lambda _: Doubled(cents=0)), "it[17].cents would come back with another"),
        (
            Outcome,
            with_one(Outcome(payment=PaidLate(order="7", days=3)), lambda _: Outcome(payment=Paid(order="7"))),
            "it[17].payment is a PaidLate",
        ),
    ],
)
def test_one_row_that_would_change_is_named(hint: Any, rows: list[Any], reason: str) -> None:
    with pytest.raises(hf.NotStorable, match=re.escape(reason)):
        record(rows, list[hint], "it")


def test_rows_that_contain_their_own_list_are_refused() -> None:
    rows = [row(number) for number in range(COUNT)]
    for one in rows:
        one["note"] = rows
    with pytest.raises(hf.NotStorable, match="contains itself"):
        to_json(rows, "it")


def test_the_json_of_rows_does_not_follow_their_later_changes() -> None:
    rows = [row(number) for number in range(COUNT)]
    data = to_json(rows, "it")
    rows[17]["tags"].append("b")
    rows[16]["id"] = 0
    assert data == [row(number) for number in range(COUNT)]


def test_one_row_decides_whether_rows_fit_their_hint() -> None:
    hint = list[Literal["a"] | Literal["b"] | Line]
    assert fits(hint, ["a", "b", Line(1)])
    assert not fits(hint, ["a", "c", Line(1)])
    assert not fits(hint, with_one(Line("1"), Line))


def test_one_number_that_has_become_a_time_is_noticed_among_rows() -> None:
    class Stamp(BaseModel):
        at: int | None

    data, shape = record(with_one(Stamp(at=820_454_400), lambda _: Stamp(at=None)), list[Stamp], "it")

    class Stamp(BaseModel):  # noqa: F811
        at: type(DAY) | None

    with pytest.raises(Mismatch, match="ISO 8601"):
        replay(data, shape, list[Stamp])


def test_the_calls_of_python_functions_do_not_grow_with_plain_rows() -> None:
    def calls(count: int) -> int:
        rows, events = [row(number) | {"price": 0.5} for number in range(count)], []
        sys.setprofile(lambda _, event, __: events.append(event))
        try:
            replay(*record(rows, list[dict[str, Any]], "it"), list[dict[str, Any]])
        finally:
            sys.setprofile(None)
        return events.count("call")

    assert calls(2000) < calls(COUNT) + 100
