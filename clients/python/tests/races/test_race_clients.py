"""Real clients pass the proxy unchanged, with pools that both callers share and that were opened before the search."""

import asyncio

import asyncpg
import psycopg
import psycopg2.pool
import pytest
import redis.asyncio
import sqlalchemy
from psycopg_pool import ConnectionPool
from race_support import BUDGET, READ, WRITE, told
from sqlalchemy.orm import Session

from holdfast_agents.testing import RaceFound


def needs_a_row_lock(bank, deposit):
    finding = bank.fails(lambda cents: deposit(READ, cents))
    assert finding["found"] == "(110, 100)"
    assert READ in told(finding) and "110" in told(finding) and "test_race_clients.py" in told(finding, "source")
    assert bank.passes_without_silence(lambda cents: deposit(READ + " FOR UPDATE", cents))


@pytest.mark.parametrize("protocol", [2, 3])
def test_redis_py_with_watch_scripts_pipelines_and_blocking_commands(bank, protocol):
    client = redis.Redis.from_url(bank.race.redis_url, protocol=protocol)
    script = client.register_script("redis.call('SET', KEYS[1], redis.call('GET', KEYS[1]) + ARGV[1])")

    def watching(key, cents):
        def add(pipeline):
            balance = int(pipeline.get("cents"))
            pipeline.multi()
            pipeline.set("cents", balance + cents)

        client.transaction(add, key)

    def replacing(cents, transaction):
        client.pipeline(transaction=transaction).set("cents", 0).incrby("cents", cents).execute()

    def with_permit(cents):
        client.blpop("permit")
        client.set("cents", int(client.get("cents")) + cents)
        client.rpush("permit", 1)

    assert "MULTI; SET cents 110; EXEC" in told(bank.fails(lambda cents: watching("other", cents)))
    bank.passes(lambda cents: watching("cents", cents))
    bank.passes(lambda cents: script(["cents"], [cents]))
    assert bank.fails(lambda cents: replacing(cents, False))["found"] == "(100, 15)"
    bank.passes(lambda cents: replacing(cents, True))
    assert bank.passes_without_silence(with_permit, setup=lambda: (bank.open(), client.rpush("permit", 1)))


def test_a_waiter_that_listens_to_a_channel(bank):
    def deposit(cents):
        with bank.redis.pubsub(ignore_subscribe_messages=True) as channel:
            channel.subscribe("released")
            channel.get_message(timeout=60)
            while not bank.redis.set("lock", 1, nx=True):
                channel.get_message(timeout=60)
        bank.redis.set("cents", int(bank.redis.get("cents")) + cents)
        bank.redis.pipeline().delete("lock").publish("released", 1).execute()

    assert "a caller was silent" in str(bank.passes(deposit)["notes"])


def test_asynchronous_redis_py_in_a_blocking_test(bank):
    client = redis.asyncio.Redis.from_url(bank.race.redis_url, db=3)

    async def deposit(cents):
        async with client.lock("ann", timeout=60, sleep=0.01):
            await client.set("cents", int(await client.get("cents")) + cents)

    finding = bank.fails(deposit, setup=lambda: client.set("cents", 0), observe=lambda: client.get("cents"))
    assert finding["kind"] == "expiry" and "await client.set" in told(finding, "source")


def test_psycopg_with_prepared_statements_a_pipeline_and_copy(bank):
    bank.connection.execute("CREATE TABLE IF NOT EXISTS log (cents int)")

    def deposit(read, cents):
        with pool.connection() as connection:
            with pytest.raises(psycopg.DataError), connection.pipeline():
                connection.execute("SELECT 1 / 0").fetchone()
            connection.rollback()
            with connection.pipeline():
                (balance,) = connection.execute(read, prepare=True, binary=True).fetchone()
                connection.execute(WRITE, [balance + cents], prepare=True)
            with connection.cursor().copy("COPY log FROM STDIN") as copy:
                copy.write_row([cents])

    with ConnectionPool(bank.url, min_size=2) as pool:
        needs_a_row_lock(bank, deposit)


def test_psycopg2(bank):
    pool = psycopg2.pool.ThreadedConnectionPool(2, 2, bank.url)

    def deposit(read, cents):
        with pool.getconn() as connection, connection.cursor() as cursor:
            cursor.execute(read)
            cursor.execute(WRITE, [cursor.fetchone()[0] + cents])
        pool.putconn(connection)

    needs_a_row_lock(bank, deposit)
    pool.closeall()


def test_sqlalchemy(bank):
    engine = sqlalchemy.create_engine(bank.url.replace("postgresql:", "postgresql+psycopg:"), pool_pre_ping=True)

    def deposit(read, cents, engine=engine):
        with Session(engine) as session, session.begin():
            balance = session.scalar(sqlalchemy.text(read))
            session.execute(sqlalchemy.text(WRITE % ":cents"), {"cents": balance + cents})

    needs_a_row_lock(bank, deposit)
    serializable = engine.execution_options(isolation_level="SERIALIZABLE")
    assert "could not serialize" in str(bank.fails(lambda cents: deposit(READ, cents, serializable)))
    bank.passes(lambda cents: deposit(READ, cents, serializable), refusals=[sqlalchemy.exc.OperationalError])
    engine.dispose()


def test_asyncpg_on_the_loop_of_the_test(bank):
    async def search(read):
        async def deposit():
            async with pool.acquire() as connection, connection.transaction():
                await connection.execute(WRITE % "$1", await connection.fetchval(read) + 10)

        async with asyncpg.create_pool(bank.url, min_size=2, max_size=2) as pool:
            await bank.race.aio(deposit, deposit, setup=bank.open, observe=lambda: pool.fetchval(READ), budget=BUDGET)

    with pytest.raises(RaceFound, match=r"(?s)\[110\].*test_race_clients.py.*found  110"):
        asyncio.run(search(READ))
    asyncio.run(search(READ + " FOR UPDATE"))
