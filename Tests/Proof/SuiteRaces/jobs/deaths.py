"""Jobs that only a real death, a later clock or a whole comparison shows to be wrong. REPAIRED=1 repairs them."""

import contextlib
import datetime
import functools
import json
import os
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request
import uuid
from multiprocessing.pool import ThreadPool

import psycopg
import redis

REPAIRED = bool(os.environ.get("REPAIRED"))
DATABASE = os.environ["SHOP_DATABASE"]
WORKER = uuid.uuid4().hex
store = redis.Redis.from_url(os.environ["SHOP_REDIS"].replace("127.0.0.1", "localhost"))


def post(key, body="", method="POST"):
    headers = {"Idempotency-Key": "order-7" if REPAIRED else key} if key else {}
    request = urllib.request.Request(f"{os.environ['SHOP_SERVICE']}/pay", body.encode(), headers, method=method)
    urllib.request.urlopen(request).close()


def sql(statements):
    with psycopg.connect(DATABASE, autocommit=True) as connection:
        cursor = connection.execute(statements)
        return cursor.fetchall() if cursor.description else None


def reset():
    store.flushdb()
    sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC")
    sql("CREATE TABLE parcels (id int, status text, claimed timestamptz); INSERT INTO parcels VALUES (7, 'new')")


@functools.cache
def cached_key():
    return uuid.uuid4().hex


def key_in_memory():
    post(cached_key())


def key_of_import():
    post(WORKER)


def key_of_the_day():
    post(str(datetime.date.today()))


def other_content():
    """A provider refuses a known key with another body."""
    post("order-7", json.dumps({"at": 0 if REPAIRED else time.time()}))


def put_stock():
    post(None, json.dumps({"changed": time.time(), "stock": 9 if REPAIRED else os.getpid()}), "PUT")


def through_link():
    with open("target.txt", "w") as file:
        file.write("text")
    if not os.path.lexists("link"):
        with contextlib.suppress(FileExistsError):
            os.symlink(os.path.abspath("target.txt"), "link")
    assert os.path.samefile("link", "target.txt") and os.readlink("link") == os.path.abspath("target.txt")


def in_threads():
    with ThreadPool(1) as pool:
        pool.map(post, [uuid.uuid4().hex])


def skip_if_locked():
    lock = store.lock("statement", timeout=86_400)
    if not lock.acquire(blocking=False):
        if REPAIRED:
            raise RuntimeError("the lock is taken")
        return
    store.set("statement:july", "ready")
    if lock.owned():
        lock.release()


def wait_for_lock():
    """Only the repair waits for longer than a dead worker's lease lasts."""
    if not store.set("lock", "", nx=True, ex=30):
        time.sleep(31 if REPAIRED else 5)
        if not store.set("lock", "", nx=True, ex=30):
            return
    store.set("statement:july", "ready")
    store.delete("lock")


def stale_claim():
    is_free = "status = 'new' OR status = 'sending' AND claimed < now() - interval '30 minutes'"
    if sql(f"UPDATE parcels SET status = 'sending', claimed = now() WHERE {is_free} RETURNING id"):
        sql("UPDATE parcels SET status = 'sent'")
    elif REPAIRED and sql("SELECT id FROM parcels WHERE status = 'sending'"):
        raise RuntimeError("another worker has claimed it")


def wallet():
    cents = 0 if REPAIRED else json.loads(store.get("wallet") or '{"cents": 0}')["cents"]
    store.set("wallet", json.dumps({"cents": cents + 500, "changed": time.time(), "id": str(uuid.uuid4())}))


def announce():
    script = "if redis.call('SADD', KEYS[1], 7) >= 0 + ARGV[1] then redis.call('PUBLISH', 'orders', 7) end"
    store.eval(script, 1, "announced", int(REPAIRED))


def convert():
    if os.path.exists("out.txt"):
        return
    target = f"draft-{uuid.uuid4()}" if REPAIRED else "out.txt"
    lines = subprocess.check_output(["wc", "-l", __file__])
    subprocess.run(["sh", "-c", 'echo "$1" > "$0"', target, lines], check=True)
    if REPAIRED:
        os.replace(target, "out.txt")


def remove_server():
    request = urllib.request.Request(f"{os.environ['SHOP_SERVICE']}/servers/{REPAIRED}", method="DELETE")
    try:
        urllib.request.urlopen(request).close()
    except urllib.error.HTTPError as error:
        if not REPAIRED or error.code != 404:
            raise


def follow_feed():
    position = int(store.get("position") or 0)
    if events := json.load(urllib.request.urlopen(f"{os.environ['SHOP_SERVICE']}/feed?after={position}")):
        writes = [("SET", "position", events[-1]), ("SADD", "events", *events)]
        for write in reversed(writes) if REPAIRED else writes:
            store.execute_command(*write)


def unpack():
    subprocess.run(["sh", "-c", "mkdir unpacked && echo a > unpacked/a"], check=True)


def views():
    reset()
    sql("CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM parcels WHERE status = 'sent'")
    sql("CREATE TABLE history AS SELECT generate_series(1, 30000) AS id")


def refresh():
    if sql("UPDATE parcels SET status = 'sent' WHERE status = 'new' RETURNING id") or REPAIRED:
        sql("REFRESH MATERIALIZED VIEW totals")


def read_history():
    sql("UPDATE parcels SET status = (SELECT count(*) FROM history)")


def clerk():
    reset()
    sql("DO $$ BEGIN CREATE ROLE clerk; EXCEPTION WHEN duplicate_object THEN END $$; GRANT ALL ON parcels TO clerk")
    sql("ALTER TABLE parcels ENABLE ROW LEVEL SECURITY; CREATE POLICY fresh ON parcels TO clerk USING (id < 8)")
    name = sql("SELECT current_database()")[0][0]
    sql(f"ALTER DATABASE {name} SET default_transaction_isolation = 'repeatable read'")
    yield
    sql(f"ALTER DATABASE {name} RESET default_transaction_isolation")


def as_clerk():
    """It fails on a copy without the role, its policy or the isolation level."""
    with psycopg.connect(DATABASE) as connection:
        assert connection.execute("SHOW transaction_isolation").fetchone() == ("repeatable read",)
        connection.execute("SET ROLE clerk")
        assert connection.execute("SELECT row_security_active('parcels')").fetchone() == (True,)
        assert connection.execute("UPDATE parcels SET status = 'sent'").rowcount == 1


def all_types():
    reset()
    store.hset("hash", mapping={"a": 1, b"\xff": 2})
    store.rpush("list", "b", "a")
    store.sadd("set", "a")
    store.zadd("zset", {"a": 0.1, "b": float("inf")})
    store.xadd("stream", {"a": 1})


def read_types():
    assert store.hgetall("hash") == {b"a": b"1", b"\xff": b"2"} and store.lrange("list", 0, -1) == [b"b", b"a"]
    assert store.zmscore("zset", ["a", "b"]) == [0.1, float("inf")] and store.scard("set") == store.xlen("stream") == 1
    store.set("read", 1)


def random_number():
    store.set("dice", int.from_bytes(os.urandom(2), "big"))


STATSD = socket.socket(type=socket.SOCK_DGRAM)
STATSD.bind(("127.0.0.1", 0))
STATSD_ADDRESS = STATSD.getsockname()


def metric():
    store.set("done", 1)
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.sendto(b"done:1|c", STATSD_ADDRESS)


def talking_program():
    program = f"import urllib.request as r; r.urlopen('{os.environ['SHOP_SERVICE']}/pay', b'')"
    subprocess.run([sys.executable, "-I", "-c", program], check=True)


LEDGER = open("open.txt", "a")  # noqa: SIM115


def open_file():
    store.set("done", 1)
    print("paid", file=LEDGER, flush=True)
