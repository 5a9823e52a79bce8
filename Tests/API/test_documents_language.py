"""Without `--language`, a page that has no function words gets its language from its accents."""

from __future__ import annotations

from documents import DocumentTest, pdf, png

GERMAN = ("Brückenstraße", "Mühlenweg", "Marktplatz", "Gärtnerhof", "Schloßpark", "Königsallee", "Bahnhof", "Südring")
FRENCH = ("Besançon", "Orléans", "Toulouse", "Nîmes", "Angoulême", "Bordeaux", "Châlons", "Alençon")
# Its abbreviations are function words of Italian, Portuguese and French.
ENGLISH = ("Harbour av e", "Orchard av e", "Market la e", "Station la e", "Church av e", "Bridge la e", "Meadow av e")


def listing(entries: tuple[str, ...]) -> bytes:
    """A numbered list, as an image."""
    rows = [f"{entry}, {1850 + row}".encode("cp1252").hex() for row, entry in enumerate(entries * 2)]
    content = "BT /F 11 Tf 16 TL 20 290 Td " + "".join(f"<{row}> ' " for row in rows) + "ET"
    return png(pdf(content, size="200 310", font="Times-Roman/Encoding/WinAnsiEncoding"), 300)


class LanguageTest(DocumentTest):
    def test_lists_keep_their_accents_and_an_english_one_stays_english(self) -> None:
        lists = {"deu": GERMAN, "eng": ENGLISH, "fra": FRENCH}
        for language, entries in lists.items():
            self.write(f"lists/{language}.png", listing(entries))
        rows = sorted(self.rows(self.folder / "lists", "--quality", "auto"), key=lambda row: row["source"])
        self.assertEqual([row["language"] for row in rows], list(lists))
        for row, entries in zip(rows, lists.values(), strict=True):
            self.assertEqual([entry for entry in entries if entry.split()[0] not in row["text"]], [])
