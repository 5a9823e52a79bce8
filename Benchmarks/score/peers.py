"""Reads pages with other programs, so that they are scored like ours."""

import tempfile
from collections.abc import Callable
from pathlib import Path

from harness import recogniser_environment, run, system_tool
from score.cache import Cache, Reading, Side
from score.pages import Page
from score.runner import COMMAND_LIMIT_SECONDS, DEBIAN_PYTHON, LIMIT_SECONDS_PER_PAGE

# OCRmyPDF's options for crooked and sideways scans, without the cost of writing a PDF.
OCRMYPDF_FLAGS = ("--rotate-pages", "--deskew", "--output-type", "none", "--jobs", "1")


def tesseract(page: Page) -> Reading:
    """The reading of the `tesseract` command, which is told the language."""
    ran = run([system_tool("tesseract", "tesseract-ocr"), str(page.path), "stdout", "-l", page.language],
              LIMIT_SECONDS_PER_PAGE, env=recogniser_environment())
    return Reading(ran.out.decode(), cpu_seconds=ran.cpu_seconds)


def ocrmypdf(page: Page) -> Reading:
    """The reading of OCRmyPDF, which is told the language. Wrapping the scan in a PDF is not counted."""
    with tempfile.TemporaryDirectory(prefix="score-") as folder:
        image, document, text = (f"{folder}/page.{extension}" for extension in ("png", "pdf", "txt"))
        run([DEBIAN_PYTHON, "-B", str(Path(__file__).with_name("rotate.py")), str(page.path), "0", image],
            COMMAND_LIMIT_SECONDS)
        run([system_tool("img2pdf", "img2pdf"), "--imgsize", "300dpi", "-o", document, image], COMMAND_LIMIT_SECONDS)
        ran = run([system_tool("ocrmypdf", "ocrmypdf"), *OCRMYPDF_FLAGS, "-l", page.language, "--sidecar", text,
                   document, "-"], LIMIT_SECONDS_PER_PAGE, env=recogniser_environment())
        return Reading(Path(text).read_text(encoding="utf-8"), cpu_seconds=ran.cpu_seconds)


#: By the name of their programs.
PEERS: dict[str, Callable[[Page], Reading]] = {"tesseract": tesseract, "OCRmyPDF": ocrmypdf}


def peer_reading(name: str, page: Page, cache: Cache) -> Reading:
    """The cached reading of a peer, or a new one."""
    side = Side(Path(system_tool(name.lower(), name.lower())))
    if not (reading := cache.load(side, (), page)):
        reading = PEERS[name](page)
        cache.store(side, (), page, reading)
    return reading
