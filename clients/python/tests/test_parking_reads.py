"""A step that is made again after its run was parked is checked like any other."""

import asyncio
import contextlib

import pytest
from support import PATIENCE, until_waiting, worker
from test_conflicts import Account
from test_parking import Shop, until_parked

import holdfast_agents as hf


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


@pytest.mark.parametrize("count", [1, 3])
def test_parallel_branches_share_the_turn_of_their_run(client, name, count):
    account = Account(name)

    async def line(run, cents):
        with contextlib.suppress(hf.Conflict):
            await run.perform(account.write(cents, turn=3600))

    async def rest(shop, run):
        await run.perform(account.read())
        await run.receive("go")
        await asyncio.gather(*(line(run, cents) for cents in range(count)))
        await run.perform(account.read())
        await run.perform(account.write(7))

    shop = Shop(name, rest)
    with worker(shop.buy):
        until_waiting(handle := shop.buy.start())
        account.write_in_another_run(50)
        handle.send("go")
        handle.result(PATIENCE)
    kinds = [entry["kind"] for entry in client.journal(handle.id)]
    assert (kinds.count("conflicted"), kinds.count("blocked"), account.cents) == (count, 0, 7)


def test_parallel_branches_share_the_turn_after_their_store_has_refused_them(client, name):
    revisions, begun, have_all_begun = [1], set(), asyncio.Event()

    @hf.tool(effect="pure", tags=True)
    async def read() -> None:
        hf.call().report_tag(name, str(revisions[-1]))

    @hf.tool(effect="idempotent", tags=True, timeout=3600, turn=3600)
    async def save(number: int) -> None:
        begun.add(number)
        if len(begun) == 3:
            have_all_begun.set()
        await have_all_begun.wait()
        if hf.call().tags(name) != [str(revisions[-1])]:
            raise hf.Conflict(names=[name])

    async def line(number):
        with pytest.raises(hf.Conflict):
            await save(number)

    async def rest(shop, run):
        await read()
        await run.step(revisions.append, 2, effect="idempotent")
        await asyncio.gather(*map(line, range(3)))

    shop = Shop(name, rest)
    with worker(shop.buy):
        (handle := shop.buy.start()).result(PATIENCE)
    assert [entry["kind"] for entry in client.journal(handle.id)].count("conflicted") == 3
