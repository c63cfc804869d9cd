"""A lock on one server, with the peculiarity or the mistake that its argument names.

holdfast verify --adapter 'python3 lease_mistakes.py del-by-clock' --accept no-tokens
"""

import os
import secrets
import sys
import zlib
from typing import Any

import protocol

VARIANTS: dict[str, str] = {
    "fixed-lease": "every lease lasts two seconds, which is no mistake",
    "node-by-name": "the name chooses one of two servers, which is no mistake",
    "del-by-clock": "the release is a plain DEL, if the client's clock says that enough of the lease is left",
    "del-by-clock-briefly": "the release is such a DEL, and no lease is long enough for a scene that shows it",
    "owner-is-process": "all leases of a process have the same value",
    "crash": "the release of a lapsed lease ends the process",
}
VARIANT: str = sys.argv[1]
RELEASE: str = "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])"
MARGIN_NS: int = 2_000_000_000


class Lock(protocol.Adapter):
    library = f"a lock in which {VARIANTS[VARIANT]}"
    node_count = 2 if VARIANT == "node-by-name" else 1
    local_rivals = True
    fixed_ttl_ms = 2000 if VARIANT == "fixed-lease" else None

    def open(self, nodes: list[str]) -> None:
        self.nodes = [protocol.connect(url) for url in nodes[: self.node_count]]

    def node(self, lock: str) -> Any:
        return self.nodes[zlib.crc32(lock.encode()) % len(self.nodes)]

    def acquire(self, lock: str, ttl_ms: int) -> Any:
        ttl_ms = self.fixed_ttl_ms or ttl_ms
        value = str(os.getpid()) if VARIANT == "owner-is-process" else secrets.token_hex(16)
        end = protocol.boot_time_ns() + ttl_ms * 1_000_000
        if not self.node(lock).set(lock, value, nx=True, px=ttl_ms):
            raise protocol.Failure("held", "another client has it")
        return protocol.Grant((value, end), until_ns=end)

    def release(self, lock: str, lease: tuple[str, int]) -> None:
        value, end = lease
        if VARIANT.startswith("del-by-clock"):
            if end - protocol.boot_time_ns() > MARGIN_NS:
                self.node(lock).delete(lock)
        elif not self.node(lock).eval(RELEASE, 1, lock, value):
            if VARIANT == "crash":
                sys.exit("nobody has caught this")
            raise protocol.Failure("lost", "the lease had ended")

    def answer(self, request: dict[str, Any]) -> Any:
        is_limited = VARIANT == "del-by-clock-briefly" and request["op"] == "open"
        return super().answer(request) | ({"max_ttl_ms": 6000} if is_limited else {})


protocol.serve(Lock())
