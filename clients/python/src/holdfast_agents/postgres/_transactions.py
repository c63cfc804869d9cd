"""Makes the transaction of a step, and tells the engine for certain how it has ended."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._logs import warn_once
from ..calls import Call, current_call
from ..errors import Conflict, Unavailable, to_answer
from ._connections import Connections
from ._drivers import KeyReused
from ._errors import sqlstates
from ._guards import guard_statement, refuse_call
from ._links import Link
from ._origins import Origin, Superseded, Undecided
from ._readers import Outcome, Reader
from ._reads import Read, digest
from ._row_caps import RowCount
from ._statements import TransactionEnded
from ._strict import StrictRead, StrictReads, strict_tags
from ._validation import Unconfirmed, Validation
from ._watch import Watch
from ._writes import Contended, Write, Writer


class Transactions:
    def __init__(self, connections: Connections, strict_reads: StrictReads) -> None:
        self._connections = connections
        self._strict_reads = strict_reads

    async def read(self, reader: Reader, arguments: Mapping[str, Any]) -> Any:
        call = current_call()
        if call is not None and call._findings.effect == "pure" and call._skips_rules and reader.is_strict:
            refuse_call(
                call,
                f"the read {reader.name} would not count inside the step {call.name}: call it between steps, or give "
                f"{call.name} tags=True",
            )
        # No author sees the result of a plain call, or of a read inside a write.
        seen = call if call is not None and call._findings.uses_tags and call._findings.effect == "pure" else None

        async def make(link: Link) -> tuple[Outcome, dict[str, str]]:
            tags: dict[str, str] = {}
            if seen is not None and reader.is_strict:
                # The engine repeats a whole call to have its arguments kept again.
                read = StrictRead.of(seen, reader, arguments, await link.ask("identity"))
                outcome = await reader.call(link, arguments, None)
                tags = read.tags(seen, reader.digest(outcome), reader.browses)
            else:
                outcome = await reader.call(link, arguments, watch := Watch())
                if seen is not None and not seen._is_repeat:
                    tags = await reader.tags(link, arguments, outcome, watch, may_have_secrets=bool(seen.context))
            return outcome, tags

        outcome, tags = await self._connections.transact("read", make)
        if seen is not None and not seen._is_repeat:
            seen._findings.reported.update(tags)
            if outcome.error is not None:
                seen._findings.ruling = to_answer(outcome.error) | {"code": "refused"}
            elif outcome.is_volatile and reader.is_strict and not reader.browses:
                _note_instability(seen, reader, await self._strict_reads.unstable_field(tags, outcome))
        if outcome.error is not None:
            raise outcome.error
        return outcome.value

    async def write(self, writer: Writer, arguments: Mapping[str, Any]) -> Any:
        # A job that repeats by its schedule keeps its key, so only a step has one here.
        if (call := current_call()) is None or call._connect is None:
            return (await Write(writer, arguments, self._connections).commit())[0]
        findings = call._findings
        findings.ruling = None  # It was about an earlier transaction, whose error the step has caught.
        number = call._count("postgres.transaction")
        _check_place(call, writer, number)
        key = f"{call.key}/transaction {number}"
        write = Write(
            writer,
            arguments,
            self._connections,
            key=key,
            origin=await Origin.of(call, key, number, self._connections.blocks),
            attempt=call.attempt,
            reads=[read for tags in findings.expected for read in Read.parse(tags)],
            fences=[guard_statement(name, call.token, None, None) for name in sorted(call.locks)],
            has_turn=findings.is_again or number > 0,
            has_no_rival=findings.has_no_rival,
        )
        if writer.is_strict and findings.check is not None and (strict := strict_tags(findings.expected)):
            write.validation = Validation(writer.name, self._strict_reads, strict, findings.check)
        if findings.count_rows is not None and findings.check is not None:
            write.row_count = RowCount(findings.count_rows, findings.check)
        try:
            value, tags = await write.commit()
        except (Unavailable, Superseded):
            raise
        except (TransactionEnded, Undecided) as error:
            findings.ruling = to_answer(error) | {"cause": "permanent"}
            raise
        except Exception as error:
            if (stored := await self._settle(write, error)) is None:
                # In a step with other work, a rollback does not mean that nothing happened.
                if findings.uses_tags and number == 0:
                    findings.ruling = _ruling(error)
                elif isinstance(error, Conflict):
                    error.step = writer.name
                raise
            value, tags = write.result_of(stored)
        findings.commit_lock = write.commit_lock
        if write.database and write.key:
            findings.receipts[write.database] = write.key
        if findings.uses_tags:
            findings.reported.update(tags)
            findings.expected = [{name: tags.get(name, tag) for name, tag in one.items()} for one in findings.expected]
        return value

    async def _settle(self, write: Write, error: Exception) -> Any:
        """Return the stored result if the step has committed after all. Otherwise it never will."""
        if isinstance(error, (Contended, KeyReused)):
            return None
        # An earlier attempt, or a try whose connection was lost, may still be under way.
        key = write.key if write.attempt > 1 or write.has_stored else None
        names = sorted(map(digest, error.names)) if isinstance(error, Conflict) else []
        if key is None and not names:
            return None
        # The engine may ask for this attempt again, so only the earlier ones end here.
        attempt = write.attempt - 1 if isinstance(error, Unconfirmed) else write.attempt

        async def refuse(link: Link) -> Any:
            return await link.ask("refuse_step", key=key, request=write.writer.name, attempt=attempt, names=names)

        stored = await self._connections.transact("plain", refuse)
        return None if stored is None or "refused" in stored else stored


def _note_instability(call: Call, reader: Reader, field: str | None) -> None:
    """A run that only reads is right, so the read is not refused."""
    if field is None:
        return
    part = f"the field {field}" if field else "the result"
    warn_once(
        f"{part} of the read {reader.name} differs each time, so no effect can rest on it: name the fields that count "
        "with compare=[…], or give it browsing=True"
    )
    if call._findings.is_by_model:
        call._findings.note = f"No later change can rest on this read, because {part} differs each time."


def _check_place(call: Call, writer: Writer, number: int) -> None:
    """Another tool's effects cannot be rolled back, so a conflict of a transaction inside it would come too late."""
    findings = call._findings
    message = (
        f"the transaction {writer.name} cannot be checked inside the step {call.name}: make it the step itself, and "
        "start other work from it with start(…, transaction=…)"
    )
    if writer.is_strict and (not findings.is_strict or findings.effect == "pure" or number > 0):
        refuse_call(call, message)
    if not findings.uses_tags:
        warn_once(message)


def _ruling(error: Exception) -> dict[str, Any]:
    answer = to_answer(error)
    if isinstance(error, Contended):
        return answer | {"again": True}
    if answer["code"] == "conflict":
        return answer | {"final": True}
    return answer | {"final": True, "code": "refused", "defect": answer["code"] == "failed" and _is_defect(error)}


def _is_defect(error: Exception) -> bool:
    """Functions raise other errors on purpose, for their model. Class 42 of PostgreSQL is that of wrong statements."""
    mistakes = (AttributeError, ImportError, NameError, NotImplementedError, TypeError)
    return isinstance(error, mistakes) or any(state.startswith("42") for state in sqlstates(error))
