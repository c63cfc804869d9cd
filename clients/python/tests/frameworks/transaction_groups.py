"""Draws groups of programs that read, decide and write, and judges how they have ended. It knows no Holdfast."""

import itertools
import random
import zlib
from dataclasses import dataclass

SCHEMA = """
CREATE TABLE customers (id int PRIMARY KEY, credit int);
CREATE TABLE carts (id int PRIMARY KEY, customer int REFERENCES customers ON DELETE CASCADE, cents int);
CREATE TABLE policies (id int PRIMARY KEY, most int);
CREATE TABLE accounts (id int PRIMARY KEY);
CREATE TABLE entries (account int REFERENCES accounts, cents int);
CREATE TABLE notes (cents int);
CREATE FUNCTION hold(int) RETURNS int LANGUAGE sql AS 'SELECT id FROM accounts WHERE id = $1 FOR UPDATE';
CREATE FUNCTION tighten() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN UPDATE policies SET most = most - 1 WHERE id = 1; RETURN NULL; END';
CREATE CONSTRAINT TRIGGER tighten AFTER INSERT ON notes INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION tighten();
INSERT INTO accounts VALUES (1);
"""
TABLES = ["carts", "customers", "policies", "entries", "notes"]
RESET = "".join(f"DELETE FROM {table};" for table in TABLES) + (
    "INSERT INTO customers VALUES (1, 40), (2, 60); INSERT INTO carts VALUES (1, 1, 30), (2, 2, 70);"
    "INSERT INTO policies VALUES (1, 50), (2, 50); INSERT INTO entries VALUES (1, 100)"
)
COLUMNS = [("customers", "credit"), ("carts", "cents"), ("policies", "most")]
READS = [
    "SELECT {column} FROM {table} WHERE id = {id}",
    "SELECT id, {column} FROM {table} WHERE {filter} ORDER BY id",
    "SELECT count(*), sum({column}) FROM {table} WHERE {filter}",
    "SELECT sum({column}) FROM {table}",
    "SELECT k.id, credit - cents FROM carts k JOIN customers c ON c.id = customer WHERE c.id = {id} ORDER BY 1",
    "SELECT sum(cents) FROM entries",
]
FILTERS = ["{column} > 50", "{column} <= 50", "id > 2", "{column} > (SELECT min(most) FROM policies)"]
# DECISION stands for a number that depends on all that the program has read.
WRITES_BY_KEY = [
    "UPDATE {table} SET {column} = DECISION WHERE id = {id}",
    "UPDATE {table} SET {column} = {column} + DECISION WHERE id = {id}",
    "INSERT INTO policies VALUES ({id} + 1, DECISION) ON CONFLICT (id) DO UPDATE SET most = policies.most + 1",
    "INSERT INTO notes VALUES (DECISION)",
]
READING_WRITES = [
    "UPDATE {table} SET {column} = {column} + DECISION WHERE {filter}",
    "UPDATE customers SET credit = (SELECT coalesce(sum({column}), 0) FROM {table}) + DECISION WHERE id = {id}",
    "INSERT INTO carts SELECT {new}, id, DECISION FROM customers WHERE id = {id} AND (SELECT count(*) FROM carts) < 3",
    "DELETE FROM {table} WHERE {filter}",
    "DELETE FROM customers WHERE id = {id}",
]
LOCKS = [
    "SELECT id FROM accounts WHERE id = 1 FOR UPDATE",
    "SELECT 1 FROM pg_advisory_xact_lock(1)",
    "LOCK entries IN EXCLUSIVE MODE",
    "SELECT hold(1)",
]
WITHDRAWAL = "INSERT INTO entries SELECT 1, -60 WHERE (SELECT sum(cents) FROM entries) >= 60"


@dataclass(frozen=True)
class Program:
    reads: list[str]
    writes: list[list[str]]
    """The statements of each transaction."""

    def decided(self, results):
        decision = str(zlib.crc32(repr(results).encode()) % 100)
        return [[text.replace("DECISION", decision) for text in write] for write in self.writes]


class Group:
    """All programs read. Then the outsider writes, and then all programs write at once.

    In a `plain` group the writes read without locks. In a `mixed` one some take locks, and read only what those cover.
    A `request` is an outsider that still has the lock when the program asks for it. A `single` program writes twice.
    """

    def __init__(self, seed):
        self.chance = chance = random.Random(seed)
        self.shape = chance.choice(["plain", "plain", "plain", "mixed", "mixed", "mixed", "request", "single"])
        self.columns = chance.sample(COLUMNS, chance.randint(1, 3))
        self.lock = chance.choice(LOCKS)
        self.ids = itertools.count(10)
        count = 1 if self.shape in ("request", "single") else chance.randint(2, 3)
        self.programs = [self.program() for _ in range(count)]
        has_outsider = self.shape == "request" or chance.random() < 0.3
        self.outsider = Program([], [self.write()] if has_outsider else [])

    def draw(self, forms):
        table, column = self.chance.choice(self.columns)
        parts = {"table": table, "column": column, "id": self.chance.randint(1, 2), "new": next(self.ids)}
        return self.chance.choice(forms).format(filter=self.chance.choice(FILTERS).format(**parts), **parts)

    def program(self):
        reads = sorted({self.draw(READS) for _ in range(self.chance.randint(1, 3))})
        return Program(reads, [self.write() for _ in range(1 + (self.shape == "single"))])

    def write(self):
        if self.shape in ("plain", "single"):
            return [self.draw(WRITES_BY_KEY + READING_WRITES) for _ in range(self.chance.randint(1, 2))]
        own_lock = [f"SELECT 1 FROM pg_advisory_xact_lock({next(self.ids)})"]
        others = [] if self.shape == "request" else [own_lock, []]
        return [*self.chance.choice([[self.lock, WITHDRAWAL], *others]), self.draw(WRITES_BY_KEY)]

    def fault(self, connection, seen):
        """`seen` has each program's rounds of results. Each round but the last has ended in a conflict."""
        found = state(connection)
        faults = []
        for order in itertools.permutations(range(len(self.programs))):
            with connection.transaction(force_rollback=True):
                possible = self.play(connection, order)
                if state(connection) != found or any(possible[at][-1] != seen[at][-1] for at in order):
                    continue
            changes = {at: sum(old != new for old, new in itertools.pairwise(possible[at])) for at in order}
            if all(len(seen[at]) - 1 <= changes[at] for at in order):
                return None
            faults.append("a conflict although no result had changed")
        return faults[0] if faults else "no serial order ends like this"

    def play(self, connection, order):
        """Runs the plain programs one by one. Returns what each would have read at each moment up to its own."""
        connection.execute(RESET)
        possible = {at: [] for at in order}
        for place, at in enumerate([None, *order]):
            for later in order[max(0, place - 1) :]:
                possible[later].append([rows(connection.execute(text)) for text in self.programs[later].reads])
            writes = self.outsider.decided([]) if at is None else self.programs[at].decided(possible[at][-1])
            for write in writes:
                connection.execute(";".join(["SET CONSTRAINTS ALL DEFERRED", *write, "SET CONSTRAINTS ALL IMMEDIATE"]))
        return possible


def rows(cursor):
    return [list(row) for row in cursor.fetchall()]


def state(connection):
    tables = ", ".join(f"ARRAY(SELECT t::text FROM {table} t ORDER BY 1)" for table in TABLES)
    return connection.execute(f"SELECT {tables}").fetchone()
