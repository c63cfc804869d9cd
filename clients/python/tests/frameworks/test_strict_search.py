"""Runs generated groups of programs as strict transactions. HOLDFAST_SEEDS says how many groups to try."""

import itertools
import os
import signal
import subprocess
import sys
from contextlib import ExitStack, closing

import pytest
import sql_tools
from shops import Shop
from support import store_url
from swift_tools import SwiftTools
from transaction_groups import RESET, SCHEMA, Group

from holdfast_agents import postgres
from holdfast_agents.postgres import _drivers, _links, _writes
from holdfast_agents.postgres._validation import Validation

COUNT = int(os.environ.get("HOLDFAST_SEEDS", "60"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
KINDS = ["psycopg", "sqlalchemy", "sqlalchemy_async", "django", "swift", "swift and psycopg"]


@pytest.fixture(scope="module")
def connection(cluster, postgres_server):
    with postgres_server.connect() as server:
        server.execute("CREATE DATABASE groups")
        server.execute("ALTER DATABASE groups SET deadlock_timeout = 50")
    with postgres_server.connect("groups") as own:
        postgres.install(own)
        own.execute(SCHEMA)
        yield own


@pytest.fixture
def faults(connection, postgres_server, name):
    """Gives the fault of each seed that has one."""
    url = f"postgresql://postgres@/groups?host={postgres_server.directory}&port=5432"

    def open_tools(kind, stack):
        if kind == "swift":
            return stack.enter_context(SwiftTools(store_url(), url))
        return sql_tools.SQLTools(stack.enter_context(closing(Shop(kind, url, connection, strict=True))).database, kind)

    def search(kind, seeds, kills=False):
        with ExitStack() as stack:
            tools = [open_tools(one, stack) for one in kind.split(" and ")]
            for seed in seeds:
                group, id = Group(seed), f"{name}-{seed}"
                connection.execute(f"{RESET}; DELETE FROM holdfast.contended")
                # A kill would also end the outsider's open transaction.
                if is_killed := kills and seed % 200 < 16 and group.shape != "request":
                    command = [sys.executable, sql_tools.__file__, url, id, str(seed)]
                    assert subprocess.run(command, check=False).returncode == -signal.SIGKILL
                try:
                    fault = group.fault(connection, sql_tools.play(group, tools, url, id, has_begun=is_killed))
                except sql_tools.FAILURES as failure:  # No program fails in a serial order.
                    fault = str(failure)
                if fault:
                    yield f"seed {seed}: {fault}"

    return search


@pytest.mark.parametrize("kind", KINDS)
def test_each_group_ends_in_a_serial_order_without_a_false_conflict(faults, kind):
    seeds = range(SEED + KINDS.index(kind), SEED + COUNT, len(KINDS))
    assert next(faults(kind, seeds, kills=kind == "psycopg"), None) is None


def seeds_with(shape, words=""):
    """A mutant shows sooner in groups of one shape. Most of these seeds are needed only on a very busy machine."""
    groups = ((seed, Group(seed)) for seed in itertools.count(1))
    return itertools.islice((seed for seed, one in groups if one.shape == shape and words in str(one.programs)), 400)


async def nothing(*_, **__):
    return {}


async def fitting(*_):
    return True


def skipping(word):
    def querying(connection, blocks):
        query = _drivers.querying(connection, blocks)

        async def skip(statement):
            return None if word in statement.text else await query(statement)

        return skip

    return _links, "querying", querying


MUTANTS = {
    "the function runs at SERIALIZABLE": (skipping("SERIALIZABLE"), "plain", "FROM carts) < 3"),
    "a function with locks runs at its own level": ((_writes.Write, "_fits", fitting), "request", ""),
    "the locks of a stored function count": (skipping("has_own_locks"), "request", "hold"),
    "deferred triggers run before the reads are repeated": (skipping("SET CONSTRAINTS"), "single", "notes"),
    "own writes bring results up to date": ((Validation, "after_function", nothing), "single", ""),
    "commits of mixed levels exclude each other": (skipping("lock_commit"), "mixed", ""),
    "reads are repeated on committed data": ((Validation, "before_commit", nothing), "request", ""),
}


@pytest.mark.parametrize("rule", MUTANTS)
def test_each_step_of_the_protocol_is_needed(faults, monkeypatch, rule):
    mutant, *groups = MUTANTS[rule]
    monkeypatch.setattr(*mutant)
    assert any(faults("psycopg", seeds_with(*groups)))


def test_both_languages_need_the_same_commit_lock(faults, monkeypatch):
    monkeypatch.setattr(*skipping("lock_commit"))
    pairs = (seed for seed in seeds_with("mixed") if len(Group(seed).programs) == 2)
    assert any(faults("swift and psycopg", pairs))
