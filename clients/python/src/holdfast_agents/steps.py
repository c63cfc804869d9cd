"""A step that a run's code asks for."""

from __future__ import annotations

import asyncio
import copy
import functools
import inspect
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, Generic, ParamSpec, overload

from . import _chaos
from ._blocking import awaited
from ._collisions import warn
from ._durations import Seconds
from ._effect_origin import declared_name, enclosing_agents, further_arguments
from ._execution.causes import record_cause
from ._execution.identity import Identities, Identity
from ._execution.threads import in_thread
from ._execution.undo_references import reference_to
from ._holds import held_locks
from ._rules import NO_RULES, Approve, CallRules, Names, Recheck
from ._typing import T
from ._values.encoding import PLAIN, Mismatch, hints, parameter_names, read_signature, restored, signature_of, to_json
from ._values.results import record, replay
from .calls import Call, current_call
from .errors import Diverged, Invalid
from .look_ups import LookUp, look_up_answer
from .retries import Exceptions, Retry, failure_answer, is_outage
from .tools import Effect, Tool, rules_of

P = ParamSpec("P")

_TIMEOUT = 600
_OWN_OPTIONS = ("name", "key", "arguments", "undo", "returns")
# A function that names one of these keywords of `run.step` gets it.
_YIELDING_OPTIONS = (
    "reads",
    "writes",
    "recheck",
    "must_read",
    "commutative",
    "turn",
    "retry",
    "look_up",
    "tags",
    "refusals",
)
# A function that takes any keyword probably means these in its own sense, as `requests.get` means `timeout`.
_COMMON_WORDS = ("name", "key", "timeout")


class Step(Generic[T]):
    """A function with its arguments, for `run.perform` and `run.all`. `T` is the type of the result.

    Args:
        function: A plain or `async` function. A tool brings its own rules.
        *args: The function's arguments.
        **kwargs: The function's keywords. The step keeps none of them for itself.
    """

    _identity: Identity | None = None
    _is_undo: bool = False
    _is_undo_of_child: bool = False
    """Such an undo gets the result as a text, in which the journal of the child has it."""
    _undone_result: Any = None
    """In an operator's undo, the result of the effect."""
    _undone: Step | None = None
    """In a workflow's own undo, the step that it takes back."""
    _undo_of_tool: Callable[..., Any] | None = None
    _rules: CallRules = NO_RULES
    _fields: Mapping[str, Any] = {}
    """Further fields for the protocol."""
    _wrap_found: Callable[[Any], Any] | None = None
    """Lets an adapter tell the result of a look-up from that of its own function."""
    _values: Callable[[], Mapping[str, Any]] | None = None
    """Gives the arguments for the functions in the rules, if the step's own function does not take them."""
    _compared: Callable[[Any], Any] | None = None
    """Gives the part of a read's result that is the same when nothing has changed."""
    _reread: Callable[[str, Any], Step] | None = None
    """Makes the step that repeats a read of another tool, from that tool's name and arguments."""

    @overload
    def __init__(self, function: Callable[P, Awaitable[T]], /, *args: P.args, **kwargs: P.kwargs) -> None: ...
    @overload
    def __init__(self, function: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> None: ...
    def __init__(self, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> None:
        self._args, self._kwargs = args, kwargs
        self._options: dict[str, Any] = {"name": getattr(function, "__name__", type(function).__name__)}
        self._function = function
        if isinstance(function, Tool):
            self._function, self._rules = function.function, function._rules
            self._options["name"] = function.name
            self._undo_of_tool = function.undo

    def options(
        self,
        *,
        name: str | None = None,
        key: str | None = None,
        effect: Effect | None = None,
        arguments: Any = None,
        approve: Approve | None = None,
        approve_within: Seconds | None = None,
        lock: Names | None = None,
        timeout: Seconds | None = None,
        attempts: int | None = None,
        undo: Callable[..., Any] | None = None,
        returns: Any = None,
        reads: Names | None = None,
        writes: Names | None = None,
        recheck: Recheck | None = None,
        must_read: bool | None = None,
        commutative: bool | None = None,
        turn: Seconds | None = None,
        retry: Retry | None = None,
        look_up: LookUp | None = None,
        tags: bool | None = None,
        refusals: Exceptions | None = None,
    ) -> Step[T]:
        """Return the step with these options. An option that you leave out keeps its value.

        The names in `lock`, `reads` and `writes` may contain `{argument}`, `{argument.field}` and `{context.name}`. A
        list gives a name for each item. The step fails if such a value is missing or None. In place of a name you can
        give a function of some of the arguments, such as `lambda email: f"customer/{email.lower()}"`.

        Args:
            name: The name in the journal; the function's by default.
            key: Identifies the step in place of its arguments, so a second step with this name and key gets the same
                result. This is not the idempotency key, which is `hf.call().key`.
            effect: Decides what follows an unknown outcome. A "pure" or "idempotent" step is repeated. For
                "unprotected", the default, a person is asked. "unprotected-fail" fails the step instead, and
                "unprotected-repeat" repeats it, so its effect may happen twice.
            arguments: Replaces the function's arguments in the journal and in questions, and identifies the step.
            approve: True if a person must permit the step, or rules such as `{"cents": {"minimum": 10_000}}`. A rule
                takes `minimum`, `maximum`, `minLength`, `maxLength`, `minItems`, `maxItems`, `enum` and `properties`.
                The step needs permission if all rules fit. A value that is missing, or that a rule cannot judge, fits.
            approve_within: The seconds after which a question without an answer counts as denied.
            lock: Locks such as "order/{order}", which are held during each attempt.
            timeout: The seconds after which the outcome of an attempt is unknown; 600 by default. An `async` function
                is then cancelled. A blocking one runs on and keeps the step's locks, so another attempt waits for it.
                If it returns while a person is asked about it, its result answers the question; a late exception does
                not.
            attempts: The most attempts, if the effect allows more than one. By default there are three, and an
                idempotent step is tried for at least two minutes.
            undo: Is called with the same arguments if the run later fails or is cancelled. It reads the step's result
                from `hf.call().result`. Declare it with `@hf.tool` to give it an effect.
            returns: The type of the result; the function's return hint by default.
            reads: The names of shared state that a pure step reads; "order/*" stands for all names below "order/". For
                a step with an effect, further names that must be unchanged.
            writes: The names that the step changes and locks. It raises `Conflict` if one has changed since the run
                read it.
            recheck: Repeats this read before a write, and compares these fields of its result, or all of it if True.
            must_read: Whether a write of a name that the run has not read is refused.
            commutative: Whether the write is right in any order, as "add 5" is. It is then compared with no read.
            turn: The seconds for which the run keeps the names after a conflict, to read and write again; 60 by
                default.
            retry: The pauses between attempts, their total time, and the exceptions that they follow.
            look_up: Asks the other side about an unknown outcome, before a person is asked.
            tags: Whether the function finds its names while it runs, with `hf.call().report_tag` and `tags`.
            refusals: The exceptions which, like `Refused`, say that the function has done nothing.
        """
        return copy.copy(self)._set(locals())

    @property
    def name(self) -> str:
        """The name in the journal."""
        return str(self._options["name"])

    def _set(self, options: Mapping[str, Any]) -> Step[T]:
        self._options = self._options | {name: options[name] for name in _OWN_OPTIONS if options.get(name) is not None}
        rules = CallRules.among(options)
        self._rules = rules if self._rules is NO_RULES else self._rules.overridden(rules)
        return self

    def _with_fields(self, **fields: Any) -> Step[T]:
        step = copy.copy(self)
        step._fields = {**self._fields, **fields}
        return step

    def _with_hidden_rules(self) -> Step[T]:
        """The step with the rules of a tool that its function wraps."""
        if (hidden := rules_of(self._function)) is NO_RULES:
            return self
        step = copy.copy(self)
        step._rules = hidden.overridden(self._rules)
        return step

    def _with_undo_of_tool(self) -> Step[T]:
        if self._undo_of_tool is None or self._is_undo or "undo" in self._options:
            return self
        return self.options(undo=self._undo_of_tool)

    def _undo(self, recorded: Any = None) -> Step:
        """The step that undoes this one. It gets the same arguments: for a framework's tool, the `recorded` ones."""
        undo, args, keywords = self._options["undo"], list(self._args), self._kwargs
        if recorded is not None:
            args, keywords = self._rules._tool._declared_undo.arguments(recorded)
        elif undo is self._undo_of_tool and not (self._wrap_found or self._rules._tool._declared_undo.is_open):
            args, keywords = self._rules._tool._declared_undo.arguments(self._named(with_defaults=True), is_json=False)
        step = Step(undo, *args, **keywords)
        step._is_undo, step._undone = True, self
        return step.options(name=f"undo {self.name}", arguments=self._options.get("arguments"))

    def _identified(self, identities: Identities) -> Step[T]:
        """The step as one execution asks for it. Raises `Diverged`."""
        if "key" in self._options:
            return self
        if "arguments" in self._options:
            given = {"arguments": self._options["arguments"]}
            identity = identities.of(self.name, None, given, given.copy)
        else:
            identity = identities.of(self.name, self._function, (*self._args, *self._kwargs.values()), self._given)
        if identity is None:
            return self
        step = object.__new__(type(self))
        vars(step).update(vars(self), _identity=identity)
        return step

    def _describe(self) -> dict[str, Any]:
        options, name, has_rules = self._options, self.name, self._rules.is_guarded
        # A new parameter with a default must not change the steps of runs that wait, unless a rule may need it.
        # The undo of a framework's tool gets its arguments from the journal, when it is made.
        named = {} if self._undone and self._undone._wrap_found else self._named(with_defaults=has_rules)
        arguments = to_json(options.get("arguments", named), f"the arguments of {name}", lenient=True)
        if has_rules and "arguments" not in options:
            self._rules.check_arguments(name, arguments)
        if self._rules.approve_within is not None and not self._rules.has_approval:
            raise Invalid(f"the step {name} has approve_within, but would ask nobody: add approve=True")
        if self._rules is not NO_RULES and (ignored := self._rules.ignored("undo" in options)):
            warn(f"the step {name} ignores {ignored}")
        rules = self._rules.fields(self._values or (lambda: options.get("arguments", named)))
        fields = {"name": name, "arguments": arguments, **rules, **self._fields}
        fields["timeout"] = self._rules.timeout or _TIMEOUT
        if self._rules.effect != "pure":
            fields |= self._origin(arguments)
        if has_rules:
            fields["held"] = held_locks()
        if self._rules.is_read:
            fields["repeatable"] = True
        if "key" in options:
            fields["key"] = options["key"]
        if self._identity is not None and self._identity.text is not None:
            fields["identity"] = self._identity.text
        if "undo" in options:
            fields["undo"] = self._describe_undo(named, arguments)
        return fields

    def _describe_undo(self, named: dict[str, Any], arguments: Any) -> dict[str, Any]:
        undo = self._undo()._describe()
        # Another execution must be able to make the same call from the journal alone, which has no rules of the step.
        if self._rules.is_guarded or "arguments" in self._options or not _is_plain(named):
            return undo
        reference = reference_to(self._options["undo"], undo["arguments"], arguments)
        return undo if reference is None else undo | {"reference": reference}

    def _origin(self, arguments: Any) -> dict[str, Any]:
        """The fields by which switches, caps and lists know the call."""
        agents = enclosing_agents.get() + self._fields.get("agents", ())
        fields: dict[str, Any] = {"agents": agents} if agents else {}
        if (tool := self._rules._tool) is None:
            declared = declared_name(self._function)
            return fields if declared in (None, self.name) else fields | {"tool_names": [declared]}
        if self._shows_arguments and isinstance(arguments, dict) and not tool._parameters.keys() <= arguments.keys():
            fields["defaults"] = further_arguments(tool.function if self._wrap_found else self._function, arguments)
        return fields

    @property
    def _shows_arguments(self) -> bool:
        """A user who replaces the recorded arguments may want to hide the real ones."""
        return "arguments" not in self._options or self._wrap_found is not None

    def _named(self, with_defaults: bool) -> dict[str, Any]:
        """The arguments by the names of their parameters."""
        names = parameter_names(self._function)
        # Most calls give each parameter once. `Signature.bind` would take longer than sending the step.
        if names is not None and len(self._args) + len(self._kwargs) == len(names):
            named = dict(zip(names, self._args, strict=False), **self._kwargs)
            if named.keys() == names.keys():
                return named
        bound = self._bound(with_defaults)
        return {"args": self._args, **self._kwargs} if bound is None else bound.arguments

    def _given(self) -> dict[str, Any]:
        return self._named(with_defaults=False)

    def _bound(self, with_defaults: bool = False) -> inspect.BoundArguments | None:
        try:
            signature = signature_of(self._function)
        except ValueError:  # Some functions in C have no signature.
            return None
        try:
            bound = signature.bind(*self._args, **self._kwargs)
        except TypeError as error:
            if self._fits_wrapper():
                return None
            raise Invalid(f"the arguments do not fit the step {self.name}: {error}") from None
        if with_defaults:
            bound.apply_defaults()
        return bound

    def _fits_wrapper(self) -> bool:
        """A decorator shows the signature of its function, although it may supply some of the arguments itself."""
        if not hasattr(self._function, "__wrapped__"):
            return False
        try:
            read_signature(self._function, follow_wrapped=False).bind(*self._args, **self._kwargs)
        except (TypeError, ValueError):
            return False
        return True

    def _edited(self, asked: Any, arguments: Any) -> Step:
        """The step with the arguments that a person has changed."""
        if (undone := self._undone) is not None:
            return undone._undo(arguments) if undone._wrap_found else undone._edited(asked, arguments)._undo()
        if "arguments" in self._options or (bound := self._bound()) is None:
            return self
        known = hints(self._function)
        for name, value in arguments.items():
            if name in bound.signature.parameters and (name not in asked or asked[name] != value):
                bound.arguments[name] = restored(known.get(name, Any), value)
        step = copy.copy(self)
        step._args, step._kwargs = bound.args, bound.kwargs
        return step

    async def _call(self, blocks: bool, thread: Callable[[Callable[[], Any]], Awaitable[Any]] = in_thread) -> Any:
        function = self._function
        if _chaos.IS_ON and (call := current_call()) is not None:
            function = _chaos.step_section(function, self.name, is_locked=bool(call.locks))
        if blocks or inspect.iscoroutinefunction(function):
            value = function(*self._args, **self._kwargs)
        else:
            value = await thread(functools.partial(function, *self._args, **self._kwargs))
        if type(value) not in PLAIN and inspect.isawaitable(value):
            return asyncio.run(awaited(value)) if blocks else await value
        return value

    async def _look_up(self, call: Call, blocks: bool) -> dict[str, Any]:
        """The fields of the answer to a look-up."""
        assert self._rules.look_up is not None
        answer = await Step(self._rules.look_up.function, call)._call(blocks)
        wrap = self._wrap_found or (lambda result: result)
        return look_up_answer(answer, lambda result: self._answer(wrap(result)))

    @property
    def _hint(self) -> Any:
        return self._options.get("returns") or hints(self._function).get("return", Any)

    def _answer(self, value: Any) -> dict[str, Any]:
        """The fields of the answer for this result. Raises `NotStorable`, which leaves the outcome unknown."""
        what = f"the result of {self.name}"
        # No code gets the result of an undo.
        data, shape = (to_json(value, what), None) if self._is_undo else record(value, self._hint, what, compact=True)
        answer = {"ok": data} if self._compared is None else {"ok": data, "compared": self._compared(value)}
        return self._with_type(answer, {} if shape is None else {"shape": shape})

    def _failure(self, error: Exception) -> dict[str, Any]:
        answer: dict[str, Any] = {"error": failure_answer(error, self._rules.retry, self._rules.refusals)}
        cause = record_cause(error)
        # The code learns something from an error such as "not found", and nothing from an outage.
        if self._rules.is_read and not is_outage(error):
            answer["compared"] = [cause["name"], cause["text"]]
        return self._with_type(answer, {"cause": cause})

    def _with_type(self, answer: dict[str, Any], notes: dict[str, Any]) -> dict[str, Any]:
        if self._identity is not None and self._identity.leads:
            notes["captured"] = self._identity.captured
        return answer | {"type": notes} if notes else answer

    def _verify(self, reply: dict[str, Any]) -> None:
        """Raise `Diverged` if the reply has the outcome of another step."""
        if self._identity is not None:
            self._identity.verify((reply.get("type") or {}).get("captured", {}))

    def _restored(self, data: Any, reply: dict[str, Any]) -> Any:
        try:
            return replay(data, (reply.get("type") or {}).get("shape"), self._hint)
        except Mismatch as error:
            raise Diverged(
                f"the recorded result of the step {self.name} does not fit the code: {error}. Nothing was undone: "
                "let the class and the hint accept that result again, and resume the run"
            ) from None


def _is_plain(value: Any) -> bool:
    """Whether the value comes back from JSON as it is."""
    if type(value) is dict:
        return all(type(name) is str and _is_plain(member) for name, member in value.items())
    if type(value) is list:
        return all(map(_is_plain, value))
    return value is None or type(value) in (str, int, float, bool)


def step_with_options(function: Callable[..., Any], args: tuple[Any, ...], keywords: dict[str, Any]) -> Step:
    """Divide the keywords of `run.step` between the step and its function."""
    options = {name: keywords.pop(name) for name in list(keywords) if _is_option(function, len(args), name)}
    step = Step(function, *args, **keywords)
    return step._set(options) if options else step


def _is_option(function: Callable[..., Any], positions: int, keyword: str) -> bool:
    """Whether the step keeps a keyword for itself. Refuses one that the caller may have meant otherwise."""
    if keyword not in _OWN_OPTIONS and keyword not in CallRules.__dataclass_fields__:
        return False
    function = function.function if isinstance(function, Tool) else function
    if (names := parameter_names(function)) is not None and keyword not in names:
        return True
    try:
        parameters = signature_of(function).parameters
    except ValueError:
        return True
    takes_any = any(parameter.kind is parameter.VAR_KEYWORD for parameter in parameters.values())
    if (parameter := parameters.get(keyword)) is None:
        collides = takes_any and keyword in (*_COMMON_WORDS, *_YIELDING_OPTIONS)
    elif keyword in _YIELDING_OPTIONS:
        return False
    else:
        is_open = parameter.kind is parameter.POSITIONAL_OR_KEYWORD and keyword not in list(parameters)[:positions]
        collides = is_open or parameter.kind is parameter.KEYWORD_ONLY
    if collides:
        raise Invalid(
            f"{keyword!r} may be an option of the step or an argument of its function. To say which is meant, write "
            f"run.perform(hf.Step(function, …, {keyword}=…)) or run.perform(hf.Step(function, …).options({keyword}=…))"
        )
    return True
