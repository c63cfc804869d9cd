"""A replay sees what the first execution saw, or learns that it cannot."""

import asyncio
import dataclasses
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import continued, until_asked

import holdfast_agents as hf
from holdfast_agents.replay import check_replay


@dataclasses.dataclass
class Guest:
    seat: int


@pytest.mark.parametrize("guest", [str, Guest, lambda seat: {"seat": seat}])
@pytest.mark.parametrize("branch", ["task", "nested", "thread"])
def test_ids_and_times_stay_with_their_branches(client, name, guest, branch):
    guests, seen = [guest(seat) for seat in range(4)], []

    async def code(run):
        async def ticket(guest):
            if branch == "nested":
                return repr(guest), await asyncio.gather(run.uuid(), run.now())
            return repr(guest), [await run.uuid(), await run.now()]

        seen.append(dict(await asyncio.gather(*map(ticket, guests))))
        await run.ask("go")

    def blocking(run):
        with ThreadPoolExecutor(4) as pool:
            seen.append(dict(pool.map(lambda guest: (repr(guest), run.uuid()), guests)))
        run.ask("go")

    until_asked(name, blocking if branch == "thread" else code)
    guests.reverse()
    continued(name, blocking if branch == "thread" else code)
    assert seen[0] == seen[1]


@pytest.fixture
def stored():
    return []


@pytest.fixture
def add_one(name, stored):
    def add_one(run):
        with hf.lock(name):
            run.step(lambda: None, name="earlier block")
        with hf.lock(name):
            balance = run.step(lambda: 0, name="load", effect="pure")
            run.ask("first")
            run.ask("second")
            run.step(stored.append, balance + 1)

    return add_one


def test_a_block_whose_first_step_waits_has_lost_nothing(client, name):
    def code(run):
        with hf.lock(name):
            return run.step(lambda: "paid", approve=True)

    until_asked(name, code)
    with hf.lock(name):
        pass
    assert continued(name, code) == "paid"


def test_a_replay_check_takes_no_lock(client, name, add_one):
    until_asked(name, add_one)
    with hf.lock(name):
        assert check_replay(hf.Workflow(add_one, name=name)) == []
