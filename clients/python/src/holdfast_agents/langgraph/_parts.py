"""Splits large values into parts that are named by their digests, so that a thread stores each part once.

Successive versions of a list differ in a few items. Each large item is therefore a part, runs of items are parts, and
so are runs of runs. A new version adds only the parts on the way to what changed, and is read level by level. Parts
never change, so forks and concurrent writers cannot disturb each other.

A value is stored as one of these texts, where the members are again such texts:

    KIND:BASE64          what the serializer made of it
    zlib+KIND:BASE64     the same, compressed; only as a whole part
    DIGEST               the text under the key part/DIGEST
    (list MEMBER …)      a list
    (dict MEMBER …)      a dictionary, as a list of (list KEY VALUE)
    (send SEND ARG)      a Send, whose argument often has the whole state
    (run MEMBER …)       consecutive members of the list, dictionary or run that contains it
"""

from __future__ import annotations

import base64
import copy
import hashlib
import re
import zlib
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from langgraph.types import Send

import holdfast_agents as hf

# An entry of a map costs the store about this many bytes, so a shorter text is not worth one.
_LONGEST_INLINE: int = 256
# Each level of nesting can cost a round trip when the value is read.
_DEEPEST_SPLIT: int = 4
COMPRESSED: str = "zlib+"
_SHORTEST_RUN: int = 4
_LONGEST_RUN: int = 32
_TOKEN: re.Pattern[str] = re.compile(r"\(\w+|\)|[^ ()]+")


class PartWriter:
    """Splits the values of one write to a thread's map."""

    def __init__(self, encode: Callable[[Any], str]) -> None:
        self._encode: Callable[[Any], str] = encode
        self._parts: dict[str, str] = {}
        self._roots: list[str] = []

    def add(self, value: Any) -> str:
        """Returns the text that stands for the value."""
        text = self._split(value, _DEEPEST_SPLIT)
        self._roots.append(text if _is_nested(text) else self._member(text))
        return self._roots[-1]

    def extend(self, other: PartWriter) -> None:
        self._parts |= other._parts
        self._roots += other._roots

    def missing(self, entries: hf.Map) -> dict[str, str]:
        """Returns the entries that must be written together with the texts."""
        # A stored part was written together with its members, so it is enough to ask for the nested ones.
        nested = [digest for digest, text in self._parts.items() if _is_nested(text)]
        found = entries.read(map(_key, nested)) if nested else []
        absent = [digest for digest, text in zip(nested, found, strict=True) if text is None]
        members = _digests([*self._roots, *(self._parts[digest] for digest in absent)])
        leaves = {_key(digest): compressed(self._parts[digest]) for digest in members.difference(nested)}
        return leaves | {_key(digest): self._parts[digest] for digest in absent}

    def _split(self, value: Any, depth: int) -> str:
        whole = self._encode(value)
        # Only of the default format do we know that it packs a container as the sum of its members.
        if len(whole) <= _LONGEST_INLINE or depth == 0 or not whole.startswith("msgpack:"):
            return whole

        def member(item: Any) -> str:
            return self._member(self._split(item, depth - 1))

        if type(value) is list:
            return _nested("list", self._runs([member(item) for item in value]))
        if type(value) is dict and all(type(key) is str for key in value):
            pairs = [self._member(_nested("list", map(member, pair))) for pair in value.items()]
            return _nested("dict", self._runs(pairs))
        if type(value) is Send:
            empty = copy.copy(value)
            empty.arg = None
            return _nested("send", [self._encode(empty), member(value.arg)])
        return whole

    def _runs(self, members: list[str]) -> list[str]:
        """Replaces members by runs. Their content decides where a run ends, so a removal moves no later end."""
        runs: list[str] = []
        rest: list[str] = []
        for member in members:
            rest.append(member)
            if len(rest) == _LONGEST_RUN or (len(rest) >= _SHORTEST_RUN and zlib.crc32(member.encode()) % 8 == 0):
                runs.append(self._part(_nested("run", rest)))
                rest = []
        return self._runs(runs) + rest if runs else rest

    def _member(self, text: str) -> str:
        return text if len(text) <= _LONGEST_INLINE else self._part(text)

    def _part(self, text: str) -> str:
        digest = base64.urlsafe_b64encode(hashlib.sha256(text.encode()).digest()[:15]).decode()
        self._parts[digest] = text
        return digest


class PartReader:
    """Fetches the parts of some texts, with one round trip for each level, and puts their values together."""

    def __init__(self, entries: hf.Map, texts: Iterable[str], decode: Callable[[str], Any]) -> None:
        self._decode: Callable[[str], Any] = decode
        self._parts: dict[str, str] = {}
        while wanted := list(_digests(texts).difference(self._parts)):
            for digest, text in zip(wanted, entries.read(map(_key, wanted)), strict=True):
                if text is None:
                    raise hf.Error(
                        f"the map {entries.name} lacks {_key(digest)}, because the thread was deleted while it was in "
                        "use: delete the thread again, or use another one"
                    )
                self._parts[digest] = text
            texts = [self._parts[digest] for digest in wanted]

    def value(self, text: str) -> Any:
        (value,) = self._values(_tokens(text))
        return value

    def _values(self, tokens: Iterator[str]) -> Iterator[Any]:
        for token in tokens:
            if token == ")":
                return
            if token == "(run":
                yield from self._values(tokens)
            elif token == "(list":
                yield list(self._values(tokens))
            elif token == "(dict":
                yield dict(self._values(tokens))
            elif token == "(send":
                send, send.arg = self._values(tokens)
                yield send
            elif _is_digest(token):
                yield from self._values(_tokens(self._parts[token]))
            else:
                yield self._decode(token)


def compressed(text: str) -> str:
    """The shorter of two forms of what the serializer has made. The store keeps everything in its memory."""
    kind, _, data = text.rpartition(":")
    packed = base64.b64encode(zlib.compress(base64.b64decode(data), level=1)).decode()
    return min(text, f"{COMPRESSED}{kind}:{packed}", key=len)


def _key(digest: str) -> str:
    return f"part/{digest}"


def _nested(kind: str, members: Iterable[str]) -> str:
    return f"({kind} {' '.join(members)})"


def _is_nested(text: str) -> bool:
    return text.startswith("(")


def _is_digest(token: str) -> bool:
    return ":" not in token and token[0] not in "()"


def _tokens(text: str) -> Iterator[str]:
    return iter(_TOKEN.findall(text) if _is_nested(text) else [text])


def _digests(texts: Iterable[str]) -> set[str]:
    return {token for text in texts for token in _tokens(text) if _is_digest(token)}
