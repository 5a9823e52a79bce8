"""What `adapt` gains and costs on three public collections (Benchmarks/README.md#methods)."""

from __future__ import annotations

import json
import re
import unicodedata
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from statistics import mean

from harness import (
    Ran,
    Report,
    Row,
    Scratch,
    Settings,
    Unavailable,
    product_binary,
    recogniser_environment,
    run,
    say,
    system_tool,
)
from images import FETCHED, installed_languages, tessdata_folder

PAGES = FETCHED / "corpus-adapt"
LANGUAGES = ["fra", "deu", "dan"]
TYPESCRIPTS = ["deu", "dan"]
# By the number of transcribed pages: the most missed words that may remain, as a share of the base model's.
TARGETS = {5: 0.75, 20: 0.55, 0: 0.8}
# `tesseract` reads every so many of the 20 training pages.
TESSERACT_STEP = 2


def words(text: str) -> Counter[str]:
    """Long s and ligatures are conventions, and the German transcriptions have Cyrillic letters for some umlauts."""
    plain = unicodedata.normalize("NFKC", text.replace("\u0364", "\u0308"))
    return Counter(re.findall(r"\w+", plain.translate(str.maketrans("\u04d3\u04e7\u04d2\u04e6", "äöÄÖ"))))


@dataclass
class Collection:
    """The pages of one language, and a model directory of their own."""

    language: str
    settings: Settings
    folder: Path
    notes: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        for name in self.language, "osd":
            (self.folder / f"{name}.traineddata").symlink_to(Path(tessdata_folder(), f"{name}.traineddata").resolve())
        (self.folder / "cluster.conf").write_text("")

    def pages(self, use: str) -> list[Path]:
        return sorted((PAGES / "images").glob(f"{self.language}_{use}_*"))

    def run(self, *arguments: str | Path, accept: tuple[int, ...] = (0,)) -> Ran:
        environment = recogniser_environment() | {"TESSDATA_PREFIX": str(self.folder), "HOME": str(self.folder)}
        return run(list(map(str, arguments)), self.settings.limit_seconds, accept=accept, env=environment,
                   cwd=self.folder)

    def adapt(self, transcribed: int) -> tuple[str, float]:
        """The model that the user has afterwards, which is the base if nothing improved, and the CPU seconds."""
        name = f"adapted{transcribed}"
        truth = ["--truth", str(PAGES / "truth")] if transcribed else []
        ran = self.run(product_binary(self.settings, "node"), "adapt", *self.pages("train")[:transcribed or None],
                       *truth, "--language", self.language, "--name", name, "-j", "1", "--json", accept=(0, 1))
        if ran.code == 0:
            return name, ran.cpu_seconds
        if json.loads(ran.out or "{}").get("error", {}).get("code") != "not_improved":
            raise Unavailable(ran.errors)
        self.notes.append(f"{self.language}, {transcribed} transcribed pages: no model was installed")
        return self.language, ran.cpu_seconds

    def read(self, use: str, model: str) -> tuple[float, float]:
        """The percentage of the transcriptions' words that are missed, and the CPU seconds per page."""
        pages = self.pages(use)
        with Scratch() as texts:
            ran = self.run(product_binary(self.settings, "node"), "run", *pages, "--to", texts, "--strip-extension",
                           "--language", model, "--quality", "better", "-j", "1")
            pairs = [(words((PAGES / "truth" / f"{page.name}.txt").read_text()),
                      words((texts / f"{page.stem}.txt").read_text())) for page in pages]
        missed = sum((truth - text).total() for truth, text in pairs)
        return 100 * missed / sum(truth.total() for truth, _ in pairs), ran.cpu_seconds / len(pages)

    def tesseract_seconds(self) -> float:
        """The CPU seconds of the `tesseract` command per training page."""
        return mean(self.run(system_tool("tesseract", "tesseract-ocr"), page, "-", "-l", self.language).cpu_seconds
                    for page in self.pages("train")[::TESSERACT_STEP])


def measure(collection: Collection) -> dict[str, tuple[float, float]]:
    """For each row, our value and the one that it is compared with."""
    base = collection.language
    values = {}
    before, _ = collection.read("test", base)
    unrelated = []
    for transcribed in TARGETS:
        if transcribed == 0 and base not in TYPESCRIPTS:
            continue
        model, seconds = collection.adapt(transcribed)
        after, _ = collection.read("test", model)
        say(f"adapt: {base}, {transcribed} transcribed pages: {before:.2f} to {after:.2f} % missed, {seconds:.0f} s")
        values[f"missed{transcribed}"] = after, before
        if collection.pages("unrelated"):
            unrelated.append(collection.read("unrelated", model)[0])
        if transcribed == 20:
            values["training"] = seconds, 100 * collection.tesseract_seconds()
            turns = [collection.read("test", name)[1] for name in (model, base) * collection.settings.rounds]
            values["reading"] = min(turns[::2]), min(turns[1::2])
    if unrelated:
        values["unrelated"] = max(unrelated), collection.read("unrelated", base)[0]
    return values


def add_rows(settings: Settings, report: Report) -> None:
    rows = [(f"missed{count}", f"missed words after {count} transcribed pages", "%", target)
            for count, target in TARGETS.items()]
    rows += [("unrelated", "missed words on unrelated pages, points added by the worst model", "%", 0.5),
             ("training", "CPU for 20 pages, against tesseract on 100", "s", 1),
             ("reading", "CPU per page, against the base model", "s", 1.05)]
    languages = LANGUAGES[1:2] if settings.quick else LANGUAGES
    try:
        if not (PAGES / "manifest.csv").is_file():
            raise Unavailable(f"the pages are missing: run Benchmarks/fetch_pages.py {PAGES.name}")
        if missing := set(languages) - installed_languages(tessdata_folder()):
            raise Unavailable(f"no model for {', '.join(sorted(missing))}: run scripts/install-packages.sh bench")
        for language in languages:
            with Scratch() as folder:
                report.values[language] = measure(Collection(language, settings, folder, report.notes))
    except Unavailable as error:
        for _, what, _, target in rows:
            report.unmeasured(f"adapt: {what}", "≤", target, str(error))
        return
    for key, what, unit, target in rows:
        found = {language: values[key] for language, values in report.values.items() if key in values}
        ours, theirs = (", ".join(f"{pair[side]:.2f}" for pair in found.values()) + f" {unit}" for side in (0, 1))
        result = mean(new - old if key == "unrelated" else new / old for new, old in found.values())
        report.rows.append(Row(f"adapt: {what} ({', '.join(found)})", ours, theirs, result, "≤", target))
