// What people have changed in the text of a job (docs/guides/corrections.md).
//
// The corrections of a job are a grow-only set in its record, which merges by union across all epochs. No rerun, failure or
// network partition can therefore remove one. A result only shows them: it is derived again whenever the set has grown
// (Coordinator+Corrections).

/// One edit of one line.
package struct Correction: Hashable, Sendable {
    /// The longest text of a line.
    package static let textByteLimit: Int = 16 << 10
    /// The units along each side of a page in `corners`.
    package static let side: Int = 1 << 20

    /// Random.
    package let id: UInt64
    /// Since 1970. It decides which of two concurrent edits of a line is shown.
    package let seconds: Int64
    /// In its file, from 1.
    package let page: Int
    /// The beginning of the SHA-256 of the file that was corrected.
    package let scan: UInt64
    /// Two opposite corners of the line on the page as it is shown, as x, y, x, y. They stay valid if the page is read again.
    package let corners: [Int]
    /// False if the page had no boxes, so that `corners` only tells the order of its lines.
    package let hasBox: Bool
    /// What the machine had read there. Empty for a line that it had missed.
    package let recognised: String
    /// Empty deletes the line, and nil restores the machine's reading.
    package let text: String?
    /// The corrections of the line that its author has seen.
    package let replaces: [UInt64]

    package init(
        id: UInt64, seconds: Int64, page: Int, scan: UInt64, corners: [Int], hasBox: Bool, recognised: String,
        text: String?, replaces: [UInt64]
    ) {
        (self.id, self.seconds, self.page, self.scan, self.corners) = (id, seconds, page, scan, corners)
        (self.hasBox, self.recognised, self.text, self.replaces) = (hasBox, recognised, text, replaces)
    }

    fileprivate var bytes: [UInt8] {
        var writer = ByteWriter()
        for value in [UInt64(bitPattern: seconds), id, scan] { writer.number(value) }
        for value in [page, hasBox ? 1 : 0, text == nil ? 0 : 1, replaces.count] + corners { writer.number(value) }
        for value in replaces { writer.number(value) }
        for value in [recognised, text ?? ""] { writer.string(Array(value.utf8)) }
        return writer.bytes
    }

    fileprivate init?(from reader: inout ByteReader) {
        guard let seconds = reader.word(), let id = reader.word(), let scan = reader.word(),
            let page = reader.number(upTo: Limits.filePageCount), let hasBox = reader.number(upTo: 1),
            let hasText = reader.number(upTo: 1), let count = reader.number(upTo: Corrections.byteLimit),
            case let corners = (0..<4).compactMap({ _ in reader.number(upTo: Self.side) }), corners.count == 4,
            case let replaces = (0..<count).compactMap({ _ in reader.word() }), replaces.count == count,
            let recognised = reader.text(upTo: Corrections.byteLimit), let text = reader.text(upTo: Self.textByteLimit)
        else { return nil }
        self.init(
            id: id, seconds: Int64(bitPattern: seconds), page: page, scan: scan, corners: corners, hasBox: hasBox == 1,
            recognised: recognised, text: hasText == 1 ? text : nil, replaces: replaces)
    }
}

/// A set of corrections, with one order and one encoding on every node.
package struct Corrections: Hashable, Sendable {
    /// The size beyond which a job accepts no further correction. A merge may exceed it.
    package static let byteLimit: Int = 256 << 10
    package static let none: Corrections = Corrections([])

    /// The oldest first.
    package let all: [Correction]

    package init(_ corrections: [Correction]) {
        all = Set(corrections).sorted {
            $0.seconds != $1.seconds ? $0.seconds < $1.seconds : $0.bytes.lexicographicallyPrecedes($1.bytes)
        }
    }

    /// Reads `bytes`. Returns nil for anything else.
    package init?(bytes: some Collection<UInt8>) {
        if bytes.isEmpty {
            self = .none
            return
        }
        var (reader, found): (ByteReader, [Correction]) = (ByteReader(Array(bytes)), [])
        while !reader.isAtEnd {
            guard let correction = Correction(from: &reader) else { return nil }
            found.append(correction)
        }
        self.init(found)
    }

    /// The form in the ledger and on the wire; empty for the empty set.
    package var bytes: [UInt8] { all.flatMap(\.bytes) }
    package var isEmpty: Bool { all.isEmpty }

    /// The texts that no later correction has replaced.
    package var current: [Correction] {
        let replaced: Set<UInt64> = Set(all.flatMap(\.replaces))
        return all.filter { $0.text != nil && !replaced.contains($0.id) }
    }

    package func union(_ other: Corrections) -> Corrections {
        other.isEmpty || other == self ? self : Corrections(all + other.all)
    }
}

/// What a page of a result keeps once it shows corrections.
package struct CorrectedPage: Hashable, Sendable {
    /// Those of the page. The last page of a result also has those of pages that the file has lost.
    package var corrections: Corrections
    /// The machine's reading, as in `PageResult`. A stub has neither its text nor its model.
    package var text: String
    package var model: [UInt8]
    package var wordCount: Int
    /// The percentage of the page's estimated errors that lies in corrected lines.
    package var share: Int = 0
    /// The current corrections that the text does not show: another has won their line, or the line is gone.
    package var hiddenIDs: [UInt64] = []

    package init(_ corrections: Corrections, of page: PageResult) {
        (self.corrections, text, model, wordCount) = (corrections, page.text, page.model, page.wordCount)
    }

    /// Reads `bytes`. Returns nil for anything else, and for no bytes.
    package init?(bytes: some Collection<UInt8>) {
        var reader = ByteReader(Array(bytes))
        let limit: Int = Limits.resultByteCount
        guard let corrections = reader.string(upTo: limit).flatMap({ Corrections(bytes: $0) }),
            let text = reader.text(upTo: limit), let model = reader.string(upTo: limit),
            let wordCount = reader.number(upTo: limit), let share = reader.number(upTo: 100)
        else { return nil }
        (self.corrections, self.text, self.model) = (corrections, text, model)
        (self.wordCount, self.share) = (wordCount, share)
        while let id = reader.word() { hiddenIDs.append(id) }
    }

    package var bytes: [UInt8] {
        var writer = ByteWriter()
        for value in [corrections.bytes, Array(text.utf8), model] { writer.string(value) }
        for value in [UInt64(wordCount), UInt64(share)] + hiddenIDs { writer.number(value) }
        return writer.bytes
    }
}

extension JobResult {
    /// The corrections that were applied to it.
    package var corrections: Corrections { Corrections(pages.flatMap { $0.corrected?.corrections.all ?? [] }) }

    /// With the pages as the machine has read them. Its `outputs` stay as they are.
    package var recognised: JobResult {
        var result: JobResult = self
        result.pages = pages.map(\.uncorrected)
        return result
    }

    /// What `Correction.scan` is for its file.
    package var scan: UInt64 { sourceSHA256.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
}

extension PageResult {
    /// The page as the machine has read it.
    package var uncorrected: PageResult {
        guard let corrected else { return self }
        var page: PageResult = self
        (page.text, page.model, page.wordCount) = (corrected.text, corrected.model, corrected.wordCount)
        (page.isBlank, page.corrected) = (corrected.wordCount == 0, nil)
        return page
    }
}
