"""Tests of the comparison of text quality: `python3 -m unittest discover -s Benchmarks/tests`."""

import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parent.parent)]

import images  # noqa: E402
import text_quality  # noqa: E402
from harness import Report  # noqa: E402
from text_quality import PLAIN, Score  # noqa: E402


class Tables(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="ocrt."))
        self.addCleanup(shutil.rmtree, self.folder, True)

    def test_the_known_text_of_a_page_is_found(self) -> None:
        page, beside, named = (self.folder / name for name in ("page.png", "page.gt.txt", "other"))
        self.assertIsNone(images.truth_of(page, named))
        beside.touch()
        self.assertEqual(images.truth_of(page, named), beside)
        named.touch()
        self.assertEqual(images.truth_of(page, named), named)

    def test_texts_come_by_source(self) -> None:
        path = self.folder / "export.jsonl"
        path.write_text("".join(json.dumps(line) + "\n" for line in (
            {"source": "/a", "text": "A", "read_scale": 0.5}, {"source": "/b", "text": None})))
        self.assertEqual(text_quality.texts(path), {"/a": "A", "/b": ""})
        self.assertEqual(text_quality.shrunk_sources(path), {"/a"})

    def test_a_variant_is_compared_with_plain_text(self) -> None:
        pages = [images.Image(Path(f"/{name}.png"), "eng", 1, 1) for name in "abc"]
        found = {PLAIN: Score(10, 0, 0, {"surnames": 40}), "better": Score(26.5 / 3, 0, 0, {"surnames": 80})}
        report = Report()
        text_quality.add_comparison("set", "better", pages, found, {PLAIN: 3, "better": 6}, report)
        rows = {row.what: row for row in report.rows}
        self.assertAlmostEqual(rows["set: wrong characters, better against plain"].ratio or 0, 26.5 / 30)
        self.assertEqual(rows["set: surnames found, better against plain"].ratio, 2)
        self.assertEqual(rows["set: CPU a page, better against plain"].ratio, 2)


if __name__ == "__main__":
    unittest.main()
