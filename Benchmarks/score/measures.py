"""Scores one reading of one page against its transcription or its witnesses."""

import re
from collections import Counter
from dataclasses import dataclass, field

from score.cache import Reading
from score.cells import Row, cells_found, words_in_cells
from score.distance import edit_distance
from score.order import order_kept
from score.share import Share
from score.words import characters, spellings, split_words, words

# A page deserves review if more than this share of its words is wrong.
REVIEW_SHARE = 0.1
# So does a PDF page that has less than this share of the words that Tesseract sees, as when a font's codes are wrong.
LEAST_VISIBLE_SHARE = 0.5
# Control and replacement characters are noise even if pdftotext prints them too.
UNPRINTABLE = re.compile(r"\S*[\x00-\x08\x0e-\x1b\x7f-\x84\x86-\x9f\ufffd]\S*")


@dataclass(frozen=True)
class Reference:
    """What is known about a page without the product."""

    # The words that a reading must have, and the words that it may have.
    required: Counter[str]
    allowed: frozenset[str]
    # Texts whose common order is taken to be right.
    order_witnesses: list[str]
    # The words that Tesseract sees on a PDF page, including those in pictures and in fonts with wrong codes.
    visible: Counter[str] = field(default_factory=Counter)
    # The whole text in reading order, if it is known.
    transcription: str = ""
    # The text of a tagged PDF in the order of its structure.
    tagged_text: str = ""
    table_rows: list[Row] = field(default_factory=list)
    # The rows of a table whose cell borders were not transcribed.
    table_lines: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class PageScore:
    """The measures of one reading."""

    reading: Reading
    found: Share
    lost: Counter[str]
    numbers: Share
    visible: Share
    noise: list[str]
    character_errors: Share
    order: Share
    tag_order: Share
    cells: Share

    @property
    def word_errors(self) -> Share:
        """The words that are wrong or out of order. A misread word is both lost and noise, and counts once."""
        wrong = max(self.found.rest, len(self.noise)) + max(self.order.rest, self.tag_order.rest)
        whole = max(self.found.whole, min(wrong, 1))
        return Share(min(wrong, whole), whole)

    @property
    def deserves_review(self) -> bool:
        """Whether it has too many word errors."""
        return (self.word_errors.part > REVIEW_SHARE * self.word_errors.whole
                or self.visible.part < LEAST_VISIBLE_SHARE * self.visible.whole)


def noise(text: str, allowed: frozenset[str]) -> list[str]:
    """The tokens of a text that are unprintable or not allowed, with line-end hyphens either joined or kept."""
    printable = UNPRINTABLE.sub(" ", text)
    parts = {part for part in split_words(printable) if part in allowed}
    unknown = [word for word in words(printable) if word not in allowed
               and not any(word[:cut] in parts and word[cut:] in parts and is_hyphenated(word, cut, printable)
                           for cut in range(1, len(word)))]
    return UNPRINTABLE.findall(text) + unknown


def is_hyphenated(word: str, cut: int, text: str) -> bool:
    """Whether the text divides `word` at `cut` with a hyphen."""
    return re.search(rf"{re.escape(word[:cut])}-\s+{re.escape(word[cut:])}", text, re.IGNORECASE) is not None


def character_errors(text: str, transcription: str) -> Share:
    """The edit distance out of the transcription's length, which is also its limit."""
    expected = characters(transcription)
    return Share(min(len(expected), edit_distance(expected, characters(text))), len(expected))


def numbers_found(text: str, transcription: str) -> Share:
    """The runs of digits of a transcription that a text has too."""
    expected, read = (Counter(re.findall(r"\d+", one)) for one in (transcription, text))
    return Share((expected & read).total(), expected.total())


def score_page(reading: Reading, reference: Reference) -> PageScore:
    """All measures of a reading."""
    read = spellings(reading.text)
    lost = reference.required - read
    required = reference.required.total()
    return PageScore(
        reading=reading,
        found=Share(required - lost.total(), required),
        lost=lost,
        numbers=numbers_found(reading.text, reference.transcription),
        visible=Share((reference.visible & read).total(), reference.visible.total()),
        noise=noise(reading.text, reference.allowed),
        character_errors=character_errors(reading.text, reference.transcription),
        order=order_kept(reading.text, reference.order_witnesses),
        tag_order=order_kept(reading.text, [reference.tagged_text]),
        cells=(words_in_cells(reading.table_rows, reference.table_lines) if reference.table_lines
               else cells_found(reading.table_rows, reference.table_rows)))
