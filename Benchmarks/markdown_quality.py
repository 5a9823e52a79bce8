#!/usr/bin/env python3
"""Checks that rendered Markdown has the words of the text, and scores its headings and table cells against Docling's.

FOLDER is the output of `run --format text,markdown`. Words may differ only by joins at the ends of lines. Headings and
cells are compared by their letters and digits, whatever their level or position. The exit status is 1 if words differ.
"""

from __future__ import annotations

import argparse
import re
import sys
import unicodedata
from collections import Counter
from html.parser import HTMLParser
from pathlib import Path

from harness import Failed, Unavailable, run, system_tool

KINDS = {"td": "cells", "th": "cells"} | {f"h{level}": "headings" for level in range(1, 7)}
BLOCKS = {"p", "ul", "ol", "li", "table", "thead", "tbody", "tr", *KINDS}
HYPHENS = "-=\xac\xad\u2010\u2011\u2e17"
#: Stands for a bullet that the renderer draws.
BULLET = "\0"


class Rendering(HTMLParser):
    """What a browser shows of a Markdown file, with the numbers and bullets of its lists."""

    def __init__(self, file: Path) -> None:
        super().__init__()
        self.text: str = ""
        self.tags: set[str] = set()
        self.found: dict[str, Counter[str]] = {kind: Counter() for kind in KINDS.values()}
        self.start: int = 0
        self.counters: list[int | None] = []
        command = [system_tool("cmark-gfm", "cmark-gfm", "test"), "--unsafe", "-e", "table", "-e", "strikethrough"]
        self.feed(run([*command, str(file)], 60).out.decode())

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.add(tag)
        if tag in KINDS:
            self.start = len(self.text)
        elif tag in ("ol", "ul"):
            self.counters.append(int(dict(attrs).get("start") or 1) if tag == "ol" else None)
        elif tag == "li":
            number = self.counters[-1]
            self.text += f"{BULLET} " if number is None else f"{number}. "
            self.counters[-1] = None if number is None else number + 1

    def handle_endtag(self, tag: str) -> None:
        if tag in ("ol", "ul"):
            self.counters.pop()
        elif tag in KINDS and (key := re.sub(r"\W", "", unicodedata.normalize("NFKC", self.text[self.start :]))):
            self.found[KINDS[tag]][key] += 1

    def handle_data(self, data: str) -> None:
        self.text += data


def first_difference(text: str, shown: str) -> str | None:
    """The first line of the text that the rendering does not continue with, or what the rendering adds."""
    shown, place = " ".join(shown.split()), 0
    for line in filter(None, (" ".join(line.split()) for line in re.split("[\n\f]", text))):
        forms = [line, re.sub(r"^(\d+)\)", r"\1.", line), f"{BULLET} {line}", re.sub(r"^\W ?", f"{BULLET} ", line)]
        forms += [form[:-1] for form in forms if len(line) > 1 and line[-1] in HYPHENS]
        form = next((form for form in forms if shown.startswith(form, place)), None)
        if form is None:
            return f"{line!r} became {shown[place : place + len(line)]!r}"
        place += len(form)
        if shown[place : place + 1] in ("", " "):
            place += 1
        elif line[-1] not in HYPHENS and unicodedata.east_asian_width(line[-1]) not in "WFH":
            return f"{line!r} lacks the space after it"
    return shown[place:] or None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--docling", type=Path, help="tests/data/pdf/groundtruth in a checkout of Docling")
    parser.add_argument("--verbose", action="store_true", help="list the headings and cells that only one side has")
    arguments = parser.parse_args()
    texts, faults = sorted(arguments.folder.rglob("*.txt")), 0
    counts: dict[str, Counter[str]] = {}
    for text in texts:
        ours = Rendering(text.with_suffix(".md"))
        if problem := ours.tags - BLOCKS or first_difference(text.read_text(), ours.text):
            faults += 1
            print(f"{text}: {problem}")
        if not arguments.docling or not (expected := arguments.docling / f"{Path(text.stem).stem}.md").exists():
            continue
        for kind, theirs in Rendering(expected).found.items():
            own = ours.found[kind]
            counts.setdefault(kind, Counter()).update(
                files=1, ours=own.total(), theirs=theirs.total(), both=(own & theirs).total()
            )
            if arguments.verbose and own != theirs:
                print(f"{text.stem}, {kind}\n  only ours: {list(own - theirs)}\n  only theirs: {list(theirs - own)}")
    print(f"{len(texts) - faults} of {len(texts)} documents have the words of their text")
    for kind, count in counts.items():
        print(f"{kind} in {count['files']} files: precision {count['both']} of {count['ours']}, "
              f"recall {count['both']} of {count['theirs']}")
    return 1 if faults or not texts else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Failed, Unavailable) as error:
        sys.exit(f"bench: {error}")
