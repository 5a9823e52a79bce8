"""The results that a run leaves behind, and the chart that is drawn from them."""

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
import draw_chart
import pdf_documents
from harness import Report, Row, Settings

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


class Chart(WithResults):
    def publish(self, costs: pdf_documents.Costs) -> None:
        with mock.patch.multiple(pdf_documents, version_of=lambda _: "1<2", product_binary=mock.Mock()):
            values = pdf_documents.chart_values(Settings.from_environment(), costs, 20)
        Report(values=values).publish([("CPU", "A & B")], "pdf")

    def draw(self) -> ElementTree.Element:
        with mock.patch("sys.argv", ["draw_chart", "--output", str(self.folder / "chart.svg")]):
            draw_chart.main()
        return ElementTree.parse(self.folder / "chart.svg").getroot()

    def test_bars_have_one_scale_from_zero_and_the_labels_of_their_measurements(self) -> None:
        self.publish(pdf_documents.Costs(our_text=5, tesseract=40, our_pdf=10, ocrmypdf=80))
        drawing = self.draw()
        bars = drawing.findall(f"{SVG}rect")
        self.assertEqual([round(80 * float(bar.attrib["width"]) / draw_chart.LONGEST_BAR) for bar in bars],
                         [5, 40, 10, 80])
        self.assertEqual(len({bar.attrib["x"] for bar in bars}), 1)
        labels = [element.text for element in drawing.findall(f"{SVG}text")]
        self.assertEqual(labels[1:-1], [
            "Scans to text", "ocr-node 1<2", "0.25 s", "tesseract 1<2", "2.00 s",
            "Scanned PDF to searchable PDF", "ocr-node 1<2", "0.50 s", "OCRmyPDF 1<2", "4.00 s"])
        self.assertRegex(labels[-1] or "", "20 scans.*A & B")

    def assert_refused(self, reason: str) -> None:
        with self.assertRaisesRegex(SystemExit, f"{reason}.*run.sh --only pdf"):
            self.draw()
        self.assertFalse((self.folder / "chart.svg").exists())

    def test_nothing_is_drawn_without_a_whole_measurement(self) -> None:
        self.assert_refused("No such file")
        Report().publish([], "pdf")
        self.assert_refused("not measured")
        self.publish(pdf_documents.Costs(1, 1, 1, 0))
        self.assert_refused("not above 0")
        with mock.patch.dict("os.environ", BENCH_QUICK="1"):
            self.publish(pdf_documents.Costs(1, 1, 1, 1))
        self.assert_refused("smoke test")


if __name__ == "__main__":
    unittest.main()
