"""Drives Examples/chat in Chromium, and runs the code of its guide."""

import json
import os
import re
import runpy
import shutil
import socket
import subprocess
import sys
import threading
import uuid
from pathlib import Path

import pytest
from fastapi.testclient import TestClient
from langchain_openai import ChatOpenAI
from selenium import webdriver
from support import PATIENCE, eventually

import holdfast_agents as hf
from holdfast_agents.testing import ScriptedModel

HERE = Path(__file__).parent
EXAMPLE = HERE.parents[3] / "Examples/chat"
FIRST_TRY = "One moment, please. Nobody ever reads this."
SECOND_TRY = "Invoice 17 is open, so I will pay it."
REPORT = "Done. I sent €240 to Harbour Print, and the bank confirmed it with receipt 1."


class Page(webdriver.Chrome):
    def texts(self, selector):
        return self.execute_script(
            "return [...document.querySelectorAll(arguments[0])].map(e => e.innerText)", selector
        )

    def shows(self, selector, *texts):
        try:
            eventually(lambda: self.texts(selector) == list(texts), pause=0.1)
        except AssertionError:
            pytest.fail(f"{selector} never was {texts}. The page has: {self.texts('body')}")

    def press(self, label):
        eventually(lambda: self.find_elements("xpath", f"//button[normalize-space()='{label}']"), pause=0.1)[0].click()

    def write(self, text):
        self.find_element("name", "text").send_keys(text + "\n")


@pytest.fixture
def page(monkeypatch):
    monkeypatch.setenv("no_proxy", "localhost,127.0.0.1")
    assert shutil.which("chromedriver"), "Chromium's driver is not installed: run `make setup`"
    options = webdriver.ChromeOptions()
    for argument in ("--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-proxy-server"):
        options.add_argument(argument)
    options.add_argument("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
    with Page(options, webdriver.ChromeService(shutil.which("chromedriver"))) as page:
        yield page


@pytest.fixture
def gates():
    """The model waits at each of these words until the test lets it go on."""
    gates = {" please.": threading.Event(), " Nobody": threading.Event(), " so": threading.Event()}
    yield gates
    for gate in gates.values():
        gate.set()


@pytest.fixture
def servers(monkeypatch, effects, gates):
    monkeypatch.syspath_prepend(EXAMPLE)
    import demo
    import script

    tries = iter([FIRST_TRY])

    def answer(messages):
        turn = script.answer(messages)
        return turn | {"say": next(tries, SECOND_TRY)} if turn.keys() == {"say", "calls"} else turn

    paths = os.pathsep.join(map(str, (HERE, HERE.parent, HERE.parents[1] / "src")))
    variables = {"CHAT_MODEL": "scripted", "PYTHONPATH": paths}
    with (
        ScriptedModel(answer, on_token=lambda word: word in gates and gates[word].wait()) as model,
        socket.create_server(("127.0.0.1", 0)) as listener,
        demo.running(listener, model.environment | variables, "gated_chat:app") as servers,
    ):
        yield servers


def test_a_chat_survives_a_reload_and_two_kills(servers, page, gates, effects):
    page.get(servers.url)
    page.write("Pay invoice 17")
    page.shows(".text", "One moment,")
    page.refresh()
    page.shows(".user, .text", "Pay invoice 17", "One moment,")
    gates[" please."].set()
    page.shows(".text", "One moment, please.")

    servers.kill()
    page.shows("#notice", "The connection is lost. Reconnecting…")
    servers.start()
    page.shows(".text", "Invoice 17 is open,")
    gates[" so"].set()
    page.shows(".text, .question button", SECOND_TRY, "Approve", "Deny")
    assert effects.lines() == []

    chat = page.current_window_handle
    page.switch_to.new_window()
    page.get(servers.dashboard_link)
    page.get(f"{servers.url}/dashboard")
    page.press("Approve")
    eventually(effects.lines)
    servers.kill()
    servers.start()
    page.switch_to.window(chat)

    for _ in ("as it was streamed", "after a reload"):
        page.shows(".user, [aria-busy=false] :is(p, footer)", "Pay invoice 17", SECOND_TRY, "✓ Approved", REPORT)
        page.shows("#ledger strong", "€240")
        page.refresh()
    assert len(effects.lines()) == 2, "the kill did not make the run ask the bank again"


def test_stop_ends_an_answer_while_the_model_is_silent(servers, page, gates, effects):
    page.get(servers.url)
    page.write("Pay invoice 17")
    page.shows(".text", "One moment,")
    page.press("Stop")
    page.shows("[aria-busy=false] p", "One moment,", "Stopped.")
    page.write("Which invoices are open?")
    eventually(lambda: "To pay one" in "".join(page.texts("[aria-busy=false] .text")), pause=0.1)
    assert effects.lines() == [] and not page.find_element("id", "stop").is_displayed()


def test_the_demo_starts_with_one_command_and_asks_on_its_own_page(page):
    command, wish = [sys.executable, EXAMPLE / "demo.py", "--port=0"], "Pay <b>invoice</b> 18"
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as demo:
        try:
            page.get(re.search(r"http\S+", demo.stdout.readline())[0])
            page.write(wish)
            page.write("Pay invoice 17")
            page.press("Deny")
            page.shows("[aria-busy=false] footer", "Not approved")
            page.press("Approve")
            page.shows("#ledger span", "Harbour Print")
            assert page.texts(".user") == [wish, "Pay invoice 17"] and page.texts(".text")[-1] == REPORT
        finally:
            demo.terminate()
        assert demo.wait(PATIENCE) == 0


def test_a_customer_answers_approvals_only_and_finds_the_history(scripted, client, effects, monkeypatch):
    def transfer(*payment):
        effects.add("paid")
        raise hf.NotStorable("The bank's answer is unreadable.")

    model = scripted(
        [{"calls": [{"tool": "pay", "arguments": {"invoice": 17, "payee": "A", "euros": 1}}]}, {"say": REPORT}]
    )
    monkeypatch.syspath_prepend(EXAMPLE)
    monkeypatch.setenv("CHAT_MODEL", "scripted")
    monkeypatch.setattr("bank.transfer", transfer)
    chat, message = uuid.uuid4(), uuid.uuid4()
    path, run = f"/chats/{chat}/messages/{message}", f"{chat}.{message}"
    with TestClient(runpy.run_path(str(EXAMPLE / "app.py"))["app"]) as browser:
        browser.put(path, json={"text": "Pay."}).raise_for_status()
        for reason, status in (("permission", 200), ("unknown", 403)):
            (question,) = eventually(lambda why=reason: [each for each in client.questions(run) if each.reason == why])
            assert (
                browser.put(f"{path}/decision", json={"question": question.id, "approved": True}).status_code == status
            )
        client.settle(question, {"receipt": 1})
        client.handle(run).result()
        assert browser.get(f"/chats/{chat}/messages").json() == [{"id": str(message), "text": "Pay.", "answer": REPORT}]
        assert browser.get(f"/chats/{chat}/messages/{chat}/stream").json() == {"detail": "Not Found"}
    assert effects.lines() == ["paid"] and len(model.requests) == 2


def test_the_guide(scripted, client, name, effects):
    def pay() -> None:
        """Pays."""
        effects.add("paid")

    model = scripted([{"calls": [{"tool": "pay"}]}, {"say": REPORT}])
    names = {"pay": pay, "model": ChatOpenAI(model="scripted", base_url=model.url)}
    guide = (EXAMPLE.parents[1] / "docs/python/chat.md").read_text()
    exec("".join(re.findall(r"```python\n(.*?)```", guide, re.DOTALL)[:4]), names)
    with TestClient(names["app"]) as browser:
        for _ in range(2):
            browser.put(f"/chats/{name}/messages/{name}", json={"text": "Pay."}).raise_for_status()
        (question,) = client.wait(name).questions
        browser.put(f"/answers/{name}/approvals/{question.id}").raise_for_status()

        def events(cursor=""):
            body = browser.get(f"/answers/{name}", headers={"Last-Event-ID": cursor}).text
            return [json.loads(data) for data in re.findall(r"^data: (.*)", body, re.MULTILINE)]

        assert browser.get("/answers/unknown").status_code == 404
        whole = events()
        assert [event["kind"] for event in whole] == ["question", "decision", "text", "end"]
        assert whole[2]["text"] == REPORT and events(whole[1]["cursor"]) == whole[2:] and effects.lines() == ["paid"]
        assert browser.get(f"/chats/{name}").json() == [["human", "Pay."], ["ai", REPORT]]
