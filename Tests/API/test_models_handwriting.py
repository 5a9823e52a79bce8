"""`models install handwriting`, and what commands and clusters do with and without that model."""

from __future__ import annotations

import io
import json
import lzma
import random
import re
import shutil
from pathlib import Path
from typing import Any

from PIL import Image

from api_nodes import Node, command, until
from documents import tool
from line_models import HANDWRITING, TINY, WHEEL, models_in
from test_models_install import ModelTest
from unusual_typeface import model_folder
from written_pages import DPI, LETTER, written

INSTALL = "models install handwriting"
RUNTIME = HANDWRITING / "libonnxruntime.so"
RECOGNISER, DETECTOR = HANDWRITING / "inference.onnx", HANDWRITING / "detector.onnx"
WORDS = sorted(set(" ".join(LETTER).split()))
WORD_LIST = "".join(f"{word}\n" for word in WORDS).encode()
FILES: dict[str, bytes | Path] = {path.name: path for path in HANDWRITING.iterdir()} | {"eng.wordlist": WORD_LIST}


class HandwritingTest(ModelTest):
    """The only installed language is English."""

    def setUp(self) -> None:
        super().setUp()
        self.tessdata = model_folder(self.folder / "tessdata")
        (self.folder / "cluster.conf").write_text(self.configuration(self.models))

    def configuration(self, models: Path) -> str:
        return models_in(models) + f'tessdata = "{self.tessdata}"\n'

    def install(self, files: dict[str, bytes | Path], *languages: str, status: int = 0) -> str:
        ran = self.ocr(*INSTALL.split(), *languages, "--from", self.source(files), status=status)
        return ran.stdout + ran.stderr

    def installed(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in (self.models / "lines").iterdir()}

    def assert_installed(self, files: dict[str, bytes | Path]) -> None:
        expected = {name: given.read_bytes() if isinstance(given, Path) else given for name, given in files.items()}
        found = self.installed()
        self.assertEqual(sorted(found), sorted(expected))
        self.assertEqual([name for name in found if found[name] != expected[name]], [])


class InstallTests(HandwritingTest):
    def test_the_folders_of_the_publishers_are_installed(self) -> None:
        self.assertIsNone(self.listed("handwriting")["directory"])
        pairs = [f"word{number} next\n".encode() for number in range(200_001)]
        characters = (TINY / "characters.txt").read_bytes()
        said = self.install({
            WHEEL.name: WHEEL,
            "PP-OCRv6_small_det_onnx/inference.onnx": DETECTOR,
            "PP-OCRv6_small_det_onnx/inference.yml": b"PostProcess:\n  name: DBPostProcess\n",
            "own_rec/inference.onnx": TINY / "inference.onnx",
            "own_rec/characters.txt": characters,
            "langdata/eng/eng.wordlist": WORD_LIST,
            "langdata/eng/eng.word.bigrams": b"".join(pairs),
            "langdata/fra/fra.wordlist": b"de\n",
        })  # fmt: skip
        self.assertIn("handwriting with word lists for eng in", said)
        own: dict[str, bytes | Path] = {"inference.onnx": TINY / "inference.onnx", "characters.txt": characters}
        self.assert_installed(FILES | own | {"eng.word.bigrams": b"".join(pairs[:-1])})
        self.assertEqual(self.listed("handwriting")["models"], ["eng"])
        self.assertEqual(self.hub.paths, [])

    def test_later_installations_keep_what_is_there_and_repair_it(self) -> None:
        shutil.copytree(TINY, self.models / "lines")
        rapid: dict[str, bytes | Path] = {
            "PP-OCRv6_det_small.onnx": DETECTOR,
            "PP-OCRv6_rec_small.onnx": RECOGNISER,
            **dict.fromkeys(("PP-OCRv6_det_tiny.onnx", "PP-OCRv6_rec_tiny.onnx", "ch_v2.0_cls_mobile.onnx"), b"other"),
        }
        self.install(rapid | {"eng.wordlist.xz": lzma.compress(WORD_LIST)})
        self.assert_installed(FILES)
        self.install({"deu.wordlist": b"und\n"}, "deu")
        ran = self.ocr("models", "install", "lines", "--from", self.source({WHEEL.name: WHEEL}))
        self.assertIn("handwriting stays installed", ran.stderr)
        self.assert_installed(FILES | {"deu.wordlist": b"und\n"})

        (self.models / "lines/detector.onnx").write_bytes(b"damaged")
        findings = json.loads(command("doctor", "--json", "--data-dir", "data", cwd=self.folder).stdout)["findings"]
        checks = {finding["check"]: finding for finding in findings}
        self.assertEqual(checks["line model"]["verdict"], "fail")
        self.assertIn(INSTALL, checks["line model"]["cure"])
        self.assertIn("word lists for deu eng", json.dumps(checks["handwriting"]))
        self.assertIn("instead of d73e0058", self.ocr(*INSTALL.split(), status=1).stderr)
        self.assertRegex(self.hub.paths[0], r"^/PaddlePaddle/PP-OCRv6_small_det_onnx/resolve/\w{40}/inference.onnx$")
        self.install(rapid | {RUNTIME.name: RUNTIME})
        self.assert_installed(FILES | {"deu.wordlist": b"und\n"})

    def test_what_is_missing_or_unusable_is_named(self) -> None:
        cases: list[tuple[str, dict[str, bytes | Path], list[str]]] = [
            ("nor a word list", {"notes.txt": b""}, []),
            ("no word list for heb can be downloaded", FILES, ["eng", "heb"]),
            ("the download failed", FILES, ["deu"]),
            ("eng.wordlist is empty, or not UTF-8", FILES | {"eng.wordlist": b"caf\xe9\n"}, []),
            ("eng.wordlist.xz cannot be used", {"eng.wordlist.xz": lzma.compress(WORD_LIST)[:-30]}, []),
            ("more than one detector", {"a_det.onnx": DETECTOR, "b_det.onnx": DETECTOR}, []),
            ("instead of 5435fd74", {name: FILES[name] for name in FILES if name != RECOGNISER.name}, []),
            ("failed its test", FILES | {DETECTOR.name: RECOGNISER}, []),
        ]
        for message, files, languages in cases:
            with self.subTest(message):
                self.assertIn(message, self.install(files, *languages, status=1))
                self.assertEqual(list(self.models.glob("*")), [])
        said = self.install({path.name: path for path in HANDWRITING.iterdir()})
        self.assertRegex(said, r"(?s)handwriting without word lists.*no word list for eng \(the download failed")


class ReadingTests(HandwritingTest):
    def member(self, name: str, models: Path, seed: Node | None = None) -> Node:
        return Node(self.folder / name, self.addCleanup, self.configuration(models), seed, quality="")

    def rows(self, node: Node, batch: str) -> list[Any]:
        node.run("wait", "--batch", batch)
        return [json.loads(line) for line in node.run("export", "--batch", batch).splitlines()]

    def assert_is_read(self, text: str) -> None:
        self.assertGreater(len(set(text.lower().split()) & set(WORDS)), 0.85 * len(WORDS), text)

    def test_run_names_the_command_and_a_running_node_then_reads_the_page(self) -> None:
        self.page.write_bytes(written(LETTER)[0])
        node = self.member("a", self.models)
        run = ("run", self.page, "--to", "out", "--data-dir", node.data)
        self.assertRegex(self.ocr(*run).stderr, f"1 page looks handwritten: use `\\S+ {INSTALL}`")
        self.assertEqual(json.loads(self.ocr(*run, "--json").stdout)["unread_handwriting_pages"], 1)
        [text] = self.folder.glob("out/*.txt")
        self.assertLess(len(set(text.read_text().lower().split()) & set(WORDS)), len(WORDS) / 2)
        node.run("submit", self.page, "--batch=old")
        node.run("wait", "--batch=old")

        self.install(FILES)
        self.assertIn("to use lines, handwriting too", self.ocr(*run).stderr)
        self.assertEqual(json.loads(self.ocr(*run, "--quality=auto", "--json").stdout)["unread_handwriting_pages"], 0)
        self.assert_is_read(text.read_text())
        self.assert_is_read(node.call("POST", "/v1/ocr?format=text", data=self.page.read_bytes()).text)
        node.run("redo", "--batch=old", "--below-accuracy=90", "--quality=auto")
        node.run("wait")
        self.assert_is_read(self.rows(node, "old")[0]["text"])

    def test_a_page_is_read_in_any_depth_and_direction(self) -> None:
        shutil.copytree(self.source(FILES), self.models / "lines", symlinks=True)
        grey = Image.open(io.BytesIO(written(LETTER)[0]))
        pages = {
            "bitonal": grey.convert("1", dither=Image.Dither.NONE),
            "colour": grey.convert("RGB"),
            "palette": grey.convert("RGB").quantize(16),
            "sideways": grey.rotate(90, expand=True),
            "inverted": grey.rotate(180),
        }
        (self.folder / "scans").mkdir()
        for name, image in pages.items():
            image.save(self.folder / f"scans/{name}.png", dpi=(DPI, DPI))
        self.ocr("run", "scans", "--to", "out", "--quality=auto")
        for name in pages:
            with self.subTest(name):
                text = (self.folder / f"out/{name}.png.txt").read_text()
                self.assert_is_read(text)
                self.assertLess(text.index("brother"), text.index("river"))

    def read(self, *arguments: str | Path) -> Any:
        return json.loads(self.ocr("run", *arguments, "--quality=auto", "--format=jsonl").stdout)

    def test_the_pdf_of_a_sloping_hand_has_whole_words_and_does_not_confirm_itself(self) -> None:
        shutil.copytree(self.source(FILES), self.models / "lines", symlinks=True)
        Image.open(io.BytesIO(written([*LETTER[:2], "brothor remein nigth hause"], slope=0.04)[0])).save(self.page)
        first = self.read(self.page)
        self.ocr("run", self.page, "--quality=auto", "-o", "own.pdf")
        extracted = tool("pdftotext", self.folder / "own.pdf", "-").decode()
        self.assertEqual(sorted(extracted.split()), sorted(first["text"].split()))
        self.assertGreater(self.read("own.pdf")["estimate"]["word_errors"], 0.8 * first["estimate"]["word_errors"])

    def test_a_whitelist_is_obeyed_and_a_further_script_does_not_prevent_reading(self) -> None:
        shutil.copytree(self.source(FILES), self.models / "lines", symlinks=True)
        self.page.write_bytes(written(LETTER)[0])
        self.assertRegex(self.read(self.page, "-c", "tessedit_char_whitelist=0123456789")["text"], r"\A[\d\s]*\Z")
        (self.tessdata / "heb.traineddata").symlink_to(next(Path("/usr/share").glob("tesser*/**/heb.traineddata")))
        self.assert_is_read(self.read(self.page, "--language=eng+heb")["text"])

    def test_three_nodes_make_a_pdf_whose_words_lie_on_the_writing(self) -> None:
        shutil.copytree(self.source(FILES), self.models / "lines", symlinks=True)
        first = self.member("first", self.models)
        self.member("second", self.models, first)
        lacking = self.member("lacking", TINY.parent, first)
        until("all are members", lambda: first.is_settled(3))
        pages = {self.folder / f"{seed}.png": written(LETTER, seed) for seed in range(4)}
        for path, (content, _) in pages.items():
            path.write_bytes(content)
        one, *others = pages
        first.run("submit", one, "--batch=b", "--outputs=pdf-layer")
        lacking.run("submit", *others, "--batch=b")
        self.assertNotIn("lacking", [row["node"] for row in self.rows(lacking, "b")])
        self.assertEqual(json.loads(lacking.run("verify", "--sample=1", "--json"))["equal"], 1)

        lacking.run("export", "--batch=b", "--format=pdf", "--to", self.folder / "out")
        for path, (_, words) in pages.items():
            [document] = self.folder.glob(f"out/**/{path.stem}.*pdf")
            pattern = r'xMin="(\S+)" yMin="(\S+)" xMax="(\S+)" yMax="(\S+)">([^<]+)<'
            found = [
                (text.lower(), *(float(side) * DPI / 72 for side in sides))
                for *sides, text in re.findall(pattern, tool("pdftotext", "-bbox", document, "-").decode())
            ]
            # The middle of each box is on its word, and the two have about the same width.
            aligned = [
                word
                for word in words
                for text, left, top, right, bottom in found
                if text == word.text
                and word.left < (left + right) / 2 < word.right
                and word.top < (top + bottom) / 2 < word.bottom
                and 0.5 < (right - left) / (word.right - word.left) < 1.5
            ]
            self.assertGreater(len(aligned), 0.85 * len(words), found)

    def test_jobs_wait_for_a_model_that_was_removed(self) -> None:
        shutil.copytree(self.source(FILES), self.models / "lines", symlinks=True)
        node = self.member("a", self.models)
        node.run("pause", "--cluster")
        node.run("submit", self.page, "--batch=b")
        (self.models / "lines/detector.onnx").unlink()
        node.run("resume", "--cluster")
        until("status names the command", lambda: INSTALL in self.troubles(node))
        self.assertIn(INSTALL, self.ocr("submit", self.page, "--batch=b", "--data-dir", node.data, status=3).stderr)
        self.install(FILES)
        self.assertIn("anchor", self.rows(node, "b")[0]["text"])


class AdaptTests(HandwritingTest):
    """The names are in no list, and resemble words that are."""

    NAMES = ("brether", "childran", "mothor", "remein", "sprung", "rivor", "nigth", "hause", "untel", "reedy")

    def transcription(self, seed: int) -> list[str]:
        generator = random.Random(seed)
        return [" ".join(generator.sample(self.NAMES, 6)) for _ in range(4)]

    def test_adapt_learns_the_words_of_handwriting_and_brings_them_to_another_node(self) -> None:
        for name in "scans", "truth":
            (self.folder / name).mkdir()
        for seed in range(4):
            (self.folder / f"scans/{seed}.png").write_bytes(written(self.transcription(seed), seed)[0])
            (self.folder / f"truth/{seed}.txt").write_text("\n".join(self.transcription(seed)))
        adapt = ["adapt", "scans", "--truth=truth", "-l", "eng", "--name=own", "--quality=plain", "-j", "1", "--json"]
        self.assertIn(INSTALL, self.ocr(*adapt, status=1).stderr)
        shutil.copytree(self.source(FILES), self.models / "lines", symlinks=True)
        report = json.loads(self.ocr(*adapt).stdout)
        self.assertEqual((report["handwritten_words"], len(report["held_out_pages"])), (len(self.NAMES), 1))

        other = models_in(self.models) + f'tessdata = "{model_folder(self.folder / "other")}"\n'
        node = Node(self.folder / "node", self.addCleanup, other, quality="")
        self.page.write_bytes(written(self.transcription(9), 9)[0])
        counts = {}
        for language in "eng", "own":
            text = self.ocr("run", self.page, "--language", language, "--data-dir", node.data).stdout
            counts[language] = sum(word in self.NAMES for word in text.lower().split())
        self.assertGreaterEqual(counts["own"], counts["eng"] + 10, counts)
