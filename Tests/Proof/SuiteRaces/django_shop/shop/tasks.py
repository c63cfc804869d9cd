import celery
import django_tasks
from django.conf import settings
from django.db import transaction
from django.db.models import F
from django.dispatch import Signal

from .models import Account, Invoice, Payment
from .views import store

queue = celery.Celery("shop", broker="memory://")
renewal = Signal()


@queue.task
def book(number):
    if settings.REPAIRED:
        with transaction.atomic():
            Payment.objects.get_or_create(invoice=Invoice.objects.select_for_update().get(number=number))
    elif store.sadd("booked", number):
        Payment.objects.create(invoice=Invoice.objects.get(number=number))


@django_tasks.task
def credit(address):
    Account.objects.filter(address=address).update(cents=F("cents") + 5)


def close_account(address):
    lock = store.lock(f"closing:{address}", timeout=60 if settings.REPAIRED else None)
    if lock.acquire(blocking=False):
        Account.objects.filter(address=address).delete()
        lock.release()


def renew():
    for account in Account.objects.filter(cents=0):
        is_claimed = Account.objects.filter(pk=account.pk, cents=0).update(cents=-10)
        if is_claimed or not settings.REPAIRED:
            renewal.send(None, account=account)
