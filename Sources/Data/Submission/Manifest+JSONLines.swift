// Manifests with one JSON object a line.

internal import ClusterModel
internal import FoundationEssentials
internal import PageFormats

extension Manifest {
    /// An object's keys and those of its values that can be ours.
    private struct Line: Decodable {
        struct Key: CodingKey {
            let stringValue: String
            var intValue: Int? { nil }

            init(stringValue: String) { self.stringValue = stringValue }
            init?(intValue: Int) { nil }
        }

        var names: [String] = []
        var indices = ListColumn.Indices()
        var source: String?
        var language: String?
        var priority: String?

        init(from decoder: any Decoder) throws {
            let values = try decoder.container(keyedBy: Key.self)
            let keys = values.allKeys.sorted { $0.stringValue < $1.stringValue }
            names = keys.map(\.stringValue)
            indices = ListColumn.indices(in: names)
            func key(_ column: ListColumn) throws -> Key? {
                guard let index = indices.found[column], try !values.decodeNil(forKey: keys[index]) else { return nil }
                return keys[index]
            }
            if let key = try key(.source) { source = try values.decode(String.self, forKey: key) }
            if let key = try key(.language) {
                if let list = try? values.decode([String].self, forKey: key) {
                    language = list.isEmpty ? nil : list.joined(separator: "+")
                } else {
                    language = try values.decode(String.self, forKey: key)
                }
            }
            if let key = try key(.priority) {
                if let number = try? values.decode(Int.self, forKey: key) {
                    priority = String(number)
                } else if let number = try? values.decode(Double.self, forKey: key) {
                    priority = "\(number)"
                } else {
                    priority = (try? values.decode(String.self, forKey: key)) ?? "(neither number nor text)"
                }
            }
        }
    }

    static func readJSONLines(
        _ source: ByteSource, separator: UInt8, name: String, note: (String) -> Void,
        body: (ManifestEntry) throws(SubmissionError) -> Bool
    ) throws(SubmissionError) {
        let decoder = JSONDecoder()
        // Python writes an empty cell of a numeric column as NaN, which only JSON5 allows.
        let lenient = JSONDecoder()
        lenient.allowsJSON5 = true
        var noted: Set<String> = []
        _ = try RecordReader.read(source, separator: separator, limit: lineByteLimit) {
            (record, number) throws(SubmissionError) in
            func skip(_ reason: String) throws(SubmissionError) -> Bool {
                try body(.broken(line: number, reason: reason))
            }
            guard let record else { return try skip("longer than \(lineByteLimit >> 10) KiB") }
            if ListedName.trimmed(record).isEmpty { return true }
            let data = Data(LegacyText.text(record).utf8)
            guard
                let line = (try? decoder.decode(Line.self, from: data)) ?? (try? lenient.decode(Line.self, from: data))
            else {
                return try skip(
                    "not a JSON object with a string 'source' and optionally 'language' and a numeric 'priority'")
            }
            for column in ListColumn.allCases {
                guard let rivals = line.indices.rivals[column] else { continue }
                return try skip(
                    "\(ListColumn.quoted(rivals.map { line.names[$0] })) may all be the \(column.rawValue): "
                        + "call the right one '\(column.rawValue)'")
            }
            if let text = ListColumn.note(line.indices, names: line.names), noted.count < 10,
                noted.insert(text).inserted
            {
                note("line \(number) of the manifest \(name): \(text)")
            }
            guard let source = line.source, !source.isEmpty else {
                return try skip("no source; the line has \(ListColumn.quoted(line.names))")
            }
            let language = line.language.flatMap { $0.isEmpty ? nil : $0 }
            let priority = line.priority.flatMap { $0.isEmpty ? nil : $0 }
            return try body(
                .entry(check(source: Array(source.utf8), language: language, priority: priority, line: number)))
        }
    }
}
