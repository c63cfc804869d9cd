"""The process from which test_framework_crashes.py forks its agents.

The frameworks take seconds to import, and another second for their first request. This does both once.
"""

import gc
import os
import uuid

import shop_process  # noqa: F401
from framework_agents import BUILDERS

import holdfast_agents as hf
from holdfast_agents.testing import ScriptedModel


def look() -> str:
    """Changes nothing."""
    return "seen"


with ScriptedModel([{"calls": [{"tool": "look"}]}, {"say": "Done."}]) as model:
    os.environ.update(model.environment)
    for framework in ("pydantic_ai", "langgraph", "openai_agents"):
        BUILDERS[framework]([look], {"look": "pure"})("Look.", uuid.uuid4().hex)
hf.default_client().close()
hf.set_default_client(None)
gc.freeze()
