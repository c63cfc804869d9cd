"""Every strict read counts: for writes, for other effects and for approvals, in branches, scopes and children."""

import asyncio
import contextlib
import itertools
import time

import psycopg
import pytest
from shops import KINDS
from support import worker

import holdfast_agents as hf
from holdfast_agents import postgres
from holdfast_agents.testing import crash_at

RAISE = "UPDATE orders SET cents = cents + 1 WHERE id = %s"


@pytest.fixture
def shop(open_shop):
    return open_shop("psycopg", strict=True)


@pytest.fixture
def mail():
    @hf.tool
    def mail(text: str) -> None:
        mail.sent.append(text)

    mail.sent = []
    return mail


def question_of(name, code):
    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync(name, code, id=name)
    return waiting.value.questions[0]


@pytest.mark.parametrize("kind", KINDS)
def test_a_read_of_other_data_stops_a_write_and_a_mail_until_it_is_repeated(open_shop, mail, kind):
    shop = open_shop(kind, strict=True)

    def code(run):
        run.step(shop.refunded, 1)
        shop.edit("INSERT INTO refunds (order_id, cents) VALUES (1, 5)")
        for step in (hf.Step(shop.put, 2, 0), hf.Step(mail, "stale")):
            with pytest.raises(hf.Conflict) as conflict:
                run.perform(step)
            assert (conflict.value.names, conflict.value.readers) == (["refunded(id=1)"], ["refunded"])
        run.step(shop.refunded, 1)
        shop.edit("INSERT INTO refunds (order_id, cents) VALUES (2, 5)")
        run.step(shop.refund, 1, 1)
        run.step(shop.put, 3, 0)
        mail("fresh")

    hf.run_sync("clerk", code)
    assert (shop.cents(2), shop.cents(3), mail.sent) == (100, 0, ["fresh"])


def test_a_stale_decision_does_not_reach_the_function_also_after_a_crash(shop, client, name):
    calls = []
    write = shop.database.write(name="write")(lambda db: calls.append(1))

    def code(run):
        shop.get(1)
        write()

    with crash_at("write", "before"):
        hf.run_sync(name, code, id=name)
    shop.sql(RAISE, 1)
    with pytest.raises(hf.Conflict):
        hf.run_sync(name, code, id=name)
    assert calls == [] and client.questions(name) == []


def test_an_error_is_a_read_too(shop):
    def code(run):
        with pytest.raises(hf.StepFailed):
            shop.get(9)
        with pytest.raises(hf.StepFailed):
            shop.refunded("abc")
        shop.put(1, 1)
        shop.edit("INSERT INTO orders VALUES (9, 0)")
        shop.put(1, 2)

    with pytest.raises(hf.Conflict, match=r"get\(id=9\)"):
        hf.run_sync("absent", code)
    assert shop.cents() == 1


@pytest.mark.parametrize("is_transaction", [True, False])
def test_reads_are_checked_before_a_person_is_asked_and_afterwards(shop, mail, name, is_transaction):
    step = (hf.Step(shop.refund, 2, 5) if is_transaction else hf.Step(mail, "paid")).options(approve=True)

    def code(run):
        shop.get(1)
        shop.edit(RAISE, 1)
        with pytest.raises(hf.Conflict):
            run.perform(step)
        shop.get(1)
        run.perform(step)

    question = question_of(name, code)
    shop.sql(RAISE, 1)
    hf.default_client().approve(question)
    with pytest.raises(hf.Conflict):
        hf.run_sync(name, code, id=name)
    assert shop.refunds() == mail.sent == []


def test_an_undo_and_an_effect_that_has_begun_are_completed(shop, name):
    done = []
    pay = hf.tool(name="pay", effect="idempotent")(lambda: done.append("paid"))
    pay_back = hf.tool(name="pay_back", effect="idempotent")(lambda: done.append("paid back"))

    def code(run):
        shop.get(1)
        run.step(pay, undo=pay_back)
        try:
            shop.put(2, 0)
        except hf.Conflict as conflict:
            raise hf.Refused("the order has changed") from conflict

    with crash_at("pay"):
        hf.run_sync(name, code, id=name)
    shop.sql(RAISE, 1)
    with pytest.raises(hf.Refused):
        hf.run_sync(name, code, id=name)
    assert done == ["paid", "paid", "paid back"]


def test_a_job_is_not_started_on_a_stale_read(shop):
    def code(run):
        shop.get(1)
        shop.edit(RAISE, 1)
        run.job("os.getpid")

    with pytest.raises(hf.Conflict):
        hf.run_sync("job", code)


def test_an_effect_waits_while_its_reads_cannot_be_repeated(shop, mail):
    calls = itertools.count()

    @shop.database.read
    def fragile(db) -> None:
        if next(calls) in (1, 2):
            db.execute("SELECT pg_terminate_backend(pg_backend_pid())")

    hf.run_sync("outage", lambda run: (fragile(), mail("once")))
    assert mail.sent == ["once"] and next(calls) == 4


def test_a_read_that_only_browses_keeps_the_rule_of_tables(shop, mail):
    @shop.database.read(strict=False)
    def total(db) -> int:
        return db.execute("SELECT count(*) FROM refunds").fetchone()[0]

    def code(run):
        total(), shop.get(1)
        shop.edit("INSERT INTO refunds (order_id, cents) VALUES (2, 5)")
        shop.put(1, 0), mail("sent")
        shop.refund(1, 1)

    with pytest.raises(hf.Conflict, match="total"):
        hf.run_sync("browse", code)
    assert (shop.cents(), mail.sent) == (0, ["sent"])


def test_the_reads_of_a_scope_end_with_it_and_outer_ones_count_inside(shop, mail, name):
    repeated = []

    @shop.database.read
    def look(db, id: int) -> int:
        repeated.append(id)
        return db.execute("SELECT cents FROM orders WHERE id = %s", [id]).fetchone()[0]

    def code(run):
        shop.refunded(1)
        for id in (1, 2, 3):
            with run.read_scope():
                shop.refund(1, look(id))
                shop.edit(RAISE, id)
        mail("all done")
        assert repeated == [1] * 4 + [2] * 4 + [3] * 4
        with pytest.raises(hf.Conflict, match="look"), run.read_scope():
            look(1), shop.edit(RAISE, 1), mail("stale inside")
        with pytest.raises(hf.Conflict, match="refunded"), run.read_scope():
            look(1), shop.edit("DELETE FROM refunds"), shop.put(1, 0)

    with crash_at("refund"):
        hf.run_sync(name, code, id=name)
    hf.run_sync(name, code, id=name)
    assert mail.sent == ["all done"]


def test_a_branch_rests_on_the_branches_that_had_ended_and_not_on_its_siblings(open_shop):
    shop = open_shop("psycopg_async", strict=True)

    async def policy():
        return await shop.refunded(3)

    async def handle(run, id):
        with run.read_scope():
            await shop.put(id, await shop.get(id) + 1)

    async def code(run):
        await asyncio.gather(policy())
        for _ in range(2):
            await asyncio.gather(handle(run, 1), handle(run, 2))
        await run.step(lambda: shop.sql("INSERT INTO refunds (order_id, cents) VALUES (3, 5)"), effect="pure")
        await asyncio.gather(handle(run, 1))

    with pytest.raises(hf.Conflict, match="refunded"):
        asyncio.run(hf.run_async("branches", code))
    assert (shop.cents(1), shop.cents(2)) == (102, 102)


def test_a_step_that_blocks_the_loop_of_an_async_database_is_refused(open_shop, mail):
    shop = open_shop("psycopg_async", strict=True)

    async def code(run):
        await shop.get(1)
        await run.step(mail, "awaited")
        mail("blocking")

    with pytest.raises(hf.StepFailed, match=r"await run.step\(mail"):
        asyncio.run(hf.run_async("blocked", code))
    assert mail.sent == ["awaited"]


def test_a_child_rests_on_its_parents_reads_and_brings_them_up_to_date(shop, mail, name):
    writer = hf.workflow(name=f"{name}-writer")(lambda run: shop.put(1, 5))
    mailer = hf.workflow(name=f"{name}-mailer")(lambda run: mail("hello"))

    def code(run):
        shop.get(1)
        run.child(writer), run.child(mailer)
        shop.edit(RAISE, 1)
        run.child(mailer)

    with worker(writer, mailer), pytest.raises(hf.Conflict):
        hf.run_sync("parent", code)
    assert mail.sent == ["hello"]


def test_the_reads_of_another_database_count(shop, postgresql, name):
    url = f"postgresql://postgres@/postgres?host={postgresql}&port=5432"
    rules = postgres.Database(url, strict=True)

    @rules.read
    def is_blocked(db) -> bool:
        return db.execute("SELECT count(*) > 0 FROM holdfast.keys WHERE key = %s", [name]).fetchone()[0]

    def block():
        with psycopg.connect(url) as db:
            postgres.guard(db, key=name)

    def code(run):
        is_blocked(), shop.put(1, shop.get(1) + 1)
        run.step(block, effect="pure")
        shop.put(1, 0)

    with crash_at("put", "before"):
        hf.run_sync(name, code, id=name)
    with contextlib.closing(rules), pytest.raises(hf.Conflict, match="is_blocked"):
        hf.run_sync(name, code, id=name)
    assert shop.cents() == 101


@pytest.mark.parametrize("clock", ["SQL", "Python"])
def test_a_read_that_never_repeats_is_named_with_its_field(shop, clock):
    def orders(db) -> list[dict]:
        found = db.execute("SELECT cents, now()::text FROM orders ORDER BY id")
        return [{"cents": cents, "seen": {"at": now if clock == "SQL" else time.time()}} for cents, now in found]

    whole, steady = shop.database.read(orders), shop.database.read(name="steady", compare=["cents"])(orders)
    with pytest.raises(hf.StepFailed, match=r'orders\(\) cannot be checked, because its field "seen.at"'):
        hf.run_sync("whole", lambda run: (whole(), shop.put(1, 0)))
    with pytest.raises(hf.Conflict):
        hf.run_sync("steady", lambda run: (steady(), shop.put(1, 5), shop.edit(RAISE, 2), shop.put(1, 0)))
    assert shop.cents() == 5
    pairs = shop.database.read(name="pairs", compare=["cents"])(lambda db: [[1, 2]])
    with pytest.raises(hf.StepFailed, match="have no fields"):
        hf.run_sync("pairs", lambda run: pairs())


@pytest.mark.parametrize("strict", [True, False])
def test_must_read(open_shop, strict):
    shop = open_shop("psycopg", strict=strict)
    after_any = shop.database.write(name="after_any", must_read=True)(lambda db: "done")
    after_get = shop.database.write(name="after_get", must_read=shop.get)(lambda db, id, cents: "done")

    def code(run):
        with pytest.raises(hf.Conflict, match="have not read"):
            run.step(after_any, approve=True)
        shop.get(1), shop.refunded(2)
        with pytest.raises(hf.Conflict, match="first with get") as conflict:
            after_get(2, 5)
        return conflict.value.cause, after_any(), after_get(1, 5)

    assert list(hf.run_sync("blind", code)) == ["unread", "done", "done"]


def test_arguments_that_the_journal_lacks_come_back_after_a_wait(shop, name):
    @shop.database.read
    def search(db, words: str) -> int:
        return db.execute("SELECT cents + length(%s) FROM orders WHERE id = 1", [words]).fetchone()[0]

    def code(run):
        search("long " * 5000), search(run.context["token"])
        return run.step(shop.put, 1, 7, approve=True)

    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync(name, code, id=name, secrets={"token": "a secret of some length"})
    hf.default_client().approve(*waiting.value.questions)
    assert hf.run_sync(name, code, id=name, secrets={"token": "a secret of some length"}) == 7
    observed = [entry["data"] for entry in hf.default_client().journal(name) if entry["kind"] == "observed"]
    tags = [read["reported"] for data in observed for read in data.get("reads", {}).values()]
    assert len(tags) == 2 and "a secret of" not in str(tags)


def test_a_read_that_nobody_can_repeat_stops_an_effect(shop, mail):
    once = shop.database.read(name="removed_by_a_deployment")(lambda db: 1)

    def code(run):
        once()
        shop.database._readers.clear()
        mail("unchecked")

    with pytest.raises(hf.Conflict, match="cannot tell"):
        hf.run_sync("lost", code)


def test_a_run_that_has_read_before_its_database_became_strict_goes_on(open_shop, name):
    def code(run):
        run.step(shop.put, 1, shop.get(1) + 1, approve=True)
        shop.edit(RAISE, 1)
        shop.put(1, 0)

    shop = open_shop("sqlalchemy")
    hf.default_client().approve(question_of(name, code))
    shop = open_shop("sqlalchemy", strict=True)
    with pytest.raises(hf.Conflict):
        hf.run_sync(name, code, id=name)
    assert shop.cents() == 102


@pytest.mark.parametrize("strict", [True, False])
def test_an_equal_row_excuses_no_payment_under_its_name(open_shop, name, strict):
    shop, paid = open_shop("psycopg", strict=strict), []
    invoice = shop.database.read(name="invoice", reads=name)(lambda db: "open")
    pay = hf.tool(name="pay", effect="idempotent", writes=name)(lambda: paid.append(1))

    def slow(run):
        invoice(), run.step(pay, approve=True)

    question = question_of(name, slow)
    hf.run_sync("quick", lambda run: (invoice(), pay()))
    hf.default_client().approve(question)
    with pytest.raises(hf.Conflict):
        hf.run_sync(name, slow, id=name)
    assert paid == [1]
