"""Scores reading order by the runs of three words that a text keeps together."""

from collections import Counter
from collections.abc import Sequence
from functools import reduce
from operator import and_

from score.share import Share
from score.words import words


def trigrams(sequence: Sequence[str]) -> Counter[tuple[str, str, str]]:
    """Every run of three neighbours."""
    return Counter(zip(sequence, sequence[1:], sequence[2:], strict=False))


def order_kept(text: str, witnesses: Sequence[str]) -> Share:
    """Of the trigrams that all witnesses have, those that `text` has too.

    Words that any of the texts lacks are removed first, so a lost or misread word is not also an error of order.
    """
    if not witnesses:
        return Share()
    sequences = [words(one) for one in (text, *witnesses)]
    common = set.intersection(*map(set, sequences))
    read, *expected = (trigrams([word for word in sequence if word in common]) for sequence in sequences)
    agreed = reduce(and_, expected)
    return Share((agreed & read).total(), agreed.total())
