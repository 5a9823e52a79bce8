// What any SQLite finds in a database that was written by this tokenizer.

import CSQLite
import TestHarness
import Testing

@testable import SearchWords

@Suite(.computes) struct ReadableTokenizerTests {
    private static let tokenizer = "unicode61 remove_diacritics 2"

    private func found(_ query: String, in text: String) throws -> String? {
        let page = try #require(OnePage(text, tokenizer: Self.tokenizer, register: ReadableTokenizer.register(on:)))
        return page.found(query)
    }

    @Test(
        "lets a question of one word find the text",
        arguments: [
            ("灯塔", "北码头的灯塔星期二修好了。"), ("地图", "图书馆收藏了许多古代地\n图。"), ("コンピュータ", "新しいコンピュータを買う"),
            ("แผนที่", "ของแผนที่โบราณ"), ("ห้องสมุด", "ที่ห้องสมุดประชาชนมีแผนที่โบราณ"), ("서울", "그는 서울에서 산다"),
            ("introduced", "was in-\ntroduced by"), ("\"was introduced\"", "was in-\ntroduced by"),
            ("\"introduced by\"", "was in-\ntroduced by"), ("Strasse", "Die Straße"), ("Mueller", "Herr Müller"),
            ("Schuetze", "der Schuͤtze"), ("Schütze", "der Schuͤtze"), ("Christian", "Chꝛiſtian"),
            ("שלום", "אמר שָׁלוֹם לכל"), ("\"שלום לכל\"", "אמר שָׁלוֹם לכל"), ("مصطفى", "قال مُصْطَفَى"), ("finden", "wir ﬁnden"),
            ("手机", "我的iPhone手机"), ("\"John MacDonald\"", "John Mac-\nDonald of"),
            ("\"MacDonald of\"", "John Mac-\nDonald of"),
        ])
    func finds(query: String, text: String) throws {
        #expect(try found(query, in: text) != nil)
        let plain = try #require(OnePage(text, tokenizer: Self.tokenizer) { _ in SQLITE_OK })
        #expect(plain.found(query) == nil)
    }

    @Test("leaves phrases and marks of words between spaces as they are")
    func ranges() throws {
        let text = "The Straße was in-\ntroduced to 東京都 and the fox"
        #expect(try found("\"the fox\"", in: text) == "The Straße was in-\ntroduced to 東京都 and [the fox]")
        #expect(try found("strasse", in: text) == "The [Straße] was in-\ntroduced to 東京都 and the fox")
        #expect(try found("\"東京 and\"", in: text) == "The Straße was in-\ntroduced to [東京都 and] the fox")
        #expect(try found("京東", in: text) == nil)
    }
}
