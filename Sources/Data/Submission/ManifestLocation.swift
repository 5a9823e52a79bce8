// Resolves the file locations in a METS document against the location of the document itself, which may be a local
// path, an object in a bucket or a web URL.

internal import ClusterModel

/// The location of a manifest, against which the relative locations in it are resolved.
struct ManifestLocation {
    let isRemote: Bool
    /// The folder or URL prefix that holds the manifest. Relative locations start here.
    let folder: [UInt8]
    private let isWeb: Bool

    /// - Parameter base: the folder from which a relative `manifest` starts.
    init(_ manifest: [UInt8], base: [UInt8]) {
        let isRemote: Bool = SourceFeed.isRemote(manifest)
        let isWeb: Bool = isRemote && !SourceReference(bytes: manifest).isInBucket
        let path: ArraySlice<UInt8> = manifest.prefix { !isWeb || !"?#".utf8.contains($0) }
        folder =
            isRemote
            ? Array(path[..<(path.lastIndex(of: RawPath.slash) ?? 0)])
            : RawPath.folder(of: RawPath.absolute(manifest, base: base))
        (self.isRemote, self.isWeb) = (isRemote, isWeb)
    }

    /// Whether a location can be read, as far as is known without asking a server. The absolute paths in a remote manifest are
    /// those of its publisher's machine.
    func isReachable(_ location: [UInt8]) -> Bool {
        if SourceFeed.isRemote(location) { return true }
        if SourceFeed.complaint(aboutURL: SourceReference(bytes: location)) != nil { return false }
        return isRemote ? !Self.isAbsolute(location) : exists(source(location))
    }

    /// The source that a location names. It is a URL, although many programs write a plain path.
    func source(_ location: [UInt8]) -> [UInt8] {
        guard !SourceFeed.isRemote(location), !Self.isAbsolute(location) else { return location }
        let decoded: [UInt8] = PercentEncoding.decode(location)
        guard isRemote else { return decoded != location && !exists(location) && exists(decoded) ? decoded : location }
        var parts: [ArraySlice<UInt8>] = folder.split(separator: RawPath.slash, omittingEmptySubsequences: false)
        // The scheme, an empty part, and the bucket or host.
        let rootCount: Int = 3
        for part in (isWeb ? location : decoded).split(separator: RawPath.slash, omittingEmptySubsequences: false) {
            if part == [RawPath.dot, RawPath.dot] {
                if parts.count > rootCount { parts.removeLast() }
            } else if part != [RawPath.dot] {
                parts.append(part)
            }
        }
        return Array(parts.joined(separator: [RawPath.slash]))
    }

    private static func isAbsolute(_ location: [UInt8]) -> Bool {
        location.first == RawPath.slash || location.starts(with: "file:///".utf8)
    }

    private func exists(_ location: [UInt8]) -> Bool {
        let named: [UInt8] = SourceFeed.path(ofURL: location) ?? location
        return !named.contains(0)
            && ([named] + ListedName.otherForms(of: named)).contains {
                FileFacts.examine(at: RawPath.absolute($0, base: folder), followLinks: true) != nil
            }
    }
}
