"""`--attach` takes a workflow that continues as new runs either from the archive or from the backup, as a whole."""

import pytest
from support import PATIENCE, until_waiting, worker

import holdfast_agents as hf


@hf.workflow
def account(run, cents: int = 0) -> int:
    event = run.next_event("deposit")
    run.reply(event, cents + event.data)
    return run.continue_as_new(cents + event.data) if event.data else cents


@pytest.mark.parametrize("has_ended", [False, True])
def test_a_chain_outlives_a_restore(pair, has_ended):
    pair.archive()
    with worker(account):
        handle = account.start()
        handle.request("deposit", 1)
        until_waiting(handle)
        backup = pair.store.back_up()
        for cents in [10, 10] + [0] * has_ended:
            handle.request("deposit", cents)
        handle.result(PATIENCE) if has_ended else until_waiting(handle)
    pair.move()
    pair.client.close()
    pair.store.restore(backup)
    pair.archive("--attach")
    if not has_ended:
        with worker(account):
            assert [handle.request("deposit", cents, timeout=PATIENCE) for cents in (100, 0)] == [101, 101]
            handle.result(PATIENCE)
        pair.move()
    assert handle.result(PATIENCE) == (21 if has_ended else 101)
