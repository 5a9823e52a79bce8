#!/usr/bin/env python3
"""Compares the words of public PDF pages with those of pdftotext, and lists the disagreements that have no verdict.

FOLDER has a checkout of each repository in REPOSITORIES, under its name. A verdict in public_pdf_verdicts.csv holds for
one disagreement on one page, by its digest: `right` (ours is what the page shows), `wrong` (we change or lose a word),
`noise` (we only add what is no word) or `undecidable` (also where both are wrong).
The exit status is 1 if a disagreement has no verdict.
"""

from __future__ import annotations

import argparse
import csv
import hashlib
import html
import re
import resource
import sys
import unicodedata
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from earlier_release import earlier_release
from harness import Failed, Scratch, Settings, Unavailable, exit_on_signals, results_folder, run, system_tool
from images import tessdata_folder
from node_process import Node

REPOSITORIES = {
    "tabulapdf/tabula-java": "2cdf3b4fd3f7e921dca8cc6814cdd9316be40f0f",
    "camelot-dev/camelot": "2b80d0bc692d1b22203c3385e77da8201675aa50",
    "docling-project/docling": "e1cb2b234c48ff29746b0f2f843d07f8e23905a0",
    "pdfminer/pdfminer.six": "9e1243c4ad000bf9bbe60e81fc8dde2fccc0ed3b",
    "freelawproject/x-ray": "9b55190175d3b00fa0158c4b0ef5b8406131daa5",
    "py-pdf/pypdf": "f6853ccd3ff492309c84060186aabc88ed472ffd",
    "Unstructured-IO/unstructured": "3e5482bfcdc843b5218ad98d2845b4b71ab013b7",
    "jsvine/pdfplumber": "147f2c4c07dc1191fc1d05bb589b4f6af3aaf74a",
    "smalot/pdfparser": "2cfa0d92bd557875c9f52a75fde0e8392302a354",
    "pymupdf/PyMuPDF-Utilities": "4d266de74be4c4d6dfb9925007b0d1a3818bf78a",
    "allenai/olmocr": "f7cfe4c22098b154c76b6ec950d1c0a464eecf8d",
}
VERDICTS = Path(__file__).with_name("public_pdf_verdicts.csv")
WORD_BOX = re.compile(r'xMin="(.*?)" yMin="(.*?)" xMax="(.*?)" yMax="(.*?)">(.*?)</word>')
LIMIT_SECONDS = 3_600
FORMATS = "text,tsv,markdown"
SHOWN_WORDS = 25
# Of a file with so many pages, the first page is taken too.
LONG_FILE_PAGES = 12


@dataclass
class Page:
    """One page of a public file, cut out into `file`, with the text of pdftotext beside it."""

    repository: str
    path: str
    number: int
    file: Path


def words_of(text: str) -> Counter[str]:
    """Without ligatures and marks of direction, which the two programs write differently."""
    plain = "".join(letter for letter in unicodedata.normalize("NFKC", text) if unicodedata.category(letter) != "Cf")
    return Counter(plain.split())


def text_of(file: Path, mode: str = "-layout") -> bytes:
    """With -layout, pdftotext leaves hyphenated words as they stand."""
    return run([system_tool("pdftotext", "poppler-utils"), mode, "-cropbox", str(file), "-"], 60).out


def pages_of(folder: Path, cache: Path) -> list[Page]:
    """The middle page of each distinct PDF, and the first of a long one, if qpdf opens it and the page has text."""
    qpdf, pages, seen = system_tool("qpdf", "qpdf"), [], set()
    cache.mkdir(parents=True, exist_ok=True)
    for repository in (name.split("/")[1] for name in REPOSITORIES):
        if not (folder / repository).is_dir():
            raise Unavailable(f"{folder / repository} is missing: see Benchmarks/README.md")
        for source in sorted((folder / repository).rglob("*.[pP][dD][fF]")):
            digest = hashlib.sha256(source.read_bytes()).hexdigest()[:12]
            if digest in seen:
                continue
            seen.add(digest)
            counted = cache / f"{digest}.count"
            if not counted.exists():
                counted.write_bytes(run([qpdf, "--show-npages", str(source)], 60, accept=(0, 2, 3)).out or b"0")
            count = int(counted.read_text())
            numbers = {digest: (count + 1) // 2} | ({f"{digest}-1": 1} if count >= LONG_FILE_PAGES else {})
            for name, number in numbers.items():
                file, text = cache / f"{name}.pdf", cache / f"{name}.txt"
                if not text.exists():
                    cut = run([qpdf, str(source), "--pages", ".", str(number), "--", str(file)], 60, accept=(0, 2, 3))
                    text.write_bytes(text_of(file) if cut.code != 2 else b"")
                if text.read_bytes().strip():
                    pages.append(Page(repository, str(source.relative_to(folder / repository)), number, file))
    return pages


def read_pages(pages: list[Page], output: Path, options: list[str], binary: str | None = None) -> float:
    """Writes the outputs of a node with one worker, and returns its CPU seconds."""
    node = Node(Settings.from_environment(), 1, tessdata_folder())
    node.binary = binary or node.binary
    with node:
        before = node.times()
        files = [str(page.file) for page in pages]
        node.command("run", *files, "--to", str(output), "--overwrite", *options, limit_seconds=LIMIT_SECONDS,
                     accept=(0, 1))
        after = node.times()
    return after.own + after.children - before.own - before.children


def compare_with_release(pages: list[Page]) -> None:
    """Prints the CPU time for plain text against BENCH_RELEASE. Both run at once, so other load affects them alike."""
    with Scratch() as scratch, ThreadPoolExecutor(2) as pool:
        if (earlier := earlier_release(scratch)) is None:
            raise Unavailable("--release needs BENCH_RELEASE, the binary of an earlier version")
        ours = pool.submit(read_pages, pages, scratch / "ours", [])
        theirs = pool.submit(read_pages, pages, scratch / "theirs", [], earlier.binary)
        print(f"{len(pages)} pages: {ours.result():.1f} CPU seconds, "
              f"{ours.result() / theirs.result():.2f} times those of {earlier.version}")


def reference_seconds(pages: list[Page]) -> float:
    """The CPU time of pdftotext, which starts once for each page."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    for page in pages:
        text_of(page.file)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def judge(page: Page, output: Path, verdicts: dict[tuple[str, str, str], str]) -> str:
    """The verdict on a page. Prints a disagreement that has none, as a row of the list and then word by word."""
    written = output / f"{page.file.name}.txt"
    theirs = words_of(page.file.with_suffix(".txt").read_text(errors="replace"))
    ours = words_of(written.read_text() if written.exists() else "")
    missing, added = sorted((theirs - ours).elements()), sorted((ours - theirs).elements())
    if not missing and not added:
        return "equal"
    digest = hashlib.sha256(repr((missing, added)).encode()).hexdigest()[:12]
    verdict = verdicts.get((page.repository, page.path, digest), "new")
    if verdict == "new":
        print(f"{page.repository},{page.path},{page.number},{len(missing)},{len(added)},{digest},?  {page.file}")
        print(f"  missing: {' '.join(missing[:SHOWN_WORDS])}\n  added: {' '.join(added[:SHOWN_WORDS])}")
    return verdict


def torn_pairs(page: Page, output: Path) -> list[str]:
    """The pairs of words that stand close together on a level line of pdftotext, but are apart in our text."""
    written, boxes = output / f"{page.file.name}.txt", page.file.with_suffix(".html")
    if not boxes.exists():
        boxes.write_bytes(text_of(page.file, "-bbox"))
    theirs = [(html.unescape(word), list(map(float, sides)))
              for *sides, word in WORD_BOX.findall(boxes.read_text(errors="replace"))]
    ours = written.read_text().split() if written.exists() else []
    # A word that differs is a disagreement already.
    counts = Counter(ours)
    equal = {word for word, count in Counter(word for word, _ in theirs).items() if counts[word] == count}
    close = Counter(frozenset((one, other)) for (one, (start, top, right, bottom)), (other, (left, level, _, _))
                    in pairwise(theirs) if {one, other} <= equal and right - start > bottom - top
                    and abs(level - top) < (bottom - top) / 4 and 0 < left - right < (bottom - top) / 2)
    return [" ".join(sorted(pair)) for pair in close - Counter(map(frozenset, pairwise(ours)))]


def doubled_words(file: Path) -> Counter[str]:
    """The words of a PDF whose middle lies in an equal word."""
    boxes: dict[str, list[list[float]]] = {}
    doubled: Counter[str] = Counter()
    for *sides, word in WORD_BOX.findall(text_of(file, "-bbox").decode(errors="replace")):
        box = list(map(float, sides))
        x, y = (box[0] + box[2]) / 2, (box[1] + box[3]) / 2
        doubled[word] += any(left < x < right and top < y < bottom for left, top, right, bottom in boxes.get(word, []))
        boxes.setdefault(word, []).append(box)
    return doubled


def judge_searchable(page: Page, output: Path) -> list[str]:
    """Whether the searchable PDF lacks a word of our text that its input had, or has one twice in a place."""
    written = output / f"{page.file.name}.pdf"
    if not written.exists():
        return []
    before = words_of(page.file.with_suffix(".txt").read_text(errors="replace"))
    ours = words_of(written.with_suffix(".txt").read_text())
    # With -layout alone, pdftotext splits a word on a skewed line, and joins words that overlap.
    after = Counter[str]()
    for mode in ("-layout", "-raw"):
        after |= words_of(text_of(written, mode).decode(errors="replace"))
    repeated = doubled_words(written) - doubled_words(page.file)
    faults = {"PDF loses words": (before & ours) - after, "PDF repeats words": repeated}
    for fault, words in faults.items():
        if words:
            print(f"{page.repository},{page.path}: {fault}: {' '.join(list(words)[:SHOWN_WORDS])}  {page.file}")
    return [fault for fault, words in faults.items() if words]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--only", nargs="+", default=[""], help="parts of the repository, path or digest of pages")
    parser.add_argument("--output", type=Path, default=results_folder() / "public-pdfs/output")
    parser.add_argument("--no-run", action="store_true", help="judge the outputs of an earlier run")
    parser.add_argument("--searchable", action="store_true", help="also check the text of searchable PDFs")
    parser.add_argument("--order", action="store_true", help="also list the neighbouring words that we separate")
    parser.add_argument("--cpu", action="store_true", help="also time --existing-text ignore, and pdftotext")
    parser.add_argument("--release", action="store_true", help="only compare the CPU time with BENCH_RELEASE")
    arguments = parser.parse_args()
    output = arguments.output.absolute()
    pages = [page for page in pages_of(arguments.folder, results_folder() / "public-pdfs/pages")
             if any(part in f"{page.repository}/{page.path} {page.file.name}" for part in arguments.only)]
    if arguments.release:
        compare_with_release(pages)
        return 0
    if not arguments.no_run:
        ours = read_pages(pages, output, ["--format", FORMATS + (",pdf" if arguments.searchable else "")])
        print(f"CPU per page: {1_000 * ours / len(pages):.0f} ms")
        if arguments.cpu:
            ignored = read_pages(pages, output / "ignored", ["--format", FORMATS, "--existing-text", "ignore"])
            print(f"{ours / ignored:.2f} of recognition, and {ours / reference_seconds(pages):.1f} times pdftotext")
    with VERDICTS.open(newline="") as file:
        rows = list(csv.DictReader(file))
    verdicts = {(row["repository"], row["path"], row["digest"]): row["model_verdict"] for row in rows}
    counts: dict[str, Counter[str]] = {}
    for page in pages:
        found = [judge(page, output, verdicts), *(judge_searchable(page, output) if arguments.searchable else [])]
        if arguments.order and (torn := torn_pairs(page, output)):
            print(f"{page.repository},{page.path}: neighbours apart: {'; '.join(torn[:SHOWN_WORDS])}  {page.file}")
            found.append("with neighbours apart")
        for name in ("all", page.repository):
            counts.setdefault(name, Counter()).update(["pages", *found])
    for name, own in counts.items():
        print(f"{name}: {', '.join(f'{count} {verdict}' for verdict, count in own.most_common())}")
    return 1 if counts["all"]["new"] else 0


if __name__ == "__main__":
    exit_on_signals()
    try:
        sys.exit(main())
    except (Failed, Unavailable) as error:
        sys.exit(f"bench: {error}")
