"""The CPU time of `tesseract` and of OCRmyPDF against that with `accelerate`. Both take turns, so that other load on
the machine slows them alike."""

from __future__ import annotations

import os
from dataclasses import dataclass
from pathlib import Path

from harness import (
    ROOT,
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    median,
    product_binary,
    recogniser_environment,
    run,
    say,
    system_tool,
)
from images import Image, installed_languages, load_images, tessdata_folder, warm_page_cache, within_budget
from pdf_documents import scanned_pdf

PAGES_TARGET, OCRMYPDF_TARGET, LINE_TARGET = 4.5, 2.0, 1.0
LINE = ROOT / "Tests/Fixtures/images/deu_sign.png"
LINE_CALLS = 10
PDF_PAGE_LIMIT = 6


@dataclass
class Bench:
    """Runs commands both ways."""

    settings: Settings
    scratch: Path
    tessdata: str

    def __post_init__(self) -> None:
        self.accelerate = [product_binary(self.settings, "node"), "accelerate"]
        self.tesseract = system_tool("tesseract", "tesseract-ocr")
        self.launcher = run([*self.accelerate, "--print-directory"], 60).out.decode().strip() + "/tesseract"
        # One thread is the plain command's cheapest way. Ours gets OpenMP as users have it, and an empty cache.
        self.plain = {**recogniser_environment(), "TESSDATA_PREFIX": self.tessdata}
        self.ours = {name: value for name, value in self.plain.items() if not name.startswith("OMP_")}
        self.ours["XDG_CACHE_HOME"] = str(self.scratch)

    def row(self, what: str, target: float, pairs: list[tuple[list[str], list[str]]], **variables: str) -> Row:
        """Each pair is a plain command and ours, which must print the same."""
        rounds: list[tuple[float, float]] = []
        for _ in range(self.settings.rounds):
            theirs = ours = 0.0
            for plain, accelerated in pairs:
                first = run(plain, self.settings.limit_seconds, env=self.plain)
                second = run(accelerated, self.settings.limit_seconds, env=self.ours | variables)
                if first.out != second.out:
                    raise Failed(f"accelerate changes the output of {' '.join(plain)}")
                theirs, ours = theirs + first.cpu_seconds, ours + second.cpu_seconds
            say(f"{what}: {theirs:.2f} s against {ours:.2f} s")
            rounds.append((theirs, ours))
        spent = [f"{median(each[side] for each in rounds):.2f} s" for side in (1, 0)]
        return Row(f"accelerate: CPU, {what}", spent[0], spent[1], median(a / b for a, b in rounds), "≥", target)

    def pages(self, folder: str, images: list[Image]) -> Row:
        calls = [[str(image.path), "stdout", "-l", image.language] for image in images]
        pairs = [([self.tesseract, *call], [self.launcher, *call]) for call in calls]
        return self.row(f"tesseract on {folder}, {len(images)} images", PAGES_TARGET, pairs)

    def line(self) -> list[Row]:
        call = [str(LINE), "stdout", "--psm", "7"]

        def pairs(*start: str) -> list[tuple[list[str], list[str]]]:
            return [([self.tesseract, *call], [*start, *call])] * LINE_CALLS

        return [
            self.row(f"one line × {LINE_CALLS}", LINE_TARGET, pairs(self.launcher)),
            self.row(f"one line × {LINE_CALLS}, with a self-test each time", LINE_TARGET, pairs(self.launcher),
                     XDG_CACHE_HOME=os.devnull, TMPDIR=os.devnull),
            self.row(f"one line × {LINE_CALLS}, starting ocr-node each time", LINE_TARGET,
                     pairs(*self.accelerate, "tesseract")),
        ]

    def ocrmypdf(self, images: list[Image]) -> list[Row]:
        scans = [image for image in images
                 if image.language == "eng" and image.pages == 1 and image.path.suffix.lower() in (".jpg", ".tif")]
        if not scans:
            raise Unavailable("no English JPEG or TIFF file")
        scans = scans[:PDF_PAGE_LIMIT]
        files = [str(scanned_pdf(scans, self.scratch / "scan.pdf")), str(self.scratch / "out.pdf")]
        rows = []
        for options in ([], ["--rotate-pages", "--deskew"]):
            command = [system_tool("ocrmypdf", "ocrmypdf"), "--output-type", "pdf", "-O", "0", "--sidecar", "-", "-j",
                       str(self.settings.cores), *options, *files]
            what = " ".join(["OCRmyPDF", *options]) + f", {len(scans)} pages"
            rows.append(self.row(what, OCRMYPDF_TARGET, [(command, [*self.accelerate, *command])]))
        return rows


def add_rows(settings: Settings, report: Report) -> None:
    what, target = "tesseract", PAGES_TARGET
    try:
        tessdata = tessdata_folder()
        folder, everything = load_images(settings, installed_languages(tessdata), "accelerate", "corpus-more")
        images = within_budget(everything, settings.corpus_cpu_seconds)
        warm_page_cache(images, tessdata)
        with Scratch() as scratch:
            bench = Bench(settings, scratch, tessdata)
            report.rows += [bench.pages(folder, images), *bench.line()]
            what, target = "OCRmyPDF", OCRMYPDF_TARGET
            report.rows += bench.ocrmypdf(everything)
    except (Unavailable, Failed, OSError) as error:
        say(str(error))
        report.unmeasured(f"accelerate: CPU, {what}", "≥", target, str(error))
