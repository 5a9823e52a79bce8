// JSON as the commands write it: keys in a chosen order, one line, UTF-8 as it is.

/// A JSON document.
package enum JSONValue: Sendable {
    case null
    case bool(Bool)
    case integer(Int64)
    case unsigned(UInt64)
    /// What is not finite is written as null: JSON has no word for it.
    case double(Double)
    case float(Float)
    case text(String)
    case array([JSONValue])
    /// Members in the order in which they are written.
    case object([(String, JSONValue)])

    package init(_ value: Int?) { self = value.map { .integer(Int64($0)) } ?? .null }
    package init(_ value: String?) { self = value.map { .text($0) } ?? .null }
    package init(_ value: UInt64?) { self = value.map { .unsigned($0) } ?? .null }
    package init(_ value: Double?) { self = value.map { .double($0) } ?? .null }
    package init(_ value: Bool?) { self = value.map { .bool($0) } ?? .null }

    /// The document on one line.
    package var line: String {
        var output: [UInt8] = []
        write(to: &output)
        return String(decoding: output, as: UTF8.self)
    }

    /// Appends the document to bytes.
    package func write(to output: inout [UInt8]) {
        switch self {
        case .null: output += "null".utf8
        case .bool(let value): output += (value ? "true" : "false").utf8
        case .integer(let value): output += String(value).utf8
        case .unsigned(let value): output += String(value).utf8
        case .double(let value): output += (value.isFinite ? "\(value)" : "null").utf8
        case .float(let value): output += (value.isFinite ? "\(value)" : "null").utf8
        case .text(let value): Self.write(value, to: &output)
        case .array(let values):
            output.append(UInt8(ascii: "["))
            for (index, value) in values.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                value.write(to: &output)
            }
            output.append(UInt8(ascii: "]"))
        case .object(let members):
            output.append(UInt8(ascii: "{"))
            for (index, (name, value)) in members.enumerated() {
                if index > 0 { output.append(UInt8(ascii: ",")) }
                Self.write(name, to: &output)
                output.append(UInt8(ascii: ":"))
                value.write(to: &output)
            }
            output.append(UInt8(ascii: "}"))
        }
    }

    /// Appends a text as a JSON string.
    package static func write(_ text: String, to output: inout [UInt8]) {
        var text = text
        output.append(UInt8(ascii: "\""))
        text.withUTF8 { bytes in
            // Most texts have long runs in which nothing needs another form.
            // An iterator would be many times slower in the unoptimised build.
            let count = bytes.count
            var (start, index) = (0, 0)
            while index < count {
                let byte = bytes[index]
                if byte < 0x20 || byte == 0x22 /* " */ || byte == 0x5C /* \ */ || byte == 0x7F {
                    output.append(contentsOf: UnsafeBufferPointer(rebasing: bytes[start..<index]))
                    writeEscaped(byte, to: &output)
                    start = index + 1
                }
                index += 1
            }
            output.append(contentsOf: UnsafeBufferPointer(rebasing: bytes[start...]))
        }
        output.append(UInt8(ascii: "\""))
    }

    private static let hexDigits = Array("0123456789abcdef".utf8)

    private static func writeEscaped(_ byte: UInt8, to output: inout [UInt8]) {
        switch byte {
        case 0x0A: output += "\\n".utf8
        case 0x0D: output += "\\r".utf8
        case 0x09: output += "\\t".utf8
        case 0x0C: output += "\\f".utf8
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): output += [UInt8(ascii: "\\"), byte]
        default: output += Array("\\u00".utf8) + [hexDigits[Int(byte >> 4)], hexDigits[Int(byte & 15)]]
        }
    }
}

extension JSONValue: Decodable {
    /// Reads any JSON document. The members of objects are sorted by name.
    package init(from decoder: any Decoder) throws {
        let value: any SingleValueDecodingContainer = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .null
        } else if let text = try? value.decode(String.self) {
            self = .text(text)
        } else if let flag = try? value.decode(Bool.self) {
            self = .bool(flag)
        } else if let number = try? value.decode(Int64.self) {
            self = .integer(number)
        } else if let number = try? value.decode(Double.self) {
            self = .double(number)
        } else if (try? decoder.unkeyedContainer()) != nil {
            self = .array(try value.decode([JSONValue].self))
        } else {
            self = .object(
                try value.decode([String: JSONValue].self).sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
        }
    }

    /// A scalar, or a list of scalars, as `Profile.options` writes it.
    package var plainText: String {
        switch self {
        case .text(let text): text
        case .array(let items): items.map(\.plainText).joined(separator: ",")
        default: line
        }
    }

    /// A member of an object.
    package subscript(name: String) -> JSONValue? {
        guard case .object(let members) = self else { return nil }
        return members.first { $0.0 == name }?.1
    }

    /// The values of a member in JSON-LD, which may begin its name with "@", and write one value without brackets.
    package func all(_ name: String) -> [JSONValue] { (self[name] ?? self["@" + name])?.elements ?? [] }

    /// Those of a list, or else itself.
    package var elements: [JSONValue] { if case .array(let items) = self { items } else { [self] } }

    /// The document as a file, which ends in a line feed.
    package var bytes: [UInt8] {
        var output: [UInt8] = []
        write(to: &output)
        output.append(0x0A)
        return output
    }
}
