#!/usr/bin/env python3
"""Reads scans at `--quality better`, also slightly scaled and rotated, and lists those whose structure changes.

A page changes if a copy loses a quarter of the table rows of another, or moves a tenth of the words. Needs Pillow.
Each such page is shown with the number of its copies that are listed for review.
"""

from __future__ import annotations

import argparse
import re
import sys
import unicodedata
from collections import Counter
from difflib import SequenceMatcher
from pathlib import Path

from PIL import Image

from harness import Failed, Scratch, Settings, Unavailable, exit_on_signals, results_folder
from images import installed_languages, load_images, tessdata_folder
from node_process import Node

# Scale and degrees.
CHANGES = ((1, 0), (0.9, 0.4), (1.1, -0.4))
LEAST_ROW_SHARE, LEAST_ORDER_SHARE = 0.75, 0.9
LIMIT_SECONDS = 600


def order_share(one: str, other: str) -> float:
    """Of the words that both texts have exactly once, those that are in the same order."""
    # A vowel point would cut its word into pieces, which match by chance.
    plain = ("".join(letter for letter in text if not unicodedata.combining(letter)) for text in (one, other))
    counts = [Counter(re.findall(r"\w{4,}", text.lower())) for text in plain]
    first, second = ([word for word in own if counts[0][word] == counts[1][word] == 1] for own in counts)
    return SequenceMatcher(None, first, second, autojunk=False).ratio()


def read_copies(node: Node, scan: Path, language: str, output: Path) -> tuple[list[str], int]:
    """The text of each of `CHANGES`, and how many of them are listed for review."""
    page = Image.open(scan).convert("L")
    with Scratch() as folder:
        for index, (scale, degrees) in enumerate(CHANGES):
            copy = page.resize([round(side * scale) for side in page.size])
            copy = copy.rotate(degrees, Image.BILINEAR, fillcolor=page.getpixel((0, 0)))
            copy.save(folder / f"{index}.jpg", quality=92)
        report = node.command("run", str(folder), "--to", str(output), "--overwrite", "--quality", "better",
                              "-l", language, limit_seconds=LIMIT_SECONDS).errors
    listed = set(re.findall(r"(\d)\.jpg page 1\b", report))
    return [(output / f"{index}.jpg.txt").read_text() for index in range(len(CHANGES))], len(listed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folders", nargs="+")
    folders, tessdata, changed_total = parser.parse_args().folders, tessdata_folder(), 0
    with Node(Settings.from_environment(), 1, tessdata) as node:
        for folder in folders:
            name, images = load_images(Settings.from_environment(folder), installed_languages(tessdata), "stability")
            changed = stable_listed = 0
            for image in images:
                output = results_folder() / "stability" / name / image.path.name
                texts, listed = read_copies(node, image.path, image.language, output)
                rows = [sum("\t" in line for line in text.splitlines()) for text in texts]
                order = min(order_share(texts[0], text) for text in texts[1:])
                if min(rows) < LEAST_ROW_SHARE * max(rows) or order < LEAST_ORDER_SHARE:
                    print(f"  {image.path.name}: table rows {rows}, {order:.0%} of the words in order, {listed} listed",
                          flush=True)
                    changed += 1
                else:
                    stable_listed += listed > 0
            print(f"{name}: {changed} of {len(images)} pages change, and {stable_listed} others are listed", flush=True)
            changed_total += changed
    return 1 if changed_total else 0


if __name__ == "__main__":
    exit_on_signals()
    try:
        sys.exit(main())
    except (Failed, Unavailable) as error:
        sys.exit(f"bench: {error}")
