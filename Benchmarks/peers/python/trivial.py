"""A job and a tool that do nothing but read the clock."""

import json
import time

from holdfast_agents import Tool


def now() -> float:
    """Tells the time."""
    return time.monotonic()


tool = Tool(now, effect="idempotent")

if __name__ == "__main__":
    print(json.dumps(now()))
