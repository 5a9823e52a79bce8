// The allowlist of folders, buckets and hosts that API callers may name (docs/guides/api.md#what-callers-may-name).

package import ClusterModel
internal import Glibc

/// The folders, bucket prefixes and web origins that the configuration lets API callers name. An empty list allows
/// nothing.
package struct LocationAllowlist: Sendable {
    private var folders: [[UInt8]] = []
    /// Keys are empty or end with a slash.
    private var prefixes: [S3Location] = []
    /// "https://host:8443", each.
    private var origins: Set<String> = []

    private static let slash: UInt8 = UInt8(ascii: "/")

    package init() {}

    /// - Parameter key: names the list in errors.
    package init(_ entries: [String], key: String) throws(OperationError) {
        for entry in entries {
            let reference = SourceReference(path: entry)
            if reference.isPath, Self.isPlain(reference.bytes) {
                folders.append(reference.bytes)
            } else if let location = S3Location(reference), Self.isPlain(location.key) {
                let prefix: [UInt8] = location.key.isEmpty ? [] : Self.asFolder(location.key)
                prefixes.append(location.with(key: prefix))
            } else if let url = WebURL(reference), url.target == "/" {
                origins.insert(url.base.origin)
            } else {
                throw OperationError(
                    "\(key) has the invalid entry '\(entry)'",
                    hint: "expected an absolute folder, s3://BUCKET[/PREFIX], or http(s)://HOST[:PORT] without a path",
                    kind: .configuration)
            }
        }
    }

    /// Whether a path or URL is inside one of the entries. Resolves symbolic links, and so blocks for a path.
    package func allows(_ reference: SourceReference) -> Bool {
        guard !reference.bytes.contains(0) else { return false }
        switch reference.remoteScheme {
        case .s3, .gs:
            guard let location = S3Location(reference), Self.isPlain(location.key) else { return false }
            return prefixes.contains { $0.with(key: []) == location.with(key: []) && location.key.starts(with: $0.key) }
        case .http, .https: return WebURL(WebURL.splittingAccount(reference).url).map(allows) ?? false
        case nil:
            guard reference.isPath, Self.isPlain(reference.bytes), !folders.isEmpty,
                let path = Self.resolved(reference.bytes)
            else { return false }
            return folders.contains { folder in
                Self.resolved(folder).map { Self.asFolder(path).starts(with: Self.asFolder($0)) } ?? false
            }
        }
    }

    func allows(_ url: WebURL) -> Bool { origins.contains(url.base.origin) }

    private static func asFolder(_ path: [UInt8]) -> [UInt8] { path.last == slash ? path : path + [slash] }

    /// Whether no segment is "." or "..", which a file system or a proxy would resolve.
    private static func isPlain(_ path: [UInt8]) -> Bool {
        !path.split(separator: slash).contains { $0.count <= 2 && $0.allSatisfy { $0 == UInt8(ascii: ".") } }
    }

    /// The path without symbolic links; its last segments may be missing. Nil if that cannot be decided.
    private static func resolved(_ path: [UInt8]) -> [UInt8]? {
        var segments: [ArraySlice<UInt8>] = path.split(separator: slash)
        var missing: [UInt8] = []
        while true {
            let start: [UInt8] = [slash] + segments.joined(separator: [slash])
            if let real = CPath.with(start, { realpath($0, nil) }) {
                defer { free(real) }
                let bytes = Array(UnsafeRawBufferPointer(start: real, count: strlen(real)))
                return bytes == [slash] && !missing.isEmpty ? missing : bytes + missing
            }
            var facts = stat()
            // A dangling link exists itself, and may lead anywhere later.
            guard CPath.with(start, { lstat($0, &facts) }) != 0, errno == ENOENT || errno == ENOTDIR,
                let last = segments.popLast()
            else { return nil }
            missing = [slash] + last + missing
        }
    }
}
