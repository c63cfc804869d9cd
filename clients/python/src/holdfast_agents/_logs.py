"""Logs a programmer's mistake once in each process."""

from __future__ import annotations

import functools
import logging


@functools.lru_cache(1000)
def warn_once(message: str) -> None:
    logging.getLogger("holdfast_agents").warning("%s", message)
