"""What `plan` says about costs, its own and those of an object store, and how it pairs transcriptions."""

from __future__ import annotations

import json
import resource
import unittest
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

from api_nodes import BINARY, NOTICE, SCAN, command, scratch, start_server
from documents import WORDS, archive, image, pdf, png, tool
from unusual_typeface import model_folder

TRUTH = "The register lists the {} today and nothing else of value"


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
        # The three objects have 11 pages, of which the archived one counts as one.
        scaled = json.loads(plan("s3://bucket/scans/", "--pages", "11000", "--json"))["s3"]
        self.assertEqual([row["objects"] for row in scaled["cold_storage"]], [1000, 1000])


class PlanTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        self.models = model_folder(self.folder / "tessdata")

    def write(self, files: dict[str, str | bytes]) -> None:
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(content.encode() if isinstance(content, str) else content)

    def plan(self, *arguments: str, status: int = 0) -> str:
        ran = command("plan", "--workers", "1", *arguments, cwd=self.folder, TESSDATA_PREFIX=str(self.models))
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran.stdout if status == 0 else ran.stderr


class CostTests(PlanTest):
    def test_every_image_is_timed_and_all_the_time_is_reported(self) -> None:
        self.write({"in/1.webp": NOTICE, "in/2.png": png(pdf("", size="20 20"), 100)})
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        report = json.loads(self.plan("in", "--json"))
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        used = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        # Only the first image takes time, so it must count.
        alone = json.loads(self.plan("in/1.webp", "--json"))
        seconds = [sum(level["cpu_seconds_per_page"] or 0 for level in one["levels"]) for one in (report, alone)]
        self.assertTrue(1 / 6 < seconds[0] / seconds[1] < 3 / 2, seconds)
        self.assertAlmostEqual(report["cpu_seconds"], used, delta=0.1 + used / 10)

    def test_the_setting_is_named_and_the_estimate_is_scaled_to_pages(self) -> None:
        self.write({"cluster.conf": '[ocr]\nquality = "better"\n'})
        self.write({"book.cbz": archive({f"{number}.png": image(WORDS[number]) for number in range(2)})})
        self.assertRegex(self.plan("book.cbz"), r"\nSETTING .*\n--quality better --model fast +\d")
        report = json.loads(self.plan("book.cbz", "--quality", "plain", "--pages", "7200", "--json"))
        self.assertEqual((report["quality"], report["pages"], report["images"]), ("plain", 7200, 1))
        for row in report["profiles"][0], report["levels"][1]:
            self.assertAlmostEqual(row["hours"], row["seconds_per_image"])
        self.assertIn("--pages must be", self.plan("book.cbz", "--pages", "0", status=64))


def page_xml(word: str, scan: str = "") -> str:
    line = f"<TextLine><TextEquiv><Unicode>{TRUTH.format(word)}</Unicode></TextEquiv></TextLine>"
    return f'<PcGts><Page imageFilename="{scan}"><TextRegion>{line}</TextRegion></Page></PcGts>'


def alto(word: str, scan: str = "") -> str:
    line = f'<TextLine><String CONTENT="{TRUTH.format(word)}"/></TextLine>'
    return f"<alto><Description><fileName>{scan}</fileName></Description><Page>{line}</Page></alto>"


def mets(groups: dict[str, list[str]], pages: list[str]) -> str:
    """The file number N of the group G has the ID GN. Without `pages`, the files of a page share a GROUPID."""
    files = "".join(
        f'<m:fileGrp USE="{use}">' + "".join(
            f'<m:file ID="{use}{index}" GROUPID="{"" if pages else index}"><m:FLocat x:href="{path}"/></m:file>'
            for index, path in enumerate(paths)
        ) + "</m:fileGrp>"
        for use, paths in groups.items()
    )
    divisions = "".join(f'<m:div TYPE="page">{pointers}</m:div>' for pointers in pages)
    return (f'<m:mets xmlns:m="http://www.loc.gov/METS/" xmlns:x="http://www.w3.org/1999/xlink"><m:fileSec>{files}'
            f'</m:fileSec><m:structMap TYPE="PHYSICAL"><m:div>{divisions}</m:div></m:structMap></m:mets>')


class PairingTests(PlanTest):
    def expect_pairs(self, source: str, truth: str, names: list[str]) -> Any:
        """Only the right transcription has no errors."""
        report = json.loads(self.plan(source, "--truth", truth, "--json"))
        pages = report["levels"][0]["pages"]
        found = sorted((str(Path(page["source"]).relative_to(self.folder)), page["word_error_rate"]) for page in pages)
        self.assertEqual(found, [(name, 0) for name in names])
        return report

    def test_a_mets_file_outranks_the_names(self) -> None:
        self.write({"img/1.png": image("anchor"), "img/2.png": image("barrel"), "text/all.txt": "the whole book"})
        for folder, words in ("text/GT A", ["anchor", "barrel"]), ("text/OCR", ["wrong", "wrong"]):
            self.write({f"{folder}/{number}.xml": alto(word) for number, word in enumerate(words, 2)})
        groups = {
            "I": ["img/1.png", "img/2.png"],
            "T": ["file://./text/GT%20A/2.xml", "https://example.org/GT A/3.xml"],
            "O": ["text/OCR/2.xml", "text/OCR/3.xml"],
            "B": ["text/all.txt"],
        }
        detail = '<m:div><m:fptr FILEID="T1"/><m:fptr FILEID="O1"/></m:div>'
        pages = [
            '<m:fptr FILEID="O0"/><m:fptr FILEID="T0"/><m:fptr FILEID="I0"/><m:fptr FILEID="B0"/>',
            f'<m:fptr><m:par><m:area FILEID="I1"/><m:area FILEID="B0"/></m:par></m:fptr>{detail}',
        ]
        self.write({"linked.xml": mets(groups, pages), "grouped.xml": mets({use: groups[use] for use in "IT"}, [])})
        for source in "linked.xml", "grouped.xml":
            self.expect_pairs(source, "text", ["img/1.png", "img/2.png"])

    def test_an_export_of_several_documents_has_two_kinds_of_transcription(self) -> None:
        for name, word in ("a", "anchor"), ("b", "barrel"):
            self.write({f"x/{name}/1.png": image(word), f"x/{name}/page/1.xml": page_xml(word)})
            self.write({f"x/{name}/alto/1.xml": alto("derived")})
        self.write({"x/untranscribed/1.png": image("cargo")})
        report = self.expect_pairs("x", "x", ["x/a/1.png", "x/b/1.png"])
        self.assertEqual((report["unmatched_images_total"], report["unmatched_transcriptions"]), (1, []))
        self.assertIn("no image has a transcription", self.plan("x/untranscribed", "--truth", "x", status=1))

    def test_a_transcription_may_name_its_image(self) -> None:
        self.write({"img/A_1.png": image("anchor"), "img/A_2.png": image("barrel")})
        self.write({"t/x.xml": page_xml("anchor", "img/A_1.tif"), "t/y.xml": alto("barrel", "C:\\scans\\A_2.png")})
        self.expect_pairs("img", "t", ["img/A_1.png", "img/A_2.png"])

    def test_the_mark_of_a_divided_word_is_no_error_but_its_absence_is(self) -> None:
        def score(truth: str, text: str) -> list[float]:
            self.write({"truth.txt": truth})
            pair = json.dumps({"truth": str(self.folder / "truth.txt"), "text": text})
            rates = json.loads(tool(BINARY, "score-worker", given=pair.encode()))
            return [rates[f"{kind}_error_rate"] for kind in ("character", "word", "unordered_word")]

        for mark in "¬", "=", "⸗", "\u2e40", "\u00ad", "\u2010", "\u2011", "\u2013", "-¬", "¬ \r":
            self.assertEqual(score(f"an{mark}\nnual re\u00adport", "an-\nnual report"), [0, 0, 0], mark)
        self.assertEqual(score("an¬\nnual", "an\nnual")[1], 1 / 2)
        self.assertEqual(score("a = b", "a - b")[1], 1 / 3)
