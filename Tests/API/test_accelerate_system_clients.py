"""`accelerate` with real pytesseract and OCRmyPDF."""

from __future__ import annotations

import json

from PIL import Image

from accelerated import ACCELERATE, LINES, AcceleratedTest
from api_nodes import ROOT, SCAN_WORD
from documents import tool

# scripts/install-packages.sh test-system installs them.
CLIENTS = ROOT / ".build/tesseract-clients/bin"
PYTESSERACT = """
import json, sys
import pytesseract as ocr
from PIL import Image

lines, page = map(Image.open, sys.argv[1:])
try:
    ocr.image_to_string(lines, lang="missing")
except ocr.TesseractError as error:
    failure = error.args
print(json.dumps({
    "version": str(ocr.get_tesseract_version()), "languages": ocr.get_languages(), "failure": failure,
    "text": ocr.image_to_string(lines, config="--oem 3 --psm 6"), "data": ocr.image_to_data(lines),
    "boxes": ocr.image_to_boxes(lines), "alto": ocr.image_to_alto_xml(lines).decode().split("<Layout>")[1],
    "hocr": ocr.image_to_pdf_or_hocr(lines, extension="hocr").decode().split("bbox", 1)[1],
    "orientation": ocr.image_to_osd(page),
}))
"""


class ClientTests(AcceleratedTest):
    def sideways(self) -> Image.Image:
        page = Image.open(ROOT / "Samples/eng_letter.png").convert("L")
        page = page.crop((0, 0, page.width, page.height // 2))
        return page.rotate(91.5, Image.Resampling.BILINEAR, expand=True, fillcolor=255)

    def test_pytesseract(self) -> None:
        self.sideways().save(self.folder / "page.png", dpi=(300, 300))
        command = [str(CLIENTS / "python"), "-c", PYTESSERACT, str(LINES), str(self.folder / "page.png")]
        plain, ours = self.call(*command), self.call(*ACCELERATE, *command)
        self.assertEqual(plain.status, 0, plain.errors)
        self.assertEqual(ours, plain)
        answers = json.loads(ours.out)
        self.assertIn(SCAN_WORD, answers["text"])
        self.assertIn("Rotate: 90", answers["orientation"])
        self.assertEqual([line.split(":")[0] for line in ours.log], ["unmodified", *["fast"] * 6])

    def test_ocrmypdf_with_rotation_and_deskewing(self) -> None:
        self.sideways().save(self.folder / "scan.pdf", resolution=300)
        command = [str(CLIENTS / "ocrmypdf"), "--rotate-pages", "--rotate-pages-threshold", "2", "--deskew",
                   "--output-type", "pdf", "-O", "0", "--sidecar", "text", str(self.folder / "scan.pdf"), "out.pdf"]
        plain, ours = self.call(*command), self.call(*ACCELERATE, *command)
        self.assertEqual((plain.status, ours.status), (0, 0), plain.errors + ours.errors)
        self.assertIn(b"Secretary of the Lighthouse Board", ours.files["text"])
        self.assertEqual(ours.files["text"], plain.files["text"])
        placed = [tool("pdftotext", "-tsv", "-", "-", given=ran.files["out.pdf"]) for ran in (plain, ours)]
        self.assertIn(b"Lighthouse", placed[0])
        self.assertEqual(placed[1], placed[0])
        # Orientation, skew and text.
        self.assertEqual([line.split(":")[0] for line in ours.log], ["fast"] * 3)
