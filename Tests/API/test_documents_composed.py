"""The text of generated PDFs is what their pages show. OCR_COMPOSED_PAGES=1000 is the long run."""

from __future__ import annotations

import os
import re
import sys
from collections import Counter
from pathlib import Path

from composed_pages import PAGES_PER_DOCUMENT, Document
from documents import DocumentTest, tool

# The first eight pages use every way to show or hide a word.
PAGE_COUNT = int(os.environ.get("OCR_COMPOSED_PAGES", "24" if os.environ.get("OCR_LONG") else "4"))
FIRST_SEED = int(os.environ.get("OCR_COMPOSED_SEED", "1"))
# Documents per command, which has a time limit.
GROUP_SIZE = 25


def words_by_page(text: str) -> list[Counter[str]]:
    return [Counter(re.findall(r"[A-Za-z]+|\d[\d,]*\d", page)) for page in text.split("\f")]


def rendering(document: Path) -> bytes:
    return tool("pdftoppm", "-r", "72", document)


class ComposedPageTests(DocumentTest):
    def test_text_is_what_pages_show_and_outputs_render_as_inputs(self) -> None:
        seeds = range(FIRST_SEED, FIRST_SEED + PAGE_COUNT // PAGES_PER_DOCUMENT)
        totals: Counter[str] = Counter()
        faults: list[str] = []
        for start in range(0, len(seeds), GROUP_SIZE):
            documents = {seed: Document(seed) for seed in seeds[start : start + GROUP_SIZE]}
            for seed, document in documents.items():
                self.write(f"in{start}/{seed}.pdf", document.bytes)
            run = ["run", f"in{start}", "--strip-extension", "--to"]
            self.ocr(*run, f"default{start}", "--format", "text,pdf")
            self.ocr(*run, f"ignored{start}", "--existing-text", "ignore")
            for seed, document in documents.items():
                faults += self.faults(start, seed, document, totals)
        print(f"composed pages: {dict(totals)}", file=sys.stderr)
        self.assertEqual(faults, [])
        self.assertGreaterEqual(totals["found"], totals["found when ignored"])
        self.assertGreaterEqual(totals["typeset found"], 0.99 * totals["typeset"])
        self.assertLessEqual(totals["surplus"], totals["surplus when ignored"])

    def faults(self, group: int, seed: int, document: Document, totals: Counter[str]) -> list[str]:
        """Counts the words of a document's pages, and returns what must never happen."""
        output = self.folder / f"default{group}/{seed}.pdf"
        faults = []
        if rendering(output) != rendering(self.folder / f"in{group}/{seed}.pdf"):
            faults.append(f"seed {seed}: the output renders differently")
        texts = [output.with_suffix(".txt"), self.folder / f"ignored{group}/{seed}.txt"]
        found, ignored = (words_by_page(path.read_text()) for path in texts)
        for number, page in enumerate(document.pages):
            visible = Counter(page.visible)
            totals.update(
                {
                    "pages": 1,
                    "visible": visible.total(),
                    "found": (visible & found[number]).total(),
                    "found when ignored": (visible & ignored[number]).total(),
                    "surplus": (found[number] - visible).total(),
                    "surplus when ignored": (ignored[number] - visible).total(),
                    "typeset": len(page.typeset),
                    "typeset found": (Counter(page.typeset) & found[number]).total(),
                    "invisible": len(page.invisible),
                }
            )
            for word in set(page.invisible) & set(found[number]):
                ways = [way for way in page.ways if word in way.split()]
                faults.append(f"seed {seed}, page {number + 1}: {word} is not shown ({ways})")
        return faults
