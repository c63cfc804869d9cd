"""Exception handlers as an application of RQ has them."""

import time
import traceback

from rq import Queue
from support import Ledger


def note(job, kind, error, trace):
    place = traceback.extract_tb(trace)[-1].name
    Ledger().add(f"noted {job.id} {job.func_name} {kind.__name__} in {place}, {job.retries_left} left")


def end_chain(job, *failure):
    return False


def go_on(job, *failure):
    return True


def save(job, kind, error, trace):
    job.meta["failures"] = job.meta.get("failures", 0) + 1
    job.save()


def hang_once(job, *failure):
    if Ledger().first_time("hangs"):
        time.sleep(600)


def enqueue_again(job, *failure):
    Queue(job.origin, connection=job.connection, serializer="json").enqueue_job(job)


def give_up(job, *failure):
    job.retries_left = 0


def broken(job, *failure):
    raise OSError("the tracker is down")
