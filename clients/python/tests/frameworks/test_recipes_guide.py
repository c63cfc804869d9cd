"""The recipes of docs/python/from-dbos-or-temporal.md, with mocks in place of the reader's own services."""

import re
import threading
from pathlib import Path
from unittest.mock import Mock, call

import psycopg
import pytest
from support import PATIENCE, eventually, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents import postgres
from holdfast_agents.testing import crash_at
from holdfast_agents.testing.plugin import holdfast  # noqa: F401

GUIDE = Path(__file__).parents[4] / "docs/python/from-dbos-or-temporal.md"


def recipe(heading, **services):
    """Execute the shared imports and the code below a heading, and return the names that they define."""
    names = {"__name__": "recipes", **services}
    for section in ("Recipes", heading):
        exec(
            re.search(rf"^#+ {section}\n.*?```python\n(.*?)```", GUIDE.read_text(), re.DOTALL | re.MULTILINE)[1], names
        )
    return names


def test_fan_out_asks_all_suppliers_at_once(cluster):
    # There are more suppliers than the default width, and none answers before all have been asked.
    suppliers = [str(number) for number in range(3, 15)]
    all_asked = threading.Barrier(len(suppliers), timeout=PATIENCE)

    def price(supplier, item):
        all_asked.wait()
        return int(supplier)

    assert recipe("Fan-out", catalog=Mock(price=price))["cheapest"].run("lamp", suppliers) == 3


def test_fan_out_to_children(cluster):
    prices = {("a", "lamp"): 30, ("b", "lamp"): 20, ("a", "desk"): 100, ("b", "desk"): 150}
    catalog = Mock(price=Mock(side_effect=lambda *offer: prices[offer]))
    names = recipe("Fan-out", catalog=catalog)
    with worker(names["cheapest"], names["total"]):
        assert names["total"].start(["lamp", "desk"], ["a", "b"]).result(PATIENCE) == 120
    assert sorted(asked.args for asked in catalog.price.call_args_list) == sorted(prices)


def test_debounce_indexes_the_last_edit_and_loses_no_late_one(holdfast):  # noqa: F811
    indexed = []

    def put(document, text):
        indexed.append((document, text))
        if text == "third":
            # A thread has no context of the step, so this edit comes from outside, while the step is under way.
            editor = threading.Thread(target=names["on_edit"], args=(document, "late"))
            editor.start()
            editor.join()

    def wait_for_timer(handle, number):
        # Each edit ends one wait, and the next wait begins the ten minutes.
        eventually(lambda: sum(entry["kind"] == "ended" for entry in holdfast.client.journal(handle)) >= number)
        until_waiting(handle)

    names = recipe("Debounce", search=Mock(put=put))
    with worker(names["reindex"]):
        # Together the pauses exceed the ten minutes, so each edit must have begun them again.
        runs = set()
        for number, text in enumerate(["first", "second", "third"], start=1):
            handle = names["on_edit"]("7", text)
            runs.add(handle.id)
            wait_for_timer(handle, number)
            holdfast.advance(350)
        assert len(runs) == 1 and indexed == []
        with holdfast.skip_time():
            eventually(lambda: holdfast.client.count(name="reindex", status="completed") == 2)
    assert indexed == [("7", "third"), ("7", "late")]


def test_polling_ends_with_the_answer_or_after_an_hour(holdfast):  # noqa: F811
    exports = Mock()
    wait_for_export = recipe("Polling", exports=exports)["wait_for_export"]
    with holdfast.skip_time():
        exports.link = Mock(side_effect=[None, ConnectionError(), None, None, "/exports/7.csv"])
        assert wait_for_export.run("7") == "/exports/7.csv"
        exports.link = Mock(return_value=None)
        assert wait_for_export.run("8") is None
    assert 5 < exports.link.call_count <= 3600 / 300 + 2


@pytest.fixture
def saga():
    agency = Mock()
    agency.book.side_effect = lambda kind, trip, idempotency_key: f"{kind} to {trip}"
    return recipe("Sagas and compensation", agency=agency, bank=Mock())


def test_a_saga_repeats_an_interrupted_charge_with_its_idempotency_key(cluster, saga, name):
    saga["bank"].charge.return_value = "receipt"
    with crash_at("charge"):
        saga["book_trip"].run("Oslo", 900, id=name)
    assert saga["book_trip"].run("Oslo", 900, id=name) == "receipt"
    first, second = saga["bank"].charge.call_args_list
    assert first == second
    assert (saga["agency"].book.call_count, saga["agency"].cancel.call_count) == (2, 0)


def test_a_declined_card_undoes_the_bookings_in_reverse(cluster, saga):
    saga["bank"].charge.side_effect = saga["CardDeclined"]("no funds")
    with worker(saga["book_trip"]), pytest.raises(hf.RunFailed, match="no funds"):
        saga["book_trip"].start("Oslo", 900).result(PATIENCE)
    assert saga["bank"].charge.call_count == 1
    assert saga["agency"].cancel.call_args_list == [call("hotel to Oslo"), call("flight to Oslo")]


def test_a_silent_bank_undoes_nothing(holdfast, saga):  # noqa: F811
    saga["bank"].charge.side_effect = TimeoutError
    with holdfast.skip_time(), pytest.raises(hf.RunWaiting):
        saga["book_trip"].run("Oslo", 900)
    saga["agency"].cancel.assert_not_called()


def test_the_outbox_confirms_only_committed_orders(holdfast, postgres_server):  # noqa: F811
    with postgres_server.connect() as connection:
        connection.execute("CREATE DATABASE recipes")
    url = f"postgresql://postgres@/recipes?host={postgres_server.directory}&port=5432"
    with postgres_server.connect("recipes") as connection:
        postgres.install(connection)
        # The constraint fails at the commit, when `start` has returned.
        connection.execute("CREATE TABLE orders (id int, cents int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
    mail = Mock()
    shop = postgres.Database(url)

    def send_confirmation(order):
        mail.confirm(order)

    @hf.workflow
    def confirm(run, order):
        run.step(send_confirmation, order, effect="idempotent")

    def place_order(order, cents):
        with psycopg.connect(url) as connection:
            connection.execute("INSERT INTO orders (id, cents) VALUES (%s, %s)", [order, cents])
            return confirm.start(order, id=f"confirm-{order}", transaction=connection)

    place_order(1, 500)
    with pytest.raises(psycopg.errors.UniqueViolation):
        place_order(2, 500)
    last = place_order(3, 700)
    with worker(confirm, shop):
        last.result(PATIENCE)
        holdfast.client.handle("confirm-1").result(PATIENCE)
    shop.close()
    assert sorted(sent.args for sent in mail.confirm.call_args_list) == [(1,), (3,)]
    assert holdfast.client.info("confirm-2") is None
