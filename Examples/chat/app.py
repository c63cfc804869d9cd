"""The chat's web server. Start as many as you like: each executes runs, and each can stream any run.

The example has no log-in, so a chat's random id is its only protection.
"""

import asyncio
import json
import logging
import os
from http import HTTPStatus
from pathlib import Path
from typing import Annotated, Any
from uuid import UUID

import bank
import holdfast_agents as hf
from agent import graph
from fastapi import Body, FastAPI, Header, HTTPException, Request
from fastapi.responses import JSONResponse, RedirectResponse, StreamingResponse
from fastapi.staticfiles import StaticFiles

STATUSES: dict[type, int] = {hf.Invalid: 400, hf.NotFound: 404, hf.OtherRequest: 409, hf.WrongState: 409}

app: FastAPI = FastAPI(lifespan=hf.serving(graph, lease=5))
client: hf.AsyncClient = hf.default_client().aio


@app.put("/chats/{chat}/messages/{message}", status_code=202)
async def send(chat: UUID, message: UUID, text: Annotated[str, Body(embed=True, min_length=1, max_length=1000)]) -> str:
    """The page chooses the message's id, so a repeated request starts no second run."""
    input: dict[str, Any] = {"messages": [{"role": "user", "content": text}]}
    config: Any = {"configurable": {"thread_id": str(chat)}}
    return str(await graph.astart(input, config, id=f"{chat}.{message}", labels={"chat": str(chat)}))


@app.get("/chats/{chat}/messages/{message}/stream")
async def stream(chat: UUID, message: UUID, last_event_id: Annotated[str | None, Header()] = None) -> StreamingResponse:
    run: hf.AsyncRunHandle[Any] = client.handle(f"{chat}.{message}")
    await run.status()  # An unknown run gets its 404 before the response begins.
    events = (event.sse() async for event in run.stream(after=last_event_id))
    return StreamingResponse(events, media_type="text/event-stream", headers={"Cache-Control": "no-store"})


@app.put("/chats/{chat}/messages/{message}/decision")
async def decide(
    chat: UUID, message: UUID, question: Annotated[str, Body()], approved: Annotated[bool, Body()]
) -> None:
    """Answers only a request for permission of this message, and only while that is open.

    Whether a payment with an unknown outcome is made again is for an operator, who can ask the bank.
    """
    for asked in await client.questions(f"{chat}.{message}"):
        if asked.id != question:
            continue
        if asked.reason != "permission":
            raise HTTPException(403, "Our staff must answer this question.")
        await (client.approve if approved else client.deny)(asked, by="the chat's user")


@app.put("/chats/{chat}/messages/{message}/stop")
async def stop(chat: UUID, message: UUID) -> None:
    """The model stops at once. A payment that has begun ends, and is recorded."""
    await client.cancel(f"{chat}.{message}", reason="the user pressed Stop")


@app.get("/chats/{chat}/messages")
async def history(chat: UUID) -> list[dict[str, str | None]]:
    """The user's latest 100 messages, each with its final answer. The streams add the words and approvals before it."""
    runs: list[hf.ListedRun] = sorted(await client.runs(labels={"chat": str(chat)}), key=lambda run: run.created)
    return await asyncio.gather(*(sent_message(run) for run in runs))


async def sent_message(run: hf.ListedRun) -> dict[str, str | None]:
    created: dict[str, Any] = (await client.journal(run.id))[0]
    text: str = json.loads(created["data"]["input"])["messages"][0]["content"]
    answer: str | None = (await client.handle(run.id).result())["output"] if run.status == "completed" else None
    return {"id": run.id.partition(".")[2], "text": text, "answer": answer}


@app.get("/ledger")
def ledger() -> list[dict[str, Any]]:
    return list(bank.payments())


@app.get("/dashboard")
def dashboard() -> RedirectResponse:
    return RedirectResponse(os.environ["CHAT_DASHBOARD"])


@app.exception_handler(hf.Error)
def explain(request: Request, error: hf.Error) -> JSONResponse:
    """The error's text may name our servers, so only the log gets it."""
    logging.getLogger("chat").warning("%s %s: %s", request.method, request.url.path, error)
    status: HTTPStatus = HTTPStatus(STATUSES.get(type(error), 503))
    return JSONResponse({"detail": status.phrase}, status)


app.mount("/", StaticFiles(directory=Path(__file__).parent / "static", html=True))
