"""Makes an agent of the OpenAI Agents SDK survive crashes.

```python
runner = DurableRunner({"find_order": "pure"})
result = await runner.run(agent, "Refund order 7.", id="ticket-17", thread="customer-3")
```
"""

from .._adapters.versions import OPENAI_AGENTS as _FRAMEWORK

with _FRAMEWORK.importing():
    from ._hooks import install as _install
    from ._result import Result
    from ._runner import DurableRunner

    _install()

__all__ = ["DurableRunner", "Result"]
