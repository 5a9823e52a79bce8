"""`accelerate` against the plain command: every format, page segmentation mode and verified variable."""

from __future__ import annotations

import os
import re
import shutil
from pathlib import Path

from PIL import Image, ImageOps

from accelerated import LINES, AcceleratedTest
from api_nodes import BINARY, ROOT

FORMATS = ["txt", "hocr", "alto", "tsv", "pdf", "makebox", "lstmbox", "wordstrbox"]
# Each run sets some of them together.
VARIABLES = [
    ["hocr_char_boxes=1", "hocr_font_info=1", "preserve_interword_spaces=1", "textonly_pdf=1", "page_separator=",
     "chop_enable=0", "wordrec_enable_assoc=0", "debug_file=messages", "tessedit_write_images=1"],
    ["tessedit_char_whitelist=abcdefghilmnorstu 0123456789", "user_defined_dpi=150", "jpg_quality=40",
     "thresholding_method=1", "invert_threshold=0.95", "tessedit_page_number=1"],
    ["tessedit_char_blacklist=aeo", "tessedit_char_unblacklist=o", "thresholding_method=2", "tessedit_do_invert=0",
     "tessedit_pageseg_mode=1", "min_characters_to_try=10", "tessedit_create_page_xml=1"],
]


class OutputTests(AcceleratedTest):
    def page(self) -> Path:
        """A JPEG with a skewed letterhead, a paragraph and an inverted line."""
        page = Image.open(ROOT / "Samples/eng_letter.png").convert("L")
        page = page.crop((0, 0, page.width, page.height // 3))
        band = (0, page.height * 5 // 6, page.width, page.height)
        page.paste(ImageOps.invert(page.crop(band)), band)
        page.rotate(0.7, Image.Resampling.BILINEAR, fillcolor=255).convert("RGB").save(self.folder / "page.jpg")
        return self.folder / "page.jpg"

    def test_every_format_in_every_page_segmentation_mode(self) -> None:
        page = self.page()
        for mode in range(14) if os.environ.get("OCR_LONG") else (0, 2, 3):
            with self.subTest(mode=mode):
                ran = self.compare("^fast", page, "out", "--psm", str(mode), *FORMATS[:6])
                self.assertEqual(ran.status, 0, ran.errors)
                self.assertEqual(len(ran.files), {0: 1, 2: 0}.get(mode, 6))
                if mode in (1, 3, 4, 6, 11, 12):
                    self.assertIn(b"Lighthouse", ran.files["out.txt"])
                # Three formats write to out.box, and UNLV changes the others.
                if mode not in (0, 2):
                    boxes = self.compare("^fast", LINES, "-", "--psm", str(mode), *FORMATS[6:], "unlv")
                    self.assertEqual(boxes.status, 0, boxes.errors)

    def test_every_verified_variable(self) -> None:
        pages = self.folder / "pages.tif"
        with Image.open(LINES) as first, Image.open(self.page()) as second:
            first.convert("L").save(pages, save_all=True, append_images=[second])
        texts = set()
        for variables in VARIABLES:
            with self.subTest(variables=variables):
                options = [word for variable in variables for word in ("-c", variable)]
                texts.add(self.compare("^fast", pages, "out", *options, *FORMATS[:6]).files["out.txt"])
        self.assertEqual(len(texts), len(VARIABLES))

        def names(path: str, start: str, end: str, quote: str) -> set[str]:
            text = (ROOT / path).read_text().split(start)[1].split(end)[0]
            return set(re.findall(rf"{quote}([a-z]+_\w+){quote}", text))

        configurations = "".join((self.models() / "configs" / name).read_text() for name in [*FORMATS, "unlv"])
        compared = {variable.split("=")[0] for variables in VARIABLES for variable in variables}
        compared |= set(re.findall(r"^\w+", configurations, re.MULTILINE))
        self.assertEqual(names("Sources/Recognition/CFastEngine/variables.cpp", "variables[] = {", "}", '"'), compared)
        self.assertEqual(names("docs/guides/tesseract.md", "## Verified variables", "\n## ", "`"), compared)

    def test_the_arguments_of_tika(self) -> None:
        options = ["--psm", "1", "-l", "eng", "-c", "page_separator=", "-c", "preserve_interword_spaces=0", "txt"]
        self.assertIn(b"Lighthouse", self.compare("^fast", self.page(), "out", *options).files["out.txt"])

    def test_several_languages_and_models_with_settings_of_their_own(self) -> None:
        for languages in ("deu+eng", "jpn", "ara"):
            self.compare("^fast", LINES, "out", "-l", languages, "--oem", "3", "txt", "hocr")

    def test_the_legacy_engine_runs_unmodified(self) -> None:
        # Of the models that distributions ship, only `osd` has that engine.
        for options in (["-l", "osd", "--oem", "0"], ["-l", "eng+osd"]):
            self.compare("^unmodified: the legacy engine", LINES, "-", "--psm", "7", *options)

    def test_an_installed_copy_is_found(self) -> None:
        from_build = self.call(ROOT / "packaging/install-files.sh", BINARY, self.folder / "usr")
        self.assertEqual(from_build.status, 0, from_build.errors)
        program = self.folder / "usr/bin/ocr-node"
        directory = self.call(program, "accelerate", "--print-directory").out.decode().strip()
        self.assertEqual(directory, f"{self.folder}/usr/lib/ocr-cluster/accelerate")
        plain = self.call("tesseract", LINES, "-")
        self.assert_outcome(self.call(program, "accelerate", "tesseract", LINES, "-"), "^fast")

        shutil.rmtree(directory)
        ran = self.call(program, "accelerate", "tesseract", LINES, "-")
        self.assertEqual((ran.status, ran.out), (0, plain.out))
        self.assertIn(b"warning: tesseract will run unmodified", ran.errors)
