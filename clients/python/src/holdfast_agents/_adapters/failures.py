"""Collects the facts about a failed request to a model. The engine judges them."""

from __future__ import annotations

import contextlib
import email.utils
import json
import re
import time
import traceback
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass
from typing import Any, Literal

import holdfast_agents as hf

from .._frames import is_own
from ..retries import is_outage

Verdict = Literal["outage", "refused_input", "final"]

REFUSED_RESULT: str = (
    "The provider has refused the result of this call, so it is left out. The call may have taken effect: do not make "
    "it again before you have checked that."
)
PROBE_TEXT: str = "Hello."
"""Stands for the user's message in a probe."""
_NOTED: str = "_holdfast_facts"
_LONGEST_BODY: int = 1 << 20
_LONGEST_RETRY_AFTER: float = 1e6
# For a failure in a stream of the Responses API, LangChain and Pydantic AI keep the code only in the text.
_PRINTED_CODE: re.Pattern[str] = re.compile(r"ResponseError\(code='(\w+)'|([a-z]+_[a-z_]+): ")


@dataclass(frozen=True)
class Probe:
    """Providers refuse an empty account or a wrong setting with the same status as an input.

    So a refused request is sent again without its newest input. If that succeeds, the conversation loses this input.
    If it is refused too, the run waits as in an outage.
    """

    send: Callable[[], Awaitable[object]]
    on_acceptance: Callable[[], Awaitable[None]] | None
    """None if no conversation keeps the input."""


async def verdict_on(run: hf.Run, error: Exception, blocks: bool, probe: Probe | None = None) -> Verdict:
    verdict = await _verdict(run, error, blocks)
    if verdict != "refused_input" or probe is None or probe.on_acceptance is None and run._execution.is_attached:
        return verdict
    try:
        await probe.send()
    except Exception as refusal:
        return await _verdict(run, refusal, blocks, probe=True)
    if probe.on_acceptance is not None:
        await probe.on_acceptance()
    return verdict


async def _verdict(run: hf.Run, error: Exception, blocks: bool, **fields: bool) -> Verdict:
    if isinstance(error, hf.Error) and not is_outage(error):  # No provider has raised it.
        return "final"
    connection = run._execution.owner.connection
    verdict: Verdict = await connection.call(blocks, "model.verdict", failures=facts_of(error), **fields)
    return verdict


def note(error: BaseException, **facts: Any) -> None:
    """Adds facts that only the reader of a stream knows: that it had `begun`, or the `body` of its error."""
    vars(error).setdefault(_NOTED, {}).update(facts)


def facts_of(error: BaseException) -> list[dict[str, Any]]:
    """One entry for each model that has failed. A group of exceptions stands for a model and its fallbacks."""
    members = [member for each in causes(error) for member in _members(each) if not _members(member)]
    return [_facts(member) for member in members or [error]]


def causes(error: BaseException) -> Iterator[BaseException]:
    """The error, the errors that it wraps, and the members of a group such as that of a fallback's models."""
    found: list[BaseException] = [error]
    for each in found:
        yield each
        found += [inner for inner in (each.__cause__, *_members(each)) if inner is not None and inner not in found]


def retry_after(error: Exception) -> float | None:
    """The header has seconds or a date."""
    text: str = next(_found(error, "headers.retry-after", "response.headers.retry-after"), "")
    for read in (float, lambda date: email.utils.parsedate_to_datetime(date).timestamp() - time.time()):
        with contextlib.suppress(TypeError, ValueError):
            return min(max(0.0, read(text)), _LONGEST_RETRY_AFTER)
    return None


def _members(error: BaseException) -> tuple[BaseException, ...]:
    members = getattr(error, "exceptions", None)
    return members if isinstance(members, tuple) else ()


def _facts(error: BaseException) -> dict[str, Any]:
    chain = list(causes(error))
    # The last two places are those of Amazon's and Google's packages.
    statuses = _found(error, "status_code", "response.status_code", "response.ResponseMetadata.HTTPStatusCode", "code")
    return {
        "status": next((int(status) for status in statuses if isinstance(status, int) and 300 <= status < 600), None),
        "body": next(map(_text, _bodies(error)), None),
        "classes": [kind.__name__ for each in chain for kind in type(each).__mro__],
        "disconnected": is_outage(error),
        "begun": any(_found(error, f"{_NOTED}.begun")),
        "own": _is_own(chain[-1]),
    }


def _is_own(error: BaseException) -> bool:
    files = [frame.f_code.co_filename for frame, _ in traceback.walk_tb(error.__traceback__)]
    return bool(files) and is_own(files[-1])


def _bodies(error: BaseException) -> Iterator[Any]:
    for amazons in _found(error, "response.Error"):
        yield {"code": _member(amazons, "Code"), "message": _member(amazons, "Message")}
    yield from _found(error, f"{_NOTED}.body", "body", "details.error")
    for each in causes(error):
        if isinstance(each, ValueError | RuntimeError) and each.args and not _is_own(each):
            if _member(each.args[0], "message"):
                yield each.args[0]
            elif printed := _PRINTED_CODE.match(str(each)):
                yield {"code": printed[1] or printed[2], "message": str(each)}


def _found(error: BaseException, *paths: str) -> Iterator[Any]:
    """What the error and its causes have under these attributes and keys."""
    for each in causes(error):
        for path in paths:
            value: Any = each
            for name in path.split("."):
                value = _member(value, name)
            if value:
                yield value


def _member(owner: Any, name: str) -> Any:
    return owner.get(name) if hasattr(owner, "keys") and hasattr(owner, "get") else getattr(owner, name, None)


def _text(body: Any) -> str:
    if not isinstance(body, str):
        body = json.dumps(body, default=lambda part: part.model_dump() if hasattr(part, "model_dump") else str(part))
    return str(body)[:_LONGEST_BODY].encode(errors="replace").decode()
