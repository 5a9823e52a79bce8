// What a worker remembers of the long files that it reads part by part, so that a book costs the same for each page.

import ClusterModel
import Crypto

/// The digests of files, and the members of archives.
struct KnownFiles {
    struct File {
        let sha256: [UInt8]
        var version: [Int64]?
        var index: ArchiveIndex?
        /// An inner archive or a long document, whose further pages are likely to be asked for next.
        var opened: [OpenedMember] = []
    }

    private static let limit: Int = 32
    /// Of the unpacked members that are kept, which are those of one file.
    private static let openedByteLimit: Int = 128 << 20

    /// The latest last.
    private var files: [File] = []

    /// What is known of a file; at least its digest.
    ///
    /// - Parameter version: equal only for files with equal bytes; nil where the file must be hashed to be known.
    mutating func file(_ bytes: UnsafeRawBufferPointer, version: [Int64]?) -> File {
        let sha256: [UInt8] =
            files.first { version != nil && $0.version == version }?.sha256 ?? Array(SHA256.hash(data: bytes))
        for position in files.indices where files[position].sha256 != sha256 { files[position].opened = [] }
        var file: File = files.first { $0.sha256 == sha256 } ?? File(sha256: sha256)
        file.version = version ?? file.version
        if version != nil { remember(file) }
        return file
    }

    /// Remembers what a job has found out about a file.
    mutating func note(_ archive: ArchivePages?, of known: File) {
        guard let archive else { return }
        var file: File = known
        let isSmall: Bool = archive.opened.reduce(0) { $0 + $1.content.count } <= Self.openedByteLimit
        (file.index, file.opened) = (archive.index, isSmall ? archive.opened : [])
        remember(file)
    }

    private mutating func remember(_ file: File) {
        files = files.filter { $0.sha256 != file.sha256 }.suffix(Self.limit - 1) + [file]
    }
}
