"""Stands in for a bank's API. Its ledger is an SQLite file, of which Holdfast knows nothing."""

import os
import sqlite3
from contextlib import closing
from typing import Any

SCHEMA: str = "CREATE TABLE IF NOT EXISTS payments (receipt INTEGER PRIMARY KEY, key UNIQUE, invoice, payee, euros)"


def transfer(key: str, invoice: int, payee: str, euros: int) -> int:
    """Pays once for each idempotency key, and returns the number of the receipt."""
    _query("INSERT OR IGNORE INTO payments VALUES (NULL, ?, ?, ?, ?)", key, invoice, payee, euros)
    return int(_query("SELECT receipt FROM payments WHERE key = ?", key)[0]["receipt"])


def payments() -> list[dict[str, Any]]:
    return _query("SELECT receipt, invoice, payee, euros FROM payments ORDER BY receipt")


def _query(statement: str, *values: object) -> list[dict[str, Any]]:
    with closing(sqlite3.connect(os.environ["CHAT_LEDGER"], timeout=30, isolation_level=None)) as ledger:
        ledger.row_factory = sqlite3.Row
        ledger.execute(SCHEMA)
        return [dict(row) for row in ledger.execute(statement, values)]
