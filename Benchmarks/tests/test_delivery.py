"""Tests of the arithmetic and the verdicts of the part `delivery`."""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))

import pdf_delivery
from fleet.store import Request
from harness import Failed
from pdf_delivery import DELIVERED, TEXT, Cost, Round


def one_round(cpu_seconds: float = 10, repeated_gets: int = 0, stolen: int = 0) -> list[Round]:
    """Ten pages that take 10 s as text only, and cost this much with PDFs."""
    pages = [1_000] * 10
    return [{TEXT: Cost(10, pages, 0, 0), DELIVERED: Cost(cpu_seconds, pages, repeated_gets, stolen)}]


class Delivery(unittest.TestCase):
    def test_added_cpu_is_compared_with_the_median_page_and_not_the_mean(self) -> None:
        for median_share, ratio, verdict in ((1, 0.15, "met"), (0.5, 0.3, "**missed**")):
            total, added = pdf_delivery.cpu_rows("", one_round(11.5), DELIVERED, median_share, 0.2)
            self.assertAlmostEqual(total.ratio or 0, 1.15)
            self.assertAlmostEqual(added.ratio or 0, ratio)
            self.assertEqual(added.verdict, verdict)

    def test_only_further_gets_of_a_source_are_repeated_downloads(self) -> None:
        requests = [("GET", "scans/a"), ("GET", "scans/b"), ("HEAD", "scans/b"), ("GET", "scans/a"),
                    ("GET", "results/b/batch.json"), ("GET", "results/b/batch.json")]
        self.assertEqual(pdf_delivery.repeated_gets([Request("", *request) for request in requests]), 1)

    def test_one_repeated_download_misses_the_target(self) -> None:
        self.assertEqual(pdf_delivery.download_row("", one_round()).verdict, "met")
        self.assertEqual(pdf_delivery.download_row("", one_round(repeated_gets=1)).verdict, "**missed**")

    def test_a_cluster_counts_only_if_jobs_were_stolen(self) -> None:
        for stolen, verdict in ((0, "not measured"), (1, "–")):
            row = pdf_delivery.download_row("", one_round(stolen=stolen), needs_stealing=True)
            self.assertEqual(row.verdict, verdict)

    def test_a_deduplicated_or_failed_page_invalidates_the_run(self) -> None:
        row = {"outcome": "done", "milliseconds": 7, "reused": None}
        self.assertEqual(pdf_delivery.page_milliseconds(json.dumps(row).encode(), 1), [7])
        for change in ({"reused": "a1"}, {"outcome": "failed"}):
            with self.assertRaisesRegex(Failed, "0 of 1 pages"):
                pdf_delivery.page_milliseconds(json.dumps(row | change).encode(), 1)
