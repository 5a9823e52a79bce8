// Where the bytes of jobs come from, as far as one place can be slow while the others are not.

/// Another machine from which a node fetches the files of jobs.
package enum SourceOrigin: Hashable, Comparable, Sendable {
    /// A node of the cluster that reads files for the others.
    case node(NodeID)
    /// A store or a web server, by the beginning of its URLs: "s3://bucket", "https://scans.example.org:8443".
    case host(String)

    package static func < (left: SourceOrigin, right: SourceOrigin) -> Bool {
        switch (left, right) {
        case (.node(let first), .node(let second)): first < second
        case (.node, .host): true
        case (.host, .node): false
        case (.host(let first), .host(let second)): first < second
        }
    }
}

extension SourceReference {
    /// The beginning of a URL that names its store or web server, as in `SourceOrigin.host`; nil for a path.
    package var host: String? {
        guard let scheme = remoteScheme else { return nil }
        let rest = bytes.dropFirst(scheme.prefix.utf8.count)
        let authority = rest.prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") }
        // Names of hosts have at most 253 bytes; whoever writes longer ones shares a place with others.
        return scheme.prefix + String(decoding: authority.prefix(Limits.originByteCount), as: UTF8.self)
    }
}

extension JobSpecification {
    /// The place from which a node fetches the file; nil where it reads it itself.
    package func fetchOrigin(for node: NodeID) -> SourceOrigin? {
        if let host = source.host { return .host(host) }
        guard let origin, origin != node, source.isPath else { return nil }
        return .node(origin)
    }
}
