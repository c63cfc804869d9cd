"""Plays the anomalies that Hermitage lists, with a run in place of a transaction, and checks the reference's table."""

import contextlib
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from sql_tools import SQLTools, outside
from support import eventually

import holdfast_agents as hf

REFERENCE = Path(__file__).parents[4] / "docs/reference/transactions.md"
TABLE = re.findall(r"^\| ([\w-]+) \| .* \| (p\w+) \| (p\w+) \|$", REFERENCE.read_text(), re.M)


def setting(id, cents):
    return f"UPDATE orders SET cents = {cents} WHERE id = {id}"


class Scenes:
    """Each scene says whether its anomaly has shown, or has led to a write."""

    def __init__(self, shop):
        self.shop, self.tools = shop, SQLTools(shop.database, "sqlalchemy")

    def rival(self, code):
        return outside(hf.run_sync, "rival", lambda run: code())

    def during(self, statements, code):
        """Returns the result of code that runs after the first of these statements."""
        results = []
        self.tools.after = lambda text: text == statements[0] and not results and results.append(code())
        with contextlib.suppress(hf.StepFailed):
            hf.run_sync("writer", lambda run: self.tools.change(statements))
        return results[0]

    def commits(self, before, rival, after):
        with contextlib.suppress(hf.Conflict):
            hf.run_sync("author", lambda run: (before(), run.step(lambda: self.rival(rival), effect="pure"), after()))
            return True
        return False

    def overwriting(self):
        with ThreadPoolExecutor() as thread:

            def start():
                both = [setting(1, 2), setting(2, 2)]
                second = thread.submit(hf.run_sync, "second", lambda run: self.tools.change(both))
                eventually(lambda: self.shop.sql("SELECT 1 FROM pg_locks WHERE NOT granted"))
                return second

            self.during([setting(1, 1), setting(2, 1)], lambda: outside(start)).result()
        return self.shop.cents(1) != self.shop.cents(2)

    def dirty(self, last):
        return self.during([setting(1, 1), last], lambda: self.rival(lambda: self.shop.get(1))) == 1

    def circular(self):
        other = [setting(2, 1), "SELECT cents FROM orders WHERE id = 1"]
        own = [setting(1, 1), "SELECT cents FROM orders WHERE id = 2"]
        return self.during(own, lambda: self.rival(lambda: self.tools.change(other))) == [[1]]

    def vanishing(self):
        self.rival(lambda: self.tools.change([setting(1, 1), setting(2, 1)]))
        seen = self.during([setting(1, 2), setting(2, 2)], lambda: self.rival(self.shop.list_all))
        return seen[0][1] != seen[1][1]

    def all(self):
        shop, change = self.shop, self.tools.change
        return {
            "G0": self.overwriting,
            "G1a": lambda: self.dirty("SELECT 1 / 0"),
            "G1b": lambda: self.dirty(setting(1, 2)),
            "G1c": self.circular,
            "OTV": self.vanishing,
            "PMP": lambda: self.commits(
                lambda: shop.refunded(1),
                lambda: shop.refund(1, 5),
                lambda: shop.put(3, self.tools.query("SELECT count(*) FROM refunds")[0][0]),
            ),
            "P4": lambda: self.commits(lambda: shop.get(1), lambda: shop.put(1, 105), lambda: shop.put(1, 110)),
            "G-single": lambda: self.commits(
                lambda: shop.get(1), lambda: change([setting(1, 50), setting(2, 150)]), lambda: shop.put(3, shop.get(2))
            ),
            "G2-item": lambda: self.commits(
                shop.list_all, lambda: (shop.list_all(), shop.put(2, 0)), lambda: shop.put(1, 0)
            ),
            "G2": lambda: self.commits(
                lambda: shop.refunded(1),
                lambda: (shop.list_all(), shop.refund(1, 5)),
                lambda: change(["INSERT INTO orders VALUES (4, 0)"]),
            ),
        }


@pytest.mark.parametrize("strict", [True, False])
@pytest.mark.parametrize("row", range(10))
def test_the_reference_has_what_happens(open_shop, row, strict):
    anomaly, scene = list(Scenes(open_shop("sqlalchemy", strict=strict)).all().items())[row]
    assert (TABLE[row][0], TABLE[row][1 if strict else 2]) == (anomaly, "possible" if scene() else "prevented")
