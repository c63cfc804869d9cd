"""Counts the mails of a repetition, and answers for their SMTP server."""

from __future__ import annotations

import email
from collections.abc import Callable
from smtplib import SMTP, SMTPServerDisconnected
from typing import Any

from .effects import Effects
from .patching import installed, replace, wrap
from .recorder import Recorder
from .setting import Setting


def attach(recorder: Recorder) -> None:
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    _answer_smtp(setting.effects)
    if base := installed("django.core.mail.backends.base"):
        _count_backends(base.BaseEmailBackend, setting.effects)


def _add(effects: Effects, recipients: list[str], text: str, message_id: object) -> None:
    for recipient in recipients:
        # Most projects send all mails through one module, whose line would tell nothing about the cause.
        key: str | None = f"{message_id} {recipient}" if message_id else None
        effects.add("mail", key=key, content=f"to {recipient}: {text}", helpers="mail")


def _answer_smtp(effects: Effects) -> None:
    def send(_: SMTP, from_addr: str, to_addrs: str | list[str], msg: str | bytes, *rest: Any, **named: Any) -> Any:
        recipients: list[str] = [to_addrs] if isinstance(to_addrs, str) else list(to_addrs)
        message = email.message_from_bytes(msg.encode() if isinstance(msg, str) else msg)
        is_answered: bool = effects.step("request", f"mail to {', '.join(recipients)}")
        parts: list[Any] = [
            part.get_payload(decode=True) for part in message.walk() if "text" in part.get_content_type()
        ]
        body: str = b" ".join(filter(None, parts)).decode(errors="replace")
        _add(effects, recipients, f"{message['Subject']} {body}", message["Message-ID"])
        if not is_answered:
            raise SMTPServerDisconnected("Connection unexpectedly closed")
        return {}

    def answer(code: int) -> Callable[..., tuple[int, bytes]]:
        return lambda *_, **named: (code, b"OK")

    for name, code in {"connect": 220, "starttls": 220, "login": 235, "ehlo": 250, "helo": 250, "rset": 250}.items():
        replace(SMTP, name, answer(code))
    replace(SMTP, "docmd", lambda _, cmd, args="": (221 if cmd.upper() == "QUIT" else 250, b"OK"))
    replace(SMTP, "has_extn", lambda *_: True)
    replace(SMTP, "sendmail", send)

    def create(
        original: Callable[..., None], client: SMTP, host: str = "", port: int = 0, *_: Any, **named: Any
    ) -> None:
        # Without a name of its own, the client would ask the DNS for one.
        original(client, host, port, "localhost")

    wrap(SMTP, "__init__", create)


def _count_backends(base: Any, effects: Effects) -> None:
    """Django's backends for tests, and those that print, send nothing that a lower layer could see."""

    def send(original: Callable[..., Any], backend: Any, email_messages: Any) -> Any:
        messages: list[Any] = list(email_messages)

        def count() -> None:
            for message in messages:
                headers: dict[str, Any] = {name.lower(): value for name, value in message.extra_headers.items()}
                effects.step("write", f"mail to {', '.join(map(str, message.recipients()))}")
                _add(effects, message.recipients(), f"{message.subject} {message.body}", headers.get("message-id"))

        return effects.unless_counted(lambda: original(backend, messages), count)

    def watch(backend: Any, /, **_: Any) -> None:
        if "send_messages" in vars(backend):
            wrap(backend, "send_messages", send)
        for subclass in backend.__subclasses__():
            watch(subclass)

    watch(base)
    # Django imports a backend when it is first used.
    base.__init_subclass__ = classmethod(watch)
