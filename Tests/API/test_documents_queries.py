"""Queries and options mean what was typed, on any keyboard."""

from __future__ import annotations

from documents import DocumentTest, typeset


class Queries(DocumentTest):
    def test_operators_have_several_spellings(self) -> None:
        self.rows(*(self.write(f"{word}.pdf", typeset(word)) for word in ("anchor", "beacon")))
        queries = [f"lists {minus}beacon" for minus in ("\u2013", "\u2212", "\uff0d", "\u200f-", "-text:")]
        queries += [
            "lists \u2014anchor",
            "+anchor +lists",
            "anchor OR beacon + lists",
            "anch\uff0a",
            "\uff08beacon OR lists\uff09 anchor",
            "\u2018anchor today\u2019 OR \u2018today beacon\u2019",
            "anchor -'today anchor'",
            "anchor -\u2019today anchor\u2019\u3002",
            "'tis OR anchor OR Jones'",
            "'tis  OR  anchor  OR  Jones'",
            "today \u203a x OR anchor OR y \u203a z",
            '5½" OR anchor OR 6½"',
            "\u201864 OR anchor OR \u201865",
            "“the \u2018anchor\u2019 today”",
        ]
        for query in queries:
            with self.subTest(query):
                hits = self.node.json("GET", "/v1/search", params={"q": query, "batch": self.batch[1]})["items"]
                self.assertEqual([hit["source"] for hit in hits], [str(self.folder / "anchor.pdf")])
        self.assertIn("apostrophes", self.ocr("search", "'anchor NOT beacon'", *self.batch).stderr)
        self.assertIn("anchor.pdf", self.ocr("search", "-beacon the", *self.batch).stdout)

    def test_an_option_without_effect_is_named(self) -> None:
        self.rows(self.write("a.pdf", typeset("anchor")))
        said = self.ocr("submit", "a.pdf", *self.batch, "--priority", "5", "--null").stderr
        said += self.ocr("run", "a.pdf", "--pdfa", "--strip-extension", "--format", "text", "-o", "a.gz").stderr
        said += self.node.call("GET", "/api/search?q=a&bach=b").headers["OCR-Warning"]
        watched = self.write("in/a.pdf", typeset("anchor")).parent
        for _ in range(2):
            said += self.ocr("submit", watched, "--watch", *self.batch).stderr
        self.assertEqual((said.count("ignored: bach"), said.count("already running")), (1, 1))
        for words in "keep their priority", "--null has no", "pdfa has no", "--strip-extension has no", "on .gz":
            self.assertIn(words, said)

    def test_every_way_to_submit_names_what_it_does_not_apply(self) -> None:
        self.write("in/a.pdf", typeset("anchor"))
        self.write("list.csv", b"source,priority\nin/a.pdf,7\n")
        patterns = ["--include=*.pdf", "--include=*.tif", "--exclude=thumbs/", "--language-for=*/de/*=eng"]
        said = self.ocr("submit", "in", *self.batch, "--pdfa", "--coordinates", "source", *patterns).stderr
        self.assertEqual((said.count("applies to no file"), said.count("has no effect")), (3, 0), said)
        for arguments in ["in", "--priority", "0"], ["--manifest", "list.csv"]:
            self.assertIn("keep their priority", self.ocr("submit", *arguments, *self.batch).stderr)
        self.assertNotIn("warning", self.ocr("submit", "in", *self.batch).stderr)
        german = self.write("german.conf", b'[ocr]\nlanguage = "deu"\n')
        self.assertIn("keeps its own settings", self.ocr("submit", "in", *self.batch, "--config", german).stderr)
        self.ocr("wait", *self.batch)
        self.assertIn("no other text", self.ocr("show", "in/a.pdf", "--other-text", *self.batch).stderr)
        upload = {"params": {"batch": self.batch[1], "priority": 3}, "data": typeset("anchor")}
        warnings = [self.node.call("POST", "/v1/jobs", **upload).json()["warnings"] for _ in range(2)]
        self.assertEqual(warnings, [[], ["jobs that were already submitted keep their priority"]])

    def test_relabel_takes_a_relative_pattern_and_names_one_that_matches_nothing(self) -> None:
        self.rows(self.write("de/a.pdf", typeset("anchor")))
        relabel = ("relabel", *self.batch, "--language", "deu", "--redo", "--match")
        self.assertIn("selects no job", self.ocr(*relabel, "e/*").stderr)
        self.assertIn("1 job relabelled", self.ocr(*relabel, "de/*").stdout)

    def test_a_folder_that_may_be_unmounted_is_named_and_not_pruned(self) -> None:
        scans = [self.write(f"{name}/a.pdf", typeset(name)) for name in ("anchor", "barrel")]
        run = ("run", "-q", "anchor", "barrel", "--to", "out", "--prune")
        self.ocr(*run)
        scans[1].unlink()
        self.assertIn("is it mounted", self.ocr(*run).stderr)
        scans[1].parent.rmdir()
        self.ocr(*run, status=1)
        self.assertEqual(len(list((self.folder / "out").rglob("*.txt"))), 2)

    def test_a_joined_document_survives_the_loss_of_its_listed_files(self) -> None:
        names = ["a/anchor.pdf", "a/barrel.pdf", "b/cargo.pdf"]
        scans = [self.write(name, typeset(name[2:-4])) for name in names]
        self.write("list.csv", "\n".join(["source", *names]).encode())
        run = ("run", "--manifest", "list.csv", "--join", "folder", "--to", "out", "--prune")
        self.ocr(*run)
        scans[1].unlink()
        scans[2].parent.rename(self.folder / "away")
        self.ocr(*run, status=1)
        self.assertEqual(sorted(path.name for path in self.folder.rglob("*.txt*")), ["a.txt", "a.txt~", "b.txt"])

    def test_a_joined_document_is_known_by_all_its_files(self) -> None:
        for name in "x/book/anchor", "x/book/barrel", "y/book/anchor", "y/book/cargo":
            self.write(f"{name}.pdf", typeset(name[7:]))
        options = ("--join", "folder", "--to", "out")
        self.ocr("run", "x/book", *options, "--format", "text,markdown")
        self.assertIn("other sources have their names", self.ocr("run", "y/book", *options, status=1).stderr)
        (self.folder / "x/book/barrel.pdf").unlink()
        self.assertIn("1 stale", self.ocr("run", "x/book", *options, "--prune").stderr)
        for name in "book.txt~", "book.md":
            self.assertIn("barrel", (self.folder / "out" / name).read_text())

    def test_a_word_with_one_dash_does_not_ask_for_help(self) -> None:
        self.assertIn("two dashes", self.ocr("wait", "-batch", "letters", status=64).stderr)
        self.assertIn("quote", self.ocr("search", "lists", "-anchor", status=64).stderr)
        self.assertIn("USAGE", self.ocr("search", "-h").stdout)
