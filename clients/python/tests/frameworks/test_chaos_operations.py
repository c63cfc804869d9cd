"""`holdfast chaos` does an operator's routine work while the load goes on."""

import json
import subprocess

from holdfast_agents._program import find_program


def chaos(folder, operations):
    worker = 'exec redis-cli -u "$HOLDFAST_STORE" BLPOP nothing 0'
    application = {"worker": worker, "operations": operations, "check": "test -e one -a -e two"}
    scenario = {"application": application, "topology": {"nodes": 1, "workers": 2}, "budget": {"seconds": 3}}
    kill = {"fault": "kill", "on": "worker", "every": "1s", "points": ["any"]}
    scenario |= {"about": "Routine work.", "faults": [kill]}
    (folder / "chaos.yml").write_text(json.dumps(scenario))
    return subprocess.run([find_program(), "chaos", "run", "chaos.yml"], cwd=folder, capture_output=True, text=True)


def test_each_operation_runs_once_before_the_check(tmp_path):
    ended = chaos(tmp_path, ["mkdir one", "mkdir two"])
    assert ended.returncode == 0, ended.stdout + ended.stderr


def test_an_operation_that_fails_gives_no_pass(tmp_path):
    ended = chaos(tmp_path, ["touch one two; false"])
    assert ended.returncode != 0 and "the operation 'touch one two; false' has failed" in ended.stdout + ended.stderr
