// The shapes of requests and responses. One value both checks a request and describes it in the OpenAPI document.

import ClusterModel
import FoundationEssentials
import Results

/// A JSON Schema, as far as the API needs it.
package indirect enum Schema: Sendable {
    /// The range is of Unicode scalars.
    case text(ClosedRange<Int>? = nil)
    /// So many lowercase hexadecimal digits; nil for any whole number of bytes.
    case hex(Int?)
    case integer(ClosedRange<Int>? = nil)
    case integers([Int])
    case number
    case decimal(ClosedRange<Double>)
    case flag
    case choice([String])
    case array(Schema, ClosedRange<Int>? = nil)
    case object([Field])
    case nullable(Schema)
    /// Has a name of its own in the document.
    case named(String, Schema)
    case file

    /// A member of an object, or a parameter.
    package struct Field: Sendable {
        package let name: String
        package let schema: Schema
        package let summary: String
        package let isRequired: Bool

        package static func required(_ name: String, _ schema: Schema, _ summary: String = "") -> Field {
            Field(name: name, schema: schema, summary: summary, isRequired: true)
        }

        package static func optional(_ name: String, _ schema: Schema, _ summary: String = "") -> Field {
            Field(name: name, schema: schema, summary: summary, isRequired: false)
        }
    }

    /// The value that text in a URL or a form stands for. What cannot be converted stays text, for `check` to refuse.
    func value(of text: String) -> JSONValue {
        switch self {
        case .integer, .integers: Int64(text).map(JSONValue.integer) ?? .text(text)
        case .decimal: Double(text).map(JSONValue.double) ?? .text(text)
        case .flag: Bool(text.lowercased()).map(JSONValue.bool) ?? .text(text)
        case .array(let item, _):
            .array(text.split(separator: ",", omittingEmptySubsequences: false).map { item.value(of: String($0)) })
        case .choice(let allowed) where text == "txt" && allowed.contains("text"): .text("text")
        case .text, .hex, .number, .choice, .object, .nullable, .named, .file: .text(text)
        }
    }

    /// Throws for a value of another shape.
    ///
    /// - Parameter path: where the value stands in the request; empty for the request itself.
    func check(_ value: JSONValue, at path: String = "") throws(OperationError) {
        switch (self, value) {
        case (.text(let range), .text(let text)) where range?.contains(text.unicodeScalars.count) ?? true: return
        case (.hex(let count), .text(let text))
        where text.utf8.count == count ?? text.utf8.count && HexText.bytes(text).map(HexText.text) == text: return
        case (.integer(let range), .integer(let number)) where range?.contains(Int(number)) ?? true: return
        case (.integers(let allowed), .integer(let number)) where allowed.contains(Int(number)): return
        case (.choice(let allowed), .text(let text)) where allowed.contains(text): return
        case (.decimal(let range), .double(let number)) where range.contains(number): return
        case (.flag, .bool), (.nullable, .null): return
        case (.nullable(let schema), _), (.named(_, let schema), _): try schema.check(value, at: path)
        case (.array(let item, let range), .array(let items)) where range?.contains(items.count) ?? true:
            for (index, member) in items.enumerated() { try item.check(member, at: "\(path)[\(index)]") }
        case (.object(let fields), .object(let members)):
            try Self.check(members, against: fields, prefix: path.isEmpty ? "" : path + ".")
        default: throw .badUsage("\(path.isEmpty ? "the body" : "`\(path)`") must be \(expected)")
        }
    }

    private static func check(_ members: [(String, JSONValue)], against fields: [Field], prefix: String)
        throws(OperationError)
    {
        var seen: Set<String> = []
        for (name, value) in members {
            guard let field = fields.first(where: { $0.name == name }) else {
                let known: String = fields.map(\.name).joined(separator: ", ")
                throw .badUsage(
                    "`\(prefix)\(HumanText.printable(String(name.prefix(64))))` is not known here",
                    hint: known.isEmpty ? "" : "known are: \(known)")
            }
            guard seen.insert(name).inserted else { throw .badUsage("`\(prefix)\(name)` is given twice") }
            try field.schema.check(value, at: prefix + name)
        }
        if let missing = fields.first(where: { $0.isRequired && !seen.contains($0.name) }) {
            throw .badUsage("`\(prefix)\(missing.name)` is required")
        }
    }

    private var expected: String {
        func span(_ range: ClosedRange<Int>?, _ before: String, _ after: String = "") -> String {
            range.map { " \(before) \($0.lowerBound) to \($0.upperBound)\(after)" } ?? ""
        }
        return switch self {
        case .text(let range): "text" + span(range, "of", " characters")
        case .hex(let count): count.map { "\($0) lowercase hexadecimal digits" } ?? "the `next` of an earlier response"
        case .integer(let range): "an integer" + span(range, "from")
        case .integers(let allowed): "one of " + allowed.map(String.init).joined(separator: ", ")
        case .choice(let allowed): "one of " + allowed.joined(separator: ", ")
        case .number: "a number"
        case .decimal(let range): "a number from \(range.lowerBound) to \(range.upperBound)"
        case .flag: "true or false"
        case .array(_, let range): "a list" + span(range, "of", " items")
        case .object: "an object"
        case .nullable(let schema), .named(_, let schema): schema.expected
        case .file: "a file"
        }
    }
}

extension JSONValue {
    private var memberCount: Int {
        switch self {
        case .object(let members): members.reduce(members.count) { $0 + $1.1.memberCount }
        case .array(let items): items.reduce(0) { $0 + $1.memberCount }
        default: 0
        }
    }

    /// Whether nothing was lost in decoding a document. The decoder keeps only one value of a repeated key.
    func hasEveryMember(of document: some Sequence<UInt8>) -> Bool {
        var (isQuoted, isEscaped) = (false, false)
        let colonCount: Int = document.count { byte in
            if byte == UInt8(ascii: "\""), !isEscaped { isQuoted.toggle() }
            isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
            return byte == UInt8(ascii: ":") && !isQuoted
        }
        return colonCount <= memberCount
    }
}
