package import ClusterModel
internal import Glibc
internal import PageFormats

/// Finds existing OCR on this machine, or among the objects that it was told of.
package struct CompanionFinder: Sendable {
    private var names: CompanionNames = CompanionNames(list: list)
    private var objects: [[UInt8]: SourceFingerprint] = [:]
    /// A folder that the caller writes these formats to, so that its files are not existing OCR.
    package var outputFolder: [UInt8]?

    package init() {}

    /// Whether `add` has met no object that may be OCR.
    package var isEmpty: Bool { objects.isEmpty }

    /// Notes an object of a listing.
    package mutating func add(_ source: SourceReference, _ fingerprint: SourceFingerprint) {
        guard CompanionNames.mayBeOCR(source.bytes) else { return }
        if objects.count >= CompanionNames.memoryLimit { (names, objects) = (CompanionNames(list: Self.list), [:]) }
        objects[source.bytes] = fingerprint
        names.add(source.bytes)
    }

    /// Makes it notice files that have appeared on this machine.
    package mutating func refresh() { names.refresh() }

    /// The existing OCR of an image. Blocks.
    ///
    /// - Parameter listed: the files that a manifest names for it, the best first.
    package mutating func companion(of image: SourceReference, listed: [SourceReference] = []) -> Companion? {
        guard !CompanionNames.isDocument(image.bytes) else { return nil }
        // A signature would reach sinks and backups.
        let remote: SourceReference? = listed.first { !$0.isPath && $0 == $0.withoutSecrets }
        let examine: ([UInt8]) -> Companion? = { [objects, outputFolder] path in
            let source = SourceReference(bytes: path)
            guard source.isPath else { return objects[path].map { Companion(source, $0) } }
            return outputFolder.map { path.starts(with: RawPath.join($0, [])) } == true ? nil : Self.file(source)
        }
        return listed.lazy.filter(\.isPath).compactMap { examine($0.bytes) }.first ?? names.search(image.bytes, examine)
            ?? remote.map { Companion($0, nil) }
    }

    private static let list: CompanionNames.Listing = { folder, take in
        guard let stream = CPath.with(folder, { opendir($0) }) else { return }
        defer { closedir(stream) }
        while let entry = readdir(stream) {
            let name: [UInt8] = withUnsafeBytes(of: &entry.pointee.d_name) { field in
                Array(field.prefix(field.baseAddress.map { strlen($0) } ?? 0))
            }
            take(name, entry.pointee.d_type != UInt8(DT_REG))
        }
    }

    /// Nil if there is no such file, or if it is XML of another kind.
    private static func file(_ source: SourceReference) -> Companion? {
        let path: [UInt8] = source.bytes
        guard !path.contains(0), let facts = FileFacts.examine(at: path, followLinks: true), facts.kind == .regular
        else { return nil }
        let head: [UInt8] = FileSystem.firstBytes(of: path, in: AT_FDCWD, count: PageMarkup.headByteCount) ?? []
        return PageMarkup.isUnrelated(EncodedText.utf8(head)) ? nil : Companion(source, facts.fingerprint)
    }
}
