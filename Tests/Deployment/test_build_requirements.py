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

    def test_an_old_qpdf_is_refused_before_apt_get_fails_on_other_packages(self) -> None:
        for version, is_refused in ("10.6.3-1", True), ("11.3.0-1+deb12u1", False), ("(none)", False):
            folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
            # Nothing is installed, and the package lists are empty until they are updated.
            for name, body in {
                "dpkg-query": "exit 1",
                "id": "echo 0",
                "apt-cache": f"[ ! -e {folder}/updated ] || echo '  Candidate: {version}'",
                "apt-get": f'case "$*" in *update*) touch {folder}/updated ;; *) echo no libjxl; exit 100 ;; esac',
            }.items():
                (folder / name).write_text(f"#!/bin/sh\n{body}\n")
                (folder / name).chmod(0o755)
            ran = subprocess.run(
                [SCRIPT, "package"], env={"PATH": f"{folder}:/usr/bin:/bin"},
                capture_output=True, text=True, check=False)
            self.assertEqual(
                (ran.returncode, "has 10.6.3." in ran.stderr, "no libjxl" in ran.stderr),
                (1, is_refused, not is_refused), ran.stderr)
