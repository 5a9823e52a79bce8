// A TOML document as toml++ has parsed it.

import CToml
import FoundationEssentials

/// One value of a document.
enum TOMLValue: Sendable {
    case text(String)
    case integer(Int)
    case fraction(Double)
    case flag(Bool)
    case time
    case members([(key: String, value: TOMLValue)])
    case elements([TOMLValue])

    /// Why a document is malformed.
    struct SyntaxError: Error {
        let line: Int
        let problem: String
    }

    var string: String? { if case .text(let text) = self { text } else { nil } }
    var int: Int? { if case .integer(let number) = self { number } else { nil } }
    var double: Double? { if case .fraction(let number) = self { number } else { nil } }
    var bool: Bool? { if case .flag(let flag) = self { flag } else { nil } }
    var table: [(key: String, value: TOMLValue)]? { if case .members(let entries) = self { entries } else { nil } }
    var array: [TOMLValue]? { if case .elements(let elements) = self { elements } else { nil } }

    /// The root table of a document. Check the text with `LineIndex` first.
    static func parse(_ text: String) throws(SyntaxError) -> TOMLValue {
        var builder = Builder()
        withUnsafeMutablePointer(to: &builder) { context in
            toml_visit(text, text.utf8.count, context) { $0.assumingMemoryBound(to: Builder.self).pointee.take($1) }
        }
        if let error = builder.error { throw error }
        return builder.open.first?.entries.first?.value ?? .members([])
    }
}

extension TOMLValue: Encodable {
    /// Nil if it holds something that JSON lacks.
    var json: String? {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return (try? encoder.encode(self)).map { String(decoding: $0, as: UTF8.self) }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .text(let text): try container.encode(text)
        case .integer(let number): try container.encode(number)
        case .fraction(let number): try container.encode(number)
        case .flag(let flag): try container.encode(flag)
        case .members(let entries): try container.encode(Dictionary(entries.map { ($0.key, $0.value) }) { $1 })
        case .elements(let elements): try container.encode(elements)
        case .time:
            throw EncodingError.invalidValue(self, .init(codingPath: encoder.codingPath, debugDescription: "a time"))
        }
    }
}

/// Assembles the parser's stream of values.
private struct Builder {
    /// The tables and arrays that have not ended, below one that takes the root.
    var open: [(isTable: Bool, entries: [(key: String, value: TOMLValue)])] = [(true, [])]
    var error: TOMLValue.SyntaxError?

    mutating func take(_ item: toml_item) {
        let text = String(decoding: UnsafeRawBufferPointer(start: item.text, count: item.text_length), as: UTF8.self)
        let value: TOMLValue
        switch item.kind {
        case .text: value = .text(text)
        case .integer: value = .integer(Int(item.integer))
        case .fraction: value = .fraction(item.fraction)
        case .flag: value = .flag(item.integer != 0)
        case .time: value = .time
        case .table, .array: return open.append((item.kind == .table, []))
        case .end:
            let ended = open.removeLast()
            value = ended.isTable ? .members(ended.entries) : .elements(ended.entries.map(\.value))
        case .error:
            error = TOMLValue.SyntaxError(line: Int(item.integer), problem: text)
            return
        }
        let key = String(decoding: UnsafeRawBufferPointer(start: item.key, count: item.key_length), as: UTF8.self)
        open[open.count - 1].entries.append((key, value))
    }
}
