import contextlib
import ctypes
import os
import socket
import sqlite3
import subprocess
import urllib.request

import psycopg
import redis
from django.conf import settings
from django.core.mail import send_mail, send_mass_mail
from django.db import connection, transaction
from django.db.models import F
from django.http import HttpResponse
from django.shortcuts import get_object_or_404
from django.urls import path

from .models import Account, Code, Invoice, Payment

store = redis.Redis.from_url(settings.REDIS_URL)


@transaction.atomic
def sign_up(request):
    if settings.REPAIRED:
        connection.cursor().execute("SELECT pg_advisory_xact_lock(1)")
    Account.objects.get_or_create(address=request.POST["address"])
    return HttpResponse()


@transaction.atomic
def pay(request, number):
    invoices = Invoice.objects.select_for_update() if settings.REPAIRED else Invoice.objects
    invoice = invoices.get(number=number)
    if invoice.payment_set.exists():
        return HttpResponse(status=409)
    Payment.objects.create(invoice=invoice)
    return HttpResponse()


def add_cents(cents):
    account = Account.objects.get()
    account.cents = F("cents") + cents if settings.REPAIRED else account.cents + cents
    account.save(update_fields=["cents"])


def deposit(request, cents=10):
    add_cents(cents)
    return HttpResponse()


def visit(request):
    account = Account.objects.get()
    account.visits += 1
    # A later release of the shop also pays for each visit.
    account.cents += int(os.environ.get("SHOP_BONUS", "0"))
    account.save(update_fields=["visits", "cents"])
    return HttpResponse()


def withdraw(request, cents):
    covered = Account.objects.filter(cents__gte=cents)
    if not covered.exists():
        return HttpResponse(status=402)
    is_paid = (covered if settings.REPAIRED else Account.objects).update(cents=F("cents") - cents)
    return HttpResponse(status=200 if is_paid else 402)


@transaction.atomic
def claim(request, number):
    """A clerk may work on two invoices."""
    if settings.REPAIRED:
        connection.cursor().execute("SELECT pg_advisory_xact_lock(2)")
    if Invoice.objects.filter(clerk="ann").count() >= 2:
        return HttpResponse(status=409)
    return HttpResponse(status=200 if Invoice.objects.filter(number=number, clerk="").update(clerk="ann") else 404)


def log_in(request):
    if (code := Code.objects.first()) is None:
        return HttpResponse(status=403)
    is_used = code.delete()[0] > 0
    return HttpResponse(status=200 if is_used or not settings.REPAIRED else 403)


def withdraw_code(request):
    get_object_or_404(Code).delete()
    return HttpResponse()


def audit(request):
    """Its race is hidden among many statements."""
    account = Account.objects.get()
    for number in range(40):
        with transaction.atomic():
            Invoice.objects.filter(number=str(number)).update(clerk="auditor")
    account.visits += 1
    account.save(update_fields=["visits"])
    return HttpResponse()


def fail(request):
    Account.objects.update(visits=1)
    return HttpResponse(status=500)


def remind(request, way="one"):
    waiting = Account.objects.filter(is_reminded=False)
    if settings.REPAIRED or waiting.exists():
        is_claimed = waiting.update(is_reminded=True)
        if is_claimed or not settings.REPAIRED:
            message = ("Please pay", "", "shop@example.com", ["ann@example.com"])
            if way == "http":
                urllib.request.urlopen(f"http://127.0.0.1:{os.environ['SHOP_LISTENER']}/", b"paid", timeout=60).close()
            elif way == "mass":
                send_mass_mail([message])
            else:
                send_mail(*message)
    return HttpResponse()


def bill(request, number):
    if settings.REPAIRED:
        Invoice.objects.get_or_create(number=number)
    elif not Invoice.objects.filter(number=number).exists():
        Invoice.objects.create(number=number)
    return HttpResponse()


def reward(request):
    lock = store.lock("reward", timeout=60)
    if not lock.acquire(blocking=False):
        if not settings.REPAIRED:
            store.delete("reward")
        return HttpResponse(status=409)
    try:
        if settings.REPAIRED:
            store.incrby("points", 5)
        else:
            store.set("points", int(store.get("points")) + 5)
    finally:
        with contextlib.suppress(redis.exceptions.LockError):
            lock.release()
    return HttpResponse()


def report(request, way):
    """It reaches something outside of the shop's own database, and goes on if that fails."""
    port = int(os.environ.get("SHOP_LISTENER", "0"))
    with contextlib.suppress(OSError, psycopg.Error):
        if way == "http":
            urllib.request.urlopen(f"http://127.0.0.1:{port}/", b"paid", timeout=60).close()
        elif way == "c":
            library = ctypes.CDLL(None)
            descriptor = library.socket(socket.AF_INET, socket.SOCK_STREAM, 0)
            address = b"\x02\x00" + port.to_bytes(2, "big") + socket.inet_aton("127.0.0.1") + bytes(8)
            library.connect(descriptor, address, len(address))
            library.close(descriptor)
        elif way == "inherited":
            request.META["listener"].sendall(b"paid\n")
        elif way == "file":
            with socket.socket(socket.AF_UNIX) as local:
                local.connect(os.environ["SHOP_SOCKET"])
        elif way == "program":
            subprocess.run(["sh", "-c", "echo paid >> program.log"], check=True)
        elif way == "sqlite":
            with contextlib.closing(sqlite3.connect("ledger.db", isolation_level=None)) as ledger:
                ledger.execute("INSERT INTO ledger VALUES (1)")
        elif way == "driver":
            with psycopg.connect(os.environ["SHOP_DATABASE"]) as ledger:
                ledger.execute("INSERT INTO ledger VALUES (1)")
        elif way == "death" and os.getpid() != request.META["process"]:
            os._exit(1)
    Account.objects.update(cents=F("cents") + 1)
    store.incr("reports")
    return HttpResponse()


urlpatterns = [
    path("sign-up", sign_up),
    path("pay/<number>", pay),
    path("deposit", deposit),
    path("tip", deposit, {"cents": 1}, name="tip"),
    path("remind", remind),
    path("remind/<way>", remind, name="remind-in-a-way"),
    path("visit", visit),
    path("withdraw/<int:cents>", withdraw),
    path("claim/<number>", claim),
    path("log-in", log_in),
    path("withdraw-code", withdraw_code),
    path("audit", audit),
    path("fail", fail),
    path("bill/<number>", bill),
    path("reward", reward),
]
for way in ("nowhere", "http", "c", "inherited", "file", "program", "sqlite", "driver", "death"):
    urlpatterns.append(path(f"report/{way}", report, {"way": way}, name=f"report-{way}"))
