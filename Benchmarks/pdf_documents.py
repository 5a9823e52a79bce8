"""Searchable PDFs against OCRmyPDF, the text of the same pages against `tesseract`, and the cost of a page in a long
book."""

from __future__ import annotations

import hashlib
import itertools
import math
from dataclasses import dataclass
from pathlib import Path

from harness import (
    Failed,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    environment_number,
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
#: The long book has so many times the pages of the short one.
BOOK_FACTOR = 10
LIMIT_SECONDS = 3_600


@dataclass(frozen=True)
class Document:
    """Scans in one language, and the PDF that wraps them."""

    path: Path
    pages: list[Image]


@dataclass
class Costs:
    """The CPU seconds of each way to process the same pages."""

    our_text: float = 0
    tesseract: float = 0
    our_pdf: float = 0
    ocrmypdf: float = 0


def scanned_pdf(pages: list[Image], path: Path) -> Path:
    """Wraps images at 300 dpi, without re-encoding, as a scanner does."""
    names = [str(page.path) for page in pages]
    run([system_tool("img2pdf", "img2pdf"), "--imgsize", "300dpi", "-o", str(path), *names], LIMIT_SECONDS)
    return path


def rendering(document: Path) -> bytes:
    """A digest of all pages as poppler draws them."""
    pixels = run([system_tool("pdftoppm", "poppler-utils"), "-r", "100", str(document)], LIMIT_SECONDS).out
    return hashlib.sha256(pixels).digest()


def lifetime_cpu_seconds(node: Node) -> float:
    """Of a node and its workers since its start."""
    times = node.times()
    return times.own + times.children


def our_pdf_seconds(node: Node, document: Document) -> float:
    """Writes NAME.ours.pdf. Returns the CPU time of the command alone."""
    return node.command("run", str(document.path), "-l", document.pages[0].language, "-o",
                        str(document.path.with_suffix(".ours.pdf")), limit_seconds=LIMIT_SECONDS).cpu_seconds


def our_text_seconds(node: Node, document: Document) -> float:
    """Writes a text file for each scan. Returns the CPU time of the command alone."""
    folder = document.path.with_suffix(".text")
    ran = node.command("run", *(str(page.path) for page in document.pages), "-l", document.pages[0].language, "--to",
                       str(folder), limit_seconds=LIMIT_SECONDS)
    if (count := len(list(folder.rglob("*.txt")))) != len(document.pages):
        raise Failed(f"`run` wrote {count} texts for {len(document.pages)} scans")
    return ran.cpu_seconds


def costs_of(settings: Settings, tessdata: str, documents: list[Document]) -> Costs:
    """The four ways take turns on each document, so that other load slows them alike. Each of ours has a new node.
    OCRmyPDF writes NAME.theirs.pdf with its cheapest options: no PDF/A conversion and no optimisation."""
    tesseract = system_tool("tesseract", "tesseract-ocr")
    ocrmypdf = [system_tool("ocrmypdf", "ocrmypdf"), "--output-type", "pdf", "-O", "0", "-j", str(settings.cores)]
    environment, costs = {**recogniser_environment(), "TESSDATA_PREFIX": tessdata}, Costs()
    with Node(settings, settings.cores, tessdata) as text_node, Node(settings, settings.cores, tessdata) as pdf_node:
        for document in documents:
            language = ["-l", document.pages[0].language]
            costs.our_text += our_text_seconds(text_node, document)
            for page in document.pages:
                costs.tesseract += run([tesseract, str(page.path), "stdout", *language], LIMIT_SECONDS,
                                       env=environment).cpu_seconds
            costs.our_pdf += our_pdf_seconds(pdf_node, document)
            files = [str(document.path), str(document.path.with_suffix(".theirs.pdf"))]
            costs.ocrmypdf += run([*ocrmypdf, *language, *files], LIMIT_SECONDS, env=environment).cpu_seconds
        costs.our_text += lifetime_cpu_seconds(text_node)
        costs.our_pdf += lifetime_cpu_seconds(pdf_node)
    return costs


def add_comparison(settings: Settings, report: Report, images: list[Image], scratch: Path, tessdata: str) -> None:
    documents: list[Document] = []
    for _, group in itertools.groupby(sorted(images, key=lambda i: i.language), lambda i: i.language):
        pages = list(group)
        for start in range(0, len(pages), PAGES_PER_DOCUMENT):
            some = pages[start : start + PAGES_PER_DOCUMENT]
            documents.append(Document(scanned_pdf(some, scratch / f"{len(documents)}.pdf"), some))
    say(f"{len(images)} pages in {len(documents)} PDFs")
    costs, paths = costs_of(settings, tessdata, documents), [document.path for document in documents]
    ours, theirs = costs.our_pdf, costs.ocrmypdf
    report.notes.append(f"pdf: {len(images)} pages in {len(documents)} PDFs")
    our_size, their_size = (
        median(path.with_suffix(suffix).stat().st_size / path.stat().st_size for path in paths)
        for suffix in (".ours.pdf", ".theirs.pdf")
    )
    same = sum(rendering(path) == rendering(path.with_suffix(".ours.pdf")) for path in paths)
    report.rows += [
        Row("text of the same pages: tesseract's CPU time against ours", f"{costs.our_text:.1f} s",
            f"{costs.tesseract:.1f} s", costs.tesseract / costs.our_text),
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


def book_cpu_seconds(settings: Settings, tessdata: str, book: Document) -> float:
    """Of a new node, its workers and the command."""
    with Node(settings, settings.cores, tessdata) as node:
        return our_pdf_seconds(node, book) + lifetime_cpu_seconds(node)


def book_row(settings: Settings, page: Image, scratch: Path, tessdata: str) -> Row:
    longest = math.ceil(environment_number("BENCH_BOOK_PAGES", 120 if settings.quick else 600))
    counts = [math.ceil(longest / BOOK_FACTOR), longest]
    books = [scanned_pdf([page] * count, scratch / f"book-{count}.pdf") for count in counts]
    short, long = (
        book_cpu_seconds(settings, tessdata, Document(book, [page] * count)) / count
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
            add_comparison(settings, report, within_budget(scans, settings.corpus_cpu_seconds), scratch, tessdata)
            report.rows.append(book_row(settings, typical, scratch, tessdata))
    except (Unavailable, Failed, OSError) as error:
        say(str(error))
        report.unmeasured("PDFs: OCRmyPDF's CPU time against ours", "≥", CPU_TARGET, str(error))
