"""`models install` and `models list`, and what nodes do with and without the line model."""

from __future__ import annotations

import hashlib
import json
import shutil
import struct
import subprocess
import unittest
from pathlib import Path
from typing import Any

import yaml

from api_nodes import Node, WebServer, command, scratch, until
from documents import image
from line_models import SMALL, TINY, WHEEL, models_in

INSTALL = "models install lines"


def digest(folder: Path) -> str:
    """How results name the line model of a folder."""
    files = [path for name in ("inference.onnx", "characters.txt") if (path := folder / name).exists()]
    return "lines:" + hashlib.sha256(b"".join(path.read_bytes() for path in files)).hexdigest()[:16]


def has_runtime_loaded(node: Node) -> bool:
    tasks = Path(f"/proc/{node.process.pid}/task")
    workers = [pid for children in tasks.glob("*/children") for pid in children.read_text().split()]
    assert workers
    return any("libonnxruntime" in Path(f"/proc/{pid}/maps").read_text() for pid in workers)


def loading(model: Path, others: str) -> bytes:
    """A model without settings, changed to load others too."""
    content, settings = model.read_bytes(), f"# Vertical text\ntessedit_load_sublangs {others}\n".encode()
    (count,) = struct.unpack_from("<i", content)
    offsets, start = struct.unpack_from(f"<{count}q", content, 4), 4 + 8 * count
    assert offsets[0] < 0
    moved = [start] + [offset + len(settings) if offset >= 0 else offset for offset in offsets[1:]]
    return struct.pack(f"<i{count}q", count, *moved) + settings + content[start:]


class ModelTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        self.models = self.folder / "models"
        (self.folder / "cluster.conf").write_text(models_in(self.models))
        self.page = self.folder / "page.png"
        self.page.write_bytes(image("anchor"))
        # Stands in for every server that a download could reach.
        self.hub = WebServer(self.addCleanup)

    def ocr(self, *arguments: str | Path, status: int = 0) -> subprocess.CompletedProcess[str]:
        ran = command(*arguments, cwd=self.folder, HF_ENDPOINT=self.hub.url, HTTPS_PROXY=self.hub.url)
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran

    def source(self, files: dict[str, bytes | Path]) -> Path:
        """A directory for --from."""
        folder = scratch(self.addCleanup)
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            if isinstance(content, Path):
                (folder / name).symlink_to(content)
            else:
                (folder / name).write_bytes(content)
        return folder

    def listed(self, name: str) -> Any:
        return next(
            row for row in json.loads(self.ocr("models", "list", "--json").stdout)["sets"] if row["name"] == name
        )

    def node(self, name: str, models: Path, seed: Node | None = None) -> Node:
        return Node(self.folder / name, self.addCleanup, models_in(models), seed)

    def recognised(self, node: Node, batch: str, *options: str) -> Any:
        node.run("submit", self.page, "--batch", batch, *options)
        node.run("wait", "--batch", batch)
        row = json.loads(node.run("export", "--batch", batch))
        self.assertIn("anchor", row["text"])
        return row

    def troubles(self, node: Node) -> str:
        return command("status", "--data-dir", node.data, cwd=self.folder).stdout


class InstallTests(ModelTest):
    def test_an_export_and_the_wheel_are_installed_with_the_characters_of_the_yaml_file(self) -> None:
        self.assertIsNone(self.listed("lines")["directory"])
        characters = (TINY / "characters.txt").read_text().split("\n")[:-1]
        description = {"PostProcess": {"character_dict": characters, "name": "CTCLabelDecode"}}
        for is_unicode in (True, False):
            files: dict[str, bytes | Path] = {
                WHEEL.name: WHEEL,
                "inference.onnx": TINY / "inference.onnx",
                "inference.yml": yaml.safe_dump(description, allow_unicode=is_unicode).encode(),
            }
            ran = self.ocr(*INSTALL.split(), "--from", self.source(files))
            self.assertIn(f"installed {digest(TINY)} with ONNX Runtime 1.", ran.stdout)
            self.assertIn("inference.onnx is not the published", ran.stderr)
        self.assertEqual(["lines:" + name for name in self.listed("lines")["models"]], [digest(TINY)])
        self.assertEqual(len(list(self.models.iterdir())), 2, "the link and one version")
        self.assertEqual(self.hub.paths, [])

    def test_what_fails_its_check_leaves_the_installed_model_alone(self) -> None:
        shutil.copytree(TINY, self.models / "lines")
        runtime, model = TINY / "libonnxruntime.so", TINY / "inference.onnx"
        lines = (TINY / "characters.txt").read_bytes().splitlines(keepends=True)
        good: dict[str, bytes | Path] = {path.name: path for path in TINY.iterdir()}
        cases: list[tuple[str, dict[str, bytes | Path]]] = [
            ("neither a model nor a runtime", {}),
            ("instead of 9ef676d6", {runtime.name: runtime}),
            (f"{WHEEL.name} has the SHA-256", good | {WHEEL.name: WHEEL.read_bytes()[:-1]}),
            ("has no character list", {runtime.name: runtime, model.name: model}),
            ("no character_dict", good | {"inference.yml": b"PostProcess:\n  name: DBPostProcess\n"}),
            ("inference.yml, line 2", good | {"inference.yml": b"character_dict:\n- 'a\n"}),
            ("its character list gives", good | {"characters.txt": b"".join(lines[1:])}),
            ("reads the test line", good | {"characters.txt": b"".join(lines[1:] + lines[:1])}),
            ("line model cannot be loaded", good | {model.name: model.read_bytes()[:100_000]}),
            ("ONNX Runtime cannot be loaded", good | {runtime.name: b"not a library" * 10}),
            ("its runtime crashes", good | {runtime.name: runtime.read_bytes()[:100_000]}),
        ]
        for message, files in cases:
            with self.subTest(message):
                self.assertIn(message, self.ocr(*INSTALL.split(), "--from", self.source(files), status=1).stderr)
                self.assertEqual([path.name for path in self.models.iterdir()], ["lines"])
        self.assertEqual(digest(self.models / "lines"), digest(TINY))
        self.assertRegex(self.hub.paths[0], r"^/PaddlePaddle/PP-OCRv6_tiny_rec_onnx/resolve/\w{40}/inference.onnx$")

    def test_a_running_node_uses_tessdata_best_once_it_is_installed(self) -> None:
        english = Path(self.listed("fast")["directory"]) / "eng.traineddata"
        node = self.node("a", self.models)
        refused = self.ocr("submit", self.page, "--model", "best", "--data-dir", node.data, status=3)
        self.assertIn("models install best", refused.stderr)
        damaged = self.source({english.name: english, "deu.traineddata": english.read_bytes()[:100_000]})
        self.assertIn(
            "deu.traineddata failed", self.ocr("models", "install", "best", "--from", damaged, status=1).stderr
        )
        self.assertIsNone(self.listed("best")["directory"])
        self.ocr("models", "install", "best", "../eng", status=64)
        self.ocr("models", "install", "tessdata_best", "eng", "--from", damaged)
        self.assertEqual(self.listed("best")["models"], ["eng"])
        self.recognised(node, "best", "--model", "best")

    def test_a_language_is_added_to_a_copy_of_the_standard_models(self) -> None:
        before = self.listed("fast")
        standard = Path(before["directory"])
        source = self.source({"new.traineddata": standard / "eng.traineddata", "cut.traineddata": b"\1"})
        self.assertIn("failed", self.ocr("models", "install", "fast", "cut", "--from", source, status=1).stderr)
        self.assertEqual(self.listed("fast"), before)
        self.assertIn("restart running nodes", self.ocr("models", "install", "fast", "new", "--from", source).stderr)
        self.assertEqual(self.listed("fast")["models"], sorted([*before["models"], "new"]))
        self.assertFalse((standard / "new.traineddata").exists())
        node = self.node("a", self.models)
        self.recognised(node, "new", "--language", "new", "--rotate-pages")
        refused = self.ocr("submit", self.page, "--language", "kor", "--data-dir", node.data, status=3)
        self.assertIn("models install fast kor", refused.stderr)
        self.assertNotIn("apt-get", refused.stderr)
        source = self.source({"kor.traineddata": standard / "eng.traineddata"})
        self.assertNotIn("restart", self.ocr("models", "install", "fast", "--from", source).stderr)
        self.recognised(node, "later", "--language", "kor")

    def test_a_machine_without_models_gets_its_first(self) -> None:
        standard = self.listed("fast")["directory"]
        (self.folder / "cluster.conf").write_text(f'[ocr]\ntessdata = "{self.models}"\n')
        self.assertIn("models install fast eng", self.ocr("models", "list", status=78).stderr)
        self.ocr("models", "install", "fast", "eng", "--from", standard)
        self.assertEqual(self.listed("fast"), {"name": "fast", "directory": str(self.models), "models": ["eng"]})

    def test_a_whole_folder_goes_where_the_environment_says_with_its_orientation_model(self) -> None:
        standard = Path(self.listed("fast")["directory"])
        source = self.source({f"{name}.traineddata": standard / f"{name}.traineddata" for name in ("eng", "osd")})
        target = self.folder / "empty"
        target.mkdir()
        ran = command("models", "install", "fast", "--from", source, cwd=self.folder, TESSDATA_PREFIX=str(target))
        self.assertIn(f"eng osd in {target}", ran.stdout, ran.stderr)

    def test_models_bring_those_that_they_load_and_are_found_by_their_published_names(self) -> None:
        english = Path(self.listed("fast")["directory"]) / "eng.traineddata"
        files: dict[str, bytes | Path] = {
            "one.traineddata": loading(english, "two+~frk+../out+absent"),
            "two.traineddata": loading(english, "one"),
            "frk.traineddata": english,
        }
        source = self.source(files)
        (source / "script").mkdir()
        (source / "script/Fraktur.traineddata").symlink_to(english)
        ran = self.ocr("models", "install", "best", "one", "--from", source)
        self.assertEqual(self.listed("best")["models"], ["one", "two"])
        self.assertEqual(ran.stderr.count("also loads"), 1, ran.stderr)
        self.assertIn("one also loads absent", ran.stderr)
        self.ocr("models", "install", "best", "deu_latf", "Fraktur", "--from", source)
        self.assertEqual(self.listed("best")["models"], ["Fraktur", "deu_latf", "one", "two"])


class NodeTests(ModelTest):
    def test_a_page_says_that_it_was_denied_the_line_model(self) -> None:
        node = self.node("a", TINY.parent)
        self.assertIn("does not suit frk", self.recognised(node, "old", "--quality=best", "-l", "frk")["remark"])
        self.assertNotIn("remark", self.recognised(node, "new", "--quality=best"))

    def test_a_running_node_loads_the_model_when_needed_and_reuses_only_its_results(self) -> None:
        node = self.node("a", self.models)
        for verb in ("submit", "run"):
            self.assertIn(
                INSTALL, self.ocr(verb, self.page, "--quality=best", "--data-dir", node.data, status=3).stderr
            )
        self.ocr(*INSTALL.split(), "--from", TINY)
        plain = self.recognised(node, "plain")
        better = self.recognised(node, "better", "--quality=better")
        self.assertRegex(better["engine"].removeprefix(plain["engine"]), r"^ rules-\d+$")
        self.assertTrue(self.recognised(node, "better-again", "--quality=better")["reused"])
        self.assertFalse(has_runtime_loaded(node))

        wishes = {language: ("--quality=best", "--language", language) for language in ("eng", "auto+eng")}
        for model in (TINY, SMALL):
            for number, options in enumerate(wishes.values()):
                batch = f"{model.parent.name}-{number}"
                first = self.recognised(node, batch, *options)
                self.assertFalse(first.get("reused"))
                self.assertTrue(first["models"].endswith("," + digest(model)), first["models"])
                self.assertRegex(first["engine"], r" rules-\d+ onnxruntime-1\.\d+\.\d+$")
                self.assertTrue(self.recognised(node, batch + "-again", *options)["reused"])
            self.assertTrue(has_runtime_loaded(node))
            if model == TINY:
                self.ocr(*INSTALL.split(), "--from", SMALL)

        verified = self.ocr("verify", "--sample=1", "--batch=tiny-0", "--json", "--data-dir", node.data, status=1)
        self.assertEqual(json.loads(verified.stdout)["jobs"][0]["causes"], ["models"])

    def test_jobs_go_to_the_node_that_has_the_model(self) -> None:
        lacking = self.node("lacking", self.models)
        having = self.node("having", TINY.parent, lacking)
        until("both are members", lambda: lacking.is_settled(2))
        for word in ("barrel", "cargo", "dinghy", "ensign", "ferry", "galley"):
            (self.folder / f"{word}.png").write_bytes(image(word))
        lacking.run("submit", *self.folder.glob("*.png"), "--quality=best", "--batch=b")
        lacking.run("wait", "--batch=b")
        rows = [json.loads(line) for line in having.run("export", "--batch=b").splitlines()]
        self.assertEqual([row["models"].split(",")[-1] for row in rows], [digest(TINY)] * 7)
        # A stolen job that was handed back unstarted counts as an attempt, and is noted if it is stolen again.
        failures = {json.loads(having.run("show", row["job"], "--json"))["last_failure"] for row in rows}
        self.assertEqual(failures - {None, "interrupted: released before it finished"}, set())
        self.assertEqual(json.loads(lacking.run("verify", "--sample=1", "--json"))["equal"], 1)
        self.assertFalse(has_runtime_loaded(lacking))

    def test_jobs_wait_for_a_damaged_runtime_to_be_replaced_while_others_run(self) -> None:
        shutil.copytree(TINY, self.models / "lines")
        with (self.models / "lines/libonnxruntime.so").open("r+b") as library:
            library.truncate(100_000)
        node = self.node("a", self.models)
        node.run("submit", self.page, "--quality=best", "--batch=best")
        until("status names the problem", lambda: "no node has a working line model" in self.troubles(node))
        self.assertIn("cannot use the model", self.troubles(node))
        self.recognised(node, "plain")
        findings = json.loads(command("doctor", "--json", "--data-dir", node.data, cwd=self.folder).stdout)["findings"]
        finding = next(finding for finding in findings if finding["check"] == "line model")
        self.assertEqual(finding["verdict"], "fail")
        self.assertIn(INSTALL, finding["cure"])
        self.ocr(*INSTALL.split(), "--from", TINY)
        node.run("wait", "--batch=best")
        self.assertIn(digest(TINY), node.run("export", "--batch=best"))
