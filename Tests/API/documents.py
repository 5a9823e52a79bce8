"""Small documents for tests, and what poppler finds in them."""

from __future__ import annotations

import functools
import io
import json
import struct
import subprocess
import unittest
import zipfile
import zlib
from pathlib import Path
from typing import Any, ClassVar

from api_nodes import Node, command, scratch

WORDS = ["anchor", "barrel", "cargo", "dinghy", "ensign", "ferry", "galley", "harbour", "island", "jetty", "keel"]


def tool(*arguments: str | Path, given: bytes = b"") -> bytes:
    return subprocess.run(list(map(str, arguments)), input=given, capture_output=True, check=True).stdout


def pdf(
    content: str,
    *more: bytes,
    resources: str = "",
    catalog: str = "",
    page: str = "",
    size: str = "288 72",
    font: str = "Helvetica",
) -> bytes:
    """A PDF of one page, `size` in points, with `font` as /F. `more` are the objects from number 5 on."""
    objects = [
        f"<</Type/Catalog/Pages 2 0 R{catalog}>>".encode(),
        b"<</Type/Pages/Kids[3 0 R]/Count 1>>",
        f"<</Type/Page/Parent 2 0 R/MediaBox[0 0 {size}]/Contents 4 0 R{page}"
        f"/Resources<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/{font}>>>>{resources}>>>>".encode(),
        stream("", content.encode()),
        *more,
    ]
    return assembled(objects)


def assembled(objects: list[bytes], header: bytes = b"%PDF-1.7\n", trailer_keys: bytes = b"") -> bytes:
    """A PDF of objects numbered from 1, the catalogue first."""
    file, table = header, b"0000000000 65535 f \n"
    for number, body in enumerate(objects, 1):
        table += b"%010d 00000 n \n" % len(file)
        file += b"%d 0 obj\n%s\nendobj\n" % (number, body)
    count = len(objects) + 1
    trailer = b"trailer\n<</Size %d/Root 1 0 R%s>>\nstartxref\n%d\n%%%%EOF\n" % (count, trailer_keys, len(file))
    return file + b"xref\n0 %d\n" % count + table + trailer


def stream(keys: str, data: bytes) -> bytes:
    return b"<<%s/Length %d>>\nstream\n%s\nendstream" % (keys.encode(), len(data), data)


def typeset(word: str, page: str = "") -> bytes:
    """A PDF with visible text."""
    return pdf(
        f"BT /F 14 Tf 12 44 Td (The register lists the {word} today) Tj 0 -22 Td (and nothing else of value) Tj ET",
        page=page,
    )


def png(document: bytes, dpi: int) -> bytes:
    """A PDF of one page as an RGB PNG. `pdftoppm -png` would spend most of its time on compression."""
    _, size, _, samples = tool("pdftoppm", "-r", str(dpi), "-", given=document).split(b"\n", 3)
    width, height = map(int, size.split())
    rows = b"".join(b"\0" + samples[start : start + 3 * width] for start in range(0, len(samples), 3 * width))
    pixels_per_metre = int(dpi / 0.0254)
    chunks = (
        b"IHDR" + struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0),
        b"pHYs" + struct.pack(">IIB", pixels_per_metre, pixels_per_metre, 1),
        b"IDAT" + zlib.compress(rows, 1),
        b"IEND",
    )
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) for chunk in chunks
    )


@functools.cache
def image(word: str, kind: str = "-png", page: str = "") -> bytes:
    """`typeset` as an image of 800 by 200 pixels. `kind` is a flag of pdftoppm."""
    document = typeset(word, page)
    return png(document, 200) if kind == "-png" else tool("pdftoppm", "-r", "200", kind, "-", given=document)


def scanned(word: str, *more: bytes, catalog: str = "", page: str = "") -> bytes:
    """A PDF of one JPEG. `more` are the objects from number 6 on."""
    keys = "/Subtype/Image/Width 800/Height 200/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
    picture = stream(keys, image(word, "-jpeg"))
    return pdf("288 0 0 72 0 0 cm /I Do", picture, *more, resources="/XObject<</I 5 0 R>>", catalog=catalog, page=page)


def archive(members: dict[str, bytes]) -> bytes:
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as written:
        for name, content in members.items():
            written.writestr(name, content)
    return file.getvalue()


def words_in(text: str) -> list[str]:
    """Those of `WORDS` in a text, in its order."""
    return [word for word in text.split() if word in WORDS]


def words_of(document: Path) -> list[str]:
    return words_in(tool("pdftotext", document, "-").decode())


def pixels(document: Path) -> bytes:
    return tool("pdftoppm", "-r", "100", document)


class DocumentTest(unittest.TestCase):
    """One node for all tests of a class, and a folder for each test."""

    node: ClassVar[Node]
    configuration: ClassVar[str] = ""
    quality: ClassVar[str] = "plain"

    @classmethod
    def setUpClass(cls) -> None:
        folder = scratch(cls.addClassCleanup) / "node"
        cls.node = Node(folder, cls.addClassCleanup, cls.configuration, quality=cls.quality)

    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        self.batch = ["--batch", self.id().rpartition(".")[2]]

    def write(self, name: str, content: bytes) -> Path:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        return path

    def ocr(self, *arguments: str | Path, status: int = 0) -> subprocess.CompletedProcess[str]:
        ran = command(*arguments, "--data-dir", self.node.data, cwd=self.folder)
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran

    def rows(self, *arguments: str | Path, status: int = 0) -> list[Any]:
        """Submits to the test's batch, waits for it, and exports it."""
        self.ocr("submit", *arguments, *self.batch)
        self.ocr("wait", *self.batch, status=status)
        return [json.loads(line) for line in self.ocr("export", *self.batch, "--allow-failed").stdout.splitlines()]

    def words_at(self, scan: Path, quality: str, formats: str = "words") -> list[Any]:
        """Recognises a scan into a folder named after the quality level, and returns its words."""
        self.ocr("run", scan, "--to", quality, "--quality", quality, "--format", formats, "--strip-extension")
        [file] = (self.folder / quality).glob(f"{scan.stem}.*json*")
        return list(json.loads(file.read_text()))
