"""Sets text on a page, keeps its ground truth, and ages the page like a scan. All randomness is seeded."""

from __future__ import annotations

import math
import random
import zlib
from typing import Any

import numpy as np
from PIL import Image, ImageDraw, ImageFilter, ImageFont

# A Pillow image. The linters run without Pillow and so cannot see its types.
Picture = Any

FONTS = "/usr/share/fonts/truetype/"
SERIF = "liberation2/LiberationSerif-Regular.ttf"
BOLD = "liberation2/LiberationSerif-Bold.ttf"
SANS = "liberation2/LiberationSans-Regular.ttf"
TYPEWRITER = "freefont/FreeMonoBold.ttf"


def font(name: str, size: int) -> Any:
    """A font of a Debian package (scripts/install-packages.sh samples), `size` pixels high."""
    return ImageFont.truetype(FONTS + name, size)


class Page:
    """A white page that is filled from the top. `lines` is the text on it, in reading order."""

    def __init__(self, width: int, height: int, margin: int, size: int, face: str = SERIF) -> None:
        self.image: Picture = Image.new("L", (width, height), 255)
        self.draw = ImageDraw.Draw(self.image)
        self.left, self.right, self.y = margin, width - margin, margin
        self.size, self.face = size, face
        self.lines: list[str] = []

    @property
    def truth(self) -> str:
        """The ground truth: one line of text for each printed line."""
        return "\n".join(self.lines).strip() + "\n"

    def line(self, text: str, face: str | None = None, scale: float = 1, align: str = "l") -> None:
        """Sets one line at the left (l), in the middle (m) or at the right (r) of the current column."""
        size = round(self.size * scale)
        x = {"l": self.left, "m": (self.left + self.right) // 2, "r": self.right}[align]
        self.put(x, text, font(face or self.face, size), align)
        self.lines.append(text)
        self.y += round(size * 1.4)

    def put(self, x: int, text: str, face: Any, align: str = "l") -> None:
        """Draws text on the current line. Raises ValueError if it leaves the page, which would falsify the truth."""
        place, anchor = (x, self.y + face.size), align + "s"
        left, _, right, bottom = self.draw.textbbox(place, text, font=face, anchor=anchor)
        if left < 0 or right > self.image.width or bottom > self.image.height:
            raise ValueError(f"does not fit on the page: {text}")
        self.draw.text(place, text, font=face, fill=0, anchor=anchor)

    def gap(self) -> None:
        """Leaves space between two paragraphs."""
        self.lines.append("")
        self.y += round(self.size * 0.8)

    def rule(self) -> None:
        """Draws a line across the current column."""
        self.draw.line((self.left, self.y + 6, self.right, self.y + 6), fill=0, width=2)
        self.y += 16

    def paragraphs(self, text: str, align: str = "l") -> None:
        """Sets each line of `text` as a paragraph, wrapped at spaces; an empty line is a gap."""
        face = font(self.face, self.size)
        for paragraph in text.split("\n"):
            if not paragraph:
                self.gap()
                continue
            line, *words = paragraph.split(" ")
            for word in words:
                if face.getlength(f"{line} {word}") > self.right - self.left:
                    self.line(line, align=align)
                    line = word
                else:
                    line += " " + word
            self.line(line, align=align)


def seed_of(name: str) -> int:
    """A seed that depends only on a name, so that adding a page changes no other."""
    return zlib.crc32(name.encode())


def _noise(generator: Any, size: tuple[int, int], grain: int) -> Any:
    """Noise of about unit deviation that varies over `grain` pixels."""
    coarse = generator.standard_normal((size[1] // grain + 2, size[0] // grain + 2)).astype(np.float32)
    return np.asarray(Image.fromarray(coarse).resize(size, Image.BICUBIC))


def aged(image: Picture, name: str, skew: float = 0, wear: float = 1, specks: int = 0) -> Picture:
    """A greyscale scan of the page: skewed by `skew` degrees, with uneven ink, dust, soft focus and sensor noise."""
    generator = np.random.RandomState(seed_of(name))
    image = image.rotate(skew, Image.BICUBIC, fillcolor=255)
    draw = ImageDraw.Draw(image)
    for _ in range(specks):
        x, y, radius = generator.randint(image.width), generator.randint(image.height), generator.uniform(0.5, 1.7)
        draw.ellipse((x - radius, y - radius, x + radius, y + radius), fill=40)
    ink = 1 - np.asarray(image.filter(ImageFilter.GaussianBlur(0.5 + 0.2 * wear)), dtype=np.float32) / 255
    ink *= 1 + wear * (0.09 * _noise(generator, image.size, 24) + 0.10 * _noise(generator, image.size, 2))
    grey = 255 * (1 - ink) + 2 * wear * _noise(generator, image.size, 2)
    return Image.fromarray(np.clip(grey, 0, 255).astype(np.uint8))


def bitonal(image: Picture) -> Picture:
    """Black and white, as a document scanner or a fax machine delivers it."""
    return image.point(lambda value: 255 if value > 150 else 0).convert("1", dither=Image.NONE)


def on_paper(image: Picture, name: str) -> Picture:
    """In colour: blue-black ink on yellowed, stained paper with a fold across the middle."""
    generator = np.random.RandomState(seed_of(name))
    rows = np.arange(image.height, dtype=np.float32)[:, None]
    shade = 1 + 0.015 * _noise(generator, image.size, 160) - 0.07 * np.exp(-(((rows - image.height / 2) / 5) ** 2))
    light = (np.asarray(image, dtype=np.float32) / 255)[..., None]
    colour = light * shade[..., None] * np.array([238, 226, 196]) + (1 - light) * np.array([38, 34, 58])
    return Image.fromarray(np.clip(colour, 0, 255).astype(np.uint8))


def scribble(page: Page, name: str, height: int) -> None:
    """Adds a line of loops that looks like handwriting but is not text."""
    chance = random.Random(seed_of(name))
    x = float(page.left)
    while x < page.right - 3 * height:
        points = []
        for _ in range(chance.randint(2, 4)):
            rise, width = chance.uniform(0.4, 1) * height, chance.uniform(0.3, 0.5) * height
            for step in range(16):
                angle = step / 16 * math.tau
                points.append((x + width * (step / 16 + 0.45 * math.sin(angle)),
                               page.y + height - rise * (1 - math.cos(angle)) / 2))
            x += width
        page.draw.line(points, fill=0, width=max(2, height // 20))
        x += height / 2
    page.y += round(height * 1.5)
