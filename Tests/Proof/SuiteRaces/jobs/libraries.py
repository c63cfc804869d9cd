"""For each library a task that enqueues another one, whose key depends on its attempt unless REPAIRED is set."""

import os
import urllib.request

import dramatiq
import huey
import redis
import rq
from celery import Celery
from django.conf import settings
from dramatiq.brokers.stub import StubBroker
from dramatiq.middleware import CurrentMessage

REPAIRED = bool(os.environ.get("REPAIRED"))
settings.configure(TASKS={"default": {"BACKEND": "django_tasks.backends.dummy.DummyBackend"}})
dramatiq.set_broker(StubBroker())
dramatiq.get_broker().add_middleware(CurrentMessage())
application = Celery("shop", broker="memory://")
schedule = huey.SqliteHuey(filename="huey.db")
queue = rq.Queue(connection=redis.Redis.from_url(os.environ["SHOP_REDIS"]))

from django_tasks import task  # noqa: E402


def pay(order, attempt):
    headers = {"Idempotency-Key": f"{order}-{REPAIRED or attempt}"}
    urllib.request.urlopen(urllib.request.Request(f"{os.environ['SHOP_SERVICE']}/pay", b"", headers)).close()


@application.task(bind=True, autoretry_for=[OSError])
def celery_pays(self, order):
    pay(order, self.request.retries)


@application.task
def celery_order():
    return 7


@application.task
def with_celery():
    (celery_order.s() | celery_pays.s()).delay()


@dramatiq.actor
def dramatiq_pays(order):
    pay(order, CurrentMessage.get_current_message().options.get("retries", 0))


@dramatiq.actor
def with_dramatiq():
    dramatiq_pays.send(7)


@schedule.task(retries=2, retry_delay=10, context=True)
def huey_pays(order, task):
    pay(order, task.retries)


@schedule.task()
def with_huey():
    huey_pays(7)


@task(takes_context=True)
def django_pays(context, order):
    pay(order, context.attempt)


@task
def with_django():
    django_pays.enqueue(7)


def rq_pays(order):
    pay(order, rq.get_current_job().retries_left)


def with_rq():
    queue.enqueue(rq_pays, 7, retry=rq.Retry(3))


@application.task
def send_elsewhere():
    application.send_task("billing.charge", [7])
