"""Several agents in one workflow: one reads, another one writes, and a deployment rewords a prompt."""

import asyncio
import re
from pathlib import Path

import agents
import pydantic_ai
import pytest
from framework_agents import BUILDERS
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI
from pages import dashboard
from support import PATIENCE, eventually, holdfast, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import HoldfastDurability
from holdfast_agents.replay import check_replay
from holdfast_agents.testing import crash_at

GUIDE = Path(__file__).parents[4] / "docs/python/frameworks.md"


def with_pydantic(name, *tools):
    agent = pydantic_ai.Agent("openai:scripted", name=name, tools=tools, capabilities=[HoldfastDurability()])

    async def ask(prompt):
        return (await agent.run(prompt)).output

    ask.served = agent
    return ask


def with_openai(name, *tools):
    agent, runner = agents.Agent(name, tools=[agents.function_tool(tool) for tool in tools]), DurableRunner()

    async def ask(prompt):
        return (await runner.run(agent, prompt)).final_output

    ask.served = runner.served(agent)
    return ask


FRAMEWORKS = pytest.mark.parametrize("build", [with_pydantic, with_openai])


class Shop:
    """The last two words of a prompt are the task and the item. A seller reads again only if the task says so."""

    def __init__(self, scripted):
        self.sales, self.told, self.prompts = [], [], []
        scripted(self.turn)

        @hf.tool(effect="pure", reads="stock/{item}")
        def stock(item: str) -> int:
            """Counts the stock."""
            return 500 - sum(self.sales)

        @hf.tool(writes="stock/{item}")
        def sell(item: str, count: int) -> str:
            """Books a sale."""
            self.sales.append(count)
            return "sold"

        self.stock, self.sell = stock, sell

    def turn(self, messages):
        self.prompts.append(prompt := next(message.text for message in messages if message.role == "user"))
        task, item = prompt.strip('"').split()[-2:]
        self.told += (results := [message.text for message in messages if message.role == "tool"])[-1:]
        tools = {"check": ["stock"], "sell": ["sell"], "reconsider": ["sell", "stock"]}[task][len(results) :]
        arguments = {"item": item} | ({"count": 6} if tools[:1] == ["sell"] else {})
        return {"calls": [{"tool": tools[0], "arguments": arguments}]} if tools else {"say": f"Done with {item}."}

    def outsell(self, item):
        hf.run_sync("rival", lambda run: run.step(self.sell, item, 5))


@pytest.fixture
def shop(client, scripted):
    return Shop(scripted)


@FRAMEWORKS
@pytest.mark.parametrize("is_child", [False, True])
@pytest.mark.parametrize("task", ["sell", "reconsider"])
def test_a_write_that_stays_unmade_without_a_new_read_reaches_the_workflow(shop, name, build, is_child, task):
    checker = build(f"{name}-checker", shop.stock)
    seller = build(f"{name}-seller", shop.sell, *[shop.stock][: task == "reconsider"])

    async def order(run):
        await checker(f"check {name}")
        await run.receive("quote")
        try:
            await (run.child(f"{name}-seller", f"{task} {name}") if is_child else seller(f"{task} {name}"))
        except hf.Conflict as conflict:
            await run.receive("replay")
            return conflict.names
        return "decided"

    with worker(workflow := hf.Workflow(order, name=name), seller.served):
        until_waiting(handle := workflow.start())
        shop.outsell(name)
        handle.send("quote")
        if task == "sell":
            eventually(lambda: "replay" in str(hf.default_client().journal(handle.id)[-1]))
            handle.send("replay")
        assert handle.result(PATIENCE) == ([f"stock/{name}"] if task == "sell" else "decided")
    assert shop.sales == [5] and ("You cannot read it again" if task == "sell" else "with stock") in shop.told[1]


@pytest.mark.parametrize("framework", ["pydantic_ai", "openai_agents", "langgraph"])
def test_an_agents_own_run_names_the_write_that_its_model_has_given_up(client, shop, scripted, name, framework):
    def turn(messages):
        if (made := sum(message.role == "tool" for message in messages)) == 1:
            shop.outsell(name)
        calls = [
            {"tool": "stock", "arguments": {"item": name}},
            {"tool": "sell", "arguments": {"item": name, "count": 6}},
        ]
        return {"calls": [calls[made]]} if made < 2 else {"say": "Sold."}

    scripted(turn)
    BUILDERS[framework]([shop.stock, shop.sell], {})("Sell.", name)
    assert (shop.sales, client.info(name).unused) == ([5], ["the call sell, which a conflict has stopped"])


def test_a_graph_that_is_a_child_passes_its_conflict_on(shop, name):
    graph = durable(create_agent(ChatOpenAI(model="scripted"), [shop.sell], name=f"{name}-seller"))

    def order(run):
        run.step(shop.stock, name)
        run.receive("quote")
        try:
            run.child(f"{name}-seller", {"messages": [f"sell {name}"]})
        except hf.Conflict as conflict:
            return conflict.names

    with worker(workflow := hf.Workflow(order, name=name), graph):
        until_waiting(handle := workflow.start())
        shop.outsell(name)
        handle.send("quote")
        assert handle.result(PATIENCE) == [f"stock/{name}"]


class Desk:
    """An order asks two agents side by side, and waits."""

    def __init__(self, shop, build, name):
        self.ask, self.name = build(f"{name}-clerk", shop.stock), name

    def release(self, wording):
        async def order(run, items):
            answers = await asyncio.gather(*(self.ask(f"{wording} check {item}") for item in items))
            await run.receive("go")
            return answers

        return hf.Workflow(order, name=self.name)

    def start(self, *orders):
        with worker(old := self.release("Handle this order:")):
            handles = [old.start(items) for items in orders]
            for handle in handles:
                until_waiting(handle)
        return handles


@FRAMEWORKS
def test_one_action_lets_all_runs_go_on_after_a_reworded_prompt(shop, name, build):
    desk = Desk(shop, build, name)
    first, second, later = desk.start(["pens", "ink"], ["paper"], ["glue"])
    asked = len(shop.prompts)
    with worker(desk.release("Please handle this order:")):
        for handle in (first, second):
            handle.send("go")
        eventually(lambda: first.info().actions and second.info().actions)
        (obstacle,) = {handle.info().obstacle for handle in (first, second)}
        assert f'the prompt of the agent {name}-clerk has changed: "Handle" is now "Please handle"' in obstacle
        action = first.info().actions[0]
        assert action.name == "accept_prompt" and f"holdfast agent accept-prompt {action.change}" in obstacle
        assert "resumed 2 parked runs" in holdfast("agent", "accept-prompt", action.change)
        later.send("go")
        results = [handle.result(PATIENCE) for handle in (first, second, later)]
    assert results == [["Done with pens.", "Done with ink."], ["Done with paper."], ["Done with glue."]]
    assert len(shop.prompts) == asked


def test_the_replay_check_names_the_change_and_a_customers_data_is_another_one(shop, name):
    desk = Desk(shop, with_pydantic, name)
    (handle,) = desk.start(["pens"])
    (stopped,) = check_replay(reworded := desk.release("Please handle this order:"))
    holdfast("agent", "accept-prompt", re.search(r"accept-prompt (\w+)", stopped.reason)[1])
    assert check_replay(reworded) == []

    async def mixed_up(run, items):
        await desk.ask("Please handle this order: check ink")

    (stopped,) = check_replay(hf.Workflow(mixed_up, name=name))
    assert '"pens" is now "ink"' in stopped.reason
    handle.cancel()


def test_the_guides_pipeline_survives_a_rival_a_kill_and_a_reworded_prompt(client, scripted, name):
    code = re.findall(r"```python\n(.*?)```", GUIDE.read_text(), re.DOTALL)
    orders, payments = {name: "500"}, {}

    class Bank:
        def refund(self, order, cents, idempotency_key):
            payments[idempotency_key] = cents
            return "refunded"

    def turn(messages):
        prompt = next(message.text for message in messages if message.role == "user")
        if messages[-1].role == "tool":
            return {"say": messages[-1].text}
        if "Check" in prompt:
            return {"calls": [{"tool": "find_order", "arguments": {"order": name}}]}
        return {"calls": [{"tool": "refund", "arguments": {"order": name, "cents": int(prompt.split()[-1])}}]}

    def release(wording):
        names = {"orders": orders, "bank": Bank(), "Agent": pydantic_ai.Agent, "HoldfastDurability": HoldfastDurability}
        exec(code[0] + code[5].replace("Check the order", wording), names)
        return names["claim"]

    scripted(turn)
    with worker(claim := release("Check the order")):
        until_waiting(claim.start(name, id=name))
    hf.run_sync("rival", lambda run: run.step(lambda: orders.update({name: "300"}), writes=f"order/{name}"))
    for _ in range(2):
        client.send(name, "parcel returned")
    with crash_at("refund", "after"):
        release("Check the order").run(name, id=name)
    with worker(release("Check once more the order")), dashboard() as page:
        change = eventually(lambda: client.info(name).actions)[0].change
        assert '" once more" is new' in client.info(name).obstacle and "Accept the new prompt" in page("/")
        page("/prompt-changes", f"change={change}".encode())
        assert client.wait(name).result == "refunded"
    assert list(payments.values()) == [300]


@FRAMEWORKS
def test_a_replay_that_waits_for_a_later_answer_ends_with_its_reason(client, shop, name, build):
    ask = build(f"{name}-clerk", shop.stock)

    def release(has_step):
        async def order(run):
            if has_step:
                await run.step(lambda: None, name="greet")
            await ask(f"check {name}")
            await run.receive("go")

        return hf.Workflow(order, name=name)

    with worker(old := release(has_step=True)):
        until_waiting(old.start(id=name))
    client.send(name, "go")
    with pytest.raises(hf.RunFailed, match="its step 1 was greet"):
        release(has_step=False).run(id=name)
