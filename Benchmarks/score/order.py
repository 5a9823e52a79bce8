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

    Only words that all texts have equally often take part, so a lost or misread word is not also an error of order.
    """
    if not witnesses:
        return Share()
    sequences = [words(one) for one in (text, *witnesses)]
    counts, *others = map(Counter, sequences)
    common = {word for word, count in counts.items() if all(other[word] == count for other in others)}
    read, *expected = (trigrams([word for word in sequence if word in common]) for sequence in sequences)
    agreed = reduce(and_, expected)
    return Share((agreed & read).total(), agreed.total())
