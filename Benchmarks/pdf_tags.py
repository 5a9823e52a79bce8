"""Reads the structure tags of one PDF page, which give the author's reading order and table cells.

`pdfinfo -struct-text` prints the tags of a whole file, so qpdf first removes those of the other pages.
"""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from harness import system_tool

TIMEOUT_SECONDS = 120
INLINE_TAGS = frozenset({"Span", "Link", "Quote", "Reference", "Code", "NonStruct", "Object"})


@dataclass(frozen=True)
class Tags:
    """The tagged text of a page in structure order, and the rows of its tables."""

    text: str = ""
    table_rows: list[list[str]] = field(default_factory=list)


@dataclass
class Element:
    """A node of the structure tree."""

    tag: str
    children: list[Element | str] = field(default_factory=list)

    def text(self) -> str:
        """Its text. A block has lines of its own."""
        text = "".join(child if isinstance(child, str) else child.text() for child in self.children)
        return text if self.tag in INLINE_TAGS else f"\n{text}\n"

    def find(self, *tags: str) -> list[Element]:
        """The outermost descendants that have one of these tags."""
        return [found for child in self.children if isinstance(child, Element)
                for found in ([child] if child.tag in tags else child.find(*tags))]


def qpdf(*arguments: str | Path) -> bytes:
    """Runs qpdf, which may repair its input, and returns its output."""
    command = [system_tool("qpdf", "qpdf", "score"), "--warning-exit-0", "--no-warn", *arguments]
    return subprocess.check_output(command, timeout=TIMEOUT_SECONDS)


def parse_structure(listing: str) -> Tags:
    """The tags in the output of `pdfinfo -struct-text`. A table needs two rows with two filled cells each."""
    root = Element("")
    parents = [(-1, root)]
    for line in listing.split("\n"):
        content = line.lstrip(" ")
        if not content or content.startswith("/"):
            continue
        depth = len(line) - len(content)
        while parents[-1][0] >= depth:
            parents.pop()
        if content.startswith('"'):
            parents[-1][1].children.append(content[1:].removesuffix('"'))
        else:
            element = Element(content.split(" ")[0].rstrip(":"))
            parents[-1][1].children.append(element)
            parents.append((depth, element))
    table_rows = []
    for table in root.find("Table"):
        rows = [[" ".join(cell.text().split()) for cell in row.find("TD", "TH")] for row in table.find("TR")]
        if sum(sum(map(bool, row)) >= 2 for row in rows) >= 2:
            table_rows += rows
    return Tags("".join(f"{line}\n" for line in root.text().split("\n") if line.strip()), table_rows)


def pruned_structure(objects: dict[str, Any], page: str) -> dict[str, Any]:
    """The objects of qpdf's JSON that must be replaced so that the structure tree covers only one page."""
    changed: dict[str, Any] = {}

    def resolved(value: Any) -> Any:
        return objects.get(f"obj:{value}", {}).get("value") if isinstance(value, str) else value

    def kept(value: Any, current_page: str | None) -> list[Any]:
        node = resolved(value)
        if isinstance(node, list):
            return [part for child in node for part in kept(child, current_page)]
        if not isinstance(node, dict):
            return [value] if isinstance(node, int) and current_page == page else []
        current_page = node.get("/Pg", current_page)
        if "/MCID" in node:
            return [value] if current_page == page else []
        pruned = node | {"/K": kept(node.get("/K"), current_page)}
        if isinstance(value, str) and (pruned["/K"] or value == root):
            changed[f"obj:{value}"] = {"value": pruned}
        return [value if isinstance(value, str) else pruned] if pruned["/K"] else []

    root = resolved(objects["trailer"]["value"]["/Root"]).get("/StructTreeRoot")
    kept(root, None)
    return changed


def page_tags(pdf: Path, number: int) -> Tags:
    """The tags of a page, counted from 1. Scratch files are written beside the PDF."""
    # qpdf 11 copies names that are not UTF-8 into its JSON.
    document = json.loads(qpdf("--json=2", "--json-key=pages", "--json-key=qpdf", pdf).decode(errors="replace"))
    header, objects = document["qpdf"]
    changed = pruned_structure(objects, document["pages"][number - 1]["object"])
    if not changed:
        return Tags()
    update, pruned = pdf.with_name("update.json"), pdf.with_name("pruned.pdf")
    update.write_text(json.dumps({"qpdf": [header, changed]}))
    qpdf(pdf, "--decrypt", f"--update-from-json={update}", pruned)
    command = [system_tool("pdfinfo", "poppler-utils", "score"), "-struct-text", str(pruned)]
    listing = subprocess.check_output(command, stderr=subprocess.DEVNULL, timeout=TIMEOUT_SECONDS)
    return parse_structure(listing.decode(errors="replace"))
