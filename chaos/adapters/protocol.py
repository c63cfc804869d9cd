"""Lets `holdfast verify --adapter` test a lock that is written in Python. It needs the package `redis`.

Derive a class from `Adapter`, and give an instance to `serve`.
"""

# This file imports nothing of its package, because chaos/adapters also uses it alone.

from __future__ import annotations

import contextlib
import json
import sys
import time
import traceback
from dataclasses import dataclass
from typing import Any, Protocol

import redis

__all__ = ["Adapter", "Failure", "Grant", "boot_time_ns", "connect", "serve"]

# Raises the fence to ARGV[1], writes ARGV[2] if it is given, and returns the value in a list; nothing if it is stale.
_FENCED: str = """
if tonumber(ARGV[1]) < tonumber(redis.call('HGET', KEYS[1], 'fence') or ARGV[1]) then return {} end
redis.call('HSET', KEYS[1], 'fence', ARGV[1])
if ARGV[2] then redis.call('HSET', KEYS[1], 'value', ARGV[2]) end
return { redis.call('HGET', KEYS[1], 'value') }
"""

# The answer to `open` makes each of these claims if a subclass has the method.
_CLAIMS: dict[str, str] = {
    "extends": "extend",
    "waits": "acquire_blocking",
    "shared": "acquire_shared",
    "semaphores": "acquire_permit",
}


class Failure(Exception):
    """The request was refused, or its outcome is unknown.

    Args:
        kind: "held", "lost", "stale", "invalid" or "unavailable".
        message: The reason, for reports.
    """

    def __init__(self, kind: str, message: str) -> None:
        super().__init__(message)
        self.kind: str = kind


@dataclass(frozen=True)
class Grant:
    """A lock that was granted.

    Args:
        lease: What `release` and `extend` need.
        until_ns: Until when the holder relies on it, by `boot_time_ns`. None means for `ttl_ms` from the request.
        token: The fencing token, if the adapter has `tokens`.
    """

    lease: Any
    until_ns: int | None = None
    token: int | None = None


def boot_time_ns() -> int:
    """Return the time of the clock that all processes of the machine share, in nanoseconds."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


def connect(url: str, timeout: float = 2.0) -> redis.Redis:
    """Make a client that sends nothing twice, because retries are the lock's business.

    Args:
        url: The URL of a node.
        timeout: The seconds after which a request fails.
    """
    options: dict[str, Any] = {"socket_timeout": timeout}
    # A library under test may need a release of redis-py that has neither of these options.
    with contextlib.suppress(ImportError):
        from redis.backoff import NoBackoff
        from redis.retry import Retry

        options |= {"socket_connect_timeout": timeout, "retry": Retry(NoBackoff(), 0)}
    client: redis.Redis = redis.StrictRedis.from_url(url, **options)
    return client


class Adapter:
    """A lock under test. The counters that it protects are kept here, behind a fence if it has `tokens`."""

    library: str = "unnamed"
    """The name in reports."""
    tokens: bool = False
    """Whether each grant has a fencing token."""
    node_count: int | None = None
    """How many servers `verify` starts if it is given none."""
    node_kind: str = "redis"
    """What those servers are: "redis" or "postgresql"."""
    session_locks: bool = False
    """Whether a lock lasts as long as its holder's connection, instead of a lease."""
    min_ttl_ms: int | None = None
    """The shortest lease that the library grants, at most 5000."""
    fixed_ttl_ms: int | None = None
    """The lease of a library that has one length for all locks, 1000 to 5000."""
    local_rivals: bool = False
    """Whether two calls of `acquire` in one process exclude each other. A reentrant lock must leave this off."""

    def __init__(self) -> None:
        self.leases: dict[str, Any] = {}
        self.store: Any = None

    def open(self, nodes: list[str]) -> None:
        """Prepare for locking.

        Args:
            nodes: The URLs of the nodes. Use only these, because the faults happen there.
        """
        raise NotImplementedError

    def acquire(self, lock: str, ttl_ms: int) -> Grant | tuple[Any, int | None]:
        """Try once to take a lock. Raise `Failure("held", …)` if another client has it.

        Args:
            lock: The name of the lock.
            ttl_ms: The length of the lease, in milliseconds. Round it up if the library counts whole seconds.
        """
        raise NotImplementedError

    def release(self, lock: str, lease: Any) -> None:
        """Release a lock. Raise `Failure("lost", …)` if its lease had ended.

        Args:
            lock: The name of the lock.
            lease: That of the grant.
        """
        raise NotImplementedError

    def extend(self, lock: str, lease: Any, ttl_ms: int) -> None:
        """Extend a lease, or raise `Failure("lost", …)`. Leave this method out if the lock cannot.

        Args:
            lock: The name of the lock.
            lease: That of the grant.
            ttl_ms: The new length of the lease from now, in milliseconds.
        """
        raise NotImplementedError

    def acquire_blocking(self, lock: str, ttl_ms: int, wait_ms: int) -> Grant:
        """Like `acquire`, but let the library wait for the lock. Leave this method out if it cannot.

        Args:
            lock: The name of the lock.
            ttl_ms: The length of the lease, in milliseconds.
            wait_ms: How long to wait, in milliseconds.
        """
        raise NotImplementedError

    def acquire_shared(self, lock: str, ttl_ms: int) -> Grant:
        """Like `acquire`, but as one of several readers. Leave this method out if the lock has none.

        Args:
            lock: The name of the lock.
            ttl_ms: The length of the lease, in milliseconds.
        """
        raise NotImplementedError

    def acquire_permit(self, lock: str, ttl_ms: int, permits: int) -> Grant:
        """Like `acquire`, but for one permit of a semaphore. Leave this method out if the library has none.

        Args:
            lock: The name of the semaphore.
            ttl_ms: The length of the lease, in milliseconds.
            permits: The size of the semaphore.
        """
        raise NotImplementedError

    def answer(self, request: dict[str, Any]) -> dict[str, Any]:
        """Return the `ok` for a request of the protocol.

        Args:
            request: The fields of the request.
        """
        op = request["op"]
        if op == "describe":
            is_stated = self.node_count is not None or self.node_kind != "redis"
            return {"nodes": self.node_count, "server": self.node_kind} if is_stated else {}
        if op == "open":
            self.store = connect(request["store"])
            self.open(request["nodes"])
            claims = {claim: getattr(type(self), name) is not getattr(Adapter, name) for claim, name in _CLAIMS.items()}
            claims |= {"tokens": self.tokens, "session": self.session_locks, "local_rivals": self.local_rivals}
            leases = {"min_ttl_ms": self.fixed_ttl_ms or self.min_ttl_ms, "max_ttl_ms": self.fixed_ttl_ms}
            return {"protocol": 1, "library": self.library, **claims, **leases}
        if "lease" in request and request["lease"] not in self.leases:
            raise Failure("invalid", "no such lease")
        if op == "acquire" and "lease" in request:
            self.extend(request["lock"], self.leases[request["lease"]], request["ttl_ms"])
            return {}
        if op == "acquire":
            given = self._acquire_as_requested(request)
            grant = given if isinstance(given, Grant) else Grant(*given)
            name = str(request["id"])
            self.leases[name] = grant.lease
            return {"lease": name, "until_ns": grant.until_ns, "token": grant.token}
        if op == "release":
            self.release(request["lock"], self.leases.pop(request["lease"]))
            return {}
        if op == "read":
            value = self._fenced(request) if "token" in request else self.store.hget(request["register"], "value")
            return {"value": None if value is None else int(value)}
        if op == "write":
            if "token" in request:
                self._fenced(request, request["value"])
            else:
                self.store.hset(request["register"], "value", request["value"])
            return {}
        if op == "forget":
            self.store.delete(request["register"])
            return {}
        raise Failure("invalid", f"there is no operation {op}")

    def _acquire_as_requested(self, request: dict[str, Any]) -> Grant | tuple[Any, int | None]:
        lock, ttl_ms = request["lock"], request["ttl_ms"]
        if "wait_ms" in request:
            return self.acquire_blocking(lock, ttl_ms, request["wait_ms"])
        if request.get("shared"):
            return self.acquire_shared(lock, ttl_ms)
        if "permits" in request:
            return self.acquire_permit(lock, ttl_ms, request["permits"])
        return self.acquire(lock, ttl_ms)

    def _fenced(self, request: dict[str, Any], *value: int) -> Any:
        found = self.store.eval(_FENCED, 1, request["register"], request["token"], *value)
        if not found:
            raise Failure("stale", "the register has seen a larger token")
        return found[0]


class _Answering(Protocol):
    def answer(self, request: dict[str, Any]) -> dict[str, Any]: ...


def reply(adapter: _Answering, request: dict[str, Any]) -> dict[str, Any]:
    try:
        return {"id": request["id"], "ok": adapter.answer(request)}
    except Failure as failure:
        kind, message = failure.kind, str(failure)
    except redis.RedisError as error:
        kind, message = "unavailable", f"{type(error).__name__}: {error}"
    except Exception as error:
        traceback.print_exc()
        kind, message = "failed", f"{type(error).__name__}: {error}"
    return {"id": request["id"], "error": {"kind": kind, "message": message}}


def serve(adapter: _Answering) -> None:
    """Answer the requests on standard input, until that ends.

    Args:
        adapter: The lock under test.
    """
    for line in sys.stdin:
        print(json.dumps(reply(adapter, json.loads(line))), flush=True)
