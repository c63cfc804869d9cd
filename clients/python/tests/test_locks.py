import asyncio
import ctypes
import os
import signal
import sys
import threading

import pytest
from support import PATIENCE, eventually, state

import holdfast_agents as hf


def test_threads_and_tasks_exclude_each_other(client, name):
    guard = hf.lock(name, wait=PATIENCE)
    tokens = []

    def count():
        for _ in range(5):
            with guard as lease:
                tokens.append(lease.token)
                lease.write((lease.read() or 0) + 1)

    async def count_async():
        async with guard as lease:
            assert hf.current_lease() is lease
            tokens.append(lease.token)
            await lease.awrite((await lease.aread() or 0) + 1)

    async def tasks():
        await asyncio.gather(*(count_async() for _ in range(5)))

    threads = [threading.Thread(target=count) for _ in range(3)]
    for thread in threads:
        thread.start()
    asyncio.run(tasks())
    for thread in threads:
        thread.join()
    assert client.read(name) == 20
    assert tokens == sorted(set(tokens))
    assert hf.current_lease() is None


def test_a_held_lock_is_busy_and_an_exception_releases_it(client, name):
    with pytest.raises(KeyError), hf.lock(name, f"{name}/b"):
        with pytest.raises(hf.LockBusy), hf.lock(name, wait=0):
            pass
        raise KeyError
    with hf.lock(name, wait=PATIENCE) as lease:
        assert lease.check() > 0
    with pytest.raises(hf.LeaseLost):
        lease.check()


def test_a_cancelled_wait_holds_nothing(client, name):
    async def wait():
        async with hf.lock(name, ttl=60, wait=None):
            raise AssertionError("the lock is held")

    with hf.lock(name), pytest.raises(asyncio.TimeoutError):
        asyncio.run(asyncio.wait_for(wait(), 0.1))
    with hf.lock(name, wait=PATIENCE) as lease:
        assert not lease.lost


@pytest.mark.parametrize("action", ["sleep", "fork"])
def test_the_lock_of_a_killed_process_is_free_before_its_lease_ends(launch, name, action):
    holder = launch(sys.executable, "holder.py", name, "60", action)
    token, *forks = map(int, holder.stdout.readline().split())
    holder.kill()
    try:
        with hf.lock(name, wait=35) as lease:
            assert lease.token > token
    finally:
        for pid in forks:
            os.kill(pid, signal.SIGKILL)


def test_a_paused_holder_loses_its_lease_and_its_write_is_refused(launch, client, name):
    holder = launch(sys.executable, "holder.py", name, "3", "pause")
    eventually(lambda: state(holder.pid) == "T")
    with hf.lock(name, wait=PATIENCE) as lease:
        lease.read()
    holder.send_signal(signal.SIGCONT)
    assert holder.communicate(timeout=PATIENCE)[0].split()[1:] == ["refused", "lost"]
    assert client.read(name) is None


def test_a_signal_handler_can_release_what_its_thread_waits_for(client, name):
    held = hf.lock(name)
    held.__enter__()
    before = signal.signal(signal.SIGUSR1, lambda *_: held.__exit__(None, None, None))
    main = threading.get_ident()

    def interrupt():
        eventually(lambda: client._child.connection().reader._leaders)
        signal.pthread_kill(main, signal.SIGUSR1)

    thread = threading.Thread(target=interrupt)
    thread.start()
    try:
        with hf.lock(name, wait=PATIENCE) as lease:
            assert not lease.lost
    finally:
        thread.join()
        signal.signal(signal.SIGUSR1, before)


def test_a_blocked_event_loop_holds_up_no_other_thread(client, name):
    async def block():
        async with hf.lock(name) as lease:
            thread = threading.Thread(target=lease.write, args=[1])
            thread.start()
            thread.join(PATIENCE)
            assert lease.read() == 1

    asyncio.run(block())


def test_a_closed_client_leaves_no_descriptor_open(cluster, name):
    async def use(client):
        async with hf.lock(name, client=client):
            pass

    client, before = cluster.client(), len(os.listdir("/proc/self/fd"))
    for _ in range(3):
        asyncio.run(use(client))
        client.close()
    assert len(os.listdir("/proc/self/fd")) <= before


# Another process must renew a real lease in time.
@pytest.mark.alone
def test_a_call_that_keeps_the_interpreter_lock_keeps_the_lease(client, name):
    with hf.lock(name, ttl=5) as lease:
        ctypes.PyDLL(None).sleep(6)
        assert lease.check() > 0


def test_the_end_of_the_child_cancels_the_block_and_the_client_goes_on(cluster, name):
    async def hold(client):
        async with hf.lock(name, client=client):
            os.kill(client._child.connection().pid, signal.SIGKILL)
            await asyncio.sleep(PATIENCE)
            raise AssertionError("the block went on")

    with cluster.client() as client:
        with pytest.raises(hf.Disconnected):
            asyncio.run(hold(client))
        assert client.read(name) is None


def test_a_fork_has_its_own_child_and_not_its_parents_lease(client, name):
    with hf.lock(name) as lease:
        if (pid := os.fork()) == 0:
            status = 1
            try:
                with hf.lock(f"{name}/own"), pytest.raises(hf.LockBusy), hf.lock(name, wait=0):
                    pass
                status = 0 if lease.lost else 2
            finally:
                os._exit(status)
        assert os.waitpid(pid, 0)[1] == 0
        assert lease.check() > 0


def test_a_map_keeps_its_order_and_refuses_an_earlier_token(client, name):
    entries = client.map(name)
    entries.write(put={f"a/{number:03}": str(number) for number in range(450)} | {"b": "ü"}, token=5)
    entries.write(add={"b": "other", "c": "new"}, delete=["a/000"], token=7)
    with pytest.raises(hf.StaleToken):
        entries.write(clear=True, token=5)
    assert entries.read(["b", "c", "a/000"]) == ["ü", "new", None]
    assert [int(value) for _, value in entries.range("a/")] == list(range(1, 450))
    assert [int(value) for _, value in entries.range("a/", before="a/300", reverse=True, limit=250)] == list(
        range(299, 49, -1)
    )
    entries.write(clear=True)
    assert entries.range() == []


def test_the_loss_of_the_nodes_cancels_the_block(name):
    async def hold(cluster):
        async with hf.lock(name, ttl=3):
            await asyncio.to_thread(cluster._command, "down")
            await asyncio.sleep(PATIENCE)
            raise AssertionError("the block went on")

    with hf.LocalCluster(nodes=1) as cluster, pytest.raises(hf.LeaseLost, match=name):
        asyncio.run(hold(cluster))
