"""Which differences scripts/test-docs.py accepts between the output on a page and the real one."""

from __future__ import annotations

import runpy
import unittest

from api_nodes import ROOT

missing_line = runpy.run_path(str(ROOT / "scripts/test-docs.py"))["missing_line"]


class ShownOutput(unittest.TestCase):
    def test_measurements_may_differ(self) -> None:
        for shown, real in (
            ("auto   0.4935  4.05–16.51  100 %", "auto 12.10 980.00–1,234 98.5 %"),
            ("2 images, 42 KiB in 3 s", "2 images, 43 KiB in 17 s"),
            ("pid 25218, 127.0.0.1:7480 (confidence 0, 75%)", "pid 7, 127.0.0.1:33971 (confidence 12, 80%)"),
            ("0.5.0…", "0.5.0+7a83412"),
        ):
            self.assertIsNone(missing_line([shown], real))

    def test_counts_and_versions_may_not(self) -> None:
        for shown, real in (
            ("2 submitted, 0 skipped", "3 submitted, 0 skipped"),
            ("1,024 shards", "1,025 shards"),
            ("… ONNX Runtime 1.32.0 in …", "with ONNX Runtime 1.33.0 in models"),
            ("0.5.0…", "0.5.1"),
            ("… 2 done", "12 done"),
            ("status 2…", "status 23"),
        ):
            self.assertEqual(missing_line([shown], real), shown)
