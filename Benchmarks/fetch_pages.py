#!/usr/bin/env python3
"""Downloads the public pages of the benchmarks and the scoreboard, from page_sources.csv (Benchmarks/README.md#pages).

Every download is checked against its SHA-256 before it is used. A set gets its manifest.csv last, so the benchmarks
never choose an incomplete one. Exits with status 1 if a set is incomplete; a rerun fetches only what is missing.
"""

from __future__ import annotations

import argparse
import csv
import hashlib
import http.client
import json
import re
import subprocess
import sys
import tempfile
import unicodedata
import urllib.parse
import urllib.request
from dataclasses import asdict, dataclass
from pathlib import Path
from xml.etree import ElementTree

from harness import Unavailable, system_tool
from images import FETCHED
from pdf_tags import page_tags, qpdf

SOURCES = Path(__file__).with_name("page_sources.csv")
MAXIMUM_BYTES = 16 << 20
TIMEOUT_SECONDS = 60
# Fields of a form share a line if their top edges are at most this far below that of the line's highest field.
LINE_PIXELS = 8


@dataclass(frozen=True)
class Source:
    """A row of page_sources.csv. `sha256` is that of the published file, before its `conversion`.

    The scoreboard uses the pages that have a `kind`. All pages of a `collection` have the same `split`.
    """

    set: str
    file: str
    repository: str
    commit: str
    path: str
    sha256: str
    conversion: str = ""
    language: str = ""
    cpu_seconds: str = ""
    licence: str = ""
    note: str = ""
    kind: str = ""
    collection: str = ""
    split: str = ""


def listed_sources() -> list[Source]:
    """The files of all sets."""
    with SOURCES.open(newline="", encoding="utf-8") as file:
        return [Source(**row) for row in csv.DictReader(file)]


def published_file(source: Source, origin: str | Path) -> bytes:
    """The content of a source, from a server's URL or from local git clones at a path with {owner} and {name}."""
    if isinstance(origin, Path):
        owner, name = source.repository.split("/")
        command = [system_tool("git", "git", "score"), "-C", str(origin).format(owner=owner, name=name),
                   "cat-file", "blob", f"{source.commit}:{source.path}"]
        return subprocess.check_output(command, timeout=TIMEOUT_SECONDS)
    url = f"{origin.rstrip('/')}/{source.repository}/{source.commit}/{urllib.parse.quote(source.path)}"
    with urllib.request.urlopen(url, timeout=TIMEOUT_SECONDS) as response:
        return bytes(response.read(MAXIMUM_BYTES))


def download(source: Source, origin: str | Path, cache: Path) -> bytes:
    """The verified content of a source, from the cache if it is intact there."""
    kept = cache / source.sha256
    if kept.is_file() and hashlib.sha256(content := kept.read_bytes()).hexdigest() == source.sha256:
        return content
    content = published_file(source, origin)
    if (digest := hashlib.sha256(content).hexdigest()) != source.sha256:
        raise ValueError(f"its SHA-256 is {digest}, not {source.sha256}")
    cache.mkdir(parents=True, exist_ok=True)
    kept.write_bytes(content)
    return content


def form_lines(annotation: bytes) -> list[str]:
    """The fields of a FUNSD annotation in reading order."""
    fields = sorted((field["box"][1], field["box"][0], field["text"])
                    for field in json.loads(annotation)["form"] if field["text"].strip())
    lines: list[list[tuple[int, str]]] = []
    line_top = 0
    for top, left, text in fields:
        if not lines or top - line_top > LINE_PIXELS:
            lines.append([])
            line_top = top
        lines[-1].append((left, text))
    return [" ".join(text for _, text in sorted(line)) for line in lines]


def part_of_pdf(content: bytes, part: str, page: int) -> bytes:
    """A page as a PDF of its own (`extract`), or its structure tags as JSON (`tags`).

    The extracted page has no tags, so they remain a witness that the product cannot see.
    """
    with tempfile.TemporaryDirectory() as folder:
        pdf = Path(folder, "source.pdf")
        pdf.write_bytes(content)
        if part == "tags":
            return json.dumps(asdict(page_tags(pdf, page))).encode()
        return qpdf("--deterministic-id", "--empty", "--pages", pdf, str(page), "--", "-")


def converted(content: bytes, conversion: str) -> bytes:
    """The page or plain transcription that a published file holds."""
    match conversion.split():
        case []:
            return content
        case ["bytes", start, count]:
            # A JPEG inside a PDF, or the first page of a transcription.
            return content[int(start):int(start) + int(count)]
        case ["render", dpi]:
            command = [system_tool("pdftoppm", "poppler-utils"), "-r", dpi, "-l", "1", "-gray", "-jpeg", "-"]
            return subprocess.check_output(command, input=content, timeout=TIMEOUT_SECONDS)
        case ["extract" | "tags" as part, page]:
            return part_of_pdf(content, part, int(page))
        case ["brackets"]:
            # Transcribers put marginal notes in [*…*] and guesses in […?].
            lines = re.sub(r"\[\*?|[*?]*\]", "", content.decode()).splitlines()
        case ["alto"]:
            lines = [" ".join(word.get("CONTENT", "") for word in line.iterfind("{*}String"))
                     for line in ElementTree.fromstring(content).iterfind(".//{*}TextLine")]
        case ["page"]:
            # Of a line's alternatives, the one with the lowest index is the main text.
            lines = [min(line.findall("{*}TextEquiv"), key=lambda text: int(text.get("index", "0")), default=line)
                     .findtext("{*}Unicode", "") for line in ElementTree.fromstring(content).iterfind(".//{*}TextLine")]
        case ["funsd"]:
            lines = form_lines(content)
        case _:
            raise ValueError(f"unknown conversion {conversion!r}")
    return unicodedata.normalize("NFC", "".join(f"{line}\n" for line in lines)).encode()


def fetch_set(sources: list[Source], origin: str | Path, folder: Path) -> list[str]:
    """Fills the folder of one set. Returns a message for each file that failed."""
    manifest = folder / "manifest.csv"
    manifest.unlink(missing_ok=True)
    failures = []
    for source in sources:
        try:
            content = converted(download(source, origin, folder.parent / "downloads"), source.conversion)
            (folder / source.file).parent.mkdir(parents=True, exist_ok=True)
            (folder / source.file).write_bytes(content)
        except (OSError, ValueError, Unavailable, http.client.HTTPException, subprocess.SubprocessError) as error:
            failures.append(f"{source.path} of {source.repository}: {error}")
    if not failures:
        with manifest.open("w", newline="", encoding="utf-8") as file:
            writer = csv.writer(file)
            writer.writerow(["path", "language", "truth", "cpu_seconds", "licence"])
            for image in (source for source in sources if source.file.startswith("images/")):
                truth = f"truth/{Path(image.file).name}.txt"
                writer.writerow([image.file, image.language, truth if (folder / truth).is_file() else "",
                                 image.cpu_seconds, image.licence])
    return failures


def main() -> int:
    """Returns the exit status."""
    sources = listed_sources()
    names = sorted({source.set for source in sources})
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sets", nargs="*", metavar="SET", help=f"{', '.join(names)} (default: all)")
    parser.add_argument("--to", type=Path, default=FETCHED, help="folder for the sets (default: %(default)s)")
    parser.add_argument("--server", default="https://raw.githubusercontent.com",
                        help="serves REPOSITORY/COMMIT/PATH (default: %(default)s)")
    parser.add_argument("--clones", type=Path, metavar="PATTERN",
                        help="read local git clones instead, such as 'clones/{owner}/{name}'")
    arguments = parser.parse_args()
    if unknown := sorted(set(arguments.sets) - set(names)):
        parser.error(f"no set {', '.join(unknown)}; there are {', '.join(names)}")
    status = 0
    for name in arguments.sets or names:
        chosen = [source for source in sources if source.set == name]
        print(f"fetching {len(chosen)} files into {arguments.to / name}", flush=True)
        if failures := fetch_set(chosen, arguments.clones or arguments.server, arguments.to / name):
            print(*failures, f"error: {name} is incomplete, so the benchmarks ignore it", sep="\n", file=sys.stderr)
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
