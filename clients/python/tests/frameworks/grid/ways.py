"""The ways to call a function. Each makes the calls of a plan in the run `id`, with the rules of a row."""

import asyncio
import contextlib
import functools
import json
import subprocess

from framework_agents import BUILDERS
from langgraph.graph import MessagesState, StateGraph
from support import PATIENCE

import holdfast_agents as hf
from holdfast_agents._program import find_program
from holdfast_agents.langgraph import durable

from . import outside

QUEUE = "grid-jobs"


def plain_functions():
    return {"look": outside.look, "act": outside.act}


def table(row):
    return dict(zip(("look", "act"), outside.RULES[row], strict=True))


def prompt(plan, id):
    return "Do " + " ".join(f"{tool}:{id}" for tool in plan)


def in_workflow(plan, id, call):
    def code(run):
        for tool in plan:
            with contextlib.suppress(hf.Conflict):
                call(run, tool)

    hf.run_sync("grid", code, id=id)


def step_options(row, plan, id, folder):
    in_workflow(plan, id, lambda run, tool: run.step(plain_functions()[tool], id, **table(row)[tool]))


def step_of_tool(row, plan, id, folder):
    in_workflow(plan, id, lambda run, tool: run.step(outside.declared(row)[tool], id))


def step_of_wrapped_tool(row, plan, id, folder):
    def logged(function):
        return functools.wraps(function)(lambda *given, **more: function(*given, **more))

    in_workflow(plan, id, lambda run, tool: run.step(logged(outside.declared(row)[tool]), id))


def direct_call(row, plan, id, folder):
    in_workflow(plan, id, lambda run, tool: outside.declared(row)[tool](id))


def direct_async_call(row, plan, id, folder):
    async def code(run):
        for tool in plan:
            with contextlib.suppress(hf.Conflict):
                await outside.declared(row, is_async=True)[tool](id)

    asyncio.run(hf.run_async("grid", code, id=id))


def job(row, plan, id, folder):
    in_workflow(plan, id, lambda run, tool: run.job(outside.declared(row)[tool], {"order": id}, queue=QUEUE))


def agent_file(row, plan, id, folder):
    (folder / "acts.py").write_text(f"from grid import outside\nglobals().update(outside.declared({row!r}))")
    turns = [{"calls": [{"tool": tool, "arguments": {"order": id}}]} for tool in plan]
    (folder / "script.json").write_text(json.dumps({"turns": [*turns, {"say": "Done."}]}))
    file = {"name": "clerk", "model": "scripted:script.json", "tools": [{"python": "acts"}]}
    (folder / "agent.yml").write_text(json.dumps(file))
    command = [find_program(), "agent", "run", folder / "agent.yml", "Go.", "--run-id", id]
    assert subprocess.run(command, timeout=PATIENCE, stdin=subprocess.DEVNULL).returncode in (0, 77)


def node_of_graph(row, plan, id, folder):
    tools = outside.declared(row)

    def node(state):
        for tool in plan:
            with contextlib.suppress(hf.Conflict):
                tools[tool](id)

    graph = durable(StateGraph(MessagesState).add_node("node", node).set_entry_point("node").compile())
    graph.invoke({"messages": []}, {"configurable": {"thread_id": id}}, id=id)


def in_table(builder, row, plan, id, folder):
    BUILDERS[builder](list(plain_functions().values()), table(row))(prompt(plan, id), id)


def as_tool(builder, is_async, row, plan, id, folder):
    BUILDERS[builder](list(outside.declared(row, is_async).values()), None)(prompt(plan, id), id)


WORKFLOWS = {
    way.__name__: way for way in (step_options, step_of_tool, step_of_wrapped_tool, direct_call, direct_async_call)
}
FRAMEWORKS = {"node_of_graph": node_of_graph}
for _name in ("langgraph", "pydantic_ai", "openai_agents"):
    _async = "langgraph_async" if _name == "langgraph" else _name
    FRAMEWORKS[f"{_name}_table"] = functools.partial(in_table, _name)
    FRAMEWORKS[f"{_name}_tool"] = functools.partial(as_tool, _name, False)
    FRAMEWORKS[f"{_name}_async_tool"] = functools.partial(as_tool, _async, True)
WAYS = {**WORKFLOWS, "job": job, "agent_file": agent_file, **FRAMEWORKS}
TITLES = {
    **dict.fromkeys(WORKFLOWS, "a step or a direct call"),
    "job": "`run.job`",
    "agent_file": "an agent file",
    **dict.fromkeys(FRAMEWORKS, "a framework"),
}
