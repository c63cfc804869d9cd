"""Locks with fencing tokens, durable workflows, tools and jobs."""

from ._chaos import chaos_point
from ._client.effects import AsyncEffects, Effects
from ._execution.emitter import Emitter
from ._lock_blocks import Held
from ._program import RELEASE
from .calls import Call, add_step_hook, call, current_call
from .client import AsyncClient, Client, OnBusy, default_client, set_default_client
from .cluster import LocalCluster
from .costs import Budget, Price
from .durable import run_async, run_sync
from .effects import Cap, ControlChange, ControlStatus, EffectPage, HeldCall, RecordedEffect, Switch, UndoItem, UndoPlan
from .elections import Campaign, Election, Leader, Leadership
from .emitting import emit, emit_text, emitter
from .errors import (
    Conflict,
    Disconnected,
    Error,
    Invalid,
    JobFailed,
    LeaseLost,
    LockBusy,
    NotFound,
    NotStorable,
    OtherRequest,
    ProgramNotFound,
    ReceiveTimeout,
    Refused,
    RequestRefused,
    ResultTimeout,
    RunBusy,
    RunFailed,
    RunWaiting,
    StaleToken,
    StepFailed,
    Suspended,
    ThreadBusy,
    Unavailable,
    VersionMismatch,
    WrongState,
)
from .events import Event
from .handles import AsyncRunHandle, RunHandle
from .job_handles import AsyncJobHandle, JobHandle, JobStatus
from .leases import Lease, SharedLease
from .limits import Limits, Rate
from .locks import current_lease, lock, semaphore, shared_lock
from .look_ups import NOT_FOUND, Found, LookUp
from .maps import AsyncMap, Map
from .questions import Question
from .reports import (
    Answer,
    Erasure,
    ListedRun,
    RunAction,
    RunInfo,
    RunPage,
    RunStatus,
    Schedule,
    UnfinishedRun,
    UnfinishedWork,
)
from .retries import Retry
from .runs import Run, SyncRun, current_run
from .steps import Step
from .streams import (
    CustomEvent,
    DecisionEvent,
    EndEvent,
    GapEvent,
    QuestionEvent,
    ResetEvent,
    StreamEvent,
    TextEvent,
    VoidEvent,
)
from .tools import Effect, Tool, tool
from .workers import Serving, serve, serve_async, serving
from .workflows import Workflow, workflow

__version__ = RELEASE
__all__ = [
    "NOT_FOUND",
    "Answer",
    "AsyncEffects",
    "Cap",
    "ControlChange",
    "ControlStatus",
    "EffectPage",
    "Effects",
    "RecordedEffect",
    "Switch",
    "UndoItem",
    "UndoPlan",
    "AsyncClient",
    "AsyncJobHandle",
    "AsyncMap",
    "AsyncRunHandle",
    "Budget",
    "Call",
    "Campaign",
    "Client",
    "Conflict",
    "CustomEvent",
    "DecisionEvent",
    "Disconnected",
    "Effect",
    "Election",
    "Emitter",
    "EndEvent",
    "Erasure",
    "Error",
    "Found",
    "GapEvent",
    "Held",
    "HeldCall",
    "Invalid",
    "JobFailed",
    "JobHandle",
    "JobStatus",
    "Leader",
    "Leadership",
    "Lease",
    "LeaseLost",
    "Limits",
    "ListedRun",
    "LocalCluster",
    "LockBusy",
    "LookUp",
    "Map",
    "NotFound",
    "NotStorable",
    "OnBusy",
    "OtherRequest",
    "Price",
    "ProgramNotFound",
    "Question",
    "QuestionEvent",
    "Rate",
    "ReceiveTimeout",
    "Refused",
    "RequestRefused",
    "Event",
    "ResetEvent",
    "ResultTimeout",
    "Retry",
    "Run",
    "RunAction",
    "RunBusy",
    "RunFailed",
    "RunHandle",
    "RunInfo",
    "RunPage",
    "RunStatus",
    "RunWaiting",
    "Schedule",
    "Serving",
    "SharedLease",
    "StaleToken",
    "Step",
    "StepFailed",
    "StreamEvent",
    "Suspended",
    "SyncRun",
    "TextEvent",
    "ThreadBusy",
    "Tool",
    "Unavailable",
    "UnfinishedRun",
    "UnfinishedWork",
    "VersionMismatch",
    "VoidEvent",
    "Workflow",
    "WrongState",
    "add_step_hook",
    "call",
    "chaos_point",
    "current_call",
    "current_lease",
    "current_run",
    "default_client",
    "emit",
    "emit_text",
    "emitter",
    "lock",
    "run_async",
    "run_sync",
    "semaphore",
    "serve",
    "serve_async",
    "serving",
    "set_default_client",
    "shared_lock",
    "tool",
    "workflow",
]
