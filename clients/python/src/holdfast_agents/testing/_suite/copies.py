"""Copies the rows and Redis keys that an operation finds.

Rows are read through the operation's own connection before its first statement, so they include the test's open
transaction. The schema comes from `pg_dump`, and must be committed. The copies are always on servers that Holdfast
starts, whose versions and extensions must fit those of the tests' servers.
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from .._race_host import Message
from .isolation import REDIS_DATABASES

Query = Callable[[str], list[Any]]
"""Runs a statement with three columns of text, and returns its rows."""

_MOST_ROWS: int = 20_000
_MOST_BYTES: int = 8_000_000
# For each type of a Redis key: the command that reads it, with its arguments, and the one that adds its parts.
_TYPES: dict[bytes, tuple[tuple[Any, ...], str]] = {
    b"string": (("GET",), "SET"),
    b"hash": (("HGETALL",), "HSET"),
    b"list": (("LRANGE", 0, -1), "RPUSH"),
    b"set": (("SMEMBERS",), "SADD"),
    b"zset": (("ZRANGE", 0, -1, "WITHSCORES"), "ZADD"),
}
_TOO_LARGE: str = f"it has more than {_MOST_ROWS} Redis keys, or more than 8 MB in them. Test it with less data"
# It returns a digest of the schema, and for each table the query for its name, and each row's primary key and text.
_CATALOG: str = """
SELECT md5(string_agg(concat(nspname, relname, relnatts), ',' ORDER BY nspname, relname)),
    coalesce(json_object_agg(format('%I.%I', nspname, relname), format(
        'SELECT %1$L::text AS name, ROW(%2$s)::text AS key, ROW(t.*)::text AS text FROM ONLY %1$s t',
        format('%I.%I', nspname, relname),
        coalesce((SELECT string_agg(quote_ident(attname), ',' ORDER BY attnum) FROM pg_index JOIN pg_attribute
            ON attrelid = indrelid AND attnum = ANY (indkey) WHERE indrelid = class.oid AND indisprimary), 't.*'))
        ) FILTER (WHERE relkind IN ('r', 'm') AND relispopulated AND has_table_privilege(class.oid, 'SELECT')
            AND has_schema_privilege(space.oid, 'USAGE')), '{}')::text, ''
FROM pg_class class JOIN pg_namespace space ON space.oid = relnamespace
WHERE nspname !~ '^pg_' AND nspname <> 'information_schema' AND NOT EXISTS (
    SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = class.oid AND deptype = 'e')
"""
# It returns the statements that make the roles, and the settings of a session that change what its statements do.
_SESSION: str = """
SELECT (SELECT string_agg(format('DO %L;', format('BEGIN %s; EXCEPTION WHEN others THEN END', statement)), '') FROM (
        SELECT format('CREATE ROLE %I %s %s %s', rolname, CASE WHEN rolsuper THEN 'SUPERUSER' END,
            CASE WHEN rolbypassrls THEN 'BYPASSRLS' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END) AS statement
        FROM pg_roles WHERE rolname !~ '^pg_'
        UNION ALL SELECT format('GRANT %s TO %s', roleid::regrole, member::regrole) FROM pg_auth_members) AS roles),
    json_build_object('role', current_user, 'search_path', current_setting('search_path'),
        'TimeZone', current_setting('TimeZone'),
        'default_transaction_isolation', current_setting('default_transaction_isolation'))::text, ''
"""


class Obstacle(Exception):
    """Its text tells why an operation cannot be repeated, and what to change."""


@dataclass
class Rows:
    schema: str
    """A digest."""
    rows: list[tuple[str, str, str]]
    """The table, the primary key and the text of each."""
    left_out: list[str]
    """The tables that were too large."""
    roles: str
    settings: dict[str, str]

    @classmethod
    def read(cls, query: Query) -> Rows:
        digest, catalog, _ = query(_CATALOG)[0]
        selects: dict[str, str] = json.loads(catalog)
        left_out: list[str] = []
        rows: list[Any] = _read_all(query, selects)
        if len(rows) > _MOST_ROWS or sum(len(row[2]) for row in rows) > _MOST_BYTES:
            left_out = _largest_tables(query, selects)
            rows = _read_all(query, {name: select for name, select in selects.items() if name not in left_out})
        roles, settings, _ = query(_SESSION)[0]
        return cls(digest, rows, left_out, roles, json.loads(settings))

    def with_rows_of(self, later: Rows, *, unless: set[tuple[str, str]]) -> Rows:
        """Add the rows that have been inserted since."""
        known: set[tuple[str, str]] = self.keys() | unless
        return replace(self, rows=self.rows + [row for row in later.rows if (row[0], row[1]) not in known])

    def keys(self) -> set[tuple[str, str]]:
        return {(table, key) for table, key, _ in self.rows}

    def json(self) -> str:
        tables: dict[str, list[str]] = {}
        for table, _, text in self.rows:
            tables.setdefault(table, []).append(text)
        return json.dumps(tables)


def _read_all(query: Query, selects: dict[str, str]) -> list[Any]:
    return query(f"{' UNION ALL '.join(selects.values())} LIMIT {_MOST_ROWS + 1}") if selects else []


def _largest_tables(query: Query, selects: dict[str, str]) -> list[str]:
    """Return the tables without which the others are within the limits."""
    sizes: list[Any] = query(
        " UNION ALL ".join(
            f"SELECT name, count(*), sum(length(text)) FROM ({select} LIMIT {_MOST_ROWS + 1}) AS some_rows GROUP BY 1"
            for select in selects.values()
        )
    )
    sizes.sort(key=lambda size: max(size[1] / _MOST_ROWS, size[2] / _MOST_BYTES))
    largest: list[str] = []
    while sum(size[1] for size in sizes) > _MOST_ROWS or sum(size[2] for size in sizes) > _MOST_BYTES:
        largest.append(sizes.pop()[0])
    return largest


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
            pipeline.type(name).pttl(name)
        replies: list[Any] = pipeline.execute()
        pipeline.response_callbacks = {}
        for name, kind in zip(names, replies[::2], strict=True):
            command, *arguments = _TYPES[kind][0] if kind in _TYPES else ("DUMP",)
            pipeline.execute_command(command, name, *arguments)
        values: list[Any] = pipeline.execute()
    copy: int = database % REDIS_DATABASES
    keys: list[Message] = [
        {"database": copy, "name": _base64(name), "command": _making(name, kind, value), "expires": lifetime >= 0}
        for name, kind, lifetime, value in zip(names, replies[::2], replies[1::2], values, strict=True)
        if value not in (None, [], {})
    ]
    if sum(len(word) for key in keys for word in key["command"]) > _MOST_BYTES * 4 / 3:
        raise Obstacle(_TOO_LARGE)
    return keys


def _making(name: bytes, kind: bytes, value: Any) -> list[str]:
    """Return the words of the command that makes a key. Only a server of the same version can restore a dump."""
    if kind not in _TYPES:
        return list(map(_base64, [b"RESTORE", name, b"0", value]))
    words: list[bytes] = _flat(value)
    # ZADD takes each score before its element.
    return list(map(_base64, [_TYPES[kind][1].encode(), name, *(reversed(words) if kind == b"zset" else words)]))


def _flat(reply: Any) -> list[bytes]:
    if isinstance(reply, (bytes, float)):
        return [reply if isinstance(reply, bytes) else repr(reply).encode()]
    return [word for part in (reply.items() if isinstance(reply, dict) else reply) for word in _flat(part)]


def _base64(value: bytes) -> str:
    return base64.b64encode(value).decode()
