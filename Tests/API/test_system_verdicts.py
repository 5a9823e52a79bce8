"""Every front end gives the same verdict on a file, and says what it could not do."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from itertools import chain, count, repeat
from pathlib import Path
from typing import ClassVar
from unittest import mock

from api_nodes import (
    BINARY,
    ENVIRONMENT,
    LIMIT_SECONDS,
    APITest,
    Node,
    WebServer,
    command,
    scratch,
    start_server,
    until,
)
from documents import WORDS, DocumentTest, archive, image, scanned, tool, typeset, words_in, words_of


@dataclass(frozen=True)
class Verdict:
    words: list[str]
    has_all_text: bool = True
    lacks_pdf: bool = False
    is_damaged: bool = False


class Verdicts(DocumentTest, APITest):
    hooks: ClassVar[WebServer]

    @classmethod
    def setUpClass(cls) -> None:
        cls.hooks = WebServer(cls.addClassCleanup)
        cls.configuration = f'[api]\nwebhooks = ["{cls.hooks.url}"]\n'
        super().setUpClass()

    def typeset_book(self, words: list[str]) -> bytes:
        pages = [self.write(f"pages/{word}.pdf", typeset(word)) for word in words]
        return tool("qpdf", "--empty", "--pages", *pages, "--", "-")

    def block_pdfs(self, batch: str) -> Path:
        """Keeps the PDFs of a sink owed until the returned link is removed."""
        link = self.folder / "sink" / batch / "pdf"
        link.parent.mkdir(parents=True)
        link.symlink_to("unmounted")
        return link

    def job(self) -> str:
        return str(self.node.json("GET", "/v1/jobs", params={"batch": self.batch[1]})["items"][0]["id"])

    def assert_verdict(self, source: Path | str, expected: Verdict) -> None:
        """The batch has this one file."""
        name, is_whole = self.batch[1], expected.has_all_text and not expected.is_damaged
        succeeds = is_whole and not expected.lacks_pdf
        self.ocr("wait", *self.batch, status=0 if succeeds else 1)
        for arguments in (["--text"], ["--format", "text"]):
            shown = self.ocr("show", source, *arguments, *self.batch, status=0 if is_whole else 1)
            self.assertEqual(words_in(shown.stdout), expected.words, arguments)
        rows = self.ocr("export", *self.batch, status=0 if is_whole else 2).stdout.splitlines()
        self.assertEqual(words_in(" ".join(json.loads(row)["text"] or "" for row in rows)), expected.words)

        self.node.json("POST", f"/v1/batches/{name}/webhooks", json={"url": self.hooks.url, "secret": "s" * 16})
        event = json.loads(self.hooks.posts.get(timeout=LIMIT_SECONDS)[1])["data"]
        for state in (event, self.node.final(f"/v1/batches/{name}")):
            self.assertEqual(state["state"], "succeeded" if succeeds else "failed")
            self.assertEqual(state["jobs_without_pdf"], int(expected.lacks_pdf))
        job = self.node.json("GET", f"/v1/jobs/{self.job()}")
        self.assertEqual(job["state"] == "done" and not job["has_unread_pages"], expected.has_all_text)
        self.assertEqual(job["lacks_pdf"], expected.lacks_pdf)
        for path in (
            f"/v1/jobs/{job['id']}/document",
            f"/v1/batches/{name}/export",
            f"/api/export?batch={name}&format=dolma",
        ):
            self.assertEqual(self.node.call("GET", path).status_code, 200 if is_whole else 409, path)

    def assert_found(self, expected: list[str]) -> None:
        question = {"q": " OR ".join(WORDS), "batch": self.batch[1]}
        printed = self.ocr("search", question["q"], *self.batch, status=0 if expected else 1).stdout.splitlines()
        counts = [
            len(printed),
            len(self.node.json("GET", "/v1/search", params=question)["items"]),
            len(self.node.json("GET", "/api/search", params=question)["hits"]),
        ]
        self.assertEqual(counts, [len(expected)] * 3)

    def replace_book(self, content: bytes, *options: str | Path) -> Path:
        source = self.write("book.pdf", self.typeset_book(WORDS))
        self.rows(source, *options)
        source.write_bytes(content)
        self.ocr("submit", source, *options, *self.batch)
        return source

    def test_the_pages_of_an_earlier_version_count_nowhere(self) -> None:
        members = {f"{number}.pdf": typeset("anchor") for number in range(9)} | {"9.pdf": b"%PDF-1.4 cut"}
        *_, last = self.rows(self.write("in.zip", archive(members)), status=1)
        self.rows(self.write("in.zip", b"no archive"), status=1)
        self.ocr("cancel", "--failed", *self.batch)
        self.ocr("wait", *self.batch)
        self.assertIn("superseded", self.ocr("show", last["job"], "--batch", f"{self.batch[1]}#0").stdout)
        self.assertEqual(self.node.call("GET", "/api/page", params={"job": last["job"]}).status_code, 404)

    def test_verify_leaves_out_an_earlier_version(self) -> None:
        self.rows(self.write("in.zip", archive({f"{number}.pdf": typeset("beacon") for number in range(9)})))
        self.rows(self.write("in.zip", b"no archive"), self.write("other.pdf", typeset("verified")), status=1)
        self.assertIn("1 equal", self.ocr("verify", "--sample", "100%", *self.batch).stdout)

    def test_status_checks_the_generation_of_a_unique_name(self) -> None:
        self.rows(self.write("in.pdf", typeset("anchor")))
        self.ocr("status", "--batch", f"{self.batch[1]}#0")
        self.ocr("status", "--why", "--batch", f"{self.batch[1]}#0")
        self.ocr("status", "--batch", f"{self.batch[1]}#1", status=1)

    def test_cancelling_a_file_cancels_all_its_parts(self) -> None:
        self.rows(self.write("in.zip", archive({f"{number}.pdf": typeset("anchor") for number in range(9)})))
        self.ocr("pause")
        self.addCleanup(self.ocr, "resume")
        self.ocr("relabel", *self.batch, "--language", "deu", "--match", "*", "--redo")
        self.assertEqual(self.node.json("POST", f"/v1/jobs/{self.job()}/cancel")["changed"], 3)

    def test_a_shortened_file_is_whole(self) -> None:
        source = self.replace_book(self.typeset_book(WORDS[9:]))
        self.assert_verdict(source, Verdict(WORDS[9:]))
        self.assert_found(WORDS[9:])
        self.assertIn("0 jobs", self.ocr("retry", *self.batch).stdout)

    def serve(self, contents: Iterator[bytes]) -> str:
        """The URL of a file that is another one at each download."""

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = next(contents)
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                pass

        return f"http://127.0.0.1:{start_server(Handler, self.addCleanup)}/file.pdf"

    def test_a_file_that_changes_between_its_parts_fails(self) -> None:
        url = self.serve(chain([self.typeset_book(WORDS)], repeat(self.typeset_book(WORDS[1:]))))
        self.ocr("submit", url, *self.batch)
        self.assert_verdict(url, Verdict(WORDS[:4], has_all_text=False))

    def test_a_second_pass_improves_a_url_whose_server_stamps_each_download(self) -> None:
        url = self.serve(image("anchor", page="/Rotate 180") + b"%d" % number for number in count())
        self.assertEqual(words_in(self.rows(url)[0]["text"]), [])
        self.ocr("redo", "--below-confidence", "100", "--rotate-pages", *self.batch)
        self.ocr("wait", *self.batch)
        self.assertEqual(words_in(self.ocr("show", url, "--text", *self.batch).stdout), ["anchor"])

    def test_a_new_cluster_lists_a_shortened_file(self) -> None:
        (self.folder / "sink").mkdir()
        source = self.replace_book(self.typeset_book(WORDS[9:]), "--sink", self.folder / "sink")
        self.ocr("wait", *self.batch)
        self.enterContext(
            mock.patch.object(self, "node", Node(self.folder / "new", self.addCleanup, self.configuration))
        )
        self.ocr("submit", source, "--sink", self.folder / "sink", *self.batch)
        self.assert_verdict(source, Verdict(WORDS[9:]))

    def test_older_lines_do_not_stand_in_for_a_lost_segment(self) -> None:
        sink = self.folder / "sink"
        sink.mkdir()
        source = self.write("a.png", image("anchor"))
        self.rows(source, "--sink", sink)
        older = set(sink.glob("*/*.jsonl.zst"))
        source.write_bytes(image("barrel"))
        self.rows(source, "--sink", sink)
        for segment in set(sink.glob("*/*.jsonl.zst")) - older:
            segment.unlink()
        for arguments in (self.batch, ["--from", "sink"]):
            self.assertEqual(self.ocr("export", *arguments, status=2).stdout, "")
        self.ocr("submit", source, "--sink", sink, *self.batch)
        self.assert_verdict(source, Verdict(["barrel"]))

    def test_a_drain_hands_over_an_upload_whose_pdf_is_owed(self) -> None:
        sink = self.folder / "sink"
        blocker = self.block_pdfs("b")
        first = Node(scratch(self.addCleanup) / "first", self.addCleanup, f'[api]\nsinks = ["{sink}"]\n')
        first.upload("b", "a.png", image("anchor"), sink=str(sink), outputs="pdf-layer")
        until("the text is delivered", lambda: list(sink.glob("b/*.jsonl.zst")))
        second = Node(scratch(self.addCleanup) / "second", self.addCleanup, seed=first)
        until("they are a cluster", lambda: second.is_settled(2))
        second.run("drain", "first", "--allow-fewer-replicas", "--deadline", "4m")
        blocker.unlink()
        second.run("wait")
        self.assertEqual([words_of(file) for file in sink.glob("b/pdf/**/*.pdf")], [["anchor"]])

    def test_the_name_of_a_member_changes_no_verdict(self) -> None:
        self.write("1.png", image("anchor"))
        unterminated = tool("tar", "-b", "1", "-cC", self.folder, "1.png")[:-1024]
        members = {"not read: box 1.tar": unterminated, "a\nnot relabelled from eng: b.txt": b"text"}
        source = self.write("a.zip", archive(members))
        self.ocr("submit", source, *self.batch)
        self.assert_verdict(source, Verdict(["anchor"], is_damaged=True))
        self.assertIn("box 1.tar", self.ocr("jobs", "--damaged", *self.batch).stdout)

    def test_a_scan_that_is_cut_short_keeps_its_text_and_fails_everywhere(self) -> None:
        source = self.write("a.png", image("anchor")[:-1500])
        self.ocr("submit", source, *self.batch)
        self.assert_verdict(source, Verdict(["anchor"], is_damaged=True))
        exported = self.ocr("export", *self.batch, "--format", "csv", "--allow-failed")
        self.assertEqual(words_in(exported.stdout), ["anchor"])
        self.assert_problem(self.node.call("POST", "/v1/ocr", data=source.read_bytes()), 422, "damaged")
        answer = self.node.json("POST", "/v1/ocr?partial=true&format=json", data=source.read_bytes())
        self.assertEqual((answer["complete"], words_in(answer["pages"][0]["text"])), (False, ["anchor"]))

    def test_a_corrupt_replacement_has_no_old_text_in_a_sink(self) -> None:
        (self.folder / "sink").mkdir()
        source = self.replace_book(b"%PDF-1.7\nand no more", "--sink", self.folder / "sink")
        self.assert_verdict(source, Verdict([], has_all_text=False))
        self.assertEqual(words_in(self.ocr("export", "--from", "sink", "--allow-failed").stdout), [])

    def test_an_unread_page_fails_its_file_and_is_named_in_a_header(self) -> None:
        source = self.write("a.zip", archive({"1.png": image("anchor"), "2.png": image("barrel")[:60]}))
        self.ocr("submit", source, *self.batch)
        self.assert_verdict(source, Verdict(["anchor"], has_all_text=False))
        for response in (
            self.node.call("GET", f"/v1/jobs/{self.job()}/document?partial=true"),
            self.node.call("POST", "/v1/ocr?partial=true", data=source.read_bytes()),
        ):
            self.assertRegex(response.headers["OCR-Warning"], "^not read: .* page 2")

    def test_a_document_is_served_before_its_batch_has_been_delivered(self) -> None:
        source = self.write("a.png", image("anchor"))
        (self.folder / "sink").mkdir()
        self.ocr("submit", source, "--sink", self.folder / "sink", *self.batch)
        job = self.node.final(f"/v1/jobs/{self.job()}")["id"]
        self.assertEqual(words_in(self.node.call("GET", f"/v1/jobs/{job}/document").text), ["anchor"])
        self.assert_verdict(source, Verdict(["anchor"]))

    def test_a_document_is_read_from_its_own_segment_and_a_lost_one_makes_the_cluster_unsafe(self) -> None:
        node = Node(scratch(self.addCleanup) / "node", self.addCleanup)
        sink = self.folder / "sink"
        sink.mkdir()
        segments: list[Path] = []
        for word in WORDS[:2]:
            node.run("submit", self.write(f"{word}.png", image(word)), "--sink", sink, "--batch", "b")
            node.run("wait")
            segments += [segment for segment in sink.glob("b/*.jsonl.zst") if segment not in segments]
        segments[0].write_bytes(b"no reader gets past this")
        self.assertEqual(words_in(node.run("show", "--text", self.folder / "barrel.png")), ["barrel"])
        refused = command("drain", "--cluster", "--dry-run", "--data-dir", node.data, cwd=self.folder)
        self.assertEqual(refused.returncode, 3)
        self.assertIn("has lost results", refused.stdout + refused.stderr)

    def test_a_pdf_without_its_original_is_a_failure_that_retry_mends(self) -> None:
        source = self.write("a.pdf", scanned("anchor"))
        sink = self.folder / "sink"
        blocker = self.block_pdfs(self.batch[1])
        self.ocr("submit", source, "--sink", sink, "--outputs", "text,pdf-layer", *self.batch)
        until("the text is delivered", lambda: list(sink.glob("*/*.jsonl*")))
        source.rename(self.folder / "away")
        self.assert_verdict(source, Verdict(["anchor"], lacks_pdf=True))
        self.assert_problem(self.node.call("GET", f"/v1/batches/{self.batch[1]}/export?format=pdf"), 409, "no PDF of")

        blocker.unlink()
        (self.folder / "away").rename(source)
        self.ocr("retry", *self.batch)
        self.assert_verdict(source, Verdict(["anchor"]))
        self.assertEqual([words_of(file) for file in sink.glob("*/pdf/**/a.pdf*")], [["anchor"]])
        self.assertEqual(json.loads(self.ocr("show", source, "--json", *self.batch).stdout)["attempts"], 1)

    def test_downloads_use_the_configuration_with_which_the_node_started(self) -> None:
        self.rows(self.write("a.png", image("anchor")), "--outputs", "text,pdf-layer")
        configuration = self.node.folder / "cluster.conf"
        self.addCleanup(configuration.write_text, configuration.read_text())
        configuration.write_text("no_such_key = 1\n")
        for path in (f"/v1/batches/{self.batch[1]}/export", f"/v1/jobs/{self.job()}/document"):
            self.assertEqual(self.node.call("GET", path, params={"format": "pdf"}).status_code, 200, path)

    def test_another_language_for_a_known_file_is_reported_as_not_applied(self) -> None:
        source = self.write("a.png", image("anchor"))
        self.assertNotIn("relabel", self.ocr("submit", source, "-l", "eng", *self.batch).stderr)
        self.assertIn("relabel --batch", self.ocr("submit", source, "-l", "deu", *self.batch).stderr)
        self.assertNotIn("relabel", self.ocr("submit", source, *self.batch).stderr)
        for flag in ("--dry-run", "--watch"):
            self.assertIn("relabel", self.ocr("submit", self.folder, "-l", "deu", flag, *self.batch).stderr, flag)
        self.ocr("batch", "rm", self.batch[1], "--yes")
        responses = [
            self.node.call("POST", f"/v1/jobs?batch=uploaded&language={language}", data=source.read_bytes())
            for language in ("eng", "deu")
        ]
        self.assertEqual(
            ["relabel" in response.headers.get("OCR-Warning", "") for response in responses], [False, True]
        )

    def test_remote_runs_of_one_path_never_write_the_text_of_the_other(self) -> None:
        for is_cloned in (False, True):
            with self.subTest(is_cloned=is_cloned):
                node = Node(scratch(self.addCleanup) / "node", self.addCleanup)
                node.run("pause")
                runs = {word: self.start_run(node, f"{is_cloned}/{word}", word, is_cloned) for word in WORDS[:2]}
                node.run("resume")
                statuses = [run.wait(LIMIT_SECONDS) for run in runs.values()]
                texts = [
                    words_in("".join(map(Path.read_text, self.folder.glob(f"{is_cloned}/{word}/text/0*"))))
                    for word in runs
                ]
                self.assertEqual(statuses, [1, 0] if is_cloned else [0, 0])
                self.assertEqual(texts, [[] if is_cloned else ["anchor"], ["barrel"]])

    def start_run(self, node: Node, place: str, word: str, is_cloned: bool) -> subprocess.Popen[bytes]:
        """As in a container: the same path is another folder for each client. Returns when it has submitted."""
        self.write(f"{place}/scans/0.png", image(word))
        self.write(f"{place}/scans/{word}.png", image(word))
        if is_cloned:
            self.write(f"{place}/text/.ocr-client", b"0123456789ab\n")
        run = subprocess.Popen(
            [BINARY, "run", "/proc/self/cwd/scans", "--to", "text", "--server", node.url],
            cwd=self.folder / place,
            env=ENVIRONMENT,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(run.kill)
        until("its files are jobs", lambda: word in command("jobs", "--server", node.url, cwd=self.folder).stdout)
        return run
