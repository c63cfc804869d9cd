import json
import os
import subprocess
import sys

import pytest

import holdfast_agents as hf
from holdfast_agents._program import find_program
from holdfast_agents.replay import check_replay
from holdfast_agents.testing.plugin import holdfast  # noqa: F401


def release(name, calls, first="charge", has_bug=False, blocks=False):
    step = hf.Step(lambda: calls.append(first)).options(name=first)

    def blocking(run):
        run.perform(step)
        if has_bug:
            raise KeyError("coupon")
        run.ask("ship")

    async def code(run):
        await run.perform(step)
        if has_bug:
            raise KeyError("coupon")
        await run.ask("ship")

    return hf.Workflow(blocking if blocks else code, name=name)


def without_servers():
    return {name: value for name, value in os.environ.items() if name not in ("HOLDFAST_DIR", "HOLDFAST_EMBEDDED")}


def command(folder, name, *options, environment=None):
    """Checks a module with one workflow of this name, and returns the exit status and the output."""
    (folder / "shop.py").write_text(
        f"import holdfast_agents as hf\nflow = hf.Workflow(lambda run: run.ask('ship'), name={name!r})"
    )
    words = [sys.executable, "-B", "-m", "holdfast_agents.replay", "shop", *options]
    ended = subprocess.run(
        words, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    )
    return ended.returncode, ended.stdout


@pytest.mark.parametrize("blocks", [False, True])
def test_it_lists_the_waiting_runs_that_new_code_would_stop(client, name, blocks):
    calls = []
    with pytest.raises(hf.RunWaiting):
        release(name, calls, blocks=blocks).run(id=name)
    journal = client.journal(name)
    assert check_replay(release(name, calls, blocks=blocks)) == []
    [renamed] = check_replay(release(name, calls, first="pay", blocks=blocks))
    assert renamed.id == name and "was charge, and is pay now" in renamed.reason
    [broken] = check_replay(release(name, calls, has_bug=True, blocks=blocks))
    assert "KeyError" in broken.reason
    assert calls == ["charge"] and client.journal(name) == journal


def test_the_command_checks_an_export(client, name, tmp_path):
    with pytest.raises(hf.RunWaiting):
        release(name, []).run(id=name)
    export = subprocess.run(
        [find_program(), "agent", "export", "--agent", name, "--state", "waiting"], capture_output=True, check=True
    )
    (tmp_path / "runs.jsonl").write_bytes(export.stdout)
    (tmp_path / "rubbish").write_text("[1]\n")
    client.cancel(name)

    def check(step, file="runs.jsonl"):
        code = f"lambda run: [run.step(print, name={step!r}, arguments={{}}), run.ask('ship')]"
        (tmp_path / f"{step}.py").write_text(f"import holdfast_agents as hf\nflow = hf.Workflow({code}, name={name!r})")
        command = [sys.executable, "-m", "holdfast_agents.replay", step, "--exported", file, "--json"]
        return subprocess.run(command, cwd=tmp_path, env=without_servers(), capture_output=True, text=True)

    same, other, wrong = check("charge"), check("pay"), check("charge", "rubbish")
    assert same.returncode == 0
    assert json.loads(same.stdout) == {"checked": 1, "stopped": [], "unserved": {}, "skipped": {}}
    assert other.returncode == 1 and json.loads(other.stdout)["stopped"][0]["id"] == name
    assert wrong.returncode == 2 and "line 1 of rubbish is no run" in wrong.stderr
    assert not (tmp_path / ".holdfast").exists()


def test_the_command_starts_no_servers(tmp_path):
    status, output = command(tmp_path, "buy", environment=without_servers())
    assert status == 2 and "no store is named" in output and not (tmp_path / ".holdfast").exists()


def test_a_check_without_runs_does_not_pass(holdfast, tmp_path):  # noqa: F811
    flow = hf.Workflow(lambda run: run.ask("ship"), name="buy")
    with pytest.raises(hf.Invalid, match="nothing was checked"):
        check_replay(flow)
    assert check_replay(flow, allow_empty=True) == []
    assert command(tmp_path, "buy")[0] == 2

    with pytest.raises(hf.RunWaiting):
        flow.run(id="order-7")
    status, output = command(tmp_path, "purchase")
    assert status == 1 and "It would not serve 'buy'" in output and "order-7" in output
    assert command(tmp_path, "purchase", "--ignore", "buy", "--allow-empty")[0] == 0

    # Runs that have ended show that the store and the name are right.
    holdfast.client.cancel("order-7")
    assert check_replay(flow) == []
