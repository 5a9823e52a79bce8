// Passwords and headers for web servers, from `[http] credentials_file` (docs/guides/inputs.md#passwords-and-tokens).

package import ClusterModel
import FoundationEssentials

/// The headers that requests to each origin get. A redirect to another origin gets that one's.
package struct HostCredentials: Sendable {
    typealias Header = (name: String, value: String)

    /// Largest file.
    package static let byteLimit: Int = 1 << 20
    /// A transfer sets these itself.
    private static let reserved: Set<String> = ["host", "range", "if-range", "accept-encoding", "content-length"]

    private var byOrigin: [String: [Header]] = [:]

    package init() {}

    /// Reads lines of `ORIGIN USER:PASSWORD` or `ORIGIN Header: value`. Errors cite a line's number, never its text.
    ///
    /// - Parameter name: the file, for messages.
    package init(_ bytes: [UInt8], name: String) throws(OperationError) {
        let text: String = String(
            decoding: bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? bytes[3...] : bytes[...], as: UTF8.self)
        for (index, whole) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let line: String = whole.trimmed
            if line.isEmpty || line.hasPrefix("#") { continue }
            let origin: Substring = line.prefix { !$0.isWhitespace }
            guard let url = StoreURL(String(origin)), url.path.isEmpty,
                let header = Self.header(line.dropFirst(origin.count).trimmed)
            else {
                throw OperationError(
                    "\(name) line \(index + 1) is not valid",
                    hint:
                        "expected 'https://HOST[:PORT] USER:PASSWORD' or 'https://HOST[:PORT] Header: value', in UTF-8",
                    kind: .configuration)
            }
            byOrigin[url.origin, default: []].append(header)
        }
    }

    func headers(for server: StoreURL) -> [Header] { byOrigin[server.origin] ?? [] }

    /// The header for "user:password".
    static func basic(_ account: [UInt8]) -> Header {
        ("Authorization", "Basic " + Data(account).base64EncodedString())
    }

    private static func header(_ text: String) -> Header? {
        guard let colon = text.firstIndex(of: ":"), colon != text.startIndex,
            !text.unicodeScalars.contains(where: { $0.value < 0x20 && $0 != "\t" || $0 == "\u{FFFD}" })
        else { return nil }
        let (name, value) = (String(text[..<colon]), text[colon...].dropFirst())
        guard value.first?.isWhitespace == true else { return basic(Array(text.utf8)) }
        let isToken: Bool = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
        return isToken && !reserved.contains(name.lowercased()) ? (name, value.trimmed) : nil
    }
}
