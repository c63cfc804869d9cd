"""Steps whose unknown outcome is looked up, and the mail recipe of docs/python/look-ups.md."""

import dataclasses
import functools
import imaplib
import os
import re
import signal
import smtplib
import socketserver
import sys
import threading
from contextlib import contextmanager
from pathlib import Path

import pytest
from support import PATIENCE, eventually, execute, state, until_asked

import holdfast_agents as hf

GUIDE = (Path(__file__).parents[3] / "docs/python/look-ups.md").read_text()


@dataclasses.dataclass
class Receipt:
    key: str
    cents: int


def test_a_found_result_has_the_type_of_the_step(client, name):
    def pay(cents: int) -> Receipt:
        raise ConnectionError("no answer")

    async def find(call):
        return hf.Found(Receipt(call.key, call.arguments["cents"]))

    async def code(run):
        receipt = await run.step(pay, 5, look_up=hf.LookUp(find))
        return receipt == Receipt(f"{name}:1:0", 5)

    assert execute(name, code) is True


def test_not_found_repeats_a_function_that_has_failed(client, name):
    def pay() -> int:
        if hf.call().attempt == 1:
            raise ConnectionError("no answer")
        return hf.call().attempt

    assert execute(name, lambda run: run.step(pay, look_up=hf.LookUp(lambda _: hf.NOT_FOUND, lands_within=0))) == 2


@pytest.mark.parametrize("answer", [None, []])
def test_another_answer_decides_nothing(client, name, answer):
    look_up = hf.LookUp(lambda _: answer, lands_within=0)
    question = until_asked(name, lambda run: run.step(lambda: 1 / 0, name="pay", look_up=look_up))
    assert f"it returned {answer}, and neither" in str(question)


def test_a_function_that_runs_on_after_its_time_limit_is_not_repeated(client, name):
    attempts, may_end = [], threading.Event()

    def pay():
        attempts.append(hf.call().attempt)
        may_end.wait(PATIENCE)

    async def code(run):
        await run.step(pay, timeout=0.2, look_up=hf.LookUp(lambda _: hf.NOT_FOUND, lands_within=0))

    try:
        assert "not known to have stopped" in str(until_asked(name, code))
    finally:
        may_end.set()
    assert attempts in ([], [1])


@pytest.mark.parametrize("fault", ["kill-before", "kill-after"])
def test_a_killed_process_needs_no_person(launch, effects, name, fault):
    assert launch(sys.executable, "payer.py", name, fault).wait(PATIENCE) == -signal.SIGKILL
    output = launch(sys.executable, "payer.py", name, fault).communicate(timeout=PATIENCE)[0]
    assert (output, effects.lines()) == ("receipt\n", [f"paid {name}:1:0"])


def test_a_paused_process_can_still_send_although_its_bridge_has_ended(launch, effects, name):
    first = launch(sys.executable, "payer.py", name, "pause")
    eventually(lambda: state(first.pid) == "T")
    os.kill(int(first.stdout.readline()), signal.SIGKILL)
    output = launch(sys.executable, "payer.py", name, "pause").communicate(timeout=PATIENCE)[0]
    assert "not known to have stopped" in output and effects.lines() == []


class Mailbox(socketserver.StreamRequestHandler):
    def say(self, *lines):
        self.wfile.write("".join(f"{line}\r\n" for line in lines).encode())


class SMTP(Mailbox):
    """Breaks the first connection after the mail's last line."""

    def handle(self):
        box = self.server.box
        self.say("220 ready")
        for line in self.rfile:
            word = line[:4].upper()
            if word == b"DATA":
                self.say("354 go on")
                box["mails"].append(b"".join(iter(self.rfile.readline, b".\r\n")).decode())
                if fault := box.pop("fault", None):
                    if fault == "lost":
                        box["mails"].clear()
                    return
            self.say({b"EHLO": "250-here\r\n250 AUTH PLAIN", b"AUTH": "235 ok", b"QUIT": "221 bye"}.get(word, "250 ok"))


class IMAP(Mailbox):
    def handle(self):
        self.say("* OK ready")
        for line in self.rfile:
            tag, command, *words = line.decode().split()
            if command == "SEARCH":
                header = f"{words[1]}: {words[2].strip(chr(34))}"
                mails = enumerate(self.server.box["mails"], 1)
                self.say("* SEARCH" + "".join(f" {number}" for number, mail in mails if header in mail))
            self.say(*{"CAPABILITY": ["* CAPABILITY IMAP4rev1"], "LOGOUT": ["* BYE"]}.get(command, []), f"{tag} OK ok")


@contextmanager
def serving(handler, box):
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as server:
        server.box = box
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


@pytest.mark.parametrize("fault", ["lost", "unanswered"])
def test_the_mail_recipe(client, name, monkeypatch, fault):
    box, names = {"mails": [], "fault": fault}, {}
    for variable, value in {"HOST": "127.0.0.1", "USER": "shop@shop.example", "PASSWORD": "none"}.items():
        monkeypatch.setenv(f"MAIL_{variable}", value)
    code = re.search(r"## A mail's Message-ID\n.*?```python\n(.*?)```", GUIDE, re.DOTALL)[1]
    exec(code.replace("lands_within=600", "lands_within=0.05"), names)
    with serving(SMTP, box) as smtp, serving(IMAP, box) as imap:
        monkeypatch.setattr(smtplib, "SMTP_SSL", functools.partial(smtplib.SMTP, port=smtp, local_hostname="here"))
        monkeypatch.setattr(imaplib, "IMAP4_SSL", functools.partial(imaplib.IMAP4, port=imap))
        result = execute(name, lambda run: run.step(names["send_mail"], "ann@shop.example", "Hello."))
    assert len(box["mails"]) == 1 and f"Message-ID: {result}" in box["mails"][0]
