"""The exceptions of the package."""

from __future__ import annotations

import shlex
import traceback
from collections.abc import Sequence
from typing import Any

from ._frames import from_own_frame
from .questions import Question

_LONGEST_TRACEBACK = 16_000


class Error(Exception):
    """The base of all exceptions of this package, except `Refused` and `Suspended`."""

    _is_decided: bool = False
    """Whether the step, the run or the job that has failed has decided so."""
    _is_final: bool = False
    """Whether the run that has failed has undone its steps, so that nobody can resume it."""
    _error_types: Sequence[str] = ()
    """The class of the exception with which another run has failed, and its bases."""


class ProgramNotFound(Error):
    """The program `holdfast` is missing, or cannot start."""


class VersionMismatch(Error):
    """This package and the program `holdfast` do not speak the same protocol."""


class Unavailable(Error):
    """The servers are not known, or do not answer."""


class Invalid(Error, ValueError):
    """A name or an option cannot be used."""


class NotFound(Error, LookupError):
    """The run or the question does not exist."""


class WrongState(Error):
    """The state of the run or the question does not allow this."""


class NotStorable(Error, TypeError):
    """A value has no form in JSON, so it cannot be recorded."""


class LockBusy(Error, TimeoutError):
    """Another client still holds the lock."""


class ReceiveTimeout(Error, TimeoutError):
    """No event has come in time for `run.receive`. The run keeps one that comes later."""


class LeaseLost(Error):
    """The lease of a lock, a run or a job has ended. Another process may have it now."""


class Disconnected(LeaseLost):
    """The `holdfast` child of this process has ended, and with it all leases. The next request starts another one."""


class StaleToken(LeaseLost):
    """A later holder has used the value or the map. Nothing was written."""


class OtherRequest(Error):
    """The id belongs to a run with another name, input or thread, or to another job."""


class RunBusy(Error):
    """Another process executes the run."""


class ThreadBusy(Error):
    """The thread has an active run, whose id is `run`."""

    def __init__(self, message: str, run: str) -> None:
        super().__init__(message, run)
        self.run = run

    def __str__(self) -> str:
        return f"{self.args[0]}. To take that run up, call it with its id; 'holdfast agent cancel' ends it"


class RunFailed(Error):
    """The run has ended without a result: it has failed or was cancelled, or an undo has failed.

    Attributes:
        run: The run's id.
        status: Its state, such as "failed" or "cancelled".
        reason: Why it has ended.
    """

    def __init__(self, run: str, status: str, reason: str) -> None:
        super().__init__(run, status, reason)
        self.run, self.status, self.reason = run, status, reason

    def __str__(self) -> str:
        return f"the run {self.run} is {self.status}: {self.reason}"


class JobFailed(Error):
    """The job has ended without a result. For a Python function, `reason` has the traceback."""

    def __init__(self, job: str, status: str, reason: str) -> None:
        super().__init__(job, status, reason)
        self.job, self.status, self.reason = job, status, reason

    def __str__(self) -> str:
        return f"the job {self.job} is {self.status}: {self.reason}"


class ResultTimeout(Error, TimeoutError):
    """The run or the job has not ended in time, or the run has not replied or published in time. It goes on."""


class RequestRefused(Error):
    """The run has refused a request. The text of the exception is its reason."""


class RunWaiting(Error):
    """The run waits for a person. Answer its questions, and call it again with the same id.

    Attributes:
        run: The run's id.
        questions: Its open questions, for `client.approve`, `deny` and `settle`.
    """

    def __init__(self, run: str, questions: list[Question]) -> None:
        super().__init__(run, questions)
        self.run, self.questions = run, questions

    def __str__(self) -> str:
        if not self.questions:
            return f"the run {self.run} waits: call it again with the same id"
        first = self.questions[0]
        about = f"{first.tool} needs permission"
        cause = first.message.partition("\n")[0]
        if first.is_for_operator:
            about = f"{first.tool} needs an operator's permission ({cause})"
        elif first.reason == "unknown":
            about = f"{first.tool} may have taken effect ({cause})"
        return (
            f"the run {self.run} waits for a person: {about}. Answer in the dashboard or with 'holdfast agent approve "
            f"{shlex.quote(first.id)}', and call it again with the same id"
        )


class StepFailed(Error):
    """A step has failed. That is recorded, so the code gets the same error when it is executed again.

    If the step's function has raised an exception, `__cause__` is a copy of it, also in the first execution.
    The copy has the class, the text and each attribute that can be stored in 8,000 characters, but no traceback.

    Attributes:
        error_type: The name of that exception's class, such as "CardDeclined". None if there was no exception.
        step: The step's name.
        may_have_taken_effect: Whether its outcome is unknown.
        denied: Whether a person has refused it.
    """

    def __init__(self, step: str, message: str, may_have_taken_effect: bool, denied: bool = False) -> None:
        super().__init__(step, message, may_have_taken_effect, denied)
        self.step, self.message = step, message
        self.may_have_taken_effect, self.denied = may_have_taken_effect, denied
        self.error_type: str | None = None
        self._places: list[str] = []
        # For frameworks, which need their own exceptions with their responses. Later executions lack it.
        self._original: Exception | None = None

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), self.args, vars(self) | {"_original": None}

    def __str__(self) -> str:
        doubt = ", and may have taken effect" if self.may_have_taken_effect else ""
        return f"the step {self.step} failed{doubt}: {self.message}"


class Conflict(StepFailed):
    """A step was not made, because it would have rested on a stale read. Read again, and then write in a new step.

    Raise `Conflict()` in a step or a tool to say that the other side has refused its write as stale, and did nothing.
    A call with `tags` gives it the `names` whose tags are stale.

    Attributes:
        cause: "changed" if somebody has written a name since the read, "recheck" if a repeated read gave another
            result, "unknown" if Holdfast cannot tell and cannot repeat the read, "service" if the other side has
            refused, or "unread" if the step must read first.
        names: The names to read again.
        readers: The steps that read them.
        writer: The run that wrote last, if that is known.
    """

    def __init__(
        self,
        message: str = "the other side has refused a stale write",
        *,
        step: str = "",
        cause: str = "service",
        names: Sequence[str] = (),
        readers: Sequence[str] = (),
        writer: str | None = None,
    ) -> None:
        super().__init__(step, message, may_have_taken_effect=False)
        self.args = (message,)  # Copies and pickles call the class with these.
        self.cause, self.names, self.readers, self.writer = cause, list(names), list(readers), writer

    def __str__(self) -> str:
        return super().__str__() if self.step else self.message


class Refused(Exception):
    """Raise this in a step, a tool or a job to say that it did nothing. Any class of this name will do."""


class Suspended(BaseException):
    """This process must leave the run now: it waits, was cancelled, or has another owner.

    This is no `Exception`, so that it gets past handlers that would show it to a model. Let it pass.
    After a cancellation, the steps of an `except Suspended` block are cleanup, like those of a `finally` block.
    """


class Diverged(Suspended):
    """The code and its journal do not fit together. The run must stop, with nothing executed and nothing undone."""


_BY_CODE: dict[str, type[Error]] = {
    "version": VersionMismatch,
    "invalid": Invalid,
    "unavailable": Unavailable,
    "not_found": NotFound,
    "wrong_state": WrongState,
    "other_request": OtherRequest,
    "run_busy": RunBusy,
    "lock_busy": LockBusy,
    "lease_lost": LeaseLost,
    "stale_token": StaleToken,
    "disconnected": Disconnected,
}


def from_reply(error: dict[str, Any]) -> Error:
    """Make the exception for the `error` of a reply."""
    if error["code"] == "thread_busy":
        return ThreadBusy(error["message"], error["run"])
    return _BY_CODE.get(error["code"], Error)(error["message"])


def step_failure(step: str, error: dict[str, Any]) -> StepFailed:
    """Make the exception for the `error` of a step that has failed."""
    if (conflict := error.get("conflict")) is None:
        return StepFailed(step, error["message"], error["may_have_taken_effect"], error["denied"])
    details = {name: conflict.get(name) for name in ("cause", "names", "readers", "writer")}
    return Conflict(error["message"], step=step, **details)


def describe(error: BaseException) -> str:
    """Write an exception for a journal. Lists show only the first line, so the traceback follows it."""
    summary = f"{type(error).__name__}: {error}".partition("\n")[0][:500]
    lines = traceback.format_exception(type(error), error, from_own_frame(error))
    return storable(f"{summary}\n{''.join(lines)[-_LONGEST_TRACEBACK:]}".rstrip())


def to_answer(error: BaseException) -> dict[str, Any]:
    """Make the `error` of an answer. Only a refusal and a conflict say that nothing happened."""
    # A conflict with a step comes from a run inside the function, whose earlier steps may have had effects.
    if isinstance(error, Conflict) and not error.step:
        return {"code": "conflict", "message": storable(error.message), "names": list(map(storable, error.names))}
    if is_refused(error):
        return {"code": "refused", "message": storable(str(error)) or "the call was refused"}
    return {"code": "failed", "message": describe(error)}


def is_refused(error: BaseException) -> bool:
    return any(kind.__name__ == "Refused" for kind in type(error).__mro__)


def storable(text: str) -> str:
    return text.encode(errors="backslashreplace").decode()
