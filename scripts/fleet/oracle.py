"""Says whether a sink justifies a claim of success. It asks no node, and no fault applies to what it reads."""

from __future__ import annotations

import subprocess
import tempfile
from collections import Counter
from collections.abc import Collection
from pathlib import Path

from fleet.checks import Row
from fleet.records import Content
from fleet.scans import words_in, words_in_pdf
from fleet.world import World


def page_problem(rows: list[Row], owed: dict[str, Content], optional: Collection[int | None]) -> str | None:
    """What is wrong with an export that must have each page of the `owed` files once, and may have `optional` words."""
    found = Counter(word for row in rows for word in words_in(row["text"]))
    wanted = {word for content in owed.values() for word in content.words}
    if missing := wanted - found.keys():
        return f"pages are missing: {len(missing)} of {len(wanted)}"
    if extra := [word for word, count in found.items() if count > 1 or word not in {*wanted, *optional}]:
        return f"pages are repeated or foreign: {extra}"
    return None


def without(files: dict[str, Content], name: str | None) -> dict[str, Content]:
    """All files but one."""
    return {other: content for other, content in files.items() if other != name}


class Oracle:
    """Exports copies of a sink. `sources` are all the files of the run, submitted or not."""

    def __init__(self, world: World, sources: dict[str, Content], has_pdfs: bool) -> None:
        self.world, self.sources, self.has_pdfs = world, sources, has_pdfs
        self.words = {word for content in sources.values() for word in content.words}
        self.verdicts: dict[object, str | None] = {}
        #: The adapted models that the sink must have, by key.
        self.models: dict[str, bytes] = {}

    def problem(self, owed: dict[str, Content], may_be_open: bool, may_fail: str | None) -> str | None:
        """Why the sink alone does not give the `owed` files now; None if it does. One file may be a listed failure."""
        bodies = {key: found.body for key, found in self.world.store.under(self.world.sink_prefix).items()}
        if lost := [key for key, body in self.models.items() if bodies.get(key) != body]:
            return f"a model is missing or damaged: {lost}"
        question = (*bodies.items(), *owed, may_be_open, may_fail)
        if question not in self.verdicts:
            problem = self.text_problem(bodies, owed, may_be_open, may_fail)
            self.verdicts[question] = problem or self.pdf_problem(bodies, without(owed, may_fail))
        return self.verdicts[question]

    def text_problem(
        self, bodies: dict[str, bytes], owed: dict[str, Content], may_be_open: bool, may_fail: str | None
    ) -> str | None:
        """Exports the objects from a folder."""
        with tempfile.TemporaryDirectory(dir=self.world.folder, prefix="oracle-") as folder:
            for key, body in bodies.items():
                path = Path(folder, "b", key.removeprefix(self.world.sink_prefix))
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(body)
            export = self.world.fleet.exported("--from", folder, *(["--partial"] if may_be_open else []))
        message = export.message.replace(folder, "SINK").strip()
        if may_be_open and not export.is_written:
            return f"the sink is unreadable: {message}"
        if may_be_open or export.is_complete:
            has_failed = may_fail in {self.world.name(source) for source in export.failures}
            return page_problem(export.rows, without(owed, may_fail) if has_failed else owed, self.words)
        return self.text_problem(bodies, owed, True, may_fail) or f"the sink is not closed: {message}"

    def pdf_problem(self, bodies: dict[str, bytes], owed: dict[str, Content]) -> str | None:
        """Reads the text layer of each PDF."""
        for name, content in owed.items() if self.has_pdfs else ():
            document = bodies.get(self.pdf_key(name))
            if document is None:
                return f"a PDF is missing: {name}"
            try:
                words = words_in_pdf(document)
            except subprocess.CalledProcessError:
                words = []
            if words != content.words:
                return f"a PDF is damaged: {name} has the words {words}"
        return None

    def is_delivered(self) -> bool:
        """Whether the segments have every page of the run, and every PDF exists."""
        found = {word for row in self.world.results() for word in words_in(row["text"])}
        pdfs = map(self.pdf_key, self.sources if self.has_pdfs else ())
        return found >= self.words and all(key in self.world.store.objects for key in pdfs)

    def pdf_key(self, name: str) -> str:
        """Where the PDF of a file belongs (docs/reference/formats.md#sink-layout)."""
        return f"{self.world.sink_prefix}pdf/{self.world.root.replace('//', '/')}{name}.pdf"
