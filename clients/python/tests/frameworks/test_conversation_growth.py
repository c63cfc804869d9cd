"""A conversation takes memory in the store in proportion to its text, in one run and in many."""

import asyncio
import json
import secrets
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from pydantic_ai.usage import UsageLimits
from redis import Redis
from suite.chats import Chat, LangGraph, OpenAIAgents, PydanticAI
from support import PATIENCE, holdfast, worker

import holdfast_agents as hf

FEW: int = 10
UNLIMITED: dict[type[Chat], dict[str, Any]] = {
    LangGraph: {},
    PydanticAI: {"usage_limits": UsageLimits(request_limit=None)},
    OpenAIAgents: {"max_turns": 1000},
}


@pytest.fixture(scope="module")
def store() -> Iterator[Redis]:
    """A private cluster keeps other tests out of the sizes."""
    with pytest.MonkeyPatch.context() as patch, hf.LocalCluster(nodes=1) as cluster:
        for name in ("HOLDFAST_NODES", "HOLDFAST_STORE"):
            patch.delenv(name, raising=False)
        status = json.loads(holdfast("cluster", "status", "--dir", cluster.directory, "--json"))
        with Redis.from_url(status["stores"][0]) as connection:
            yield connection


def text() -> str:
    return secrets.token_hex(200)


def assert_linear(store: Redis, converse: Callable[[int], object]) -> None:
    def stored() -> dict[bytes, int]:
        return {key: store.memory_usage(key, samples=0) or 0 for key in store.scan_iter(count=1000)}

    def cost(count: int) -> int:
        before = stored()
        converse(count)
        return sum(size for key, size in stored().items() if key not in before)

    converse(1)  # The store gets the keys that all runs share.
    small, large = cost(FEW), cost(10 * FEW)
    assert 0 < large <= 12 * small


@pytest.mark.parametrize("kind", UNLIMITED)
def test_many_turns_of_one_run(store: Redis, scripted: Any, name: str, kind: type[Any]) -> None:
    turns: list[dict[str, Any]] = []
    scripted(lambda _: turns.pop())
    chat = kind(name, {"pay": "idempotent"})
    chat.pay = lambda _: text()

    def converse(count: int) -> None:
        turns[:] = [{"say": "Done."}, *({"say": text(), "calls": [{"tool": "pay"}]} for _ in range(count))]
        id = f"{name}-{count}"
        assert chat.text(asyncio.run(chat.call("run", "Pay.", id, id=id, **UNLIMITED[kind]))) == "Done."

    assert_linear(store, converse)


@pytest.mark.parametrize("kind", UNLIMITED)
def test_many_exchanges_that_a_worker_answers(store: Redis, scripted: Any, name: str, kind: type[Any]) -> None:
    model = scripted(lambda _: {"say": text()})
    chat = kind(name)

    def converse(count: int) -> None:
        for _ in range(count):
            chat.call("start_sync", text(), f"{name}-{count}").result(PATIENCE)
        assert len(model.requests[-1]) == 2 * count - 1

    with worker(chat.thing):
        assert_linear(store, converse)


@pytest.mark.parametrize("kind", [PydanticAI, OpenAIAgents])
def test_many_exchanges_with_the_callers_history(store: Redis, scripted: Any, name: str, kind: type[Any]) -> None:
    model = scripted(lambda _: {"say": text()})
    chat = kind(name)

    async def converse(count: int) -> None:
        history: list[Any] = []
        thread = f"{name}-{count}"
        for number in range(count):
            id = f"{thread}-{number}"
            if kind is PydanticAI:
                history = (await chat.call("run", text(), thread, id=id, message_history=history)).all_messages()
            else:
                items = [*history, {"role": "user", "content": text()}]
                history = (await chat.call("run", items, thread, id=id)).to_input_list()
        assert len(model.requests[-1]) == 2 * count - 1

    assert_linear(store, lambda count: asyncio.run(converse(count)))
