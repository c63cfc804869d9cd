"""Which exceptions are tried again. Tests/Support/Cases/tool-rules.json has the rules that all front ends share."""

import asyncio
import concurrent.futures
import socket
import urllib.request

import pytest

import holdfast_agents as hf


def attempts(error, **options):
    """Returns how often a step is called that fails four times, and how it ends."""
    calls = []

    def work():
        calls.append(1)
        if len(calls) <= 4:
            error()

    try:
        hf.run_sync("retry", lambda run: run.step(work, **options))
    except (hf.StepFailed, hf.RunWaiting) as end:
        return len(calls), type(end)
    return len(calls), None


def bug():
    raise KeyError("cents")


def outage():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(f"http://127.0.0.1:{closed.getsockname()[1]}", timeout=10)


QUICK = {"first_pause": 0.001}


@pytest.mark.parametrize(
    ("error", "options", "expected"),
    [
        (bug, {"effect": "pure"}, (3, hf.StepFailed)),
        (outage, {"effect": "pure"}, (5, None)),
        (lambda: asyncio.run(asyncio.wait_for(asyncio.sleep(60), 0.01)), {"effect": "pure"}, (5, None)),
        (lambda: concurrent.futures.Future().result(0), {"effect": "pure"}, (5, None)),
        (outage, {"effect": "pure", "attempts": 3}, (3, hf.StepFailed)),
        (outage, {"effect": "unprotected-repeat"}, (3, hf.RunWaiting)),
        (bug, {"effect": "pure", "retry": hf.Retry(**QUICK)}, (5, None)),
        (bug, {"effect": "pure", "retry": hf.Retry(on=OSError)}, (1, hf.StepFailed)),
        (bug, {"effect": "idempotent", "retry": hf.Retry(on=LookupError, **QUICK)}, (5, None)),
        (bug, {"effect": "idempotent", "retry": hf.Retry(on=LookupError, never=(KeyError,))}, (1, hf.RunWaiting)),
    ],
)
def test_the_exception_decides_about_another_attempt(client, error, options, expected):
    assert attempts(error, **options) == expected


def test_a_function_with_a_parameter_retry_gets_it(client):
    assert hf.run_sync("retry", lambda run: run.step(lambda retry: retry, retry=5)) == 5


def test_a_policy_that_cannot_be_followed_is_refused(client):
    with pytest.raises(hf.Invalid, match="class of exceptions"):
        hf.Retry(on=[OSError])
    with pytest.raises(hf.Invalid, match="must be an hf.Retry"):
        attempts(bug, effect="pure", retry=3)
    with pytest.raises(hf.Invalid, match="needs an effect"):
        attempts(bug, retry=hf.Retry())
    with pytest.raises(hf.Invalid, match="another process"):
        hf.run_sync("retry", lambda run: run.job("f", effect="pure", retry=hf.Retry(on=OSError)))
