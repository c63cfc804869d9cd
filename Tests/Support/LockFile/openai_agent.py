"""An agent of the OpenAI Agents SDK. Two of them never deploy the same service at the same time.

    pip install openai-agents
    DEPLOY_HOOK=https://ci.example/deploy python openai_agent.py "Deploy the shop."
"""

import asyncio
import os
import sys
import urllib.request

from agents import Agent, Runner, function_tool
from holdfast_lock import fencing_token, locked


@function_tool
@locked("deploy/{service}")
def deploy(service: str) -> str:
    """Deploys a service, for example shop."""
    headers = {"Fencing-Token": str(fencing_token.get())}
    request = urllib.request.Request(os.environ["DEPLOY_HOOK"], service.encode(), headers)
    with urllib.request.urlopen(request) as answer:
        return str(answer.read().decode())


agent = Agent(name="deployer", instructions="Deploy what you are asked for.", tools=[deploy])
print(asyncio.run(Runner.run(agent, sys.argv[1])).final_output)
