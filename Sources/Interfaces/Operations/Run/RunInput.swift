// What the command line of `node run` names: the sources, the folder of which the results are a copy, and who can read them.

import ClusterModel
import Glibc
import Submission
import SystemPackage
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
    /// Whether one of the sources is an image that came by standard input.
    let hasImage: Bool

    /// - Parameter directory: gets an image that comes by standard input; used only where "-" is among the sources.
    init(_ given: [[UInt8]], manifest: [UInt8]?, directory: () throws -> [UInt8]) throws {
        let input = [UInt8(ascii: "-")]
        var sources = given
        let image = sources.contains(input) ? try Self.takeStandardInput(directory) : nil
        if let image { sources = sources.map { $0 == input ? image : $0 } }
        hasImage = image != nil
        self.sources = sources
        self.manifest = manifest
        isList = manifest != nil || sources.contains(input)
        named = try sources.filter { $0 != input }.map { try SourceFeed.absolute($0) }
        var folders = named.map(Self.folder)
        if isList { folders.append(try SourceFeed.absolute([UInt8(ascii: ".")])) }
        base = Self.common(folders)
    }

    // MARK: Standard input

    /// How often it is looked whether the command was asked to end while nothing comes.
    private static let pollMilliseconds: CInt = 200

    /// An image is put into a file, whose name is returned; a list stays on standard input, and nil is returned.
    private static func takeStandardInput(_ directory: () throws -> [UInt8]) throws -> [UInt8]? {
        // A person who types writes a list.
        guard isatty(STDIN_FILENO) != 1 else { return nil }
        let path = RawPath.join(try directory(), Array("standard-input".utf8))
        do {
            let file = try FileDescriptor.open(
                bytes: path, .readWrite, options: [.create, .truncate, .noFollow], permissions: 0o600)
            defer { file.release() }
            var first: [UInt8] = []
            while true {
                var waiting = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
                while poll(&waiting, 1, pollMilliseconds) == 0 { try Task.checkCancellation() }
                let piece = try FileDescriptor.standardInput.readSome(upTo: 256 << 10)
                if piece.isEmpty { break }
                if first.count < ImageFormat.sniffByteCount { first += piece.prefix(ImageFormat.sniffByteCount) }
                try file.write(all: piece)
            }
            if first.withUnsafeBytes(ImageFormat.sniff) != nil { return path }
            try file.seek(offset: 0, from: .start)
            _ = try file.duplicate(as: .standardInput)
            return nil
        } catch let error as Errno {
            throw OperationError("standard input cannot be saved to a temporary file: \(error.reason)")
        }
    }

    // MARK: Places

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

    /// What is named and is not there, in order.
    var missing: [[UInt8]] { named.filter(Self.isMissing) }

    /// Whether a source of this machine is not there. One that may not be looked at is.
    static func isMissing(_ source: [UInt8]) -> Bool {
        !SourceFeed.isRemote(source) && FileStatus(source) == nil && [ENOENT, ENOTDIR].contains(errno)
    }

    // MARK: Rights

    /// Files of a folder that are looked at: most often all have the same permissions.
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
