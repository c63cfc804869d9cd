"""A cap bounds the calls of all runs together."""

from decimal import Decimal

import pytest
from support import until_asked

import holdfast_agents as hf

HOUR = 3600


@pytest.fixture
def paid():
    return []


@pytest.fixture
def refund(name, paid):
    @hf.tool(name=name)
    def refund(cents=None, order="7"):
        if order == "unknown":
            raise TimeoutError
        if order == "closed":
            raise hf.Refused("the order is closed")
        paid.append(cents)

    return refund


def attempt(refund, *args, customer="ann", **kwargs):
    """Returns the question if the call must wait."""
    try:
        hf.run_sync("refunds", lambda run: refund(*args, **kwargs), context={"customer": customer})
    except hf.RunWaiting as waiting:
        return waiting.questions[0]
    return None


def total(controls):
    return controls.status().caps[0].total


def test_beyond_the_sum_a_person_sees_the_total_and_an_approved_call_counts(controls, client, name, refund, paid):
    def second(run):
        refund(4900)

    controls.cap(name, 5000, tool=name, sum="cents", within=HOUR)
    assert attempt(refund, 4900) is None
    question = until_asked(f"{name}-2", second)
    assert (question.reason, question.is_for_operator) == ("unknown", True)
    assert question.message.endswith("5000 of cents within 1 h. The total is 4900, and this call would add 4900.")
    assert attempt(refund, 100) is None
    client.approve(question)
    hf.run_sync(f"{name}-2", second, id=f"{name}-2")
    assert (paid, total(controls)) == ([4900, 100, 4900], 9900)


@pytest.mark.parametrize("each", ["context.customer", "order"])
def test_each_value_has_its_own_total(controls, name, refund, each):
    controls.cap(name, 1, tool=name, within=HOUR, each=each)
    asked = [attempt(refund, 1, order=who, customer=who) is not None for who in ("ann", "bob", "ann")]
    assert asked == [False, False, True]


@pytest.mark.parametrize("cents", [None, -1, "many", "-5", "1e3", True, [1]])
def test_an_amount_that_cannot_be_counted_fails_closed(controls, name, refund, paid, cents):
    controls.cap(name, 5000, tool=name, sum="cents", within=HOUR)
    assert "It cannot count this call" in attempt(refund, cents).message
    assert (paid, total(controls)) == ([], 0)


def test_fractions_add_up_exactly(controls, name, refund):
    controls.cap(name, 0.3, tool=name, sum="cents", within=HOUR)
    assert [attempt(refund, cents) is None for cents in (0.1, Decimal("0.2"), 0, 1e-9)] == [True, True, True, False]


def test_a_refused_call_gives_its_share_back_and_an_unknown_one_keeps_it(controls, name, refund):
    controls.cap(name, 100, tool=name, sum="cents", within=HOUR)
    with pytest.raises(hf.StepFailed, match="closed"):
        attempt(refund, 60, "closed")
    assert total(controls) == 0
    assert not attempt(refund, 70, "unknown").is_for_operator
    assert total(controls) == 70


def test_the_attempts_of_a_call_reserve_once(controls, name):
    def flaky(cents):
        if hf.call().attempt < 3:
            raise TimeoutError

    controls.cap(name, 10, tool=name, sum="cents", within=HOUR)
    retry = hf.Retry(first_pause=0.01)
    hf.run_sync(name, lambda run: run.step(flaky, 10, name=name, effect="idempotent", retry=retry))
    assert total(controls) == 10


def test_a_call_gets_all_its_shares_or_none(controls, name, refund):
    controls.cap("a", 10, tool=name, within=HOUR)
    controls.cap("b", 10, tool=name, sum="cents", within=HOUR)
    assert "The cap b" in attempt(refund, 11).message
    assert [cap.total for cap in controls.status().caps] == [0, 0]


def test_a_higher_bound_keeps_the_total_and_no_cap_is_the_default(controls, name, refund):
    controls.cap(name, 1, agent="refunds", tool=name, within=HOUR)
    assert attempt(refund, 1) is None
    controls.cap(name, 2, agent="refunds", tool=name, within=HOUR)
    assert [attempt(refund, 1) is None for _ in range(2)] == [True, False]
    assert [controls.uncap(name), controls.uncap(name), attempt(refund, 1)] == [True, False, None]


def test_a_cap_on_rows_asks_about_a_tool_that_is_no_transaction(controls, name, refund):
    controls.cap(name, 10, tool=name, rows=True)
    assert attempt(refund, 1).message.endswith("it is no transaction step.")


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({}, "needs its window"),
        ({"within": HOUR, "sum": "cents"}, "name the tool"),
        ({"within": HOUR, "rows": True}, "one transaction"),
        ({"within": HOUR, "most": -1}, "must be 0 to"),
        ({"within": HOUR, "tool": 7}, "tool must be a text"),
        ({"within": HOUR, "context": {"customer": 7}}, "object of texts"),
    ],
)
def test_a_wrong_cap_is_refused(controls, options, words):
    with pytest.raises(hf.Invalid, match=words):
        controls.cap("cap", **{"most": 1} | options)
