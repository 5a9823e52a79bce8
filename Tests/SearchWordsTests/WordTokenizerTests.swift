// What the node's own index finds, and what it does not.

import TestHarness
import Testing

@testable import SearchWords

@Suite(.computes) struct WordTokenizerTests {
    private func found(_ query: String, in text: String) throws -> String? {
        let page = try #require(
            OnePage(text, tokenizer: WordTokenizer.name, register: { WordTokenizer.register(on: $0) }))
        return page.found(query)
    }

    @Test(
        "marks a word in every script",
        arguments: [
            ("图书馆", "北码头的图书馆收藏了许多古代地图。", "北码头的[图书馆]收藏了许多古代地图。"),
            ("灯", "七桶灯油", "七桶[灯]油"),
            ("コンピュータ", "新しいコンピュータを買う", "新しい[コンピュータ]を買う"),
            ("แผนที่", "ห้องสมุดมีแผนที่โบราณ", "ห้องสมุดมี[แผนที่]โบราณ"),
            ("서울", "그는 서울에서 산다", "그는 [서울]에서 산다"),
            ("\"第3回\"", "これは第3回です", "これは[第3回]です"),
            ("שלום", "אמר שָׁלוֹם לכל", "אמר [שָׁלוֹם] לכל"),
            ("كتاب", "هذا كِتَابٌ جديد", "هذا [كِتَابٌ] جديد"),
            ("हिन्दी", "यह हिन्दी है", "यह [हिन्दी] है"),
            ("αθηνα", "η Ἀθήνᾳ", "η [Ἀθήνᾳ]"),
            ("елка", "новая Ёлка", "новая [Ёлка]"),
            ("١٩١٤", "im Jahr 1914", "im Jahr [1914]"),
            ("finden", "wir ﬁnden", "wir [ﬁnden]"),
        ])
    func scripts(query: String, text: String, marked: String) throws {
        #expect(try found(query, in: text) == marked)
    }

    @Test(
        "finds German and Nordic words however they are written",
        arguments: [
            ("Strasse", "Die Straße"), ("Straße", "Die Strasse"), ("STRASSE", "Die Straße"), ("Mueller", "Herr Müller"),
            ("Muller", "Herr Müller"), ("Müller", "Herr Mueller"), ("Müller", "Herr Muller"),
            ("Schuetze", "der Schuͤtze"), ("Schütze", "der Schuͤtze"), ("Schuͤtze", "der Schuetze"), ("Oel", "Oͤl"),
            ("Christian", "Chꝛiſtian"), ("Hoefe", "Hoͤ⸗\nfe"),
            ("Muell*", "Herr Müller"), ("Mueller", "Herr Mu\u{308}ller"), ("Aarhus", "i Århus"),
            ("Encyclopaedia", "Encyclopædia"),
        ])
    func spellings(query: String, text: String) throws {
        #expect(try found(query, in: text) != nil)
    }

    @Test(
        "does not take different words for one",
        arguments: [
            ("图地", "地图"), ("Muller", "Herr Mueller"), ("Michal", "Michael"), ("neu", "nue"), ("каи", "кай"),
            ("はし", "ばし"), ("कि", "के"), ("ที", "ที่"), ("troduced", "introduced"), ("was", "wa-\n1s"),
            ("MacDonald", "Mac-Donald"), ("MacDonald", "Mac\nDonald"), ("\"MacDonald Sleat\"", "Mac-\nDonald of Sleat"),
        ])
    func others(query: String, text: String) throws {
        #expect(try found(query, in: text) == nil)
    }

    @Test(
        "joins a word that is parted at a line's end, and still knows its parts",
        arguments: [
            ("introduced", "was in-\ntroduced by", "was [in-\ntroduced] by"),
            ("\"was introduced by\"", "was in-\n  troduced by", "[was in-\n  troduced by]"),
            ("known", "a well-\nknown man", "a [well-\nknown] man"),
            ("bundesgesetzblatt", "Bundes\u{AD}\ngesetz⸗\nblatt", "[Bundes\u{AD}\ngesetz⸗\nblatt]"),
            ("history", "HIS-\nTORY", "[HIS-\nTORY]"),
            ("\"anglo saxon\"", "Anglo-\nSaxon", "[Anglo-\nSaxon]"),
            ("MacDonald", "John Mac-\nDonald of", "John [Mac]-\n[Donald] of"),
            ("\"John MacDonald\"", "John Mac-\nDonald of", "[John Mac]-\nDonald of"),
            ("\"MacDonald of\"", "John Mac-\nDonald of", "John Mac-\n[Donald of]"),
            ("\"John Mac Donald of\"", "John Mac-\nDonald of", "[John Mac-\nDonald of]"),
            ("McMueller", "Mc\u{AD}\nMül-\nler", "[Mc]\u{AD}\n[Mül-\nler]"),
            ("ירושלים", "ירו-\nשלים", "[ירו]-\n[שלים]"),
            ("图书馆", "北码头的图书\n馆收藏", "北码头的[图书\n馆]收藏"),
        ])
    func lineEnds(query: String, text: String, marked: String) throws {
        #expect(try found(query, in: text) == marked)
    }

    @Test("reads bytes that are no UTF-8 as what stands between words", arguments: (0..<200).map(UInt64.init))
    func hostileBytes(seed: UInt64) throws {
        struct Ignoring: WordTaker {
            var ends: [Int] = []
            mutating func take(_ word: FoundWord) { ends.append(word.range.upperBound) }
            mutating func take(character: [UInt8], range: Range<Int>, continues: Bool) { ends.append(range.upperBound) }
        }
        var state = seed &* 0x9E37_79B9_7F4A_7C15 | 1
        let bytes = (0..<300).map { _ in
            state ^= state << 13
            state ^= state >> 7
            state ^= state << 17
            return state & 0x300 == 0 ? UInt8(ascii: "-") : UInt8(truncatingIfNeeded: state >> 24) | 0x80
        }
        var taker = Ignoring()
        bytes.withUnsafeBufferPointer { WordReader.read($0, &taker) }
        #expect(taker.ends == taker.ends.sorted() && (taker.ends.last ?? 0) <= bytes.count)
    }
}
