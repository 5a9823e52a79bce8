"""A count out of a total, which is the result of most measures."""

from collections.abc import Iterable
from statistics import fmean
from typing import NamedTuple


class Share(NamedTuple):
    """`part` out of `whole`. A `whole` of 0 means that the page offers nothing to measure."""

    part: int = 0
    whole: int = 0

    @property
    def rest(self) -> int:
        """What is not in `part`."""
        return self.whole - self.part

    @property
    def ratio(self) -> float | None:
        """The share from 0 to 1, or None if nothing was measured."""
        return self.part / self.whole if self.whole else None


def mean(shares: Iterable[Share]) -> float | None:
    """The mean of the measured shares. Every page has the same weight, so that one newspaper does not decide a row."""
    ratios = [share.ratio for share in shares if share.ratio is not None]
    return fmean(ratios) if ratios else None
