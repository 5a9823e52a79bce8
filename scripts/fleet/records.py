"""The values of the model: a version of a source, the state of its parts, and what a user sees of it."""

from __future__ import annotations

import itertools
import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from enum import StrEnum

LANGUAGE, OTHER_LANGUAGE = "eng", "deu"
#: docs/guides/pdfs.md#multi-page-files
UNSPLIT_PAGES, PART_PAGES = 8, 4
#: The word on a page is a number. Numbers read the same in both languages.
FIRST_WORD = 40_001


class State(StrEnum):
    """The four states of a job, and two that no job shows."""

    PENDING = "pending"
    DONE = "done"
    FAILED = "failed"
    CANCELLED = "cancelled"
    #: Accepted once, and now nowhere. The fleet must restore the part or report the loss.
    LOST = "lost"
    #: Lost, and the user has accepted that.
    GONE = "gone"


@dataclass(frozen=True)
class Content:
    """One version of a source. Its pages are numbered from `first_word`, which therefore grows with each version."""

    first_word: int
    shape: str

    @property
    def words(self) -> list[int | None]:
        """The word on each page; None if the page is unreadable."""
        letters = {"garbage": "x", "miscounted": "ox"}.get(self.shape, self.shape)
        return [self.first_word + index if letter == "o" else None for index, letter in enumerate(letters)]

    @property
    def ranges(self) -> list[range]:
        """The indices of the pages of each part."""
        count = len(self.words)
        size = count if count <= UNSPLIT_PAGES else PART_PAGES
        return [range(first, min(first + size, count)) for first in range(0, count, size)]


@dataclass(frozen=True)
class Part:
    """One job. `ordered` is the number of the step that last gave it an order."""

    state: State
    language: str = LANGUAGE
    ordered: int = 0
    has_unread_page: bool = False
    #: The job as it was done before an order restarted it.
    earlier: Part | None = None
    is_not_relabelled: bool = False

    def become(self, state: State) -> Part:
        """The same job in another state."""
        return replace(self, state=state, has_unread_page=False, is_not_relabelled=False)

    def restarted(self, language: str, ordered: int) -> Part:
        """The job after `retry` or `relabel`."""
        return Part(State.PENDING, language, ordered, earlier=self if self.state is State.DONE else self.earlier)

    def fallbacks(self) -> list[Part]:
        """The job, or its earlier text if its rerun has ended without one. That text can be lost like any other."""
        if not self.earlier or self.state not in (State.FAILED, State.CANCELLED):
            return [self]
        kept = replace(self.earlier, ordered=self.ordered)
        if self.state is State.FAILED:
            kept = replace(kept, is_not_relabelled=self.language != kept.language)
        return [self, kept]


#: A page with text: its number from 1, its word and its language.
Page = tuple[int, int, str]


@dataclass(frozen=True)
class Record:
    """One state that a file may be in."""

    content: Content
    parts: tuple[Part, ...]

    @staticmethod
    def of(content: Content, part: Part) -> Record:
        """A file whose parts are all alike."""
        return Record(content, (part,) * len(content.ranges))

    def has(self, *states: State) -> bool:
        """Whether any part is in one of these states."""
        return any(part.state in states for part in self.parts)

    def spread(self, change: Callable[[Part], Iterable[Part]]) -> set[Record]:
        """All records that result if each part independently takes one of the values that `change` gives."""
        return {Record(self.content, parts) for parts in itertools.product(*map(change, self.parts))}

    @property
    def pages(self) -> tuple[Page, ...]:
        """The text that the user gets."""
        words = self.content.words
        return tuple(
            (index + 1, word, part.language)
            for part, indices in zip(self.parts, self.content.ranges, strict=True)
            for index in indices
            if part.state is State.DONE and (word := words[index])
        )

    @property
    def state(self) -> State:
        """The state of the file, which is that of its worst part."""
        order = (State.LOST, State.PENDING, State.FAILED, State.CANCELLED, State.DONE, State.GONE)
        return next(state for state in order if self.has(state))

    @property
    def is_whole(self) -> bool:
        """Whether every page has its text."""
        return len(self.pages) == len(self.content.words)


def mixtures(records: Iterable[Record]) -> set[Record]:
    """All combinations of the parts of those records that have the same content."""
    by_content: dict[Content, list[tuple[Part, ...]]] = {}
    for record in records:
        by_content.setdefault(record.content, []).append(record.parts)
    return {
        Record(content, parts)
        for content, rows in by_content.items()
        for parts in itertools.product(*map(set, zip(*rows, strict=True)))
    }


@dataclass(frozen=True)
class Sighting:
    """What an export shows of a file: its text, and the outcomes of its rows."""

    pages: tuple[Page, ...] = ()
    outcomes: frozenset[str] = frozenset()

    def fits(self, record: Record) -> bool:
        """Whether this shows that record. Rows that a shorter version has left behind may have any outcome."""
        if record.state is State.GONE:
            return not self.outcomes
        return self.pages == record.pages and record.state in self.outcomes


def describe(records: Iterable[Record]) -> str:
    """Alternative records, for a message."""
    return " or ".join(sorted({f"{record.state} {list(record.pages)}" for record in records})[:4])


def is_known_run(run: tuple[str, int], known: Iterable[tuple[str, int]]) -> bool:
    """Whether a row's node and duration are those of an earlier row.

    A fleet that inherits an owed PDF writes the row again, and knows the node that made it only by its id.
    """
    is_id = re.fullmatch("[0-9a-f]{8}", run[0]) is not None
    return any(run == other or (is_id and run[1] == other[1]) for other in known)
