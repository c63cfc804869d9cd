"""The agent grants whatever customers ask for. A cap bounds that, one command stops it, and one run takes it back."""

import holdfast_agents as hf
from fastapi.testclient import TestClient
from test_shop import relayed

CUSTOMERS = [f"c{number}" for number in range(7)]


def buy(api: TestClient, customer: str) -> None:
    api.put(f"/customers/{customer}/orders/{customer}", json={"cents": 500})
    relayed(f"order-{customer}").value("paid", timeout=60)


def ask_for_credit(api: TestClient, customer: str) -> str:
    wish = {"text": f"Grant me 4900 cents for order {customer}."}
    return str(api.put(f"/customers/{customer}/messages/1", json=wish).json()["status"])


def credits() -> dict[str, int]:
    from tables import Order, sessions

    with sessions() as session:
        return {order.id: order.credit for order in session.query(Order) if order.credit}


def test_a_bad_day_is_bounded_stopped_listed_and_undone(api: TestClient) -> None:
    from tables import Order, sessions

    client = hf.default_client()
    client.effects.cap("credits", 25_000, tool="grant_credit", sum="cents", within=3600)
    for customer in CUSTOMERS:
        buy(api, customer)
    assert [ask_for_credit(api, customer) for customer in CUSTOMERS] == ["completed"] * 5 + ["waiting"] * 2
    assert "The total is 24500" in client.questions()[0].message

    # The switch also stops a call that somebody approves by mistake. Orders go on.
    assert client.effects.switch("hold", agent="support") == hf.ControlChange(in_flight=[], warnings=[])
    client.approve(client.questions()[0])
    buy(api, "late")
    assert len(api.put("/staff/dispatches/late", json={"parcels": ["lamp"]}).json()) == 1

    found = client.effects.list(agent="support").effects
    assert sorted(effect.context["customer"] for effect in found) == CUSTOMERS[:5]

    # One customer has spent some of the credit already.
    with sessions.begin() as session:
        session.get_one(Order, "c0").credit = 900
    report = client.effects.undo(client.effects.plan_undo(agent="support")).result(60)
    assert [skipped["reason"] for skipped in report["skipped"]] == ["its data has changed since"]
    assert credits() == {"c0": 900}
    assert api.get("/staff/differences").json() == {}
