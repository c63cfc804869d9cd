"""What only Python's readers, semaphores and elections have. Tests/Conformance has the cases of both languages."""

import asyncio
import contextlib
import os
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
from support import PATIENCE, eventually, expire_on_nodes, state

import holdfast_agents as hf
from holdfast_agents import replay


def is_busy(block):
    try:
        with block:
            return False
    except hf.LockBusy:
        return True


def test_a_reader_has_nothing_to_write_with(client, name):
    with hf.shared_lock(name) as reader:
        assert not {"write", "awrite", "token"} & set(dir(reader))
        assert hf.current_lease() is None
    with hf.lock(name) as writer, hf.shared_lock(f"{name}/other"):
        assert hf.current_lease() is writer


def test_threads_that_share_one_semaphore_each_have_their_own_slot(client, name):
    tills, together = hf.semaphore(name, 3, wait=PATIENCE), threading.Barrier(3, timeout=PATIENCE)

    def serve(_):
        with tills as lease:
            together.wait()
            lease.write((lease.read() or 0) + 1)

    with ThreadPoolExecutor(9) as threads:
        list(threads.map(serve, range(9)))
    assert [client.read(f"{name}#{slot}") for slot in range(3)] == [3, 3, 3]


def test_a_task_re_enters_the_lock_of_its_parent_only_while_that_holds_it(client, name):
    async def token(start):
        await start.wait()
        async with hf.lock(name, reentrant=True) as lease:
            return lease.token

    async def main():
        now, later = asyncio.Event(), asyncio.Event()
        async with hf.lock(name) as lease:
            inside, outliving = asyncio.create_task(token(now)), asyncio.create_task(token(later))
            now.set()
            assert await inside == lease.token
        later.set()
        assert await outliving > lease.token

    asyncio.run(main())


def test_a_re_entry_that_outlasts_its_lease_reports_the_loss(cluster, name):
    async def outlast(client, entered, released):
        async with hf.lock(name, reentrant=True, client=client):
            entered.set()
            await released.wait()

    async def main(client):
        entered, released = asyncio.Event(), asyncio.Event()
        async with hf.lock(name, client=client):
            task = asyncio.create_task(outlast(client, entered, released))
            await entered.wait()
        os.kill(client._child.connection().pid, signal.SIGKILL)
        released.set()
        await task

    with cluster.client() as client, pytest.raises(hf.LeaseLost):
        asyncio.run(main(client))


def test_a_lost_lease_cannot_be_re_entered(client, name):
    entered = []
    with pytest.raises(hf.LeaseLost, match="as long as was allowed"), hf.lock(name, hold_at_most=0.01) as lease:
        eventually(lambda: lease.lost)
        with hf.lock(name, reentrant=True):
            entered.append(True)
    assert not entered


def test_another_thread_and_another_client_do_not_re_enter(cluster, name):
    with hf.lock(name), cluster.client() as other, ThreadPoolExecutor() as threads:
        assert is_busy(hf.lock(name, wait=0, reentrant=True, client=other))
        assert threads.submit(is_busy, hf.lock(name, wait=0, reentrant=True)).result()


def test_a_block_at_its_time_limit_keeps_others_out_while_it_ends(client, name):
    with pytest.raises(hf.LeaseLost), hf.lock(name, ttl=60, hold_at_most=timedelta(milliseconds=10)) as lease:
        eventually(lambda: lease.lost)
        assert is_busy(hf.lock(name, wait=0.2))
    assert not is_busy(hf.lock(name, wait=30))


def test_a_block_that_hangs_beyond_its_time_limit_loses_the_lock_with_its_lease(client, name):
    with pytest.raises(hf.LeaseLost), hf.lock(name, ttl=1, hold_at_most=0.01) as hanging:
        with hf.lock(name, wait=PATIENCE) as lease:
            lease.read()
        with pytest.raises(hf.StaleToken):
            hanging.write(1)


def test_a_paused_leader_is_replaced_and_its_write_is_refused(launch, client, name):
    former = launch(sys.executable, "leader.py", name)
    eventually(lambda: state(former.pid) == "T")
    election = hf.Election(name)
    with election.lead("successor", wait=PATIENCE) as leadership:
        leadership.read()
        former.send_signal(signal.SIGCONT)
        assert former.communicate(timeout=PATIENCE)[0].split() == ["refused", "lost"]
        assert election.leader() == hf.Leader("successor", leadership.term)


def test_a_leader_without_a_name_has_that_of_its_client_and_can_campaign_again(cluster, name):
    async def lead(client):
        campaign = hf.Election(name, client=client).lead()
        with contextlib.suppress(hf.LeaseLost):
            async with campaign as first:
                os.kill(client._child.connection().pid, signal.SIGKILL)
                await asyncio.Event().wait()
        expire_on_nodes(cluster.directory, f"holdfast:lock:{name}")
        async with campaign as second:
            assert second.term > first.term
            assert await hf.Election(name).aleader() == hf.Leader(second.candidate, second.term)

    with cluster.client() as client:
        asyncio.run(lead(client))


def test_the_code_of_a_workflow_cannot_observe_an_election_but_its_step_can(client, name):
    election = hf.Election(name)
    for number, look in enumerate((election.leader, lambda: next(election.changes()))):
        with pytest.raises(hf.Invalid, match="cannot take part in an election or observe it.*inside a step"):
            hf.run_sync(name, lambda run, look=look: look(), id=f"{name}-{number}")
    with election.lead("ann"):
        assert hf.run_sync(name, lambda run: run.step(lambda: election.leader().candidate, name="look")) == "ann"


def test_a_step_that_needs_the_lock_which_its_code_reads_under_fails_at_once(client, name):
    def code(run):
        with hf.shared_lock(name):
            run.step(lambda: None, name="write", lock=name)

    with pytest.raises(hf.Error, match="which the code around it holds"):
        hf.run_sync(name, code)


def test_a_replay_check_takes_no_lock_and_finds_a_kind_that_the_code_cannot_hold(client, name):
    def code_with(block):
        @hf.workflow(name=name)
        def code(run):
            with block:
                run.ask("go on")

        return code

    with pytest.raises(hf.RunWaiting):
        code_with(hf.shared_lock(name)).run(id=name)
    with hf.lock(name):
        assert replay.check_replay(code_with(hf.shared_lock(name, wait=0))) == []
    assert "cannot hold a slot" in str(replay.check_replay(code_with(hf.semaphore(name, 2))))
