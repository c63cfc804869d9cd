"""Tests your code against crashes and races. With pytest, use the fixtures `holdfast` and `holdfast_race`."""

from ._crashes import crash_at
from ._fixture import Holdfast
from ._model import ScriptedModel
from ._race import Race, RaceFound, RaceReport, RaceUndecided, RaceWarning
from ._race_host import use_race_servers
from ._script import Message, Script, Turn

__all__ = [
    "Holdfast",
    "Message",
    "Race",
    "RaceFound",
    "RaceReport",
    "RaceUndecided",
    "RaceWarning",
    "Script",
    "ScriptedModel",
    "Turn",
    "crash_at",
    "use_race_servers",
]
