"""What operators do. The migration, the deployment and the restores follow docs/tutorial/7-production.md."""

import builtins
import os
import shutil
import signal
import subprocess
import time
from contextlib import suppress

import httpx
import psycopg
import redis
from archive_support import command
from releases import free_port
from support import eventually, holdfast

import holdfast_agents as hf

from .site import CHANGES, COLUMNS, SLOTS


def kill(day, site):
    day.trade(day.random.uniform(0, 0.5))
    site.stop_worker(signal.SIGKILL)
    site.start_workers()


def pause(day, site):
    day.trade(day.random.uniform(0, 0.5))
    os.killpg(site.workers[0].pid, signal.SIGSTOP)
    time.sleep(day.random.uniform(0.5, 3))
    os.killpg(site.workers[0].pid, signal.SIGCONT)


def deploy(day, site):
    _deploy(day, site, site.changes | set(day.random.sample(sorted(CHANGES), 2)))


def _deploy(day, site, changes):
    for run in site.check_replay(changes):
        day.object_to(run.id, f"the replay check rejects a harmless change: {run.reason}")
    _roll_out(day, site, changes)


def roll_back(day, site):
    """The API is rolled back later than the workers. Runs that only the new code fits wait until that is back."""
    old = site.changes - {"parameter"}
    new = old | {"parameter", day.random.choice(sorted(CHANGES))}
    _roll_out(day, site, new)
    _roll_out(day, site, old)
    late = day.welcome("buys", release=new)
    day.wait_until(lambda: (info := hf.default_client().info(late.run)) and "fits" in (info.obstacle or ""))
    _roll_out(day, site, new)


def _roll_out(day, site, changes):
    site.changes = changes
    for _ in range(len(site.workers)):
        site.stop_worker()
        site.start_workers()
        day.trade(0.3)


def migrate(day, site):
    if day.random.random() < 0.5:
        with site.primary.connect("shop") as migration, migration.transaction(force_rollback=True):
            migration.execute("CREATE INDEX ON orders (status)")
            day.trade(2)
    else:  # The code is there before its column.
        site.sql("ALTER TABLE orders RENAME status TO state")
        day.trade(2)
        site.sql("ALTER TABLE orders RENAME state TO status")


def replace_column(day, site):
    """The workers run during each of the three steps of a migration."""
    (old,) = site.changes & COLUMNS.keys()
    (new,) = COLUMNS.keys() - {old}
    day.trade(day.random.uniform(0, 0.2))
    site.sql(f"ALTER TABLE orders ADD {new} text")
    _deploy(day, site, site.changes ^ {old, new})
    day.welcome("buys")
    day.trade(day.random.uniform(0, 0.5))
    site.sql(f"ALTER TABLE orders DROP {old}")


def restart_store(day, site):
    day.trade(day.random.uniform(0, 0.5))
    site.store.restart()


def fail_over(day, site):
    """The endpoint moves before the standby is promoted."""
    old, standby = site.primary, site.new_postgres(site.primary)
    day.trade(day.random.uniform(0, 0.2))
    old.process.send_signal(signal.SIGINT)
    old.process.wait()
    site.primary = standby
    site.direct_to(standby)
    day.trade(2)
    site.sql("SELECT pg_promote()")
    shutil.rmtree(old.directory)


def restore_store(day, site):
    backup = site.store.back_up()
    day.trade(day.random.choice([0.5, 2, 20]))
    holdfast("agent", "archive", "--move", "--older-than", "0s")
    with day.closed():
        site.store.restore(backup)
        holdfast("agent", "archive", "--attach")


def restore_database(day, site):
    def rows():
        return set(site.sql("SELECT id, status FROM orders UNION ALL SELECT reference, id::text FROM ledger"))

    dump, programs = site.folder / "shop.dump", site.primary.programs
    # The backup gets one order before its payment.
    site.stop_workers()
    late = day.welcome("buys")
    eventually(lambda: (late.name, "placed") in rows(), 0.1)
    subprocess.run([programs / "pg_dump", "--format=custom", "--file", dump, site.url("shop")], check=True)
    site.start_workers()
    day.trade(day.random.uniform(0.2, 2), but=late)
    with day.closed():
        before = rows()
        options = ["--clean", "--single-transaction", "--dbname", site.url("shop")]
        subprocess.run([programs / "pg_restore", *options, dump], check=True)
        day.lost |= {day.owner_of(name) for name, _ in before - rows()}


def replace_key(day, site):
    site.add_key()
    day.trade(0.2)
    # A value that is written during the last pass makes the command ask for another call.
    assert any(command("agent", "encrypt")[0] == 0 for _ in range(5))


def cancel(day, site):
    order = day.paid_order()
    day.trade(0.2)
    order.run.cancel()
    order.run.wait(30)
    return order


def fork(day, site):
    """The operator tries to bring a cancelled order back, behind its payment."""
    order = cancel(day, site)
    with suppress(hf.WrongState):
        hf.default_client().fork(order.run, at=2, id=f"fork-{order.name}").send("dispatch", ["a"])


def erase(day, site):
    order = day.paid_order()
    day.trade(0.2)
    if "charge" not in holdfast("agent", "erase", "--context", f"customer={order.name}", "--patience", "100s"):
        day.object_to(order.name, "an erasure has refunded an order without saying so")
    order.is_erased = True


def erase_late(day, site):
    """The application deletes the customer's order first, so the undo of its booking fails."""
    order = day.paid_order()
    day.wronged.add(order.name)
    day.trade(0.2)
    site.sql(f"DELETE FROM orders WHERE id = '{order.name}'")
    if command("agent", "erase", "--context", f"customer={order.name}", "--patience", "100s")[0] == 0:
        day.object_to(order.name, "an erasure has reported success over a payment that stays")
    order.is_erased = True


def expire(day, site):
    """The order changes while its refund waits for the staff. Later the retention of the chat's run ends."""
    customer = day.welcome("is_approved")
    day.wronged.add(customer.name)
    day.wait_until(lambda: customer.is_lingering)
    site.sql(f"UPDATE orders SET status = 'disputed' WHERE id = '{customer.name}'")
    day.trade(0)
    day.wait_until(lambda: customer.is_done)
    with redis.Redis.from_url(site.store.url) as store:
        for kind in ("run", "journal", "stream"):
            store.pexpire(f"rq:hf:{kind}:chat-{customer.name}.1", 1)


def hold(day, site):
    """Only the calls that the command has listed may reach the bank afterwards."""
    effects = hf.default_client().effects
    in_flight = effects.switch("hold").in_flight
    before = _payments()
    late = day.welcome("buys")
    day.trade(0.5)
    # A shipment is replayed in the middle of its branches only if the switch has stopped it there.
    day.wait_until(lambda: _has_tried(late) and hf.default_client().runs(name="ship", status="waiting"))
    for reference in _payments().keys() - before.keys():
        if not any(day.owner_of(reference) in effect.run for effect in in_flight):
            day.object_to(reference, "the bank has got a payment against the switch")
    effects.switch("allow")


def cap(day, site):
    """Three orders need more than the cap allows, so the operator must be asked about one."""
    effects = hf.default_client().effects
    effects.cap("payments", 2, tool="charge", within=3600)
    buyers = [day.welcome("buys") for _ in range(3)]
    day.trade(0.2)
    day.wait_until(lambda: all(map(_has_tried, buyers)), attends=False)
    if all(f"payment/{one.name}" in _payments() for one in buyers):
        day.object_to(buyers[-1].name, "the bank has got a payment beyond the cap")
    effects.uncap("payments")


def undo(day, site):
    """The operator takes all refunds back. One payout is held, and the others are paid or under way."""
    effects = hf.default_client().effects
    effects.switch("hold", agent="payout")
    late = day.welcome("returns")
    day.trade(0)
    day.wait_until(lambda: late.is_done and any(late.name in call.run for call in effects.status().held))
    plan = effects.undo(effects.plan_undo(tool="refund"))
    if day.random.random() < 0.5:
        kill(day, site)
    day.wait_until(lambda: plan.status() == "completed")
    effects.switch("allow", agent="payout")
    if (late.name,) not in site.sql("SELECT id FROM orders WHERE status = 'disputed'"):
        day.object_to(late.name, "a refund that was never paid is not undone")


def raise_exception(day, site):
    """A built-in exception is raised whenever an order is marked as paid or shipped."""
    names = [name for name in sorted(vars(builtins)) if name.endswith("Error")]
    site.break_workers(day.random.choice(names))
    _endure(day, lambda: site.break_workers(None))


def raise_sqlstate(day, site):
    """PostgreSQL answers those changes with any of its errors."""
    kinds = vars(psycopg.errors).values()
    states = {kind.sqlstate for kind in kinds if isinstance(getattr(kind, "sqlstate", None), str)}
    body = f"BEGIN RAISE SQLSTATE '{day.random.choice(sorted(states))}'; END"
    site.sql(f"CREATE FUNCTION trouble() RETURNS trigger LANGUAGE plpgsql AS $$ {body} $$")
    condition = "WHEN (NEW.status IN ('paid', 'shipped'))"
    site.sql(f"CREATE TRIGGER trouble BEFORE UPDATE ON orders FOR EACH ROW {condition} EXECUTE FUNCTION trouble()")
    _endure(day, lambda: site.sql("DROP FUNCTION trouble CASCADE"))


def _endure(day, repair):
    """A wallet does not need what is broken, so it must go on meanwhile."""
    day.has_trouble = True
    late, saver = day.welcome("buys"), day.welcome("saves")
    day.trade(0.5)
    client = hf.default_client()
    day.wait_until(lambda: saver.is_done and (info := client.info(late.run)) and (info.obstacle or info.reason), False)
    repair()


def long_outage(day, site):
    """Many orders wait for room on the disk, and the store must not grow with their number."""
    client = hf.default_client()
    site.sql("CREATE FUNCTION trouble() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$")
    site.sql("CREATE TRIGGER trouble BEFORE INSERT ON ledger EXECUTE FUNCTION trouble()")
    buyers = [day.welcome("buys") for _ in range(24)]
    day.trade(0.2)

    def attempts():
        journals = [client.journal(one.run) if client.info(one.run) else [] for one in buyers]
        return [sum(entry["kind"] == "retrying" for entry in journal) for journal in journals]

    day.wait_until(lambda: min(attempts()) >= 2)
    time.sleep(3)
    before = attempts()
    time.sleep(5)
    if sum(old < new for old, new in zip(before, attempts(), strict=True)) > len(buyers) / 2:
        day.object_to(buyers[0].name, "most of the waiting orders keep adding to the store")
    site.sql("DROP FUNCTION trouble CASCADE")


def batch(day, site):
    """A customer comes just after somebody has queued many runs of another workflow."""
    client = hf.default_client()

    def beginning(run):
        return eventually(lambda: [entry["at"] for entry in client.journal(run) if entry["kind"] == "begun"], 0.1)[0]

    day.trade(0)
    site.stop_workers()
    runs = [client.start("reconcile") for _ in range(120)]
    saver = day.welcome("saves")
    wallet = eventually(lambda: [run.id for run in client.runs(name="wallet") if day.owner_of(run.id) == saver.name])[0]
    site.start_workers()
    if beginning(wallet) > beginning(runs[80]):
        day.object_to(saver.name, "the customer has waited for most of a batch")


def deadly_run(day, site):
    """A report kills the only worker again and again, sooner than the bank can answer a payment."""
    site.stop_workers()
    day.trade(0)
    site.slow_down("all")
    client = hf.default_client()
    report = client.start("report", "deadly")
    day.wait_until(lambda: site.replace_dead_workers(1) or client.info(report).status == "failed", attends=False)
    site.slow_down(None)
    site.replace_dead_workers(2)


def hanging_runs(day, site):
    """Reports hang in all threads of the only worker. A supervisor restarts it only if its health check fails."""
    site.stop_workers()
    client = hf.default_client()
    reports = [client.start("report", "hanging") for _ in range(SLOTS)]
    site.start_workers(1, port := free_port())
    day.trade(0)

    def is_unhealthy():
        return httpx.get(f"http://127.0.0.1:{port}/health", trust_env=False, timeout=None).is_server_error

    day.wait_until(is_unhealthy)
    site.stop_workers(signal.SIGKILL)
    for report in reports:
        client.cancel(report)
    site.start_workers()


def full_store(day, site):
    """The store's memory is full, and an order is cancelled meanwhile."""
    customer = day.paid_order()
    day.trade(day.random.uniform(0, 0.5))

    def is_paid_back():
        return f"cancellation/{customer.name}" in _payments()

    with redis.Redis.from_url(site.store.url) as store:
        store.config_set("maxmemory", 1)
        try:
            customer.run.cancel()
        except hf.Error as error:
            day.object_to(customer.name, f"the order cannot be cancelled: {error}")
        day.wait_until(is_paid_back, attends=False)
        store.config_set("maxmemory", 0)


def _payments():
    import bank

    return bank.statement()


def _has_tried(customer):
    """Whether the customer's order is paid, or waits before its payment."""
    info = hf.default_client().info(customer.run)
    return f"payment/{customer.name}" in _payments() or info is not None and info.status == "waiting"


ACTS = [kill, pause, deploy, roll_back, migrate, replace_column, restart_store, fail_over]
ACTS += [restore_store, restore_database, replace_key, cancel, fork, erase, erase_late, expire, hold, cap]
ACTS += [raise_exception, raise_sqlstate, long_outage, batch, undo, deadly_run, hanging_runs, full_store]
