"""scripts/install-packages.sh refuses libraries that are too old to build with."""

import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "scripts/install-packages.sh"


class RequirementTests(unittest.TestCase):
    def test_the_qpdf_of_ubuntu_22_04_is_refused_before_the_build(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Every package seems to be installed, so nothing is.
        (folder / "dpkg-query").write_text("#!/bin/sh\necho installed\n")
        (folder / "dpkg-query").chmod(0o755)
        for version, status in ("10.6.3", 1), ("11.0.0", 0):
            (folder / "libqpdf.pc").write_text(f"Name: libqpdf\nDescription: PDF\nVersion: {version}\n")
            ran = subprocess.run(
                [SCRIPT, "build"], env={"PATH": f"{folder}:/usr/bin:/bin", "PKG_CONFIG_PATH": str(folder)},
                capture_output=True, text=True, check=False)
            self.assertEqual((ran.returncode, "has 10.6.3" in ran.stderr), (status, status == 1), ran.stderr)
