"""Makes a graph of LangGraph survive crashes, with one writer for each thread.

```python
graph = durable(graph, tools={"find_order": "pure"})
graph.invoke({"messages": ["Refund order 7."]}, {"configurable": {"thread_id": "customer-3"}}, id="ticket-17")
```
"""

from .._adapters.versions import LANGGRAPH as _FRAMEWORK

with _FRAMEWORK.importing():
    from . import _hooks
    from ._graph import DurableGraph, durable
    from ._saver import HoldfastSaver

    _hooks.install()

__all__ = ["DurableGraph", "HoldfastSaver", "durable"]
