"""What `plan` says about the requests and fees of an object store."""

from __future__ import annotations

import json
import unittest
from http.server import BaseHTTPRequestHandler
from typing import Any

from api_nodes import SCAN, command, scratch, start_server
from documents import WORDS, archive, image


class S3PlanTests(unittest.TestCase):
    def serve(self, objects: dict[str, tuple[str, bytes]]) -> str:
        """Starts a bucket of these keys, each with its storage class and content, and returns the endpoint."""
        contents = "".join(
            f'<Contents><Key>{key}</Key><Size>{len(body)}</Size><ETag>"1"</ETag>'
            f"<StorageClass>{storage_class}</StorageClass></Contents>"
            for key, (storage_class, body) in objects.items()
        )
        listing = f"<ListBucketResult><IsTruncated>false</IsTruncated>{contents}</ListBucketResult>".encode()

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                storage_class, body = objects.get(self.path.removeprefix("/bucket/"), ("", listing))
                is_archived = storage_class == "DEEP_ARCHIVE"
                if is_archived:
                    body = b"<Error><Code>InvalidObjectState</Code></Error>"
                self.send_response(403 if is_archived else 200)
                self.send_header("Content-Length", str(len(body)))
                self.send_header("ETag", '"1"')
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        port = start_server(Handler, self.addCleanup)
        return f"http://127.0.0.1:{port}"

    def test_requests_are_counted_and_cold_storage_is_named(self) -> None:
        # Nine pages are three jobs.
        book = archive({f"{number}.png": image(word) for number, word in enumerate(WORDS[:9])})
        endpoint = self.serve({
            "scans/1.gif": ("INTELLIGENT_TIERING", SCAN),
            "scans/2.gif": ("DEEP_ARCHIVE", SCAN),
            "scans/book.cbz": ("GLACIER_IR", book),
            "scans/notes.txt": ("STANDARD_IA", b"not an input"),
        })
        folder = scratch(self.addCleanup)
        (folder / "cluster.conf").write_text(f'[s3]\nendpoint = "{endpoint}"\npath_style = true\nanonymous = true\n')
        (folder / "local.gif").write_bytes(SCAN)

        def plan(*arguments: str) -> str:
            ran = command("plan", "--workers", "1", "--machines", "2", *arguments, cwd=folder)
            self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
            return ran.stdout

        s3 = json.loads(plan("s3://bucket/scans/", "local.gif", "--json"))["s3"]
        counts = {
            output: [s3[output][f"{kind}_requests"] for kind in ("list", "get", "put")]
            for output in ("text", "pdf_layer")
        }
        self.assertEqual(counts, {"text": [1, 4, 5], "pdf_layer": [1, 8, 11]})
        self.assertGreater(s3["pdf_layer"]["retrieval_dollars"], s3["text"]["retrieval_dollars"])
        self.assertEqual(
            [(row["storage_class"], row["objects"], row["bytes"], row["needs_restore"]) for row in s3["cold_storage"]],
            [("GLACIER_IR", 1, len(book), False), ("DEEP_ARCHIVE", 1, len(SCAN), True)],
        )
        text = plan("s3://bucket/scans/")
        self.assertRegex(text, r"\npdf-layer +1 +8 +11 ")
        self.assertRegex(text, "warning: objects in Glacier Instant Retrieval: 1 .*retrieval fees")
        self.assertRegex(text, "warning: objects in Glacier Deep Archive: 1 .*without a restore")
        self.assertIsNone(json.loads(plan("local.gif", "--json"))["s3"])
