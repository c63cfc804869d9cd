"""Replaces secrets by their names in a text that is packed or stored where the engine cannot look."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence

from ..runs import Run


def masked(run: Run, text: str) -> str:
    """Mask the run's secrets, in all forms that the engine knows."""
    return _replaced(text, run._execution.event["masks"])


def masked_before_start(secrets: Mapping[str, str] | None, text: str) -> str:
    """Mask the input of a run. The engine's forms come only with its execution, when the input is already stored."""
    return _replaced(text, [(secret, f"{{context.{name}}}") for name, secret in (secrets or {}).items() if secret])


def _replaced(text: str, masks: Iterable[Sequence[str]]) -> str:
    # Python's JSON escapes all that is not ASCII, and the engine's does not.
    forms = {form: mask for secret, mask in masks for form in (secret, json.dumps(secret)[1:-1])}
    # One secret may contain another.
    for form in sorted(forms, key=len, reverse=True):
        text = text.replace(form, forms[form])
    return text
