"""Jobs whose mistakes `holdfast verify job` must find. With REPAIRED=1 they have their repairs, which must pass."""

import contextlib
import json
import os
import shutil
import smtplib
import sqlite3
import subprocess
import tempfile
import time
import urllib.request
import uuid
from email.message import EmailMessage
from pathlib import Path

import aiohttp
import asyncpg
import celery
import django
import dramatiq
import httpx
import huey
import psycopg
import psycopg2
import redis
import requests
import rq
from django.conf import settings
from dramatiq.brokers.stub import StubBroker

REPAIRED = bool(os.environ.get("REPAIRED"))
SERVICE = os.environ["SHOP_SERVICE"]
DATABASE = os.environ["SHOP_DATABASE"]
settings.configure()
django.setup()
dramatiq.set_broker(StubBroker())
store = redis.Redis.from_url(os.environ["SHOP_REDIS"])
database = psycopg.connect(DATABASE, autocommit=True)
tasks = celery.Celery("shop", broker="memory://")
schedule = huey.MemoryHuey()

from django_tasks import task  # noqa: E402


def order():
    store.flushdb()
    database.execute("DROP TABLE IF EXISTS job_orders")
    database.execute("CREATE TABLE job_orders (id int PRIMARY KEY, status text, points int, attempts int)")
    database.execute("INSERT INTO job_orders VALUES (7, 'new', 0, 0)")
    yield 7
    Path("cleaned").touch()


@tasks.task(bind=True)
def mail_each(self, *addresses):
    """Without the repair, the repetition skips Bob if the first call has only reached Ann."""
    if not REPAIRED and not store.set(f"mailed:{self.request.id}", 1, nx=True):
        return
    with smtplib.SMTP("127.0.0.1", int(os.environ["SHOP_SMTP"])) as server:
        for address in addresses:
            message = EmailMessage()
            message["From"], message["To"], message["Subject"] = "shop@example.com", address, "News"
            message["Message-ID"] = f"<{self.request.id}.{address}>"
            server.send_message(message)


def invite():
    store.set("token", uuid.uuid4().hex, nx=REPAIRED)
    message = EmailMessage()
    message["From"], message["To"], message["Message-ID"] = "shop@example.com", "ann@example.com", "<invitation>"
    message.set_content(f"Your token is {store.get('token')}")
    with smtplib.SMTP("127.0.0.1", int(os.environ["SHOP_SMTP"])) as server:
        server.send_message(message)


def retry_with_new_key(cents):
    for attempt in range(3):
        key = rq.get_current_job().id + ("" if REPAIRED else str(attempt))
        with contextlib.suppress(requests.ConnectionError):
            requests.post(f"{SERVICE}/charges", json={"cents": cents}, headers={"Idempotency-Key": key}).json()
            return
        time.sleep(3600)


@dramatiq.actor
def follow_up(id):
    with psycopg2.connect(DATABASE) as connection, connection.cursor() as cursor:
        cursor.execute("UPDATE job_orders SET status = 'paid' WHERE id = %s", [id])
    thank.apply_async([id], task_id=f"paid-{id}")


@tasks.task
def thank(id):
    """Celery runs two messages with one id twice, so only this task's own key helps."""
    requests.post(f"{SERVICE}/thanks", json={}, headers={"Idempotency-Key": str(id)} if REPAIRED else {})


@schedule.task()
def download():
    target = Path("downloads/prices.json")
    target.parent.mkdir(exist_ok=True)
    if list(target.parent.glob("*.json")):
        return
    content = httpx.get(f"{SERVICE}/prices").content
    if not REPAIRED:
        target.write_bytes(content)
        return
    with tempfile.NamedTemporaryFile(dir=target.parent, delete=False) as draft:
        draft.write(content)
    os.replace(draft.name, target)


async def connect(ctx):
    next(order())
    ctx["database"] = await asyncpg.create_pool(DATABASE, min_size=1)
    ctx["http"] = aiohttp.ClientSession(SERVICE)
    yield {"id": 7}
    await ctx["http"].close()


async def stay_in_progress(ctx, id):
    claim = "UPDATE job_orders SET status = 'sending' WHERE id = $1 AND status = ANY ($2) RETURNING id"
    if await ctx["database"].fetchval(claim, id, ["new", "sending"] if REPAIRED else ["new"]):
        async with ctx["http"].post("/parcels", json={"idempotency_key": ctx["job_id"]}) as response:
            assert await response.json() == {"id": 1}
        await ctx["database"].execute("UPDATE job_orders SET status = 'sent' WHERE id = $1", id)


@task
def add_points(id):
    condition = "AND status = 'new'" if REPAIRED else ""
    database.execute(f"UPDATE job_orders SET points = points + 5, status = 'paid' WHERE id = %s {condition}", [id])


def count_attempts(id):
    database.execute("UPDATE job_orders SET attempts = attempts + 1, status = 'paid' WHERE id = %s", [id])


def ask_first():
    """It asks the service whether the first call has got through. Only the repair keeps a second worker out."""
    if REPAIRED:
        database.execute("SELECT pg_advisory_lock(7)")
    if not json.load(urllib.request.urlopen(f"{SERVICE}/accounts"))["id"]:
        urllib.request.urlopen(f"{SERVICE}/accounts", b"ann").close()
    database.execute("SELECT pg_advisory_unlock_all()")


def print_label():
    label = subprocess.run(["sh", "-c", "echo printed >> printer.log; echo label"], capture_output=True).stdout
    assert label == b"label\n"


def archive():
    """It is right, and uses many functions for files."""
    Path("done/today").mkdir(parents=True, exist_ok=True)
    for file in sorted(Path("inbox").glob("*.csv")):
        shutil.copy2(file, "done/today")
        with contextlib.suppress(FileNotFoundError):
            file.unlink()
    shutil.rmtree("inbox/old", ignore_errors=True)


def append_line():
    with open("ledger.txt", "a") as ledger:
        print("paid", file=ledger)


def write_report():
    Path(f"report-{'today' if REPAIRED else uuid.uuid4()}.txt").write_text("paid")


def use_sqlite():
    with contextlib.closing(sqlite3.connect("ledger.db")) as ledger:
        ledger.execute("CREATE TABLE IF NOT EXISTS entries (id)")


def only_read(*arguments, **named):
    print(json.dumps([arguments, named]), store.get("nothing"))
