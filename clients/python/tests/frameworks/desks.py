"""A chat over a strict database in any framework. Its models follow plans: generators that yield calls."""

import itertools
import os
import uuid
import warnings

import agents
import pydantic_ai
from framework_agents import BUILDERS
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI
from pydantic_ai.models.openai import OpenAIChatModel
from test_transaction_agents import call

import holdfast_agents as hf
from holdfast_agents import _strict_reads

SPECIALISTS_TOOLS = ("delegate", "account", "pay", "ask")
SALE = "INSERT INTO orders SELECT max(id) + 1, 1 FROM orders"
REFUND = "INSERT INTO refunds (order_id, cents) VALUES (%s, %s)"
OWED = "SELECT 100 - coalesce(sum(cents), 0) FROM refunds WHERE order_id = %s"


def declare_tools(database):
    def owed(db, id: int) -> int:
        return db.execute(OWED, [id]).fetchone()[0]

    def account(db, id: int) -> str:
        return db.execute("SELECT 'account ' || %s", [id]).fetchone()[0]

    def sales(db) -> int:
        return db.execute("SELECT count(*) FROM orders").fetchone()[0]

    def clock(db) -> dict:
        return {"time": db.execute("SELECT now()::text").fetchone()[0]}

    def pay(db, id: int, cents: int) -> str:
        db.execute(REFUND, [id, cents])
        return "paid"

    def named(function, name):
        """Some frameworks ask the function for its name."""
        function.__name__ = function.__doc__ = name
        return function

    reads = {"owed": owed, "account": account, "legacy": account, "sales": sales, "clock": clock}
    tools = {name: database.read(named(function, name)) for name, function in reads.items()}
    tools["browse"] = database.read(browsing=True)(named(sales, "browse"))
    writes = {"pay": {}, "ask": {"approve": True}, "ask_after": {"approve": True, "must_read": tools["browse"]}}
    return tools | {name: database.write(**rules)(named(pay, name)) for name, rules in writes.items()}


def calling(*calls):
    """A plan that makes these calls, and returns the last result. A function among them acts outside the run."""
    for one in calls:
        if callable(one):
            one()
        else:
            result = yield one
    return result


class Desk:
    def __init__(self, shop, framework, scripted):
        self.shop = shop
        self.framework = framework
        self.on_question = lambda question: hf.default_client().approve(question)
        self.on_request = lambda: None
        self._plans = {}
        self._numbers = itertools.count()
        self.begin_conversation()
        scripted(self._answer)

    def begin_conversation(self):
        self.tools = declare_tools(self.shop.database)
        self.thread = uuid.uuid4().hex
        self.questions, self.conflicts, self.runs = [], [], []

    def remove(self, tool):
        """Does what a deployment would."""
        self.tools.pop(tool, None)
        # The databases of earlier tests may still be alive.
        for reference in _strict_reads._repeaters.copy():
            if database := reference():
                database._readers.pop(tool, None)

    def subagent(self, plan, *tools):
        return call("delegate", task=self._prompt(plan), tools=list(tools))

    def say(self, plan, *tools):
        """Sends a message to an agent with these tools, or with all."""

        async def delegate(task: str, tools: list[str]) -> str:
            """Lets a clerk do a task."""
            return await self._run_subagent(task, [self.tools[name] for name in tools])

        builder = BUILDERS[self.framework.replace("langgraph", "langgraph_async")]
        table = {"delegate": "delegate"}
        options = {"max_turns": 50, "specialists_tools": SPECIALISTS_TOOLS} if self.framework == "openai_agents" else {}
        with warnings.catch_warnings():
            warnings.filterwarnings("ignore", "the graph has no tool")
            ask = builder([delegate, *(self.tools[name] for name in tools or self.tools)], table, **options)
        prompt = self._prompt(plan)
        self.runs.append(f"{self.thread}-{prompt}")
        while True:
            try:
                return ask(prompt, self.runs[-1], self.thread)
            except hf.RunWaiting as waiting:
                questions = waiting.questions
            assert questions
            for question in questions:
                self.questions.append(question)
                self.on_question(question)

    async def _run_subagent(self, task, tools):
        if self.framework == "pydantic_ai":
            return (await pydantic_ai.Agent(OpenAIChatModel("scripted"), name="clerk", tools=tools).run(task)).output
        if self.framework == "openai_agents":
            clerk = agents.Agent("clerk", model="scripted", tools=[agents.function_tool(each) for each in tools])
            return (await agents.Runner.run(clerk, task, max_turns=30)).final_output
        model = ChatOpenAI(model="scripted", base_url=os.environ["OPENAI_BASE_URL"])
        return (await create_agent(model, tools).ainvoke({"messages": [task]}))["messages"][-1].text

    def _prompt(self, plan):
        self._plans[prompt := f"task{next(self._numbers)}"] = plan
        return prompt

    def _answer(self, messages):
        self.on_request()
        plan = self._plans[[message.text for message in messages if message.role == "user"][-1]]
        result = messages[-1].text if messages[-1].role == "tool" else None
        if result and "Not done" in result:
            self.conflicts.append(result)
        try:
            return plan.send(result)
        except StopIteration as end:
            return {"say": str(end.value)}
