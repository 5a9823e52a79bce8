"""How many surnames of transcribed lists and handwritten pages each kind of search finds, and how many hits are wrong.

In a list, a surname is a capitalised word before the first comma of a line, behind at most a number and initials. In
handwriting, it is a rare capitalised word. Each is searched for in all pages of its kind.

A hit is right if the transcription of its page has the name, unless its snippet marks only other
words of that transcription: the page was then found by way of a similar name. Every other hit is wrong.
"""

from __future__ import annotations

import csv
import http.client
import json
import os
import re
import shutil
import unicodedata
from collections import Counter
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from harness import ROOT, Failed, Report, Row, Settings, Unavailable, free_port, say
from images import FETCHED, Image, installed_languages, load_images, tessdata_folder, write_manifest
from node_process import Node

SETS = ("corpus-archive", "corpus-columns", "corpus-registers")
# A page is a list of names if so many of its lines, and this share of them, begin with a surname.
LEAST_NAMES = 10
LEAST_SHARE = 0.2
QUALITIES = ("plain", "better")
HIT_LIMIT = 500
SURNAME = re.compile(r"^[\d\s]*(?:(?:Hr|[A-Z]|v)\.? +)*([A-ZÄÖÜ][^\W\d_]{2,}),", re.MULTILINE)
CAPITALISED = re.compile(r"\b[A-ZÉ][a-zà-ÿ]{3,}\b")
# So many words of a language's word list are not rare.
COMMON_WORDS = 10_000
# By kind of search, what follows the name, and further parameters.
SEARCHES: dict[str, tuple[str, dict[str, str]]] = {"exact": ("", {}), "near": ("~", {}), "name": ("", {"name": "true"})}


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
            text = transcription(image)
            if len(SURNAME.findall(text)) >= max(LEAST_NAMES, LEAST_SHARE * len(text.splitlines())):
                pages.setdefault(folder.name, []).append(image)
    return pages


def search(port: int, name: str, kind: str, batch: str) -> list[Any]:
    """The hits, over HTTP: thousands of commands would take minutes."""
    suffix, more = SEARCHES[kind]
    query = name + suffix
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("GET", "/api/search?" + urlencode({"q": query, "batch": batch, "limit": HIT_LIMIT} | more))
        response = connection.getresponse()
        answer = json.load(response)
    if response.status != http.client.OK or answer["has_more"]:
        raise Failed(f"the search for {query} is incomplete: status {response.status}")
    return list(answer["hits"])


def transcription(page: Image) -> str:
    return page.truth.read_text(encoding="utf-8") if page.truth else ""


def tally(port: int, batch: str, kind: str, names: dict[Image, set[str]]) -> dict[str, Counter[str]]:
    """Searches for each name. Counts for each page its names, those that were found, its hits and the wrong ones."""
    words = {str(page.path): words_of(transcription(page)) for page in names}
    listed = {str(page.path): own for page, own in names.items()}
    counts = {source: Counter(names=len(own)) for source, own in listed.items()}
    for name in sorted({name for own in listed.values() for name in own}):
        for hit in search(port, name, kind, batch):
            source, wanted = hit["source"], words_of(name)
            if source not in words:
                continue
            marked = words_of(" ".join(part["text"] for part in hit["snippet"] if part["is_match"]))
            is_right = wanted <= words[source] and (hit["exact"] or not marked <= words[source] - wanted)
            counts[source].update(hits=1, wrong=not is_right, found=is_right and name in listed[source])
    return counts


def add_tallies(report: Report, port: int, quality: str, sets: dict[str, list[Image]],
                names: dict[Image, set[str]]) -> None:
    """A row for each kind of search and each set. The batch is called like its quality."""
    for kind in SEARCHES:
        counts = tally(port, quality, kind, names)
        for name, some in sets.items():
            total: Counter[str] = sum((counts[str(page.path)] for page in some), Counter())
            report.rows.append(Row(
                f"surnames of {name} (pages: {len(some)}) that {kind} search finds at {quality}",
                f"{total['found']}; {total['wrong']} of {total['hits']} hits wrong", str(total["names"]),
                total["found"] / max(1, total["names"])))


def recognise(node: Node, pages: list[Image], quality: str) -> None:
    say(f"names: {len(pages)} pages at {quality}")
    manifest = write_manifest(pages, node.folder / "pages.csv")
    node.command("submit", "--manifest", str(manifest), "--batch", quality, "--quality", quality)
    node.command("wait", "--batch", quality, limit_seconds=node.settings.limit_seconds)


def measure_lists(settings: Settings, report: Report) -> None:
    tessdata = tessdata_folder()
    sets = name_pages(settings, installed_languages(tessdata))
    names = {page: set(SURNAME.findall(transcription(page))) for some in sets.values() for page in some}
    if not names:
        report.notes.append("names: no transcribed lists of names; run Benchmarks/fetch_pages.py, or set BENCH_NAMES")
        return
    port = free_port()
    with Node(settings, settings.cores, tessdata, web_port=port) as node:
        for quality in QUALITIES:
            recognise(node, list(names), quality)
            add_tallies(report, port, quality, sets, names)


def rare_names(pages: list[Image], models: Path) -> dict[Image, set[str]]:
    """The capitalised words of each page that are not common in its language, and that no page has in lower case."""
    known = words_of(" ".join(word for page in pages for word in transcription(page).split() if word.islower()))
    common: dict[str, set[str]] = {}
    for language in {page.language for page in pages}:
        lists = sorted(models.glob(f"*/{language}.wordlist"))
        if not lists:
            raise Unavailable(f"{models} has no word list for {language}")
        common[language] = known | words_of(" ".join(lists[0].read_text(encoding="utf-8").split()[:COMMON_WORDS]))
    return {page: {word for word in CAPITALISED.findall(transcription(page))
                   if not words_of(word) <= common[page.language]} for page in pages}


def by_split(pages: list[Image]) -> dict[str, list[Image]]:
    """Pages that the scoreboard does not know are held out."""
    with (ROOT / "Benchmarks/page_sources.csv").open(newline="", encoding="utf-8") as file:
        tuning = {Path(row["file"]).name for row in csv.DictReader(file) if row["split"] == "tuning"}
    sets: dict[str, list[Image]] = {}
    for page in pages:
        sets.setdefault(f"{'tuning' if page.path.name in tuning else 'held-out'} handwriting", []).append(page)
    return sets


def measure_handwriting(settings: Settings, report: Report) -> None:
    folder = Path(os.environ.get("BENCH_HANDWRITING") or FETCHED / "corpus-handwriting")
    if not (folder / "manifest.csv").is_file():
        report.notes.append("names: no handwritten pages; run Benchmarks/fetch_pages.py, or set BENCH_HANDWRITING")
        return
    tessdata, port = tessdata_folder(), free_port()
    images = load_images(replace(settings, corpus=folder), installed_languages(tessdata), "names")[1]
    pages = [page for page in images if page.truth]
    with Node(settings, settings.cores, tessdata, web_port=port, has_own_models=True) as node:
        models = node.folder / "models"
        if installed := os.environ.get("BENCH_MODEL_DIR"):
            shutil.copytree(installed, models, dirs_exist_ok=True)
        else:
            languages = sorted({page.language for page in pages})
            node.command("models", "install", "handwriting", *languages, limit_seconds=900)
        node.restart()
        recognise(node, pages, "auto")
        names = rare_names(pages, models)
        # Each split is a collection of its own, so that the tuning pages have no effect on the others' result.
        for split, some in by_split(pages).items():
            add_tallies(report, port, "auto", {split: some}, {page: names[page] for page in some})


def add_rows(settings: Settings, report: Report) -> None:
    for part in measure_lists, measure_handwriting:
        try:
            part(settings, report)
        except (Unavailable, Failed, OSError, KeyError, ValueError) as error:
            say(str(error))
            report.rows.append(Row("surnames that search finds", "–", "–", note=str(error)))
