"""Since Python 3.14, an annotation may name a class that is defined later, or that only a type checker imports."""

import functools
import sys
from dataclasses import dataclass
from typing import TYPE_CHECKING

import pytest

import holdfast_agents as hf

if TYPE_CHECKING:
    from numbers import Integral

pytestmark = pytest.mark.skipif(sys.version_info < (3, 14), reason="earlier versions evaluate annotations at once")


def test_a_class_that_is_defined_later_keeps_its_meaning(client, name):
    def lock_of(order: Order) -> str:  # noqa: F821
        return f"{name}/{order.number}"

    @hf.tool
    def following(order: Order) -> Order:  # noqa: F821
        """Finds the next order."""
        return Order(order.number + 1)

    @hf.workflow(name=name)
    def ship(run, order: Order) -> Order:  # noqa: F821
        return run.step(following, following(order), lock=lock_of)

    @dataclass
    class Order:
        number: int

    assert ship.run(Order(7)) == Order(9)
    assert following._describe()["parameters"][0]["schema"]["required"] == ["number"]


def test_a_class_that_is_never_imported_stops_no_step(client, name):
    def add(one: Integral, other: Integral = 1) -> Integral:
        return one + other

    @functools.wraps(add)
    def add_to_five():
        return add(5)

    class Till:
        @hf.tool
        def double(self, cents: Integral) -> Integral:
            return 2 * cents

    @hf.workflow(name=name)
    def count(run, cents: Integral) -> list[Integral]:
        return [run.step(add, cents, effect="pure"), run.step(add_to_five), Till().double(cents)]

    assert count.run(2) == [3, 6, 4]
