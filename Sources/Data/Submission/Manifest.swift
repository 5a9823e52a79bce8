// `--manifest FILE`: CSV with a header, or JSON Lines; read as a stream.

internal import ClusterModel
internal import PageFormats

/// One usable line of a manifest, or why it is not usable.
package enum ManifestEntry: Hashable, Sendable {
    case entry(ListedSource)
    /// A row from which no source can be read.
    case broken(line: Int, reason: String)
}

/// A source as a line of a list gives it.
package struct ListedSource: Hashable, Sendable {
    package let source: [UInt8]
    /// The whole line, where the table has one column and the line has separators: a name that has them itself.
    package var wholeLine: [UInt8]?
    package var language: String?
    package var priority: Int?
    package let line: Int
    /// Why the row's language is invalid. The input fails: text in a guessed language would look like a result.
    package var languageProblem: String?
    /// Why the row's priority is not used as written. The input is processed regardless.
    package var priorityProblem: String?
}

/// Parses manifests from text (`ByteSource.text`).
package struct Manifest {
    /// Longest line of a JSON Lines manifest.
    package static let lineByteLimit = 128 << 10

    /// Chosen from the first bytes: a `{` begins JSON Lines.
    private static func isJSONLines(firstBytes: [UInt8], name: String) throws(SubmissionError) -> Bool {
        if let kind = UnsupportedListFormat.kind(of: firstBytes) {
            throw SubmissionError("the manifest \(name) is \(kind.name), not a list", hint: kind.fix)
        }
        let space: Set<UInt8> = [0x20, 0x09, 0x0A, 0x0D]
        guard let first = firstBytes.first(where: { !space.contains($0) }) else {
            throw SubmissionError(
                "the manifest \(name) is empty", hint: "it needs a header line with a column 'source'")
        }
        if first == UInt8(ascii: "[") {
            throw SubmissionError(
                "the manifest \(name) is a JSON array", hint: "write one object per line (JSON Lines), or CSV")
        }
        return first == UInt8(ascii: "{")
    }

    /// The S3 Inventory that `source` is the manifest of; nil, and nothing is taken of it, when it is something else.
    static func inventory(_ source: inout ByteSource, name: String) throws(SubmissionError) -> Inventory? {
        guard Inventory.isManifest(try source.beginning(limit: 1).bytes) else { return nil }
        return try Inventory(
            manifest: source.whole(limit: Inventory.manifestByteLimit, name: "the S3 Inventory \(name)"), name: name)
    }

    /// Calls `body` with every entry in order; it returns false to end. Throws when there is no column with sources.
    ///
    /// - Parameters:
    ///   - name: for messages.
    ///   - note: gets what a person should know about the list and is no error.
    package static func read(
        _ source: ByteSource, name: String, note: (String) -> Void = { _ in },
        body: (ManifestEntry) throws(SubmissionError) -> Bool
    ) throws(SubmissionError) {
        var source = source
        let (beginning, _) = try source.beginning(limit: TableDialect.beginningByteCount)
        guard try isJSONLines(firstBytes: beginning, name: name) else {
            return try readCSV(source, try TableDialect(of: beginning, name: name), note: note, body: body)
        }
        let separator = !beginning.contains(0x0A) && beginning.contains(0x0D) ? UInt8(0x0D) : 0x0A
        try readJSONLines(source, separator: separator, name: name, note: note, body: body)
    }

    // MARK: CSV

    private static func readCSV(
        _ source: ByteSource, _ dialect: TableDialect, note: (String) -> Void,
        body: (ManifestEntry) throws(SubmissionError) -> Bool
    ) throws(SubmissionError) {
        if let text = dialect.note { note(text) }
        var reader = CSVReader(source, separator: dialect.separator)
        while let (row, line) = try reader.next() {
            if case .fields(let fields) = row, let reason = dialect.hiddenSource(in: fields, line: line) {
                guard try body(.broken(line: line, reason: reason)) else { return }
            } else if line > dialect.headerLine, let entry = entry(row, dialect, line: line) {
                guard try body(entry) else { return }
            }
        }
    }

    /// Nil for a row of which a spreadsheet has saved nothing but separators.
    private static func entry(_ row: CSVReader.Row, _ dialect: TableDialect, line: Int) -> ManifestEntry? {
        switch row {
        case .broken(let reason):
            return .broken(line: line, reason: reason)
        case .fields(let fields):
            func value(_ column: ListColumn) -> [UInt8] {
                guard let index = dialect.columns[column], fields.indices.contains(index) else { return [] }
                return fields[index]
            }
            func text(_ column: ListColumn) -> String? {
                let bytes = ListedName.trimmed(value(column))
                return bytes.isEmpty ? nil : LegacyText.text(bytes)
            }
            let source = value(.source)
            if ListedName.trimmed(source).isEmpty {
                if fields.allSatisfy({ ListedName.trimmed($0).isEmpty }) { return nil }
                return .broken(line: line, reason: "no source")
            }
            var entry = check(
                source: ListedName.url(source) ?? source, language: text(.language), priority: text(.priority),
                line: line)
            if dialect.columnCount == 1, fields.count > 1 {
                entry.wholeLine = Array(fields.joined(separator: [dialect.separator]))
            }
            return .entry(entry)
        }
    }

    // MARK: Both

    /// - Parameters:
    ///   - language: as it was written: "de", "deu, eng".
    ///   - priority: a whole number, which spreadsheets may write as "5.0".
    static func check(source: [UInt8], language: String?, priority: String?, line: Int) -> ListedSource {
        var listed = ListedSource(source: source, language: nil, priority: nil, line: line)
        if let language {
            listed.language = LanguageSpecification.written(language)
            if listed.language == nil { listed.languageProblem = "'\(language)' is not a language" }
        }
        guard let priority else { return listed }
        guard let number = wholeNumber(priority) else {
            listed.priorityProblem = "priority '\(priority)' is not a whole number and is ignored"
            return listed
        }
        let range = Limits.priorityRange
        let used = min(max(number, range.lowerBound), range.upperBound)
        listed.priority = used
        if used != number {
            listed.priorityProblem =
                "priority \(number) is not between \(range.lowerBound) and \(range.upperBound); \(used) is used"
        }
        return listed
    }

    /// "5", "5.0" or "5,00". Of "1.000" nobody knows whether it is one or a thousand.
    private static func wholeNumber(_ text: String) -> Int? {
        let parts = text.replacing("\u{2212}", with: "-").split(omittingEmptySubsequences: false) { ".,".contains($0) }
        guard parts.count == 1 || parts.count == 2 && ["0", "00"].contains(parts[1]) else { return nil }
        return Int(parts[0])
    }
}
