"""The orders of a release that was withdrawn can be cancelled or finished."""

import pytest
from support import PATIENCE, eventually, until_waiting, worker

import holdfast_agents as hf

books = []


def insure(order: str, cents: int) -> None:
    books.append(f"insured {cents}")


def cancel_insurance(order: str, amount: int) -> None:
    books.append(f"uninsured {amount}")


def release(name, further_step=None):
    books.clear()

    def fulfil(run):
        if further_step:
            further_step(run)
        run.step(books.append, "paid", undo=lambda _: books.append("paid back"))
        run.step(books.append, "booked", undo=lambda _: books.append("unbooked"))
        run.receive("dispatch")
        return further_step is not None

    return hf.Workflow(fulfil, name=name, refusals=())


def checking(run):
    run.step(bool, "fraud", effect="pure")


def insuring(run):
    run.step(insure, "order", 5, undo=cancel_insurance)


def start_and_roll_back(name, further_step):
    with worker(withdrawn := release(name, further_step)):
        until_waiting(handle := withdrawn.start())
    return handle


@pytest.mark.parametrize(("further_step", "more"), [(checking, []), (insuring, ["uninsured 5"])])
def test_the_earlier_release_can_cancel(client, name, further_step, more):
    handle = start_and_roll_back(name, further_step)
    with worker(release(name)):
        handle.cancel()
        info = handle.wait(PATIENCE)
    assert (info.status, info.not_undone, books) == ("cancelled", [], ["unbooked", "paid back", *more])


def test_a_run_waits_for_a_worker_that_has_all_its_undos(client, name):
    def reserving(run):
        run.step(books.append, "reserved", undo=lambda _: books.append("freed"))

    handle = start_and_roll_back(name, reserving)
    with worker(release(name)):
        handle.cancel()
        eventually(lambda: handle.info().actions)
        assert books == []
        with worker(release(name, reserving), only_unfit=True):
            assert (handle.wait(PATIENCE).status, books) == ("cancelled", ["unbooked", "paid back", "freed"])


def test_the_withdrawn_release_finishes_its_orders_and_takes_no_new_one(client, name):
    handle = start_and_roll_back(name, checking)
    with worker(withdrawn := release(name, checking), only_unfit=True):
        newer = withdrawn.start()
        for one in handle, newer:
            one.send("dispatch")
        with worker(release(name)):
            assert (handle.result(PATIENCE), newer.result(PATIENCE)) == (True, False)


def test_a_run_that_fits_again_and_waits_has_no_obstacle(client, name):
    handle = start_and_roll_back(name, checking)
    with worker(release(name)):
        handle.send("an event that the run does not wait for")
        eventually(lambda: handle.info().actions)
        with worker(release(name, checking), only_unfit=True):
            until_waiting(handle)
    assert handle.info().obstacle is None
    handle.cancel()
