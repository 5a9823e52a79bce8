"""How many surnames of transcribed directories and registers exact and near search find, and how many hits are wrong.

A surname is a capitalised word before the first comma of a line, behind at most a number and initials. Each is searched
for in all pages. A hit is right if the transcription of its page has the name, unless its snippet marks only other
words of that transcription: the page was then found by way of a similar name. Every other hit is wrong.
"""

from __future__ import annotations

import http.client
import json
import os
import re
import unicodedata
from collections import Counter
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from harness import Failed, Report, Row, Settings, Unavailable, free_port, say
from images import FETCHED, Image, installed_languages, load_images, tessdata_folder, write_manifest
from node_process import Node

SETS = ("corpus-archive", "corpus-columns", "corpus-registers")
# A page is a list of names if so many of its lines, and this share of them, begin with a surname.
LEAST_NAMES = 10
LEAST_SHARE = 0.2
QUALITIES = ("plain", "better")
HIT_LIMIT = 500
SURNAME = re.compile(r"^[\d\s]*(?:(?:Hr|[A-Z]|v)\.? +)*([A-ZÄÖÜ][^\W\d_]{2,}),", re.MULTILINE)


def words_of(text: str) -> set[str]:
    """Without case and accents, as search compares them."""
    plain = "".join(letter for letter in unicodedata.normalize("NFKD", text) if not unicodedata.combining(letter))
    return set(re.findall(r"[^\W_]+", plain.casefold()))


def name_pages(settings: Settings, languages: set[str]) -> dict[str, list[Image]]:
    """By set, the transcribed lists of names in BENCH_NAMES, or else in the public sets that were fetched."""
    named = [Path(folder) for folder in os.environ.get("BENCH_NAMES", "").split(":") if folder]
    pages: dict[str, list[Image]] = {}
    for folder in named or [FETCHED / name for name in SETS if (FETCHED / name / "manifest.csv").is_file()]:
        for image in load_images(replace(settings, corpus=folder), languages, "names")[1]:
            text = image.truth.read_text(encoding="utf-8") if image.truth else ""
            if len(SURNAME.findall(text)) >= max(LEAST_NAMES, LEAST_SHARE * len(text.splitlines())):
                pages.setdefault(folder.name, []).append(image)
    return pages


def search(port: int, query: str, batch: str) -> list[Any]:
    """The hits, over HTTP: thousands of commands would take minutes."""
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("GET", "/api/search?" + urlencode({"q": query, "batch": batch, "limit": HIT_LIMIT}))
        response = connection.getresponse()
        answer = json.load(response)
    if response.status != http.client.OK or answer["has_more"]:
        raise Failed(f"the search for {query} is incomplete: status {response.status}")
    return list(answer["hits"])


def tally(port: int, batch: str, suffix: str, truths: dict[str, str]) -> dict[str, Counter[str]]:
    """Searches for each name. Counts for each page its names, those that were found, its hits and the wrong ones."""
    words = {source: words_of(text) for source, text in truths.items()}
    listed = {source: set(SURNAME.findall(text)) for source, text in truths.items()}
    counts = {source: Counter(names=len(names)) for source, names in listed.items()}
    for name in sorted({name for names in listed.values() for name in names}):
        for hit in search(port, name + suffix, batch):
            source, wanted = hit["source"], words_of(name)
            marked = words_of(" ".join(part["text"] for part in hit["snippet"] if part["is_match"]))
            is_right = wanted <= words[source] and (hit["exact"] or not marked <= words[source] - wanted)
            counts[source].update(hits=1, wrong=not is_right, found=is_right and name in listed[source])
    return counts


def measure(settings: Settings, report: Report) -> None:
    tessdata = tessdata_folder()
    sets = name_pages(settings, installed_languages(tessdata))
    pages = [page for some in sets.values() for page in some]
    if not pages:
        report.notes.append("names: no transcribed lists of names; run Benchmarks/fetch_pages.py, or set BENCH_NAMES")
        return
    truths = {str(page.path): page.truth.read_text(encoding="utf-8") for page in pages if page.truth}
    port = free_port()
    with Node(settings, settings.cores, tessdata, web_port=port) as node:
        manifest = write_manifest(pages, node.folder / "pages.csv")
        for quality in QUALITIES:
            say(f"names: {len(pages)} pages at {quality}")
            node.command("submit", "--manifest", str(manifest), "--batch", quality, "--quality", quality)
            node.command("wait", "--batch", quality, limit_seconds=settings.limit_seconds)
            for what, suffix in ("exact", ""), ("near", "~"):
                counts = tally(port, quality, suffix, truths)
                for name, some in sets.items():
                    total: Counter[str] = sum((counts[str(page.path)] for page in some), Counter())
                    report.rows.append(Row(
                        f"surnames of {name} (pages: {len(some)}) that {what} search finds at {quality}",
                        f"{total['found']}; {total['wrong']} of {total['hits']} hits wrong", str(total["names"]),
                        total["found"] / total["names"]))


def add_rows(settings: Settings, report: Report) -> None:
    try:
        measure(settings, report)
    except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
        say(str(error))
        report.rows.append(Row("surnames that search finds", "–", "–", note=str(error)))
