"""Pages in an unsteady, joined script, which Tesseract cannot read and the handwriting model can."""

from __future__ import annotations

import io
import math
import random
from typing import NamedTuple

from PIL import Image, ImageDraw, ImageFont

FONT = "/usr/share/fonts/opentype/urw-base35/Z003-MediumItalic.otf"
DPI, SIZE, LEADING, MARGIN, WIDTH = 200, 56, 96, 70, 1200
SLANT, LETTER_OVERLAP = 0.65, 0.2
LETTER = [
    "my dear brother arrived here last night",
    "with the children and their mother",
    "they will remain until the spring",
    "when the house near the river is ready",
]


class Written(NamedTuple):
    """A word and its box in pixels."""

    text: str
    left: float
    top: float
    right: float
    bottom: float


def word_image(text: str, generator: random.Random) -> Image.Image:
    """White on black, with the baseline `SIZE` pixels from the top."""
    image = Image.new("L", (SIZE * (len(text) + 2), 2 * SIZE))
    x = SIZE / 2
    for letter in text:
        font = ImageFont.truetype(FONT, SIZE * generator.uniform(0.88, 1.15))
        ImageDraw.Draw(image).text((x, SIZE + generator.uniform(-2.5, 2.5)), letter, 255, font, anchor="ls")
        x += font.getlength(letter) * (1 - LETTER_OVERLAP)
    shear = (1, SLANT, -SLANT * SIZE, 0, 1, 0)
    return image.transform(image.size, Image.Transform.AFFINE, shear, Image.Resampling.BILINEAR)


def written(lines: list[str], seed: int = 0, slope: float = 0) -> tuple[bytes, list[Written]]:
    """A PNG of wavy lines, and where its words are."""
    generator = random.Random(seed)
    page = Image.new("L", (WIDTH, LEADING * len(lines) + 2 * MARGIN), 235)
    words = []
    for row, line in enumerate(lines):
        x, phase = MARGIN + generator.randrange(30), generator.uniform(0, math.tau)
        for text in line.split():
            ink = word_image(text, generator)
            left, top, right, bottom = ink.getbbox() or (0, 0, 0, 0)
            y = MARGIN + LEADING * row + round(7 * math.sin(phase + x / 150) + slope * (x - WIDTH / 2))
            page.paste(40, (x - left, y), ink)
            words.append(Written(text, x, y + top, x + right - left, y + bottom))
            x += right - left + generator.randrange(18, 30)
    file = io.BytesIO()
    page.save(file, "PNG", dpi=(DPI, DPI))
    return file.getvalue(), words
