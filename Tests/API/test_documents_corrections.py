"""Corrections from files, over HTTP and in a folder of `run`, as the exports and the search show them."""

from __future__ import annotations

import json
import os
import subprocess
import unittest
from pathlib import Path
from typing import Any, ClassVar

from api_nodes import Node, command, scratch
from documents import archive, image, tool, typeset

FIRST, SECOND = "The register lists the anchor today", "and nothing else of value"


def text_of(document: Path) -> str:
    return " ".join(tool("pdftotext", "-", "-", given=document.read_bytes()).decode().split())


def edit(path: Path, old: str, new: str) -> None:
    text = path.read_text()
    assert old in text, text
    path.write_text(text.replace(old, new))


class Corrections(unittest.TestCase):
    node: ClassVar[Node]

    @classmethod
    def setUpClass(cls) -> None:
        cls.node = Node(scratch(cls.addClassCleanup) / "one", cls.addClassCleanup, has_tokens=True)

    def submit(self, files: dict[str, bytes], *flags: str) -> None:
        self.folder, self.batch = (scratch(self.addCleanup), ("--batch", self._testMethodName))
        for name, content in files.items():
            (self.folder / "scans" / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / "scans" / name).write_bytes(content)
        self.node.run("submit", self.folder / "scans", *self.batch, *flags)
        self.node.run("wait", *self.batch)
        self.job = self.rows()[0]["job"]
        self.lines = f"/v1/jobs/{self.job}/pages/1/lines"

    def rows(self) -> list[Any]:
        return [json.loads(line) for line in self.node.run("export", *self.batch).splitlines()]

    def text(self) -> list[str]:
        return str(self.rows()[0]["text"]).strip().splitlines()

    def export(self, kind: str, name: str | None = None) -> tuple[Path, list[Path]]:
        folder = self.folder / (name or kind)
        self.node.run("export", *self.batch, "--format", kind, "-o", folder)
        return folder, sorted(path for path in folder.rglob("*.*.*") if path.is_file())

    def correct(self, *words: str | Path) -> subprocess.CompletedProcess[str]:
        return command("correct", *self.batch, *words, "--data-dir", self.node.data, cwd=self.folder)

    def finds(self, word: str) -> bool:
        return bool(self.node.json("GET", "/v1/search", params={"q": word, "batch": self.batch[1]})["items"])

    def test_edited_text_reaches_search_and_every_format(self) -> None:
        self.submit({"a.png": image("anchor"), "box/a.png": image("barrel")}, "--outputs", "hocr,pdf")
        before = self.node.json("GET", self.lines)["lines"]
        folder, files = self.export("text")
        edit(files[0], "anchor", "<Kowalski> & Sons")
        ran = self.correct(folder)
        self.assertEqual((ran.returncode, ran.stdout), (0, "1 line corrected on 1 page; 2 files read\n"), ran.stderr)
        self.assertEqual((self.finds("Kowalski"), self.finds("anchor"), self.finds("barrel")), (True, False, True))
        for kind in ("alto", "hocr", "page"):
            self.assertIn("&lt;Kowalski&gt;", self.export(kind)[1][0].read_text(), kind)
        self.assertIn("the <Kowalski> & Sons today", text_of(self.export("pdf")[1][0]))
        self.assertEqual(
            [line["box"] for line in self.node.json("GET", self.lines)["lines"]], [b["box"] for b in before]
        )
        self.assertEqual(self.correct(folder).stdout, "0 lines corrected on 0 pages; 2 files read\n")
        self.assertEqual(self.correct("--restore", self.job).returncode, 0)
        self.assertEqual((self.text(), self.finds("Kowalski")), ([FIRST, SECOND], False))

    def test_copies_of_one_export_do_not_undo_each_other(self) -> None:
        self.submit({"a.png": image("anchor")})
        copies = [self.export(kind, f"{kind}{n}") for n, kind in enumerate(("text", "alto", "page"))]
        edit(copies[0][1][0], "anchor", "Nowak")
        edit(copies[1][1][0], "value", "worth")
        edit(copies[2][1][0], "anchor", "Novak")
        messages = [self.correct(folder).stderr for folder, _ in copies]
        self.assertEqual(self.text(), [FIRST.replace("anchor", "Novak"), SECOND.replace("value", "worth")])
        self.assertIn("replaces the correction", messages[2])
        self.assertEqual(self.node.json("GET", self.lines)["lines"][0]["earlier"], [FIRST.replace("anchor", "Nowak")])

    def test_the_page_export_of_a_sideways_scan(self) -> None:
        self.submit({"a.png": image("anchor", page="/Rotate 90")}, "--quality", "auto")
        folder, files = self.export("page")
        edit(files[0], "anchor", "Nowak")
        self.assertEqual(self.correct(folder).stdout, "1 line corrected on 1 page; 1 file read\n")
        self.assertEqual(self.text(), [FIRST.replace("anchor", "Nowak"), SECOND])

    def test_an_export_of_an_earlier_reading_does_not_bring_it_back(self) -> None:
        self.submit({"a.png": image("anchor"), "b.png": image("barrel")}, "--language", "heb")
        folder, files = self.export("text")
        files[1].write_text(files[1].read_text() + "Nowak\n")
        self.node.run("relabel", *self.batch, "--redo", "--language", "eng", "--match", "*")
        self.node.run("wait", *self.batch)
        ran = self.correct(folder)
        self.assertRegex(ran.stderr, r"^error: \S*b.png.txt: its scan has been read again")
        self.assertEqual((ran.returncode, ["corrections" in row for row in self.rows()]), (1, [False, False]))

    def test_a_file_without_its_index_does_not_bring_an_earlier_reading_back(self) -> None:
        self.submit({"a.png": image("anchor")})
        copy = self.export("text")[1][0].rename(self.folder / "a.png.txt")
        edit(copy, "value", "worth")
        (self.folder / "scans/a.png").write_bytes(image("barrel"))
        self.node.run("submit", self.folder / "scans", *self.batch)
        self.node.run("wait", *self.batch)
        ran = self.correct(copy)
        self.assertEqual((ran.returncode, self.text()), (1, [FIRST.replace("anchor", "barrel"), SECOND]))
        self.assertIn("another reading", ran.stderr)
        folder, files = self.export("text", "new")
        edit(files[0], "value", "note")
        self.assertEqual(self.correct(folder).stdout, "1 line corrected on 1 page; 1 file read\n")
        self.assertEqual(self.correct(copy, "--force").returncode, 0)
        self.assertEqual(self.text(), [FIRST, SECOND.replace("value", "worth")])

    def test_the_reading_of_another_batch_is_no_correction(self) -> None:
        self.submit({"a.png": image("anchor")})
        folder, files = self.export("text")
        (self.folder / "scans/a.png").write_bytes(image("barrel"))
        self.batch = ("--batch", "later")
        self.node.run("submit", self.folder / "scans", *self.batch)
        self.node.run("wait", *self.batch)
        self.assertEqual(self.correct(folder).stdout, "0 lines corrected on 0 pages; 1 file read\n")
        edit(files[0], "value", "worth")
        self.assertIn("another reading", self.correct(folder).stderr)
        self.assertEqual(self.text(), [FIRST.replace("anchor", "barrel"), SECOND])

    @unittest.skipUnless(os.environ.get("OCR_LONG"), "runs in make test-long")
    def test_only_usable_files_count_against_the_limit(self) -> None:
        self.submit({"a.png": image("anchor")})
        folder, files = self.export("text")
        edit(files[0], "anchor", "Nowak")
        (self.folder / "others").mkdir()
        for number in range(1_000):
            (self.folder / f"others/{number}.png").touch()
            (folder / str(number)).symlink_to(self.folder / "others")
        ran = self.correct(folder)
        self.assertEqual(ran.stdout, "1 line corrected on 1 page; 1 file read\n", ran.stderr)

    def test_unusable_files_are_named_and_the_others_saved(self) -> None:
        self.submit(
            {"a.png": image("anchor"), "b.png": image("barrel"), "c.png": image("cargo"), "d.png": image("keel")}
        )
        folder, files = self.export("text")
        edit(files[0], "anchor", "Nowak")
        files[1].write_text("Quite a different text\n")
        files[2].write_bytes(b"")
        edit(files[3], "keel", "keel\f")
        (folder / "stranger.png.txt").write_text("text")
        ran = self.correct(folder)
        self.assertEqual(ran.returncode, 1)
        for name in ("b.png.txt", "c.png.txt", "d.png.txt", "stranger.png.txt"):
            self.assertIn(name, ran.stderr)
        self.assertEqual(["corrections" in row for row in self.rows()], [True, False, False, False])

    def test_what_cannot_be_done_is_no_success(self) -> None:
        self.submit({"a.png": image("anchor")})
        (self.folder / "all").mkdir()
        folder, _ = self.export("text", "all/text")
        _, [markdown] = self.export("markdown", "all/markdown")
        self.assertEqual(self.correct(folder.parent).returncode, 0)
        edit(markdown, "anchor", "Nowak")
        edited = self.correct(folder.parent)
        absent = self.correct("--restore", "--page", "2", self.job)
        (folder / "index.jsonl").unlink()
        (folder / "index.jsonl").symlink_to("index.jsonl")
        unreadable = self.correct(folder / "a.png.txt")
        for ran, problem in ((edited, "a.png.md: only"), (absent, "page 2"), (unreadable, "index.jsonl")):
            with self.subTest(problem):
                self.assertNotEqual(ran.returncode, 0)
                self.assertIn(problem, ran.stderr)

    def test_a_page_of_a_split_file(self) -> None:
        self.submit({"book.zip": archive({f"{number}.png": image("anchor") for number in range(9)})})
        _, files = self.export("text")
        pages = files[0].read_text().split("\f")
        pages[5] = pages[5].replace("anchor", "Nowak")
        files[0].write_text("\f".join(pages))
        last = self.export("page")[1][8]
        edit(last, "anchor", "Sikora")
        self.assertEqual(self.correct(files[0], last).returncode, 0)
        pages = self.export("text", "again")[1][0].read_text().split("\f")
        self.assertEqual([page.split()[4] for page in pages], ["anchor"] * 5 + ["Nowak", "anchor", "anchor", "Sikora"])

    def test_http_needs_an_operator_and_the_present_text(self) -> None:
        self.submit({"a.pdf": typeset("anchor")})
        reader = {"Authorization": f"Bearer {self.node.tokens['read']}"}
        self.assertEqual(self.node.call("GET", self.lines, headers=reader).status_code, 200)
        for method, path in (("PUT", "/1"), ("POST", "/1/insert"), ("POST", "/1/restore")):
            self.assertEqual(self.node.call(method, self.lines + path, json={}, headers=reader).status_code, 403)
        (self.folder / "a.pdf.txt").write_text(f"{FIRST}\n{SECOND} at all\n")
        remote = ("correct", *self.batch, "a.pdf.txt", "--server", self.node.url)
        self.assertIn("read-only", command(*remote, cwd=self.folder, NODE_TOKEN=self.node.tokens["read"]).stderr)
        self.assertEqual(command(*remote, cwd=self.folder, NODE_TOKEN=self.node.tokens["operator"]).returncode, 0)
        self.node.json("PUT", self.lines + "/1", json={"text": "one", "seen": FIRST})
        late = self.node.call("PUT", self.lines + "/1", json={"text": "two", "seen": FIRST})
        self.assertEqual((late.status_code, late.json()["code"]), (409, "line-changed"))
        self.assertEqual(self.node.call("PUT", self.lines + "/1", json={"text": "a\fb"}).status_code, 400)
        self.node.json("POST", self.lines + "/1/insert", json={"text": "third"})
        self.node.json("POST", self.lines + "/1/insert", json={"text": "second"})
        self.node.json("PUT", self.lines + "/2", json={"text": "", "seen": f"{SECOND} at all"})
        self.assertEqual(self.text(), ["one", "second", "third"])

    def test_corrections_survive_reruns_and_a_backup(self) -> None:
        self.submit({"a.png": image("anchor")})
        self.node.json("PUT", self.lines + "/1", json={"text": "The register lists Nowak today"})
        self.node.run("redo", *self.batch, "--below-confidence", "100", "--quality", "better")
        self.node.run("wait", *self.batch)
        self.node.run("relabel", *self.batch, "--redo", "--language", "deu", "--match", "*")
        self.node.run("wait", *self.batch)
        self.assertEqual((self.rows()[0]["language"], self.text()[0]), ("deu", "The register lists Nowak today"))
        self.node.run("backup", *self.batch, self.folder / "backup")
        self.node.run("batch", "rm", self.batch[1], "--yes")
        self.node.run("restore", self.folder / "backup")
        self.node.json("POST", f"/v1/jobs/{self.rows()[0]['job']}/pages/1/lines/1/restore", json={})
        self.assertIn("anchor", self.text()[0])

    def test_a_replaced_scan_keeps_and_reports_its_corrections(self) -> None:
        self.submit({"a.png": image("anchor")})
        self.node.json("PUT", self.lines + "/1", json={"text": "The register lists Nowak today"})
        self.node.json("PUT", self.lines + "/2", json={"text": "and nothing else"})
        (self.folder / "scans/a.png").write_bytes(image("barrel"))
        self.node.run("submit", self.folder / "scans", *self.batch)
        self.node.run("wait", *self.batch)
        self.assertEqual(self.text(), [FIRST.replace("anchor", "barrel"), "and nothing else"])
        self.assertEqual(
            [c["text"] for c in self.rows()[0]["corrections"] if not c["applied"]], ["The register lists Nowak today"]
        )
        self.assertRegex(self.node.run("show", self.job), "not applied .*Nowak")
        self.assertIn("correction is kept", self.node.run("jobs", *self.batch, "--below-accuracy", "90"))

    def test_an_identical_scan_in_another_batch_has_no_corrections(self) -> None:
        self.submit({"a.png": image("jetty")})
        self.node.json("PUT", self.lines + "/1", json={"text": "private"})
        self.batch = ("--batch", "other")
        self.node.run("submit", self.folder / "scans", *self.batch)
        self.node.run("wait", *self.batch)
        self.assertIn("jetty", self.text()[0])


class EditedFolder(unittest.TestCase):
    def test_a_rerun_carries_an_edit_and_never_replaces_it(self) -> None:
        folder = scratch(self.addCleanup)
        (folder / "scans").mkdir()
        (folder / "scans/a.png").write_bytes(image("anchor"))
        text, document = Path(folder, "out/a.png.txt"), Path(folder, "out/a.png.pdf")

        source = "scans"

        def run(*flags: str) -> None:
            words = ("run", source, "--to", "out", "--format", "text,pdf", "-j", "1", *flags)
            ran = command(*words, cwd=folder, XDG_STATE_HOME=str(folder / "state"))
            self.assertEqual(ran.returncode, 0, ran.stderr)

        run()
        edit(text, "anchor", "Nowak")
        edited = text.read_text()
        for flags in ((), ("--psm", "6")):
            run(*flags)
            self.assertEqual((text.read_text(), "the Nowak today" in text_of(document)), (edited, True), flags)
        source = "moved"
        (folder / "scans").rename(folder / source)
        run()
        self.assertIn("the Nowak today", text_of(document))
        edit(text, "Nowak", "anchor")
        run()
        self.assertIn("the anchor today", text_of(document))
        self.assertEqual(list(folder.glob("out/*~")), [])
