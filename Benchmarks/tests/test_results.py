"""The results that a run leaves behind, and the README's chart."""

from __future__ import annotations

import contextlib
import io
import json
import sys
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock
from xml.etree import ElementTree

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import bench
from harness import Failed, Report, Row, Settings
from score import chart
from score.cache import Reading
from score.chart import Point
from score.pages import Page

SVG = "{http://www.w3.org/2000/svg}"


class WithResults(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.dict("os.environ", BENCH_RESULTS=str(self.folder), BENCH_ONLY="", BENCH_QUICK=""))
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))


class Parts(WithResults):
    def run_parts(self, error: BaseException) -> int:
        """Runs three parts, of which the second raises after its first row."""
        def part(name: str) -> Callable[[Settings, Report], None]:
            def add_rows(_: Settings, report: Report) -> None:
                report.rows.append(Row(f"row of {name}", "1", "2", 0.5))
                if name == "second":
                    raise error
            return add_rows

        parts = {name: part(name) for name in ("first", "second", "third")}
        with mock.patch.multiple(bench, PARTS=parts, exit_on_signals=mock.Mock()), mock.patch("sys.argv", ["bench"]):
            return bench.main()

    def kept(self) -> dict[str, list[float | None]]:
        return {path.stem: [row["ratio"] for row in json.loads(path.read_text())["rows"]]
                for path in self.folder.glob("*.json")}

    def test_an_interrupted_run_keeps_every_row_and_marks_the_unfinished_part(self) -> None:
        with self.assertRaises(SystemExit):
            self.run_parts(SystemExit(143))
        self.assertEqual(self.kept(), {"first": [0.5], "second": [0.5, None]})
        self.assertIn("the rest of second: interrupted", (self.folder / "second.md").read_text())
        self.assertIn("row of first", self.printed.getvalue())

    def test_a_part_that_crashes_fails_the_run_but_not_the_parts_after_it(self) -> None:
        self.assertEqual(self.run_parts(KeyError("pages")), 1)
        self.assertEqual(self.kept(), {"first": [0.5], "second": [0.5, None], "third": [0.5]})


class Chart(unittest.TestCase):
    def test_errors_start_at_zero_and_equal_ratios_of_cpu_time_are_equal_distances(self) -> None:
        points = [Point("tesseract", 4.0, 0.2), Point("plain", 0.25, 0.1), Point("a<b", 1.0, 0.0)]
        drawing = ElementTree.fromstring(chart.chart(points, 38))
        xs, ys = ([int(dot.attrib[name]) for dot in drawing.findall(f"{SVG}circle")] for name in ("cx", "cy"))
        self.assertEqual(xs[1] - xs[0], xs[2] - xs[1])
        self.assertEqual((ys[1], 2 * (ys[1] - ys[0])), (chart.BOTTOM, ys[1] - ys[2]))
        labels = {label.text: int(label.attrib["x"]) for label in drawing.findall(f"{SVG}text")}
        self.assertEqual([labels[name] for name in ("plain", "a<b", "tesseract")], xs)
        self.assertEqual([labels[tick] for tick in ("0.25", "1", "4")], xs)

    def test_a_failed_page_gives_no_point(self) -> None:
        with self.assertRaisesRegex(Failed, "could not read every page"):
            chart.point("plain", {Page(Path("a.png"), "books", "held-out"): Reading("", has_failed=True)})


if __name__ == "__main__":
    unittest.main()
