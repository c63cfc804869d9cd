"""A worker whose steps fork, or use Django."""

import multiprocessing
import os
import sys

from support import LEASE

import holdfast_agents as hf


def with_pool():
    context = multiprocessing.get_context("fork")
    with context.Pool(2) as pool:
        total = sum(pool.map(abs, range(-3, 0)))
    quick, slow = context.Process(target=os.getpid), context.Process(target=context.Event().wait, daemon=True)
    quick.start()
    slow.start()
    slow.terminate()
    quick.join(60)
    slow.join(60)
    return [total, quick.exitcode, slow.exitcode]


def connect():
    """Whether an earlier call has left its connection open, although CONN_MAX_AGE is 0."""
    from django.db import connection

    was_open = connection.connection is not None
    connection.ensure_connection()
    return was_open


async def connect_async():
    from asgiref.sync import sync_to_async

    return await sync_to_async(connect)()


STEPS = {"pool": with_pool, "connect": connect, "connect_async": connect_async}


@hf.workflow
async def awaiting(run, step: str):
    return await run.step(STEPS[step])


@hf.workflow
def blocking(run, step: str):
    return run.step(STEPS[step])


if __name__ == "__main__":
    if len(sys.argv) > 1:
        from django.conf import settings

        settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1]}})
    hf.serve(awaiting, blocking, lease=LEASE)
