"""The plugin for pytest, for projects that turn its automatic loading off: `-p holdfast_agents.testing.plugin`."""

from holdfast_pytest import holdfast as holdfast
from holdfast_pytest import holdfast_race as holdfast_race
from holdfast_pytest import pytest_addoption as pytest_addoption
from holdfast_pytest import pytest_cmdline_main as pytest_cmdline_main
from holdfast_pytest import pytest_sessionstart as pytest_sessionstart
