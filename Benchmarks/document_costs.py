"""The CPU time of digital PDFs against recognising them, of scanned PDFs against BENCH_RELEASE, and of a page in a
long archive against one in a short archive."""

from __future__ import annotations

import io
import random
import tarfile
import zipfile
from pathlib import Path

from earlier_release import earlier_release
from harness import Failed, Report, Row, Scratch, Settings, Unavailable, run, say, system_tool
from images import installed_languages, load_images, tessdata_folder, within_budget
from node_process import Node
from page_jobs import pdf_of
from pdf_documents import LIMIT_SECONDS, scanned_pdf

DIGITAL = ("CPU of a digital PDF, against recognising it", "≤", 0.25)
SCANNED = ("CPU of scanned PDFs, against the earlier release", "≤", 1.1)
ARCHIVE_TARGET = 1.2
ARCHIVE_PAGES = (150, 1_500)
DIGITAL_PAGES = 8
SCANNED_CPU_SECONDS = 60
PROSE = """
The committee met on Tuesday, 14 March 1897, to review the accounts of the harbour. Several members asked why the
northern pier remained closed, and the engineer explained that timber (worth 2,650 pounds) had arrived three weeks
late. Judge and jury were equally puzzled by the size of the bill. Notice was given to every tenant; repairs to the
lighthouse stairs should finish during October, if the weather allows. Nobody offered to serve as treasurer for the
next season.
"""


def digital_pdf(pages: int) -> bytes:
    """A4 pages of 10-point prose under a shaded heading and a rule, alternately in one column and in two."""
    chance, words = random.Random(1), PROSE.split()
    contents = []
    for number in range(pages):
        parts = [
            f"q 0.9 g 56 770 483 26 re f Q 56 760 m 539 760 l S BT /F2 14 Tf 62 778 Td (Minute {number + 1}) Tj ET"
        ]
        for left, length in [(56, 108)] if number % 2 == 0 else [(56, 50), (308, 50)]:
            parts.append(f"BT /F1 10 Tf 13 TL {left} 745 Td")
            for row in range(50):
                line, place = "", chance.randrange(len(words))
                while row % 9 != 8 and len(line) + len(word := words[place % len(words)]) < length:
                    line, place = f"{line}{word} ", place + 1
                parts.append("(" + line.strip().replace("(", r"\(").replace(")", r"\)") + ") '")
            parts.append("ET")
        contents.append(" ".join(parts).encode())
    return pdf_of(contents, "595 842", ["Times-Roman", "Helvetica-Bold"])


def cpu_seconds(node: Node, batch: str, *arguments: str) -> float:
    """Of the node and its worker, for a new batch."""
    before = node.times()
    node.command("submit", *arguments, "--batch", batch)
    node.command("wait", "--batch", batch, limit_seconds=LIMIT_SECONDS)
    after = node.times()
    return after.own + after.children - before.own - before.children


def in_turns(rounds: int, ways: dict[str, tuple[Node, list[str]]]) -> dict[str, float]:
    """The CPU seconds of each way, after a round that loads the models."""
    seconds = dict.fromkeys(ways, 0.0)
    for turn in range(rounds + 1):
        for name, (node, arguments) in ways.items():
            spent = cpu_seconds(node, f"{name}-{turn}", *arguments)
            seconds[name] += spent if turn else 0
    return seconds


def digital_row(settings: Settings, node: Node, scratch: Path) -> Row:
    path = scratch / "digital.pdf"
    path.write_bytes(digital_pdf(DIGITAL_PAGES))
    ways = {mode: (node, [str(path), "--existing-text", mode]) for mode in ("replace", "ignore")}
    seconds = in_turns(settings.rounds, ways)
    ours, other = (1_000 * seconds[mode] / DIGITAL_PAGES / settings.rounds for mode in ways)
    what, bound, target = DIGITAL
    return Row(what, f"{ours:.0f} ms", f"{other:.0f} ms", ours / other, bound, target)


def scanned_row(settings: Settings, node: Node, scratch: Path, tessdata: str) -> Row:
    what, bound, target = SCANNED
    earlier = earlier_release(scratch)
    if earlier is None:
        return Row(what, "–", "–", None, bound, target, "needs BENCH_RELEASE", is_comparison=False)
    _, images = load_images(settings, installed_languages(tessdata), "documents")
    scans = [i for i in images if i.pages == 1 and i.language == "eng" and i.path.suffix.lower() in (".jpg", ".tif")]
    if not scans:
        raise Unavailable("no English JPEG or TIFF file")
    path = scanned_pdf(within_budget(scans, SCANNED_CPU_SECONDS), scratch / "scanned.pdf")
    release = Node(settings, 1, tessdata)
    release.binary = earlier.binary
    with release:
        seconds = in_turns(settings.rounds, {"ours": (node, [str(path)]), "release": (release, [str(path)])})
    ours, other = seconds["ours"], seconds["release"]
    return Row(what, f"{ours:.2f} s", f"{earlier.version}: {other:.2f} s", ours / other, bound, target)


def write_archive(path: Path, page: bytes, count: int) -> None:
    """Each page has an XML file beside it, as in a library's package."""
    members = {f"{n:05}.{kind}": data for n in range(count) for kind, data in (("png", page), ("xml", b"<page/>"))}
    if path.suffix == ".zip":
        with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
            for name, data in members.items():
                archive.writestr(name, data)
        return
    with tarfile.open(path, "w:gz") as tar:
        for name, data in members.items():
            member = tarfile.TarInfo(name)
            member.size = len(data)
            tar.addfile(member, io.BytesIO(data))


def archive_row(settings: Settings, node: Node, scratch: Path, suffix: str) -> Row:
    line = scratch / "line.pdf"
    line.write_bytes(
        pdf_of([b"BT /F1 14 Tf 12 14 Td (The register lists every vessel) Tj ET"], "220 36", ["Helvetica"])
    )
    page = run([system_tool("pdftoppm", "poppler-utils"), "-r", "200", "-gray", "-png", str(line)], LIMIT_SECONDS).out
    counts = [count // 5 if settings.quick else count for count in ARCHIVE_PAGES]
    for count in counts:
        write_archive(scratch / f"{count}{suffix}", page, count)
    # Each archive is read for the first time, so that its index counts.
    names = {f"{count}{suffix}": count for count in counts}
    short, long = (1_000 * cpu_seconds(node, name, str(scratch / name)) / count for name, count in names.items())
    what = f"CPU per page in a {suffix} of {counts[1]:,} pages, against {counts[0]}"
    return Row(what, f"{long:.1f} ms", f"{short:.1f} ms", long / short, "≤", ARCHIVE_TARGET)


def add_rows(settings: Settings, report: Report) -> None:
    """Adds the ratios, or why they could not be measured."""
    try:
        tessdata = tessdata_folder()
        with Scratch() as scratch, Node(settings, 1, tessdata) as node:
            report.rows.append(digital_row(settings, node, scratch))
            report.rows += [archive_row(settings, node, scratch, suffix) for suffix in (".zip", ".tgz")]
            report.rows.append(scanned_row(settings, node, scratch, tessdata))
    except (Unavailable, Failed, OSError) as error:
        say(str(error))
        report.unmeasured(*DIGITAL, str(error))
