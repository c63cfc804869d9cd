import os

from redis import Redis
from rq import Queue, SimpleWorker

store = Redis.from_url(os.environ["REDIS_URL"])
queue = Queue(connection=store)


def start_parent():
    store.flushdb()
    queue.enqueue("os.getpid", job_id="parent")
    queue.pop_job_id()


def finish_parent():
    job = queue.fetch_job("parent")
    job.started_at = job.ended_at = job.enqueued_at
    SimpleWorker([queue], name="worker", connection=store).handle_job_success(job, queue, queue.started_job_registry)


def test_a_job_is_queued_when_its_parent_has_finished(search):
    search(
        lambda: queue.enqueue("os.getpid", job_id="child", depends_on="parent"),
        finish_parent,
        setup=start_parent,
        observe=queue.get_job_ids,
    )
