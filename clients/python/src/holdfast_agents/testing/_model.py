"""A server on this machine that speaks OpenAI's API, and answers from a script."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from . import _wire
from ._script import Message, Script, check, next_turn


class ScriptedModel:
    """Serves chat completions and responses, also streamed, inside a `with` block.

    A conversation that is invalid or does not fit the script gets the status 400, with the reason as its message.

    Args:
        script: The turns, or a function that gets the conversation and returns the next turn.
        on_token: With it, a streamed answer comes word by word, and it gets each word before that is sent. It may
            block, to slow the answer down or to hold it until a test has killed the reader.
    """

    def __init__(self, script: Script, *, on_token: Callable[[str], object] | None = None) -> None:
        check(script)
        self.requests: list[list[Message]] = []
        """The conversation of each request so far."""
        self._script: Script = script
        self._on_token: Callable[[str], object] | None = on_token

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self._server.server_port}/v1"

    @property
    def environment(self) -> dict[str, str]:
        """Points OpenAI's clients at this model, and keeps the Agents SDK from sending traces to OpenAI."""
        return {"OPENAI_BASE_URL": self.url, "OPENAI_API_KEY": "scripted", "OPENAI_AGENTS_DISABLE_TRACING": "1"}

    def __enter__(self) -> ScriptedModel:
        answer = self._answer

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                with suppress(ConnectionError):  # Tests kill their clients.
                    status, kind, body = answer(self.path, self.rfile.read(int(self.headers["Content-Length"])))
                    self.send_response(status)
                    self.send_header("Content-Type", kind)
                    self.end_headers()
                    self.wfile.writelines(body)

            def log_message(self, format: str, *arguments: Any) -> None:
                """Keeps the output of tests clean."""

        self._server: ThreadingHTTPServer = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self._thread: threading.Thread = threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True)
        self._thread.start()
        return self

    def __exit__(self, *exception: object) -> None:
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()

    def _answer(self, path: str, body: bytes) -> tuple[int, str, Iterable[bytes]]:
        is_chat = path.endswith("/chat/completions")
        try:
            if not is_chat and not path.endswith("/responses"):
                raise ValueError(f"it serves /chat/completions and /responses, not {path}")
            request = json.loads(body)
            messages = _wire.read_chat(request) if is_chat else _wire.read_responses(request)
            self.requests.append(messages)
            if is_chat:
                _wire.check_chat(messages)
            else:
                _wire.check_responses(request, messages)
            write = _wire.write_chat if is_chat else _wire.write_responses
            whole, events = write(request, next_turn(self._script, messages))
        except Exception as error:
            refusal = {"error": {"message": f"the scripted model: {error}", "type": "invalid_request_error"}}
            return 400, "application/json", [json.dumps(refusal).encode()]
        if not request.get("stream"):
            return 200, "application/json", [json.dumps(whole).encode()]
        return 200, "text/event-stream", self._stream(events, is_chat)

    def _stream(self, events: list[dict[str, Any]], is_chat: bool) -> Iterator[bytes]:
        pieces: Iterable[dict[str, Any]] = events if self._on_token is None else _wire.by_words(events, self._on_token)
        for number, event in enumerate(pieces):
            yield f"data: {json.dumps(event if is_chat else event | {'sequence_number': number})}\n\n".encode()
        if is_chat:
            yield b"data: [DONE]\n\n"
