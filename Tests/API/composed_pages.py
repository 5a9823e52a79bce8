"""Seeded PDFs whose pages mix many ways to show and to hide words, with the words that a viewer shows."""

from __future__ import annotations

import random
import zlib
from collections.abc import Callable
from dataclasses import dataclass, field

from PIL import Image, ImageDraw, ImageFont
from reportlab.pdfbase.pdfmetrics import stringWidth

from documents import assembled, stream

WIDTH, HEIGHT, MARGIN, LEADING = 420, 240, 30, 24
PAGES_PER_DOCUMENT = 4
PIXELS_PER_POINT = 300 / 72
FONTS = ["Helvetica", "Times-Roman", "Courier", "Helvetica-Bold", "Times-Italic"]
LETTERHEAD = ["Harbour", "Office"]
VOCABULARY = """
account address advance autumn balance barrel bridge budget captain cargo carriage castle cellar chairman charter
clerk coast committee contract copper council county customs damage debtor deposit district engine estate evening
factory farmer ferry figure flour forest freight garden granite harvest horse island journey justice kitchen lantern
ledger letter market meadow meeting merchant minute morning motion notice number officer orchard owner parcel parish
payment pilot quarter railway receipt record repair report river sailor school season shelter signal silver station
steward storm summer survey tenant timber tower treasure valley vessel village voyage wagon warden weather weight
winter witness
"""


@dataclass
class Page:
    """Collects the drawing of a page, and what it shows."""

    document: Document
    size: int
    font: str
    operators: list[str] = field(default_factory=list)
    annotations: list[str] = field(default_factory=list)
    visible: list[str] = field(default_factory=list)
    invisible: list[str] = field(default_factory=list)
    #: The visible words that are text in a sound font.
    typeset: list[str] = field(default_factory=list)
    ways: list[str] = field(default_factory=list)

    def width(self, words: list[str]) -> float:
        return float(stringWidth(" ".join(words), self.font, self.size))

    def text(self, words: list[str], x: float, y: float, font: str = "", state: str = "") -> str:
        name = font or f"F{FONTS.index(self.font)}"
        return f"q {state} BT /{name} {self.size} Tf {x:.2f} {y:.2f} Td ({' '.join(words)}) Tj ET Q"

    def area(self, words: list[str], x: float, y: float) -> str:
        return f"{x - 1:.2f} {y - 0.35 * self.size:.2f} {self.width(words) + 2:.2f} {1.4 * self.size:.2f} re"

    def picture(self, words: list[str]) -> Image.Image:
        """The words in another typeface, with the baseline at three quarters of the height."""
        pixels = self.size * PIXELS_PER_POINT
        font = ImageFont.load_default(pixels)
        image = Image.new("L", (round(font.getlength(" ".join(words))) + 2, round(4 * pixels / 3)), 255)
        ImageDraw.Draw(image).text((1, pixels), " ".join(words), font=font, fill=0, anchor="ls")
        return image

    def placed(self, words: list[str], x: float, y: float, drawing: str) -> str:
        """Draws the unit square where the words would stand."""
        return f"q {self.width(words):.2f} 0 0 {4 * self.size / 3:.2f} {x:.2f} {y - self.size / 3:.2f} cm {drawing} Q"

    def annotate(self, words: list[str], x: float, y: float, drawing: str, flags: int) -> None:
        box = f"[{x - 2:.2f} {y - 6:.2f} {x + self.width(words) + 2:.2f} {y + 16:.2f}]"
        form = self.document.add(stream(f"/Subtype/Form/BBox{box}/Resources 3 0 R", drawing.encode()))
        self.annotations.append(f"<</Subtype/Stamp/F {flags}/Rect{box}/AP<</N {form} 0 R>>>>")


Way = Callable[[Page, list[str], float, float], str]


def typeset(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y)


def pale(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y, state="0.2 0.4 0.7 rg")


def reversed_out(page: Page, words: list[str], x: float, y: float) -> str:
    return f"q 0.2 g {page.area(words, x, y)} f Q {page.text(words, x, y, state='1 g')}"


def in_form(page: Page, words: list[str], x: float, y: float) -> str:
    return page.document.form(page.text(words, x, y))


def in_layer(page: Page, words: list[str], x: float, y: float) -> str:
    return f"/OC /On BDC {page.text(words, x, y)} EMC"


def in_annotation(page: Page, words: list[str], x: float, y: float) -> str:
    page.annotate(words, x, y, page.text(words, x, y), flags=4)
    return ""


def scanned(page: Page, words: list[str], x: float, y: float) -> str:
    return page.placed(words, x, y, page.document.image(page.picture(words)))


def scanned_in_annotation(page: Page, words: list[str], x: float, y: float) -> str:
    page.annotate(words, x, y, scanned(page, words, x, y), flags=4)
    return ""


def outlined(page: Page, words: list[str], x: float, y: float) -> str:
    """One filled path, traced from a picture row by row."""
    image = page.picture(words)
    runs = []
    for row in range(image.height):
        start = None
        for column, grey in enumerate([*image.crop((0, row, image.width, row + 1)).tobytes(), 255]):
            if grey < 128 and start is None:
                start = column
            elif grey >= 128 and start is not None:
                runs.append(f"{start} {image.height - row - 1} {column - start} 1 re")
                start = None
    return page.placed(words, x, y, f"{1 / image.width:f} 0 0 {1 / image.height:f} 0 0 cm {' '.join(runs)} f")


def wrong_letters(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y, font=f"L{FONTS.index(page.font)}")


def wrong_digits(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y, font=f"D{FONTS.index(page.font)}")


def covered(page: Page, words: list[str], x: float, y: float) -> str:
    return f"{page.text(words, x, y)} {page.area(words, x, y)} f"


def whited_out(page: Page, words: list[str], x: float, y: float) -> str:
    return f"{page.text(words, x, y)} q 1 g {page.area(words, x, y)} f Q"


def clipped(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y, state="0 0 m 9 0 l 0 9 l h W n")


def white(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y, state="1 g")


def unpainted(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y, state="3 Tr")


def transparent(page: Page, words: list[str], x: float, y: float) -> str:
    return page.text(words, x, y, state="/Clear gs")


def unpainted_in_form(page: Page, words: list[str], x: float, y: float) -> str:
    return page.document.form(page.document.form(unpainted(page, words, x, y)))


def in_layer_off(page: Page, words: list[str], x: float, y: float) -> str:
    return f"/OC /Off BDC {page.text(words, x, y)} {scanned(page, words, x, y)} EMC"


def in_hidden_annotation(page: Page, words: list[str], x: float, y: float) -> str:
    page.annotate(words, x, y, page.text(words, x, y), flags=2)
    return ""


SOUND: list[Way] = [typeset, typeset, typeset, pale, reversed_out, in_form, in_layer, in_annotation]
PICTURED: list[Way] = [scanned, scanned_in_annotation, outlined, wrong_letters, wrong_digits]
#: Other words can be drawn over these.
BLANK: list[Way] = [whited_out, clipped, white, unpainted, transparent, unpainted_in_form, in_layer_off]
HIDDEN: list[Way] = [*BLANK, covered, in_hidden_annotation]


def character_map(first: str, last: str, shift: int) -> bytes:
    """Maps the characters from `first` to `last` to those `shift` places further on, and all others to themselves."""
    low, count = ord(first), ord(last) - ord(first) + 1
    pairs = [(code, low + (code - low + shift) % count if 0 <= code - low < count else code) for code in range(32, 127)]
    entries = " ".join(f"<{code:02x}> <{meaning:04x}>" for code, meaning in pairs)
    ranges = "1 begincodespacerange <00> <ff> endcodespacerange"
    return stream("", f"begincmap {ranges} {len(pairs)} beginbfchar {entries} endbfchar endcmap".encode())


class Document:
    """A PDF of a few pages that share their resources and a letterhead. Equal seeds give equal files."""

    def __init__(self, seed: int) -> None:
        self.chance = random.Random(seed)
        # The catalogue, the page tree and the resources come last.
        self.objects: list[bytes] = [b"", b"", b""]
        self.drawn: list[int] = []
        head = f"BT /F3 13 Tf {MARGIN} {HEIGHT - 28} Td ({' '.join(LETTERHEAD)}) Tj ET"
        self.letterhead = self.form(head)
        self.pages = [self.compose() for _ in range(PAGES_PER_DOCUMENT)]
        self.bytes = self.finish()

    def add(self, body: bytes) -> int:
        self.objects.append(body)
        return len(self.objects)

    def draw(self, keys: str, data: bytes) -> str:
        self.drawn.append(self.add(stream(keys + "/Filter/FlateDecode", zlib.compress(data))))
        return f"/X{self.drawn[-1]} Do"

    def form(self, drawing: str) -> str:
        return self.draw(f"/Subtype/Form/BBox[0 0 {WIDTH} {HEIGHT}]/Resources 3 0 R", drawing.encode())

    def image(self, picture: Image.Image) -> str:
        keys = f"/Subtype/Image/Width {picture.width}/Height {picture.height}/ColorSpace/DeviceGray/BitsPerComponent 8"
        return self.draw(keys, picture.tobytes())

    def compose(self) -> Page:
        chance = self.chance
        page = Page(self, chance.choice([9, 10, 11, 12]), chance.choice(FONTS), [self.letterhead])
        unused = chance.sample(VOCABULARY.split(), 80) + [f"{n:,}" for n in chance.sample(range(1_000, 99_999), 20)]
        chance.shuffle(unused)
        kind = chance.choice(["sound", "hidden", "mixed", "mixed", "mixed", "scan"])
        ways: dict[str, list[Way]] = {
            "sound": SOUND,
            "hidden": 2 * SOUND + HIDDEN,
            "mixed": 2 * (SOUND + PICTURED) + HIDDEN,
            "scan": [scanned],
        }
        if kind == "scan":
            paper = f"q {WIDTH} 0 0 {HEIGHT} 0 0 cm {self.image(Image.new('L', (1750, 1000), 255))} Q"
            page.operators.append(paper)
            page.invisible += LETTERHEAD
        else:
            page.visible += LETTERHEAD
            page.typeset += LETTERHEAD
        for y in range(HEIGHT - 60, MARGIN, -LEADING):
            x = float(MARGIN)
            while len(unused) >= 6 and x + page.width(words := unused[: chance.randint(1, 3)]) < WIDTH - MARGIN:
                del unused[: len(words)]
                way = chance.choice(ways[kind])
                if kind != "sound" and way not in HIDDEN and chance.random() < 0.15:
                    self.put(page, chance.choice(BLANK), [unused.pop()], x, y, room=page.width(words))
                self.put(page, way, words, x, y)
                x += page.width([*words, ""]) + 2
        return page

    @staticmethod
    def put(page: Page, way: Way, words: list[str], x: float, y: float, room: float = WIDTH) -> None:
        if page.width(words) > room:
            return
        page.operators.append(way(page, words, x, y))
        page.ways.append(f"{way.__name__}: {' '.join(words)}")
        (page.invisible if way in HIDDEN else page.visible).extend(words)
        if way in SOUND:
            page.typeset += words

    def finish(self) -> bytes:
        maps = {"L": self.add(character_map("a", "z", 3)), "D": self.add(character_map("0", "9", 3))}
        fonts = "".join(
            f"/{prefix}{number} {self.add(f'<</Type/Font/Subtype/Type1/BaseFont/{name}{keys}>>'.encode())} 0 R"
            for number, name in enumerate(FONTS)
            for prefix, keys in {"F": "", **{prefix: f"/ToUnicode {own} 0 R" for prefix, own in maps.items()}}.items()
        )
        on, off = (f"{self.add(f'<</Type/OCG/Name({name})>>'.encode())} 0 R" for name in ("On", "Off"))
        kids = []
        for page in self.pages:
            contents = self.add(stream("", "\n".join(page.operators).encode()))
            keys = f"/MediaBox[0 0 {WIDTH} {HEIGHT}]/Resources 3 0 R/Annots[{''.join(page.annotations)}]"
            kids.append(self.add(f"<</Type/Page/Parent 2 0 R/Contents {contents} 0 R{keys}>>".encode()))
        self.objects[:3] = [
            f"<</Type/Catalog/Pages 2 0 R/OCProperties<</OCGs[{on} {off}]/D<</OFF[{off}]>>>>>>".encode(),
            f"<</Type/Pages/Count {len(kids)}/Kids[{' '.join(f'{kid} 0 R' for kid in kids)}]>>".encode(),
            f"<</Font<<{fonts}>>/XObject<<{''.join(f'/X{n} {n} 0 R' for n in self.drawn)}>>"
            f"/ExtGState<</Clear<</ca 0>>>>/Properties<</On {on}/Off {off}>>>>".encode(),
        ]
        return assembled(self.objects)
