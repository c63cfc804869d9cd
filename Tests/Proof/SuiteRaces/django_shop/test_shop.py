import os
import socket
from unittest import mock

import fakeredis
import pytest
import rq
from shop import tasks, views
from shop.models import Account, Code, Invoice, Payment
from shop.tasks import renew


@pytest.fixture(autouse=True)
def account(db):
    views.store.flushdb()
    Invoice.objects.create(number="7")
    return Account.objects.create(address="ann@example.com")


def test_request_sign_up(client):
    assert client.post("/sign-up", {"address": "<b>bob</b>@example.com"}).status_code == 200
    assert Account.objects.count() == 2


def test_request_pay(client, django_assert_num_queries):
    with django_assert_num_queries(5):
        assert client.post("/pay/7").status_code == 200
    assert client.post("/pay/7").status_code == 409


@pytest.mark.parametrize("path", ["/deposit", "/tip"])
def test_request_deposit(client, path):
    client.post(path)
    assert Account.objects.get().cents in (1, 10)


def test_request_remind(client, mailoutbox):
    client.get("/remind")
    assert len(mailoutbox) == 1


def test_request_bill(client):
    assert client.post("/bill/8").status_code == 200


def test_request_reward(client):
    views.store.set("points", 100)
    client.post("/reward")
    assert views.store.get("points") == b"105"


def test_task_of_celery():
    assert tasks.book.apply(["7"]).successful()
    assert Payment.objects.count() == 1


def test_task_of_rq():
    rq.Queue(connection=views.store, is_async=False).enqueue(tasks.close_account, "ann@example.com")
    assert not Account.objects.exists()


def test_task_of_a_scheduler():
    renew()
    assert Account.objects.get().cents == -10


def test_django_credits():
    tasks.credit.enqueue("ann@example.com")
    assert Account.objects.get().cents == 5


@pytest.mark.parametrize("way", ["mass", "http"])
def test_reminder(client, way):
    client.post(f"/remind/{way}")


def test_visit(client):
    client.post("/visit")


@pytest.mark.parametrize("cents", [10, 20, 100])
def test_limit_of_the_balance(client, cents):
    Account.objects.update(cents=100)
    assert client.post(f"/withdraw/{cents}").status_code == 200


def test_limit_of_claims(client):
    Invoice.objects.create(number="8")
    assert [client.post(f"/claim/{number}").status_code for number in (7, 8)] == [200, 200]
    Invoice.objects.create(number="9")
    assert client.post("/claim/9").status_code == 409


@pytest.mark.parametrize("path", ["/log-in", "/withdraw-code"])
def test_limit_of_a_code(client, path):
    Code.objects.create(text="123456")
    assert client.post(path).status_code == 200


def test_audit(client):
    client.post("/audit")


@pytest.fixture
def visited(account, client):
    client.post("/visit")


def test_unraced(visited, client):
    assert client.post("/fail").status_code == 500


def test_fake_redis(client):
    with mock.patch.object(views, "store", fakeredis.FakeRedis()) as store:
        client.post("/report/nowhere")
        assert store.get("reports") == b"1"


@pytest.mark.parametrize("way", ["http", "c", "file", "program", "sqlite", "driver"])
def test_outside(client, way):
    client.post(f"/report/{way}")
    assert views.store.get("reports") == b"1"


def test_outside_on_an_open_connection(client):
    with socket.create_connection(("127.0.0.1", int(os.environ["SHOP_LISTENER"]))) as listener:
        client.post("/report/inherited", listener=listener)


def test_outside_death(client):
    client.post("/report/death", process=os.getpid())
