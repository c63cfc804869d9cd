"""Answers the HTTP requests of a repetition with the replies that the first call has got."""

from __future__ import annotations

import contextlib
import hashlib
import re
import urllib.error
import urllib.request
from collections import Counter
from urllib.parse import urlsplit

from .._race_callers import current_part
from .recorder import Recorder
from .replay import Setting
from .tape import Exchange, Tape

_READS: tuple[str, ...] = ("GET", "HEAD", "OPTIONS")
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
        self._written: set[Exchange] = set()
        setting.before_run.append(self._written.clear)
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
            return self._read(exchange)
        is_answered: bool = self._setting.effects.step("request", _title(request))
        # A service that has failed, or asks for a pause, has not done the work.
        if not re.match(rb"$|HTTP/\S+ (401|429|503)", exchange.reply):
            self._written.add(exchange)
            self._add(request, body)
        return bytes(exchange.reply) if is_answered else b""

    def count_mocked(self, request: Exchange, body: bytes) -> None:
        if request.method not in _READS:
            self._setting.effects.step("write", _title(request))
            self._add(request, body)

    def _like(self, request: Exchange) -> list[Exchange]:
        """A repetition may have new ids and signatures in its URLs."""
        tape: list[Exchange] = [one for one in self._setting.tape().exchanges if one.method == request.method]
        same: list[Exchange] = [one for one in tape if one.url == request.url]
        return same or [one for one in tape if _pattern(one.url) == _pattern(request.url)]

    def _read(self, exchange: Exchange) -> bytes:
        if not self._written.isdisjoint(_later_writes(exchange, self._setting.tape())):
            if exchange.later_reply:
                return bytes(exchange.later_reply)
            self._setting.guesses.append(_title(exchange))
        return bytes(exchange.reply)

    def _add(self, request: Exchange, body: bytes) -> None:
        keys: list[str] = [value for name, value in request.headers if _KEY_HEADER.fullmatch(name)]
        keys += [key.decode(errors="replace") for key in _KEY_FIELD.findall(body)]
        if request.method in ("PUT", "DELETE"):
            # HTTP defines these as idempotent.
            keys.append("")
        path: str = urlsplit(request.url).path
        text: str = body.decode(errors="replace") if len(body) < 2000 else hashlib.sha256(body).hexdigest()
        self._setting.effects.add(
            f"{request.method} to {urlsplit(request.url).hostname}",
            key=f"{path} {keys[0]}" if keys else None,
            content=f"{path} {text}",
        )


def read_again(recorder: Recorder, tape: Tape) -> None:
    """Learn what the reads of a call get after its writes. A job may ask a service whether its work is done."""
    for exchange in tape.exchanges:
        if exchange.method in _READS and _later_writes(exchange, tape):
            request = urllib.request.Request(exchange.url, headers=dict(exchange.headers), method=exchange.method)
            with recorder.taping() as again, contextlib.suppress(OSError):
                try:
                    urllib.request.build_opener(_NoRedirection).open(request, timeout=10).read()
                except urllib.error.HTTPError as refusal:
                    refusal.read()
                exchange.later_reply = again.exchanges[0].reply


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
