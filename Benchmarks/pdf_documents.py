"""Searchable PDFs against OCRmyPDF, and the cost of a page in a long book."""

from __future__ import annotations

import hashlib
import itertools
from pathlib import Path

from harness import (
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    median,
    recogniser_environment,
    run,
    say,
    system_tool,
)
from images import Image, installed_languages, load_images, tessdata_folder, within_budget
from node_process import Node

CPU_TARGET = 5.0
SIZE_TARGET = 1.05
BOOK_TARGET = 1.15
PAGES_PER_DOCUMENT = 4
BOOK_PAGES = (60, 600)
LIMIT_SECONDS = 3_600


def scanned_pdf(pages: list[Image], path: Path) -> Path:
    """Wraps images at 300 dpi, without re-encoding, as a scanner does."""
    names = [str(page.path) for page in pages]
    run([system_tool("img2pdf", "img2pdf"), "--imgsize", "300dpi", "-o", str(path), *names], LIMIT_SECONDS)
    return path


def rendering(document: Path) -> bytes:
    """A digest of all pages as poppler draws them."""
    pixels = run([system_tool("pdftoppm", "poppler-utils"), "-r", "100", str(document)], LIMIT_SECONDS).out
    return hashlib.sha256(pixels).digest()


def our_cpu_seconds(settings: Settings, tessdata: str, documents: dict[Path, str]) -> float:
    """Writes NAME.ours.pdf for each document and its language. Counts a new node, its workers and the commands."""
    with Node(settings, settings.cores, tessdata) as node:
        seconds = 0.0
        for path, language in documents.items():
            arguments = ["run", str(path), "-l", language, "-o", str(path.with_suffix(".ours.pdf"))]
            seconds += node.command(*arguments, limit_seconds=LIMIT_SECONDS).cpu_seconds
        times = node.times()
        return seconds + times.own + times.children


def their_cpu_seconds(settings: Settings, documents: dict[Path, str]) -> float:
    """Writes NAME.theirs.pdf, with OCRmyPDF's cheapest options: no PDF/A conversion and no optimisation."""
    command = [system_tool("ocrmypdf", "ocrmypdf"), "--output-type", "pdf", "-O", "0", "-j", str(settings.cores)]
    return sum(
        run(
            [*command, "-l", language, str(path), str(path.with_suffix(".theirs.pdf"))],
            LIMIT_SECONDS,
            env=recogniser_environment(),
        ).cpu_seconds
        for path, language in documents.items()
    )


def comparison_rows(settings: Settings, images: list[Image], scratch: Path, tessdata: str) -> list[Row]:
    documents: dict[Path, str] = {}
    for language, group in itertools.groupby(sorted(images, key=lambda i: i.language), lambda i: i.language):
        pages = list(group)
        for start in range(0, len(pages), PAGES_PER_DOCUMENT):
            path = scanned_pdf(pages[start : start + PAGES_PER_DOCUMENT], scratch / f"{len(documents)}.pdf")
            documents[path] = language
    say(f"{len(images)} pages in {len(documents)} PDFs")
    ours, theirs = our_cpu_seconds(settings, tessdata, documents), their_cpu_seconds(settings, documents)
    our_size, their_size = (
        median(path.with_suffix(suffix).stat().st_size / path.stat().st_size for path in documents)
        for suffix in (".ours.pdf", ".theirs.pdf")
    )
    same = sum(rendering(path) == rendering(path.with_suffix(".ours.pdf")) for path in documents)
    return [
        Row(
            "PDFs: OCRmyPDF's CPU time against ours", f"{ours:.1f} s", f"{theirs:.1f} s", theirs / ours, "≥", CPU_TARGET
        ),
        Row(
            "PDFs: median size against the input",
            f"{our_size:.3f}",
            f"OCRmyPDF {their_size:.3f}",
            our_size,
            "≤",
            SIZE_TARGET,
        ),
        Row("PDFs that render as their input", str(same), str(len(documents)), same / len(documents), "≥", 1.0),
    ]


def book_row(settings: Settings, page: Image, scratch: Path, tessdata: str) -> Row:
    counts = [count // 5 if settings.quick else count for count in BOOK_PAGES]
    books = [scanned_pdf([page] * count, scratch / f"book-{count}.pdf") for count in counts]
    short, long = (
        our_cpu_seconds(settings, tessdata, {book: page.language}) / count
        for book, count in zip(books, counts, strict=True)
    )
    say(f"the longer book has {books[1].stat().st_size / 1e6:.0f} MB")
    what = f"CPU time per page in a PDF of {counts[1]} pages against {counts[0]}"
    return Row(what, f"{long:.3f} s", f"{short:.3f} s", long / short, "≤", BOOK_TARGET)


def add_rows(settings: Settings, report: Report) -> None:
    try:
        tessdata = tessdata_folder()
        _, everything = load_images(settings, installed_languages(tessdata), "pdf")
        scans = [image for image in everything if image.pages == 1 and image.path.suffix.lower() in (".jpg", ".tif")]
        photographs = [image for image in scans if image.path.suffix.lower() == ".jpg"]
        if not photographs:
            raise Unavailable("no JPEG file")
        typical = sorted(photographs, key=lambda image: image.size_bytes)[len(photographs) // 2]
        with Scratch() as scratch:
            report.rows += comparison_rows(
                settings, within_budget(scans, settings.corpus_cpu_seconds), scratch, tessdata
            )
            report.rows.append(book_row(settings, typical, scratch, tessdata))
    except (Unavailable, Failed, OSError) as error:
        say(str(error))
        report.unmeasured("PDFs: OCRmyPDF's CPU time against ours", "≥", CPU_TARGET, str(error))
