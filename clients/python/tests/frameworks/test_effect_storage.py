"""Switches, caps and the list of effects with kills, on Redis Cluster, in the archive and with encryption."""

import os
import random
import secrets
import sys

import pytest
from archive_support import installation
from support import PATIENCE, eventually, holdfast, worker

import holdfast_agents as hf

RUNS = 200
CAP = 5000


@pytest.mark.parametrize("options", [(), ("--nodes", "0", "--shards", "3")], ids=["one Redis", "Redis Cluster"])
def test_a_cap_is_never_exceeded_and_nothing_stays_reserved(launch, postgres_server, monkeypatch, effects, options):
    luck = random.Random(int(os.environ.get("HOLDFAST_SEED", "1")))

    def is_over():
        for number, process in enumerate(workers):
            if process.poll() is not None or (len(kills) < 6 and luck.random() < 0.02):
                process.kill()
                workers[number] = launch(sys.executable, "capped.py", str(luck.random()))
                kills.append(number)
        # A refusal after a kill leaves the outcome unknown, and such a call keeps its share.
        for question in client.questions():
            client.cancel(question.run)
        return client.count(status=["pending", "queued", "running", "waiting"]) == 0

    with installation(postgres_server, monkeypatch, *options) as both:
        monkeypatch.delenv("HOLDFAST_ARCHIVE")
        kills = []
        with hf.Client(store=both.store_url) as client:
            client.effects.cap("payments", CAP, tool="pay", sum="cents", within=3600)
            for _ in range(RUNS):
                client.start("capped", {"cents": luck.randrange(1, 100), "is_refused": luck.random() < 0.2})
            workers = [launch(sys.executable, "capped.py", str(luck.random())) for _ in range(3)]
            eventually(is_over, pause=0.1)
            paid = sum(int(line.split()[1]) for line in set(effects.lines()))
            found = client.effects.list(tool="pay", limit=1000).effects
            unknown = sum(effect.arguments["cents"] for effect in found if effect.state == "unknown")
            assert kills
            assert CAP / 2 < paid <= CAP
            assert sum(effect.arguments["cents"] for effect in found if effect.state == "done") == paid
            assert client.effects.status().caps[0].total == paid + unknown <= CAP


def test_effects_are_listed_and_undone_from_an_encrypted_archive(controls, postgres_server, monkeypatch):
    undone = []
    monkeypatch.setenv("HOLDFAST_ENCRYPTION_KEYS", secrets.token_hex(32))
    with installation(postgres_server, monkeypatch) as both:

        @hf.tool(undo=lambda to: undone.append(to))
        def invite(to: str) -> str:
            return str(both.client.start("reminder", id=f"remind-{len(to)}"))

        holdfast("agent", "archive")
        both.client.effects.cap("invitations", 5, tool="invite", within=3600, each="to")
        hf.run_sync("host", lambda run: invite("a-secret-address"), id="party", context={"customer": "ann"})
        both.client.cancel("remind-16")
        both.move()
        with both.redis as store:
            assert not any("a-secret" in key for key in store.scan_iter())
        assert (both.stored("party"), both.rows("a-secret")) == ([], 0)
        for selection in ({"tool": "invite"}, {"agent": "host"}, {"context": {"customer": "ann"}}):
            [effect] = both.client.effects.list(**selection).effects
            assert (effect.arguments, effect.started_runs) == ({"to": "a-secret-address"}, ["remind-16"])
        with worker(invite):
            both.client.effects.undo(both.client.effects.plan_undo([effect])).result(PATIENCE)
        both.move()
        assert (undone, both.client.effects.list(tool="invite").effects[0].state) == (["a-secret-address"], "undone")
