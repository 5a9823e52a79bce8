// What a worker remembers of the long files that it reads part by part, so that a book costs the same for each page.

import ClusterModel
import Crypto

/// The digests of files, and the members of archives.
struct KnownFiles {
    struct File {
        let version: [Int64]?
        let sha256: [UInt8]
        var index: ArchiveIndex?
    }

    private static let limit: Int = 32

    /// The latest last.
    private var files: [File] = []

    /// What is known of a file; at least its digest.
    ///
    /// - Parameter version: equal only for files with equal bytes; nil where nothing is to be remembered.
    mutating func file(_ bytes: UnsafeRawBufferPointer, version: [Int64]?) -> File {
        if version != nil, let known = files.first(where: { $0.version == version }) { return known }
        let file = File(version: version, sha256: Array(SHA256.hash(data: bytes)))
        if version != nil { files = files.suffix(Self.limit - 1) + [file] }
        return file
    }

    mutating func note(_ index: ArchiveIndex?, of file: File) {
        if let place = files.firstIndex(where: { $0.version == file.version }) { files[place].index = index }
    }
}
