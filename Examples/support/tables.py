"""The shop's database. `python tables.py` creates its tables, and Holdfast's beside them."""

import os

from holdfast_agents import postgres
from sqlalchemy import create_engine
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column, sessionmaker

engine = create_engine(os.environ["SHOP_DATABASE"], pool_pre_ping=True)
sessions = sessionmaker(engine)
shop = postgres.Database(sessions)


class Table(DeclarativeBase):
    pass


class Order(Table):
    __tablename__ = "orders"
    id: Mapped[str] = mapped_column(primary_key=True)
    customer: Mapped[str]
    cents: Mapped[int]
    status: Mapped[str] = mapped_column(default="placed")
    credit: Mapped[int] = mapped_column(server_default="0")
    """The cents that the customer may spend on the next order, to make up for trouble with this one."""


class Entry(Table):
    """Money that the shop has got, or paid if `cents` is negative. The bank knows it by the same reference."""

    __tablename__ = "ledger"
    id: Mapped[int] = mapped_column(primary_key=True)
    reference: Mapped[str]
    cents: Mapped[int]


def create() -> None:
    with engine.begin() as connection:
        Table.metadata.create_all(connection)
        postgres.install(connection)


if __name__ == "__main__":
    create()
