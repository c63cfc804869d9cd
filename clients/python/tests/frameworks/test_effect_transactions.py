"""Caps on the rows of transaction steps, their undo, and switches in the agents of frameworks."""

import pytest
import sqlalchemy as sa
from framework_agents import BUILDERS
from shops import KINDS
from support import PATIENCE, until_asked, worker
from test_transaction_agents import FRAMEWORKS, call

import holdfast_agents as hf


@pytest.fixture
def shop(open_shop, controls):
    """Has the write `execute`, and orders whose refunds are deleted with them."""
    shop = open_shop("sqlalchemy", strict=True)

    @shop.database.write
    def execute(session, sql: str) -> None:
        """Executes SQL."""
        session.execute(sa.text(sql))

    shop.execute = execute
    shop.sql("CREATE TABLE items (order_id int REFERENCES orders ON DELETE CASCADE)")
    yield shop
    shop.sql("DROP TABLE items")


def add_items(shop, count):
    shop.sql("INSERT INTO items SELECT 1 FROM generate_series(1, %s)", count)


def test_an_approval_covers_no_more_rows_than_it_has_shown(controls, client, shop, name):
    def code(run):
        shop.execute("DELETE FROM orders WHERE id = 1")

    controls.cap(name, 2, agent=name, rows=True)
    add_items(shop, 2)
    question = until_asked(name, code)
    assert "would have 3: 2 deleted in public.items; 1 deleted in public.orders." in question.message
    assert (question.is_for_operator, controls.list(agent=name).effects) == (True, [])
    add_items(shop, 500)
    client.approve(question)
    question = until_asked(name, code)
    assert ("502 deleted in public.items" in question.message, shop.cents()) == (True, 100)
    client.approve(question)
    hf.run_sync(name, code, id=name)
    assert shop.sql("SELECT count(*) FROM items") == [(0,)]


@pytest.mark.parametrize("strict", [True, False])
@pytest.mark.parametrize("kind", KINDS)
def test_each_library_counts_only_the_rows_of_its_own_transaction(controls, client, open_shop, name, kind, strict):
    shop = open_shop(kind, strict=strict)

    async def code(run):
        for cents in (1, 2, 3):
            await run.step(shop.put, 1, cents)
        await run.step(shop.refund, 1, 5)

    controls.cap("puts", 1, agent=name, rows=True)
    controls.cap("refunds", 0, tool="refund", rows=True)
    assert "1 inserted in public.refunds" in until_asked(name, code).message
    assert (shop.cents(), shop.refunds()) == (3, [])


@pytest.mark.parametrize(
    ("sql", "words"),
    [
        ("TRUNCATE items", "truncates a table"),
        ("ALTER TABLE items DROP order_id", "changes the schema"),
        ("DO $$ BEGIN EXECUTE 'DROP TABLE items'; END $$", "changes the schema"),
        ("DELETE FROM far_items", "the foreign table far_items"),
    ],
)
def test_what_the_counters_miss_is_refused(controls, shop, postgres_server, name, sql, words):
    add_items(shop, 1)
    shop.sql(
        f"""CREATE EXTENSION postgres_fdw;
        CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '{postgres_server.directory}', dbname 'shop');
        CREATE USER MAPPING FOR postgres SERVER far OPTIONS (user 'postgres');
        CREATE FOREIGN TABLE far_items (order_id int) SERVER far OPTIONS (table_name 'items')"""
    )
    controls.cap(name, 100, agent=name, rows=True)
    try:
        with pytest.raises(hf.StepFailed, match=words):
            hf.run_sync(name, lambda run: shop.execute(sql))
    finally:
        shop.sql("DROP EXTENSION postgres_fdw CASCADE")
    assert shop.sql("SELECT order_id FROM items") == [(1,)]


def test_a_long_text_is_one_row(controls, shop, name):
    controls.cap(name, 1, agent=name, rows=True)
    long = "(SELECT string_agg(md5(n || ''), '') FROM generate_series(1, 9000) n)"
    hf.run_sync(name, lambda run: shop.execute(f"UPDATE orders SET note = {long} WHERE id = 1"))


def once(tool, **arguments):
    return lambda messages: call(tool, **arguments) if messages[-1].role == "user" else {"say": messages[-1].text}


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_a_model_reads_a_refusal_and_a_denial_of_rows(controls, client, shop, scripted, name, framework):
    scripted(once("execute", sql="UPDATE orders SET cents = 0"))
    ask = BUILDERS[framework]([shop.execute], None)
    controls.switch("refuse", tool="execute")
    assert "an operator has switched it off" in ask("Go.", f"{name}-1")
    controls.switch("allow", tool="execute")
    controls.cap(name, 2, tool="execute", rows=True)
    with pytest.raises(hf.RunWaiting) as waiting:
        ask("Go.", name)
    client.deny(*waiting.value.questions, "too many")
    assert "too many" in ask("Go.", name)
    assert shop.cents() == 100


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_the_writes_of_an_agent_are_undone_unless_their_reads_have_changed(controls, shop, scripted, name, framework):
    def change(session, id, cents):
        session.execute(sa.text("UPDATE orders SET cents = cents + :cents WHERE id = :id"), {"id": id, "cents": cents})

    @shop.database.write
    def take_back(session, id: int, cents: int) -> None:
        change(session, id, -cents)

    @shop.database.write(name=f"credit_{name[5:]}", undo=take_back)
    def credit(session, id: int, cents: int) -> str:
        """Credits an order."""
        change(session, id, cents)
        if cents > 10:
            raise hf.Refused("too much")
        return "credited"

    def answer(messages):
        id, cents = map(int, next(one.text for one in messages if one.role == "user").split())
        calls = [call("get", id=id), call(credit.name, id=id, cents=cents), {"say": "done"}]
        return calls[sum(one.role == "tool" for one in messages)]

    scripted(answer)
    ask = BUILDERS[framework]([shop.get, credit], None)
    for number, wish in enumerate(["1 5", "1 7", "2 5", "3 99"]):
        ask(wish, f"{name}-{number}")
    shop.sql("UPDATE orders SET cents = 50 WHERE id = 2")
    plan = controls.plan_undo(tool=credit.name)
    assert [(item.action, item.effect.result) for item in plan.items] == [("undo", "credited")] * 3
    with worker(credit):
        report = controls.undo(plan).result(PATIENCE)
    assert [(one["id"], one["reason"]) for one in report["skipped"]] == [
        (plan.items[0].effect.id, "its data has changed since")
    ]
    assert [shop.cents(id) for id in (1, 2, 3)] == [100, 50, 100]
