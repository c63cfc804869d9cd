"""Answers the HTTP requests of a repetition with the replies that the first call has got."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import socket
import socketserver
import threading
import urllib.error
import urllib.request
from collections import Counter
from collections.abc import Iterator
from urllib.parse import urlsplit

from .._race_callers import current_part
from .recorder import Recorder
from .setting import Setting
from .tape import Exchange, Tape

_READS: tuple[str, ...] = ("GET", "HEAD", "OPTIONS")
_READS_SOCKET: str = "reads"
_KEY_HEADER: re.Pattern[str] = re.compile(r".*idempoten.*|paypal-request-id|repeatability-request-id", re.I)
# Square, SQS and other services of AWS have the key in the body.
_KEY_FIELD: re.Pattern[bytes] = re.compile(
    rb"""(?:idempotency_?(?:key|token)|MessageDeduplicationId|Client(?:Request)?Token)"?\s*[:=]\s*"?([^"&,}]+)""", re.I
)


class Services:
    """It lives in a fork."""

    def __init__(self, setting: Setting) -> None:
        self._setting: Setting = setting
        self._asked: dict[str, Counter[tuple[str, str]]] = {}
        setting.before_call.append(lambda: self._asked.update({current_part.get(): Counter()}))

    def knows(self, request: Exchange) -> bool:
        return bool(self._like(request))

    def reply(self, request: Exchange, body: bytes) -> bytes:
        """Make the request a step and an effect. The result is empty if the connection is to fail."""
        if not (recorded := self._like(request)):
            raise ConnectionRefusedError(
                self._setting.refuse(f"a repetition sends {_title(request)}, which the first call has not sent")
            )
        # A job may poll, or repeat a request after an error.
        asked: Counter[tuple[str, str]] = self._asked.setdefault(current_part.get(), Counter())
        exchange: Exchange = recorded[min(asked[request.method, recorded[0].url], len(recorded) - 1)]
        asked[request.method, recorded[0].url] += 1
        if request.method in _READS:
            self._setting.effects.step("read", _title(request))
            return self._read_anew(request, exchange) or self._read(exchange)
        is_answered: bool = self._setting.effects.step("request", _title(request))
        is_gone: bool = request.method == "DELETE" and id(exchange) in self._setting.effects.shared["written"]
        # A service that has failed, or asks for a pause, has not done the work.
        if not re.match(rb"$|HTTP/\S+ (401|429|503)", exchange.reply):
            self._setting.effects.shared.put("written", id(exchange))
            self._add(request, body)
        return bytes((is_gone and exchange.later_reply) or exchange.reply) if is_answered else b""

    def count_mocked(self, request: Exchange, body: bytes) -> None:
        if request.method not in _READS:
            self._setting.effects.step("write", _title(request))
            self._add(request, body)

    def _like(self, request: Exchange) -> list[Exchange]:
        """A repetition may have new ids and signatures in its URLs."""
        tape: list[Exchange] = [one for one in self._setting.tape().exchanges if one.method == request.method]
        same: list[Exchange] = [one for one in tape if one.url == request.url]
        return same or [one for one in tape if _pattern(one.url) == _pattern(request.url)]

    def _read_anew(self, request: Exchange, like: Exchange) -> bytes | None:
        """A job's read with another query gets its real reply, unless the first call has changed the service."""
        path: str = os.path.join(self._setting.directory, _READS_SOCKET)
        new, old = (urlsplit(one.url) for one in (request, like))
        if new.path != old.path or new.query == old.query or not os.path.exists(path):
            return None
        if _later_writes(like, self._setting.tape()):
            return None
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(path)
            connection.sendall(json.dumps([request.method, request.url, request.headers]).encode() + b"\n")
            return connection.makefile("rb").read()

    def _read(self, exchange: Exchange) -> bytes:
        written: dict[int, bool] = self._setting.effects.shared["written"]
        if any(id(write) in written for write in _later_writes(exchange, self._setting.tape())):
            if exchange.later_reply:
                return bytes(exchange.later_reply)
            self._setting.effects.shared.put("guesses", _title(exchange))
        return bytes(exchange.reply)

    def _add(self, request: Exchange, body: bytes) -> None:
        keys: list[str] = [value for name, value in request.headers if _KEY_HEADER.fullmatch(name)]
        keys += [key.decode(errors="replace") for key in _KEY_FIELD.findall(body)]
        if request.method in ("PUT", "DELETE"):
            # HTTP defines these as idempotent, if they are repeated with the same content.
            keys.append("")
        parts = urlsplit(request.url)
        for _, value in request.headers:
            # Each multipart body has a random boundary.
            if boundary := re.search(r'boundary="?([^";]+)', value):
                body = body.replace(boundary[1].encode(), b"")
        text: str = body.decode(errors="replace") if len(body) < 64_000 else hashlib.sha256(body).hexdigest()
        self._setting.effects.add(
            f"{request.method} to {parts.hostname}",
            key=f"{parts.path} {keys[0]}" if keys else None,
            # The query may hold secrets.
            content=f"{parts.path} {text} {hashlib.sha256(parts.query.encode()).hexdigest()[:8] * bool(parts.query)}",
            path=parts.path,
            isExact=bool(keys and keys[0]),
        )


def ask_again(recorder: Recorder, tape: Tape) -> None:
    """Learn what a call's reads get after its writes, and what a DELETE gets once its thing is gone."""
    for exchange in tape.exchanges:
        if exchange.method == "DELETE" or (exchange.method in _READS and _later_writes(exchange, tape)):
            exchange.later_reply = _send(recorder, exchange) or None


@contextlib.contextmanager
def serving_reads(recorder: Recorder, directory: str) -> Iterator[None]:
    """Send the reads for which the first call has no reply, such as that of the next page. The fork cannot."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            method, url, headers = json.loads(self.rfile.readline())
            if (method, url) not in replies:
                replies[method, url] = _send(recorder, Exchange(method, url, headers))
            self.wfile.write(replies[method, url])

    replies: dict[tuple[str, str], bytearray] = {}
    with socketserver.UnixStreamServer(os.path.join(directory, _READS_SOCKET), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def _send(recorder: Recorder, exchange: Exchange) -> bytearray:
    """The reply is empty if the connection fails."""
    headers: dict[str, str] = {name: value for name, value in exchange.headers if name.lower() != "content-length"}
    request = urllib.request.Request(exchange.url, headers=headers, method=exchange.method)
    with recorder.taping() as again, contextlib.suppress(OSError):
        try:
            urllib.request.build_opener(_NoRedirection).open(request, timeout=10).read()
        except urllib.error.HTTPError as refusal:
            refusal.read()
        return again.exchanges[0].reply
    return bytearray()


class _NoRedirection(urllib.request.HTTPRedirectHandler):
    """Another host must not get the request's credentials."""

    def redirect_request(self, *_: object, **named: object) -> None:
        return None


def _later_writes(read: Exchange, tape: Tape) -> list[Exchange]:
    later: list[Exchange] = tape.exchanges[tape.exchanges.index(read) :]
    host: str | None = urlsplit(read.url).hostname
    return [one for one in later if one.method not in _READS and urlsplit(one.url).hostname == host]


def _title(request: Exchange) -> str:
    """The query and the user's part of a URL may hold secrets."""
    parts = urlsplit(request.url)
    return f"{request.method} {parts.hostname}{parts.path}"


def _pattern(url: str) -> tuple[str, str]:
    parts = urlsplit(url)
    return parts.netloc, re.sub(r"[^/]*[0-9][^/]*", "*", parts.path)
