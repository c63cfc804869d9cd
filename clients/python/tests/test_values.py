"""Results of steps, and inputs and results of workflows, come back as they were, or the run stops unharmed."""

import collections
import dataclasses
import datetime
import enum
import sys
import uuid
from dataclasses import dataclass, field
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Generic, NamedTuple, NewType, TypedDict, TypeVar
from zoneinfo import ZoneInfo

import pytest
from pydantic import BaseModel, ConfigDict, Field, PlainSerializer, SecretStr, computed_field, field_validator
from support import continued, until_asked

import holdfast_agents as hf
from holdfast_agents._values.encoding import Mismatch, from_json

T = TypeVar("T")
OrderId = NewType("OrderId", uuid.UUID)
ID = uuid.UUID(int=7)
REPEATED_HOUR = datetime.datetime(2030, 10, 27, 2, 30, fold=1, tzinfo=ZoneInfo("Europe/Berlin"))


class Paid(BaseModel):
    order: str


class Refunded(BaseModel):
    order: str


class Declined(BaseModel):
    order: str
    reason: str


class PaidLate(Paid):
    days: int


class Invoice(BaseModel):
    total_cents: int = Field(0, serialization_alias="totalCents")
    tax_cents: int = Field(0, validation_alias="tax")


class Strict(BaseModel):
    model_config = ConfigDict(strict=True, extra="forbid")
    id: uuid.UUID

    @computed_field
    def short(self) -> str:
        return self.id.hex[:4]


class Login(BaseModel):
    password: SecretStr


class Hidden(BaseModel):
    cents: int = Field(0, exclude=True)


class Doubled(BaseModel):
    cents: int

    @field_validator("cents")
    @classmethod
    def double(cls, cents):
        return 2 * cents


class Outcome(BaseModel):
    payment: Paid


class Size(enum.Enum):
    SMALL = (1, 2.0)


class Point(NamedTuple):
    x: float
    day: datetime.date


class Row(TypedDict):
    at: datetime.date


@dataclass
class Page(Generic[T]):
    items: list[T]


@dataclass(frozen=True)
class Price:
    cents: int
    label: str = field(init=False, default="")

    def __post_init__(self):
        object.__setattr__(self, "cents", self.cents * 100)
        object.__setattr__(self, "label", uuid.uuid4().hex)


DAY = datetime.date(2030, 1, 2)
EXACT = [
    (Any, {"b": [1.0, 2, -0.0, 1e18, 0.5], "a": {"z": 1, "ü": None}}),
    (Paid | Declined, Declined(order="7", reason="stolen")),
    (list[Paid | Refunded], [Refunded(order="7"), Paid(order="8")]),
    (Paid | dict, {"order": "7"}),
    (datetime.date | str, "2030-01-02"),
    (float | int, 1),
    (Paid, PaidLate(order="7", days=3)),
    (Invoice, Invoice(total_cents=900, tax=5)),
    (Strict, Strict(id=ID)),
    (Price, Price(9)),
    (Page[Point], Page([Point(1.0, DAY)])),
    (Row, {"at": DAY}),
    (OrderId, ID),
    (datetime.datetime, REPEATED_HOUR),
    (dict[int, tuple[Size, Decimal]], {10: (Size.SMALL, Decimal("1.50")), 9: (Size.SMALL, Decimal(2))}),
    (object, [(1, Path("a")), frozenset({(2.0,)}), collections.Counter("aab"), {True: DAY}, Paid(order="7")]),
]


def seen_twice(client, name, hint, value):
    """What the code gets from a step in the first execution, and in the next."""
    seen = []

    def code(run):
        seen.append(run.step(lambda: value, returns=hint))
        run.ask("go")

    until_asked(name, code)
    continued(name, code)
    return seen


@pytest.mark.parametrize(("hint", "value"), EXACT, ids=[str(hint) for hint, _ in EXACT])
def test_a_result_comes_back_exactly_in_every_execution(client, name, hint, value):
    assert list(map(repr, seen_twice(client, name, hint, value))) == [repr(value)] * 2


def test_a_hint_still_converts_and_a_wrong_one_does_no_harm(client, name):
    assert seen_twice(client, name, list[Paid], [{"order": "7"}]) == [[Paid(order="7")]] * 2
    assert seen_twice(client, f"{name}-2", Paid, {"error": "no"}) == [{"error": "no"}] * 2


def test_a_value_without_a_hint_comes_back_as_json_with_a_warning(client, name, caplog):
    assert seen_twice(client, name, Any, {"at": (DAY, {1: 2})}) == [{"at": ["2030-01-02", {"1": 2}]}] * 2
    assert "the result of <lambda> has a date, which comes back as a str" in caplog.text


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        (Login(password="sesame"), "pay.password would come back with another value"),
        (Hidden(cents=900), "pay.cents would come back with another value"),
        (Doubled(cents=1), "pay.cents would come back with another value"),
        (Outcome(payment=PaidLate(order="7", days=3)), "pay.payment is a PaidLate, and would come back as a Paid"),
        ({1: "a", "1": "b"}, "two keys"),
    ],
)
def test_a_result_that_would_change_leaves_the_outcome_to_a_person(client, name, value, reason):
    effects = []

    def pay():
        effects.append("paid")
        return value

    with pytest.raises(hf.RunWaiting, match=f"may have taken effect.*{reason}"):
        hf.run_sync("pay", lambda run: run.step(pay, returns=type(value)), id=name)
    assert effects == ["paid"]
    assert "sesame" not in str(client.journal(name))


def test_a_result_that_a_person_gave_is_read_as_the_class_that_fits_best(client, name):
    def pay() -> Paid | Declined:
        raise ConnectionError

    def code(run):
        return type(run.step(pay)).__name__

    client.settle(until_asked(name, code), {"order": "7", "reason": "stolen"})
    assert hf.run_sync(name, code, id=name) == "Declined"


def order_with(effects, *fields, kind="Receipt"):
    """One deployment of an application."""
    receipt = dataclasses.make_dataclass(kind, fields)

    def charge() -> receipt:
        effects.append("charged")
        return receipt("r-1")

    def code(run):
        try:
            charged = run.step(charge, undo=lambda: effects.append("refunded"))
        except BaseException:
            return "caught"
        run.ask("ship")
        return charged.number

    return code


NUMBER, MEMO = ("number", str), ("memo", str, "")


@pytest.mark.parametrize("fields", [[NUMBER], [NUMBER, MEMO, ("bank", str, "")]])
def test_a_deployment_may_remove_a_field_or_add_one_with_a_default(client, name, fields):
    effects = []
    until_asked(name, order_with(effects, NUMBER, MEMO))
    assert continued(name, order_with(effects, *fields)) == "r-1"
    assert effects == ["charged"]


@pytest.mark.parametrize(
    ("fields", "kind"),
    [([NUMBER, ("note", str, "")], "Receipt"), ([NUMBER, ("bank", str), MEMO], "Receipt"), ([NUMBER, MEMO], "Other")],
)
def test_a_result_that_no_longer_fits_stops_the_run_unharmed(client, name, fields, kind):
    effects = []
    until_asked(name, order_with(effects, NUMBER, MEMO))
    with pytest.raises(hf.RunFailed, match="the recorded result of the step charge does not fit"):
        continued(name, order_with(effects, *fields, kind=kind))
    assert hf.run_sync(name, order_with(effects, NUMBER, MEMO), id=name, reopen=True) == "r-1"
    assert effects == ["charged"]


def test_a_new_hint_reads_a_result_that_was_plain(client, name):
    def deployed(hint):
        return lambda run: [repr(run.step(lambda: {"order": "7"}, returns=hint)), run.ask("go").approved]

    until_asked(name, deployed(dict[str, str]))
    assert continued(name, deployed(Paid)) == ["Paid(order='7')", True]


def test_no_class_is_imported_because_a_journal_names_it(client, name, tmp_path, monkeypatch):
    (tmp_path / "lazy_bank.py").write_text("import dataclasses\n@dataclasses.dataclass\nclass Slip:\n    cents: int\n")
    monkeypatch.syspath_prepend(tmp_path)

    def pay() -> object:
        return __import__("lazy_bank").Slip(5)

    def code(run):
        return [run.step(pay).cents, run.ask("go").approved]

    until_asked(name, code)
    module = sys.modules.pop("lazy_bank")
    # A new process would not have the class at all.
    module.Slip.__qualname__ = "Gone"
    with pytest.raises(hf.RunFailed, match="lazy_bank.Slip, which is not imported"):
        continued(name, code)
    assert "lazy_bank" not in sys.modules


@pytest.mark.parametrize(
    ("hint", "value"),
    [
        (Paid | Declined, Declined(order="7", reason="stolen")),
        (Invoice, Invoice(total_cents=900, tax=5)),
        (Strict, Strict(id=ID)),
        (Point, Point(1.0, DAY)),
    ],
)
def test_the_input_and_the_result_of_a_workflow_come_back_exactly(client, hint, value):
    @hf.workflow
    async def echo(run, given: hint) -> hint:
        assert repr(given) == repr(value)
        return given

    assert repr(echo.run(value)) == repr(value)


@pytest.mark.parametrize(("hint", "value"), [(Paid | Refunded, Refunded(order="7")), (Login, Login(password="x"))])
def test_an_input_that_would_change_starts_no_run(client, name, hint, value):
    @hf.workflow
    def take(run, given: hint): ...

    for begin in (take.run, take.start):
        with pytest.raises(hf.NotStorable, match="the input given of take cannot be recorded"):
            begin(value, id=name)
    assert client.info(name) is None


def test_a_workflow_whose_result_would_change_stops_and_undoes_nothing(client, name):
    effects = []

    def deployed(hint):
        @hf.workflow
        def refund(run) -> hint:
            run.step(effects.append, "refunded", undo=lambda _: effects.append("undone"))
            return Refunded(order="7")

        return refund

    with pytest.raises(hf.RunFailed, match="is a Refunded, and would come back as a Paid"):
        deployed(Paid | Refunded).run(id=name)
    assert deployed(Refunded).run(id=name, reopen=True) == Refunded(order="7")
    assert effects == ["refunded"]


def test_a_date_of_swift_is_not_misread_in_silence():
    class Invoice(BaseModel):
        due_dates: list[datetime.datetime] = Field(alias="dueDates")

    with pytest.raises(Mismatch):
        from_json(datetime.datetime, 820_454_400, "the time")
    from_json(Invoice, {"dueDates": ["2027-01-01T00:00:00Z"]}, "the invoice")
    with pytest.raises(Mismatch, match="ISO 8601"):
        from_json(Invoice, {"dueDates": [820_454_400]}, "the invoice")

    class Stamp(BaseModel):
        at: Annotated[datetime.datetime, PlainSerializer(datetime.datetime.timestamp, when_used="json")]

    assert from_json(Stamp, {"at": 820_454_400}, "the stamp").at.year == 1996
