"""Compares a searchable PDF with the text that was exported for its source."""

from __future__ import annotations

import re
import subprocess
import tempfile
import unicodedata
from collections import Counter

#: The share of a page's words that poppler must find. It splits and joins some, and omits those that overlap.
LEAST_SHARE = 0.7


def words_of(text: str) -> Counter[str]:
    """The words of a text, each with its letters sorted, because poppler reorders right-to-left scripts."""
    return Counter("".join(sorted(word)) for word in re.findall(r"\w+", unicodedata.normalize("NFKC", text)))


def layer_problem(layer: list[str], texts: list[str]) -> str | None:
    """What is wrong with the text layer of each page, given the exported text of each page."""
    if len(layer) != len(texts):
        return f"has {len(layer)} pages instead of {len(texts)}"
    for number, (found, text) in enumerate(zip(layer, texts, strict=True), 1):
        wanted = words_of(text)
        shared = (wanted & words_of(found)).total()
        if shared < LEAST_SHARE * wanted.total():
            return f"has {shared} of the {wanted.total()} exported words on page {number}"
    return None


def pdf_problem(document: bytes, texts: list[str]) -> str | None:
    """What is wrong with a PDF, given the exported text of each page."""
    with tempfile.NamedTemporaryFile(suffix=".pdf") as file:
        file.write(document)
        file.flush()
        answer = subprocess.run(["qpdf", "--check", file.name], capture_output=True, check=False)
        if answer.returncode:
            return f"is invalid according to qpdf: {(answer.stderr or answer.stdout).decode(errors='replace')[-300:]}"
        # Poppler guesses the gaps between words differently in its two modes, so either may find them.
        for mode in (["-raw"], []):
            text = subprocess.run(["pdftotext", *mode, file.name, "-"], capture_output=True, check=False).stdout
            if not (problem := layer_problem(text.decode(errors="replace").split("\f")[:-1], texts)):
                break
    return problem
