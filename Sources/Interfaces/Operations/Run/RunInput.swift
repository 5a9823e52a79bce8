// What the command line of `node run` names: the sources, the folder of which the results are a copy, and who can read them.

import ClusterModel
import Glibc
import Results
import Submission
import SystemSupport

/// The sources of one `node run`.
struct RunInput: Sendable {
    /// As for a `SourceFeed`.
    private(set) var sources: [[UInt8]]
    let manifest: [UInt8]?
    /// The folder that all named sources have in common, as components joined by "/"; empty where there is none.
    let base: [UInt8]
    /// Absolute paths and URLs of what is named; a list has only its own name.
    let named: [[UInt8]]
    /// Whether names come that the command line does not have.
    let isList: Bool
    /// Nil unless "-" is among the sources.
    let standardInput: StandardInput?

    /// Whether one of the sources is an image that came by standard input.
    var hasImage: Bool { standardInput?.image != nil }

    /// The S3 prefixes that are named.
    var prefixes: [[UInt8]] { named.filter { SourceReference(bytes: $0).isInBucket } }

    /// - Parameter readInput: is called only if "-" is among the sources.
    init(_ given: [[UInt8]], manifest: [UInt8]?, readInput: () throws -> StandardInput) throws {
        let input = SourceList.standardInput
        var sources = given
        standardInput = sources.contains(input) ? try readInput() : nil
        if let image = standardInput?.image { sources = sources.map { $0 == input ? image : $0 } }
        self.sources = sources
        self.manifest = manifest
        isList = manifest != nil || sources.contains(input)
        named = try sources.filter { $0 != input }.map { try SourceFeed.absolute($0) }
        var folders = named.map(Self.folder)
        if isList { folders.append(try SourceFeed.absolute([UInt8(ascii: ".")])) }
        base = Self.common(folders)
    }

    /// What its output folder records until the run has finished.
    func recorded(_ filter: SourceFilter) throws -> [UnfinishedRuns.Input] {
        let patterns: [UInt8] = filter.include.flatMap { "+".utf8 + $0 } + filter.exclude.flatMap { "-".utf8 + $0 }
        let lists: [[UInt8]] = try manifest.map { [try SourceFeed.absolute($0)] } ?? []
        func entry(_ source: [UInt8], _ selection: [UInt8]) -> UnfinishedRuns.Input {
            UnfinishedRuns.Input(SourceReference(bytes: source).withoutSecrets.bytes, selection: selection)
        }
        return named.map { entry($0, patterns) }
            + (lists + sources.filter { $0 == SourceList.standardInput }).map {
                entry($0, UnfinishedRuns.list + patterns)
            }
    }

    // MARK: Folders

    private static let slash = UInt8(ascii: "/")

    /// The folder that a source is, or is in; of a URL what stands before its last "/".
    private static func folder(of source: [UInt8]) -> [UInt8] {
        if SourceFeed.isRemote(source) { return Array(source[..<(source.lastIndex(of: slash) ?? source.endIndex)]) }
        return FileStatus(source)?.isFolder ?? false ? source : RawPath.folder(of: source)
    }

    /// What paths have in common from their beginning.
    static func common(_ folders: [[UInt8]]) -> [UInt8] {
        guard var components = folders.first?.split(separator: slash) else { return [] }
        for folder in folders.dropFirst() {
            components = zip(components, folder.split(separator: slash)).prefix { $0.elementsEqual($1) }.map(\.0)
        }
        return Array(components.joined(separator: [slash]))
    }

    /// Whether results in a folder would be found as sources by the next run.
    func contains(_ folder: [UInt8]) -> Bool {
        named.contains { source in
            !SourceFeed.isRemote(source) && Self.folder(of: source) == source
                && (folder == source || folder.starts(with: source + [Self.slash]))
        }
    }

    /// Whether a file is one of the named sources, by any path.
    func names(_ file: [UInt8]) -> Bool {
        guard let wanted = DataDirectories.resolved(file) else { return false }
        return (named + [manifest].compactMap(\.self)).contains { DataDirectories.resolved($0) == wanted }
    }

    /// What is named and is not there, in order.
    var missing: [[UInt8]] { named.filter(Self.isMissing) }

    /// Whether a local source does not exist. One that this user may not access counts as existing.
    static func isMissing(_ source: [UInt8]) -> Bool {
        !SourceFeed.isRemote(source) && FileStatus(source) == nil && [ENOENT, ENOTDIR].contains(errno)
    }

    // MARK: Rights

    /// How many files of a folder are checked. Usually all have the same permissions.
    private static let sampleCount = 1_000

    /// Whether a process of another user can read what is named: everybody may, up from the root.
    var isReadableByOthers: Bool {
        guard !isList else { return false }
        return named.allSatisfy { source in
            if SourceFeed.isRemote(source) { return true }
            guard Self.isOpen(source) else { return false }
            var path = source
            while path.count > 1 {
                path = RawPath.folder(of: path)
                guard Self.allows(path, S_IXOTH) else { return false }
            }
            return true
        }
    }

    /// Whether everybody who gets there may read a file, or a folder and the first files below it.
    static func isOpen(_ source: [UInt8]) -> Bool {
        guard FileStatus(source)?.isFolder ?? false else { return allows(source, S_IROTH) }
        var isOpen = true
        var count = 0
        _ = DirectoryWalk.walk(
            source,
            entering: { folder in
                isOpen = isOpen && allows(folder, S_IROTH | S_IXOTH)
                return isOpen
            },
            found: { found in
                if case .file(let path, _) = found { isOpen = isOpen && allows(path, S_IROTH) }
                count += 1
                return isOpen && count < sampleCount
            })
        return isOpen
    }

    private static func allows(_ path: [UInt8], _ bits: UInt32) -> Bool {
        FileStatus(path).map { $0.permissions & bits == bits } ?? false
    }
}
