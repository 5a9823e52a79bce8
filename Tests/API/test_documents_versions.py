"""What identifies a source: its version, its content and its folder."""

from __future__ import annotations

import hashlib
import io
import json
import os
import zipfile
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any, ClassVar
from unittest import mock
from urllib.parse import parse_qsl, unquote, urlsplit

from api_nodes import ENVIRONMENT, Node, scratch, start_server, until
from documents import DocumentTest, archive, image, words_in


class Store:
    """The bucket `archive`, which is also a web server. It dates everything to the year 2001."""

    def __init__(self, add_cleanup: Callable[..., object]) -> None:
        self.objects: dict[str, bytes] = {}
        self.requests: list[str] = []
        self.is_down, self.is_listable = False, True
        outer = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                url = urlsplit(self.path)
                key = unquote(url.path).removeprefix("/archive").removeprefix("/")
                outer.requests.append(key or "listing")
                if outer.is_down:
                    self.reply(501, b"")
                elif not key and not outer.is_listable:
                    self.reply(403, b"<Error><Code>AccessDenied</Code></Error>")
                elif not key:
                    self.reply(200, outer.listing(dict(parse_qsl(url.query))))
                elif key not in outer.objects:
                    self.reply(404, b"<Error><Code>NoSuchKey</Code></Error>")
                else:
                    self.reply(200, outer.objects[key])

            def reply(self, status: int, body: bytes) -> None:
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.send_header("ETag", tag(body))
                self.send_header("Last-Modified", "Mon, 01 Jan 2001 00:00:00 GMT")
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        self.url = f"http://127.0.0.1:{start_server(Handler, add_cleanup)}"

    def listing(self, query: dict[str, str]) -> bytes:
        after = query.get("continuation-token", query.get("start-after", ""))
        keys = sorted(key for key in dict(self.objects) if key.startswith(query.get("prefix", "")) and key > after)
        page = keys[: int(query["max-keys"])]
        text = f"<ListBucketResult><IsTruncated>{page != keys}</IsTruncated>"
        text += "".join(f"<NextContinuationToken>{key}</NextContinuationToken>" for key in page[-1:])
        for key in page:
            text += f"<Contents><Key>{key}</Key><Size>{len(self.objects[key])}</Size>"
            text += f"<ETag>{tag(self.objects[key])}</ETag><LastModified>2001-01-01T00:00:00Z</LastModified></Contents>"
        return (text + "</ListBucketResult>").encode()


def tag(content: bytes) -> str:
    return f'"{hashlib.sha256(content).hexdigest()[:32]}"'


class VersionTests(DocumentTest):
    store: ClassVar[Store]

    @classmethod
    def setUpClass(cls) -> None:
        cls.store = Store(cls.addClassCleanup)
        variables = {"AWS_ENDPOINT_URL": cls.store.url, "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "key"}
        cls.enterClassContext(mock.patch.dict(ENVIRONMENT, variables))
        super().setUpClass()

    def setUp(self) -> None:
        super().setUp()
        self.store.objects, self.store.requests = {}, []
        self.store.is_down, self.store.is_listable = False, True

    def listed(self, *sources: str) -> list[str | Path]:
        return ["--manifest", self.write("list.csv", "\n".join(["source", *sources]).encode())]

    def words(self, *arguments: str | Path) -> list[str]:
        return sorted(word for row in self.rows(*arguments) for word in words_in(row["text"] or ""))

    def counts(self, *arguments: str | Path, status: int = 0) -> tuple[int, int, int]:
        tally = json.loads(self.ocr("submit", *arguments, *self.batch, "--json", status=status).stdout)
        return tally["new"], tally["changed"], tally["known"]

    def test_listed_objects_and_urls_run_again_when_they_change_or_arrive(self) -> None:
        self.store.objects = {"1.png": image("anchor"), "2.png": image("anchor"), "same.png": image("keel")}
        names = ("1.png", "late.png", "same.png")
        urls = (f"{self.store.url}/{name}" for name in ("2.png", "late.png", "same.png"))
        manifest = [*self.listed(*(f"s3://archive/{name}" for name in names), *urls), "--sink", self.folder]
        self.rows(*manifest, status=1)
        self.ocr("cancel", "--failed", *self.batch)
        self.assertEqual(self.counts(*manifest), (0, 0, 6))
        self.store.objects |= {"1.png": image("barrel"), "2.png": image("cargo"), "late.png": image("ferry")}
        self.assertEqual(self.counts(*manifest), (0, 4, 2))
        self.assertEqual(self.words(*manifest), ["barrel", "cargo", "ferry", "ferry", "keel", "keel"])
        # Another cluster knows the versions from the sink alone.
        self.node = Node(scratch(self.addCleanup) / "next", self.addCleanup)  # type: ignore[misc]
        self.store.objects["late.png"] = image("jetty")
        self.assertEqual(self.counts(*manifest), (0, 2, 4))
        self.assertEqual(self.words(*manifest), ["barrel", "cargo", "jetty", "jetty", "keel", "keel"])

    def test_resuming_an_interrupted_batch_does_not_download_its_finished_urls(self) -> None:
        self.store.objects = {"1.png": image("anchor"), "2.png": image("barrel")}
        urls = [f"{self.store.url}/{name}" for name in self.store.objects]
        self.node = Node(scratch(self.addCleanup) / "first", self.addCleanup)  # type: ignore[misc]
        self.rows(*self.listed(urls[0]), "--sink", self.folder)
        self.ocr("pause")
        self.counts(*self.listed(*urls))
        self.node.kill()
        self.node = Node(scratch(self.addCleanup) / "next", self.addCleanup)  # type: ignore[misc]
        self.store.requests = []
        self.assertEqual(self.words(*self.listed(*urls), "--sink", self.folder), ["anchor", "barrel"])
        self.assertEqual(self.store.requests, ["2.png"])

    def test_a_source_that_cannot_be_checked_is_reported_and_keeps_its_text(self) -> None:
        self.store.objects = {"1.png": image("anchor")}
        manifest = self.listed("s3://archive/1.png", f"{self.store.url}/1.png")
        self.rows(*manifest)
        self.store.is_down = True
        self.assertEqual(self.ocr("submit", *manifest, *self.batch, status=1).stderr.count("(not checked)"), 2)
        self.ocr("wait", *self.batch, status=1)
        self.store.is_down = False
        self.assertEqual(self.words(*manifest), ["anchor", "anchor"])

    def test_objects_have_versions_without_the_permission_to_list(self) -> None:
        self.store.is_listable = False
        for word in "anchor", "barrel":
            self.store.objects = {"1.png": image(word)}
            self.assertEqual(self.words(*self.listed("s3://archive/1.png")), [word])

    def test_a_long_list_costs_a_request_for_each_thousand_objects_and_none_for_urls(self) -> None:
        self.store.objects = {f"scans/{number:04}.png": b"x" for number in range(3_000)}
        sources = [f"{base}/{key}" for base in ("s3://archive", self.store.url) for key in self.store.objects]
        self.node = Node(scratch(self.addCleanup) / "idle", self.addCleanup)  # type: ignore[misc]
        self.ocr("pause")
        self.assertEqual(self.counts(*self.listed(*sources[:4_000])), (4_000, 0, 0))
        self.assertEqual(self.store.requests, ["listing"] * 3)
        scattered = self.listed(*sources[:3_000:300])
        self.store.objects["scans/2700.png"] = b"y"
        self.assertEqual(self.counts(*scattered), (0, 1, 9))

    def test_a_prefix_is_a_folder_whose_objects_are_identified_by_content(self) -> None:
        book = archive({"1.png": image("cargo")})
        self.store.objects = {
            "scans/0001": image("anchor"),
            "scans/reel7.0002": image("barrel"),
            "scans/book": book,
            "scans/letter.docx": book,
            "scans/README": b"notes",
            "scans/0001.xml": b"<alto/>",
            "scans-closed/1.png": image("keel"),
        }
        self.assertEqual(self.words("s3://archive/scans"), ["anchor", "barrel", "cargo"])
        self.assertNotIn("scans/0001.xml", self.store.requests)
        self.ocr("run", "s3://archive/scans-closed", "--to", "out")
        for _ in range(2):
            self.ocr("run", "s3://archive/scans", "--to", "out", "--prune")
        texts = "".join(path.read_text() for path in (self.folder / "out").rglob("*.txt"))
        self.assertEqual(sorted(words_in(texts)), ["anchor", "barrel", "cargo", "keel"])
        self.ocr("submit", "--watch", "s3://archive/scans", "--batch", "watch", "--interval", "1s")
        self.addCleanup(self.ocr, "batch", "rm", "watch", "--yes")
        self.store.objects |= {"scans/0003.part": image("ferry"), "scans/0004": image("ferry")}
        until("the object is found", lambda: "0004" in self.ocr("jobs", "--batch", "watch").stdout)
        jobs = map(json.loads, self.ocr("jobs", "--batch", "watch", "--json").stdout.splitlines())
        names = sorted(job["source"].removeprefix("s3://archive/scans/") for job in jobs)
        self.assertEqual(names, ["0001", "0004", "book", "reel7.0002"])

    def test_a_static_iiif_site_gives_its_own_image_where_it_lacks_the_full_size(self) -> None:
        self.store.objects = {"1.png": image("keel"), "1/full/max/0/default.jpg": image("anchor")}
        self.store.objects["2.png"] = image("barrel")
        canvases = []
        for page in f"{self.store.url}/1", f"{self.store.url}/2":
            service = {"id": page, "type": "ImageService3", "profile": "level0"}
            body = {"id": f"{page}.png", "type": "Image", "service": [service]}
            canvases.append({"type": "Canvas", "items": [{"items": [{"body": body}]}]})
        manifest = {"@context": "http://iiif.io/api/presentation/3/context.json", "type": "Manifest", "items": canvases}
        self.assertEqual(self.words(self.write("book.json", json.dumps(manifest).encode())), ["anchor", "barrel"])


class ChangedFileTests(DocumentTest):
    @staticmethod
    def book(word: str) -> bytes:
        """Enough pages to be split. Its size does not depend on the word."""
        file = io.BytesIO()
        with zipfile.ZipFile(file, "w") as written:
            for number in range(9):
                written.writestr(f"{number}.png", image(word).ljust(50_000, b"\0"))
        return file.getvalue()

    def test_a_file_that_was_replaced_while_its_job_waited_is_read_again_when_it_is_put_back(self) -> None:
        def put(word: str, seconds: int) -> None:
            files = {"a.png": image(word), "b.png": image(word).ljust(50_000, b"\0"), "c.zip": self.book(word)}
            for name, content in files.items():
                os.utime(self.write(f"in/{name}", content), (seconds, seconds))

        def words() -> list[str]:
            return [word for row in self.rows("in") for word in words_in(row["text"] or "")]

        put("anchor", 2_000)
        self.ocr("pause")
        self.ocr("submit", "in", *self.batch)
        put("barrel", 1_000)
        self.ocr("resume")
        self.ocr("wait", *self.batch)
        put("anchor", 2_000)
        self.assertEqual(words(), ["anchor"] * 11)
        self.assertEqual(json.loads(self.ocr("submit", "in", *self.batch, "--json").stdout)["known"], 3)
