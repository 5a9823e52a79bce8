"""scripts/check-c.py on a copy of the C and C++ sources, with files added and removed."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAYOUT = "Sources/Recognition/CLayout"


class LintTests(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.exempt = self.root / "scripts/lint/exempt.txt"
        shutil.copytree(ROOT / "scripts/lint", self.exempt.parent)
        for name in "scripts/check-c.py", *self.exempt.read_text().splitlines()[1:]:
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)

    def add(self, name: str, text: str) -> None:
        (self.root / LAYOUT / name).write_text(text)

    def check(self, *arguments: str, env: dict[str, str] | None = None) -> tuple[int, str]:
        command = [sys.executable, str(self.root / "scripts/check-c.py"), *arguments]
        result = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
        return result.returncode, result.stderr

    def assert_fails(self, message: str, env: dict[str, str] | None = None) -> None:
        status, output = self.check(env=env)
        self.assertEqual(status, 1, output)
        self.assertIn(message, output)

    def test_good_files_that_include_exempt_headers_pass(self) -> None:
        self.add("include/area.h", '#pragma once\n\n#include "CImages.h"\n\nint ocr_area(int width, int height);\n')
        self.add("area.c", '#include "area.h"\n\nint ocr_area(int width, int height) { return width * height; }\n')
        self.add("length.cpp", '#include "layout/band.h"\n\ndouble of(const ocr::Band &band) { return band.length; }\n')
        self.assertEqual(self.check(), (0, ""))

    def test_a_badly_formatted_file_fails_until_it_is_formatted(self) -> None:
        self.add("one.c", "int one( void ){return 1;}\n")
        self.assert_fails("clang-format-violations")
        self.assertEqual(self.check("--format"), (0, ""))

    def test_a_finding_of_clang_tidy_fails(self) -> None:
        self.add("half.cpp", "double half(int whole) { return 1.0 * (whole / 2); }\n")
        self.assert_fails("bugprone-integer-division")

    def test_the_list_of_exempt_files_cannot_grow(self) -> None:
        self.add("one.c", "int one( void ){return 1;}\n")
        self.exempt.write_text(f"{self.exempt.read_text()}{LAYOUT}/one.c\n")
        self.assert_fails("may only shrink")

    def test_an_exempt_file_that_is_gone_fails(self) -> None:
        name = self.exempt.read_text().splitlines()[1]
        (self.root / name).unlink()
        self.assert_fails(f"remove {name}")

    def test_a_missing_tool_fails(self) -> None:
        self.assert_fails("is not installed", env={"PATH": str(self.root)})
