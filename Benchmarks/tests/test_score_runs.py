"""Tests of the scoreboard's pages, cache and comparison: `python3 -m unittest discover -s Benchmarks/tests`."""

import contextlib
import io
import sys
import tempfile
import unittest
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from unittest import mock

sys.path[:0] = [str(Path(__file__).resolve().parent.parent)]

from fetch_pages import Source, listed_sources  # noqa: E402
from harness import Unavailable  # noqa: E402
from score import runner  # noqa: E402
from score.cache import Cache, Reading, Side  # noqa: E402
from score.comparison import compared, losses  # noqa: E402
from score.fit import Sample, fit  # noqa: E402
from score.measures import PageScore, score_page  # noqa: E402
from score.pages import PDF_KINDS, SCAN_KINDS, SPLITS, Page, find_pages  # noqa: E402
from score.references import from_transcription  # noqa: E402
from score.table import summary  # noqa: E402


class InFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ocrt.")))

    def file(self, name: str, content: str) -> Path:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content)
        return path


class Pages(InFolder):
    SCAN = Source("set", "images/a.png", "", "", "", "", kind="archive", split="tuning")
    TRUTH = Source("set", "truth/a.png.txt", "", "", "", "")

    def find(self, *sources: Source) -> tuple[list[Page], int]:
        return find_pages(sources, [self.folder / "empty", self.folder], SCAN_KINDS, SPLITS)

    def test_a_missing_file_is_an_error_unless_it_has_no_source(self) -> None:
        self.assertRaisesRegex(Unavailable, "fetch_pages.py set", self.find, self.SCAN)
        self.file("set/images/a.png", "")
        self.assertEqual(self.find(self.SCAN), ([], 1))
        self.assertRaisesRegex(Unavailable, "a.png.txt is missing", self.find, self.SCAN, self.TRUTH)
        self.file("set/truth/a.png.txt", "")
        self.assertEqual(len(self.find(self.SCAN, self.TRUTH)[0]), 1)

    def test_every_kind_has_both_splits_and_no_collection_or_file_has(self) -> None:
        scored = [source for source in listed_sources() if source.kind]
        self.assertEqual({(source.kind, source.split) for source in scored},
                         {(kind, split) for kind in SCAN_KINDS + PDF_KINDS for split in SPLITS})
        tuning, held_out = ({key for source in scored if source.split == split
                             for key in (source.collection, source.sha256)} for split in SPLITS)
        self.assertEqual(tuning & held_out, set())


class Caching(InFolder):
    def setUp(self) -> None:
        super().setUp()
        self.side = Side(self.file("node", "one"))
        self.page = Page(self.file("a.png", "text"), "archive", "tuning")
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def recognised(self, side: Side, *pages: Page, setting: tuple[str, ...] = ()) -> list[Page]:
        """The pages that did not come from the cache."""
        def reading(page: Page) -> Reading:
            return Reading(page.path.read_text(), [["cell"]], has_failed=not page.path.read_text())

        def read_pages(_side: Side, _setting: object, missing: Sequence[Page], _workers: int) -> dict[Page, Reading]:
            read.extend(missing)
            return {page: reading(page) for page in missing}

        read: list[Page] = []
        with mock.patch.object(runner, "read_pages", read_pages):
            readings = runner.cached_readings(side, setting, pages, Cache(self.folder / "cache"), 1)
        self.assertEqual(readings, {page: reading(page) for page in pages})
        return read

    def test_only_new_pages_are_read_even_if_the_binary_moves(self) -> None:
        other = replace(self.page, path=self.file("b.png", "other"))
        self.assertEqual(self.recognised(self.side, self.page), [self.page])
        self.assertEqual(self.recognised(Side(self.file("moved", "one")), self.page, other), [other])

    def test_everything_that_can_change_a_reading_is_in_the_key(self) -> None:
        self.recognised(self.side, self.page)
        self.assertTrue(self.recognised(self.side, self.page, setting=("--quality", "better")))
        self.assertTrue(self.recognised(replace(self.side, flags=("--deskew",)), self.page))
        self.assertTrue(self.recognised(replace(self.side, environment={"A": "1"}), self.page))
        self.assertTrue(self.recognised(self.side, replace(self.page, language="deu")))
        self.assertTrue(self.recognised(self.side, replace(self.page, path=self.file("a.png", "changed"))))
        self.assertTrue(self.recognised(Side(self.file("node", "two")), self.page))

    def test_a_failed_page_is_read_again(self) -> None:
        failing = replace(self.page, path=self.file("b.png", ""))
        self.recognised(self.side, failing)
        self.assertEqual(self.recognised(self.side, failing), [failing])


class Comparing(unittest.TestCase):
    TEXT = " ".join(f"word{number}" for number in range(300))
    LOSES_ONE = TEXT.removesuffix("word299")
    OPEN, SECRET = Page(Path("open.pdf"), "pdf", "tuning"), Page(Path("secret.pdf"), "pdf", "held-out")

    def score(self, text: str, is_listed: bool = False) -> PageScore:
        return score_page(Reading(text, is_listed=is_listed, cpu_seconds=2), from_transcription(self.TEXT, False))

    def test_held_out_pages_are_counted_but_never_named(self) -> None:
        old, new = (dict.fromkeys((self.OPEN, self.SECRET), self.score(text)) for text in (self.TEXT, self.LOSES_ONE))
        self.assertEqual(compared("pdf", old, new), [
            "pdf, worse: 1 tuning, 1 held-out", "  open.pdf: loses word299", "pdf, better: 0 tuning, 0 held-out"])

    def test_a_scan_may_change_within_the_tolerance(self) -> None:
        scan = replace(self.OPEN, kind="archive")
        for text, worse in (self.LOSES_ONE, 0), (self.TEXT[:-40], 1):
            lines = compared("scan", {scan: self.score(self.TEXT)}, {scan: self.score(text)})
            self.assertEqual(lines[0], f"scan, worse: {worse} tuning, 0 held-out")

    def test_a_needless_listing_is_worse(self) -> None:
        lines = compared("pdf", {self.OPEN: self.score(self.TEXT)}, {self.OPEN: self.score(self.TEXT, is_listed=True)})
        self.assertIn("  open.pdf: listed without need", lines)

    def test_a_loss_counts_only_if_the_earlier_binary_read_the_word(self) -> None:
        new = {self.OPEN: self.score(self.LOSES_ONE)}
        self.assertEqual(losses("lost", new, new), ["lost: 0 tuning, 0 held-out"])
        earlier = {self.OPEN: self.score(self.TEXT.removeprefix("word0 word1"))}
        self.assertEqual(losses("lost", earlier, new), ["lost: 1 tuning, 0 held-out", "  open.pdf: word299"])

    def test_a_row_has_the_review_and_the_cpu_time(self) -> None:
        row = summary([self.score("", True), self.score(self.TEXT, True), self.score(""), self.score("")], 0.5)
        self.assertEqual([row[name] for name in ("lose %", "listed %", "precision", "recall", "CPU s", "× pdftotext")],
                         ["75.0", "50.0", "1/2", "1/3", "8.0", "16.0"])

    def test_a_row_has_estimated_and_true_word_errors(self) -> None:
        reference = from_transcription(self.TEXT, False)
        row = summary([score_page(Reading(text, estimate=0.4), reference) for text in ("", self.TEXT)], None)
        self.assertEqual((row["errors %"], row["estimated %"]), ("50.0", "40.0"))

    def test_the_fit_recovers_weights_and_makes_none_negative(self) -> None:
        data = [Sample(self.OPEN, (), [x / 20, y / 20, 1 - x / 20], 0.5 * x / 20 + 0.2 * y / 20)
                for x in range(20) for y in range(20)]
        for found, expected in zip(fit(data), (0.5, 0.2, 0), strict=True):
            self.assertAlmostEqual(found, expected, places=2)


if __name__ == "__main__":
    unittest.main()
