"""Answers a web page in the protocol that its front end speaks, from FastAPI, Starlette or Django.

```python
@app.post("/chat")
async def chat(request: Request, user: Annotated[str, Depends(current_user)]):
    return await ag_ui(request, agent, owner=user)
```
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, Literal

from ..errors import Invalid
from ._conversation import Conversation, Route
from ._page import is_chat_id
from ._servers import respond
from ._vercel import VercelPage
from ._vercel_history import vercel_history

__all__ = ["ag_ui", "history", "stop", "vercel_ai"]


async def ag_ui(
    request: Any, agent: object, *, owner: str | None, owner_approves: bool | Collection[str] = False, **options: Any
) -> Any:
    """Answer a request of AG-UI with a durable run, and return the response that streams it.

    The run goes on if the page is closed. The same message leads to the same run on any server, so a resent request
    continues that run, or replays it if it has ended. Edit and Regenerate begin a branch of the conversation.
    After Regenerate, a repeated call gets its earlier result. A message that comes during a run waits for that run.

    The server takes only the last message from a request. It imports the earlier ones, up to 256 KiB, if it has none
    of that conversation yet. A message may have 16 MiB with the page's state, which holds 12 MB of files. A
    conversation branches only at messages that these routes have answered, and an edit of the first message must keep
    its id. A `session` of your own keeps the items of all branches.

    The page sees no reasoning, and no calls that the provider makes itself. Only its first answer to an approval
    counts, and that answer cannot change the call's arguments.

    With Pydantic AI, AG-UI's state reaches `StateDeps`, the model can call the page's own tools, and `ui_visibility`
    hides a tool. With the OpenAI Agents SDK, the model cannot call the page's tools.

    A graph's state must have `messages`. The page's tools are written to its field `tools`, `ag-ui` or `copilotkit`,
    so keep nothing else there. Bind them to your model, and end the graph when it calls one; the page's result starts
    the graph again. The metadata `{"emit-messages": False}` hides a model's text unless that becomes the graph's last
    message, and `{"emit-tool-calls": False}` hides its calls. The output of LangGraph's stream writer is an event
    named "custom".

    Args:
        request: The request of FastAPI, Starlette or Django.
        agent: A durable graph, an agent with `HoldfastDurability`, or an agent of OpenAI's SDK.
        owner: The user whom you have authenticated. Each owner has threads of their own, and nobody else can read
            them or approve their calls. With None, everybody who knows a thread's id can do so.
        owner_approves: The names of the tools and nodes whose approvals the owner gives, or True for all of them. By
            default all belong to your staff: the page says that it waits, and cannot answer them.
        **options: `run_context`, `secrets`, `labels`, `budget`, `limits` and `client` are those of the run. The others
            go to the framework, such as `deps`, `context` and `config`. An agent of OpenAI's SDK needs its `runner`.
            For a graph, `shared` lists the keys of its state that the page may read and write.
    """
    return await respond(request, _ag_ui_page(), Route(agent, owner, owner_approves, options))


async def vercel_ai(
    request: Any,
    agent: object,
    *,
    owner: str | None,
    owner_approves: bool | Collection[str] = False,
    sdk_version: int = 6,
    chat: str | None = None,
    **options: Any,
) -> Any:
    """Like `ag_ui`, in the UI message stream of Vercel's AI SDK.

    Args:
        sdk_version: The major version of the page's package `ai`, which rejects messages that it does not know. It
            shows approvals from 6 on, and can take back text from 7 on. With 5, an operator answers all approvals.
            With 6, an answer that breaks off and is repeated stays on the page, and ends with "[…]".
        chat: The chat's id in the GET request of `useChat({resume: true})`. The response streams the chat's
            unfinished run, or has the status 204.
    """
    if sdk_version < 5:
        raise Invalid(f"the UI message stream needs version 5 of the AI SDK or a later one, not {sdk_version}")
    route = Route(agent, owner, owner_approves, options)
    if chat is not None:
        return await respond(request, lambda _: VercelPage.resuming(chat, sdk_version), route)
    return await respond(request, lambda body: VercelPage.of(body, sdk_version), route)


async def history(
    agent: object,
    *,
    owner: str | None,
    chat: str,
    protocol: Literal["ag_ui", "vercel_ai"],
    sdk_version: int = 6,
    **options: Any,
) -> dict[str, Any]:
    """Return a conversation as the JSON that its page loads, with open questions and with answers that nobody has read.

    `messages` has the newest branch in the protocol's own form. `status` is that of the last answer: "running",
    "waiting", "completed", "cancelled", "failed", or "rejected" by a guardrail. For AG-UI, the result also has the
    open `interrupts` and the shared `state`. An unknown conversation has no messages.

    Args:
        agent: The agent that answers the page.
        owner: The user whom you have authenticated.
        chat: The id that the page has given the conversation.
        protocol: The function that answers the page.
        sdk_version: The major version of the AI SDK, as for `vercel_ai`.
        **options: The `client`, `runner`, `session` and `owner_approves` of the route that answers the page.
    """
    if protocol not in ("ag_ui", "vercel_ai"):
        raise Invalid(f'protocol must be "ag_ui" or "vercel_ai", not {protocol!r}')
    write = _ag_ui_page().history if protocol == "ag_ui" else vercel_history
    return write(await _conversation_of(agent, owner, chat, options).history(can_approve=sdk_version >= 6))


async def stop(agent: object, *, owner: str | None, chat: str, **options: Any) -> bool:
    """Stop a conversation's answer on whichever server has it, and close its questions. Returns whether there was one.

    A call with an effect that has begun still ends, and the model learns of it. An answer that waits for an operator
    because of an unknown outcome is not stopped.

    Args:
        agent: The agent that answers the page.
        owner: The user whom you have authenticated. Nobody can stop the answers of another owner.
        chat: The id that the page has given the conversation.
        **options: The `client`, `runner` and `run_context` of the route that answers the page, if it has them.
    """
    conversation: Conversation = _conversation_of(agent, owner, chat, options)
    answer = await conversation.latest(await conversation.log.chat())
    return answer is not None and await conversation.stop(answer, "its user has stopped it")


def _conversation_of(agent: object, owner: str | None, chat: str, options: dict[str, Any]) -> Conversation:
    if not is_chat_id(chat):
        raise Invalid("chat must be the id of a conversation, which is a str of 1 to 100 bytes")
    owner_approves: bool | Collection[str] = options.pop("owner_approves", False)
    return Conversation(Route(agent, owner, owner_approves, options), chat)


def _ag_ui_page() -> Any:
    try:
        from ._ag_ui import AGUIPage
    except ImportError as error:
        raise ImportError('AG-UI needs its own package: run `pip install "holdfast-agents[ag-ui]"`') from error
    return AGUIPage
