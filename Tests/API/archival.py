"""Scans that are PDF/A, and what a PDF claims to be."""

from __future__ import annotations

import functools
import re
import struct
import zlib
from pathlib import Path

from documents import assembled, pdf, stream, tool


@functools.cache
def quoted_line() -> bytes:
    """The grey samples of 800 by 100 pixels, with a word in curly quotes."""
    page = pdf(r"BT /F 14 Tf 12 12 Td (The register lists the \252anchor\272 today) Tj ET", size="288 36")
    return tool("pdftoppm", "-r", "200", "-gray", "-", given=page).split(b"\n", 3)[3]


def output_profile(space: str) -> bytes:
    """The header of an ICC profile of version 2, without tags."""
    header = struct.pack(">I4x4s4s4s4s12x4s", 132, b"\2\x10\0\0", b"prtr", space.encode().ljust(4), b"Lab ", b"acsp")
    return header.ljust(132, b"\0")


def archival(claim: str, pages: int = 1, space: str = "RGB", spot: str = "") -> bytes:
    """A scan that conforms to a `claim` such as "2b" or "4". `spot` are the device colours of a spot colour on it."""
    part, level = claim[0], claim[1:].upper()
    count = len(space)
    properties = f'pdfaid:part="{part}" ' + (f'pdfaid:conformance="{level}" ' if level else "")
    properties += 'pdfaid:rev="2020"' if part == "4" else ""
    metadata = (
        '<?xpacket begin="" id="W5M0MpCehiHzreSzNTczkc9d"?><x:xmpmeta xmlns:x="adobe:ns:meta/">'
        '<rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#">'
        f'<rdf:Description rdf:about="" xmlns:pdfaid="http://www.aiim.org/pdfa/ns/id/" {properties}/>'
        '</rdf:RDF></x:xmpmeta><?xpacket end="w"?>'
    )
    intent = "<</Type/OutputIntent/S/GTS_PDFA1/OutputConditionIdentifier(Test)/DestOutputProfile 4 0 R>>"
    tags = "/MarkInfo<</Marked true>>/StructTreeRoot<</Type/StructTreeRoot>>/Lang(en)" if level == "A" else ""
    colour = "0 0 0 1 k" if space == "CMYK" else "0 0 0 rg"
    tint = f"<</FunctionType 2/Domain[0 1]/N 1/C0[{spot}]/C1[{spot}]>>"
    spots = f"/ColorSpace<</S[/Separation/Seal/Device{space}{tint}]>>" if spot else ""
    content = f"q 288 0 0 36 0 0 cm /I Do Q {'/S cs 1 scn' if spot else colour} 0 0 1 1 re f"
    picture = "/Subtype/Image/Width 800/Height 100/ColorSpace/DeviceGray/BitsPerComponent 8/Filter/FlateDecode"
    page = "<</Type/Page/Parent 2 0 R/MediaBox[0 0 288 36]/Contents 6 0 R"
    page += f"/Resources<</XObject<</I 5 0 R>>{spots}>>>>"
    kids = " ".join(f"{7 + index} 0 R" for index in range(pages))
    objects = [
        f"<</Type/Catalog/Pages 2 0 R/Metadata 3 0 R/OutputIntents[{intent}]{tags}>>".encode(),
        f"<</Type/Pages/Kids[{kids}]/Count {pages}>>".encode(),
        stream("/Type/Metadata/Subtype/XML", metadata.encode()),
        stream(f"/N {count}", output_profile(space)),
        stream(picture, zlib.compress(quoted_line())),
        stream("", content.encode()),
        *[page.encode()] * pages,
    ]
    version = {"1": b"1.4", "4": b"2.0"}.get(part, b"1.7")
    return assembled(objects, b"%PDF-" + version + b"\n%\xe2\xe3\xcf\xd3\n", b"/ID[<01><01>]")


def claim_of(document: Path) -> str:
    """Such as "2b"; empty for a PDF that claims nothing."""
    found = re.findall(r"pdfaid:(?:part|conformance)\W+(\w)\b", tool("pdfinfo", "-meta", document).decode())
    return "".join(found).lower()
