// multipart/form-data (RFC 7578), read as it arrives. It has no I/O, and keeps at most one piece and one header.

import ClusterModel
import FoundationEssentials

/// Splits a form into its parts.
struct MultipartReader: Sendable {
    enum Event: Hashable, Sendable {
        /// A part begins, and the one before it has ended. Only files have a file name.
        case part(field: String, fileName: String?)
        case bytes([UInt8])
    }

    private enum State {
        case preamble, afterBoundary, header, content, end
    }

    private static let headerByteLimit: Int = 8 << 10
    private static let lineEnd: [UInt8] = [0x0D, 0x0A]

    private let delimiter: [UInt8]
    private var state: State = .preamble
    /// The first boundary may begin the body, so the body is read as if it followed a line end.
    private var pending: [UInt8] = lineEnd

    /// Nil if the content type is not that of a form.
    init?(contentType: String) throws(OperationError) {
        guard contentType.lowercased().hasPrefix("multipart/") else { return nil }
        guard let boundary = Self.parameters(of: contentType[...])["boundary"], (1...200).contains(boundary.utf8.count)
        else { throw .badUsage("the multipart Content-Type has no boundary") }
        delimiter = Self.lineEnd + "--\(boundary)".utf8
    }

    /// Throws unless the closing boundary has come.
    func finish() throws(OperationError) {
        guard state == .end else { throw .badUsage("the multipart body ends before its closing boundary") }
    }

    /// What a further piece of the body completes.
    mutating func events(after piece: some Sequence<UInt8>) throws(OperationError) -> [Event] {
        guard state != .end else { return [] }
        pending += piece
        var events: [Event] = []
        var rest: ArraySlice<UInt8> = pending[...]
        while try advance(&rest, &events) {}
        pending = Array(rest)
        return events
    }

    /// Returns false when it needs more bytes.
    private mutating func advance(_ rest: inout ArraySlice<UInt8>, _ events: inout [Event]) throws(OperationError)
        -> Bool
    {
        switch state {
        case .preamble, .content:
            let found: Int? = Self.find(delimiter, in: rest)
            let end: Int = found ?? max(rest.startIndex, rest.endIndex - delimiter.count + 1)
            if state == .content, end > rest.startIndex { events.append(.bytes(Array(rest[..<end]))) }
            rest = rest[(found == nil ? end : end + delimiter.count)...]
            if found != nil { state = .afterBoundary }
            return found != nil
        case .afterBoundary:
            rest = rest.drop { $0 == 0x20 || $0 == 0x09 }
            guard rest.count >= 2 else { return false }
            guard rest.starts(with: "--".utf8) || rest.starts(with: Self.lineEnd) else {
                throw .badUsage("a multipart boundary is followed by other text")
            }
            state = rest.starts(with: Self.lineEnd) ? .header : .end
            return true
        case .header:
            guard let end = Self.find(Self.lineEnd + Self.lineEnd, in: rest.prefix(Self.headerByteLimit)) else {
                guard rest.count < Self.headerByteLimit else {
                    throw .badUsage("the header of a multipart part is too long")
                }
                return false
            }
            events.append(try Self.part(header: rest[..<end]))
            rest = rest[(end + 4)...]
            state = .content
            return true
        case .end: return false
        }
    }

    private static func part(header: ArraySlice<UInt8>) throws(OperationError) -> Event {
        let lines: [String] = header.split { lineEnd.contains($0) }.map { String(decoding: $0, as: UTF8.self) }
        let disposition: String = lines.first { $0.lowercased().hasPrefix("content-disposition:") } ?? ""
        guard let field = parameters(of: disposition[...])["name"] else {
            throw .badUsage("a multipart part has no name")
        }
        return .part(field: field, fileName: fileName(in: disposition))
    }

    /// The file name of a Content-Disposition header, which may lack its type.
    static func fileName(in disposition: String) -> String? {
        let named: [String: String] = parameters(of: ";" + disposition[...])
        return named["filename*"].flatMap(extendedValue) ?? named["filename"].map { encodedWord($0) ?? $0 }
    }

    /// Reads `utf-8''M%C3%BCller` (RFC 8187). RFC 7578 forbids it, but .NET sends it for a name that is not ASCII.
    private static func extendedValue(_ value: String) -> String? {
        let fields: [Substring] = value.split(separator: "'", maxSplits: 2, omittingEmptySubsequences: false)
        guard fields.count == 3 else { return nil }
        let bytes: [UInt8] = PercentEncoding.decode(fields[2].utf8)
        return switch fields[0].lowercased() {
        case "utf-8": String(validating: bytes, as: UTF8.self)
        case "iso-8859-1": String(String.UnicodeScalarView(bytes.map { Unicode.Scalar($0) }))
        default: nil
        }
    }

    /// Reads `=?utf-8?B?…?=` (RFC 2047), which .NET puts into the plain parameter.
    private static func encodedWord(_ value: String) -> String? {
        let opening: String = "=?utf-8?b?"
        guard value.lowercased().hasPrefix(opening), value.hasSuffix("?=") else { return nil }
        return Data(base64Encoded: String(value.dropFirst(opening.count).dropLast(2)))
            .flatMap { String(validating: $0, as: UTF8.self) }
    }

    /// The parameters of a header's value, by their lowercase names.
    private static func parameters(of value: Substring) -> [String: String] {
        var found: [String: String] = [:]
        var rest = value.unicodeScalars.drop { $0 != ";" }
        while rest.popFirst() != nil {
            let name = rest.prefix { $0 != "=" && $0 != ";" }
            rest = rest[name.endIndex...]
            guard rest.first == "=" else { continue }
            rest = rest.dropFirst()
            let isQuoted: Bool = rest.first == "\""
            if isQuoted { rest = rest.dropFirst() }
            var text = String.UnicodeScalarView()
            while let next = rest.first, next != (isQuoted ? "\"" : ";") {
                rest = rest.dropFirst()
                // Only a quote is escaped: a backslash is also the separator in the paths that Windows clients send.
                text.append(next == "\\" && rest.first == "\"" ? rest.removeFirst() : next)
            }
            found[String(name.filter { $0 != " " && $0 != "\t" }).lowercased()] = String(text)
            rest = rest.drop { $0 != ";" }
        }
        return found
    }

    private static func find(_ needle: [UInt8], in bytes: ArraySlice<UInt8>) -> Int? {
        var rest: ArraySlice<UInt8> = bytes
        while let start = rest.firstIndex(of: needle[0]) {
            if bytes[start...].starts(with: needle) { return start }
            rest = rest[(start + 1)...]
        }
        return nil
    }
}
