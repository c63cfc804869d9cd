"""Users cannot tell whether a run is in the store or in the archive."""

import base64
import contextlib
import json
import os
import re
import subprocess
import urllib.error
import urllib.request
from datetime import UTC, datetime, timedelta

import pytest
from archive_support import chat, command, installation
from suite.chats import LangGraph, OpenAIAgents, PydanticAI
from support import PATIENCE, eventually, holdfast, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents.langgraph import HoldfastSaver

FRAMEWORKS = {"langgraph": LangGraph, "pydantic_ai": PydanticAI, "openai_agents": OpenAIAgents}
PICTURE = base64.b64decode(
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg=="
)
ODD = "ünï 'x\" %_\\"
is_broken = [True]


@hf.workflow
def order(run) -> int:
    run.step(lambda: [hf.emit("piece", "x" * 400) for _ in range(600)] and None)
    large = run.step(lambda: "y" * 1_200_000)
    run.ask("ship", {"to": "Rome"})
    return len(large) + run.child(part, 1) + run.receive("paid")


@hf.workflow
def part(run, number: int) -> int:
    return run.step(int, number)


@hf.workflow(refusals=ValueError)
def broken(run) -> str:
    run.child(part, 2)
    if is_broken:
        raise ValueError("it is broken \0 " + ODD)
    return run.context["pin"][:2]


@hf.workflow
def reader(run) -> str:
    return run.perform(hf.Step(str, 1).options(effect="pure", reads="order/1"))


@hf.workflow
def counter(run, count: int = 0) -> int:
    if (more := run.receive("add")) is None:
        return count
    return run.continue_as_new(count + more)


def repeat_prompts(messages):
    return {"say": "".join(f"+{message.text}" for message in messages if message.role == "user")}


def served(kind, name):
    """Returns ask(prompt, id, thread). The runs of workers keep their conversation in the store."""
    agent = kind(name, {})

    def ask(prompt, id, thread):
        with worker(agent.thing):
            agent.call("start_sync", prompt, thread, id=id)
            return hf.default_client().handle(id).result(PATIENCE)["output"]

    return ask


class World:
    """One ended run of each kind. The ids begin with the name."""

    def __init__(self, both, name, scripted, folder):
        self.client, self.name = both.client, name
        earlier = {run.id for run in self.client.runs(limit=1000)}
        self.ann = {"context": {"customer": f"{name}-ann"}}
        scripted(repeat_prompts)
        self.ask = {framework: served(kind, framework) for framework, kind in FRAMEWORKS.items()}
        for framework, ask in self.ask.items():
            ask("one", f"{name}-{framework}", f"{name}-{framework}")
        (folder / "script.json").write_text(json.dumps({"turns": [{"say": word} for word in ("One.", "Two.")]}))
        (folder / "a.png").write_bytes(PICTURE)
        self.agent = folder / "clerk.yml"
        self.agent.write_text("name: clerk\nmodel: scripted:script.json\nprice: {input: 1, output: 2}\n")
        self.run_agent("Look.", "agent", "--attach", folder / "a.png", "--label", f"note={ODD}")
        is_broken[:] = [True]
        with worker(order, part, broken, counter):
            handle = order.start(id=f"{name}-order", **self.ann)
            self.question = eventually(lambda: self.client.questions(handle))[0]
            self.client.approve(self.question)
            handle.send("paid", 5, key="once")
            chain = counter.start(id=f"{name}-chain")
            for amount in (1, 2, None):
                chain.send("add", amount, key=str(amount))
            until_waiting(cancelled := counter.start(id=f"{name}-{ODD}"))
            cancelled.cancel()
            for one in (handle, chain, cancelled, broken.start(id=f"{name}-broken", secrets={"pin": "12345678"})):
                self.client.wait(one, timeout=PATIENCE)
        # The ids of the later runs of a chain begin with another word.
        own = [run for run in self.client.runs(limit=1000) if run.id not in earlier]
        self.ids = sorted((run.id for run in own), key=lambda id: id if id.startswith(name) else "")

    def run_agent(self, text, id, *more):
        thread = f"{self.name}-clerk"
        return holdfast(
            "agent", "run", self.agent, text, "--run-id", f"{self.name}-{id}", "--thread", thread, "-q", *more
        )


def outcome(request):
    try:
        return request()
    except (hf.Error, ValueError) as error:
        return f"{type(error).__name__}: {error}"


@contextlib.contextmanager
def gateway(folder, name):
    """Yields a function that sends a request as a user who reaches all runs, or only some."""
    limits = {"all": [], "ann": ["--context", f"customer={name}-ann"], "clerk": ["--agent", "clerk"]}
    scopes = [word for scope in ("read", "run", "approve", "operate") for word in ("--scope", scope)]
    tokens = {
        user: holdfast("serve", "token", user, "--file", folder / "tokens", *scopes[: 8 - 2 * bool(more)], *more)
        for user, more in limits.items()
    }
    words = [os.environ["HOLDFAST_PROGRAM"], "serve", "--port", "0", "--tokens", folder / "tokens"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            url = next(found[0] for line in process.stdout if (found := re.search(r"http://[\d.:]+", line)))

            def send(user, path, body=None):
                headers = {"Authorization": f"Bearer {tokens[user].strip()}", "Content-Type": "application/json"}
                request = urllib.request.Request(url + path, body and json.dumps(body).encode(), headers)
                try:
                    with urllib.request.urlopen(request, timeout=PATIENCE) as response:
                        return response.status, response.read().decode()
                except urllib.error.HTTPError as refusal:
                    return refusal.code, refusal.read().decode()

            yield send
        finally:
            process.kill()


def pages(client, **conditions):
    found, before = [], None
    while True:
        found.append(list(page := client.runs(limit=3, before=before, **conditions)))
        if not (before := page.next):
            return found


def readings(world, send):
    """Each request that only reads, by its name."""
    client, name = world.client, world.name
    for id in [*world.ids, "nobody"]:
        path = "/v1/runs/" + urllib.request.quote(id, safe="")
        yield f"info {id}", lambda id=id: client.info(id)
        yield f"result {id}", lambda id=id: client.handle(id).result(PATIENCE)
        yield f"journal {id}", lambda id=id: (client.journal(id), client.journal(id, after=2), list(client.watch(id)))
        yield f"questions {id}", lambda id=id: client.questions(id)
        yield f"stream {id}", lambda id=id: (all := list(client.stream(id)), list(client.stream(id, all[0].cursor)))
        yield f"show {id}", lambda id=id: command("agent", "show", id, "--json")
        for end in ("", "/journal", "/events", "/stream"):
            yield f"GET {path}{end}", lambda path=path + end: send("all", path)
        yield f"reach {id}", lambda path=path: [send(user, path) for user in ("ann", "clerk")]
        yield f"page {id}", lambda path=path: send("all", path[3:])[0]
    middle = client.runs(limit=1000)[len(world.ids) // 2].updated
    for conditions in (
        {}, {"status": "failed"}, {"status": "waiting"}, {"name": ["part", "clerk"]}, {"labels": {"note": ODD}},
        {"search": ODD}, {"search": f"{name}-chain"}, {"search": "clerk"}, world.ann, {"name": "part", **world.ann},
        {"thread": f"{name}-clerk"}, {"parent": f"{name}-order"}, {"since": middle}, {"until": middle},
    ):  # fmt: skip
        yield f"runs {conditions}", lambda conditions=conditions: pages(client, **conditions)
    for words in ("list --json", "list --state failed --json", "export", "delete --older-than 1ms --dry-run"):
        yield words, lambda words=words: command("agent", *words.split())
    for path in ("runs", "runs?limit=2", "runs?agent=part&limit=1", f"runs?thread={name}-clerk", "failures"):
        yield f"GET {path}", lambda path=path: [send(user, f"/v1/{path}") for user in ("all", "ann", "clerk")]
    yield "the same start", lambda: order.start(id=f"{name}-order", **world.ann)
    yield "another start", lambda: order.start(id=f"{name}-chain")
    body = {"agent": "clerk", "input": "Hello.", "id": f"{name}-order"}
    yield "a start beyond the reach", lambda: send("clerk", "/v1/runs", body)


def test_reading_gives_the_same_answers_and_copies_nothing_back(archived, name, scripted, tmp_path):
    world = World(archived, name, scripted, tmp_path)
    with gateway(tmp_path, name) as send:
        before = {title: outcome(request) for title, request in readings(world, send)}
        metrics = send("all", "/metrics")[1]
        assert archived.move()["movedRuns"] == len(world.ids) == 12
        assert archived.stored() == []
        for title, request in readings(world, send):
            assert outcome(request) == before[title], title
        assert archived.stored() == []
        # A run that returns and leaves again is not counted again.
        archived.client.cancel(f"{name}-agent")
        archived.move()
        counters = r"holdfast_(?:runs_ended|run_tokens|run_cost)_total.*"
        assert re.findall(counters, send("all", "/metrics")[1]) == re.findall(counters, metrics) != []
    assert before[f"result {name}-order"] == 1_200_006 and len(before[f"stream {name}-order"][0]) > 600
    assert [status for status, _ in before[f"reach {name}-order"]] == [200, 404]
    assert base64.b64encode(PICTURE).decode() in before["export"][1] and "checkpoint/" in before["export"][1]
    row = archived.sql("SELECT name, state, labels, cost >= 0 FROM holdfast_archive.run WHERE id = %s", f"{name}-agent")
    assert row == [("clerk", "completed", {"note": ODD}, True)]


def changes(world):
    """Requests that change runs or must refuse to, in an order in which each has something to do."""
    client, name = world.client, world.name

    def finish(handle):
        with worker(order, part, broken, counter):
            return client.wait(handle, timeout=PATIENCE).result

    def resume_with_new_secret():
        is_broken.clear()
        broken.start(id=f"{name}-broken", secrets={"pin": "87654321"})
        client.reopen(f"{name}-broken")
        return finish(f"{name}-broken"), [len(client.journal(run.id)) for run in client.runs(parent=f"{name}-broken")]

    def resume_cancelled():
        client.reopen(f"{name}-{ODD}")
        client.send(f"{name}-{ODD}", "add", None)
        return finish(f"{name}-{ODD}")

    yield lambda: [client.cancel(id) for id in world.ids]
    yield lambda: [outcome(lambda id=id: client.send(id, "add", 1, key="1")) for id in world.ids]
    yield lambda: (client.send(f"{name}-order", "paid", 5, key="once"), client.approve(world.question))
    yield lambda: client.deny(world.question)
    yield lambda: client.reopen(f"{name}-chain")
    yield resume_with_new_secret
    yield resume_cancelled
    yield lambda: finish(client.fork(f"{name}-order", at=5, id=f"{name}-copy"))
    yield lambda: command("agent", "fork", f"{name}-agent", "--at", "0", "--run-id", f"{name}-fork", "-q")
    yield lambda: sorted({one.config["configurable"]["thread_id"] for one in HoldfastSaver().list(None)} & {*world.ids})
    yield lambda: [ask("two", f"{name}-{each}-2", f"{name}-{each}") for each, ask in world.ask.items()]
    yield lambda: world.run_agent("And now?", "agent-2")
    yield lambda: [client.delete(f"{name}-{id}") for id in ("agent-2", "langgraph-2", "chain", "nobody")]
    yield lambda: (world.run_agent("Again?", "agent-3"), world.ask["langgraph"]("3", f"{name}-3", f"{name}-langgraph"))
    yield lambda: client.erase(**world.ann)
    yield lambda: [client.erase(thread=f"{name}-{each}") for each in ("clerk", *FRAMEWORKS)]
    yield lambda: [ask("new", f"{name}-{each}-4", f"{name}-{each}") for each, ask in world.ask.items()]
    yield lambda: sorted((run.id, run.status) for run in client.runs(limit=1000) if run.id.startswith(name))


def test_changes_give_the_same_answers(archived, scripted, tmp_path):
    answers = {}
    for name, between in (("stored", lambda: None), ("moved", archived.move)):
        world, answers[name] = World(archived, name, scripted, tmp_path), []
        for request in changes(world):
            between()
            answers[name].append(re.sub(name, "NAME", str(outcome(request))))
    for stored, moved in zip(*answers.values(), strict=True):
        assert moved == stored, f"{moved}\n{stored}"
    assert answers["moved"][5].startswith("('87'")
    assert answers["moved"][10] == str(["+one+two"] * 3) and answers["moved"][16] == str(["+new"] * 3)
    assert archived.rows("moved-ann") == archived.rows("moved-clerk") == 0


def test_workers_move_what_no_live_run_needs(archived, name):
    @hf.workflow
    def waiting(run) -> int:
        return run.child(part, 1) + run.receive("end")

    holdfast("agent", "archive", "--move-after", "0s")
    with worker(waiting, part, counter):
        parent, chain = waiting.start(id=f"{name}-parent"), counter.start(id=f"{name}-chain")
        for amount in (1, 2):
            chain.send("add", amount)
        eventually(lambda: len(archived.client.runs(status="completed")) == 3)
        (middle,) = eventually(lambda: archived.sql("SELECT id FROM holdfast_archive.run"), pause=0.2)
        eventually(lambda: len([key for key in archived.stored() if ":run:" in key]) == 4)
        archived.client.send(middle[0], "add", None)
        parent.send("end", 1)
        assert (parent.result(PATIENCE), chain.result(PATIENCE)) == (2, 3)
        eventually(lambda: not archived.stored(), pause=0.2)
    assert json.loads(holdfast("agent", "archive", "--json"))["archivedRuns"] == 5


def test_the_archives_age_replaces_only_the_usual_retention(archived, scripted, monkeypatch):
    scripted([{"say": "Hello."}])

    def converse(id, **options):
        with hf.Client(store=archived.store_url, **options) as client:
            hf.set_default_client(client)
            reader.run(id=id, thread=id)
            for framework, kind in FRAMEWORKS.items():
                served(kind, framework)("Hi.", f"{framework}-{id}", f"{framework}-{id}")
        hf.set_default_client(archived.client)

    with monkeypatch.context() as patch:
        patch.delenv("HOLDFAST_ARCHIVE")
        converse("earlier")
    converse("usual")
    converse("hour", keep_for=3600)
    converse("counted", keep_runs=5)
    archived.move()
    assert "rq:hf:run:counted" in archived.stored()
    rows = archived.sql("SELECT name, expires FROM holdfast_archive.item WHERE name NOT LIKE '%%counted'")
    hour = datetime.now(UTC) + timedelta(hours=1)
    assert len(rows) == 24
    for item, expires in rows:
        assert abs(expires - hour) < timedelta(minutes=10) if "hour" in item else expires is None, item
    archived.client.cancel("hour")
    with archived.redis as store:
        assert 0 < store.ttl("rq:hf:journal:hour") <= 3600
    archived.move()
    archived.sql("UPDATE holdfast_archive.item SET expires = now() WHERE expires IS NOT NULL")
    assert archived.client.info("hour") is None and not archived.client.runs(thread="hour")
    archived.sql("UPDATE holdfast_archive.item SET used = used - interval '2 days' WHERE name LIKE '%%earlier'")
    holdfast("agent", "archive", "--keep-for", "1d", "--move")
    assert archived.rows("hour") == archived.rows("earlier") == 0 < archived.rows("usual")


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_a_worker_waits_for_a_conversation_while_the_archive_is_away(archived, scripted, framework, caplog):
    scripted(repeat_prompts)
    served(FRAMEWORKS[framework], framework)("one", "first", "ann")
    archived.move()
    agent = FRAMEWORKS[framework](framework, {})
    agent.call("start_sync", "two", "ann", id="second")
    archived.postgres.stop()
    with worker(agent.thing):
        try:
            eventually(lambda: "waits for its conversation" in caplog.text)
        finally:
            archived.postgres.start()
        assert archived.client.handle("second").result(PATIENCE)["output"] == "+one+two"


def test_a_full_store_can_still_move_its_runs(archived, name):
    chat.run("first", id=name, thread=name)
    with archived.redis as store:
        store.config_set("maxmemory", 1)
        assert archived.move()["movedRuns"] == 1
        store.config_set("maxmemory", 0)
    assert archived.stored() == []


def test_an_archive_of_a_later_version_is_refused(archived):
    archived.move()
    archived.sql("UPDATE holdfast_archive.archive SET version = version + 1")
    assert "a later version of Holdfast" in command("agent", "list")[1]


def test_on_a_cluster_an_id_is_found_whichever_partition_has_moved_it(postgres_server, monkeypatch):
    @hf.workflow(refusals=ValueError)
    def note(run, number: int) -> int:
        if is_broken:
            raise ValueError("not yet")
        return number

    with installation(postgres_server, monkeypatch, "--nodes", "0", "--shards", "1", "--partitions", "4") as both:
        is_broken[:] = [True]
        for number in range(8):
            with pytest.raises(ValueError, match="not yet"):
                note.run(number, id=f"run-{number}", thread=f"thread-{number}")
        listed = both.client.runs()
        assert both.move()["movedRuns"] == 8 and both.client.runs() == listed
        is_broken.clear()
        for number in range(8):
            with pytest.raises(hf.OtherRequest):
                note.start(number, id=f"run-{number}")
            both.client.reopen(f"run-{number}")
            assert note.run(number, id=f"run-{number}", thread=f"thread-{number}") == number
        both.move()
        assert both.client.delete("run-0") and note.run(9, id="run-0", thread="other") == 9
        both.move()
        assert [run.status for run in both.client.runs()] == ["completed"] * 8
