"""A name search finds other spellings, a near search passes over certain words, and every hit says where it is."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from api_nodes import command
from documents import DocumentTest, image, typeset


class Names(DocumentTest):
    def search(self, *arguments: str | Path, status: int = 0) -> list[Any]:
        if "--from" not in arguments:
            arguments = (*arguments, *self.batch, "--data-dir", self.node.data)
        ran = command("search", "--json", *arguments, cwd=self.folder, XDG_STATE_HOME=str(self.folder / "state"))
        self.assertEqual(ran.returncode, status, ran.stderr)
        return [json.loads(line) for line in ran.stdout.splitlines()]

    def test_a_name_is_found_by_its_sounds_and_its_listed_variants(self) -> None:
        for word in "Szwarc", "Black", "Schwarz", "Shvarts", "Schwartz", "swords", "Schmidt":
            self.write(f"scans/{word}.pdf", typeset(word))
        self.rows("scans")

        def names(hits: list[Any]) -> list[str]:
            return [Path(hit["source"]).stem for hit in hits]

        alike = ["Schwarz", "Schwartz", "Szwarc", "Shvarts"]
        hits = self.search("--name", "Schwarz")
        self.assertEqual((names(hits), [hit["exact"] for hit in hits]), (alike, [True, False, False, False]))
        self.assertEqual(names(self.search("Schwarz")), alike[:1])
        self.assertEqual(names(self.search("--name", "--limit", "1", "Schwarz")), alike[:1])
        self.assertEqual(names(self.search("--name", '"the Schwarz today" NOT Schwarz')), alike[1:])
        self.assertCountEqual(names(self.search("--name", "Szwarc OR Schmitt")), [*alike, "Schmidt"])
        for route, key in ("/v1/search", "items"), ("/api/search", "hits"):
            answer = self.node.json("GET", route, params={"q": "Schwarz", "name": "true", "batch": self.batch[1]})
            self.assertEqual(names(answer[key]), alike)

        listed = self.write("names.txt", b"# colours\r\nWeiss, Schmidt\r\n\r\nblack, SCHWARZ\r\n")
        self.assertEqual(names(self.search("Schwarz", "--variants", listed)), ["Schwarz", "Black", *alike[1:]])
        parameters = {"q": "Weiss", "variants": "Schwarz,Black;Weiss,Schmidt", "batch": self.batch[1]}
        self.assertEqual(names(self.node.json("GET", "/v1/search", params=parameters)["items"]), ["Schmidt"])
        listed.write_bytes(b"Weiss, White\nSchwarz Black\n")
        self.assertIn("line 2 of", self.ocr("search", "Schwarz", "--variants", listed, status=64).stderr)
        self.assertIn("absent", self.ocr("search", "Schwarz", "--variants", "absent", status=64).stderr)

    def test_a_word_that_was_read_with_certainty_is_no_misreading(self) -> None:
        self.rows(self.write("a.png", image("warehouses")))
        self.assertGreaterEqual(self.search("warehouses")[0]["probability"], 0.95)
        advice = self.ocr("search", "warehoases~", *self.batch, status=1).stderr
        self.assertIn("did you mean warehouses? To find them, search for: warehoases~2", advice)
        self.assertIn("[warehouses]", self.search("warehoases~2")[0]["snippet"])

    def test_a_hit_has_the_line_and_the_box_of_its_word(self) -> None:
        scan, sink = self.write("a.png", image("anchor")), self.folder / "sink"
        sink.mkdir()
        (word,) = (word for word in self.words_at(scan, "plain", "words,text") if word["text"] == "nothing")
        self.ocr("submit", scan, "--sink", sink, *self.batch)
        self.ocr("wait", *self.batch)
        hits = [self.search("nothing", *where) for where in ([], ["--from", sink], ["--from", "plain"])]
        hits.append(self.node.json("GET", "/v1/search", params={"q": "nothing", "batch": self.batch[1]})["items"])
        self.assertEqual([(hit["page"], hit["line"], hit["box"]) for (hit,) in hits], [(1, 2, word["box"])] * 4)

        text = self.folder / "plain/a.txt"
        text.write_text(text.read_text().replace("anchor", "barrel"))
        (edited,) = self.search("--name", "barrel", "--from", "plain")
        self.assertEqual((edited["line"], edited["box"]), (None, None))
