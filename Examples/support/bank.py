"""A stand-in for a bank. It has a file of its own, so no restore of the shop's servers takes a transfer back."""

import os
import sqlite3
from contextlib import closing
from typing import Any


def transfer(reference: str, cents: int) -> None:
    """Collects money, or pays it if `cents` is negative. The reference is the idempotency key."""
    _execute("INSERT OR IGNORE INTO transfers VALUES (?, ?)", reference, cents)


def statement() -> dict[str, int]:
    return dict(_execute("SELECT reference, cents FROM transfers"))


def _execute(sql: str, *values: object) -> list[Any]:
    with closing(sqlite3.connect(os.environ["SHOP_BANK"], timeout=30, isolation_level=None)) as connection:
        connection.execute("CREATE TABLE IF NOT EXISTS transfers (reference text PRIMARY KEY, cents integer)")
        return connection.execute(sql, values).fetchall()
