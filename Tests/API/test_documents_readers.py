"""Fallback engines as cluster.conf sets them up: the requests of each preset, and the surroundings of a program."""

from __future__ import annotations

import base64
import json
import os
import struct
import sys
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from api_nodes import ROOT, Node, command, scratch
from documents import pdf, tool

DOUBTFUL = ROOT / "Tests/Fixtures/formats/eng_harbour_small.png"
ROWS = [
    ["Harbour Office,", "Kingsbridge"],
    ["The lantern on the north pier was mended on Tuesday.", ""],
    ["Fishing boats in the harbour:", "twenty-nine."],
    ["Visitors to the museum:", "four hundred and twelve."],
]
PROGRAM = """
import json, os, resource, sys
for line in sys.stdin:
    request = json.loads(line)
    try:
        with open(sys.argv[1], "w") as file:
            file.write("x")
        writes = True
    except OSError:
        writes = False
    facts = {
        "writes": writes,
        "descriptors": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        "nice": os.getpriority(os.PRIO_PROCESS, 0),
        "png": open(request["path"], "rb").read(4) == b"\\x89PNG",
        **{name: os.environ.get(name) for name in ("HOME", "CUDA_VISIBLE_DEVICES", "ORT_DISABLE_TELEMETRY")},
    }
    print(json.dumps({"id": request["id"], "ok": True, "text": json.dumps(facts)}), flush=True)
"""


def jpeg_size(image: bytes) -> tuple[int, int]:
    """Width and height from the frame header."""
    place = 2
    while image[place + 1] != 0xC0:
        place += 2 + struct.unpack_from(">H", image, place + 2)[0]
    height, width = struct.unpack_from(">HH", image, place + 5)
    return width, height


def parts(request: dict[str, Any]) -> dict[str, Any]:
    """The parts of the message by their type, in their order."""
    return {part["type"]: part[part["type"]] for part in request["messages"][0]["content"]}


def image_of(request: dict[str, Any]) -> bytes:
    return base64.b64decode(parts(request)["image_url"]["url"].removeprefix("data:image/jpeg;base64,"), validate=True)


class ReaderTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = scratch(self.addCleanup)
        self.requests: list[dict[str, Any]] = []
        self.answer = "**Text**"
        test = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                test.requests.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                choice = {"message": {"content": test.answer}, "finish_reason": "stop"}
                self.reply({"choices": [choice]})

            def do_GET(self) -> None:
                self.reply({"data": [{"id": "m"}]})

            def reply(self, value: dict[str, Any]) -> None:
                body = json.dumps(value).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: Any) -> None:
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.endpoint = f'[readers.r]\nurl = "http://127.0.0.1:{server.server_port}/v1/"\nmodel = "m"\n'

    def read(self, configuration: str, page: os.PathLike[str], status: int = 0, **variables: str) -> str:
        """What `readers test` prints: the text, or its error."""
        (self.folder / "cluster.conf").write_text(configuration)
        ran = command("readers", "test", "r", os.fspath(page), "--data-dir", "data", cwd=self.folder, **variables)
        self.assertEqual(ran.returncode, status, ran.stderr)
        return ran.stderr if status else ran.stdout

    def test_each_preset_sends_its_prompt_image_and_fields(self) -> None:
        page = self.folder / "long.pgm"
        page.write_bytes(tool("pdftoppm", "-r", "1000", "-gray", "-", given=pdf("0.5 g 9 9 9 9 re f")))
        guard = {"ngram_size": 30, "window_size": 90, "whitelist_token_ids": [128821, 128822]}
        deepseek = {"max_tokens": 7000, "temperature": 0, "skip_special_tokens": False, "vllm_xargs": guard}
        presets: dict[str, tuple[str, int, dict[str, Any]]] = {
            "": ("Transcribe", 2048, {"max_tokens": 8192, "temperature": 0}),
            "olmOCR": ("Fill in this template", 1288, {"max_tokens": 8000, "temperature": 0.1}),
            "paddleocr-vl": ("OCR:", 1400, {"max_tokens": 4096, "temperature": 0}),
            "dots.ocr": ("<|img|>", 3360, {"max_completion_tokens": 16384, "temperature": 0.1, "top_p": 1}),
            "deepseek-ocr": ("Free OCR.", 1920, deepseek),
            "openai": ("Transcribe", 2048, {"max_completion_tokens": 16384}),
            "gemini": ("Transcribe", 3072, {"max_tokens": 16384, "reasoning_effort": "low"}),
        }
        for preset, (prompt, side, fields) in presets.items():
            with self.subTest(preset):
                text = self.read(f'{self.endpoint}preset = "{preset}"', page)
                self.assertEqual(text, "**Text**\n" if preset in ("", "paddleocr-vl") else "Text\n")
                request = self.requests.pop()
                self.assertEqual(request, {"model": "m", "messages": request["messages"], **fields})
                self.assertTrue(parts(request)["text"].startswith(prompt))
                self.assertEqual(next(iter(parts(request))), "text" if preset == "olmOCR" else "image_url")
                self.assertEqual(parts(request)["image_url"].get("detail"), "high" if preset == "openai" else None)
                self.assertEqual(jpeg_size(image_of(request)), (side, side // 4))

    def test_keys_override_the_preset(self) -> None:
        keys = """
            prompt = "Read."
            answer_tokens = 500
            image_side = 256
            answer_format = "text"
            omit = ["vllm_xargs", "skip_special_tokens"]
            preset = "deepseek-ocr"
            [readers.r.request]
            temperature = 0.7
            extra = { stop = ['"', "a/b"], on = true }
        """
        self.assertEqual(self.read(self.endpoint + keys, DOUBTFUL), "**Text**\n")
        (request,) = self.requests
        fields = {"max_tokens": 500, "temperature": 0.7, "extra": {"stop": ['"', "a/b"], "on": True}}
        self.assertEqual(request, {"model": "m", "messages": request["messages"], **fields})
        self.assertEqual((parts(request)["text"], max(jpeg_size(image_of(request)))), ("Read.", 256))

    def test_a_prompt_of_several_lines_is_sent_as_written(self) -> None:
        prompt = "<|img|>List the page's \"blocks\":\n\n[one]\n    - ['a', 'b'] # \\n\nkey = {value}\n" * 20
        self.read(f"{self.endpoint}prompt = '''\n{prompt}'''\npreset = 'dots.ocr'", DOUBTFUL)
        self.assertEqual(parts(self.requests.pop())["text"], prompt)

    def test_doctor_recommends_the_publishers_prompt_until_one_is_set(self) -> None:
        readers = {
            "olm": 'preset = "olmocr"',
            "dots": 'preset = "dots.ocr"',
            "own": 'preset = "olmocr"\nprompt = "Read."',
            "general": 'preset = "openai"',
        }
        tables = (self.endpoint.replace("readers.r", f"readers.{name}") + keys for name, keys in readers.items())
        (self.folder / "cluster.conf").write_text("\n".join(tables))
        ran = command("doctor", "--json", "--data-dir", "data", cwd=self.folder)
        findings = {finding["check"]: finding for finding in json.loads(ran.stdout)["findings"]}
        self.assertEqual({findings[f"reader {name}"]["verdict"] for name in readers}, {"ok"})
        self.assertEqual([check for check in findings if check.startswith("prompt")], ["prompt dots", "prompt olm"])
        for name, repository in (("olm", "allenai/olmocr"), ("dots", "rednote-hilab/dots.ocr")):
            advice = findings[f"prompt {name}"]
            self.assertEqual(advice["verdict"], "warn")
            self.assertIn("publisher's prompt", advice["message"])
            self.assertIn(f"[readers.{name}], set prompt =", advice["cure"])
            self.assertIn(repository, advice["cure"])

    def test_a_job_sends_the_image_of_the_test_and_keeps_a_table(self) -> None:
        cells = ("<tr>" + "".join(f"<td>{cell}</td>" for cell in row) + "</tr>" for row in ROWS)
        self.answer = f"---\nprimary_language: en\nis_table: True\n---\n<table>{''.join(cells)}</table>"
        configuration = self.endpoint + 'preset = "olmocr"\nimage_side = 256\n'
        node = Node(self.folder / "node", self.addCleanup, configuration)
        node.run("submit", DOUBTFUL, "--batch", "b", "--reader", "r")
        node.run("wait", "--batch", "b")
        row = json.loads(node.run("export", "--batch", "b"))
        self.assertEqual(row["text"], "".join("\t".join(row) + "\n" for row in ROWS))
        job = f"/v1/jobs/{row['job']}/document"
        words = node.call("GET", job, params={"format": "words"}).json()
        self.assertEqual([word["text"] for word in words], row["text"].split())
        self.assertEqual((words[-1]["row"], words[-1]["column"]), (4, 2))
        self.assertLess(words[0]["box"][3], words[-1]["box"][1])
        for kind in "alto", "hocr":
            self.assertIn("twenty-nine.", node.call("GET", job, params={"format": kind}).text)
        layered = node.call("GET", job, params={"format": "pdf"}).content
        self.assertCountEqual(tool("pdftotext", "-", "-", given=layered).decode().split(), row["text"].split())
        self.read(configuration, DOUBTFUL)
        of_job, of_test = map(image_of, self.requests)
        self.assertEqual(max(jpeg_size(of_job)), 256)
        self.assertEqual(of_job, of_test)

    def test_a_self_contained_pdf_has_the_words_that_were_kept(self) -> None:
        self.answer = "\n".join(" ".join(row) for row in ROWS)
        node = Node(self.folder / "node", self.addCleanup, self.endpoint)
        scan = self.folder / "scan.png"
        scan.write_bytes(DOUBTFUL.read_bytes())
        node.run("submit", scan, "--batch", "b", "--reader", "r", "--outputs", "pdf")
        node.run("wait", "--batch", "b")
        scan.unlink()
        job = json.loads(node.run("export", "--batch", "b"))["job"]
        stored = node.call("GET", f"/v1/jobs/{job}/document", params={"format": "pdf"}).content
        self.assertCountEqual(tool("pdftotext", "-", "-", given=stored).decode().split(), self.answer.split())

    def test_a_text_that_nothing_confirms_stays_in_the_review(self) -> None:
        self.answer = "Dear Sir, the parcel has arrived."
        node = Node(self.folder / "node", self.addCleanup, self.endpoint)
        # Tesseract is certain of no word when it reads English as Hebrew.
        node.run("submit", DOUBTFUL, "--batch", "b", "--reader", "r", "--language", "heb")
        node.run("wait", "--batch", "b")
        listed = node.run("jobs", "--below-accuracy", "90")
        self.assertIn("unchecked text of a fallback engine; compare it with the scan", listed)
        job = json.loads(node.run("export", "--batch", "b"))["job"]
        markdown = node.call("GET", f"/v1/jobs/{job}/document", params={"format": "markdown"}).text
        self.assertRegex(markdown, "(?s)nothing confirms.*the parcel has arrived")

    def test_an_engine_is_told_the_language_that_was_detected(self) -> None:
        node = Node(self.folder / "node", self.addCleanup, self.endpoint)
        node.run("submit", DOUBTFUL, "--batch", "b", "--reader", "r", "--language", "auto+eng")
        node.run("wait", "--batch", "b")
        self.assertIn("(language: eng)", parts(self.requests[0])["text"])

    def test_a_file_that_is_no_image_is_named_and_not_sent(self) -> None:
        (self.folder / "notes.png").write_text("no image")
        for name in ("notes.png", "missing.png"):
            self.assertIn(f"cannot read {self.folder / name}", self.read(self.endpoint, self.folder / name, status=1))
        self.assertEqual(self.requests, [])

    def test_only_a_sandboxed_program_is_restricted(self) -> None:
        arguments = json.dumps([os.path.realpath(sys.executable), "-c", PROGRAM, str(self.folder / "scratch")])
        table = f'[readers.r]\ncommand = {arguments}\nparallel = 1\nreadable = ["{sys.base_prefix}"]\n'
        variables = {"HOME": str(self.folder), "CUDA_VISIBLE_DEVICES": "1", "ORT_DISABLE_TELEMETRY": "0"}
        always = {"png": True, "ORT_DISABLE_TELEMETRY": "1", "nice": min(os.getpriority(os.PRIO_PROCESS, 0) + 3, 19)}
        confined = json.loads(self.read(f"[worker]\nnice = 3\n{table}", DOUBTFUL, 0, **variables))
        restricted = {"writes": False, "descriptors": 256, "HOME": "/nonexistent", "CUDA_VISIBLE_DEVICES": None}
        self.assertEqual(confined, always | restricted)
        free = json.loads(self.read(f'[worker]\nnice = 3\n{table}sandbox = "off"', DOUBTFUL, 0, **variables))
        self.assertGreater(free.pop("descriptors"), 256)
        self.assertEqual(free, variables | always | {"writes": True})
        self.assertEqual((self.folder / "scratch").read_text(), "x")

    def test_the_installer_turns_telemetry_off(self) -> None:
        python = self.folder / "bin/python3"
        python.parent.mkdir()
        # Stands in for Python, and for that of the virtual environment that it is asked to make.
        python.write_text(
            f'#!/bin/sh\necho "$ORT_DISABLE_TELEMETRY $2" >> {self.folder}/calls\n'
            'if [ "$2" = venv ]; then mkdir "$3/bin" && cp "$0" "$3/bin/python"; fi\n'
        )
        python.chmod(0o755)
        variables = {"PATH": f"{python.parent}:/usr/bin:/bin", "ORT_DISABLE_TELEMETRY": ""}
        ran = command("readers", "install", "paddle", "--data-dir", "data", cwd=self.folder, **variables)
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.assertIn("1 import rapidocr, onnxruntime", (self.folder / "calls").read_text())
