"""A marker is planted in every input of every kind of run, and searched for in all that the servers keep."""

import base64
import contextlib
import dataclasses
import http.server
import json
import os
import re
import secrets
import threading
import zlib
from unittest import mock

import pytest
from archive_support import command
from desks import Desk, calling
from support import PATIENCE, holdfast, worker
from test_archive import FRAMEWORKS, PICTURE, gateway, served
from test_transaction_agents import call

import holdfast_agents as hf

PLACES = (
    "input argument result large token custom question answer event successor error secret cancellation value read "
    "prompt reply attachment fact vote schedule published request " + " ".join(FRAMEWORKS)
).split()
# The index of facts has the stems of words, so a marker is a word that is its own stem.
MARK = {place: f"zq{place.replace('_', '')}qz" for place in PLACES}
is_mended = []


@hf.workflow
def everything(run, text: str) -> list:
    def work(argument):
        hf.emit(MARK["token"])
        hf.emit("note", {"text": MARK["custom"]})
        return MARK["result"]

    result = run.step(work, MARK["argument"])
    large = run.step(lambda: "y" * 1_100_000 + MARK["large"])
    run.perform(hf.Step(str, MARK["read"]).options(effect="pure", reads="order/1"))
    run.ask("ship", {"to": MARK["question"]})
    return [text, result, large[-20:].lstrip("y"), run.receive("paid"), run.context["pin"] == MARK["secret"]]


@hf.workflow
def chain(run, text: str = "") -> str:
    if not text:
        run.publish("state", MARK["published"])
        run.reply(event := run.next_event("echo"), event.data)
    return text or run.continue_as_new(MARK["successor"])


@hf.workflow
def failing(run) -> bool:
    if not is_mended:
        raise ValueError(MARK["error"])
    return run.context["pin"] == MARK["secret"]


# A bug parks a workflow. Only the run of a framework fails for it, and then joins a group of failures.
failing._origin = dataclasses.replace(failing._origin, framework="own")


@hf.workflow
def asking(run) -> None:
    run.ask("ship", {})


AGENT = """
name: clerk
model: scripted:script.json
tools:
  - memory: notes
  - {name: pay, description: Pays., arguments: {to: string}, command: ["true"], approve: always, approvers: 2}
"""


class Data:
    """Runs of all kinds. Some have ended and moved to the archive, and some wait in the store."""

    def __init__(self, pair, scripted, receiver):
        url, self.events = receiver
        self.pair, self.client, self.folder = pair, pair.client, pair.folder
        is_mended.clear()
        scripted(lambda messages: {"say": "".join(f"+{one.text}" for one in messages if one.role == "user")})
        self.ask = {framework: served(kind, framework) for framework, kind in FRAMEWORKS.items()}
        for framework, ask in self.ask.items():
            ask(MARK[framework], framework, framework)
        self.finish(self.begin("ended"))
        with gateway(self.folder, "x") as send:
            status, text = send("all", "/v1/runs", {"agent": "failing", "input": "{}", "id": "hooked", "webhook": url})
            assert status < 300, text
        with worker(chain, failing, everything):
            self.client.wait("hooked", timeout=PATIENCE)
            chain.start(id="chain").request("echo", MARK["request"], key="1", timeout=PATIENCE)
            chain.handle("chain").result(PATIENCE)
            self.client.wait(failing.start(id="failed", secrets={"pin": MARK["secret"]}), timeout=PATIENCE)
            self.begin("cancelled").cancel(MARK["cancellation"])
            self.client.wait("cancelled", timeout=PATIENCE)
        (self.folder / "a.png").write_bytes(PICTURE + MARK["attachment"].encode())
        remember = {"tool": "remember", "arguments": {"name": "diet", "text": f"likes {MARK['fact']}"}}
        self.run_agent("agent", [{"calls": [remember]}, {"say": MARK["reply"]}], "--attach", self.folder / "a.png")
        pair.move()
        self.run_agent("voted", [{"calls": [{"tool": "pay", "arguments": {"to": MARK["vote"]}}]}, {"say": "Paid."}])
        self.client.approve(*self.client.questions("voted"), {"to": MARK["vote"]}, by="ann")
        self.waiting = self.begin("waiting")
        self.client.map("own").write(put={"key": MARK["value"]})
        self.client.schedule("nightly", "0 0 1 1 *", "chain", MARK["schedule"])
        self.client.runs()

    def run_agent(self, id, turns, *more):
        (self.folder / "script.json").write_text(json.dumps({"turns": turns}))
        (file := self.folder / "clerk.yml").write_text(AGENT)
        status, text = command("agent", "run", file, MARK["prompt"], "--run-id", id, "--thread", id, "--json", *more)
        assert status == (77 if id == "voted" else 0), text

    def begin(self, id):
        with pytest.raises(hf.RunWaiting):
            everything.run(MARK["input"], id=id, thread=id, secrets={"pin": MARK["secret"]})
        return self.client.handle(id)

    def finish(self, handle):
        self.client.approve(*self.client.questions(handle), {"to": MARK["answer"]})
        handle.send("paid", MARK["event"])
        with worker(everything):
            assert handle.result(PATIENCE) == [*(MARK[one] for one in ("input", "result", "large", "event")), True]

    def check(self):
        """All of it is readable, and goes on."""
        client = self.client
        self.finish(self.waiting)
        for id in ("ended", "waiting"):
            streamed = str(list(client.stream(id)))
            assert MARK["token"] in streamed and MARK["custom"] in streamed
        assert client.handle("chain").result(PATIENCE) == MARK["successor"]
        assert client.handle("chain").published() == {"state": MARK["published"]}
        assert client.handle("chain").request("echo", key="1") == MARK["request"]
        listed = str(list(client.runs()))
        assert MARK["input"] in listed
        with gateway(self.folder, "x") as send:
            assert MARK["error"] in send("all", "/v1/failures")[1]
        with mock.patch.dict(os.environ, HOLDFAST_WEBHOOK_SECRET="whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"):
            holdfast("worker", "default", "--burst", "--deliver-webhooks", "--internal-webhooks")
        assert [(event["run"], MARK["error"] in event["reason"]) for event in self.events] == [("hooked", True)]
        exported = holdfast("agent", "export")
        assert base64.b64encode(PICTURE + MARK["attachment"].encode()).decode() in exported
        assert all(MARK[place] in exported for place in ("cancellation", "reply", "large", "langgraph"))
        is_mended.append(True)
        client.reopen("failed")
        assert failing.run(id="failed") is True
        for framework, ask in self.ask.items():
            assert ask("two", f"{framework}-2", framework) == f"+{MARK[framework]}+two"
        client.approve(*client.questions("voted"), {"to": MARK["vote"]}, by="bob")
        assert not client.questions("voted")
        self.run_agent("recall", [{"calls": [{"tool": "recall", "arguments": {"about": MARK["fact"]}}]}, {"say": "."}])
        assert f"likes {MARK['fact']}" in str(client.journal("recall"))
        assert list(client.map("own").range()) == [("key", MARK["value"])]
        assert MARK["schedule"] in str(client.schedules())

    def found(self, history=True):
        """The places whose markers are in Redis's keys, in a dump, and with `history` in both servers' logs."""
        store, texts = self.pair.store, [self.pair.dump().read_bytes()]
        store.client.config_set("rdbcompression", "no")
        texts.append(store.back_up().read_bytes())
        if history:
            texts += [file.read_bytes() for file in store.directory.rglob("*.aof")]
        texts += [bytes.fromhex(digits.decode()) for digits in re.findall(rb"\\\\x([0-9a-f]+)", texts[0])]
        for text in list(texts):
            for start in re.finditer(rb"\x78[\x01\x5e\x9c\xda]", text):
                with contextlib.suppress(zlib.error):
                    texts.append(zlib.decompressobj().decompress(text[start.start() : start.start() + 100_000]))
        whole = b"\n".join(texts)
        return {place for place, marker in MARK.items() if any(form in whole for form in forms(marker))}


def forms(marker):
    """The marker, and the part of its Base64 that does not depend on its neighbours, for each offset."""
    return [marker.encode()] + [base64.b64encode(marker[skip:].encode())[:-4] for skip in range(3) if len(marker) > 11]


@pytest.fixture
def keys(pair, monkeypatch):
    """Adds a key to the file of the commands and of the client's next connection."""
    file = pair.folder / "keys"

    def add():
        with file.open("a") as lines:
            print(secrets.token_hex(32), file=lines)
        monkeypatch.setenv("HOLDFAST_ENCRYPTION_KEYS", str(file))
        return file

    return add


@pytest.fixture
def receiver():
    """The URL for webhooks, and the data of those that have arrived."""
    events = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            events.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["data"])
            self.send_response(204)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}", events
        server.shutdown()


def encrypt(*options):
    return json.loads(holdfast("agent", "encrypt", "--json", *options))


def test_clear_data_are_found_and_one_command_encrypts_them(pair, scripted, receiver, keys):
    data = Data(pair, scripted, receiver)
    assert data.found() == set(PLACES) - {"secret"}
    keys()
    assert 0 < encrypt("--dry-run")["clearValues"] < encrypt()["rewrittenValues"]
    assert data.found(history=False) == set()
    # This client has begun without keys.
    with pytest.raises(hf.Unavailable, match="this process has no keys"):
        pair.client.send("waiting", "paid", MARK["event"])
    pair.client.close()
    data.check()


def test_with_a_key_no_marker_is_stored_and_the_key_is_replaced_while_runs_wait(pair, scripted, receiver, keys, capfd):
    file = keys()
    data = Data(pair, scripted, receiver)
    keys()
    assert [key["needed"] for key in encrypt("--dry-run")["keys"]] == [True, True]
    report = encrypt()
    assert [key["needed"] for key in report["keys"]] == [False, True] and report["clearValues"] == 0
    file.write_text(file.read_text().split()[1])
    # The client still has the first key, and learns of the second from the store.
    data.check()
    pair.move()
    assert data.found() == set() and encrypt()["rewrittenValues"] == 0
    logs = "".join(capfd.readouterr())
    assert [marker for marker in MARK.values() if marker in logs] == []


def test_a_missing_key_a_wrong_key_and_a_changed_value_give_clear_errors_and_lose_nothing(pair, keys):
    keys()
    with pytest.raises(hf.RunWaiting):
        asking.run(id="waiting")
    before = pair.client.journal("waiting")
    for setting, sentence in (("", "this process has no keys"), (secrets.token_hex(32), "not among the keys")):
        for words in (["show", "waiting"], ["list"], ["cancel", "waiting"], ["say", "waiting", "Hi."], ["encrypt"]):
            status, text = command("agent", *words, HOLDFAST_ENCRYPTION_KEYS=setting)
            assert status == 2 and (sentence in text or "there are no keys" in text), text
    with hf.Client(encryption_keys=secrets.token_hex(32)) as stranger:
        for request in (lambda: stranger.start("chain", "text"), lambda: stranger.map("own").write(put={"a": "b"})):
            with pytest.raises(hf.Unavailable, match="not among the keys"):
                request()
    assert pair.client.journal("waiting") == before and len(pair.client.runs()) == 1
    store, key = pair.store.client, "rq:hf:journal:waiting"
    store.copy(key, "intact")
    entries = store.xrange(key)
    store.delete(key)
    for id, fields in entries:
        data = fields[b"data"]
        changed = data[:40] + (b"A" if data[40:41] != b"A" else b"B") + data[41:]
        store.xadd(key, fields | {b"data": changed if id == b"2-0" else data}, id)
    status, text = command("agent", "show", "waiting")
    assert status == 1 and "the entry 2 of the run waiting" in text and "was changed" in text, text
    store.rename("intact", key)
    assert pair.client.journal("waiting") == before


def test_only_the_command_activates_another_key(pair, keys):
    first = keys().read_text().strip()
    pair.client.map("own").write(put={"a": "1"})
    file = keys()
    with hf.Client(encryption_keys=str(file)) as early, hf.Client(encryption_keys=first) as lagging:
        early.map("own").write(put={"b": "2"})
        lagging.map("own").write(put={"c": "3"})
        assert lagging.map("own").read("b") == ["2"]
        assert '"action":"activate_key"' in command("agent", "encrypt", HOLDFAST_AUDIT="")[1]
        early.map("own").write(put={"d": "4"})
    assert [key["needed"] for key in encrypt("--dry-run")["keys"]] == [False, True]


def test_the_reads_of_earlier_messages_stay_encrypted(open_shop, pair, scripted, keys):
    keys()
    desk = Desk(shop := open_shop("psycopg", strict=True), "pydantic_ai", scripted)
    for id in (1, 987654321):
        desk.say(calling(call("owed", id=id)))
    [thread] = pair.store.client.keys(f"*:hf:thread:{desk.thread}")
    assert "987654321" not in str(pair.store.client.hgetall(thread))
    shop.refund(1, 5)
    assert "now gives: 95" in desk.say(calling(call("pay", id=1, cents=100)))
