"""No step gets the result or the key of another one, and the same step is known again."""

import asyncio
import dataclasses
import functools
import itertools
import uuid

import pydantic
import pytest
from support import PATIENCE, continued, execute, until_asked

import holdfast_agents as hf

charged = []
counter = itertools.count()


@pytest.fixture(autouse=True)
def no_charges():
    charged.clear()


def charge(name):
    charged.append(name)
    return f"receipt of {name}"


class Customer:
    def __init__(self, name):
        self.name, self.visits = name, next(counter)

    def charge(self, cents=0):
        return charge(self.name)

    __call__ = charge


class Row:
    def __init__(self, pk):
        self.pk, self.loaded = pk, str(next(counter))


class Private:
    def __init__(self, name):
        self._name = name

    def charge(self):
        return charge(self._name)


def charge_row(row, cents):
    return charge(row.pk)


FORMS = {
    "method": lambda name: hf.Step(Customer(name).charge),
    "method with an argument": lambda name: hf.Step(Customer(name).charge, 900),
    "callable": lambda name: hf.Step(Customer(name)),
    "closure": lambda name: hf.Step(lambda: charge(name)),
    "default": lambda name: hf.Step(lambda given=name: charge(given)),
    "partial": lambda name: hf.Step(functools.partial(charge, name)),
    "object": lambda name: hf.Step(Customer.charge, Customer(name)),
    "row": lambda name: hf.Step(charge_row, Row(name), 900),
}


def at_once(form, names):
    async def code(run):
        receipts = await asyncio.gather(*(run.perform(form(name)) for name in names))
        await run.ask("go")
        return dict(zip(names, receipts, strict=True))

    return code


def in_turn(form, names):
    def code(run):
        receipts = {name: run.perform(form(name)) for name in names}
        run.ask("go")
        return receipts

    return code


RECEIPTS = {name: f"receipt of {name}" for name in "abc"}


@pytest.mark.parametrize("form", FORMS)
def test_tasks_get_their_own_results_in_any_order(client, name, form):
    until_asked(name, at_once(FORMS[form], "abc"))
    assert continued(name, at_once(FORMS[form], "cab")) == RECEIPTS
    assert sorted(charged) == ["a", "b", "c"]


@pytest.mark.parametrize("form", FORMS)
def test_steps_in_turn_are_known_again(client, name, form):
    until_asked(name, in_turn(FORMS[form], "abc"))
    assert continued(name, in_turn(FORMS[form], "abc")) == RECEIPTS
    assert charged == ["a", "b", "c"]


def test_tasks_keep_their_keys_after_a_crash_in_the_middle_of_their_steps(client, name):
    keys = []

    async def execution(names, crashes):
        begun = asyncio.Event()

        async def one(run, customer):
            async def pay():
                keys.append((customer, hf.call().key))
                if crashes:
                    if len(keys) == 3:
                        begun.set()
                    await asyncio.sleep(PATIENCE)

            await run.step(pay, effect="idempotent")

        async def code(run):
            await asyncio.gather(*(one(run, customer) for customer in names))

        task = asyncio.ensure_future(hf.run_async(name, code, id=name))
        if crashes:
            await asyncio.wait_for(begun.wait(), PATIENCE)
            task.cancel()
        await asyncio.wait([task])

    asyncio.run(execution("abc", crashes=True))
    asyncio.run(execution("cab", crashes=False))
    assert (len(keys), len(set(keys))) == (6, 3)


def test_a_loop_in_another_order_stops_before_it_charges_anybody_twice(client, name):
    def until_crash(run):
        run.perform(FORMS["closure"]("a"))
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        execute(name, until_crash)
    with pytest.raises(hf.RunFailed, match="differ only in name.*another order"):
        execute(name, in_turn(FORMS["closure"], "ba"))
    assert charged == ["a"]
    client.reopen(name)
    until_asked(name, in_turn(FORMS["closure"], "ab"))
    assert charged == ["a", "b"]


def test_steps_with_the_same_arguments_are_not_swapped_between_functions(client, name):
    class Mail:
        @staticmethod
        def notify(order):
            return "mail"

    class Chat:
        @staticmethod
        def notify(order):
            return "chat"

    def form(kind):
        return hf.Step({"m": Mail, "c": Chat}[kind].notify, 7)

    until_asked(name, at_once(form, "mc"))
    with pytest.raises(hf.RunFailed):
        continued(name, at_once(form, "cm"))
    client.reopen(name)
    assert execute(name, at_once(form, "mc")) == {"m": "mail", "c": "chat"}


def test_objects_that_cannot_be_told_apart_need_keys(client, name):
    with pytest.raises(hf.RunFailed, match="class Private apart: give each of these steps a key"):
        execute(name, at_once(lambda name: hf.Step(Private(name).charge), "abc"))

    def keyed(name):
        return hf.Step(Private(name).charge).options(key=name)

    until_asked(f"{name}-2", at_once(keyed, "abc"))
    assert continued(f"{name}-2", at_once(keyed, "cba")) == RECEIPTS


def test_tokens_counters_and_collected_results_may_differ_between_executions(client, name):
    class Service:
        def __init__(self):
            self.token, self.calls = uuid.uuid4().hex, next(counter)

        def fetch(self, page):
            self.calls += 1
            return charge(page)

        def ping(self):
            return charge("ping")

    async def code(run):
        service, token, collected, tries = Service(), uuid.uuid4().hex, [], 0

        def poll():
            nonlocal tries
            tries += 1
            collected.append(charge("poll"))

        for page in "ab":
            await run.step(poll)
            await run.step(service.fetch, "same")
            await run.step(lambda: charge(page) and bool(token and run.token))  # noqa: B023
        await asyncio.gather(run.step(service.fetch, "c"), run.step(service.ping), run.step(poll))
        await run.ask("go")

    until_asked(name, code)
    before = list(charged)
    continued(name, code)
    assert charged == before


@pytest.mark.parametrize("library", ["dataclasses", "pydantic"])
def test_an_argument_may_gain_a_field_with_a_default(client, name, library):
    def deployed(**fields):
        if library == "pydantic":
            order = pydantic.create_model("Order", id=(str, ...), **fields)
        else:
            order = dataclasses.make_dataclass("Order", [("id", str), *((key, *one) for key, one in fields.items())])

        def reserve(orders):
            return charge(orders[0].id)

        return in_turn(lambda name: hf.Step(reserve, [order(id=name)]), "abc")

    field = pydantic.Field if library == "pydantic" else dataclasses.field
    until_asked(name, deployed())
    assert continued(name, deployed(coupon=(str | None, None), tags=(list, field(default_factory=list)))) == RECEIPTS
    assert charged == ["a", "b", "c"]


def test_rows_of_sqlalchemy_are_known_by_their_keys():
    orm = pytest.importorskip("sqlalchemy.orm")
    import sqlalchemy

    from holdfast_agents._execution.captures import primary_key

    class Base(orm.DeclarativeBase): ...

    class Account(Base):
        __tablename__ = "account"
        number = orm.mapped_column(sqlalchemy.Integer, primary_key=True)

    engine = sqlalchemy.create_engine("sqlite://")
    Base.metadata.create_all(engine)
    with orm.Session(engine) as session:
        session.add_all(accounts := [Account(number=1), Account(number=2)])
        assert primary_key(accounts[0]) is None
        session.commit()
    assert None is not primary_key(accounts[0]) != primary_key(accounts[1])
    engine.dispose()
