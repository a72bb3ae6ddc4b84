"""The goals of a comparison, and whether they are held."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from harness import METRICS, Result, table, verdict

# Stands for the fastest peer.
FASTEST = "the fastest peer"


@dataclass(frozen=True)
class Bar:
    """A lower or upper limit for the median over the pairs of other / base."""

    metric: str
    other: str
    at_least: float = 0.0
    at_most: float = float("inf")
    base: str = "sluice"

    def measured(self, result: Result, peers: list[str]) -> float | None:
        other = result.fastest(peers, self.base) if self.other == FASTEST else self.other
        return result.ratio(other, self.base, self.metric) if other and other in result.runs else None

    def __str__(self) -> str:
        limit = f"at least {self.at_least:g}" if self.at_least else f"at most {self.at_most:g}"
        return f"{METRICS[self.metric]}, {self.other} / {self.base}: {limit}"


@dataclass(frozen=True)
class Limit:
    """An upper limit for the median over the runs of one program."""

    metric: str
    base: str
    at_most: float
    at_least = 0.0

    def measured(self, result: Result, _peers: list[str]) -> float | None:
        return result.median(self.base, self.metric)

    def __str__(self) -> str:
        return f"{METRICS[self.metric]} of {self.base}: at most {self.at_most:g}"


def judge(bars: Iterable[Bar | Limit], result: Result, pairs: Collection[tuple[str, str]]) -> str:
    """A table of the bars. The fastest peer is sought among the pairs (base, peer)."""
    def cells(bar: Bar | Limit) -> list[object]:
        peers = [peer for base, peer in pairs if base == bar.base]
        value = bar.measured(result, peers) if bar.base in result.runs else None
        return [bar, "not measured", ""] if value is None else [bar, value, verdict(bar.at_least <= value <= bar.at_most)]

    return table(["bar", "measured", ""], map(cells, bars))
