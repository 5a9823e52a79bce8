"""`accelerate`: the command, the launcher, the fallbacks and the self-test cache."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path
from unittest import mock

from accelerated import ACCELERATE, ACCELERATOR, LINES, AcceleratedTest, Ran
from api_nodes import BINARY, ENVIRONMENT, ROOT, SCAN_WORD, Node, until

LAUNCHER = ACCELERATOR / "tesseract"
# Functions that take the place of Tesseract's. Only the self-test asks for TSV.
VERSION, TSV = "_ZN9tesseract11TessBaseAPI7VersionEv", "_ZN9tesseract11TessBaseAPI10GetTSVTextEi"
FAULTS = {
    "5.9.9 is not known": f'const char *{VERSION}(void) {{ return "5.9.9"; }}',
    "results differ": f"char *{TSV}(void) {{ static char n; char *text = calloc(2, 1); *text = ++n; return text; }}",
    "crashed": f"char *{TSV}(void) {{ abort(); }}",
}


class CommandTests(AcceleratedTest):
    def script(self, name: str, text: str) -> Path:
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path

    def path(self, *folders: Path) -> str:
        return ":".join([*map(str, folders), self.environment["PATH"]])

    def assert_read(self, ran: Ran, outcome: str) -> None:
        self.assertEqual(ran.status, 0, ran)
        self.assertIn(SCAN_WORD, ran.out.decode())
        self.assertNotIn(b"ld.so", ran.errors)
        self.assert_outcome(ran, outcome)

    def doctor(self, path: str) -> tuple[str, str]:
        findings = json.loads(self.call(BINARY, "doctor", "--json", PATH=path).out)["findings"]
        [finding] = [each for each in findings if each["check"] == "accelerate"]
        return finding["verdict"], finding["message"]

    def test_the_command_keeps_its_arguments_streams_signals_and_status(self) -> None:
        words: list[str | bytes] = ["--help", "--version", "--", "", "a b", b"\xff"]
        script = 'printf "%s|" "$@"; cat; grep -E "^Sig(Blk|Ign)" /proc/self/status; echo "$LD_PRELOAD" >&2; exit 7'
        plain = self.call("sh", "-c", script, "sh", *words, given=b"input")
        self.assertEqual(plain.status, 7)
        for start in (ACCELERATE, [*ACCELERATE, "--"]):
            self.assertEqual(self.call(*start, "sh", "-c", script, "sh", *words, given=b"input"), plain)

    def test_mistakes_are_explained(self) -> None:
        for words, status, text in (
            ([], 64, "Missing the command"), (["--fast", "true"], 64, "--fast"), (["--help"], 0, "--print-directory"),
            (["no-such-program"], 127, "cannot run no-such-program"), ([str(LINES)], 126, "permission denied"),
            (["--version"], 0, self.call(BINARY, "--version").out.decode()),
        ):
            ran = self.call(*ACCELERATE, *words)
            self.assertEqual(ran.status, status, ran)
            self.assertIn(text, (ran.out + ran.errors).decode())

    def test_tesseract_keeps_its_messages_and_statuses(self) -> None:
        self.assertIn(SCAN_WORD, self.compare("^fast", "-", "-", given=LINES.read_bytes()).out.decode())
        for words in ([], ["--version"], ["--list-langs"], ["a", "b", "--nonsense"]):
            self.compare(None, *words)
        for unreadable in ("missing.png", ROOT / "Tests/Fixtures/hostile/files/huge-declared-65500.jpg"):
            self.assertEqual(self.compare("^fast", str(unreadable), "-").status, 1)
        self.assertEqual(self.compare("^unmodified: the models cannot", LINES, "-", "-l", "missing").status, 1)

    def test_a_service_puts_the_directory_or_a_link_first_in_its_path(self) -> None:
        self.assertEqual(self.call(*ACCELERATE, "--print-directory").out.decode(), f"{ACCELERATOR}\n")
        other, links = self.folder / "another $LIB installation", self.folder / "links"
        shutil.copytree(ACCELERATOR, other)
        links.mkdir()
        (links / "tesseract").symlink_to(LAUNCHER)
        for folders in ([ACCELERATOR], [links], [other], [ACCELERATOR, other, links]):
            ran = self.call("tesseract", LINES, "-", PATH=self.path(*folders))
            # A launcher that starts another one takes it for a script.
            del ran.log[:-1]
            self.assert_read(ran, "^fast")

    def test_without_tesseract_the_launcher_and_doctor_say_so(self) -> None:
        ran = self.call(*ACCELERATE, "tesseract", PATH=str(self.folder))
        self.assertEqual(ran.status, 127)
        self.assertIn(b"only speeds up an installed Tesseract", ran.errors)
        self.assertIn(b"cannot run tesseract", ran.errors, "the launcher must not stand in for it")
        self.assertEqual(self.doctor(str(self.folder)), ("ok", "not active: there is no tesseract command in PATH"))

    def test_the_library_does_not_reach_what_a_wrapper_starts(self) -> None:
        for shell in ("sh", "bash"):
            wrapper = self.script(f"{shell}/tesseract", f"#!/bin/{shell}\nenv | grep ^LD_PRELOAD\n")
            for own, seen in (({}, b""), ({"LD_PRELOAD": "libm.so.6"}, b"LD_PRELOAD=libm.so.6\n")):
                ran = self.call(*ACCELERATE, "tesseract", given=b"", PATH=self.path(wrapper.parent), **own)
                self.assertEqual((ran.out, ran.errors), (seen, b""))
                self.assert_outcome(ran, "^unmodified: the command is a script")
        verdict, message = self.doctor(self.path(wrapper.parent))
        self.assertEqual(verdict, "warn")
        self.assertIn("not active: the command is a script", message)

    def test_an_engine_that_this_system_cannot_load_is_left_out(self) -> None:
        other = shutil.copytree(ACCELERATOR, self.folder / "other")
        engine = (other / "engine.so").read_bytes()
        for needed, missing in ((b"GLIBCXX_3.4.21", b"GLIBCXX_9.9.99"), (b"libstdc++.so.6", b"libstdc++.so.9"),
                                (b"pixSetTextline", b"pixSetTextlinf")):
            (other / "engine.so").write_bytes(engine.replace(needed, missing))
            self.assert_read(self.call(other / "tesseract", LINES, "-"), f"^unmodified: .*{missing[-5:].decode()}")

    def test_a_launcher_in_a_folder_with_a_space_keeps_the_callers_descriptors(self) -> None:
        launcher = shutil.copytree(ACCELERATOR, self.folder / "a space") / "tesseract"
        self.assert_read(self.call("sh", "-c", '"$0" /dev/fd/9 - 9<"$1"', launcher, LINES), "^fast")

    def test_the_preloaded_library_needs_no_version_of_any_library(self) -> None:
        self.assertNotIn(b"GLIBC_", (ACCELERATOR / "preload.so").read_bytes())
        for name in (b"libswift", b"libtesseract.so", b"liblept", b"libjpeg.so"):
            self.assertFalse(name in (ACCELERATOR / "engine.so").read_bytes(), name)

    def test_an_unknown_library_and_a_failed_self_test_fall_back(self) -> None:
        for reason, code in FAULTS.items():
            library = self.folder / "fault.so"
            subprocess.run([shutil.which("cc") or "clang", "-shared", "-fPIC", "-include", "stdlib.h", "-xc", "-", "-o",
                            library], input=code.encode(), check=True)
            self.assert_read(self.compare(f"^unmodified: .*{reason}", LINES, "-", LD_PRELOAD=str(library)), reason)
            self.assertFalse(self.cache.exists())

    def test_an_unverified_variable_falls_back_unless_it_has_its_default(self) -> None:
        configuration = self.script("configuration", "# a comment\ntextord_heavy_nr\t1\r\n")
        words = self.script("words", "Lighthouse\n")
        for options, name in ((["-c", "textord_heavy_nr=1"], "textord_heavy_nr"), ([configuration], "textord_heavy_nr"),
                              (["--user-words", words], "user_words_file")):
            ran = self.call(LAUNCHER, LINES, "-", *map(str, options))
            self.assert_outcome(ran, f"^unmodified: .* not verified with {name}$")
        configuration.write_text("textord_heavy_nr F\ntextord_min_linesize 1.250\ntextord_min_xheight 10\nno_such 1\n")
        self.assert_read(self.call(LAUNCHER, LINES, "-", "-c", "textord_heavy_nr=0", configuration), "^fast")

    def test_the_self_test_runs_once_for_each_model(self) -> None:
        models = self.folder / "models"
        models.mkdir()
        for _ in range(2):
            shutil.copy(self.models() / "eng.traineddata", models)
            for outcome in ("self-test passed$", "self-test cached$"):
                self.assert_read(self.call(LAUNCHER, LINES, "-", "--tessdata-dir", models), outcome)
        self.assertEqual(len(self.cache.read_text().splitlines()), 2)
        verdict, message = self.doctor(self.path())
        self.assertEqual(verdict, "ok")
        self.assertRegex(message, f"^active .*{ACCELERATOR} first in PATH")

    def test_a_cache_that_others_can_write_is_not_used(self) -> None:
        def outcome(expected: str) -> None:
            self.assert_outcome(self.call(LAUNCHER, "/dev/null", "-", TMPDIR="/dev/null"), expected)

        outcome("self-test passed$")
        for path in (self.cache, self.cache.parent):
            mode = path.stat().st_mode
            path.chmod(mode | 0o020)
            outcome("cannot be cached$")
            path.chmod(mode)
            # Only root can give a file away.
            if os.geteuid() == 0:
                os.chown(path, 1, -1)
                outcome("cannot be cached$")
                os.chown(path, 0, -1)
        outcome("self-test cached$")
        self.cache.symlink_to(self.cache.rename(self.folder / "elsewhere"))
        outcome("cannot be cached$")

    def test_a_damaged_or_full_cache_starts_again(self) -> None:
        self.call(LAUNCHER, "/dev/null", "-")
        for content in (b"\xff\0torn", b"0123456789abcdef+\n" * 512):
            self.cache.write_bytes(content)
            for outcome in ("self-test passed$", "self-test cached$"):
                self.assert_outcome(self.call(LAUNCHER, "/dev/null", "-"), outcome)
        self.assertEqual(len(self.cache.read_text().splitlines()), 1)

    def test_without_a_writable_home_the_cache_is_in_the_temporary_folder(self) -> None:
        # Not even root can create a folder there.
        for outcome in ("self-test passed$", "self-test cached$"):
            self.assert_read(self.call(LAUNCHER, LINES, "-", HOME="/proc"), outcome)

    def test_the_workers_of_a_node_use_the_same_cache(self) -> None:
        def engine(name: str) -> str:
            with mock.patch.dict(ENVIRONMENT, self.environment, clear=True):
                node = Node(self.folder / name, self.addCleanup)
            until("a worker has started", lambda: "engine: " in (node.folder / "log").read_text())
            self.assertIn(SCAN_WORD, node.call("POST", "/v1/ocr?oem=3", data=LINES.read_bytes()).text)
            node.kill()
            return (node.folder / "log").read_text().split("engine: ")[1]

        self.assertRegex(engine("first"), r"^fast \(")
        [record] = self.cache.read_text().splitlines()
        # A worker that reports this has taken the record, and run no test.
        self.cache.write_text(record.replace("+", "-") + "\n")
        self.assertRegex(engine("second"), "^fast, networks by the library")
