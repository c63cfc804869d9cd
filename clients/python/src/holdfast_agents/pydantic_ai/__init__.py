"""Makes an agent of Pydantic AI survive crashes.

```python
agent = Agent("openai:gpt-5", name="support", capabilities=[HoldfastDurability({"find_order": "pure"})])
result = await run(agent, "Refund order 7.", id="ticket-17", thread="customer-3")
```
"""

from .._adapters.versions import PYDANTIC_AI as _FRAMEWORK

with _FRAMEWORK.importing():
    from ._durability import HoldfastDurability
    from ._run import run, run_sync, served, start, start_sync

__all__ = ["HoldfastDurability", "run", "run_sync", "served", "start", "start_sync"]
