"""Finds the statements in a text of SQL that would end its transaction."""

from __future__ import annotations

import re
from collections.abc import Iterator

_LETTER: str = r"A-Za-z_\x80-\U0010ffff"
_TOKEN: re.Pattern[str] = re.compile(
    rf"""[Ee]'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|--[^\r\n]*|(?P<tag>\$(?:[{_LETTER}][{_LETTER}0-9]*)?\$).*?(?P=tag)"""
    rf"|(?P<comment>/\*)|(?P<word>[{_LETTER}][{_LETTER}0-9$]*|;)",
    re.DOTALL,
)
_COMMENT_EDGE: re.Pattern[str] = re.compile(r"/\*|\*/")
_PLAIN_QUERY: re.Pattern[str] = re.compile(r"\s*SELECT\b[^;]*", re.IGNORECASE)
_ENDING: re.Pattern[str] = re.compile(r"; (?:commit|end|abort|prepare transaction|rollback(?! (?:\w+ )?to )) ")


def ends_transaction(text: str) -> bool:
    """Inside a transaction block no function or procedure can do that, so the first words of each statement tell."""
    return not _PLAIN_QUERY.fullmatch(text) and _ENDING.search(f"; {' '.join(_words(text))} ") is not None


def _words(text: str) -> Iterator[str]:
    position = 0
    while token := _TOKEN.search(text, position):
        position = token.end()
        if token["word"]:
            yield token["word"].lower()
        # PostgreSQL's comments nest.
        depth = 1 if token["comment"] else 0
        while depth and (edge := _COMMENT_EDGE.search(text, position)):
            depth += 1 if edge[0] == "/*" else -1
            position = edge.end()
