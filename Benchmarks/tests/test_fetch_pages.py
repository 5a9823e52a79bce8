"""Tests of fetch_pages.py, with a local folder as the server: `python3 -m unittest discover -s Benchmarks/tests`."""

import hashlib
import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from unittest import mock

sys.path[:0] = [str(Path(__file__).resolve().parent.parent)]

import images  # noqa: E402
from fetch_pages import Source, converted, fetch_set, listed_sources  # noqa: E402
from harness import Settings  # noqa: E402


class Fetching(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ocrt."))).resolve()
        self.enterContext(mock.patch.object(images, "FETCHED", self.folder))
        self.enterContext(mock.patch.object(images, "say"))
        self.notes: list[str] = []
        self.enterContext(mock.patch.object(images, "PAGE_NOTES", self.notes))
        self.published = self.folder / "owner/name/commit/pièce #1.png"
        self.published.parent.mkdir(parents=True)
        self.published.write_bytes(b"scan")
        self.source = Source("corpus", "images/a.png", "owner/name", "commit", self.published.name,
                             hashlib.sha256(b"scan").hexdigest(), language="fra")

    def fetch(self, *sources: Source) -> list[str]:
        return fetch_set(list(sources), self.folder.as_uri(), self.folder / "corpus")

    def load(self) -> tuple[str, list[images.Image]]:
        return images.load_images(replace(Settings.from_environment(), corpus=None), {"eng", "fra"}, "part")

    def test_a_fetched_set_is_measured_and_named(self) -> None:
        self.assertEqual(self.fetch(self.source, replace(self.source, file="truth/a.png.txt")), [])
        name, (image,) = self.load()
        self.assertEqual((name, image.language, image.truth), ("corpus", "fra", self.folder / "corpus/truth/a.png.txt"))
        self.assertEqual(self.notes, [f"part: pages from {self.folder}/corpus (images: 1)"])

    def test_a_wrong_or_missing_file_leaves_the_set_unused(self) -> None:
        wrong = replace(self.source, file="images/b.png", sha256="0" * 64)
        changed, missing = self.fetch(wrong, replace(wrong, path="gone.png"), self.source)
        self.assertIn("SHA-256", changed)
        self.assertIn("gone.png", missing)
        self.assertEqual([path.name for path in (self.folder / "corpus/images").iterdir()], ["a.png"])
        self.assertEqual(self.load()[0], "Samples")
        self.assertIn("not those of the published results", self.notes[0])

    def test_a_rerun_downloads_only_what_is_damaged(self) -> None:
        self.fetch(self.source)
        (self.folder / "downloads" / self.source.sha256).write_bytes(b"sc")
        self.assertEqual(self.fetch(self.source), [])
        self.published.unlink()
        self.assertEqual(self.fetch(self.source), [])
        self.assertEqual((self.folder / "corpus/images/a.png").read_bytes(), b"scan")

    @unittest.skipUnless(shutil.which("git"), "needs git")
    def test_a_local_clone_can_replace_the_server(self) -> None:
        git = ["git", "-C", str(self.published.parent)]
        for arguments in ["init", "--quiet"], ["add", "."]:
            subprocess.run([*git, *arguments], check=True)
        tree = subprocess.check_output([*git, "write-tree"], text=True).strip()
        self.published.unlink()
        clones = self.folder / "{owner}/{name}/commit"
        self.assertEqual(fetch_set([replace(self.source, commit=tree)], clones, self.folder / "corpus"), [])
        self.assertEqual((self.folder / "corpus/images/a.png").read_bytes(), b"scan")

    def test_transcriptions_become_plain_text(self) -> None:
        fields = [("c?", 0, 40), ("b", 50, 0), ("a", 0, 4)]
        for conversion, content in {
            "bytes 2 7": "xxa b\nc?\nxx",
            "brackets": "[*a*] [b?]\nc?[?]",
            "page": '<PcGts xmlns="x"><TextLine><Word><TextEquiv><Unicode>a</Unicode></TextEquiv></Word>'
                    "<TextEquiv><Unicode>a b</Unicode></TextEquiv></TextLine>"
                    "<TextLine><TextEquiv><Unicode>c?</Unicode></TextEquiv></TextLine></PcGts>",
            "alto": '<alto xmlns="x"><TextLine><String CONTENT="a"/><String CONTENT="b"/></TextLine>'
                    '<TextLine><String CONTENT="c?"/></TextLine></alto>',
            "funsd": json.dumps({"form": [{"text": text, "box": [x, y, x + 9, y + 14]} for text, x, y in fields]}),
        }.items():
            with self.subTest(conversion):
                self.assertEqual(converted(content.encode(), conversion), b"a b\nc?\n")

    def test_every_listed_file_is_pinned_and_has_its_own_name(self) -> None:
        sources = listed_sources()
        self.assertEqual(len({(source.set, source.file) for source in sources}), len(sources))
        for source in sources:
            self.assertRegex(f"{source.commit} {source.sha256} {source.file}",
                             r"^[0-9a-f]{40} [0-9a-f]{64} (images|truth|ocr|tuning|held-out)/[\w.-]+$")
