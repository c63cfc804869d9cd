"""The readers of a client outlive the run that first uses them, and must keep nothing of that run."""

import asyncio
import contextvars
import gc
import weakref

import pytest
from support import eventually

import holdfast_agents as hf

upload = contextvars.ContextVar("upload")


class Upload:
    pass


def is_freed(reference):
    gc.collect()
    return reference() is None


def test_an_event_loop_keeps_no_context_of_its_first_caller(cluster, name):
    async def caller():
        upload.set(Upload())
        # A reply that comes at once would not make the loop read.
        with pytest.raises(hf.LockBusy):
            async with hf.lock(name, wait=0.3):
                pass
        return weakref.ref(upload.get())

    async def main():
        reference = await asyncio.create_task(caller())
        await asyncio.to_thread(eventually, lambda: is_freed(reference), 0.5)

    with hf.lock(name):
        asyncio.run(main())


def test_a_client_keeps_no_run_whose_code_has_connected_it(cluster, name):
    executions = []

    def code(run):
        executions.append(weakref.ref(run._execution))
        other._child.connection()

    with hf.Client() as other:
        hf.run_sync(name, code)
        eventually(lambda: is_freed(executions[0]), 0.5)
