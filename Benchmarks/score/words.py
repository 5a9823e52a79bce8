"""Normalises texts, so that the measures ignore what transcribers and tools write in different ways."""

import re
import unicodedata
from collections import Counter

HYPHEN = "[-\u00ac\u00ad\u2010\u2e17]"
LINE_END_HYPHEN = re.compile(rf"(?<=\w){HYPHEN}+[ \t]*\n\s*(?=[^\W\d])")
INNER_HYPHEN = re.compile(rf"(?<=\w){HYPHEN}+\s*(?=\w)")
DOT_LEADER = re.compile(r"(?:\. ?){3,}")
WORD = re.compile(r"[^\W_]{2,}")
PLAIN_PUNCTUATION = str.maketrans("\u2018\u2019\u201a\u201c\u201d\u201e\u2010\u2013\u2014\u2212", "'''\"\"\"----")


def split_words(text: str) -> list[str]:
    """The runs of at least two letters or digits, in NFKC and without case."""
    return WORD.findall(unicodedata.normalize("NFKC", text).casefold())


def words(text: str) -> list[str]:
    """The words of a text, after joining those that are hyphenated at the end of a line."""
    return split_words(LINE_END_HYPHEN.sub("", text))


def spellings(text: str) -> Counter[str]:
    """The words of a text under every treatment of its hyphens: kept, joined at line ends, or joined everywhere."""
    return Counter(split_words(text)) | Counter(words(text)) | Counter(split_words(INNER_HYPHEN.sub("", text)))


def characters(text: str) -> str:
    """A text as one line, without line-end hyphens, dot leaders and typographic variants of quotes and dashes."""
    joined = unicodedata.normalize("NFKC", LINE_END_HYPHEN.sub("", text))
    return " ".join(DOT_LEADER.sub(" ", joined).translate(PLAIN_PUNCTUATION).split())


def all_words(text: str) -> list[str]:
    """Like `split_words`, but with single letters and digits, which can be all that a table cell holds."""
    return re.findall(r"[^\W_]+", unicodedata.normalize("NFKC", text).casefold())
