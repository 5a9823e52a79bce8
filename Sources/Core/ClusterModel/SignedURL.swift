// Separates signatures and passwords from source URLs. They are used only for fetching: a job is named by its URL
// without them.

/// The URL from which a job's file is fetched, where that has a secret that the job's name lacks.
package struct SignedURL: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Counts the replacements, so that replicas agree on the latest.
    package let renewal: UInt32
    package let url: SourceReference

    package init(_ url: SourceReference, renewal: UInt32 = 0) {
        self.url = url
        self.renewal = renewal
    }

    /// Reads `stored`; nil for anything else.
    package init?(stored: some Collection<UInt8>) {
        guard (5...(Limits.sourceByteCount + 4)).contains(stored.count) else { return nil }
        self.init(
            SourceReference(bytes: Array(stored.dropFirst(4))),
            renewal: stored.prefix(4).reduce(0) { $0 << 8 | UInt32($1) })
    }

    /// As the ledger and messages have it.
    package var stored: [UInt8] { withUnsafeBytes(of: renewal.bigEndian) { Array($0) } + url.bytes }

    /// Keeps the secret out of whatever prints a job.
    package var description: String { url.withoutSecrets.text }

    package static func < (left: SignedURL, right: SignedURL) -> Bool {
        left.stored.lexicographicallyPrecedes(right.stored)
    }
}

extension SourceReference {
    /// A URL without its user and password and, for http(s), its signature. A path stays as it is.
    package var withoutSecrets: SourceReference {
        guard let scheme = remoteScheme else {
            return isPath ? self : SourceReference(bytes: URLPasswords.removed(from: bytes))
        }
        let rest: ArraySlice<UInt8> = bytes.dropFirst(scheme.prefix.utf8.count)
        let afterPassword: Int = URLPasswords.end(in: rest) ?? rest.startIndex
        if scheme.isObjectStore { return SourceReference(bytes: Array(scheme.prefix.utf8) + bytes[afterPassword...]) }
        let authority: ArraySlice<UInt8> = rest.prefix { !"/?#".utf8.contains($0) }
        let host: Int = authority.lastIndex(of: UInt8(ascii: "@")).map { $0 + 1 } ?? afterPassword
        let location: ArraySlice<UInt8> = bytes[host...].prefix { $0 != UInt8(ascii: "?") }
        var name: [UInt8] = Array(scheme.prefix.utf8) + location
        guard location.endIndex < bytes.endIndex else { return SourceReference(bytes: name) }
        let query: ArraySlice<UInt8> = bytes[(location.endIndex + 1)...].prefix { $0 != UInt8(ascii: "#") }
        let kept: [[UInt8]] = SecretParameters.kept(of: query, namesFile: ImageFormat.hasExtension(location))
        if !kept.isEmpty { name += [UInt8(ascii: "?")] + kept.joined(separator: [UInt8(ascii: "&")]) }
        return SourceReference(bytes: name + bytes[query.endIndex...])
    }
}

/// Finds "user:password@" in URLs of any scheme, including those that are malformed or were taken for a path.
package enum URLPasswords {
    private static let slash: UInt8 = UInt8(ascii: "/")
    private static let colon: UInt8 = UInt8(ascii: ":")

    /// A message without the users and passwords of its URLs.
    package static func removed(from text: String) -> String {
        String(decoding: removed(from: Array(text.utf8)), as: UTF8.self)
    }

    /// A name without the users and passwords of its URLs.
    package static func removed(from bytes: [UInt8]) -> [UInt8] {
        var (kept, rest): ([UInt8], ArraySlice<UInt8>) = ([], bytes[...])
        while let byte = rest.popFirst() {
            kept.append(byte)
            guard byte == colon, rest.first == slash else { continue }
            kept += rest.prefix { $0 == slash }
            rest = rest.drop { $0 == slash }
            rest = rest[(end(in: rest) ?? rest.startIndex)...]
        }
        return kept
    }

    /// The index after the "user:password@" with which a text begins, if it does.
    fileprivate static func end(in text: ArraySlice<UInt8>) -> Int? {
        let url: ArraySlice<UInt8> = text.prefix(Limits.sourceByteCount).prefix { $0 > UInt8(ascii: " ") }
        let authority: ArraySlice<UInt8> = url.prefix { !"/?#".utf8.contains($0) }
        // What is no port is a password, which may well contain a slash.
        guard let divider = authority.firstIndex(of: colon), authority.first != UInt8(ascii: "["),
            !authority[(divider + 1)...].allSatisfy("0123456789".utf8.contains),
            let last = authority.lastIndex(of: UInt8(ascii: "@")) ?? url.firstIndex(of: UInt8(ascii: "@"))
        else { return nil }
        return last > divider ? last + 1 : nil
    }
}

/// Which parameters of a query are secrets. Names are in lower case.
private enum SecretParameters {
    /// A way to sign URLs: it is in use if a query has all of `marks`. Then `others` belong to it too.
    private struct Scheme {
        let marks: Set<String>
        var others: Set<String> = []
        var prefix: String?
    }

    private static let schemes: [Scheme] = [
        Scheme(marks: ["x-amz-signature"], prefix: "x-amz-"), Scheme(marks: ["x-goog-signature"], prefix: "x-goog-"),
        Scheme(marks: ["x-oss-signature"], prefix: "x-oss-"), Scheme(marks: ["temp_url_sig"], prefix: "temp_url_"),
        Scheme(
            marks: ["signature", "expires"],
            others: [
                "awsaccesskeyid", "googleaccessid", "ossaccesskeyid", "key-pair-id", "keyname", "x-amz-security-token",
            ]),
        Scheme(marks: ["signature", "key-pair-id"], others: ["policy"]),
        Scheme(marks: ["sig", "sv"], others: azure), Scheme(marks: ["sig", "se"], others: azure),
    ]
    private static let azure: Set<String> = [
        "sv", "ss", "srt", "sp", "se", "st", "spr", "sip", "sr", "si", "skoid", "sktid", "skt", "ske", "sks", "skv",
        "saoid", "suoid", "scid", "sdd", "ses",
    ]
    private static let certain: Set<String> = [
        "access_token", "api_key", "apikey", "password", "passwd", "pwd", "client_secret",
    ]
    /// These may also say which file is meant.
    private static let ambiguous: Set<String> = [
        "token", "sig", "signature", "auth", "authorization", "jwt", "hmac", "secret", "hdnts", "__token__",
    ]
    /// A shorter value may tell files apart whatever the path is. In `sig` or `signature`, it is a shelf mark like `Cod.12`.
    private static let leastSecretByteCount: Int = 16
    private static let hashMark: UInt8 = UInt8(ascii: "~")

    /// The parameters that stay in a job's name.
    ///
    /// - Parameter namesFile: whether the path alone tells the file. Otherwise an ambiguous value is replaced by its hash,
    ///   so that two files never become one job.
    static func kept(of query: ArraySlice<UInt8>, namesFile: Bool) -> [[UInt8]] {
        let parameters = query.split(separator: UInt8(ascii: "&"), omittingEmptySubsequences: false).map { text in
            let name: ArraySlice<UInt8> = text.prefix { $0 != UInt8(ascii: "=") }
            return (text: text, name: String(decoding: name, as: UTF8.self).lowercased(), end: name.endIndex)
        }
        let names = Set(parameters.map(\.name))
        let used: [Scheme] = schemes.filter { $0.marks.isSubset(of: names) }
        return parameters.compactMap { text, name, end in
            let isSigning: Bool = used.contains { scheme in
                scheme.marks.contains(name) || scheme.others.contains(name) || scheme.prefix.map(name.hasPrefix) == true
            }
            if isSigning || certain.contains(name) { return nil }
            let value: ArraySlice<UInt8> = text[end...].dropFirst()
            let isShort: Bool = value.count < leastSecretByteCount
            let isCallNumber: Bool = isShort && name.hasPrefix("sig")
            guard ambiguous.contains(name), !value.isEmpty, !isCallNumber, value.first != hashMark else {
                return Array(text)
            }
            if namesFile, !isShort { return nil }
            return Array(text[...end]) + [hashMark] + String(InventoryHash.of(Array(value)), radix: 16).utf8
        }
    }
}
