"""A worker with health and metrics."""

import logging
import sys

import holdfast_agents as hf


def put(name):
    return name


@hf.workflow
def operated(run, name):
    run.perform(hf.Step(put, name).options(effect="pure", reads=name))
    return run.perform(hf.Step(put, name).options(effect="idempotent", writes=name))


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, stream=sys.stdout, format="%(levelname)s %(name)s %(message)s")
    hf.serve(operated, metrics_port=0)
