"""A caller learns that its run waits, however long the code takes to unwind."""

import asyncio

import pytest

import holdfast_agents as hf


def test_code_that_unwinds_for_longer_than_the_lease_has_not_lost_its_run(client, name):
    closed = []

    async def code(run):
        try:
            return await run.perform(hf.Step(str, "paid").options(approve=True, key="pay"))
        except hf.Suspended:
            await asyncio.sleep(6)
            closed.append(True)
            raise

    # Like the code of a framework, code with checkpoints does not stay in memory while its run waits.
    with pytest.raises(hf.RunWaiting) as waiting:
        asyncio.run(hf.run_async(name, code, id=name, checkpoints=True))
    assert closed == [True]
    client.approve(*waiting.value.questions)
    assert asyncio.run(hf.run_async(name, code, id=name, checkpoints=True)) == "paid"
