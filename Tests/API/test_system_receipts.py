"""A name in a sink is not content: every claim compares the objects with their receipts."""

from __future__ import annotations

import json
import os
import random
import shutil
import sys
from dataclasses import replace
from email.message import Message
from pathlib import Path
from unittest import mock
from urllib.parse import parse_qsl, urlsplit

from api_nodes import ENVIRONMENT, ROOT, command, scratch
from declared_models import adapted, install
from documents import WORDS, archive, pdf, stream, typeset, words_of
from inboxes import InboxTest

sys.path.insert(0, str(ROOT / "scripts"))

from fleet.store import BUCKET, Apply, ObjectStore, Refusal, Reply, Request, Response

PDFS = ("--outputs", "pdf-layer")
DRY_RUN = ("drain", "--cluster", "--dry-run")


def overwrite(path: Path) -> None:
    """Damages the middle of a file, and keeps its size and its modification time."""
    facts, content = path.stat(), bytearray(path.read_bytes())
    content[len(content) // 2] ^= 0xFF
    path.write_bytes(content)
    os.utime(path, ns=(facts.st_atime_ns, facts.st_mtime_ns))


class Folder(InboxTest):
    def setUp(self) -> None:
        super().setUp()
        self.sink = scratch(self.addCleanup)

    def pdf(self, name: str) -> Path:
        return self.sink / f"b/pdf{self.inbox}/{name}.pdf"

    def test_lost_damaged_and_outdated_pdfs_are_written_again(self) -> None:
        self.add("barrel")
        self.add("cargo", name=os.fsdecode(b"caf\xe9"))
        (self.inbox / "book.zip").write_bytes(archive({f"{page}.pdf": typeset(WORDS[page]) for page in range(9)}))
        self.submit("--sink", self.sink, *PDFS)
        earlier = self.pdf("anchor.png").read_bytes()
        self.add("dinghy", name="anchor")
        self.submit()
        delivered = {path: words_of(path) for path in map(self.pdf, ["anchor.png", "barrel.png", "book.zip"])}
        self.pdf("anchor.png").write_bytes(earlier)
        overwrite(self.pdf("book.zip"))
        self.pdf("barrel.png").unlink()
        self.assertIn("has lost PDFs (3)", self.ocr(*DRY_RUN, status=3))
        self.ocr("wait")
        self.assertEqual({path: words_of(path) for path in delivered}, delivered)
        self.pdf("barrel.png").unlink()
        self.assertIn("for the second time", self.ocr("wait", status=2))

    def test_an_edited_pdf_is_copied_before_it_is_written_again(self) -> None:
        self.submit("--sink", self.sink, *PDFS)
        path = self.pdf("anchor.png")
        edited = path.read_bytes() + b"% signed\n%%EOF\n"
        path.write_bytes(edited)
        self.ocr("wait")
        self.assertNotEqual(path.read_bytes(), edited)
        self.assertEqual([copy.read_bytes() for copy in path.parent.glob(f"{path.name}~*")], [edited])

    def test_a_pdf_without_its_scan_is_missed_until_it_is_restored_or_given_up(self) -> None:
        self.submit("--sink", self.sink, *PDFS)
        (self.inbox / "anchor.png").unlink()
        content = self.pdf("anchor.png").read_bytes()
        self.pdf("anchor.png").unlink()
        self.assertIn("batch accept", self.ocr("wait", status=2))
        self.pdf("anchor.png").write_bytes(content)
        self.ocr("wait")
        self.pdf("anchor.png").unlink()
        self.ocr("batch", "accept", "b", "--yes")
        self.assertIn("PDF", self.ocr("wait", status=1))

    def test_the_lost_pdf_of_an_upload_is_made_when_its_file_is_sent_again(self) -> None:
        self.submit("--sink", self.sink, *PDFS)
        self.add("barrel")
        upload = ("submit", self.inbox / "barrel.png", "--batch", "b", "--server")
        self.assertEqual(command(*upload, self.node.url, cwd=self.folder).returncode, 0)
        self.ocr("wait")
        # As a crowded spool does with finished uploads.
        self.node.kill()
        shutil.rmtree(self.node.data / "spool")
        self.node = self.start("first")
        self.pdf("barrel.png").unlink()
        self.assertIn("has lost PDFs (1)", self.ocr("wait", status=2))
        self.assertEqual(command(*upload, self.node.url, cwd=self.folder).returncode, 0)
        self.ocr("wait")
        self.assertEqual(words_of(self.pdf("barrel.png")), ["barrel"])

    def test_a_sink_without_receipts_gains_them_for_its_whole_objects(self) -> None:
        self.add("barrel")
        self.submit("--sink", self.sink, *PDFS)
        self.node.run("stop")
        shutil.rmtree(self.sink / "b/receipts")
        os.truncate(self.pdf("barrel.png"), 100)
        self.node = self.start("next")
        self.submit("--sink", self.sink, *PDFS)
        self.assertEqual(words_of(self.pdf("barrel.png")), ["barrel"])
        names = {entry["name"] for file in self.sink.glob("b/receipts/*") for entry in json.loads(file.read_text())}
        objects = [*self.sink.glob("b/*.jsonl.zst"), *self.sink.glob("b/pdf/**/*.pdf")]
        self.assertEqual(names, {str(path.relative_to(self.sink / "b")) for path in objects})

    def test_a_segment_that_was_damaged_in_place_is_replaced_and_other_files_are_no_results(self) -> None:
        self.submit("--sink", self.sink)
        overwrite(*self.sink.glob("b/*.jsonl.zst"))
        self.add("barrel")
        self.ocr("submit", self.inbox / "barrel.png", "--batch", "other", "--sink", self.sink)
        self.ocr("wait")
        self.ocr("export", "--batch", "b", "-o", self.sink / "b/all.jsonl.zst")
        for path in [*self.sink.glob("other/*-*"), *self.sink.glob("other/receipts/*")]:
            shutil.copy(path, self.sink / "b" / path.relative_to(self.sink / "other"))
        self.assertEqual(self.words(), ["anchor"])
        self.ocr("drain", "--cluster")
        self.ocr("export", "--from", self.sink, "--batch", "b")

    def test_a_segment_of_another_sink_is_not_adopted(self) -> None:
        self.submit("--sink", self.sink)
        self.node.run("stop")
        (self.inbox / "anchor.png").unlink()
        self.add("barrel")
        self.node, sink = self.start("next"), scratch(self.addCleanup)
        self.submit("--sink", sink)
        [segment] = self.sink.glob("b/*.jsonl.zst")
        copy = shutil.copy(segment, sink / "b")
        self.assertIn("not written for this sink", self.ocr("wait", status=2))
        os.unlink(copy)
        self.assertEqual(self.words(), ["barrel"])
        self.node.run("stop")
        self.node = self.start("resuming")
        for command_line, status in (("submit", self.inbox, "--batch", "b", "--sink", sink), 3), (("wait",), 2):
            shutil.copy(segment, copy)
            self.assertIn("not written for this sink", self.ocr(*command_line, status=status))
            os.unlink(copy)
            self.submit("--sink", sink)
        self.assertEqual(self.words(), ["barrel"])

    def test_new_files_do_not_make_up_for_lost_ones_if_the_inventory_has_too_many_to_name(self) -> None:
        self.submit("--sink", self.sink)
        first = [*self.sink.glob("b/*.jsonl.zst"), *self.sink.glob("b/*.journal")]
        (self.inbox / "anchor.png").unlink()
        self.add("barrel")
        self.submit()
        self.node.run("stop")
        inventory = json.loads((self.sink / "b/inventory.json").read_text())
        inventory["listing"]["objects"] = ""
        (self.sink / "b/inventory.json").write_text(json.dumps(inventory))
        for path in first:
            path.unlink()
        self.add("cargo")
        self.node = self.start("next")
        self.ocr("submit", self.inbox, "--batch", "b", "--sink", self.sink)
        self.assertIn("has lost files that it had", self.ocr("wait", status=2))


class Bucket(InboxTest):
    def setUp(self) -> None:
        self.store = ObjectStore()
        self.addCleanup(self.store.close)
        models = scratch(self.addCleanup)
        install(models, adapted())
        variables = {"AWS_ENDPOINT_URL": self.store.url, "AWS_REGION": "us-east-1", "TESSDATA_PREFIX": str(models)}
        self.enterContext(mock.patch.dict(ENVIRONMENT, variables, AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="key"))
        super().setUp()
        self.submit("--sink", f"s3://{BUCKET}/r", "--language", "letters", *PDFS)
        [self.segment] = [key for key in self.store.under("r/") if key.endswith(".jsonl.zst")]

    def downloads(self) -> list[str]:
        """The segments, PDFs and models that were requested since the last call."""
        with self.store.lock:
            keys = [request.key for request in self.store.served if request.method == "GET"]
            self.store.served.clear()
        return [key for key in keys if key.endswith((".jsonl.zst", ".pdf", ".traineddata"))]

    def edit_replies(self, method: str, old: bytes, new: bytes) -> None:
        def intercept(request: Request, apply: Apply) -> Reply:
            reply = apply()
            assert isinstance(reply, Response)
            return replace(reply, body=reply.body.replace(old, new)) if request.method == method else reply

        self.store.intercept = intercept

    def test_only_a_claim_about_the_disks_reads_the_segments_and_finds_what_no_listing_shows(self) -> None:
        self.assertNotIn(self.segment, self.downloads())
        self.ocr("wait")
        self.assertEqual(self.node.final("/v1/batches/b")["state"], "succeeded")
        self.assertEqual(self.downloads(), [])
        for arguments in [("status", "--why"), ("status", "--why"), DRY_RUN]:
            self.ocr(*arguments)
        [document] = self.store.under("r/b/pdf/")
        self.assertEqual(self.downloads(), [self.segment, document] * 2)
        self.store.rule = lambda request: (400, "KMS.DisabledException") if request.key == self.segment else None
        self.assertIn(self.segment, self.ocr(*DRY_RUN, status=2))
        self.store.rule = None
        body = self.store.objects[self.segment].body
        self.edit_replies("GET", body, bytes(len(body)))
        self.assertIn("has lost results", self.ocr(*DRY_RUN, status=3))
        self.assertEqual(self.words(), ["anchor"])
        self.ocr("drain", "--cluster")

    def test_a_pdf_without_its_key_or_in_an_archive_tier_is_not_proved(self) -> None:
        [document] = self.store.under("r/b/pdf/")
        refusals: dict[str, Refusal] = {}
        self.store.rule = lambda request: refusals.get(request.key)
        for refusal in (400, "KMS.DisabledException"), (403, "InvalidObjectState"):
            refusals[document] = refusal
            self.assertIn(document, self.ocr(*DRY_RUN, status=2))
        self.store.rule = None
        self.ocr(*DRY_RUN)

    def test_the_parts_that_a_dead_machine_has_left_of_a_pdf_are_removed(self) -> None:
        key = f"r/b/pdf{self.inbox}/large.pdf.pdf"
        uploads: dict[str, bytes] = {"dead": b"part"}
        respond = self.store.respond

        def with_parts(method: str, target: str, headers: Message, body: bytes) -> Reply:
            upload = dict(parse_qsl(urlsplit(target).query)).get("uploadId", "")
            if "uploads=" in target and method == "GET":
                found = "".join(f"<Upload><Key>{key}</Key><UploadId>{name}</UploadId></Upload>" for name in uploads)
                return Response(200, f"<ListMultipartUploadsResult>{found} </ListMultipartUploadsResult>".encode())
            if "uploads=" in target:
                uploads["own"] = b""
                return Response(200, b"<R><UploadId>own</UploadId></R>")
            if not upload:
                return respond(method, target, headers, body)
            if method == "PUT":
                uploads[upload] += body
                return Response(200, headers={"ETag": '"part"'})
            content = uploads.pop(upload)
            if method == "DELETE":
                return Response(204)
            self.store.put(key, content)
            return Response(200, f"<R><ETag>{self.store.objects[key].tag}</ETag></R>".encode())

        self.enterContext(mock.patch.object(self.store, "respond", with_parts))
        filler = stream("", random.Random(1).randbytes(17 << 20))
        text = "BT /F 14 Tf 12 44 Td (The register lists the cargo today) Tj ET"
        (self.inbox / "large.pdf").write_bytes(pdf(text, filler, catalog="/Filler 5 0 R"))
        self.submit()
        self.assertEqual((len(self.store.objects[key].body) >> 20, uploads), (17, {}))

    def test_a_copy_with_another_tag_is_read_and_kept_but_an_archived_object_is_never_proved(self) -> None:
        objects = self.store.under("r/b/pdf/") | self.store.under(self.segment)
        for key, found in objects.items():
            tag = f"<ETag>{found.tag}</ETag>".encode()
            self.downloads()
            self.edit_replies("LIST", tag, b'<ETag>"copied"</ETag>')
            self.ocr("wait")
            self.ocr("wait")
            self.assertEqual(self.downloads(), [key])
            self.edit_replies("LIST", tag, tag + b"<StorageClass>GLACIER</StorageClass>")
            self.assertIn("cold storage", self.ocr("wait", status=2))
        self.assertEqual(len(objects), 2)
        self.assertTrue(all(self.store.objects[key] is found for key, found in objects.items()))
