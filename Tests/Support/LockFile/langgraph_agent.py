"""An agent of LangGraph. Two of them never deploy the same service at the same time.

    pip install langchain langchain-openai
    DEPLOY_HOOK=https://ci.example/deploy python langgraph_agent.py "Deploy the shop."
"""

import asyncio
import os
import sys
import urllib.request

from holdfast_lock import fencing_token, locked
from langchain.agents import create_agent
from langchain.tools import tool


@tool
@locked("deploy/{service}")
def deploy(service: str) -> str:
    """Deploys a service, for example shop."""
    headers = {"Fencing-Token": str(fencing_token.get())}
    request = urllib.request.Request(os.environ["DEPLOY_HOOK"], service.encode(), headers)
    with urllib.request.urlopen(request) as answer:
        return str(answer.read().decode())


agent = create_agent("openai:gpt-4.1-mini", tools=[deploy], system_prompt="Deploy what you are asked for.")
state = asyncio.run(agent.ainvoke({"messages": [{"role": "user", "content": sys.argv[1]}]}))
print(state["messages"][-1].content)
