"""A stored result answers only the call that has made it, whichever of the two servers has lost something."""

import secrets

import psycopg
import pytest
from support import PATIENCE, eventually, until_asked, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents.postgres import _relay


@pytest.fixture
def shop(open_shop, pair, monkeypatch):
    monkeypatch.delenv("HOLDFAST_ARCHIVE")
    return open_shop("psycopg")


def restore(pair, backup):
    pair.client.close()
    pair.store.restore(backup)


@pytest.fixture
def account(shop, pair, name):
    """A run whose store has lost the request "monday", for which it has booked 500 cents."""

    @hf.workflow(name=name)
    def account(run):
        while True:
            event = run.next_event("refund", "put")
            run.reply(event, getattr(shop, event.name)(1, event.data))

    with worker(account):
        (handle := account.start()).request("refund", 1)
        until_waiting(handle)
        backup = pair.store.back_up()
        handle.request("refund", 500, key="monday")
    restore(pair, backup)
    with worker(account):
        yield handle


@pytest.mark.parametrize("days", [("monday", "tuesday"), ("tuesday", "monday")])
def test_a_new_request_and_a_repeated_one_each_take_effect_once(shop, account, days):
    for day in days:
        account.request("refund", {"monday": 500, "tuesday": 70}[day], key=day, timeout=PATIENCE)
    assert shop.refunds() == [(1, 1), (1, 500), (1, 70)]


def test_another_tool_may_take_the_position(account):
    assert account.request("put", 7, timeout=PATIENCE) == 7


def test_a_person_decides_about_an_equal_request_with_another_key(shop, pair, account):
    account.send("refund", 500)
    (question,) = eventually(lambda: pair.client.questions(account))
    assert "a similar transaction" in question.message and len(shop.refunds()) == 2
    pair.client.approve(question)
    eventually(lambda: shop.refunds() == [(1, 1), (1, 500), (1, 500)])


def test_a_run_of_another_store_does_not_get_the_result(shop, pair, name):
    hf.run_sync(name, lambda run: shop.put(1, 5), id=name)
    restore(pair, None)
    assert "empty holdfast.keys" in until_asked(name, lambda run: shop.put(1, 5)).message


def test_a_write_asks_if_the_database_has_lost_the_previous_one(shop, pair, name):
    def transfer(run):
        shop.put(1, 0)
        run.ask("cleared")
        shop.put(2, 200)

    pair.client.approve(until_asked(name, transfer))
    shop.sql("DELETE FROM holdfast.keys WHERE starts_with(key, %s)", name)
    question = until_asked(name, transfer)
    assert "lacks this run's previous write" in question.message and shop.cents(2) == 100
    pair.client.approve(question)
    hf.run_sync(name, transfer, id=name)
    assert shop.cents(2) == 200


def test_a_sent_row_is_kept_encrypted_for_a_restore_until_its_run_is_erased(shop, pair, name, monkeypatch):
    def rows():
        return shop.sql("SELECT k::text FROM holdfast.keys k WHERE strpos(k::text, %s) > 0", name)

    monkeypatch.setenv("HOLDFAST_ENCRYPTION_KEYS", secrets.token_hex(32))
    monkeypatch.setattr(_relay, "_REPORT_INTERVAL", 0)
    ship = hf.Workflow(lambda run, address: shop.refund(1, 5), name=name)
    with worker(ship, shop.database):
        eventually(lambda: pair.store.client.exists("rq:hf:outbox:reports"))
        backup = pair.store.back_up()
        with psycopg.connect(shop.url) as connection:
            connection.execute("INSERT INTO holdfast.outbox (operation, request) VALUES ('run.start', 'damaged')")
            handle = ship.start("Rose Lane", id=name, thread=name, transaction=connection)
        handle.result(PATIENCE)
        eventually(lambda: len(rows()) == 2)
    restore(pair, backup)
    with worker(ship, shop.database):
        handle.result(PATIENCE)
        assert shop.refunds() == [(1, 5)] and "Rose Lane" not in str(rows())
        pair.client.erase(thread=name)
        eventually(lambda: not rows())
