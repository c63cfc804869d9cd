"""The rules of earlier releases that the replay of a run needs. The engine derives them from the journal."""

from dataclasses import dataclass


@dataclass(frozen=True)
class ReplayRules:
    has_plain_calls: bool
    """Only `run` makes steps, and not the direct call of a tool or of the client."""
    ignores_declared_rules: bool
    """The rules that a function declares hold neither for a job nor behind a framework's wrapper."""
    identifies_with_run_id: bool
    """The identity of a step has the run's id as it is."""
    identifies_by_text: bool
    """Children and replies are known by their text, and times and random values by their order."""
