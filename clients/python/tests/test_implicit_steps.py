"""Whatever a workflow's code calls of Holdfast happens once, although the code is executed again."""

import asyncio
import contextlib
import dataclasses
import functools
import importlib
import itertools
import logging
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import pytest
from support import PATIENCE, continued, eventually, execute, until_asked, worker

import holdfast_agents as hf
from holdfast_agents._client import options


def twice(name, code):
    """Execute code that ends with a question, and again after the answer."""
    until_asked(name, code)
    return continued(name, code)


def test_a_blocking_tool_in_async_code_is_a_step_and_plain_elsewhere(client, name, effects):
    @hf.tool
    def charge(order: str) -> Decimal:
        effects.add(order)
        return Decimal(10)

    async def code(run):
        cents = charge("direct") + await run.step(lambda: charge("inside") and 1)
        await run.ask("ship")
        return str(cents)

    assert (twice(name, code), charge("outside")) == ("11", 10)
    assert effects.lines() == ["direct", "inside", "outside"]


def test_a_step_that_hides_an_approval_says_so(client, name, effects):
    guarded = hf.tool(name="charge", approve=True)(effects.add)

    def charge(order):
        guarded(order)

    locked = hf.tool(name="note", lock=name)(effects.add)
    assert "note was not called" in until_asked(name, lambda run: run.step(lambda: locked("no"))).message
    assert "would skip its approval" in until_asked(f"{name}-1", lambda run: run.step(lambda: guarded("no"))).message
    assert "hides its approval" in until_asked(f"{name}-2", lambda run: run.step(charge, "refused")).message
    assert (
        until_asked(f"{name}-3", lambda run: run.step(functools.partial(guarded, line="asks"))).reason == "permission"
    )
    assert effects.lines() == []


def test_tools_in_a_thread_pool_are_steps(client, name, effects):
    mail, pay = hf.tool(name="mail")(effects.add), hf.tool(name="pay", approve=True)(effects.add)

    def code(run):
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda who: mail(who), ["ann", "bob"]))
            pool.submit(pay, "paid").result()

    assert until_asked(name, code).tool == "pay" and sorted(effects.lines()) == ["ann", "bob"]
    continued(name, code)
    assert sorted(effects.lines()) == ["ann", "bob", "paid"]


def in_bare_thread(work):
    def attempt():
        with contextlib.suppress(hf.Invalid):
            work()

    thread = threading.Thread(target=attempt)
    thread.start()
    thread.join()


@pytest.mark.parametrize("effect", ["tool", "run", "start"])
def test_an_effect_in_a_bare_thread_stops_its_run(client, name, effects, effect):
    mail = hf.tool(lambda: effects.add("mail"), name="mail")
    other = hf.Workflow(lambda run: mail(), name=f"{name}-other")
    work = {"tool": mail, "run": other.run, "start": other.start}[effect]
    with pytest.raises(hf.RunFailed, match="is no step in a bare thread"):
        execute(name, lambda run: in_bare_thread(work))
    assert effects.lines() == []


def test_a_bare_thread_may_do_what_no_replay_repeats(client, name, effects):
    mail = hf.tool(lambda: effects.add("mail"), name="mail")
    look = hf.tool(lambda: 1, name="look", effect="pure")
    other = hf.Workflow(lambda run: mail(), name=f"{name}-other")

    def code(run):
        for work in (look, lambda: run.step(mail), lambda: other.run(id=f"{name}-own")):
            in_bare_thread(work)
        run.step(lambda: in_bare_thread(mail))

    execute(name, code)
    assert effects.lines() == ["mail"] * 3


def test_a_pool_that_a_run_has_used_serves_others_outside_it(client, name):
    pay = hf.tool(lambda: "paid", name="pay", approve=True)
    with ThreadPoolExecutor(1) as pool:
        assert execute(name, lambda run: pool.submit(hf.current_run).result().id) == name
        assert pool.submit(pay).result() == "paid"


def test_a_question_without_await_is_no_approval(client, name, effects):
    async def code(run):
        if run.ask("refund"):
            await run.step(effects.add, "refunded")

    with pytest.raises(TypeError, match="write `await run.ask"):
        execute(name, code)
    assert effects.lines() == []


def test_a_question_can_be_a_task(client, name):
    async def code(run):
        task = asyncio.create_task(run.ask("refund"))
        assert "Run.ask" in repr(task)
        return (await asyncio.wait_for(task, 3600)).approved

    assert twice(name, code) is True


def test_threads_of_a_pool_lose_no_update(client, name):
    balance, both_have_read = [0], threading.Barrier(2)

    def code(run):
        def deposit(cents):
            for attempt in itertools.count():
                seen = run.step(lambda *_: balance[0], cents, name="read", effect="pure", reads=name)
                if not attempt:
                    both_have_read.wait(PATIENCE)
                with contextlib.suppress(hf.Conflict):
                    run.step(balance.__setitem__, 0, seen + cents, effect="idempotent", writes=name)
                    break

        with ThreadPoolExecutor(2) as pool:
            list(pool.map(deposit, [1, 10]))

    execute(name, code)
    assert balance == [11]


def test_a_run_that_cannot_inherit_reads_says_so(client, name):
    other = hf.Workflow(lambda run: None, name=f"{name}-other")

    def code(run):
        other.run(id=f"{name}-before")
        run.step(int, effect="pure", reads=name)
        other.run()
        other.run(id=f"{name}-after")

    with pytest.warns(UserWarning, match="not checked against the reads") as warnings:
        execute(name, code)
    assert len(warnings) == 1


def test_a_repeated_step_finds_the_runs_that_it_has_started(client, name):
    other, started = hf.Workflow(lambda run, note: note, name=f"{name}-other"), []

    def plan():
        started.append([other.start(note, delay=3600) for note in ("same", "same", f"attempt {len(started)}")])
        if len(started) == 1:
            raise OSError("the connection is lost")

    execute(name, lambda run: run.step(plan, effect="idempotent"))
    assert started[0][:2] == started[1][:2] and len(client.runs(name=other.name)) == 4


def test_a_run_of_an_earlier_revision_keeps_its_plain_calls(client, name, effects, monkeypatch):
    def code(run):
        hf.tool(effects.add)("plain")
        run.ask("ship")

    with monkeypatch.context() as earlier:
        earlier.setattr(options, "REVISION", 0)
        until_asked(name, code)
    continued(name, code)
    copy = client.fork(name, at=1)
    with worker(hf.Workflow(code, name=name)):
        copy.result(PATIENCE)
    assert effects.lines() == ["plain"] * 3


@pytest.mark.parametrize("is_async", [False, True])
def test_requests_with_an_effect_are_made_once(client, name, is_async):
    other = hf.Workflow(lambda run: run.receive("note"), name=f"{name}-other")
    target, started = other.start(), []

    def requests():
        started.append((other.start(), client.enqueue("shop.tasks.pid", queue=name)))
        client.send(target, "note", 1)
        client.map(name).write(put={"count": str(int(client.map(name).read(["count"])[0] or 0) + 1)})

    def code(run):
        requests()
        run.ask("ship")

    async def async_code(run):
        started.append((await other.start_async(), await client.aio.enqueue("shop.tasks.pid", queue=name)))
        await target.aio.send("note", 1)
        await client.aio.map(name).write(add={"count": "1"})
        await run.ask("ship")

    twice(name, async_code if is_async else code)
    assert len(started) == 2 and started[0] == started[1] and started[0][0] == f"{name}:1:0"
    assert [entry["kind"] for entry in client.journal(target)].count("sent") == 1
    assert client.map(name).read(["count"]) == ["1"]


def test_a_request_that_is_cut_off_is_repeated_under_its_key(client, name):
    other = hf.Workflow(lambda run: None, name=f"{name}-other")

    def interrupt(point, call):
        if point == "after" and call.attempt == 1:
            raise KeyboardInterrupt

    with contextlib.ExitStack() as stack, pytest.raises(KeyboardInterrupt):
        stack.callback(hf.add_step_hook(interrupt))
        execute(name, lambda run: other.start())
    started = execute(name, lambda run: other.start())
    assert eventually(lambda: [run.id for run in client.runs(name=other.name)]) == [started]


def test_a_workflow_answers_what_it_has_listed_and_gets_the_same_errors_again(client, name):
    question = until_asked(f"{name}-asker", lambda run: run.ask("pay"))

    def code(run):
        for one in client.questions(question.run):
            client.approve(one)
        with pytest.raises(hf.NotFound):
            client.send(f"{name}-late", "note")
        run.ask("ship")

    until_asked(name, code)
    late = client.start(f"{name}-nobody", id=f"{name}-late")
    continued(name, code)
    assert client.questions(question.run) == [] and [entry["kind"] for entry in client.journal(late)] == ["created"]


def test_resuming_a_run_asks_again_for_a_result_that_was_missing(client, name):
    other = hf.Workflow(lambda run: "done", name=f"{name}-other")

    def code(run):
        return other.start().result(timeout=0)

    with pytest.raises(hf.ResultTimeout):
        execute(name, code)
    with worker(other):
        other.handle(f"{name}:1:0").result(PATIENCE)
        assert hf.run_sync(name, code, id=name, reopen=True) == "done"


@dataclasses.dataclass
class Item:
    name: str
    price: Decimal


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("child_is_async", [False, True])
def test_another_workflows_run_is_a_child_that_needs_no_worker(client, name, effects, is_async, child_is_async):
    def price(run, item: Item) -> Decimal:
        run.step(effects.add, run.context["customer"], approve=True)
        return item.price

    async def async_price(run, item: Item) -> Decimal:
        await run.step(effects.add, run.context["customer"], approve=True)
        return item.price

    child, item = hf.Workflow(async_price if child_is_async else price, name=f"{name}-price"), Item("lamp", Decimal(10))

    def pair(run) -> str:
        return str(child.run(item) * 2)

    async def async_pair(run) -> str:
        return str(await child.run_async(item) * 2)

    call = functools.partial(
        hf.Workflow(async_pair if is_async else pair, name=name).run, id=name, context={"customer": "ann"}
    )
    with pytest.raises(hf.RunWaiting) as waiting:
        call()
    assert (waiting.value.run, waiting.value.questions[0].run) == (name, f"{name}:1:0")
    client.approve(*waiting.value.questions)
    assert (call(), effects.lines()) == ("20", ["ann"])
    assert eventually(lambda: [run.id for run in client.runs(parent=name)]) == [f"{name}:1:0"]


def test_children_run_side_by_side_and_a_time_limit_cancels_one(client, name):
    async def meet(run, other: str) -> None:
        arrived[other].set()
        await arrived["a" if other == "b" else "b"].wait()

    child = hf.Workflow(meet, name=f"{name}-meet")
    arrived, naps = {"a": asyncio.Event(), "b": asyncio.Event()}, asyncio.Event()

    async def nap(run):
        naps.set()
        await run.sleep(3600)

    async def code(run):
        await asyncio.gather(child.run_async("a"), child.run_async("b"))
        napping = asyncio.ensure_future(hf.run_async(f"{name}-nap", nap))
        await naps.wait()
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(napping, 0.5)

    execute(name, code)
    assert client.info(f"{name}:2:0").status == "cancelled"


def test_an_inner_run_in_a_thread_gets_its_id_from_its_position(client, name, effects):
    def code(run):
        hf.run_sync(f"{name}-inner", lambda inner: inner.step(effects.add, inner.id), thread=name)
        run.ask("ship")

    twice(name, code)
    assert effects.lines() == [f"{name}:1:0"]


def test_a_child_keeps_the_types_of_its_arguments_and_its_result(client, name):
    @hf.workflow(name=f"{name}-total")
    def total(run, item: Item, count: int = 1) -> Item:
        return Item(item.name, item.price * count)

    def code(run):
        lamp = Item("lamp", Decimal(10))
        named = run.child(total.name, {"item": lamp}, returns=Item)
        return [str(one.price * 2) for one in (run.child(total, lamp, 2), run.child(total, item=lamp), named)]

    with worker(total):
        assert execute(name, code) == ["40", "20", "20"]
        with pytest.raises(hf.Invalid, match="a name and one input"):
            execute(f"{name}-wrong", lambda run: run.child(total.name, 1, 2))


def test_code_with_checkpoints_is_refused_what_it_would_repeat(client, name, effects):
    other = hf.Workflow(lambda run: None, name=f"{name}-other")

    def code(run):
        for call in (lambda: hf.tool(effects.add)("paid"), other.start, other.run, lambda: client.send(name, "note")):
            with pytest.raises(hf.Invalid, match="would repeat it after a crash: .*(key|id)="):
                call()
        return other.start(id=f"{name}-given"), hf.tool(effect="pure")(effects.lines)()

    assert hf.run_sync(name, code, id=name, checkpoints=True) == [f"{name}-given", []]
    with pytest.raises(hf.Invalid, match="would lack its checkpoints"):
        hf.run_sync(name, lambda run: run.step(str, key="a"), id=f"{name}-2", checkpoints=True)
        client.fork(f"{name}-2", at=1)


def test_a_lock_never_waits_for_itself(client, name, effects):
    def write():
        with hf.lock(name) as lease:
            lease.write((lease.read() or 0) + 1)

    def code(run):
        with hf.lock(name), hf.lock(f"{name}-other"):
            run.step(effects.add, "another name", writes=f"{name}-third")
            with pytest.raises(hf.StepFailed, match=f"takes the lock {name} itself"):
                run.step(effects.add, name, writes="{line}")
        with pytest.raises(hf.Invalid, match="block into a step"):
            write()
        run.step(write)
        run.step(write, writes=name)

    assert f"holds the lock {name} already" in until_asked(name, code).message
    assert (effects.lines(), client.read(name)) == (["another name"], 1)


def test_a_tool_with_rules_is_not_enqueued_without_them(client):
    with pytest.raises(hf.Invalid, match="make it a step of a workflow"):
        client.enqueue(hf.tool(approve=True)(twice))


def test_a_fork_finds_the_kept_steps_that_took_the_id_of_their_run(client, name, effects):
    def note(item):
        effects.add(item.name)

    async def code(run):
        await run.step(effects.add, f"order {run.id}")
        await run.step(effects.add, "keyed", key=f"charge-{run.id}")
        await run.step(note, Item(run.id, Decimal(1)))
        await asyncio.gather(run.step(lambda: effects.add(f"captured {run.id}")))
        await run.step(effects.add, f"last {run.id}")

    execute(name, code)
    with worker(hf.Workflow(code, name=name)):
        client.fork(name, at=4, id=f"copy-{name}").result(PATIENCE)
        client.fork(f"copy-{name}", at=5, id=f"second-{name}").result(PATIENCE)
    assert effects.lines() == [f"order {name}", "keyed", name, f"captured {name}", f"last {name}", f"last copy-{name}"]


def test_workflows_of_two_modules_leave_each_others_runs_alone(client, name, effects, tmp_path, monkeypatch, caplog):
    function, modules = name.replace("-", "_"), {}
    monkeypatch.syspath_prepend(tmp_path)
    for module, given in (("billing", ""), ("shipping", ""), ("invoices", "moved_from='billing'")):
        source = f"import holdfast_agents as hf\n@hf.workflow({given})\ndef {function}(run): return {module!r}"
        (tmp_path / f"{module}.py").write_text(source)
        importlib.invalidate_caches()
        modules[module] = getattr(importlib.import_module(module), function)
        del sys.modules[module]
    run = modules["billing"].start()
    with caplog.at_level(logging.WARNING), worker(modules["shipping"]):
        eventually(lambda: 'moved_from="billing"' in caplog.text)
        assert modules["shipping"].start().result(PATIENCE) == "shipping"
    with pytest.raises(hf.Invalid, match="belongs to the workflow of the module billing"):
        modules["shipping"].run(id=run)
    with worker(modules["invoices"]):
        assert run.result(PATIENCE) == "invoices"
