"""Tests what your agents and workflows do after a crash. With pytest, use the fixture `holdfast`."""

from ._crashes import crash_at
from ._fixture import Holdfast
from ._model import ScriptedModel
from ._script import Message, Script, Turn

__all__ = ["Holdfast", "Message", "Script", "ScriptedModel", "Turn", "crash_at"]
