"""Tables from a page's text to CSV files, search and the dashboard; pages to review; `plan --truth`.

The tables come from a stand-in fallback engine, which answers every page with the same text."""

from __future__ import annotations

import csv
import io
import json
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any, ClassVar

from api_nodes import BINARY, ENVIRONMENT, command, scratch
from documents import DocumentTest, image, pdf, png, stream, tool

REGISTER = [
    ["", "Name", "Regiment", "Died", ""],
    ["1", 'Abbott, John "Jack"', "Company K of the Twelfth Regiment of New York Volunteer Infantry", "1863", "=2+2"],
    ["2", "Müller <b>Karl</b>", "", "1864", ""],
]
TOTALS = [["Officers", "-"], ["Men", "2"]]
TEXT = "\n\n".join(
    ["Burials", *("\n".join(map("\t".join, rows)) for rows in (REGISTER, TOTALS)), "Signed by the clerk"]
)
ENGINE = f"""
import json, sys
for line in sys.stdin:
    print(json.dumps({{"id": json.loads(line)["id"], "ok": True, "text": {TEXT!r}}}), flush=True)
"""
READER = f'[readers.typist]\ncommand = {json.dumps([sys.executable, "-c", ENGINE])}\nsandbox = "off"\n'
TRUTH = "The register lists the {} today\nand nothing else of value\n"


def blot() -> bytes:
    """A page with ink but no words, which goes to the fallback engine."""
    disc = "60 20 m 160 20 l 140 120 l 90 100 l f"
    return png(pdf(disc, size="220 150"), 100)


def parsed(content: bytes) -> list[list[str]]:
    return list(csv.reader(io.StringIO(content.decode(), newline="")))


def expected(source: object, page: int, number: int, rows: list[list[str]]) -> list[list[str]]:
    head = ["source", "page", "table", "row"] + [f"column_{column + 1}" for column in range(len(rows[0]))]
    return [head] + [[str(source), str(page), str(number), str(row + 1), *cells] for row, cells in enumerate(rows)]


class Tables(DocumentTest):
    configuration = READER
    scan: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        folder = scratch(cls.addClassCleanup)
        cls.scan = folder / "register.png"
        cls.scan.write_bytes(blot())
        (folder / "prose.png").write_bytes(image("anchor"))
        for batch, sources in ("tables", [folder, "--reader", "typist"]), ("prose", [folder / "prose.png"]):
            for arguments in ["submit", *sources], ["wait"]:
                ran = command(*arguments, "--batch", batch, "--data-dir", cls.node.data, cwd=folder)
                assert ran.returncode == 0, ran.stderr

    def job(self) -> str:
        return str(self.node.json("GET", "/v1/search", params={"q": "Abbott", "batch": "tables"})["items"][0]["job"])

    def test_an_export_has_a_file_for_each_table(self) -> None:
        self.ocr("export", "--batch", "tables", "--format", "tables", "-o", "out")
        index = [json.loads(line) for line in (self.folder / "out/index.jsonl").read_text().splitlines()]
        names = [None, "register.png.p0001.t1.csv", "register.png.p0001.t2.csv"]
        self.assertEqual([entry["file"] for entry in index], names)
        self.assertEqual([index[1][key] for key in ("page", "table", "rows", "columns")], [1, 1, 3, 5])
        for number, rows in enumerate((REGISTER, TOTALS), 1):
            content = (self.folder / "out" / index[number]["file"]).read_bytes()
            self.assertEqual(parsed(content), expected(self.scan, 1, number, rows))

    def test_an_interrupted_export_restarts_after_a_text_was_replaced(self) -> None:
        self.write("in/0.png", blot())
        scan = self.write("in/1000.png", image("keel"))
        # A folder has its first checkpoint after 1,024 files.
        for number in range(1001, 2200):
            scan.with_stem(str(number)).hardlink_to(scan)
        self.rows("in")
        export = ["export", *self.batch, "--format", "text", "-o"]
        self.ocr(*export, "whole")
        limit = (self.folder / "whole/index.jsonl").stat().st_size * 95 // 100
        limited = ["prlimit", "--core=0", f"--fsize={limit}", BINARY, *export, "out", "--data-dir", self.node.data]
        subprocess.run(list(map(str, limited)), cwd=self.folder, env=ENVIRONMENT, capture_output=True, check=False)
        self.assertTrue((self.folder / "out.partial.state").exists())
        self.ocr("redo", *self.batch, "--below-confidence", "50", "--reader", "typist")
        self.ocr("wait", *self.batch)
        self.ocr(*export, "out")
        self.assertIn("Burials", (self.folder / "out/0.png.txt").read_text())

    def test_a_scan_under_a_footer_reaches_the_engine_and_keeps_its_footer(self) -> None:
        lines = "".join(f"({'qzxv wkjq ' * 4}) ' " for _ in range(9))
        illegible = pdf(f"BT /F 10 Tf 13 TL 10 145 Td {lines} ET", size="220 150", font="ZapfDingbats")
        keys = "/Subtype/Image/Width 612/Height 417/ColorSpace/DeviceRGB/BitsPerComponent 8/Filter/DCTDecode"
        scan = stream(keys, tool("pdftoppm", "-r", "200", "-jpeg", "-", given=illegible))
        footer = "BT /F 7 Tf 10 5 Td (Digitised county archive) Tj ET"
        page = pdf(f"q 220 0 0 150 0 0 cm /I Do Q {footer}", scan, resources="/XObject<</I 5 0 R>>", size="220 150")
        self.write("in/scan.pdf", page)
        self.write("in/text.pdf", pdf(footer))
        self.ocr("run", "in", "--to", "out", "--format", "text,pdf", "--reader", "typist")
        self.assertEqual((self.folder / "out/scan.pdf.txt").read_text(), f"{TEXT}\n\nDigitised county archive\n")
        self.assertEqual((self.folder / "out/text.pdf.txt").read_text(), "Digitised county archive\n")
        written = tool("pdftotext", "-raw", self.folder / "out/scan.pdf.pdf", "-")
        self.assertEqual((written.count(b"Burials"), written.count(b"Digitised")), (1, 1))

    def test_formulas_stay_text_for_excel(self) -> None:
        self.ocr("export", "--batch", "tables", "--format", "tables", "--excel", "--strip-extension", "-o", "out")
        content = (self.folder / "out/register.p0001.t1.csv").read_bytes()
        self.assertTrue(content.startswith(b"\xef\xbb\xbfsource,"))
        self.assertEqual(parsed(content)[2][-1], "'=2+2")

    def test_a_run_writes_tables_beside_texts_and_prunes_those_that_are_gone(self) -> None:
        scan = self.write("in/a.png", blot())
        run = ["run", "in", "--to", "out", "--format", "text,tables", "--reader", "typist"]
        self.assertNotIn("no tables", self.ocr(*run, "--excel").stderr)
        self.assertEqual(
            parsed((self.folder / "out/a.png.p0001.t2.csv").read_bytes())[1], ["a.png", *"121", "Officers", "'-"]
        )
        scan.write_bytes(image("barrel"))
        self.assertIn("no tables were found", self.ocr(*run, "--prune", "--quiet").stderr)
        self.assertEqual([path.name for path in (self.folder / "out").glob("a*")], ["a.png.txt"])
        self.assertIn("--excel applies only to tables", self.ocr("run", "in", "--excel", status=64).stderr)

    def test_joined_pages_number_the_files_and_keep_their_sources(self) -> None:
        self.ocr("export", "--batch", "tables", "--format", "tables", "--join", "folder", "-o", "out")
        [second] = (self.folder / "out").rglob("*.p0002.t2.csv")
        self.assertEqual(parsed(second.read_bytes()), expected(self.scan, 1, 2, TOTALS))

    def test_one_stream_has_a_header_for_each_width(self) -> None:
        both = [*expected(self.scan, 1, 1, REGISTER), [], *expected(self.scan, 1, 2, TOTALS)]
        self.assertEqual(parsed(self.ocr("show", self.job(), "--format", "tables").stdout.encode()), both)
        path = f"/v1/jobs/{self.job()}/document"
        self.assertEqual(parsed(self.node.call("GET", path, params={"format": "tables"}).content), both)
        excel = self.node.call("GET", path, params={"format": "tables", "excel": "true"}).content
        self.assertEqual((excel.count(b"\xef\xbb\xbf"), excel.count(b"'=2+2")), (1, 1))

    def test_the_api_exports_an_archive_of_tables(self) -> None:
        for excel, cell in ("false", "=2+2"), ("true", "'=2+2"):
            answer = self.node.call("GET", "/v1/batches/tables/export", params={"format": "tables", "excel": excel})
            with tarfile.open(fileobj=io.BytesIO(answer.content)) as archive:
                archive.extractall(self.folder / excel)
            first, _ = sorted((self.folder / excel).rglob("*.csv"))
            self.assertEqual(parsed(first.read_bytes())[2][-1], cell)

    def test_without_tables_the_option_is_named(self) -> None:
        scan = self.write("a.png", image("keel"))
        for arguments in ["export", "--batch", "prose", "--format", "tables", "-o", "o"], ["run", scan, "-o", "a.csv"]:
            self.assertIn("--quality auto", self.ocr(*arguments, status=3).stderr)
        self.assertEqual(list(self.folder.iterdir()), [scan])
        for answer in (
            self.node.call("GET", "/v1/batches/prose/export", params={"format": "tables"}),
            self.node.call("POST", "/v1/ocr", params={"format": "tables", "name": "a.png"}, data=image("keel")),
        ):
            self.assertEqual((answer.status_code, answer.json()["code"]), (409, "no-tables"))
            self.assertIn("--quality auto", answer.json()["hint"])

    def test_a_search_hit_is_the_whole_row(self) -> None:
        def snippet(query: str) -> str:
            return str(json.loads(self.ocr("search", query, "--batch", "tables", "--json").stdout)["snippet"])

        row = "\t".join(REGISTER[1]).replace("Abbott", "[Abbott]")
        self.assertEqual(snippet("Abbott"), row)
        self.assertEqual(snippet("Name"), "\t[Name]\tRegiment\tDied\t")
        self.assertEqual(snippet("Officers OR Men"), "[Officers]\t-\n[Men]\t2")
        self.assertEqual(snippet("Regiment Abbott"), row.replace("Regiment", "[Regiment]"))
        self.assertNotIn("\t", snippet("clerk"))
        self.assertIn(row.replace("\t", " | "), self.ocr("search", "Abbott", "--batch", "tables").stdout)
        found = self.node.json("GET", "/v1/search", params={"q": "Abbott", "batch": "tables"})
        self.assertEqual(found["items"][0]["snippet"], row)

    def test_the_dashboard_is_told_where_the_tables_are(self) -> None:
        page = self.node.json("GET", "/api/page", params={"job": self.job()})
        self.assertEqual(page["tables"], [{"first_line": 2, "row_count": 3}, {"first_line": 6, "row_count": 2}])

    def test_a_page_with_unread_ink_is_listed_for_review_with_the_next_level(self) -> None:
        for quality, advice in ("plain", "--quality auto"), ("better", "--quality best"):
            batch = ["--batch", f"review-{quality}"]
            self.ocr("submit", self.scan, "--quality", quality, *batch)
            for said in self.ocr("wait", *batch).stderr, self.ocr("export", *batch).stderr:
                self.assertIn("1 page to review", said)
            listed = self.ocr("jobs", "--below", "60", *batch).stdout
            self.assertIn(f": large unrecognised areas; try {advice})", listed)
            [job] = self.node.json("GET", "/api/review", params={"batch": batch[1], "below": 60})["jobs"]
            self.assertEqual((job["unread_ink_pages"], job["advice"]), ([1], advice))
            said = self.ocr("run", self.scan, "--quality", quality).stderr
            self.assertRegex(said, f"to review: .*\n.* try {advice}\n")


class Truth(DocumentTest):
    @classmethod
    def setUpClass(cls) -> None:
        """`plan` needs no node."""

    def install(self, **models: str) -> None:
        """Gives `plan` these models by other names, and no others."""
        sets = json.loads(command("models", "list", "--json", cwd=self.folder).stdout)["sets"]
        (self.folder / "tessdata").mkdir()
        for name, model in models.items():
            (self.folder / f"tessdata/{name}.traineddata").symlink_to(f"{sets[0]['directory']}/{model}.traineddata")

    def plan(self, *arguments: str, status: int = 0) -> subprocess.CompletedProcess[str]:
        ran = command("plan", "scans", "--truth", "truth", "--workers", "1", *arguments, cwd=self.folder,
                      TESSDATA_PREFIX=str(self.folder / "tessdata"))
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran

    def test_each_level_and_engine_is_compared_with_the_transcriptions(self) -> None:
        self.install(eng="eng", osd="osd")
        self.write("cluster.conf", READER.encode())
        for name, word in ("1/a.png", "anchor"), ("2/a.png", "barrel"), ("alone.png", "cargo"):
            self.write(f"scans/{name}", image(word))
        self.write("scans/register.png", blot())
        line = f'<TextLine><String CONTENT="{TRUTH.format("anchor")}"/></TextLine>'
        self.write("truth/1/a.xml", f"<alto><Page>{line}</Page></alto>".encode())
        self.write("truth/2/a.png.txt", TRUTH.format("barrow").encode("utf-16"))
        self.write("truth/register.gt.txt", TEXT.encode())
        self.write("truth/lost.txt", b"no image")
        report = json.loads(self.plan("--json", "--reader", "typist").stdout)
        levels: dict[Any, Any] = {(level["quality"], level["reader"]): level for level in report["levels"]}
        self.assertLessEqual({("plain", None), ("better", None), ("plain", "typist")}, set(levels))
        for level in levels.values():
            self.assertTrue(level.get("pages") or "models install lines" in level["reason"], level)
        plain, typist = levels["plain", None], levels["plain", "typist"]
        rates = [(page["source"].partition("scans/")[2], page["word_error_rate"]) for page in plain["pages"]]
        self.assertEqual(rates, [("register.png", 1), ("2/a.png", 1 / 11), ("1/a.png", 0)])
        self.assertAlmostEqual(typist["word_error_rate"], 1 / 33)
        self.assertEqual((plain["surnames_found"], typist["surnames_found"]), (0, 1))
        self.assertGreater(plain["cpu_seconds_per_page"], 0)
        self.assertEqual(report["unmatched_images"], [str(self.folder / "scans/alone.png")])
        self.assertEqual(report["unmatched_transcriptions"], ["truth/lost.txt"])
        # Outside its sandbox, the engine could send the pages anywhere.
        unnamed = self.plan()
        self.assertIn("add --reader typist", unnamed.stderr)
        text = unnamed.stdout
        self.assertRegex(text, r"\nplain +3 +34\.\d % +36\.4 %")
        self.assertRegex(text, r"worst pages, better:\n  .*register.png: CER 100 %")
        self.assertIn("transcriptions without an image (1):\n  truth/lost.txt\n", text)
        self.assertNotIn("typist", text)
        self.assertRegex(text, r"\nLANGUAGE .*\neng +3 .*\nrecommended: --language eng\n")

    def test_the_models_of_the_transcriptions_script_are_compared(self) -> None:
        self.install(heb="heb", ara="ara", own="eng")
        self.write("scans/a.png", image("anchor"))
        self.write("truth/a.txt", TRUTH.format("anchor").encode())
        report = json.loads(self.plan("--json", "--language", "heb").stdout)
        self.assertEqual([(row["language"], row["words_found"]) for row in report["languages"]],
                         [("heb", 0), ("own", 1)])
        self.assertEqual(report["recommended_language"], "own")

    def test_what_cannot_be_compared_is_an_error_that_names_the_file(self) -> None:
        self.write("scans/a.png", image("anchor"))
        self.assertIn("the folder truth cannot be read", self.plan(status=1).stderr)
        self.write("truth/b.txt", b"other")
        self.assertIn("no image has a transcription", self.plan(status=1).stderr)
        self.write("truth/a.xml", b"<alto><Page>")
        self.assertIn("truth/a.xml is not valid ALTO: it is truncated", self.plan(status=1).stderr)
        self.write("scans/a.jpg", image("anchor", "-jpeg"))
        self.assertIn("truth/a.xml fits both", self.plan(status=1).stderr)

    def test_the_benchmark_gets_the_same_scores(self) -> None:
        pair = {"truth": str(self.write("a.txt", b"met Smith in 1863")), "text": "met Smith in 1868"}
        score = json.loads(tool(BINARY, "score-worker", given=json.dumps(pair).encode()))
        self.assertEqual([score[key] for key in ("word_error_rate", "surnames_found", "numbers_found")], [0.25, 1, 0])
