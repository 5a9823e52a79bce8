"""Model folders that released binaries installed (Tests/Fixtures/README.md#released-formats)."""

from __future__ import annotations

import shutil
from pathlib import Path

from api_nodes import ROOT
from documents import tool
from line_models import SMALL, TINY
from test_models_install import ModelTest, digest


class ReleasedModels(ModelTest):
    def unpack(self, release: str) -> None:
        """Fills the recorded files, which are empty, with what the release had copied there."""
        english = Path(self.listed("fast")["directory"]) / "eng.traineddata"
        archive = ROOT / f"Tests/Fixtures/releases/{release}-models.tar.gz"
        tool("tar", "--no-same-owner", "-xzf", archive, "-C", self.folder)
        for file in self.models.glob("*/*"):
            shutil.copyfile(english if file.suffix == ".traineddata" else TINY / file.name, file)

    def assert_listed(self, name: str, folder: str, models: list[str]) -> None:
        self.assertEqual(self.listed(name), {"name": name, "directory": str(self.models / folder), "models": models})

    def test_the_models_of_0_2_0_are_used_and_replaced(self) -> None:
        self.unpack("0.2.0")
        self.assert_listed("best", "tessdata_best", ["eng"])
        row = self.recognised(self.node("a", self.models), "b", "--quality=best", "--model=best")
        self.assertEqual(row["models"].split(",")[-1], digest(TINY))
        earlier = (self.models / "lines").resolve()
        self.ocr("models", "install", "lines", "--from", SMALL)
        self.assert_listed("lines", "lines", [digest(SMALL).removeprefix("lines:")])
        self.assertFalse(earlier.exists())

    def test_a_language_that_0_4_0_added_is_used(self) -> None:
        self.unpack("0.4.0")
        self.assert_listed("fast", "tessdata", ["added", "eng"])
        self.assert_listed("best", "tessdata_best", ["eng"])
        self.assert_listed("lines", "lines", [digest(TINY).removeprefix("lines:")])
        self.recognised(self.node("a", self.models), "b", "--language=added")
