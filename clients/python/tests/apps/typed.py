"""Only mypy reads this program. It must report the lines that are marked, and no others."""

from typing_extensions import assert_type

import holdfast_agents as hf


@hf.tool(effect="idempotent")
def charge(order: str, cents: int, note: str = "") -> str:
    return order * cents


async def count(order: str, more: int = 0) -> int:
    return len(order)


@hf.workflow
async def buy(run: hf.Run, order: str, cents: int = 5) -> int:
    assert_type(await run.step(charge, order, cents=cents), str)
    assert_type(await run.step(count, order), int)
    assert_type(await run.step(count, order, effect="pure", timeout=5), int)
    assert_type(await run.step(charge, order, cents, key="a"), str)
    assert_type(await run.perform(hf.Step(count, order=order).options(effect="pure")), int)
    steps: list[hf.Step] = [hf.Step(charge, order, 1), hf.Step(count, order)]
    await run.all(*steps)
    await run.step(count, order, returns=float)
    charge(order, "5")  # wrong
    await run.step(charge, order, "5")  # wrong
    await run.step(charge, order)  # wrong
    await run.step(charge, order, cent=5)  # wrong
    await run.step(count, 7, effect="pure")  # wrong
    await run.step(count, order, effect="purely")  # wrong
    hf.Step(charge, order, cents="5")  # wrong
    return await run.step(charge, order, 5)  # wrong


@hf.workflow(name="sale")
def sell(run: hf.SyncRun, order: str) -> str:
    assert_type(run.step(count, order, effect="pure"), int)
    run.step(charge, 7, 5)  # wrong
    return run.perform(hf.Step(charge, order, 5))


async def locks() -> None:
    with hf.lock("stock") as lease, hf.semaphore("tills", 2) as slot:
        assert_type(lease, hf.Lease)
        assert_type(slot, hf.Lease)
    async with hf.Election("clerk").lead() as leadership:
        assert_type(leadership.term, int)
    with hf.shared_lock("stock") as reader:
        reader.read()
        reader.write(9)  # wrong
        hf.default_client().map("stock").write(clear=True, token=reader.token)  # wrong


async def main() -> None:
    assert_type(buy.run("7", cents=9), int)
    assert_type(buy.run("7", id="order-7", reopen=True), int)
    assert_type(buy.run(order="7", id="order-7"), int)
    assert_type(await sell.run_async("7", id="order-7"), str)
    assert_type(sell.start("7", thread="ann"), hf.RunHandle[str])
    id: str = buy.start("7", labels={"order": "7"}, delay=5)
    assert_type(buy.handle(id).result(), int)
    assert_type(await buy.handle(id).aio.result(), int)
    assert_type(await (await buy.start_async("7", id=id)).result(timeout=5), int)
    assert_type(buy.handle(id).status(), hf.RunStatus)
    await buy.start_async(7)  # wrong
    buy.start("7", delay="soon")  # wrong
    workflows: list[hf.Workflow] = [buy, sell]
    hf.serve(*workflows)
    buy.run(7)  # wrong
    buy.run("7", "9", id="order-7")  # wrong
    await buy.run_async("7", cents="9")  # wrong
    sell.start(7, id="order-7")  # wrong
