"""Functions are called as Python would call them, and a `timedelta` stands for its seconds."""

import asyncio
import collections
import dataclasses
import functools
import inspect
from datetime import timedelta

import pytest
from support import PATIENCE, continued, execute, until_asked, worker

import holdfast_agents as hf


@hf.tool
def outside(order):
    return ["function", order]


class Shop:
    held = outside

    def __init__(self, name):
        self.name = name

    @hf.tool(writes="order/{order}")
    def method(self, order):
        return [self.name, order]

    @hf.tool
    async def async_method(self, order):
        return [self.name, order]

    @hf.tool
    @staticmethod
    def static(order):
        return ["static", order]

    @hf.tool
    @classmethod
    def of_class(cls, order):
        return [cls.__name__, order]


def with_session(function):
    @functools.wraps(function)
    def wrapper(*args, **kwargs):
        return function("session", *args, **kwargs)

    return wrapper


@hf.tool
@with_session
async def wrapped(session, order):
    return [session, order]


@pytest.mark.parametrize(
    ("function", "first"),
    [
        (Shop("a").method, "a"),
        (Shop("b").async_method, "b"),
        (Shop("c").static, "static"),
        (Shop.of_class, "Shop"),
        (Shop("d").held, "function"),
        (wrapped, "session"),
    ],
)
def test_a_tool_gets_its_arguments_however_it_is_bound_or_wrapped(client, name, function, first):
    async def called():
        value = function(name)
        return await value if inspect.isawaitable(value) else value

    async def code(run):
        return [await called(), await run.step(function, name)]

    assert execute(name, code) == [asyncio.run(called())] * 2 == [[first, name]] * 2
    assert sum(entry["kind"] == "ended" for entry in client.journal(name)) == 2


@dataclasses.dataclass
class Cart:
    prices: list[int]
    notes: dict[str, str]


def test_a_replay_repeats_what_a_step_has_changed_in_its_arguments(client, name):
    def fill(cart, rows, carts, *, tags, counts):
        cart.prices.append(900)
        del cart.notes["old"]
        rows[1999]["seen"] = True
        tags.add("new")
        carts.append(Cart([1], {}))
        counts["lamp"] += 1

    def decline(reasons):
        reasons.append("late")
        raise hf.Refused("no")

    def code(run):
        prices, rows, tags = [], [{"seen": False} for _ in range(2000)], set()
        counts = collections.defaultdict(int)
        run.step(fill, cart := Cart(prices, {"old": "x"}), rows, carts := [], tags=tags, counts=counts)
        with pytest.raises(hf.StepFailed):
            run.step(decline, reasons := [])
        run.ask("go on")
        return [sum(prices), cart.notes, rows[1999], sorted(tags), carts[0].prices, counts, reasons]

    until_asked(name, code)
    assert continued(name, code) == [900, {}, {"seen": True}, ["new"], [1], {"lamp": 1}, ["late"]]


class Counter:
    count = 0


SHARED_COUNTER = Counter()


@pytest.mark.parametrize("is_shared", [False, True])
def test_a_replay_stops_where_it_lacks_a_change_of_the_runs_own_object(client, name, is_shared):
    def note(counter):
        counter.count += 1

    def code(run):
        run.step(note, counter := SHARED_COUNTER if is_shared else Counter())
        run.ask("go on")
        return counter.count

    until_asked(name, code)
    if is_shared:
        assert continued(name, code) == 1
    else:
        with pytest.raises(hf.RunFailed, match="note has changed its argument 1"):
            continued(name, code)
        client.cancel(name)


def test_a_timedelta_works_wherever_seconds_do(client, name):
    moment, long = timedelta(milliseconds=10), timedelta(seconds=50)
    retry = hf.Retry(first_pause=moment, longest_pause=moment, total_time=long)
    look_up = hf.LookUp(lambda call: hf.NOT_FOUND, lands_within=moment, timeout=long)

    @hf.tool(timeout=long, turn=long, writes=name, look_up=look_up)
    def book():
        with hf.lock(f"{name}-own", ttl=long, wait=long):
            return "booked"

    def code(run):
        run.sleep(moment)
        with pytest.raises(hf.ReceiveTimeout):
            run.receive("paid", timeout=moment)
        with pytest.raises(hf.StepFailed):
            run.step(len, "a", approve=True, approve_within=moment)
        run.step(len, "b", effect="pure", retry=retry)
        return [run.ask("go", expires=moment).approved, book(), other.start().result(long)]

    other = hf.Workflow(lambda run: 7, name=f"{name}-other")
    workflow = hf.Workflow(code, name=name, limits=hf.Limits(deadline=long, rate=hf.Rate(9, per=long)))
    with worker(workflow, other, lease=long, grace=long, keep_in_memory=long):
        assert workflow.start().result(PATIENCE) == [False, "booked", 7]
        assert other.run(patience=long) == 7
    assert client.enqueue("nobody.knows", queue=name, timeout=long, keep_for=long).cancel()


# Their fields hold seconds, so the signatures that Python makes for them do not show the timedelta.
OPTIONS = {hf.Limits: (), hf.Rate: (1,), hf.Retry: (), hf.LookUp: (print,)}


@pytest.mark.parametrize("kind", OPTIONS)
def test_each_span_of_an_option_takes_a_timedelta(kind):
    spans = {field.name for field in dataclasses.fields(kind) if field.type.startswith("float")} - {"factor"}
    option = kind(*OPTIONS[kind], **dict.fromkeys(spans, timedelta(minutes=1)))
    assert {getattr(option, name) for name in spans} == {60}


def test_no_public_function_takes_its_seconds_as_a_float_alone():
    things = [getattr(hf, name) for name in hf.__all__]
    results = [hf.RunInfo, hf.Lease, hf.Price, hf.Budget, hf.QuestionEvent, hf.Cap]
    owners = [thing for thing in things if inspect.isclass(thing) and thing not in [*results, *OPTIONS]]
    methods = [one for owner in owners for name, one in vars(owner).items() if name == "__init__" or name[0] != "_"]
    floats = {
        parameter.name
        for function in filter(inspect.isfunction, things + methods)
        for parameter in inspect.signature(function).parameters.values()
        if str(parameter.annotation).startswith("float")
    }
    assert floats <= {"factor", "cost", "most"}
