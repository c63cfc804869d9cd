"""Copies the rows and Redis keys that an operation finds."""

from __future__ import annotations

import base64
import contextlib
import json
import os
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .._race_host import Message

Query = Callable[[str], list[Any]]
"""Runs a statement with three columns of text, and returns its rows."""

_MOST_ROWS: int = 20_000
_MOST_BYTES: int = 8_000_000
_TOO_LARGE: str = f"it has more than {_MOST_ROWS} rows or Redis keys, or more than 8 MB. Test it with less data"
# It returns a digest of the schema, and the query for the table, the primary key and the text of each row.
_CATALOG: str = """
SELECT md5(string_agg(concat(nspname, relname, relnatts), ',' ORDER BY nspname, relname)),
    string_agg(format('SELECT %1$L::text, ROW(%2$s)::text, ROW(t.*)::text FROM ONLY %1$s t',
        format('%I.%I', nspname, relname),
        coalesce((SELECT string_agg(quote_ident(attname), ',' ORDER BY attnum) FROM pg_index JOIN pg_attribute
            ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = class.oid AND indisprimary), 't.*')),
        ' UNION ALL ') FILTER (WHERE relkind = 'r' AND has_table_privilege(class.oid, 'SELECT')
            AND has_schema_privilege(space.oid, 'USAGE')), ''
FROM pg_class class JOIN pg_namespace space ON space.oid = relnamespace
WHERE nspname !~ '^pg_' AND nspname <> 'information_schema' AND NOT EXISTS (
    SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = class.oid AND deptype = 'e')
"""


class Obstacle(Exception):
    """Its text tells why an operation cannot be repeated, and what to change."""


@dataclass
class Rows:
    schema: str
    """A digest."""
    rows: list[tuple[str, str, str]]
    """The table, the primary key and the text of each."""

    @classmethod
    def read(cls, query: Query) -> Rows:
        digest, select, _ = query(_CATALOG)[0]
        rows: list[Any] = query(f"{select or 'SELECT 1, 1, 1 WHERE false'} LIMIT {_MOST_ROWS + 1}")
        if len(rows) > _MOST_ROWS or sum(len(row[2]) for row in rows) > _MOST_BYTES:
            raise Obstacle(_TOO_LARGE)
        return cls(digest, rows)

    def with_rows_of(self, later: Rows, *, unless: set[tuple[str, str]]) -> Rows:
        """Add the rows that have been inserted since."""
        known: set[tuple[str, str]] = self.keys() | unless
        return Rows(self.schema, self.rows + [row for row in later.rows if (row[0], row[1]) not in known])

    def keys(self) -> set[tuple[str, str]]:
        return {(table, key) for table, key, _ in self.rows}

    def json(self) -> str:
        tables: dict[str, list[str]] = {}
        for table, _, text in self.rows:
            tables.setdefault(table, []).append(text)
        return json.dumps(tables)


def address_of(connection: Any) -> dict[str, Any]:
    """Return the address of a connection of psycopg 2 or 3."""
    info: Any = connection.info
    return {"host": info.host, "port": info.port, "user": info.user, "password": info.password, "database": info.dbname}


def variables_of(address: dict[str, Any]) -> dict[str, str]:
    """Return the variables of libpq that lead to an address."""
    return {f"PG{name.upper()}": str(value) for name, value in address.items() if value}


def query_through(connection: Any) -> Query:
    """Only an operation's own connection sees the rows of its test's open transaction."""

    def query(sql: str) -> list[Any]:
        with contextlib.closing(connection.cursor()) as cursor:
            cursor.execute(sql)
            return list(cursor.fetchall())

    return query


def query_at(address: dict[str, Any]) -> Query:
    """It sees only committed rows, but needs nothing of the application's driver."""

    def query(sql: str) -> list[Any]:
        psql = subprocess.run(
            ["psql", "--no-psqlrc", "--no-password", "--no-align", "--tuples-only", "--set=ON_ERROR_STOP=1"],
            input=f"SELECT coalesce(json_agg(json_build_array(a, b, c)), '[]') FROM ({sql}) AS rows (a, b, c)".encode(),
            env=os.environ | variables_of(address) | {"PGCLIENTENCODING": "UTF8", "PGCONNECT_TIMEOUT": "10"},
            capture_output=True,
        )
        if psql.returncode != 0:
            raise Obstacle(f"psql could not read its rows: {psql.stderr.decode(errors='replace')[:300]}")
        return list(json.loads(psql.stdout))

    return query


def redis_server(connection: Any) -> dict[str, Any]:
    path: str | None = getattr(connection, "path", None)
    return {"unix_socket_path": path} if path else {"host": connection.host, "port": connection.port}


def read_keys(connection: Any, package: Any) -> list[Message]:
    """Return the keys in the database of a connection of redis-py or valkey-py."""
    database: int = int(connection.db or 0)
    names_of_login: tuple[str, ...] = ("username", "password", "credential_provider")
    login: dict[str, Any] = {name: getattr(connection, name) for name in names_of_login if hasattr(connection, name)}
    with package.Redis(**redis_server(connection), **login, db=database, socket_timeout=10) as client:
        if client.dbsize() > _MOST_ROWS:
            raise Obstacle(_TOO_LARGE)
        names: list[bytes] = list(set(client.scan_iter(count=1000)))
        pipeline: Any = client.pipeline(transaction=False)
        for name in names:
            pipeline.dump(name).pttl(name)
        replies: list[Any] = pipeline.execute()
    if sum(len(value or b"") for value in replies[::2]) > _MOST_BYTES:
        raise Obstacle(_TOO_LARGE)
    return [
        {"database": database, "name": _base64(name), "value": _base64(value), "expires": lifetime >= 0}
        for name, value, lifetime in zip(names, replies[::2], replies[1::2], strict=True)
        if value is not None
    ]


def _base64(value: bytes) -> str:
    return base64.b64encode(value).decode()
