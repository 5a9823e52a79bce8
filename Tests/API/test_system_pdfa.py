"""Every searchable PDF that claims to be PDF/A passes veraPDF."""

from __future__ import annotations

import io
import os
import subprocess
from pathlib import Path

from PIL import Image

from api_nodes import ROOT
from archival import archival, claim_of, quoted_line
from documents import DocumentTest

VALIDATOR = ROOT / ".build/verapdf/share/verapdf/verapdf"


def picture(kind: str, mode: str = "L", size: tuple[int, int] = (800, 100)) -> bytes:
    file = io.BytesIO()
    Image.frombytes("L", (800, 100), quoted_line()).resize(size).convert(mode).save(file, kind, dpi=(200, 200))
    return file.getvalue()


class ValidatorTests(DocumentTest):
    def exported(self, documents: dict[str, list[bytes]], *options: str) -> dict[str, Path]:
        """The searchable PDF of each list of files, by its name."""
        for name, files in documents.items():
            for index, content in enumerate(files):
                self.write(f"in/{name}/{index}.{'pdf' if content.startswith(b'%PDF') else 'png'}", content)
        self.rows("in", *options)
        self.ocr("export", *self.batch, "--format", "pdf", "--join", "folder", "-o", "out")
        return {name: self.folder / f"out/{name}.pdf" for name in documents}

    def check(self, cases: dict[str, tuple[str, list[bytes]]], *options: str) -> None:
        """Each case is the expected claim, and the files that are joined."""
        outputs = self.exported({name: files for name, (_, files) in cases.items()}, *options)
        self.assertEqual({name: claim_of(outputs[name]) for name in cases}, {name: cases[name][0] for name in cases})
        claiming = [outputs[name] for name in cases if cases[name][0]]
        self.assertTrue(VALIDATOR.exists(), "run scripts/install-packages.sh test-system")
        ran = subprocess.run(
            [VALIDATOR, "--format", "text", "--verbose", *claiming],
            env={"PATH": os.environ["PATH"], "JAVA_OPTS": f"-XX:TieredStopAtLevel=1 -Duser.home={self.folder}"},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(ran.stdout.count("PASS "), len(claiming), ran.stdout + ran.stderr)

    def test_documents_keep_their_claims(self) -> None:
        levels = {"1a": "1b", "1b": "1b", "2a": "2u", "2b": "2b", "2u": "2u", "3a": "3u", "4": "4", "4e": "4e"}
        cases = {f"whole-{claim}": (claim, [archival(claim)]) for claim in levels}
        cases |= {f"joined-{claim}": (joined, [archival(claim)] * 2) for claim, joined in levels.items()}
        cases |= {f"split-{claim}": (claim, [archival(claim, 9, "CMYK")]) for claim in ("2b", "4")}
        red, blue = (archival("2b", spot=spot) for spot in ("1 0 0", "0 0 1"))
        cases |= {
            "parts-2-3": ("3b", [archival("2u"), archival("3b")]),
            "parts-2-4": ("", [archival("2b"), archival("4")]),
            "same-spots": ("2b", [red, red]),
            "other-spots": ("", [red, blue]),
        }
        self.check(cases, "--outputs", "pdf")

    def test_images_become_pdfa(self) -> None:
        scan = picture("PNG")
        cases = {
            "tiny": ("2b", [picture("PNG", size=(8, 8))]),
            "kinds": ("2b", [picture("JPEG", "CMYK"), picture("JPEG2000"), picture("PNG", "P"), picture("PNG", "LA")]),
            "with-1b": ("1b", [scan, archival("1b")]),
            "with-1b-jpeg2000": ("", [archival("1b"), picture("JPEG2000")]),
            "with-4": ("4", [archival("4"), scan]),
            "before-4": ("", [scan, archival("4")]),
            "cmyk": ("2b", [archival("2b", space="CMYK")] * 2),
            "with-cmyk": ("", [archival("2b", space="CMYK"), scan]),
        }
        self.check(cases, "--outputs", "pdf-layer", "--pdfa")
