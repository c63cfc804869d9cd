"""One shop with the same tools in each library. No tool declares a name."""

import asyncio
import functools
import inspect

import django
import psycopg
import sqlalchemy as sa
from django.conf import settings
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import create_async_engine

import holdfast_agents as hf
from holdfast_agents import postgres

TABLES = """
CREATE TABLE orders (id int PRIMARY KEY, cents int NOT NULL CHECK (cents >= 0), note text NOT NULL DEFAULT '');
CREATE TABLE refunds (id serial PRIMARY KEY, order_id int NOT NULL REFERENCES orders, cents int NOT NULL);
"""
ORMS = ["sqlalchemy", "sqlalchemy_async", "django"]
KINDS = [*ORMS, "psycopg", "psycopg_async"]


class Base(orm.DeclarativeBase):
    pass


class Order(Base):
    __tablename__ = "orders"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    cents: orm.Mapped[int]
    note: orm.Mapped[str] = orm.mapped_column(default="")


class Refund(Base):
    __tablename__ = "refunds"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    order_id: orm.Mapped[int]
    cents: orm.Mapped[int]


class WithSQLAlchemy:
    def get(session, id: int) -> int:
        return session.get_one(Order, id).cents

    def list_all(session) -> list[list[int]]:
        return [[order.id, order.cents] for order in session.scalars(sa.select(Order).order_by(Order.id))]

    def refunded(session, id: int) -> int:
        return sum(refund.cents for refund in session.scalars(sa.select(Refund).filter_by(order_id=id)))

    def put(session, id: int, cents: int) -> int:
        session.get_one(Order, id).cents = cents
        return cents

    def put_raw(session, id: int, cents: int) -> None:
        session.execute(sa.text("UPDATE orders SET cents = :cents WHERE id = :id"), {"id": id, "cents": cents})

    def refund(session, id: int, cents: int) -> None:
        session.add(Refund(order_id=id, cents=cents))

    def refund_rest(session, id: int) -> None:
        order = session.get_one(Order, id)
        if not session.scalar(sa.select(sa.func.count()).where(Refund.order_id == id)):
            session.add(Refund(order_id=id, cents=order.cents))

    def refund_raw(session, id: int) -> None:
        cents = session.scalar(sa.text("SELECT cents FROM orders WHERE id = :id"), {"id": id})
        session.add(Refund(order_id=3, cents=cents))


@functools.cache
def django_models():
    from django.db import models

    class Order(models.Model):
        id = models.IntegerField(primary_key=True)
        cents = models.IntegerField()
        note = models.TextField()

        class Meta:
            app_label, db_table = "shops", "orders"

    class Refund(models.Model):
        order = models.ForeignKey(Order, models.PROTECT)
        cents = models.IntegerField()

        class Meta:
            app_label, db_table = "shops", "refunds"

    return Order, Refund


def with_django(url):
    options = psycopg.conninfo.conninfo_to_dict(url)
    place = {"NAME": options["dbname"], "USER": options["user"], "HOST": options["host"], "PORT": options["port"]}
    if not settings.configured:
        settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql"}})
        django.setup()
    from django.db import connection

    connection.close()
    connection.settings_dict.update(place)
    Order, Refund = django_models()

    class WithDjango:
        def get(id: int) -> int:
            return Order.objects.get(id=id).cents

        def list_all() -> list[list[int]]:
            return [[order.id, order.cents] for order in Order.objects.order_by("id")]

        def refunded(id: int) -> int:
            return sum(refund.cents for refund in Refund.objects.filter(order_id=id))

        def put(id: int, cents: int) -> int:
            order = Order.objects.get(id=id)
            order.cents = cents
            order.save()
            return cents

        def put_raw(id: int, cents: int) -> None:
            Order.objects.filter(id=id).update(cents=cents)

        def refund(id: int, cents: int) -> None:
            Refund.objects.create(order_id=id, cents=cents)

        def refund_rest(id: int) -> None:
            order = Order.objects.get(id=id)
            if not order.refund_set.exists():
                order.refund_set.create(cents=order.cents)

        def refund_raw(id: int) -> None:
            Refund.objects.create(order_id=3, cents=Order.objects.values_list("cents", flat=True).get(id=id))

    return WithDjango


class WithPsycopg:
    def get(db, id: int) -> int:
        [(cents,)] = yield "SELECT cents FROM orders WHERE id = %s", [id]
        return cents

    def list_all(db) -> list[list[int]]:
        return [list(row) for row in (yield "SELECT id, cents FROM orders ORDER BY id", None)]

    def refunded(db, id: int) -> int:
        return sum(cents for (cents,) in (yield "SELECT cents FROM refunds WHERE order_id = %s", [id]))

    def put(db, id: int, cents: int) -> int:
        [(stored,)] = yield "UPDATE orders SET cents = %s WHERE id = %s RETURNING cents", [cents, id]
        return stored

    def put_raw(db, id: int, cents: int) -> None:
        yield "UPDATE orders SET cents = %s WHERE id = %s RETURNING id", [cents, id]

    def refund(db, id: int, cents: int) -> None:
        yield "INSERT INTO refunds (order_id, cents) VALUES (%s, %s) RETURNING id", [id, cents]


def adapted(function, kind):
    """The function in the form that this kind of connection needs."""

    def driving(db, **arguments):
        steps, rows = function(db, **arguments), None
        try:
            while True:
                rows = db.execute(*steps.send(rows)).fetchall()
        except StopIteration as stop:
            return stop.value

    async def driving_async(db, **arguments):
        steps, rows = function(db, **arguments), None
        try:
            while True:
                rows = await (await db.execute(*steps.send(rows))).fetchall()
        except StopIteration as stop:
            return stop.value

    async def in_greenlet(session, **arguments):
        return await session.run_sync(function, **arguments)

    outer = {"psycopg": driving, "psycopg_async": driving_async, "sqlalchemy_async": in_greenlet}.get(kind)
    return function if outer is None else functools.wraps(function)(outer)


async def connect_once(engine):
    """The tests use one engine from several event loops. SQLAlchemy guards its first connection with a lock of asyncio,
    which never wakes a waiter on another loop."""
    async with engine.connect():
        pass


class Shop:
    """Has the tools as attributes, and a connection for edits by hand."""

    def __init__(self, kind, url, by_hand, **choices):
        self.kind, self.url, self.by_hand, self.engine = kind, url, by_hand, None
        if kind == "django":
            functions, self.database = with_django(url), postgres.DjangoDatabase(**choices)
        elif kind.startswith("psycopg"):
            functions, self.database = WithPsycopg, postgres.Database(url, **choices)
        else:
            options = {"connect_args": psycopg.conninfo.conninfo_to_dict(url) | {"prepare_threshold": None}}
            if kind == "sqlalchemy":
                self.engine = sa.create_engine("postgresql+psycopg://", pool_size=40, **options)
            else:
                self.engine = create_async_engine("postgresql+psycopg://", poolclass=sa.NullPool, **options)
                asyncio.run(connect_once(self.engine))
            functions, self.database = WithSQLAlchemy, postgres.Database(self.engine, **choices)
        for name, function in vars(functions).items():
            if inspect.isfunction(function) and not name.startswith("_"):
                function.__doc__ = f"The tool {name}."
                declare = self.database.read if name in ("get", "list_all", "refunded") else self.database.write
                setattr(self, name, declare(adapted(function, kind)))

    def sql(self, text, *values):
        cursor = self.by_hand.execute(text, values or None)
        return cursor.fetchall() if cursor.description else None

    def cents(self, id=1):
        return self.sql("SELECT cents FROM orders WHERE id = %s", id)[0][0]

    def refunds(self):
        return self.sql("SELECT order_id, cents FROM refunds ORDER BY id")

    def edit(self, text, *values):
        """An edit by hand in the middle of a run. As a step it happens once."""
        hf.current_run().sync.step(lambda text, values: self.sql(text, *values), text, values, effect="pure")

    def close(self):
        if self.kind == "django":
            django.db.connection.close()
        elif self.kind == "sqlalchemy":
            self.engine.dispose()
        elif self.engine is not None:
            asyncio.run(self.engine.dispose())
        else:
            self.database.close()
