"""Turns a page's transcription or witnesses into the reference that its readings are scored against."""

import json
import re
from collections import Counter

from pdf_tags import Tags
from score.measures import Reference
from score.pages import Page
from score.witnesses import witness
from score.words import spellings, words

# Tags that hold this share of a page's words serve as its transcription. They omit running heads and pictures.
COMPLETE_TAGS_SHARE = 0.9
# Tesseract often reads shorter words into drawings.
LEAST_VISIBLE_LETTERS = 4
DROP_CAPITAL = re.compile(r"^([A-Z])\n([a-z]+)", re.MULTILINE)


def from_transcription(text: str, is_table: bool) -> Reference:
    """The reference of a scan. A table's transcription has a line per row, and tabs if it marks the cells."""
    lines = text.splitlines() if is_table else []
    has_borders = "\t" in text
    return Reference(required=Counter(words(text)), allowed=frozenset(spellings(text)), order_witnesses=[text],
                     transcription=text, table_rows=[line.split("\t") for line in lines] if has_borders else [],
                     table_lines=[] if has_borders else lines)


def from_witnesses(pdftotext: str, drawn: str, tesseract: str, tags: Tags) -> Reference:
    """The reference of a PDF page.

    Both pdftotext and Tesseract often read a table by columns. The drawing order rarely does, so it has a veto.
    """
    # Both witnesses separate a drop capital from its word, which a right reading does not.
    drop_capitals = DROP_CAPITAL.findall(drawn)
    required = (Counter(words(pdftotext)) & Counter(words(tesseract))) - Counter(rest for _, rest in drop_capitals)
    are_tags_complete = (required & spellings(tags.text)).total() >= COMPLETE_TAGS_SHARE * required.total()
    return Reference(
        required=required,
        allowed=frozenset(spellings(pdftotext) | spellings(tesseract))
        | {capital.lower() + rest for capital, rest in drop_capitals},
        order_witnesses=[pdftotext, drawn, tesseract],
        visible=Counter(word for word in words(tesseract) if word.isalpha() and len(word) >= LEAST_VISIBLE_LETTERS),
        transcription=tags.text if are_tags_complete else "",
        tagged_text=tags.text,
        table_rows=tags.table_rows)


def load_tags(page: Page) -> Tags:
    """The tags that a PDF page had in its source file, if any."""
    return Tags(**json.loads(page.tags.read_bytes())) if page.tags.is_file() else Tags()


def load_reference(page: Page) -> Reference:
    """The reference of a page, from its files."""
    if not page.is_pdf:
        return from_transcription(page.transcription.read_text(encoding="utf-8"), page.kind == "registers")
    return from_witnesses(witness(page, "pdftotext"), witness(page, "drawn"), witness(page, "tesseract"),
                          load_tags(page))
