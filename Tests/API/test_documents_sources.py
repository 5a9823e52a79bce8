"""Tesseract's options, and sources that need secrets."""

from __future__ import annotations

import base64
import os
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from unittest import mock

from api_nodes import ENVIRONMENT, SCAN, SCAN_WORD, Node, start_server, until
from documents import DocumentTest, tool, typeset

LISTING = (
    "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>scans/1.gif</Key>"
    f'<Size>{len(SCAN)}</Size><ETag>"1"</ETag><LastModified>2026-01-01T00:00:00.000Z</LastModified>'
    "</Contents></ListBucketResult>"
)


def guarded(add_cleanup: Callable[..., object], *secrets: str) -> str:
    """Starts a server that has the scan for requests with one of the secrets, and returns its address."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            is_allowed = any(secret in self.path + self.headers.get("Authorization", "") for secret in secrets)
            # Google changes this header before it checks a signature.
            is_allowed &= "accept-encoding" not in self.headers.get("Authorization", "")
            body = b"" if not is_allowed else LISTING.encode() if "list-type" in self.path else SCAN
            self.send_response(200 if is_allowed else 403)
            self.send_header("Content-Length", str(len(body)))
            self.send_header("ETag", '"1"')
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            pass

    port = start_server(Handler, add_cleanup)
    return f"127.0.0.1:{port}"


class SourceTests(DocumentTest):
    def test_text_equals_that_of_the_tesseract_command(self) -> None:
        # So coarse that the odd word is misread without the list.
        page = self.write("page.png", tool("pdftoppm", "-r", "75", "-gray", "-png", "-", given=typeset("Ilmlrn")))
        words, patterns = self.write("words", b"Ilmlrn\n"), self.write("patterns", b"\\d\\d-\\c\\c\n")
        texts = []
        for options in (
            ["--oem", "3"],
            ["-c", "tessedit_char_blacklist=e", "-c", "preserve_interword_spaces=1"],
            ["--user-words", str(words), "--user-patterns", str(patterns)],
        ):
            texts.append(self.ocr("run", page, *options).stdout.strip())
            with mock.patch.dict(os.environ, OMP_THREAD_LIMIT="1"):
                self.assertEqual(texts[-1], tool("tesseract", page, "-", *options).decode().strip())
        self.assertEqual(len(set(texts)), 3, texts)
        for variable, status in (("no_such_variable", 3), ("debug_file", 64)):
            self.assertIn(variable, self.ocr("submit", page, "-c", f"{variable}=1", status=status).stderr)

    def test_a_custom_model_may_have_any_name(self) -> None:
        models = Path(tool("tesseract", "--list-langs").decode().split('"')[1])
        self.write("models/Own-0.9_v2.traineddata", (models / "eng.traineddata").read_bytes())
        configuration = f'[ocr]\ntessdata = "{self.folder}/models"\nlanguage = "Own-0.9_v2"\n'
        node = Node(self.folder / "node", self.addCleanup, configuration)
        self.assertIn(SCAN_WORD, node.run("run", self.write("scan.gif", SCAN), "-l", "Own-0.9_v2"))

    def test_a_renewed_signature_is_the_same_job_and_is_shown_nowhere(self) -> None:
        url = f"http://{guarded(self.addCleanup, 'SECRET2')}/1.gif"
        (expired,) = self.rows(f"{url}?X-Amz-Expires=1&X-Amz-Signature=SECRET1", status=1)
        (renewed,) = self.rows(f"{url}?X-Amz-Expires=9&X-Amz-Signature=SECRET2")
        self.assertEqual((renewed["job"], renewed["source"]), (expired["job"], url))
        self.assertIn(SCAN_WORD, renewed["text"])
        self.ocr("export", *self.batch, "--format", "text", "-o", "out")
        shown = [str(expired), str(renewed), (self.node.folder / "log").read_text()]
        shown += [self.ocr(*command, "--json").stdout for command in (["status"], ["batches"], ["show", url])]
        shown += [f"{path} {path.read_text()}" for path in (self.folder / "out").rglob("*.*") if path.is_file()]
        self.assertNotIn("SECRET", "".join(shown))

    def test_a_signed_url_finds_its_job_and_stays_out_of_the_sink(self) -> None:
        url = f"http://{guarded(self.addCleanup, 'SECRET')}/1.gif?sv=1&sig=SECRET"
        sink = self.folder / "sink"
        sink.mkdir()
        (row,) = self.rows(url, "--sink", sink, "--outputs", "pdf-layer")
        self.assertIn(row["job"], self.ocr("show", url, *self.batch).stdout)
        until("the sink has a segment", lambda: any(sink.rglob("*.zst")))
        self.assertLessEqual({".summary", ".pdf"}, {path.suffix for path in sink.rglob("*")})
        for path in filter(Path.is_file, sink.rglob("*")):
            self.assertNotIn(b"SECRET", bytes(path) + tool("zstdcat", "-f", path))

    def test_credentials_go_to_their_host_only(self) -> None:
        account = base64.b64encode(b"reader:SECRET").decode()
        named, other, inline = (guarded(self.addCleanup, account) for _ in range(3))
        store = guarded(self.addCleanup, "Credential=GOOG1/")
        file = self.write("credentials", f"http://{named} reader:SECRET\n".encode())
        configuration = f'[http]\ncredentials_file = "{file}"\n[s3]\ngs_endpoint = "http://{store}"\n'
        with mock.patch.dict(ENVIRONMENT, GS_ACCESS_KEY_ID="GOOG1", GS_SECRET_ACCESS_KEY="SECRET"):
            self.node = Node(self.folder / "node", self.addCleanup, configuration)  # type: ignore[misc]
            sources = [f"http://{named}/1.gif", f"http://{other}/1.gif", f"http://reader:SECRET@{inline}/1.gif"]
            rows = self.rows(*sources, "gs://bucket/scans/", "--config", self.node.folder / "cluster.conf", status=1)
        self.assertEqual(
            {row["source"]: row["outcome"] for row in rows},
            {
                sources[0]: "done",
                sources[1]: "failed",
                f"http://{inline}/1.gif": "done",
                "gs://bucket/scans/1.gif": "done",
            },
        )
