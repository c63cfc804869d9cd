"""What a tree of runs has done is undone or listed, whichever way out an operator takes."""

import contextlib

import pytest
from support import LEASE, PATIENCE, eventually, store, until_waiting, worker

import holdfast_agents as hf


class Trips:
    """A trip is paid, a child books the flight, and the event "hotel" says whether there is a room."""

    def __init__(self, name, has_undo=False):
        self.books = []
        self.book = hf.tool(name=name, undo=lambda seat: self.books.remove(seat))(lambda seat: self.books.append(seat))

        def unbook(seat):
            self.books.remove(hf.call().result["booked"])

        def trip(run):
            run.step(self.books.append, "paid", undo=self.books.remove)
            run.child(self.flight, "12A", **({"undo": unbook} if has_undo else {}))
            if not run.receive("hotel"):
                raise hf.Refused("no room")

        self.flight = hf.Workflow(lambda run, seat: self.book(seat) or {"booked": seat}, name=f"{name}-f", refusals=())
        self.trip = hf.Workflow(trip, name=name, refusals=())

    def until_booked(self, **options):
        handle = self.trip.start(**options)
        eventually(lambda: "hotel" in str(hf.default_client().journal(handle.id)[-1]))
        return handle


def test_only_its_parent_undoes_the_booking_of_a_completed_child(controls, name):
    trips = Trips(name)
    with worker(trips.trip, trips.flight):
        handle = trips.until_booked()
        assert f"the run {handle.id} would undo it" in controls.plan_undo(tool=name).items[0].reason
        handle.send("hotel", False)
        assert (handle.wait(PATIENCE).unfinished, trips.books) == ([], [])
    assert [effect.state for effect in controls.list(tool=name).effects] == ["undone"]


def test_a_booking_that_an_operator_of_an_earlier_release_has_undone_is_not_undone_again(client, name):
    trips = Trips(name)
    with worker(trips.trip, trips.flight):
        handle = trips.until_booked()
        trips.books.remove("12A")
        store("HSET", f"rq:hf:run:{client.runs(parent=handle.id)[0].id}", "undos", '{"1:0": "done"}')
        handle.send("hotel", False)
        assert (handle.wait(PATIENCE).unfinished, trips.books) == ([], [])


@pytest.mark.parametrize("has_completed", [False, True])
def test_a_failed_undo_in_a_child_stops_the_earlier_ones_until_the_run_is_resumed(client, name, has_completed):
    log = []

    def unbook():
        log.append("refused" if "refused" not in log else "unbooked")
        if log[-1] == "refused":
            raise hf.Refused("the airline is closed")

    def book(run):
        run.step(lambda: log.append("booked"), name="book", undo=unbook)
        has_completed or run.receive("seat")

    def travel(run):
        run.step(lambda: log.append("paid"), name="pay", undo=lambda: log.append("refunded"))
        run.child(flight)
        run.receive("hotel")

    with worker(trip := hf.Workflow(travel, name=name), flight := hf.Workflow(book, name=f"{name}-flight")):
        handle = trip.start()
        eventually(lambda: "hotel" in str(client.journal(handle.id)[-1]) if has_completed else "booked" in log)
        handle.cancel()
        assert (handle.wait(PATIENCE).not_undone, log) == (["pay", "book"], ["paid", "booked", "refused"])
        (listed,) = [run for run in client.unfinished() if run.name.startswith(name)]
        assert (listed.id, listed.work[0].action) == (handle.id, f"holdfast agent resume --detach {handle.id}")
        assert "the airline is closed" in listed.work[1].reason
        with pytest.raises(hf.WrongState, match="would repeat effects that stay"):
            client.fork(handle, at=0)
        client.resume(handle.id)
        assert (handle.wait(PATIENCE).unfinished, log[3:]) == ([], ["unbooked", "refunded"])


@pytest.mark.parametrize("is_forked", [False, True])
def test_an_undo_gets_the_arguments_that_an_approver_has_changed(client, name, is_forked):
    books = []

    def refund(account: str, amount: int):
        books.append((account, -amount))

    def charge(account: str, cents: int):
        books.append((account, cents))

    def order(run):
        run.step(charge, "ann", 900, approve=True, undo=refund)
        run.receive("shipped")

    with worker(workflow := hf.Workflow(order, name=name)):
        until_waiting(handle := workflow.start())
        client.approve(*client.questions(handle.id), {"account": "bob", "cents": 500})
        eventually(lambda: "shipped" in str(client.journal(handle.id)[-1]))
        (handle := client.fork(handle, at=1) if is_forked else handle).cancel()
        handle.wait(PATIENCE)
    assert books == [("bob", 500), ("bob", -500)]


@pytest.mark.parametrize("end", [lambda handle: handle.send("hotel", False), hf.RunHandle.cancel])
def test_a_child_with_an_undo_is_undone_once(controls, name, end):
    trips = Trips(name, has_undo=True)
    with worker(trips.trip, trips.flight):
        handle = trips.until_booked()
        assert f"the run {handle.id} would undo it" in controls.plan_undo(tool=name).items[0].reason
        end(handle)
        assert (handle.wait(PATIENCE).unfinished, trips.books) == ([], [])
    assert [effect.state for effect in controls.list(tool=name).effects] == ["undone"]


def test_a_workflow_still_gets_its_own_keyword_undo(name):
    child = hf.Workflow(lambda run, undo: undo, name=f"{name}-child")
    parent = hf.Workflow(lambda run: [run.child(child, undo=True), run.child(child, undo=None)], name=name)
    with worker(parent, child):
        assert parent.start().result(PATIENCE) == [True, None]


def test_a_caller_gets_its_own_exception_and_undoes_its_child_without_a_worker(controls, name):
    trips = Trips(name)

    def trip(run):
        trips.flight.run("12A")
        raise hf.Refused("no room")

    with pytest.raises(hf.Refused):
        hf.run_sync(name, trip, id=name)
    assert trips.books == [] and [effect.state for effect in controls.list(tool=name).effects] == ["undone"]


def test_a_fork_ends_its_original_which_lists_what_the_fork_has_not_kept(client, controls, name):
    trips = Trips(name)
    with worker(trips.trip, trips.flight):
        original = trips.until_booked()
        fork = client.fork(original, at=1)
        assert (original.info().status, original.info().not_undone) == ("cancelled", [name])
        (debt,) = original.info().unfinished
        assert debt.action == f"holdfast effects undo {debt.effect}"
        for way_out in (
            lambda: client.resume(original),
            lambda: client.fork(original, at=1),
            lambda: original.send("hotel", True),
        ):
            with pytest.raises(hf.WrongState, match=f"fork {fork.id} has replaced it"):
                way_out()
        assert not original.cancel()
        fork.send("hotel", False)
        fork.wait(PATIENCE)
    assert trips.books == ["12A"], "only the original's booking stays"


@pytest.mark.parametrize("answer", ["none", "approved"])
def test_a_cancellation_withdraws_an_approval_but_settles_no_doubt(client, name, answer):
    def pay():
        raise hf.Refused("locked") if answer == "approved" else ConnectionError

    order = hf.Workflow(lambda run: run.step(pay, approve=answer == "approved"), name=name)
    with worker(order):
        until_waiting(handle := order.start())
        client.approve(*client.questions(handle.id)) if answer == "approved" else handle.cancel()
        eventually(lambda: handle.info().unfinished)
        client.resume(handle.id)
    # A worker without the code ends the run before it asks again.
    handle.cancel()
    with worker(hf.Workflow(lambda run: None, name=f"{name}-other")):
        kinds = [work.kind for work in handle.wait(PATIENCE).unfinished]
    assert kinds == ([] if answer == "approved" else ["unknown_outcome"])


def test_an_approved_call_stays_a_debt_when_a_deadline_ends_its_run(client, name):
    def pay():
        raise hf.Refused("locked")

    def order(run):
        with contextlib.suppress(hf.StepFailed):
            run.step(pay, approve=True)
        run.receive("never")

    with pytest.raises(hf.RunWaiting):
        (workflow := hf.Workflow(order, name=name, limits=hf.Limits(deadline=3))).run(id=name)
    client.approve(*client.questions(name))
    with worker(workflow):
        assert [work.kind for work in eventually(lambda: client.info(name).unfinished)] == ["approved_call"]


WAITS = {
    "lock": lambda name, other: hf.lock(name, wait=None).__enter__(),
    "result": lambda name, other: other.result(),
    "reply": lambda name, other: other.request("price"),
}


@pytest.mark.parametrize("wait", WAITS)
def test_a_cancellation_ends_every_wait(client, name, wait):
    log, other = [], client.start(f"{name}-unserved")

    def order(run):
        run.step(log.append, "paid", undo=log.remove)
        try:
            log.append("waits")
            WAITS[wait](name, other)
        finally:
            run.step(log.append, "cleaned")

    with hf.lock(name, ttl=LEASE), worker(workflow := hf.Workflow(order, name=name, refusals=())):
        handle = workflow.start()
        eventually(lambda: "waits" in log)
        handle.cancel()
        assert (handle.wait(PATIENCE).status, log) == ("cancelled", ["waits", "cleaned"])
    other.cancel()


def test_a_deadline_ends_the_wait_for_an_earlier_run_of_the_conversation(name):
    chat = hf.Workflow(lambda run: run.receive("end"), name=name)
    with worker(chat):
        first = chat.start(thread=name)
        second = chat.start(thread=name, on_busy="queue", limits=hf.Limits(deadline=0.01))
        assert second.wait(PATIENCE).reason == "cancelled: its deadline has passed"
        first.cancel()


def test_a_parked_run_is_resumed_at_its_rate_and_its_parent_shows_why_it_waits(client, name):
    child = hf.Workflow(lambda run: 1 / 0, name=f"{name}-child", refusals=(), limits=hf.Limits(rate=hf.Rate(1, 3600)))
    parent = hf.Workflow(lambda run: run.child(child), name=name)
    with worker(parent, child):
        handle = parent.start()
        assert "ZeroDivisionError" in eventually(lambda: handle.info().obstacle)
        client.resume(id := client.runs(parent=handle.id)[0].id)
        eventually(lambda: "its turn" in str(client.journal(id)[-1]))
        handle.cancel()


def test_the_advice_for_a_run_that_has_ended_is_not_to_cancel_it(client, name):
    def order(run):
        try:
            run.step(lambda: 1 / 0, effect="pure", attempts=1)
        finally:
            run.step(lambda: None, name="refund")

    with pytest.raises(hf.StepFailed):
        hf.Workflow(order, name=name, refusals=()).run(id=name)
    assert "rewind it" in client.info(name).reason and "cancel" not in client.info(name).reason


def test_tenants_take_turns_with_their_probes(client, name):
    def save():
        raise ConnectionError

    retry = hf.Retry(total_time=30 * 86400)
    order = hf.Workflow(lambda run: run.step(save, effect="idempotent", retry=retry), name=name)

    def line():
        keys = [key for key in store("KEYS", "rq:hf:parked:*:due") if name in str(store("ZRANGE", key, "0", "0"))]
        return store("ZRANGE", keys[0], "0", "-1") if keys else []

    with worker(order):
        late = [order.start(id=f"{name}-{number}", context={"tenant": "late"}) for number in range(8)]
        eventually(lambda: len(line()) == 7)
        sound = order.start(id=f"{name}-sound", context={"tenant": "sound"})
        waiting = eventually(lambda: (ids := line()) and sound.id in ids and ids)
        for handle in (*late, sound):
            handle.cancel()
    assert waiting.index(sound.id) <= 2


@pytest.mark.parametrize("owner", ["context", "thread"])
def test_an_erasure_reaches_started_runs_unless_they_name_another_owner(client, name, owner):
    def named(value):
        return {"context": {"customer": value}} if owner == "context" else {"thread": value}

    mail = hf.Workflow(lambda run: None, name=f"{name}-mail")
    hf.run_sync(name, lambda run: [mail.start().id, mail.start(**named(f"{name}-bob")).id], id=name, **named(name))
    own, other = client.info(name).result
    assert client.erase(**named(name)).runs == 2
    assert client.info(own) is None and client.cancel(other)
