// Groups source files by the node or server from which they are fetched, because one origin can be slow or unreachable
// while the others are not.

/// The remote machine from which a node fetches a job's file: another node, an object store or a web server.
package enum SourceOrigin: Hashable, Comparable, Sendable {
    /// A node of the cluster that reads files for the others.
    case node(NodeID)
    /// An object store or a web server, by the beginning of its URLs: "s3://bucket", "https://scans.example.org:8443".
    case host(String)
}

extension SourceReference {
    /// The beginning of a URL that names its bucket or web server, as in `SourceOrigin.host`; nil for a path.
    package var host: String? {
        guard let scheme = remoteScheme else { return nil }
        let rest = bytes.dropFirst(scheme.prefix.utf8.count)
        let authority = rest.prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") }
        // Host names have at most 253 bytes. Longer ones are truncated, and may then share an origin.
        return scheme.prefix + String(decoding: authority.prefix(Limits.originByteCount), as: UTF8.self)
    }
}

extension JobSpecification {
    /// The origin from which `node` fetches the job's file; nil if it reads the file locally.
    package func fetchOrigin(for node: NodeID) -> SourceOrigin? {
        if let host = source.host { return .host(host) }
        guard let origin, origin != node, source.isPath else { return nil }
        return .node(origin)
    }
}
