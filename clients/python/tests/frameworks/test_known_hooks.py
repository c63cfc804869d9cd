"""A new release of a framework must not bring a hook that nobody has looked at. test_callbacks.py tests the answers."""

import dataclasses
import inspect
import re

import agents
import pytest
from langchain.agents.middleware import AgentMiddleware
from pydantic_ai.capabilities import AbstractCapability

from holdfast_agents.pydantic_ai._hook_answers import RECORDED

RECORDED_ANSWER = "a replay follows its recorded answer"
IN_STEP = "it runs inside a step, which a replay does not repeat"
SHAPES_REQUEST = "it only shapes a request to the model, whose recorded answer counts"
SHAPES_RESULT = "it only shapes what the model reads after a recorded step"
OBSERVES = "it returns nothing that the framework uses"
AROUND_RUN = "it runs before or after all steps of the agent, as the workflow's own code does"
CHECKPOINTED = "it is a node or a part of one, so a checkpoint has its answer"

PYDANTIC_AI = {
    RECORDED_ANSWER: [*RECORDED, "prepare_tools", "before_tool_execute", "wrap_tool_execute"],
    SHAPES_REQUEST: [
        "compact_history",
        "get_state",
        "prepare_output_tools",
        "process_history",
        "resolve_model_id",
        "resolve_model_settings",
    ],
    SHAPES_RESULT: ["after_tool_execute", "on_tool_execute_error"],
    OBSERVES: ["on_activate", "on_deactivate", "on_event", "wrap_run_event_stream"],
    AROUND_RUN: ["after_run", "for_run", "get_run_start_time", "get_workspace", "on_run_error", "wrap_run"],
}
OPENAI_AGENTS = {
    RECORDED_ANSWER: [
        "input_guardrails",
        "instructions",
        "is_enabled",
        "needs_approval",
        "output_guardrails",
        "tool_input_guardrails",
        "tool_output_guardrails",
        "tool_use_behavior",
    ],
    IN_STEP: ["on_invoke_tool", "timeout_error_function"],
    SHAPES_REQUEST: [
        "call_model_input_filter",
        "handoff_history_mapper",
        "handoff_input_filter",
        "input_filter",
        "prompt",
        "session_input_callback",
    ],
    SHAPES_RESULT: ["custom_data_extractor", "failure_error_function", "tool_error_formatter"],
    OBSERVES: [
        "hooks",
        "on_agent_end",
        "on_agent_start",
        "on_handoff",
        "on_invoke_handoff",
        "on_llm_end",
        "on_llm_start",
        "on_tool_end",
        "on_tool_start",
    ],
    AROUND_RUN: ["output_guardrail_blocked_message"],
}
LANGCHAIN = {
    RECORDED_ANSWER: ["wrap_tool_call"],
    CHECKPOINTED: [
        "after_agent",
        "after_model",
        "before_agent",
        "before_model",
        "tool_call_dependencies",
        "wrap_model_call",
    ],
}
FUNCTION_TYPE = re.compile("Callable|Callback|Extractor|Filter|Formatter|Function|Guardrail|Hooks|Mapper")


def methods(kind):
    return {name: each for name, each in inspect.getmembers(kind, inspect.isfunction) if not name.startswith("_")}


def hooks_of_pydantic_ai():
    found = methods(AbstractCapability).items()
    return {name for name, each in found if inspect.iscoroutinefunction(each) or "ctx" in each.__code__.co_varnames}


def hooks_of_openai_agents():
    kinds = (agents.Agent, agents.FunctionTool, agents.Handoff, agents.RunConfig)
    fields = [field for kind in kinds for field in dataclasses.fields(kind) if not field.name.startswith("_")]
    functions = {field.name for field in fields if FUNCTION_TYPE.search(str(field.type))}
    return functions | set(methods(agents.RunHooks.__origin__))


def hooks_of_langchain():
    names = methods(AgentMiddleware).keys()
    return {name for name in names if name.removeprefix("a") not in names or not name.startswith("a")}


@pytest.mark.parametrize(
    ("installed", "known"),
    [(hooks_of_pydantic_ai, PYDANTIC_AI), (hooks_of_openai_agents, OPENAI_AGENTS), (hooks_of_langchain, LANGCHAIN)],
)
def test_each_hook_is_recorded_or_harmless(installed, known):
    assert len(hooks := installed()) > 5
    assert hooks - {name for names in known.values() for name in names} == set()
