"""Plays Hermitage's anomalies in both languages, and checks the reference's table. See Tests/Conformance/README.md."""

import contextlib
import json
import re
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest
from sql_tools import CONFLICTS, FAILURES, PATIENCE, SQLTools, outside
from support import eventually, store_url
from swift_tools import SwiftTools

ROOT = Path(__file__).parents[4]
SUITE = json.loads((ROOT / "Tests/Conformance/anomalies.json").read_text())
REFERENCE = (ROOT / "docs/reference/transactions.md").read_text()
TABLE = {row[0]: row[1:] for row in re.findall(r"^\| ([\w-]+) \| .* \| (p\w+) \| (p\w+) \|$", REFERENCE, re.M)}


def sql(name, *arguments):
    return SUITE["statements"][name].format(*arguments)


class Scene:
    def __init__(self, shop, scenario, author, rival):
        self.shop = shop
        self.scenario = scenario
        self.author = author
        self.rival = rival
        self.thread = ThreadPoolExecutor()
        self.rivals_result = None

    def shows_anomaly(self):
        ends = FAILURES if "fail" in str(self.scenario) else CONFLICTS
        with self.thread, contextlib.suppress(*ends):
            self.author.run(partial(self.play, self.author, self.scenario["author"]))
        result = self.rivals_result.result(PATIENCE)
        if "if" in self.scenario:
            return self.shop.sql(self.scenario["if"])[0][0]
        return (result[0][0] if isinstance(result, list) else result) == self.scenario["ifRivalReads"]

    def admit_rival(self):
        """Returns when the rival has ended, or waits for the author."""
        if self.rivals_result is None:
            code = partial(self.play, self.rival, self.scenario["rival"])
            self.rivals_result = outside(self.thread.submit, self.rival.run, code)
            eventually(lambda: self.rivals_result.done() or self.shop.sql("SELECT 1 FROM pg_locks WHERE NOT granted"))

    def play(self, tools, instructions, query, change):
        for instruction in instructions:
            match instruction:
                case ["rival"]:
                    self.admit_rival()
                case ["write", first, ["rival"], last]:
                    tools.after = lambda text, first=first: text == sql(*first) and self.admit_rival()
                    result = change([sql(*first), sql(*last)])
                case ["write", *statements]:
                    result = change([sql(*one) for one in statements])
                # Without `strict`, it matters that the ORM shows the rows.
                case [name, *arguments] if isinstance(tools, SQLTools) and hasattr(self.shop, name):
                    result = getattr(self.shop, name)(*arguments)
                case _:
                    text = sql(*instruction)
                    result = query(text) if text.startswith("SELECT") else change([text])
        return result


@pytest.mark.parametrize(
    ("author", "rival", "strict"),
    [
        ("python", "python", False),
        ("python", "python", True),
        ("swift", "swift", True),
        ("swift", "python", True),
        ("python", "swift", True),
    ],
)
@pytest.mark.parametrize("anomaly", SUITE["anomalies"])
def test_the_reference_has_what_happens(open_shop, anomaly, author, rival, strict):
    shop = open_shop("sqlalchemy", strict=strict)
    with SwiftTools(store_url(), shop.url) as swift:
        tools = {"python": SQLTools(shop.database, "sqlalchemy"), "swift": swift}
        shows = Scene(shop, SUITE["anomalies"][anomaly], tools[author], tools[rival]).shows_anomaly()
    assert TABLE[anomaly][0 if strict else 1] == ("possible" if shows else "prevented")
