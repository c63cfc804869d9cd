"""Look-ups under the three frameworks, and the recipe for PostgreSQL of docs/python/look-ups.md."""

import re
from pathlib import Path

import psycopg
import pytest
from framework_agents import BUILDERS
from support import execute

import holdfast_agents as hf

GUIDE = (Path(__file__).parents[4] / "docs/python/look-ups.md").read_text()


@pytest.mark.parametrize("is_paid", [True, False])
@pytest.mark.parametrize("framework", ["pydantic_ai", "langgraph", "openai_agents"])
def test_an_agent_pays_once_and_asks_nobody(client, scripted, name, framework, is_paid):
    payments = []

    def pay(cents: int) -> str:
        """Pays."""
        if is_paid or hf.call().attempt > 1:
            payments.append(hf.call().key)
        if hf.call().attempt == 1:
            raise ConnectionError("no answer")
        return "paid again"

    def find(call):
        return hf.Found(f"receipt for {call.arguments['cents']}") if call.key in payments else hf.NOT_FOUND

    model = scripted([{"calls": [{"tool": "pay", "arguments": {"cents": 5}}]}, {"say": "Paid."}])
    ask = BUILDERS[framework]([pay], {"pay": {"look_up": hf.LookUp(find, lands_within=0)}})
    assert ask("Pay.", name) == "Paid." and len(payments) == 1
    expected = ["A look-up found", "receipt for 5"] if is_paid else ["paid again"]
    assert all(words in model.requests[-1][-1].text for words in expected)


@pytest.fixture
def recipe(postgresql, monkeypatch, name):
    """The names of the recipe's code, on tables of their own."""
    section = GUIDE.partition("## A row in PostgreSQL")[2]
    tables, code = (re.search(rf"```{language}\n(.*?)```", section, re.DOTALL)[1] for language in ("sql", "python"))
    schema = name.replace("-", "_")
    url = f"host={postgresql} port=5432 user=postgres options=-csearch_path={schema}"
    monkeypatch.setenv("DATABASE_URL", url)
    with psycopg.connect(url, autocommit=True) as database:
        database.execute(f"CREATE SCHEMA {schema}; {tables}")
        names = {"rows": lambda: database.execute("SELECT id, cents FROM refunds").fetchall()}
        exec(code, names)
        yield names


@pytest.mark.parametrize("is_late", [False, True])
def test_a_row_is_written_once(client, name, recipe, monkeypatch, is_late):
    refund, calls = recipe["refund"], []

    def failing(cents: int) -> int:
        calls.append(hf.call())
        if len(calls) > 1:
            return refund(cents)
        if not is_late:
            refund(cents)
        raise ConnectionError("no answer")

    result = execute(name, lambda run: run.step(failing, 5, look_up=refund.look_up))
    # The first attempt arrives only now.
    monkeypatch.setattr(hf, "call", lambda: calls[0])
    with pytest.raises(psycopg.errors.UniqueViolation):
        refund(5)
    assert recipe["rows"]() == [(result, 5)] and len(calls) == 1 + is_late
