// What a search hit in a table shows.

@testable import Ledger
import TestHarness
import Testing

@Suite(.computes) struct RowSnippetTests {
    /// With square brackets as the marks.
    private func rows(_ page: String) -> String? {
        RowSnippet.rows(of: page.replacing("[", with: "\u{2}").replacing("]", with: "\u{3}"))?
            .replacing("\u{2}", with: "[").replacing("\u{3}", with: "]")
    }

    @Test func `five rows are shown, and a mark for more`() {
        let all: [String] = (1...9).map { "[Smith]\t\($0)" }
        #expect(rows(all.joined(separator: "\n")) == (all.prefix(5) + ["…"]).joined(separator: "\n"))
    }

    @Test func `a phrase over two rows is marked in each`() {
        #expect(rows("a\t[b\nc]\td\ne\tf") == "a\t[b]\n[c]\td")
    }

    @Test func `prose with more of the words, or an endless row, gets an ordinary snippet`() {
        #expect(rows("[John] [Smith] came\n\n[Smith]\t1") == nil)
        #expect(rows("[Smith]\t" + String(repeating: "x", count: 5_000)) == nil)
    }
}
