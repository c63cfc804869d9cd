"""Tells whether an installed framework fits its adapter: first by its version, and then by how it behaves."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from importlib import metadata

_fired: ContextVar[list[str] | None] = ContextVar("holdfast_fired_hooks", default=None)


@dataclass(frozen=True)
class Framework:
    """The tests compare `oldest` with the package's extra."""

    package: str
    oldest: str
    extra: str

    @contextmanager
    def importing(self) -> Iterator[None]:
        """Encloses an adapter's imports, so that their failure names the versions that fit."""
        if (installed := self._installed) is not None and _numbers(installed) < _numbers(self.oldest):
            raise self.refusal("it is too old")
        try:
            yield
        except (ImportError, AttributeError) as error:
            raise self.refusal(str(error)) from error

    @contextmanager
    def probing(self, *hooks: str) -> Iterator[None]:
        """Encloses a small run of the framework, which must reach each of these hooks."""
        fired: list[str] = []
        token = _fired.set(fired)
        try:
            yield
        except Exception as error:
            raise self.refusal(f"a trial run fails with {error!r}") from error
        finally:
            _fired.reset(token)
        if missing := sorted(set(hooks) - set(fired)):
            raise self.refusal(f"a trial run gets past the hook {missing[0]}, so its tools could run unrecorded")

    def refusal(self, reason: str) -> ImportError:
        return (ImportError if self._installed else ModuleNotFoundError)(
            f"Holdfast cannot use {self.package} {self._installed or '(not installed)'}: {reason}. It needs "
            f'{self.package}>={self.oldest}; run `pip install --upgrade "holdfast-agents[{self.extra}]"`, or install '
            "an earlier version of that range if this one is newer than Holdfast"
        )

    @property
    def _installed(self) -> str | None:
        try:
            return metadata.version(self.package)
        except metadata.PackageNotFoundError:
            return None


LANGGRAPH: Framework = Framework("langgraph", "1.3", "langgraph")
OPENAI_AGENTS: Framework = Framework("openai-agents", "0.28", "openai-agents")
PYDANTIC_AI: Framework = Framework("pydantic-ai-slim", "2.82", "pydantic-ai")


def note_hook(name: str) -> None:
    """A hook calls this whenever the framework reaches it."""
    if (fired := _fired.get()) is not None:
        fired.append(name)


def hooks_passed() -> int:
    """How often the current trial has reached a hook."""
    return len(_fired.get() or ())


def _numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)[:3]]
