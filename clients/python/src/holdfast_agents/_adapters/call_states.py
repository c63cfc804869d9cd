"""Says what has become of a call that has no result in its conversation. All adapters and pages take that from here."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal

from .journal_steps import JournalStep
from .tool_steps import Outcome, _outcome

CallState = Literal["not made", "denied", "stale", "failed", "unknown", "asking", "deferred", "done"]

NOT_MADE: str = "Not done: the request ended before this call was made."
UNKNOWN: str = "The outcome of this call is unknown. It may have taken effect, so do not make it again."
DENIED: str = "Not done: this call was not allowed."
FAILED: str = "The call has failed."
TEXTS: dict[CallState, str] = {
    "not made": NOT_MADE,
    "denied": DENIED,
    "stale": "Not done: the data had changed after it was read.",
    "failed": FAILED,
    "unknown": UNKNOWN,
    "asking": "The call has stopped at a question, which nobody has answered.",
    "deferred": "The call was passed on to the page, which has given no result.",
    "done": "The call was made and succeeded.",
}


def state_of(step: JournalStep, states: Mapping[str, CallState]) -> CallState:
    """`states` has the meaning of a result's `kind`, where an adapter records an error or a question as a result."""
    if step.end is None:
        return "unknown" if step.has_begun else "not made"
    if "result" not in step.end:
        if step.end.get("mayHaveTakenEffect", True):
            return "unknown"
        return "denied" if step.is_denied else "stale" if step.is_stale else "failed" if step.has_begun else "not made"
    outcome: Outcome = _outcome(step.end["result"])
    is_tagged: bool = outcome.kind == "returned" and isinstance(outcome.value, dict)
    return states.get(str(outcome.value.get("kind")), "done") if is_tagged else "done"


def is_error(state: CallState) -> bool:
    """A model that read an unknown outcome as an error would make the call again."""
    return state not in ("done", "unknown")


def endings(
    stems: Sequence[str], later: Sequence[JournalStep], states: Mapping[str, CallState]
) -> list[tuple[str, bool]]:
    """A text for the model and the mark of an error, for each call of an answer whose run has ended.

    A tool's own result is left out, because its hooks and guardrails have not seen it.

    Args:
        stems: Those of the keys of the calls' steps.
        later: The steps after the answer.
        states: See `state_of`.
    """
    by_stem = {step.key.partition("#")[0]: step for step in later}
    inner = [step for stem, step in by_stem.items() if stem not in stems and step.has_begun and not step.is_own]
    if inner:  # A tool that delegates is no step, but the calls of its agent are.
        made: str = " ".join(f"{step.name}: {TEXTS[state_of(step, states)]}" for step in inner)
        without_step = (f"The run ended while other agents worked on its calls. They had begun these. {made}", False)
    else:
        without_step = (NOT_MADE, True)
    found = [state_of(by_stem[stem], states) if stem in by_stem else None for stem in stems]
    return [without_step if state is None else (TEXTS[state], is_error(state)) for state in found]
