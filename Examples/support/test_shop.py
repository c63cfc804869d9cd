"""Run these with `pytest`. They need PostgreSQL's programs, and no API key."""

import time

import bank
import holdfast_agents as hf
from agent import agent, support
from fastapi.testclient import TestClient
from holdfast_agents.pydantic_ai import run_sync
from holdfast_agents.replay import check_replay

ORDER = "/customers/ann/orders/17"


def relayed(id: str) -> hf.RunHandle[None]:
    """A run that a transaction starts exists a moment after the commit."""
    deadline = time.monotonic() + 60
    while hf.default_client().info(id) is None and time.monotonic() < deadline:
        time.sleep(0.05)
    return hf.default_client().handle(id)


def place_order(api: TestClient) -> hf.RunHandle[None]:
    assert api.put(ORDER, json={"cents": 500}).status_code == 202
    run = relayed("order-17")
    run.value("paid", timeout=60)
    return run


def test_a_repeated_order_is_paid_once_and_a_cancelled_one_is_paid_back(api: TestClient) -> None:
    place_order(api)
    run = place_order(api)
    assert api.put(ORDER, json={"cents": 1}).status_code == 409
    api.delete(ORDER)
    assert run.wait(60).status == "cancelled"
    assert bank.statement() == {"payment/17": 500, "cancellation/17": -500}
    assert api.get("/staff/differences").json() == {}


def test_the_agent_refunds_only_for_the_owner_and_after_an_approval(api: TestClient) -> None:
    place_order(api)
    assert len(api.put("/staff/dispatches/17", json={"parcels": ["lamp", "shade"]}).json()) == 2
    wish = {"text": "Refund order 17."}
    assert "no order 17" in run_sync(agent, wish["text"], id="mail", run_context={"customer": "cem"}).output
    assert "no order 17" in api.put("/customers/bob/messages/1", json=wish).json()["answer"]
    assert api.put("/customers/ann/messages/1", json=wish).json()["status"] == "waiting"
    assert check_replay(support) == []
    assert api.get(ORDER).json() == "shipped"

    hf.default_client().approve(*hf.default_client().questions())
    assert api.put("/customers/ann/messages/1", json=wish).json()["answer"] == "Order 17: refunded"
    relayed("payout-17").result(60)
    assert bank.statement() == {"payment/17": 500, "refund/17": -500}
    assert api.get("/staff/differences").json() == {}


def test_a_wallet_counts_each_deposit_once_although_it_continues_as_a_new_run(api: TestClient) -> None:
    balances = [api.put(f"/customers/ann/deposits/{id}", json={"cents": 10}).json()["cents"] for id in "abcdae"]
    assert balances == [10, 20, 30, 40, 10, 50]
    assert api.get("/staff/differences").json() == {}
