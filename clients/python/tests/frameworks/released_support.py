"""Helpers of the cases that releases store."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

import pytest
from support import PATIENCE, eventually

import holdfast_agents as hf
from holdfast_agents.testing import ScriptedModel


@contextmanager
def worker(*workflows):
    stop = asyncio.Event()
    with closing(asyncio.new_event_loop()) as loop, ThreadPoolExecutor() as pool:
        serving = pool.submit(loop.run_until_complete, hf.serve_async(*workflows, stop=stop))
        try:
            yield
        finally:
            loop.call_soon_threadsafe(stop.set)
            serving.result(PATIENCE)


@contextmanager
def scripted(script):
    with ScriptedModel(script) as model, pytest.MonkeyPatch.context() as patch:
        for variable, value in model.environment.items():
            patch.setenv(variable, value)
        yield model


def status(run):
    return hf.default_client().info(run).status


def reaches(run, wanted):
    """Waits until a run has this status, and fails if it ends otherwise."""
    eventually(lambda: (info := hf.default_client().info(run)).status == wanted or info.reason)
    info = hf.default_client().info(run)
    assert info.status == wanted, info


def asked(run):
    """Waits for the question of a run or of its child."""
    client = hf.default_client()
    eventually(lambda: (info := client.info(run)).questions or info.reason)
    info = client.info(run)
    assert len(info.questions) == 1, info
    return info.questions[0]


def result(run):
    """Waits for the end of a run, which must ask nothing more."""
    info = hf.default_client().wait(run, timeout=PATIENCE)
    assert info.status == "completed", info
    return info.result


def until_asked(title, call):
    """Repeats a call until its run asks this question. It allows all others, which differ between releases."""
    while True:
        with pytest.raises(hf.RunWaiting) as waiting:
            call()
        (question,) = waiting.value.questions
        if question.tool == title:
            return
        hf.default_client().approve(question)
