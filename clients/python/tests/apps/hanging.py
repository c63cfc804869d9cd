"""A worker whose steps hang until the file `GATE` exists."""

import logging
import os
import sys
import time

import holdfast_agents as hf

NAME, KIND = sys.argv[1:]


def hang():
    while not os.path.exists(os.environ["GATE"]):
        time.sleep(0.1)


def blocking(run):
    run.step(hang, effect="pure", attempts=1, timeout=0.2)


async def waiting(run):
    await run.step(hang, effect="pure", attempts=1, timeout=0.2)


logging.basicConfig(level=logging.INFO)
hf.serve(hf.Workflow(globals()[KIND], name=NAME), grace=1, metrics_port=0)
