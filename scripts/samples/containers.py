"""Writes image files, including the TIFF, PNG and PDF layouts that Pillow does not offer."""

from __future__ import annotations

import io
import struct
import zlib
from collections.abc import Iterable

from PIL import Image, ImageChops
from typeset import Picture

# The tags of a TIFF page, all of type LONG or SHORT, and its only strip.
TIFFPage = tuple[dict[int, int], bytes]
WIDTH, HEIGHT, BITS, COMPRESSION, PHOTOMETRIC, ROWS_PER_STRIP, SAMPLE_FORMAT = 256, 257, 258, 259, 262, 278, 339
_STRIP_OFFSET, _STRIP_BYTES, _RESOLUTIONS = 273, 279, (282, 283)
_SHORT_TAGS = {BITS, COMPRESSION, PHOTOMETRIC, SAMPLE_FORMAT}


def encoded(image: Picture, kind: str, **options: object) -> bytes:
    """The image in a format of Pillow's."""
    file = io.BytesIO()
    image.save(file, kind, **options)
    return file.getvalue()


def group4(image: Picture) -> TIFFPage:
    """A bitonal image as one strip of CCITT Group 4 data in which 0 is white."""
    inverted = ImageChops.invert(image.convert("L")).convert("1", dither=Image.NONE)
    file = encoded(inverted, "TIFF", compression="group4", strip_size=1 << 30)
    tags = Image.open(io.BytesIO(file)).tag_v2
    (start,), (count,) = tags[_STRIP_OFFSET], tags[_STRIP_BYTES]
    strip = file[start:start + count]
    return {WIDTH: image.width, HEIGHT: image.height, BITS: 1, COMPRESSION: 4, PHOTOMETRIC: 0}, strip


def tiff(pages: Iterable[TIFFPage], dpi: int | None = None) -> bytes:
    """A little-endian TIFF. Each directory follows its strip, so the last four bytes are the pointer to a next page."""
    file, pointer = bytearray(b"II*\0\0\0\0\0"), 4
    for tags, strip in pages:
        values = {ROWS_PER_STRIP: tags[HEIGHT], **tags, _STRIP_OFFSET: len(file), _STRIP_BYTES: len(strip)}
        file += strip + bytes(len(strip) % 2)
        if dpi:
            values |= dict.fromkeys(_RESOLUTIONS, len(file))
            file += struct.pack("<II", dpi, 1)
        struct.pack_into("<I", file, pointer, len(file))
        file += struct.pack("<H", len(values))
        for tag, value in sorted(values.items()):
            file += struct.pack("<HHII", tag, 5 if tag in _RESOLUTIONS else 3 if tag in _SHORT_TAGS else 4, 1, value)
        pointer = len(file)
        file += bytes(4)
    return bytes(file)


def tiled_pyramid(image: Picture, side: int = 256) -> bytes:
    """A TIFF of JPEG tiles whose second directory is a reduced copy of the first, as libraries serve their scans."""
    file, pointer = bytearray(b"II*\0\0\0\0\0"), 4
    for level, picture in enumerate((image, image.reduce(2))):
        offsets, counts = [], []
        for top in range(0, picture.height, side):
            for left in range(0, picture.width, side):
                tile = encoded(picture.crop((left, top, left + side, top + side)), "JPEG", quality=60)
                offsets.append(len(file))
                counts.append(len(tile))
                file += tile + bytes(len(tile) % 2)
        tables = len(file)
        file += struct.pack(f"<{2 * len(offsets)}I", *offsets, *counts)
        entries = [(254, 4, 1, level), (WIDTH, 4, 1, picture.width), (HEIGHT, 4, 1, picture.height), (BITS, 3, 1, 8),
                   (COMPRESSION, 3, 1, 7), (PHOTOMETRIC, 3, 1, 1), (322, 4, 1, side), (323, 4, 1, side),
                   (324, 4, len(offsets), tables), (325, 4, len(offsets), tables + 4 * len(offsets))]
        struct.pack_into("<I", file, pointer, len(file))
        file += struct.pack("<H", len(entries)) + b"".join(struct.pack("<HHII", *entry) for entry in entries)
        pointer = len(file)
        file += bytes(4)
    return bytes(file)


def png(width: int, height: int, depth: int, rows: Iterable[bytes], colour: int = 0, key: bytes = b"") -> bytes:
    """A PNG of raw rows; `colour` is its colour type and `key` its transparent colour."""
    def chunk(name: bytes, body: bytes) -> bytes:
        return struct.pack(">I", len(body)) + name + body + struct.pack(">I", zlib.crc32(name + body))
    packer = zlib.compressobj(9)
    pixels = b"".join(packer.compress(b"\0" + row) for row in rows) + packer.flush()
    return (b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, depth, colour, 0, 0, 0))
            + (chunk(b"tRNS", key) if key else b"") + chunk(b"IDAT", pixels) + chunk(b"IEND", b""))


def pdf(images: list[Picture], dpi: int) -> bytes:
    """A PDF with one bitonal scan on each page and no text layer."""
    kids = b" ".join(b"%d 0 R" % (3 + 3 * index) for index in range(len(images)))
    objects = [b"<< /Type /Catalog /Pages 2 0 R >>", b"<< /Type /Pages /Count %d /Kids [%s] >>" % (len(images), kids)]
    for image in images:
        number, strip = len(objects) + 1, group4(image)[1]
        width, height = image.width * 72 / dpi, image.height * 72 / dpi
        content = b"q %.2f 0 0 %.2f 0 0 cm /Scan Do Q" % (width, height)
        objects += [
            b"<< /Type /Page /Parent 2 0 R /MediaBox [0 0 %.2f %.2f] /Contents %d 0 R " % (width, height, number + 1)
            + b"/Resources << /XObject << /Scan %d 0 R >> >> >>" % (number + 2),
            b"<< /Length %d >>\nstream\n%s\nendstream" % (len(content), content),
            b"<< /Type /XObject /Subtype /Image /Width %d /Height %d /ColorSpace /DeviceGray " % image.size
            + b"/BitsPerComponent 1 /Filter /CCITTFaxDecode /DecodeParms << /K -1 /Columns %d /Rows %d >> " % image.size
            + b"/Length %d >>\nstream\n%s\nendstream" % (len(strip), strip)]
    file, table = b"%PDF-1.4\n", b"xref\n0 %d\n0000000000 65535 f \n" % (len(objects) + 1)
    for number, body in enumerate(objects, 1):
        table += b"%010d 00000 n \n" % len(file)
        file += b"%d 0 obj\n%s\nendobj\n" % (number, body)
    trailer = b"trailer << /Size %d /Root 1 0 R >>\nstartxref\n%d\n%%%%EOF\n" % (len(objects) + 1, len(file))
    return file + table + trailer
