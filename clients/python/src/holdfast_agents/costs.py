"""Prices of a model's tokens, and budgets for runs."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Price:
    """The price of a million tokens, in any currency.

    Args:
        input: For tokens that the model reads.
        output: For tokens that it writes.
        cache_read: For input that comes from the provider's cache; the same as `input` by default.
        cache_write: For input that the provider writes to its cache; the same as `input` by default.
    """

    input: float
    output: float
    cache_read: float | None = None
    cache_write: float | None = None


@dataclass(frozen=True, kw_only=True)
class Budget:
    """A run that has used this up stops before its next step. Resuming it grants the same amount again.

    Args:
        tokens: The most tokens that its models read and write.
        cost: The most that they cost. Each model then needs a price in the client's `prices`.
    """

    tokens: int | None = None
    cost: float | None = None
