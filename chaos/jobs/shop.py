"""What the jobs work with: the shop's data in Redis, its queue, and a stand-in for the providers that it calls."""

import os

import redis
import rq
from redis.backoff import ConstantBackoff
from redis.retry import Retry

PRICE: int = 30
RECIPIENTS: tuple[str, ...] = ("customer", "warehouse", "accountant")

# The client outlasts a restart of the server, so that no job fails because of one.
connection: redis.Redis = redis.Redis.from_url(
    os.environ["HOLDFAST_STORE"], socket_timeout=5, retry=Retry(ConstantBackoff(0.2), 100)
)
db: redis.Redis = redis.Redis.from_url(
    os.environ["HOLDFAST_STORE"], socket_timeout=5, retry=Retry(ConstantBackoff(0.2), 100), decode_responses=True
)
queue: rq.Queue = rq.Queue("default", connection=connection)

# KEYS: the idempotency keys that the provider has seen, and what it has done for the order.
# ARGV: the idempotency key, which may be empty, and the request. Returns 1 if the request was new.
REQUEST: str = """
if ARGV[1] ~= '' and redis.call('SADD', KEYS[1], ARGV[1]) == 0 then return 0 end
redis.call('RPUSH', KEYS[2], ARGV[2])
return 1
"""


class Provider:
    """Another company's service. Like a real one, it honours idempotency keys and joins no transaction of ours."""

    def __init__(self, name: str) -> None:
        self.name: str = name

    def send(self, order: str, request: object, idempotency_key: str = "") -> bool:
        """Returns False, and does nothing, if the provider has seen the idempotency key before."""
        return bool(db.eval(REQUEST, 2, f"{self.name}:seen", f"{self.name}:{order}", idempotency_key, str(request)))

    def done_for(self, order: str) -> list[str]:
        return list(db.lrange(f"{self.name}:{order}", 0, -1))


payments: Provider = Provider("payments")
mail: Provider = Provider("mail")
parcels: Provider = Provider("parcels")
