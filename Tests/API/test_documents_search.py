"""Searches find what is in a sink or an output folder, and say so if they could not look everywhere."""

from __future__ import annotations

import json
import os
import shutil
import signal
import stat
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from api_nodes import BINARY, ENVIRONMENT, Node, command, scratch, until
from documents import WORDS, DocumentTest, archive, image, typeset

EVERY_WORD = " OR ".join(WORDS)


class Search(DocumentTest):
    def setUp(self) -> None:
        super().setUp()
        self.sink = self.folder / "sink"
        self.sink.mkdir()
        self.state = self.folder / "state"

    def deliver(self, name: str, content: bytes) -> set[Path]:
        """Adds a file to the test's batch, and returns its segments."""
        before = set(self.sink.glob("*/*.jsonl.zst"))
        self.ocr("submit", self.write(name, content), "--sink", self.sink, *self.batch)
        self.ocr("wait", *self.batch)
        return set(self.sink.glob("*/*.jsonl.zst")) - before

    def found(self, *arguments: str | Path, query: str = EVERY_WORD) -> tuple[int, list[str]]:
        """The exit status, and each hit as "FILE PAGE WORD"."""
        if "--from" not in arguments:
            arguments = (*arguments, *self.batch, "--data-dir", self.node.data)
        ran = command("search", query, "--json", *arguments, cwd=self.folder, XDG_STATE_HOME=str(self.state))
        hits = map(json.loads, ran.stdout.splitlines())
        return ran.returncode, sorted(
            f"{Path(hit['source']).name} {hit['page']} {hit['snippet'].partition('[')[2].partition(']')[0]}"
            for hit in hits
        )

    def assert_found(self, status: int, *hits: str) -> None:
        """Through the node, its two HTTP routes, and without it."""
        self.assertEqual(self.found(), (status, list(hits)))
        self.assertEqual(self.found("--from", self.sink), (status, list(hits)))
        for route, key in ("/v1/search", "items"), ("/api/search", "hits"):
            answer = self.node.call("GET", route, params={"q": EVERY_WORD, "batch": self.batch[1]})
            self.assertEqual(len(answer.json()[key]) if answer.ok else None, len(hits) if status < 2 else None)

    def test_the_index_follows_the_sink(self) -> None:
        self.deliver("a.zip", archive({f"{number}.pdf": typeset(word) for number, word in enumerate(WORDS[:9])}))
        with ThreadPoolExecutor() as pool:
            first, second = pool.map(lambda _: self.found("--from", self.sink), range(2))
        self.assertEqual([first, second], [(0, [f"a.zip {n} {word}" for n, word in enumerate(WORDS[:9], 1)])] * 2)
        self.assertEqual(self.found(), first)
        self.deliver("a.zip", archive({"0.pdf": typeset("keel")}))
        self.deliver("b.pdf", typeset("jetty"))
        self.assert_found(0, "a.zip 1 keel", "b.pdf 1 jetty")
        self.assertEqual(self.found("--from", self.sink, query="jettv~"), (0, ["b.pdf 1 jetty"]))
        self.assertEqual(self.found("--from", self.sink, query="anchor"), (1, []))
        self.assertIn("did you mean jetty?", self.ocr("search", "jettv", *self.batch, status=1).stderr)
        for folder in self.state / "ocr-cluster/search", self.node.data / "sink-search":
            modes = {stat.S_IMODE(path.stat().st_mode) for path in folder.iterdir()}
            self.assertEqual((stat.S_IMODE(folder.stat().st_mode), modes), (0o700, {0o600}))
            for index in folder.glob("*.sqlite"):
                with index.open("r+b") as file:
                    file.truncate(index.stat().st_size // 2)
        self.assert_found(0, "a.zip 1 keel", "b.pdf 1 jetty")

    def test_a_lost_or_damaged_segment_is_not_a_lack_of_hits(self) -> None:
        self.deliver("a.pdf", typeset("anchor"))
        (segment,) = self.deliver("b.pdf", typeset("barrel"))
        self.assert_found(0, "a.pdf 1 anchor", "b.pdf 1 barrel")
        content = segment.read_bytes()
        segment.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
        self.assert_found(2, "a.pdf 1 anchor")
        segment.unlink()
        self.assert_found(2, "a.pdf 1 anchor")
        segment.write_bytes(content)
        self.assert_found(0, "a.pdf 1 anchor", "b.pdf 1 barrel")
        self.sink.rename(self.folder / "moved")
        self.assert_found(2)

    def test_an_older_result_does_not_stand_in_for_a_lost_one(self) -> None:
        self.deliver("a.pdf", typeset("anchor"))
        (segment,) = self.deliver("a.pdf", typeset("barrel"))
        segment.unlink()
        self.assertEqual(self.found(), (2, []))
        self.assertEqual(self.found("--from", self.sink, query="barrel"), (2, []))

    def test_a_pending_rerun_does_not_hide_a_lost_segment(self) -> None:
        (segment,) = self.deliver("a.pdf", typeset("anchor"))
        self.deliver("b.pdf", typeset("barrel"))
        self.ocr("pause")
        self.addCleanup(self.ocr, "resume")
        self.ocr("submit", self.write("b.pdf", typeset("cargo")), *self.batch)
        # A batch that has never finished has none.
        (self.sink / self.batch[1] / "inventory.json").unlink()
        self.assertEqual(self.found(), (0, ["a.pdf 1 anchor"]))
        segment.unlink()
        self.assertEqual(self.found(), (2, []))
        self.ocr("batch", "rm", self.batch[1], "--yes")

    def test_an_owed_pdf_does_not_hide_a_lost_segment(self) -> None:
        submit = ("submit", "--sink", str(self.sink), "--outputs", "pdf-layer", *self.batch)
        self.ocr(*submit, self.write("a.pdf", typeset("anchor")))
        self.addCleanup(self.ocr, "batch", "rm", self.batch[1], "--yes")
        self.ocr("wait", *self.batch)
        (segment,) = self.sink.glob("*/*.jsonl.zst")
        # A broken link in the way of its folder keeps the PDF owed.
        (self.sink / f"{self.batch[1]}/pdf{self.folder}/box").symlink_to("missing")
        self.ocr(*submit, self.write("box/b.pdf", typeset("barrel")))
        until("the sink has the text", lambda: len(list(self.sink.glob("*/*.jsonl.zst"))) == 2)
        self.assertEqual(self.found(), (0, ["a.pdf 1 anchor", "b.pdf 1 barrel"]))
        segment.unlink()
        self.assertEqual(self.found(), (2, ["b.pdf 1 barrel"]))

    def test_an_undelivered_result_is_found_once_and_replaces_the_delivered_one(self) -> None:
        self.deliver("a.pdf", typeset("anchor"))
        self.ocr("pause")
        self.addCleanup(self.ocr, "resume")
        self.ocr("submit", self.write("a.pdf", typeset("barrel")), *self.batch)
        self.assertEqual(self.found(), (1, []))
        self.assertEqual(self.found("--from", self.sink), (2, ["a.pdf 1 anchor"]))
        self.sink.rename(self.folder / "unmounted")
        self.ocr("resume")
        until("the ledger has the result", lambda: self.found() == (2, ["a.pdf 1 barrel"]))
        (self.folder / "unmounted").rename(self.sink)
        self.assertEqual(self.found(), (0, ["a.pdf 1 barrel"]))

    def test_every_batch_of_a_sink_is_searched(self) -> None:
        self.deliver("a.pdf", typeset("anchor"))
        self.batch = ["--batch", "second"]
        self.deliver("b.pdf", typeset("barrel"))
        self.assertEqual(self.found("--from", self.sink), (0, ["a.pdf 1 anchor", "b.pdf 1 barrel"]))
        self.assertEqual(self.found("--from", self.sink, *self.batch), (0, ["b.pdf 1 barrel"]))
        self.assertEqual(self.found("--from", self.sink, "--batch", "third"), (2, []))
        self.write("sink/notes/readme.txt", b"no batch")
        self.assertEqual(self.found("--from", self.sink, query="cargo"), (1, []))
        # In the sink itself, the node may write the file again.
        copy = shutil.copytree(self.sink, self.folder / "copy", ignore=shutil.ignore_patterns(".*"))
        (copy / "second/batch.json").unlink()
        self.assertEqual(self.found("--from", copy), (2, ["a.pdf 1 anchor"]))

    def test_an_output_folder_is_searched_as_it_is_now(self) -> None:
        self.write("scans/a.zip", archive({"1.pdf": typeset("anchor"), "2.pdf": typeset("barrel")}))
        self.write("scans/b.pdf", typeset("cargo"))
        self.ocr("run", "scans", "--to", "out")
        self.assertEqual(self.found("--from", "out"), (0, ["a.zip 1 anchor", "a.zip 2 barrel", "b.pdf 1 cargo"]))
        self.write("out/b.pdf.txt", b"ferry")
        self.assertEqual(self.found("--from", "out"), (0, ["a.zip 1 anchor", "a.zip 2 barrel", "b.pdf 1 ferry"]))
        (self.folder / "out/a.zip.txt").unlink()
        self.assertEqual(self.found("--from", "out"), (2, ["b.pdf 1 ferry"]))
        self.assertEqual(self.found("--from", "scans"), (2, []))

    def test_a_folder_without_text_files_is_searched_too(self) -> None:
        self.write("scans/b.pdf", typeset("cargo"))
        for word, formats in ("anchor", "text"), ("barrel", "pdf"), ("dinghy", "text"), ("ensign", "hocr"):
            self.write("scans/a.pdf", typeset(word))
            self.ocr("run", "scans", "--to", "out", "--format", formats)
            self.assertEqual(self.found("--from", "out"), (0, [f"a.pdf 1 {word}", "b.pdf 1 cargo"]))
        (self.folder / "scans/a.pdf").unlink()
        self.ocr("run", "scans", "--to", "out", "--format", "hocr", "--prune")
        self.assertEqual(self.found("--from", "out"), (0, ["b.pdf 1 cargo"]))
        self.assertEqual(len(list((self.folder / "out/.ocr-text").iterdir())), 1)

    def test_output_folders_and_sinks_are_found_at_any_depth(self) -> None:
        self.deliver("c.pdf", typeset("cargo"))
        self.ocr("run", self.write("a.pdf", typeset("anchor")), "--to", "all/out")
        self.assertEqual(self.found("--from", "all/out"), (0, ["a.pdf 1 anchor"]))
        self.ocr("run", self.write("b.pdf", typeset("barrel")), "--to", "all/out/1914/letters")
        self.assertEqual(self.found("--from", "all/out"), (0, ["a.pdf 1 anchor", "b.pdf 1 barrel"]))
        shutil.copytree(self.sink, self.folder / "all/sink")
        self.assertEqual(self.found("--from", "all"), (0, ["a.pdf 1 anchor", "b.pdf 1 barrel", "c.pdf 1 cargo"]))
        (self.folder / "all/out/1914/letters/b.pdf.txt").unlink()
        self.assertEqual(self.found("--from", "all/out"), (2, ["a.pdf 1 anchor"]))

    def test_a_repeated_search_notices_every_change_of_a_text(self) -> None:
        self.write("scans/box/a.pdf", typeset("anchor"))
        self.ocr("run", "scans", "--to", "out")
        box, moved = self.folder / "out/box", self.folder / "moved"

        def edit(word: str) -> None:
            """Keeps the size and the modification time."""
            text = box / "a.pdf.txt"
            before = text.stat()
            text.write_bytes(word.encode().ljust(before.st_size))
            os.utime(text, ns=(before.st_atime_ns, before.st_mtime_ns))

        self.assertEqual([self.found("--from", "out") for _ in range(2)], [(0, ["a.pdf 1 anchor"])] * 2)
        edit("barrel")
        self.assertEqual(self.found("--from", "out"), (0, ["a.pdf 1 barrel"]))
        box.rename(self.folder / "out/renamed")
        self.assertEqual(self.found("--from", "out"), (2, []))
        (self.folder / "out/renamed").rename(moved)
        box.symlink_to(moved)
        self.assertEqual(self.found("--from", "out"), (0, ["a.pdf 1 barrel"]))
        edit("cargo")
        self.assertEqual(self.found("--from", "out"), (0, ["a.pdf 1 cargo"]))

    def interrupt_run(self, source: str) -> None:
        self.ocr("pause")
        self.addCleanup(self.ocr, "resume")
        arguments = [BINARY, "run", source, "--to", "out", "--data-dir", str(self.node.data)]
        with subprocess.Popen(arguments, cwd=self.folder, env=ENVIRONMENT, stderr=subprocess.DEVNULL) as run:
            self.addCleanup(run.kill)
            until("the run has a job", lambda: json.loads(self.ocr("status", "--json").stdout)["work"]["pending"])
            run.send_signal(signal.SIGINT)
        self.ocr("resume")

    def test_the_folder_of_an_interrupted_run_is_incomplete_until_its_sources_have_run(self) -> None:
        self.write("scans/1/a.pdf", typeset("anchor"))
        self.write("scans/2/b.pdf", typeset("barrel"))
        self.interrupt_run("scans/2")
        self.assertEqual(self.found("--from", "out"), (2, []))
        for arguments in ["scans/1"], ["scans", "--exclude", "b.*"]:
            self.ocr("run", *arguments, "--to", "out")
            self.assertEqual(self.found("--from", "out"), (2, ["a.pdf 1 anchor"]))
        self.ocr("run", "scans", "--to", "out")
        self.assertEqual(self.found("--from", "out"), (0, ["a.pdf 1 anchor", "b.pdf 1 barrel"]))

    def test_a_refused_run_leaves_its_folder_complete(self) -> None:
        self.ocr("run", self.write("a.pdf", typeset("anchor")), "--to", "out")
        self.ocr("run", self.write("b.pdf", typeset("barrel")), "--to", "out", "--language", "xyz", status=3)
        self.assertEqual(self.found("--from", "out"), (0, ["a.pdf 1 anchor"]))


class EarlierRuns(unittest.TestCase):
    def test_search_answers_from_runs_unless_a_node_is_down(self) -> None:
        folder = scratch(self.addCleanup)

        def ocr(*arguments: str, status: int = 0) -> str:
            ran = command(*arguments, cwd=folder, XDG_STATE_HOME=f"{folder}/state", NODE_DATA_DIR=f"{folder}/data")
            self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
            return ran.stdout

        ocr("search", "register", status=69)
        for word in "anchor", "barrel":
            (folder / f"{word}.png").write_bytes(image(word))
            ocr("run", f"{word}.png", "--to", word, "--workers", "1")
        self.assertRegex(ocr("search", "register"), r"anchor.png: .*\n.*barrel.png: ")
        ocr("search", "cargo", status=1)
        shutil.rmtree(folder / "barrel")
        ocr("search", "barrel", status=1)
        ocr("search", "anchor", "--data-dir", "other", status=69)
        Node(folder, self.addCleanup).kill()
        ocr("search", "anchor", status=69)
