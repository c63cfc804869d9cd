"""Finds the values that a job's modules make anew in each process, such as a random id, which a fork would keep."""

from __future__ import annotations

import os
import pickle
import sys
import uuid
from collections.abc import Callable

from .sites import Project

Values = dict[tuple[str, str], object]


def module_values(project: Project) -> Values:
    return {
        (name, variable): value
        for name, module in list(sys.modules.items())
        if project.path(getattr(module, "__dict__", {}).get("__file__") or "<") is not None
        for variable, value in vars(module).items()
        if type(value) in (str, bytes, int, float, uuid.UUID)
    }


def values_of_another_process(project: Project, load: Callable[[], object]) -> Values:
    """Call it before this process imports the job. If the import fails there, it fails here too, and says why."""
    reading, writing = os.pipe()
    if (process := os.fork()) == 0:
        try:
            for output in (1, 2):
                os.dup2(os.open(os.devnull, os.O_WRONLY), output)
            load()
            with open(writing, "wb") as pipe:
                pickle.dump(module_values(project), pipe)
        finally:
            os._exit(0)
    os.close(writing)
    with open(reading, "rb") as pipe:
        values: Values = pickle.load(pipe) if pipe.peek() else {}
    os.waitpid(process, 0)
    return values


def set_values(values: Values) -> None:
    for (module, variable), value in values.items():
        setattr(sys.modules[module], variable, value)
