"""A run that has ended has done all that it owes, or is listed until a person has dealt with it."""

import json
import re
import subprocess
import urllib.parse

import pytest
from pages import dashboard, show, texts
from support import PATIENCE, eventually, holdfast, store, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents._program import find_program


@pytest.fixture(autouse=True)
def dismissal(client, name):
    """The dashboard shows only the oldest runs, and other tests expect a doctor without warnings."""

    def dismiss_all():
        for run in client.unfinished():
            client.dismiss(run.id)

    dismiss_all()
    yield
    dismiss_all()


def command(*words):
    return subprocess.run([find_program(), *words], capture_output=True, text=True, check=False, timeout=PATIENCE)


def owed(client, run):
    return [(work.kind, work.tool) for listed in client.unfinished() if listed.id == run for work in listed.work]


class Shop:
    """An order is charged and booked, and waits. Its booking cannot be undone while the books are closed."""

    def __init__(self, name):
        self.bank, self.is_closed = [], True

        def unbook(_):
            if self.is_closed:
                raise hf.Refused("the books are closed")

        def fulfil(run):
            run.step(self.bank.append, 500, name="charge", undo=lambda _: self.bank.clear())
            run.step(str, "paid", name="book", undo=unbook)
            run.receive("dispatch")

        self.fulfil, self.name = hf.Workflow(fulfil, name=name, refusals=()), name

    def order(self, **options):
        until_waiting(handle := self.fulfil.start(id=self.name, context={"customer": self.name}, **options))
        return handle

    def cancelled_order(self, **options):
        (handle := self.order(**options)).cancel()
        return handle.wait(PATIENCE)


def test_a_failed_undo_is_listed_everywhere_until_it_is_repeated(client, name):
    shop = Shop(name)
    with worker(shop.fulfil), dashboard() as page:
        end = shop.cancelled_order()
        assert [(work.kind, work.tool) for work in end.unfinished] == [("undo", "book"), ("undo", "charge")]
        assert end.unfinished[0].reason == "the books are closed" and owed(client, name) != []
        assert client.runs(name=name)[0].unfinished == 2
        for text in page("/"), page(f"/runs/{name}"), show(name), holdfast("agent", "unfinished"):
            assert "the undo of charge is incomplete" in text
        assert "failed, unfinished" in texts(page("/runs")) and "failed, unfinished" in holdfast("runs", name)
        assert f"{name} has 1 run with unfinished work" in " ".join(command("doctor").stdout.split())
        assert f'holdfast_runs_unfinished{{agent="{name}"}} 1' in page("/metrics")
        assert name in [run["id"] for run in json.loads(page("/v1/unfinished"))["runs"]]
        shop.is_closed = False
        client.resume(name)
        assert (client.wait(name).unfinished, owed(client, name), shop.bank) == ([], [], [])
        # The series is 0, or is left out if the store has very many names.
        assert f'holdfast_runs_unfinished{{agent="{name}"}} 1' not in page("/metrics")


def test_an_undo_without_trouble_lists_nothing(client, name):
    shop = Shop(name)
    shop.is_closed = False
    with worker(shop.fulfil):
        assert (shop.cancelled_order().unfinished, owed(client, name)) == ([], [])


def test_a_dismissal_counts_only_for_the_end_that_the_person_has_seen(client, name):
    shop = Shop(name)

    def dismiss(listed):
        page("/unfinished-runs", urllib.parse.urlencode({"run": name, "ended": listed["ended"]}).encode())

    def listed():
        return next(run for run in json.loads(holdfast("agent", "unfinished", "--json")) if run["run"] == name)

    with worker(shop.fulfil), dashboard() as page:
        shop.cancelled_order()
        first = listed()
        client.resume(name)
        client.wait(name)
        with pytest.raises(OSError, match="409"):
            dismiss(first)
        dismiss(listed())
    assert (client.info(name).unfinished, client.dismiss(name)) == ([], False)
    assert command("agent", "dismiss", name).returncode == 1


@pytest.mark.parametrize("how", ["expired", "deleted"])
def test_a_note_without_data_outlives_its_run(client, name, how):
    def charge():
        raise ConnectionError

    order = hf.Workflow(lambda run: run.step(charge), name=name)
    with hf.Client(keep_for=3600 if how == "expired" else None) as own, worker(order, client=own):
        until_waiting(handle := own.start(name, id=name))
        handle.cancel()
        handle.wait(PATIENCE)
    if how == "deleted":
        assert "has unfinished work" in command("agent", "delete", name).stdout
    else:
        for key in (f"rq:hf:run:{name}", f"rq:hf:journal:{name}"):
            assert 0 < store("TTL", key) <= 3600 and store("PEXPIRE", key, "1")
    eventually(lambda: client.info(name) is None)
    (note,) = [run for run in client.unfinished() if run.id == name]
    action = f"find out whether it has taken effect, then: holdfast agent dismiss {name}"
    assert (note.exists, note.work) == (False, [hf.UnfinishedWork("unknown_outcome", "", "", "", action=action)])
    assert "charge" not in store("HGET", "rq:hf:unfinished:notes", name) and client.dismiss(name)


def test_an_erasure_keeps_a_run_whose_undo_has_failed(client, name):
    shop = Shop(name)
    other = hf.Workflow(lambda run: None, name=f"{name}-other")
    other.run(id=other.name, context={"customer": name})
    with worker(shop.fulfil):
        shop.order()
        erased = command("agent", "erase", "--context", f"customer={name}", "--patience", "100s")
    assert erased.returncode == 1 and f"kept {name}: the undo of book" in erased.stdout
    assert (client.info(other.name), client.info(name).status) == (None, "failed")
    with pytest.raises(hf.WrongState, match="unfinished work"):
        client.erase(context={"customer": name})
    assert client.erase(context={"customer": name}, force=True).runs == 1
    assert (client.info(name), owed(client, name)) == (None, [])


class Refund:
    """A step books a refund and starts its payout, which pays after the event "pay"."""

    def __init__(self, name, **options):
        self.books, self.bank = [], []
        context = {"customer": name}
        self.payout = hf.Workflow(
            lambda run: [run.receive("pay"), run.step(self.bank.append, 49, name="wire")], name=f"{name}-payout"
        )

        def refund():
            self.books.append(49)
            self.payout.start(id=self.payout.name, context=context)

        def settle(run):
            run.step(refund, **options)
            run.receive("close")

        self.flow = hf.Workflow(settle, name=name)
        self.start = lambda: self.flow.start(id=name, context=context)
        self.serving = lambda: worker(self.flow, self.payout, concurrency=1)


@pytest.mark.parametrize("is_paid", [False, True])
def test_an_undo_stops_the_run_that_its_step_has_started_or_lists_it(client, name, is_paid):
    shop = Refund(name, undo=lambda: shop.books.clear())
    payout = client.handle(shop.payout.name)
    with shop.serving():
        until_waiting(handle := shop.start())
        if is_paid:
            payout.send("pay")
            payout.result(PATIENCE)
        handle.cancel()
        handle.wait(PATIENCE)
    assert (shop.books, shop.bank, payout.status()) == (([], [49], "completed") if is_paid else ([], [], "cancelled"))
    assert owed(client, name) == [("started_work", "refund")] * is_paid
    if not is_paid:
        with pytest.raises(hf.WrongState, match="its workflow has undone"):
            client.resume(payout.id)


@pytest.mark.parametrize("has_run", [False, True])
def test_an_undo_stops_the_job_that_its_step_has_enqueued_or_lists_it(client, name, has_run):
    def order(run):
        run.step(lambda: client.enqueue("mail.send", queue=name, id=name).id, name="mail", undo=lambda: None)
        if has_run:
            run.step(lambda: holdfast("worker", name, "--burst", "--handler", "mail.send=true"), effect="pure")
        raise hf.Refused("out of stock")

    with pytest.raises(hf.Refused):
        hf.run_sync(name, order, id=name)
    assert owed(client, name) == [("started_work", "mail")] * has_run
    assert has_run or client.job(name).status() == "canceled"


def test_an_erasure_does_not_cancel_a_payout_that_is_owed(client, name):
    shop = Refund(name)
    payout = client.handle(shop.payout.name)
    with shop.serving():
        until_waiting(shop.start())
        until_waiting(payout)
        preview = command("agent", "erase", "--context", f"customer={name}", "--dry-run")
        assert f"would keep {payout}: it carries out refund" in preview.stdout
        with pytest.raises(hf.WrongState, match="carries out"):
            client.erase(context={"customer": name})
        assert (client.info(name), payout.status()) == (None, "waiting")
        payout.send("pay")
        assert (client.erase(context={"customer": name}).runs, shop.bank) == (1, [49])


@pytest.mark.parametrize(("later", "is_listed"), [(None, True), (50, False), (60, True)])
def test_an_approved_call_is_owed_until_an_equal_one_is_made(client, name, later, is_listed):
    errors = [hf.Refused("the till is closed")]

    @hf.tool(approve=True)
    def refund(cents: int) -> None:
        if errors:
            raise errors.pop()

    def answer(run, cents: int):
        try:
            refund(cents)
        except hf.StepFailed:
            return "Sorry."

    with worker(flow := hf.Workflow(answer, name=name)):
        for id, cents in [(name, 50), (f"{name}-later", later)][: 2 if later else 1]:
            handle = flow.start(cents, id=id, thread=name)
            client.approve(*eventually(lambda id=id: client.questions(id)))
            assert handle.wait(PATIENCE).status == "completed"
    assert owed(client, name) == [("approved_call", "refund")] * is_listed
    assert owed(client, f"{name}-later") == []


def lose_answer():
    raise TimeoutError("the bank does not answer")


@pytest.mark.parametrize("end", ["cancel", "deny", "settle"])
def test_an_unknown_outcome_is_listed_unless_a_person_has_decided(client, name, end):
    with worker(flow := hf.Workflow(lambda run: run.step(lose_answer), name=name)):
        handle = flow.start(id=name)
        (question,) = eventually(lambda: client.questions(name))
        handle.cancel() if end == "cancel" else getattr(client, end)(question)
        handle.wait(PATIENCE)
    assert owed(client, name) == [("unknown_outcome", "lose_answer")] * (end == "cancel")


def test_a_cancelled_read_is_no_unknown_outcome(client, name):
    def read(run):
        run.step(lose_answer, effect="pure", retry=hf.Retry(total_time=3600))

    with worker(flow := hf.Workflow(read, name=name)):
        handle = flow.start(id=name)
        eventually(lambda: any(entry["kind"] == "retrying" for entry in client.journal(name)))
        handle.cancel()
        assert handle.wait(PATIENCE).unfinished == []


@pytest.mark.parametrize("way", ["dashboard", "command"])
def test_an_operator_answers_the_questions_of_one_cause_at_once(client, name, way):
    errors = {"a": TimeoutError("no answer in 30 s"), "b": TimeoutError("no answer in 31 s"), "c": OSError("reset")}

    def pay(order: str):
        if order in errors:
            raise errors.pop(order)

    with worker(flow := hf.Workflow(lambda run, order: run.step(pay, order), name=name)), dashboard() as page:
        handles = [flow.start(order, id=f"{name}-{order}") for order in "abc"]
        questions = [eventually(lambda one=one: client.questions(one))[0] for one in handles]
        if way == "command":
            assert "approved 2 calls" in holdfast("agent", "approve", questions[0].id, "--alike")
        else:
            assert "Repeat 2 calls" in texts(text := page(f"/?agent={name}"))
            fields = re.findall(r'name="(question:[^"]*)" value="([^"]*)"', text)
            page("/approval-groups", urllib.parse.urlencode([*fields, ("decision", "approve")]).encode())
        assert [one.wait(PATIENCE).status for one in handles[:2]] == ["completed"] * 2
        client.approve(*client.questions(handles[2]))
        handles[2].result(PATIENCE)


def test_the_doctor_says_that_it_could_not_read_the_unfinished_work(client, name, monkeypatch):
    monkeypatch.setenv("RQ_KEY_PREFIX", name)
    assert "Not all runs" not in command("doctor").stderr
    store("SET", f"{name}:hf:unfinished:counts", "no hash")
    assert "Not all runs were checked" in command("doctor").stderr


def test_the_list_has_ids_and_titles_and_a_refusal_is_no_failure(client, name):
    def order(run, customer: str = "", cents: int = 0):
        if cents:
            raise hf.Refused("out of stock")

    flow = hf.Workflow(order, name=name)
    hf.Workflow(lambda run: None, name=name).run(id=f"{name}-bare")
    with pytest.raises(hf.Refused):
        flow.run("ann", 500, id=f"{name}-ann")
    with dashboard() as page:
        shown = texts(page(f"/runs?agent={name}"))
        assert "out of stock" not in page("/runs?show=failed")
    assert {f"{name}-bare", f"{name}-ann", "cents: 500, customer: ann", "failed (refused)"} <= set(shown)
    assert "null" not in shown
