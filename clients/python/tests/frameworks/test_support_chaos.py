"""`holdfast chaos` runs Examples/support with an operator's commands, as a user would."""

import os
import subprocess
import sys
from pathlib import Path

from test_support_example import EXAMPLE


def test_its_scenario_passes(tmp_path, monkeypatch):
    for program in (sys.executable, os.environ["HOLDFAST_PROGRAM"]):
        monkeypatch.setenv("PATH", str(Path(program).parent), prepend=os.pathsep)
    subprocess.run([sys.executable, EXAMPLE / "chaos.py", "run", "--report", tmp_path / "report"], check=True)
