"""What a run emits reaches each reader once."""

import asyncio
import itertools
import json
import os
import signal
import sys
import threading

import pytest
from support import continued, eventually, execute, holdfast, store, until_asked

import holdfast_agents as hf
from holdfast_agents.emitting import Part


def shown(events):
    """The text that a page has after these events."""
    pieces = []
    for event in events:
        if event.kind == "text":
            pieces.append(event)
        elif event.kind in ("void", "reset"):
            pieces = [piece for piece in pieces if event.kind == "void" and piece.part != event.part]
    return "".join(piece.text for piece in pieces)


def kinds(events):
    return [kind for kind, _ in itertools.groupby(event.kind for event in events)]


def key_of(run, kind="stream"):
    return f"rq:hf:{kind}:{run}"


def test_a_replay_repeats_nothing_and_every_cursor_gives_the_rest(client, name):
    async def code(run):
        hf.emit("began", {"n": 1})
        await run.step(hf.emit_text, "Hello\n\nid: 7 ü", effect="pure")
        hf.emit_text(",")
        try:
            await run.ask("go on", {"cents": 5})
        finally:
            hf.emit("asked", run.suspended)
        hf.emit_text(" world")
        return "done"

    question = until_asked(name, code)
    continued(name, code)
    events = list(client.stream(name))
    assert " ".join(event.kind for event in events) == "custom text text question decision custom text end"
    assert shown(events) == "Hello\n\nid: 7 ü, world"
    assert (events[3].id, events[3].arguments, events[4].verdict) == (question.id, {"cents": 5}, "approve")
    assert (events[5].data, events[-1].status, events[-1].text) == (False, "completed", "done")
    for index, event in enumerate(events):
        assert list(client.stream(name, after=event.cursor)) == events[index + 1 :]
        id, kind, data, _ = event.sse().splitlines()
        assert (id, kind, json.loads(data[6:])["kind"]) == (f"id: {event.cursor}", f"event: {event.kind}", event.kind)


def test_a_crash_voids_only_the_unfinished_answer(client, name, launch):
    first = launch(sys.executable, "teller.py", name)
    eventually(lambda: client.info(name))
    events = []
    for event in client.stream(name):
        events.append(event)
        if shown(events).endswith("dark"):
            first.kill()
            launch(sys.executable, "teller.py", name)
    assert kinds(events) == ["text", "void", "text", "end"]
    assert shown(events) == shown(client.stream(name)) == "Listen. A story: Once upon a time."


def test_a_failed_attempt_is_void_and_cannot_emit_later(client, name):
    emitters = []

    def answer():
        emitters.append(hf.emitter())
        for number, emitter in enumerate(emitters):
            thread = threading.Thread(target=emitter.emit_text, args=(f"try {number}",))
            thread.start()
            thread.join()
        if len(emitters) == 1:
            raise OSError("cut off")

    execute(name, lambda run: run.step(answer, effect="pure", retry=hf.Retry(first_pause=0.001)))
    assert shown(client.stream(name)) == "try 1"


def test_resuming_voids_what_the_code_emitted_about_a_failure(client, name):
    failures = [hf.Refused("down")]

    def pay():
        if failures:
            raise failures.pop()

    def code(run):
        hf.emit_text("Paying: ")
        try:
            run.step(pay, key="pay")
        except hf.StepFailed:
            hf.emit_text("failed")
            raise
        hf.emit_text("paid")

    with pytest.raises(hf.StepFailed):
        execute(name, code)
    before = list(client.stream(name))
    holdfast("agent", "resume", name, "--detach")
    execute(name, code)
    assert shown(before) == "Paying: failed"
    assert shown(before + list(client.stream(name, after=before[-1].cursor))) == "Paying: paid"
    assert kinds(client.stream(name)) == ["text", "void", "text", "end"]


def test_a_part_that_runs_again_is_void_with_its_children(client, name):
    executions = itertools.count(1)

    def code(run):
        number = next(executions)
        with pytest.raises(hf.Invalid, match="inside a step"):
            hf.emit_text("lost")
        if number == 1:
            with Part(run.aio, "ab"):
                hf.emit_text("kept ")
        with Part(run.aio, "a") as part:
            part.child(str(number)).emit_text(f"answer {number}")
            part.child("x").emit_text("broken")
            part.child("x").void()
        part.emit_text("late")
        run.ask("go on", key="1")

    with pytest.raises(hf.RunWaiting):
        hf.run_sync(name, code, id=name, checkpoints=True)
    client.approve(*client.questions(name))
    hf.run_sync(name, code, id=name, checkpoints=True)
    assert shown(client.stream(name)) == "kept answer 2"


def test_a_run_inside_a_step_has_its_own_stream(client, name):
    def outer():
        execute(f"{name}-inner", lambda run: hf.emit_text("inner"))
        hf.emit_text("outer")

    execute(name, lambda run: run.step(outer))
    assert (shown(client.stream(name)), shown(client.stream(f"{name}-inner"))) == ("outer", "inner")


def test_a_secret_is_masked_wherever_it_is_split(client, name):
    def leak():
        secret = "sk-12345678s"
        for cut in range(len(secret)):
            hf.emit_text(f"<{secret[:cut]}")
            hf.emit("piece", [secret])
            hf.emit_text(f"{secret[cut:]}>")
        hf.emit_text("sk-")

    hf.run_sync(name, lambda run: (run.step(leak), leak()), id=name, secrets={"key": "sk-12345678s"})
    assert shown(client.stream(name)) == ("<{context.key}>" * 12 + "sk-") * 2
    assert "12345678" not in str(store("XRANGE", key_of(name), "-", "+"))


def test_a_letter_that_may_begin_a_secret_holds_nothing_else_back(client, name):
    def search():
        hf.emit_text("Searching documents")
        hf.emit("progress", 1)
        return [getattr(event, "text", event.kind) for event in itertools.islice(client.stream(name), 2)]

    seen = hf.run_sync(name, lambda run: run.step(search, timeout=30), id=name, secrets={"key": "sk-12345678"})
    assert (seen, shown(client.stream(name))) == (["Searching document", "custom"], "Searching documents")


def test_a_new_run_does_not_get_the_stream_that_an_earlier_release_has_left(client, name):
    execute(name, lambda run: hf.emit_text("old"))
    store("DEL", key_of(name, "run"), key_of(name, "journal"), "rq:hf:ids")
    execute(name, lambda run: hf.emit_text("new"))
    assert shown(client.stream(name)) == "new"


def test_a_crash_voids_the_output_of_a_step_that_a_person_settles(cluster, client, name):
    def pay():
        hf.emit_text("Pay")
        next(client.stream(name))
        os.kill(own._child.connection().pid, signal.SIGKILL)

    def code(run):
        run.step(pay, key="pay")

    with hf.Client() as own, pytest.raises(hf.Disconnected):
        hf.run_sync(name, code, id=name, client=own)
    client.settle(until_asked(name, code))
    execute(name, code)
    assert shown(client.stream(name)) == ""


def test_a_long_stream_arrives_in_order_and_stays_out_of_the_journal(client, name):
    def code(run):
        for number in range(1200):
            hf.emit("n", number)
        hf.emit_text("€" * 120_000)

    execute(name, code)
    events = list(client.stream(name))
    assert [event.data for event in events[:1200]] == list(range(1200))
    assert shown(events) == "€" * 120_000 and events[-1].kind == "end"
    assert store("XLEN", key_of(name, "journal")) == 3


def test_a_reader_learns_what_was_trimmed(cluster, name, monkeypatch):
    def code(run):
        for number in range(20):
            run.step(hf.emit, "n", [number, "x" * 100], effect="pure")
            if number == 0:
                cursors.append(next(run.client.stream(name)).cursor)

    cursors = [None]
    monkeypatch.setenv("HOLDFAST_STREAM_KIB", "1")
    with hf.Client() as client:
        hf.run_sync(name, code, id=name, client=client)
        for cursor in cursors:
            gap, *rest = client.stream(name, after=cursor)
            assert gap.kind == "gap" and 3 < len(rest) < 10 and rest[-2].data[0] == 19
            assert list(client.stream(name, after=gap.cursor)) == rest


def test_readers_and_the_writer_notice_that_the_store_has_lost_entries(client, name):
    seen = []

    def code(run):
        run.step(hf.emit_text, "a", effect="pure")
        store("COPY", key_of(name), f"copy-{name}")
        state = store("HGET", key_of(name, "run"), "streamed")
        run.step(hf.emit_text, "b", effect="pure")
        seen.extend(itertools.islice(client.stream(name), 2))
        store("RENAME", f"copy-{name}", key_of(name))
        store("HSET", key_of(name, "run"), "streamed", state)
        run.step(hf.emit_text, "c", effect="pure")

    execute(name, code)
    rest = list(client.stream(name, after=seen[-1].cursor))
    assert kinds(rest) == ["reset", "text", "gap", "text", "end"]
    assert (shown(seen), shown(seen + rest)) == ("ab", "ac")


def test_live_readers_share_one_connection(client, name):
    async def read(has_begun):
        events = []
        async for event in client.aio.stream(name):
            has_begun.set()
            events.append(event)
        return shown(events)

    async def main():
        begun, readers = [asyncio.Event() for _ in range(10)], []

        async def answer():
            readers.extend(asyncio.create_task(read(each)) for each in begun)
            for number in range(100):
                hf.emit_text(f"{number} ")
                await asyncio.gather(asyncio.sleep(0.001), *(each.wait() for each in begun))
            return store("PUBSUB", "NUMSUB", key_of(name, "watch"))[1]

        async def code(run):
            return await run.step(answer, key="answer")

        return await hf.run_async(name, code, id=name), set(await asyncio.gather(*readers))

    assert asyncio.run(main()) == (1, {"".join(f"{number} " for number in range(100))})


def test_a_stream_ends_with_its_run(client, name):
    execute(name, lambda run: hf.emit_text("private"))
    assert store("TTL", key_of(name)) > 0
    holdfast("agent", "delete", name)
    assert store("EXISTS", key_of(name)) == 0
    with pytest.raises(hf.NotFound):
        list(client.stream(name))


def test_mistakes_are_named(client, name):
    for cursor in ("7", "a-b-c-", "1-1-1-zzzzzzzzzzzz"):
        with pytest.raises(hf.Invalid, match="not a cursor"):
            list(client.stream(name, after=cursor))
    with pytest.raises(hf.Invalid, match="64 KiB"):
        hf.emit("big", "x" * 70_000)
    with pytest.raises(hf.Invalid, match="name of an event"):
        hf.emit({"done": 1})
    with pytest.raises(hf.Invalid, match="takes a str"):
        hf.emit_text(None)
