"""Each shipped alert fires when its condition is real, and none fires in a calm system."""

import socket
import subprocess
import sys
import threading
from contextlib import ExitStack

import openai
import psycopg
import pytest
from alert_support import System, shipped_alerts
from pages import dashboard
from pydantic_ai import Agent
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider
from support import PATIENCE, eventually, until_waiting

import holdfast_agents as hf
from holdfast_agents import postgres
from holdfast_agents.pydantic_ai import HoldfastDurability, start_sync
from holdfast_agents.testing import ScriptedModel

SCENARIOS = {}


def fires(*alerts, possible=()):
    """Declares a scenario. The `possible` alerts are right too, but depend on what happens between its scrapes."""

    def declare(scenario):
        SCENARIOS[scenario] = alerts, possible
        return scenario

    return declare


@pytest.fixture
def system(pair):
    pair.archive("--move-after", "1d")
    with dashboard() as page:
        yield (running := System(pair, page))
        running.stop_worker()


@hf.tool(name="pay")
def pay(cents: int) -> int:
    return cents


@hf.workflow(name="order")
def order(run, cents: int = 1) -> int:
    return pay(cents)


@hf.workflow(name="sold out")
def sold_out(run) -> None:
    raise hf.Refused("out of stock")


def assistant(url):
    provider = OpenAIProvider(openai_client=openai.AsyncOpenAI(base_url=url, max_retries=0))
    return Agent(OpenAIChatModel("scripted", provider=provider), name="assistant", capabilities=[HoldfastDurability()])


def application_database(system):
    with psycopg.connect(system.pair.archive_url) as connection:
        postgres.install(connection)
    return postgres.Database(system.pair.archive_url)


@fires()
def calm(system):
    system.pair.archive("--move-after", "0s")
    system.pair.store.client.config_set("maxmemory", "1gb")
    system.client.effects.cap("payments", 100, tool="pay", sum="cents", within=3600)
    with ScriptedModel([{"say": "Hello."}]) as model:
        system.serve(order, sold_out, agent := assistant(model.url), application_database(system))
        system.scrape_above(0, "holdfast_outbox_relay_up")
        with system.observed():
            with psycopg.connect(system.pair.archive_url) as connection:
                handle = order.start(50, transaction=connection)
            handle.result(PATIENCE)
            start_sync(agent, "Hello.").result(PATIENCE)
            assert sold_out.start().wait(PATIENCE).status == "failed"
            until_waiting(order.start(delay=86_400))
            system.page("/v1/runs")
            eventually(lambda: system.pair.archive()["archivedRuns"] == 3)


@fires("HoldfastStoreDown", "HoldfastWaitsForServer", "HoldfastGatewayErrors")
def store_is_down(system):
    system.serve(order)
    system.pair.store.stop()
    try:
        with system.observed('holdfast_server_waits_total{instance="worker"'), pytest.raises(OSError, match="503"):
            system.page("/v1/runs")
    finally:
        system.pair.store.start()


@fires("HoldfastStoreNearlyFull")
def store_is_nearly_full(system):
    system.serve(order)
    store = system.pair.store.client
    # The buffers of the connections come and go, and must be small beside the data.
    store.setrange("ballast", 50_000_000, "x")
    store.config_set("maxmemory", int(store.info("memory")["used_memory"] / 0.9))
    with system.observed():
        order.start().result(PATIENCE)


@fires("HoldfastRunsFail")
def runs_fail(system):
    with ScriptedModel([{"say": "Hello."}]) as model:
        (broken := assistant(model.url)).output_validator(lambda output: 1 / 0)
        system.serve(broken)
        with system.observed():
            assert start_sync(broken, "Hello.").wait(PATIENCE).status == "failed"


@fires("HoldfastUnfinishedWork", "HoldfastRunsFail")
def undo_fails(system):
    def unbook(_):
        raise hf.Refused("the books are closed")

    def book(run):
        run.step(str, "paid", undo=unbook)
        run.receive("dispatch")

    system.serve(booking := hf.Workflow(book, refusals=()))
    until_waiting(handle := booking.start())
    with system.observed():
        handle.cancel()
        assert handle.wait(PATIENCE).unfinished


@fires("HoldfastRunsWithoutWorker")
def worker_has_stopped(system):
    system.serve(order)
    order.start().result(PATIENCE)
    system.stop_worker()
    with system.observed():
        order.start()


@fires("HoldfastRunsWithoutWorker")
def worker_is_killed_in_a_step(system):
    code = "import os, holdfast_agents as hf\n"
    code += "hf.serve(hf.Workflow(lambda run: run.step(os.killpg, 0, 9), name='deadly'), lease=1)"
    with system.observed("holdfast_runs_unserved"):
        system.client.start("deadly")
        subprocess.run([sys.executable, "-c", code], start_new_session=True, timeout=PATIENCE, check=False)
        system.scrape_above(0, "holdfast_runs_unserved")


@fires("HoldfastQueueDelay")
def worker_is_busy(system):
    begun, released = threading.Event(), threading.Event()
    slow = hf.Workflow(lambda run: run.step(lambda: begun.set() or released.wait(PATIENCE)), name="slow")
    system.serve(slow, concurrency=1)
    try:
        slow.start()
        assert begun.wait(PATIENCE)
        for _ in range(3):
            slow.start()
        system.observe_age("holdfast_job_queue_latency_seconds")
    finally:
        released.set()


@fires("HoldfastRunsWaitForCode")
def code_has_a_bug(system):
    system.serve(buggy := hf.Workflow(lambda run: [pay(1), 1 / 0], name="buggy", refusals=()))
    buggy.start()
    system.observe_age("holdfast_runs_parked_oldest_seconds")


@fires("HoldfastRunsHeld")
def switch_holds_a_run(system):
    system.client.effects.switch("hold", agent="order")
    system.serve(order)
    order.start()
    system.observe_age("holdfast_runs_parked_oldest_seconds")


@fires("HoldfastCapNearlyUsed")
def cap_is_nearly_used(system):
    system.client.effects.cap("payments", 100, tool="pay", sum="cents", within=3600)
    system.serve(order)
    with system.observed():
        order.start(95).result(PATIENCE)


@fires("HoldfastApprovalWaits")
def nobody_answers(system):
    refund = hf.tool(name="refund", approve=True)(lambda: None)
    system.serve(asking := hf.Workflow(lambda run: refund(), name="asking"))
    until_waiting(asking.start())
    system.observe_age("holdfast_approval_oldest_seconds")


@fires("HoldfastModelErrors", "HoldfastRunsWaitForServer")
def model_is_away(system):
    # A port that is bound and does not listen refuses each connection.
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        system.serve(agent := assistant(f"http://127.0.0.1:{closed.getsockname()[1]}/v1"))
        start_sync(agent, "Hello.")
        system.scrape_above(0, "holdfast_runs_parked_oldest_seconds")
        with system.observed("holdfast_model_requests_total"):
            until_waiting(start_sync(agent, "Hello."))
        system.stop_worker()


@fires("HoldfastCostHigh")
def model_is_expensive(system):
    with ScriptedModel([{"say": "Hello."}]) as model:
        system.serve(agent := assistant(model.url), price=1_000_000)
        with system.observed("holdfast_run_cost_total"):
            start_sync(agent, "Hello.").result(PATIENCE)


@fires("HoldfastOutboxStuck")
def outbox_has_no_relay(system):
    application_database(system)
    system.serve(order)
    with psycopg.connect(system.pair.archive_url) as connection:
        order.start(transaction=connection)
    system.observe_age("holdfast_outbox_oldest_seconds")


@fires("HoldfastOutboxStuck")
def outbox_has_a_refused_row(system):
    database = application_database(system)
    with psycopg.connect(system.pair.archive_url) as connection:
        system.client.send("nobody", "paid", transaction=connection)
    with system.observed("holdfast_outbox_failed"):
        system.serve(order, database)


@fires("HoldfastOutboxStuck")
def outbox_is_held_by_a_relay_that_hangs(system):
    database = application_database(system)
    with psycopg.connect(system.pair.archive_url) as connection:
        connection.execute("SELECT pg_advisory_lock(hashtext('holdfast.outbox'))")
        order.start(transaction=connection)
        connection.commit()
        system.serve(order, database)
        system.scrape_above(0, 'holdfast_outbox_relay_up{instance="gateway"')
        system.observe_age("holdfast_outbox_oldest_seconds")


@fires("HoldfastArchiveAway", possible=["HoldfastWaitsForServer"])
def archive_is_away(system):
    system.serve(order)
    with ExitStack() as restart, system.observed():
        system.pair.postgres.stop()
        restart.callback(system.pair.postgres.start)


@fires("HoldfastArchiveBehind", possible=["HoldfastWaitsForServer"])
def archive_is_restored_from_an_old_dump(system):
    system.serve(order)
    dump = system.pair.dump()
    order.start().result(PATIENCE)
    system.pair.move()
    with system.observed():
        system.pair.restore_archive(dump)


@fires("HoldfastArchiveBacklog")
def archive_refuses_a_run(system):
    system.pair.archive("--move-after", "0s")
    system.pair.sql("ALTER TABLE holdfast_archive.run ADD CONSTRAINT picky CHECK (id <> 'refused')")
    system.serve(order)
    with system.observed("holdfast_archive_stuck_items"):
        order.start(id="refused").result(PATIENCE)


@fires("HoldfastArchiveBacklog")
def no_worker_moves_runs_to_the_archive(system):
    system.serve(order)
    order.start().result(PATIENCE)
    system.stop_worker()
    system.pair.archive("--move-after", "0s")
    system.observe_age("holdfast_archive_backlog_seconds")


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_a_scenario_fires_its_alerts_and_no_others(system, scenario):
    scenario(system)
    system.assert_firing(*SCENARIOS[scenario])


def test_each_alert_has_a_scenario():
    assert {alert for alerts, _ in SCENARIOS.values() for alert in alerts} == set(shipped_alerts())
