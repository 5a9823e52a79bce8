"""Images in Tests/Fixtures/ that single tests read: plain ones, unusual formats and hostile files."""

from __future__ import annotations

import struct
import unicodedata
from collections.abc import Iterator

import pages
import texts
from containers import (
    BITS,
    COMPRESSION,
    HEIGHT,
    PHOTOMETRIC,
    SAMPLE_FORMAT,
    WIDTH,
    encoded,
    group4,
    pdf,
    png,
    tiff,
    tiled_pyramid,
)
from PIL import Image
from typeset import SANS, Page, Picture, aged, font, scribble

ORIENTATION_TAG = 0x0112


def _word(text: str, width: int, height: int, size: int) -> Picture:
    page = Page(width, height, margin=10, size=size, face=SANS)
    page.y = (height - size) // 2 - size // 8
    page.line(text, align="m")
    return page.image


def images() -> Iterator[tuple[str, bytes]]:
    """Tests/Fixtures/images/: names and contents."""
    yield "deu_sign.png", encoded(_word(texts.SIGN, 640, 240, 72).convert("RGBA"), "PNG")
    word = _word(texts.WORD, 320, 180, 40)
    yield "eng_simple.gif", encoded(word, "GIF")
    exif = Image.Exif()
    exif.endian = ">"
    exif[ORIENTATION_TAG] = 6
    yield "eng_simple_rot90.jpg", encoded(word.rotate(90, expand=True), "JPEG", quality=90, exif=exif.tobytes())
    # Many full lines, so that skew is detected with confidence.
    page = Page(640, 480, margin=45, size=23, face=SANS)
    page.paragraphs(" ".join([*texts.NOTICE.split(), texts.PARAGRAPHS["eng"]]))
    yield "eng_sideways.png", encoded(pages.scanned(page, "sideways").rotate(-90, expand=True), "PNG")
    page = Page(760, 160, margin=30, size=34)
    page.paragraphs(texts.HYPHENATED)
    yield "eng_hyphenated.png", encoded(pages.scanned(page, "hyphenated"), "PNG")
    yield "zxx_blank.tif", pages.blank()


def _keyed(depth: int, paper: int, channels: int = 1) -> bytes:
    """8 by 8 pixels: two black rows at the bottom, and above them paper in the transparent colour."""
    def row(value: int) -> bytes:
        return int(f"{value:0{depth}b}" * 8 * channels, 2).to_bytes(depth * channels)
    key = struct.pack(">H", paper) * channels
    return png(8, 8, depth, [row(paper)] * 6 + [row(0)] * 2, 2 if channels == 3 else 0, key)


def _broadsheet() -> Picture:
    """Six columns of small print, which take several seconds to recognize."""
    page = Page(3700, 2600, margin=60, size=26)
    for column in range(6):
        page.left, page.right, page.y = 60 + 600 * column, 610 + 600 * column, 60
        page.paragraphs("\n".join((texts.LETTER, texts.REPORT, texts.NOTICE, texts.PARAGRAPHS["eng"])))
    return pages.scanned(page, "broadsheet")


def _ligatures() -> Picture:
    """Fraktur in which c and h are joined; the frk model reads that ligature as "<"."""
    page, face = Page(1100, 260, margin=30, size=40), font("freefont/FreeSerif.ttf", 40)
    for line in texts.LIGATURES:
        x = page.left
        for before, character in zip(" " + line, line, strict=False):
            case = "CAPITAL" if character.isupper() else "SMALL"
            glyph = unicodedata.lookup(f"MATHEMATICAL FRAKTUR {case} {character}") if character.isalpha() else character
            x -= 7 if before + character == "ch" else 0
            page.put(x, glyph, face)
            x += face.getlength(glyph)
        page.y += 56
    return pages.scanned(page, "f")


def formats() -> Iterator[tuple[str, bytes]]:
    """Tests/Fixtures/formats/: names and contents."""
    yield "eng_report_g4.tif", tiff([group4(pages.scanned(pages.report(900), "report"))], 300)
    page = pages.report(940)
    page.y = 890
    page.line(texts.REPORT_HEAD)
    tags, strip = group4(pages.scanned(page, "report"))
    yield "eng_foot_damaged_g4.tif", tiff([(tags, strip[:-300] + b"\x02\x00" * 4 + strip[-292:])], 300)
    yield "eng_broadsheet_g4.tif", tiff([group4(_broadsheet())], pages.DPI)
    form = Page(1200, 1400, margin=50, size=26)
    for index, text in enumerate(texts.SLIPS[:5]):
        form.paragraphs(f"{text} {texts.SLIPS[index + 1]}")
        form.gap()
        scribble(form, text, 60 + 20 * index)
    yield "eng_scribbles.png", encoded(pages.scanned(form, "form"), "PNG", dpi=(300, 300))
    yield "frk_ligatures.png", encoded(_ligatures(), "PNG")

    for name, depth, paper in (("1", 1, 1), ("4", 4, 2), ("8", 8, 255), ("16", 16, 0x2010)):
        yield f"zxx_key_{name}.png", _keyed(depth, paper)
    yield "zxx_key_rgb.png", _keyed(8, 3, channels=3)
    grey = aged(pages.notice().image, "notice")
    small = grey.resize((250, 160), Image.LANCZOS)
    yield "zxx_baseline.jpg", encoded(small, "JPEG")
    yield "zxx_progressive.jpg", encoded(small, "JPEG", progressive=True)
    dense = aged(pages.report(900).image, "r").crop((40, 40, 1040, 680)).resize((250, 160), Image.LANCZOS)
    yield "zxx_lossy.webp", encoded(dense, "WEBP", quality=60)
    # The encoder ends a long stretch of empty paper with zero bytes.
    sheet = Image.new("L", (1000, 1600), 255)
    sheet.paste(small)
    yield "zxx_empty_foot.webp", encoded(sheet, "WEBP")
    first, second = (grey.resize((32, 20)).rotate(degrees) for degrees in (0, 180))
    for kind in ("GIF", "PNG", "WEBP"):
        yield f"zxx_two_frames.{kind.lower()}", encoded(first, kind, save_all=True, append_images=[second])


def hostile() -> Iterator[tuple[str, str, bytes]]:
    """Tests/Fixtures/hostile/files/: name, expected outcome (ok, error or either) and content."""
    grey = pages.notice().image
    bitonal = pages.scanned(pages.notice(), "notice")
    good, jpeg, fax = encoded(bitonal, "PNG"), encoded(grey, "JPEG", quality=40), tiff([group4(bitonal)])
    yield "-l eng; touch marker $(id).png", "ok", good
    yield "unicode-ſß-漢字.png", "ok", good
    yield "absurd-dpi.png", "ok", encoded(bitonal, "PNG", dpi=(10_000_000, 10_000_000))
    yield "mislabelled-gif-named.jpg", "ok", encoded(bitonal, "GIF")
    yield "pdf-named.tif", "ok", pdf([bitonal], pages.DPI)
    yield "valid-16bit.png", "ok", png(640, 480, 16, (
        bytes(value for value in grey.crop((0, y, 640, y + 1)).tobytes() for _ in range(2)) for y in range(480)))
    yield "valid-cmyk.jpg", "ok", encoded(grey.convert("CMYK"), "JPEG", quality=40)
    yield "valid-tiled-jpeg-pyramid.tif", "ok", tiled_pyramid(grey)

    yield "zero-byte.png", "error", b""
    yield "html-404.jpg", "error", b"<html><body><h1>404 Not Found</h1></body></html>\n"
    # Tesseract takes a text file for a list of images and recognizes those.
    yield "filelist-attack-sibling.png", "error", b"absurd-dpi.png\n"
    yield "truncated-header.png", "error", good[:20]
    yield "truncated-half.png", "either", good[:len(good) // 2]
    yield "truncated-strip.tif", "error", fax[:len(fax) // 2]
    frame = jpeg.index(b"\xff\xc0") + 5
    yield "huge-declared-65500.jpg", "error", jpeg[:frame] + struct.pack(">HH", 65_500, 65_500) + jpeg[frame + 4:]
    yield "bomb-30000x30000.png", "error", png(30_000, 30_000, 1, [bytes(3_750)] * 30_000)
    yield "tiny-wide-40000x2.png", "error", png(40_000, 2, 1, [b"\xff" * 5_000] * 2)
    tags, strip = group4(Image.new("1", (32, 32), 1))
    yield "tiff-width-2e31.tif", "error", tiff([({**tags, WIDTH: 1 << 31}, strip)])
    yield "tiff-height-4e9.tif", "error", tiff([({**tags, HEIGHT: (1 << 32) - 16}, strip)])
    yield "tiff-2001-pages.tif", "error", tiff([(tags, strip)] * 2_001)
    floats = {WIDTH: 32, HEIGHT: 32, BITS: 32, COMPRESSION: 1, PHOTOMETRIC: 1, SAMPLE_FORMAT: 3}
    yield "float32.tif", "error", tiff([(floats, struct.pack("<f", 1) * 1_024)])
    sheet = Image.new("1", (12_000, 12_000), 1)
    sheet.paste(bitonal)
    yield "slow-144-megapixels.tif", "error", tiff([group4(sheet)])

    middle = len(good) // 2
    yield "bad-crc-idat.png", "either", good[:middle] + bytes([good[middle] ^ 0xFF]) + good[middle + 1:]
    yield "truncated-40pct.jpg", "either", jpeg[:len(jpeg) * 2 // 5]
    yield "tiny-1x1.png", "either", png(1, 1, 8, [b"\xff"])
    yield "tiff-cyclic-self.tif", "either", fax[:-4] + fax[4:8]
    yield "tiff-ifd-beyond-eof.tif", "either", fax[:-4] + struct.pack("<I", 1 << 30)
