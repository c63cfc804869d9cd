"""Stored conversations whose earlier messages have made strict reads. Keep their code as it is."""

from contextlib import closing, contextmanager
from dataclasses import dataclass

import pytest
from framework_agents import BUILDERS
from released_runs import approve
from released_support import result, scripted, worker
from released_transactions import sql

import holdfast_agents as hf
from holdfast_agents import postgres


def obey(messages):
    """A model that makes the call that a message spells out, and repeats its result."""
    if messages[-1].role != "user":
        return {"say": messages[-1].text}
    tool, id, *cents = messages[-1].text.split()
    return {"calls": [{"tool": tool, "arguments": {"id": id} | ({"cents": int(cents[0])} if cents else {})}]}


@contextmanager
def conversation(framework, thread, url):
    with closing(postgres.Database(url, strict=True)) as shop, scripted(obey):

        @shop.read
        def balance(db, id: str) -> int:
            """Reads an account."""
            return db.execute("SELECT cents FROM accounts WHERE id = %s", [id]).fetchone()[0]

        @shop.write
        def debit(db, id: str, cents: int) -> None:
            db.execute("UPDATE accounts SET cents = cents - %s WHERE id = %s", [cents, id])

        @shop.write(approve={"cents": {"minimum": 50}}, undo=debit)
        def credit(db, id: str, cents: int) -> str:
            """Adds to an account."""
            db.execute("UPDATE accounts SET cents = cents + %s WHERE id = %s", [cents, id])
            return "credited"

        ask = BUILDERS[framework]([balance, credit], None)

        def say(tool, cents=""):
            return ask(f"{tool} {thread} {cents}".strip(), f"{thread}-{tool}{cents}", thread)

        try:
            yield say, credit
        finally:
            del hf.tools.undos["credit"]


def cents_of(id, url):
    return sql(url, "SELECT cents FROM accounts WHERE id = %s", id)[0][0]


@dataclass
class Chat:
    """The first message has read 100 cents. After the upgrade a second one writes."""

    framework: str
    is_changed: bool
    """Whether somebody else changes the account during the upgrade."""
    amount = 5

    def store(self, id, url):
        sql(url, "INSERT INTO accounts VALUES (%s, 100)", id)
        with conversation(self.framework, id, url) as (say, _):
            assert say("balance") == "100"
            self.before_upgrade(say)

    def before_upgrade(self, say):
        pass

    def finish(self, id, url):
        if self.is_changed:
            sql(url, "UPDATE accounts SET cents = 300 WHERE id = %s", id)
        with conversation(self.framework, id, url) as (say, credit):
            self.after_upgrade(id, url, say, credit)

    def after_upgrade(self, id, url, say, credit):
        assert (say("credit", self.amount) == "credited") != self.is_changed
        assert cents_of(id, url) == (300 if self.is_changed else 100 + self.amount)
        assert say("credit", 1) == "credited"


class WaitingChat(Chat):
    """The write of the second message waits for its approval."""

    amount = 50

    def before_upgrade(self, say):
        with pytest.raises(hf.RunWaiting):
            say("credit", self.amount)

    def after_upgrade(self, id, url, say, credit):
        approve(f"{id}-credit{self.amount}")
        super().after_upgrade(id, url, say, credit)


class UndoneChat(Chat):
    """The second message has written. After the upgrade an operator undoes that."""

    def before_upgrade(self, say):
        assert say("credit", self.amount) == "credited"

    def after_upgrade(self, id, url, say, credit):
        effects = hf.default_client().effects
        own = [effect for effect in effects.list(tool="credit").effects if effect.arguments["id"] == id]
        with worker(credit):
            report = result(effects.undo(effects.plan_undo(own)).id)
        assert (len(report["skipped"]), cents_of(id, url)) == ((1, 300) if self.is_changed else (0, 100))


CASES = {
    f"{word}-{framework}-{'stale' if is_changed else 'fresh'}": kind(framework, is_changed)
    for word, kind in {"chat": Chat, "waiting": WaitingChat, "undone": UndoneChat}.items()
    for framework in ("langgraph", "pydantic_ai", "openai_agents")
    for is_changed in (False, True)
}
