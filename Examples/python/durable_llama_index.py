"""An agent of LlamaIndex, with a query engine as a tool, that survives crashes. Repeat the command to continue it.

Install holdfast-agents as docs/tutorial/1-first-run.md says, and then:

    pip install llama-index-core llama-index-llms-openai
    python durable_llama_index.py ticket-17 "Refund order 7, if the policy allows it."
"""

import asyncio
import sys

import holdfast_agents as hf  # new
import httpx  # new
from holdfast_agents.model_requests import recorded  # new
from llama_index.core import Document, SummaryIndex
from llama_index.core.agent.workflow import AgentStream, FunctionAgent
from llama_index.core.tools import QueryEngineTool
from llama_index.llms.openai import OpenAI


@hf.tool  # new
async def refund(order: str, cents: int) -> str:
    """Pays money back for an order."""
    with open("refunds.txt", "a") as ledger:
        ledger.write(f"{order} {cents}\n")
    return "refunded"


llm = OpenAI(model="gpt-5-mini", async_http_client=recorded(httpx.AsyncClient()))  # changed
index = SummaryIndex.from_documents([Document(text="We refund up to 5 euros within 30 days.")])
policy = QueryEngineTool.from_defaults(index.as_query_engine(llm=llm), name="policy", description="Our rules.")
agent = FunctionAgent(tools=[policy, refund], llm=llm)


@hf.workflow  # new
async def support(run: hf.Run, prompt: str) -> str:  # changed
    handler = agent.run(prompt)
    async for event in handler.stream_events():
        if isinstance(event, AgentStream):
            print(event.delta, end="", file=sys.stderr, flush=True)
    return str(await handler)


print(asyncio.run(support.run_async(sys.argv[2], id=sys.argv[1])))  # changed
