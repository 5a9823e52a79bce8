// The text of a job, with what its page models know about each word. Offsets count the bytes of all pages, with a form feed
// between them.

/// Decodes the model of a page only when it is asked about that page.
package final class PagedText {
    /// How a word was read.
    struct Reading {
        var confidence: Double?
        /// Folded.
        var alternatives: [(form: [UInt8], chance: Double)] = []
        let isLowercase: Bool
        var isHandwritten: Bool = false

        /// The tokens of a word that may have been misread, and of its alternatives.
        func uncertainTokens(of word: FoundWord) -> [[UInt8]] {
            guard let confidence, confidence < Misreading.certainty else { return [] }
            let kind: Misreading.Grade.Kind = isHandwritten ? .handwriting : isLowercase ? .lowercasePrint : .print
            // An alternative with a fair chance tells as much as the word itself.
            var tokens: [[UInt8]] = alternatives.map { form, chance in
                ExtraTokens.uncertain(
                    form, .init(kind, uncertainty: min(1 - confidence, 2 * max(chance, 0).squareRoot())))
            }
            word.forEachForm(withParts: true) { form, _ in
                tokens.append(ExtraTokens.uncertain(form, .init(kind, uncertainty: 1 - confidence)))
            }
            return tokens
        }
    }

    package let pages: [String]
    /// The offset of each page.
    package private(set) var starts: [Int] = []
    private(set) var bytes: [UInt8] = []
    private let decode: (Int) -> WordLayout?
    private var layouts: [Int: WordLayout?] = [:]

    /// - Parameter layout: takes the index of a page; nil if that has no model.
    package init(pages: [String], layout: @escaping (Int) -> WordLayout?) {
        (self.pages, decode) = (pages, layout)
        for page in pages {
            if !starts.isEmpty { bytes.append(0x0C) }
            starts.append(bytes.count)
            bytes += page.utf8
        }
    }

    /// All pages as one text.
    package var joined: String { String(decoding: bytes, as: UTF8.self) }

    /// Makes a tokenizer index the uncertain words, the alternatives and the sounds of `joined` too.
    package func addIndexTokens(to extra: ExtraTokens) {
        var isMeasured: Bool = true
        extra.source = { [self] word in
            let reading: Reading = reading(of: word.range)
            var tokens: [[UInt8]] = reading.uncertainTokens(of: word)
            if reading.confidence == nil, isMeasured {
                isMeasured = false
                tokens.append(ExtraTokens.unmeasured)
            }
            if !reading.isLowercase { tokens += DaitchMokotoff.codes(of: word.folded).map(ExtraTokens.sound) }
            return tokens
        }
    }

    func page(at offset: Int) -> Int { starts.lastIndex { $0 <= offset } ?? 0 }

    func reading(of range: Range<Int>) -> Reading {
        let first: UInt8 = bytes[range.lowerBound]
        let letter: Unicode.Scalar? =
            first < 0x80 ? Unicode.Scalar(first) : String(decoding: bytes[range], as: UTF8.self).unicodeScalars.first
        var reading = Reading(isLowercase: letter?.properties.isLowercase == true)
        guard let (layout, indices) = words(in: range) else { return reading }
        for word in layout.words[indices] {
            if let confidence = word.confidence { reading.confidence = min(confidence, reading.confidence ?? 1) }
            if word.isHandwritten { reading.isHandwritten = true }
            for (text, chance) in word.alternatives {
                reading.alternatives += QueryWord.all(in: Array(text.utf8)).flatMap(\.forms).map { ($0, chance) }
            }
        }
        return reading
    }

    func location(of range: Range<Int>) -> WordLocation? { words(in: range).flatMap { $0.locate($1) } }

    private func words(in range: Range<Int>) -> (layout: WordLayout, indices: Range<Int>)? {
        let page: Int = page(at: range.lowerBound)
        if layouts[page] == nil { layouts[page] = .some(decode(page)) }
        guard let layout = layouts[page] ?? nil else { return nil }
        let indices: Range<Int> = layout.indices(in: range.lowerBound - starts[page]..<range.upperBound - starts[page])
        return indices.isEmpty ? nil : (layout, indices)
    }
}
