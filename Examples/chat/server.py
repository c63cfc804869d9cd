"""One web server of the example, on the servers that HOLDFAST_STORE names. The Docker image runs it.

A script answers, unless CHAT_MODEL names a model behind OpenAI's API.
"""

import argparse
import os
import time
from contextlib import ExitStack

import script
import uvicorn
from holdfast_agents.testing import ScriptedModel


def main() -> None:
    parser: argparse.ArgumentParser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--host", default="127.0.0.1", help="the address of the page (default: 127.0.0.1)")
    parser.add_argument("--port", type=int, default=8000, help="the port of the page (default: 8000)")
    options: argparse.Namespace = parser.parse_args()
    with ExitStack() as parts:
        if not os.environ.get("CHAT_MODEL"):
            model: ScriptedModel = ScriptedModel(script.answer, on_token=lambda word: time.sleep(0.15))
            os.environ.update(parts.enter_context(model).environment, CHAT_MODEL="scripted")
        uvicorn.run("app:app", host=options.host, port=options.port)


if __name__ == "__main__":
    main()
