"""Runs of different names take turns, and a run that pauses between attempts leaves its slot to others."""

import math
from random import Random

import pytest
from support import PATIENCE, eventually, worker

import holdfast_agents as hf


@pytest.fixture
def own():
    """Workers of other tests would give each name a queue of its own."""
    with hf.LocalCluster(nodes=1):
        yield hf.default_client()


def order_of(client, names):
    """Queue one run for each of the names, and return their numbers in the order in which they begin."""
    begun = []
    runs = [client.start(name, number) for number, name in enumerate(names)]

    async def note(run, number: int):
        begun.append(number)

    with worker(*(hf.Workflow(note, name=name) for name in set(names)), concurrency=1, client=client):
        for run in runs:
            client.handle(run).result(PATIENCE)
    return begun


def test_a_batch_buries_no_chat(own):
    assert order_of(own, ["mail"] * 150 + ["chat"] * 3)[:6] == [0, 150, 1, 151, 2, 152]


def test_each_name_keeps_its_order_and_every_run_begins_once(own):
    names = Random(1).choices("abcd", [8, 4, 1, 1], k=100)
    order = order_of(own, names)
    assert sorted(order, key=names.__getitem__) == sorted(range(100), key=names.__getitem__)
    assert {names[number] for number in order[:4]} == set("abcd")


class Mail:
    """Its step fails until a chat has run, or else `most` times."""

    def __init__(self, most):
        self.events = []

        @hf.tool(effect="idempotent", retry=hf.Retry(pause=0.4))
        def send():
            self.events.append("attempt")
            if "chat" not in self.events and len(self.events) < most:
                raise ConnectionError("the mail service is down")

        self.send = send

    def run_beside_a_chat(self, client, code):
        chat = hf.Workflow(lambda run: self.events.append("chat"), name="chat")
        with worker(hf.Workflow(code, name="mail"), chat, concurrency=1, client=client):
            mail = client.start("mail")
            eventually(lambda: self.events)
            for run in (client.start("chat"), mail):
                client.handle(run).result(PATIENCE)
        return self.events


def test_a_pause_between_attempts_holds_no_slot(own):
    mail = Mail(most=math.inf)
    assert mail.run_beside_a_chat(own, lambda run: mail.send())[-2:] == ["chat", "attempt"]


def test_code_that_holds_a_lock_keeps_it_through_short_pauses(own):
    mail = Mail(most=4)

    def locked(run):
        with hf.lock("outbox"):
            mail.send()

    assert mail.run_beside_a_chat(own, locked) == ["attempt"] * 4 + ["chat"]
