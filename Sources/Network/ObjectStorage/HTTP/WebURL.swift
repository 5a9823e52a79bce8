// URLs of files on web servers, and where a redirect leads from one (RFC 3986, and what browsers make of its gaps).

internal import ClusterModel

/// The URL of a file: the origin of its server, and the target for the request line.
struct WebURL: Hashable, Sendable {
    let base: StoreURL
    /// Path and query, encoded; begins with "/".
    let target: String

    init?(_ source: SourceReference) { self.init(Self.encoded(source.bytes)) }

    /// - Parameter text: encoded.
    init?(_ text: String) {
        guard text.utf8.count <= 4 * Limits.sourceByteCount else { return nil }
        let whole = text.prefix { $0 != "#" }
        guard let colon = whole.firstIndex(of: ":"), whole[colon...].hasPrefix("://") else { return nil }
        let schemeEnd = whole.index(colon, offsetBy: 3)
        let authorityEnd = whole[schemeEnd...].firstIndex { $0 == "/" || $0 == "?" } ?? whole.endIndex
        guard let base = StoreURL(String(whole[..<authorityEnd])) else { return nil }
        let target = whole[authorityEnd...]
        self.init(base: base, target: target.hasPrefix("/") ? String(target) : "/\(target)")
    }

    private init(base: StoreURL, target: String) {
        self.base = base
        self.target = Self.withoutDots(target)
    }

    /// A URL without its "user:password@", and these decoded.
    static func splittingAccount(_ source: SourceReference) -> (url: SourceReference, account: [UInt8]?) {
        let start: Int = source.remoteScheme?.prefix.utf8.count ?? 0
        let authority: ArraySlice<UInt8> = source.bytes[start...].prefix { !"/?#".utf8.contains($0) }
        guard let end = authority.lastIndex(of: UInt8(ascii: "@")) else { return (source, nil) }
        // In an account a plus is no space.
        let written: [UInt8] = authority[..<end].flatMap { $0 == UInt8(ascii: "+") ? Array("%2B".utf8) : [$0] }
        let colon: [UInt8] = written.contains(UInt8(ascii: ":")) ? [] : [UInt8(ascii: ":")]
        return (
            SourceReference(bytes: Array(source.bytes[..<start] + source.bytes[(end + 1)...])),
            PercentEncoding.decode(written) + colon
        )
    }

    var text: String { base.origin + target }

    /// Bytes that no URL can hold are encoded; what is encoded already stays.
    private static func encoded(_ bytes: some Sequence<UInt8>) -> String {
        var text = ""
        for byte in bytes {
            if byte <= 0x20 || byte >= 0x7F || "\"<>\\^`{|}".utf8.contains(byte) {
                text += PercentEncoding.encode([byte], keepsSlash: true)
            } else {
                text.unicodeScalars.append(Unicode.Scalar(byte))
            }
        }
        return text
    }

    /// Where a `Location` leads from here (RFC 3986 §5).
    func resolving(_ location: String) -> WebURL? {
        guard location.utf8.count <= Limits.sourceByteCount else { return nil }
        // Servers write names as they are, umlauts and blanks included.
        let reference = Self.encoded(location.prefix { $0 != "#" }.utf8)
        let scheme = reference.prefix { $0 != ":" }.lowercased()
        if scheme == "http" || scheme == "https", reference.dropFirst(scheme.count).hasPrefix("://") {
            return WebURL(scheme + reference.dropFirst(scheme.count))
        }
        if reference.hasPrefix("//") { return WebURL("\(base.scheme.rawValue):\(reference)") }
        if reference.hasPrefix("/") { return WebURL(base: base, target: reference) }
        guard reference.prefix(while: { $0 != "/" && $0 != "?" }).contains(":") == false else { return nil }
        let path = target.prefix { $0 != "?" }
        if reference.hasPrefix("?") { return WebURL(base: base, target: path + reference) }
        let folder = path.lastIndex(of: "/").map { path[...$0] } ?? "/"
        return WebURL(base: base, target: folder + reference)
    }

    /// Takes "." and ".." out of a path (§5.2.4), also where they are encoded.
    private static func withoutDots(_ target: String) -> String {
        let path = target.prefix { $0 != "?" }
        var kept: [Substring] = []
        let segments = path.dropFirst().split(separator: "/", omittingEmptySubsequences: false)
        for (index, segment) in segments.enumerated() {
            let plain = segment.count <= 6 ? segment.lowercased().replacing("%2e", with: ".") : ""
            guard plain == "." || plain == ".." else {
                kept.append(segment)
                continue
            }
            if plain == ".." { _ = kept.popLast() }
            // What ends so is a folder.
            if index == segments.count - 1 { kept.append("") }
        }
        return "/" + kept.joined(separator: "/") + target[path.endIndex...]
    }
}
