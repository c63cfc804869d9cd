"""One shop in each framework, behind both protocols. A message names the tools to call, and then their reference."""

import asyncio
import contextlib
import socket
import sys
import threading

import agents
import pydantic_ai
import pytest
import uvicorn
from langchain.agents import create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware
from langchain_openai import ChatOpenAI
from pydantic_ai.models.openai import OpenAIChatModel
from starlette.applications import Starlette
from starlette.responses import JSONResponse
from starlette.routing import Route
from support import Ledger
from web_pages import PAGES, new_id

import holdfast_agents as hf
from holdfast_agents import web
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import HoldfastDurability
from holdfast_agents.testing import ScriptedModel

FRAMEWORKS = ["pydantic_ai", "langgraph", "openai_agents"]
EFFECTS = {"pay": "idempotent", "refund": {"approve": True}, "look": "pure"}


async def act(tool, reference):
    await asyncio.to_thread(Ledger().add, f"{reference} {tool} {hf.call().key}")
    hf.emit("progress", {"tool": tool})
    while reference.startswith("held") and not Ledger().lines(f"release {reference}"):
        await asyncio.sleep(0.05)
    return f"{tool} done"


async def pay(reference: str) -> str:
    """Pays."""
    return await act("pay", reference)


async def refund(reference: str) -> str:
    """Pays back."""
    return await act("refund", reference)


def look(reference: str) -> str:
    """Has a result that may be too large for one event."""
    return '"é" ' * int(reference)


def script(messages):
    last = max(index for index, message in enumerate(messages) if message.role == "user")
    *tools, reference = messages[last].text.split()
    if any(message.text.startswith("forbidden") for message in messages):
        raise ValueError("the provider rejects this message")
    if reference.startswith("doomed") and messages[-1].role == "tool":
        raise ValueError("the provider rejects this result")
    if not tools:
        return {"say": f"You said {reference} today."}
    if messages[-1].role == "tool":
        return {"say": "That is all."}
    return {"say": "One moment.", "calls": [{"tool": tool, "arguments": {"reference": reference}} for tool in tools]}


def shops(name="shop", tools=(pay, refund, look), effects=EFFECTS):
    """The agent of each framework, with the options that it needs."""
    capabilities = [HoldfastDurability(effects)]
    return {
        "pydantic_ai": (
            pydantic_ai.Agent(OpenAIChatModel("m"), name=f"{name}-p", tools=tools, capabilities=capabilities),
            {},
        ),
        "langgraph": (durable(create_agent(ChatOpenAI(model="m"), tools), effects, name=f"{name}-l"), {}),
        "openai_agents": (
            agents.Agent(
                f"{name}-o", model=agents.OpenAIProvider().get_model("m"), tools=list(map(agents.function_tool, tools))
            ),
            {"runner": DurableRunner(effects)},
        ),
    }


def asking_shops(name):
    """Like `shops`, but each framework asks for the approval of a refund in its own way."""
    known = shops(name, effects={})
    known["openai_agents"][0].tools[1].needs_approval = True
    middleware = [HumanInTheLoopMiddleware({"refund": True})]
    graph = durable(create_agent(ChatOpenAI(model="m"), [pay, refund], middleware=middleware), name=f"{name}-l")
    agent = pydantic_ai.Agent(
        OpenAIChatModel("m"),
        name=f"{name}-p",
        tools=[pay, pydantic_ai.Tool(refund, requires_approval=True)],
        output_type=[str, pydantic_ai.DeferredToolRequests],
        capabilities=[HoldfastDurability()],
    )
    return known | {"langgraph": (graph, {}), "pydantic_ai": (agent, {})}


def decide(page, approved):
    """Answers an approval in the form in which the page was asked."""
    if page.questions() == ["refund"]:
        return page.decide(approved)
    return page.reply({"decisions": [{"type": "approve" if approved else "reject"}]})


OWNER_APPROVES = {"owner_approves": True}


def application(known, **more):
    async def chat(request):
        agent, options = known[request.path_params["agent"]]
        query = {name: int(value) if name == "sdk_version" else value for name, value in request.query_params.items()}
        respond = getattr(web, request.path_params["protocol"])
        return await respond(request, agent, owner=request.headers["user"], **OWNER_APPROVES | options, **query)

    async def conversation(request):
        agent, options = known[request.path_params["agent"]]
        options = {name: options[name] for name in options.keys() & {"runner", "session"}} | OWNER_APPROVES
        options |= {"owner": request.headers["user"], "chat": request.path_params["chat"]}
        if request.method == "DELETE":
            return JSONResponse(await web.stop(agent, **options))
        return JSONResponse(await web.history(agent, protocol=request.path_params["protocol"], **options))

    routes = [
        Route("/{agent}/{protocol}", chat, methods=["GET", "POST"]),
        Route("/{agent}/{protocol}/{chat}", conversation, methods=["GET", "DELETE"]),
    ]
    return Starlette(routes=routes, **more)


@contextlib.contextmanager
def listening(app):
    """Serves an application in a thread, and yields its address."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        server = uvicorn.Server(uvicorn.Config(app, log_config=None, timeout_graceful_shutdown=1, ws="none"))
        (thread := threading.Thread(target=server.run, args=([listener],))).start()
        try:
            yield f"http://127.0.0.1:{listener.getsockname()[1]}"
        finally:
            server.should_exit = True
            thread.join()


class Site:
    def __init__(self):
        self.name, self.gates = f"shop-{new_id()[:8]}", {}
        self.model = ScriptedModel(script, on_token=self.pass_token)

    @classmethod
    @contextlib.contextmanager
    def running(cls):
        site = cls()
        with site.model, pytest.MonkeyPatch.context() as patch:
            for variable, value in site.model.environment.items():
                patch.setenv(variable, value)
            site.known = shops(site.name)
            site.known |= {f"asking_{name}": shop for name, shop in asking_shops(f"{site.name}-asking").items()}
            with listening(application(site.known)) as site.address:
                yield site

    def page(self, agent, protocol, query="", **options):
        return PAGES[protocol](f"{self.address}/{agent}/{protocol}{query}", **options)

    def pass_token(self, token):
        """The model waits at the gate of a word, once."""
        if (gate := self.gates.pop(token.strip(), None)) is not None:
            gate()

    def probe(self, page):
        """Sends another message, which must be answered. Returns what the model has read before it."""
        assert page.write(word := new_id()).send().shown() == [f"You said {word} today."], page.events
        return self.conversations(word)[0][:-1]

    def conversations(self, word):
        """What the model was asked in the conversations with this word."""
        return [each for each in self.model.requests if any(word in message.text for message in each)]


if __name__ == "__main__":
    with listening(application(shops(sys.argv[1]))) as address:
        print(address, flush=True)
        threading.Event().wait()
