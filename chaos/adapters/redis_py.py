"""redis-py's own Lock, on the first node only: a lock without any quorum; no fencing token."""

import redis
from redis.exceptions import LockError

import protocol


class Adapter(protocol.Adapter):
    library = f"redis-py {redis.__version__} Lock"
    node_count = 1
    local_rivals = True

    def open(self, nodes):
        self.node = protocol.connect(nodes[0], 0.25)

    def acquire(self, lock, ttl_ms):
        held = self.node.lock(lock, timeout=ttl_ms / 1000)
        if not held.acquire(blocking=False):
            raise protocol.Failure("held", "the node keeps it for another")
        return held, None

    def acquire_blocking(self, lock, ttl_ms, wait_ms):
        held = self.node.lock(lock, timeout=ttl_ms / 1000)
        if not held.acquire(blocking_timeout=wait_ms / 1000):
            raise protocol.Failure("held", "the node kept it for another")
        return held, None

    def release(self, lock, lease):
        try:
            lease.release()
        except LockError as error:
            raise protocol.Failure("lost", str(error))

    def extend(self, lock, lease, ttl_ms):
        try:
            lease.extend(ttl_ms / 1000, replace_ttl=True)
        except LockError as error:
            raise protocol.Failure("lost", str(error))


protocol.serve(Adapter())
