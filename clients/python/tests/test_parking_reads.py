"""A step that is made again after its run was parked is checked like any other."""

import asyncio
import sys

import pytest
from support import PATIENCE, eventually, until_waiting, worker
from test_conflicts import Account
from test_parking import Shop, in_step, until_parked

import holdfast_agents as hf


def resume_in_vain(handle):
    client = hf.default_client()
    client.reopen(handle.id)

    def kinds():
        return [entry["kind"] for entry in client.journal(handle.id)]

    eventually(lambda: kinds().count("parked") == 2 or "finished" in kinds())
    assert "finished" not in kinds()
    until_parked(handle)


@pytest.mark.parametrize(("is_changed", "end"), [(True, ("stale", 50)), (False, (None, 1))])
def test_a_child_rests_on_the_repeated_read(client, name, is_changed, end):
    account = Account(name)

    def write(run, cents):
        try:
            run.perform(account.write(cents))
        except hf.Conflict:
            return "stale"

    async def rest(shop, run):
        cents = await run.step(lambda: shop.ship() and account.cents, name="get", effect="pure", reads=name)
        await run.receive("go")
        return await run.child(child, cents + 1)

    shop, child = Shop(name, rest), hf.Workflow(write, name=f"{name}-child")
    with worker(shop.buy, child):
        until_parked(handle := shop.buy.start())
        shop.is_broken = False
        client.reopen(handle.id)
        until_waiting(handle)
        if is_changed:
            account.write_in_another_run(50)
        handle.send("go")
        assert (handle.result(PATIENCE), account.cents) == end


def test_a_failure_before_a_cleanup_names_the_way_out(client, name):
    async def rest(shop, run):
        try:
            return await in_step(shop, run)
        finally:
            await run.step(lambda: None, name="release")

    shop = Shop(name, rest)
    with worker(shop.buy):
        assert "cancel or fork" in until_parked(handle := shop.buy.start())
        shop.is_broken = False
        resume_in_vain(handle)
        handle.cancel()
        assert (handle.wait(PATIENCE).status, shop.books) == ("cancelled", ["paid", "paid back"])


@pytest.mark.skipif(sys.version_info < (3, 11), reason="needs asyncio.TaskGroup")
def test_a_child_that_a_bug_has_cancelled_does_not_undo_its_parent(client, name):
    child = Shop(f"{name}-child", lambda shop, run: run.receive("never"))

    async def rest(shop, run):
        async with asyncio.TaskGroup() as group:
            group.create_task(run.child(child.buy))
            await run.receive("go")
            shop.ship()

    shop = Shop(name, rest)
    with worker(shop.buy, child.buy):
        handle = shop.buy.start()
        eventually(lambda: child.books)
        handle.send("go")
        until_parked(handle)
        shop.is_broken = False
        client.reopen(handle.id)
        eventually(lambda: (info := handle.info()).status in ("waiting", "failed") or info.obstacle)
        assert shop.books == ["paid"]
        handle.cancel()
        handle.wait(PATIENCE)
