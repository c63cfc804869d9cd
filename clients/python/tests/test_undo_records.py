"""No retention, deletion or erasure takes a record that an undo may still need."""

import pytest
from support import PATIENCE, eventually, store, worker

import holdfast_agents as hf


class Trip:
    """A trip has a leg, whose child books a seat. The event "hotel" says whether there is a room."""

    def __init__(self, name):
        self.seats, self.is_open, self.name = [], True, name
        seat = hf.Workflow(lambda run: run.step(self.seats.append, "12A", undo=self.unbook), name=f"{name}-seat")
        leg = hf.Workflow(lambda run: run.child(seat), name=f"{name}-leg")

        def travel(run):
            run.child(leg)
            if not run.receive("hotel"):
                raise hf.Refused("no room")

        self.workflows = [hf.Workflow(travel, name=name), leg, seat]

    def unbook(self, seat):
        if not self.is_open:
            raise hf.Refused("the airline is closed")
        self.seats.remove(seat)

    def until_booked(self):
        client = hf.default_client()
        handle = self.workflows[0].start(labels={"trip": self.name})
        eventually(lambda: "hotel" in str(client.journal(handle.id)[-1]))
        self.leg = client.runs(parent=handle.id)[0].id
        self.seat = client.runs(parent=self.leg)[0].id
        return handle

    def lives(self):
        return [life_of(self.leg), life_of(self.seat)]


def life_of(id):
    """In days, or None for a record that does not expire."""
    seconds = store("TTL", f"rq:hf:run:{id}")
    return None if seconds == -1 else round(seconds / 86_400)


@pytest.mark.parametrize("is_forked", [False, True])
def test_children_begin_to_expire_when_the_run_at_the_top_has_ended(client, name, is_forked):
    trip = Trip(name)
    with worker(*trip.workflows):
        handle = trip.until_booked()
        if is_forked:
            original, handle = handle, client.fork(handle, at=1)
            with pytest.raises(hf.WrongState, match=f"the run {handle.id} may yet undo"):
                client.delete(original.id)
        assert trip.lives() == [None, None]
        handle.send("hotel", True)
        handle.result(PATIENCE)
    assert trip.lives() == [30, 30]
    assert client.delete(trip.seat)


def test_a_limit_on_the_number_of_runs_spares_what_an_undo_needs(cluster, name):
    trip = Trip(name)
    with hf.Client(keep_runs=1) as client, worker(*trip.workflows, client=client):
        handles = [trip.until_booked() for _ in range(3)]
        for handle in handles:
            handle.send("hotel", False)
            handle.wait(PATIENCE)
    assert trip.seats == []


def test_a_child_is_not_deleted_while_its_parent_may_undo_it(client, name):
    trip = Trip(name)
    with worker(*trip.workflows):
        handle = trip.until_booked()
        for id in (trip.leg, trip.seat):
            with pytest.raises(hf.WrongState, match=f"the run {handle.id} may yet undo its effects"):
                client.delete(id)
        handle.cancel()
        assert (handle.wait(PATIENCE).unfinished, trip.seats) == ([], [])
    assert client.delete(trip.seat)


@pytest.mark.parametrize("way_out", ["resume", "dismiss"])
def test_a_failed_undo_keeps_its_records_until_it_is_settled(client, name, way_out):
    trip = Trip(name)
    trip.is_open = False
    with worker(*trip.workflows):
        (handle := trip.until_booked()).cancel()
        assert len(handle.wait(PATIENCE).unfinished) == 1
        assert [life_of(handle.id), *trip.lives()] == [None] * 3
        for id in (handle.id, trip.leg, trip.seat):
            with pytest.raises(hf.WrongState, match=f"the run {handle.id} has an unfinished undo"):
                client.delete(id)
        trip.is_open = True
        getattr(client, way_out)(handle.id)
        assert handle.wait(PATIENCE).unfinished == []
    assert [life_of(handle.id), *trip.lives()] == [30] * 3
    assert trip.seats == ([] if way_out == "resume" else ["12A"])
