// Bodies of results that are too large for a row: files of the data directory, each under the SHA-256 of what it holds.
//
// Invariants:
// - a file has its name only with all its bytes on disk, and the name is on disk before the transaction that names it
//   commits: a row never names what a crash can take away;
// - a file is removed only after the commit that took its last row away; what a crash leaves without a row is removed by
//   the next start.

import ClusterModel
import Crypto
import Glibc
import SQLite
import SystemPackage
import SystemSupport

/// The directory `bodies` of a data directory. Reading is for everybody; writing is the ledger's writer's.
struct BodyFiles {
    /// Bytes of a body up to which it is a column of its row.
    static let inlineByteCount = 64 << 10
    /// Bytes of a name.
    static let nameByteCount = 32
    private static let directoryName = "bodies"
    private static let unfinished = "unfinished"

    let path: String
    private let dataDirectory: String
    /// Directories that have names that a crash could take away.
    private var unsynchronised: Set<String> = []
    /// Files that were written, and files whose rows were deleted, since the last commit.
    private var written: Set<[UInt8]> = []
    private var doomed: Set<[UInt8]> = []

    static func path(in directory: String) -> String { directory + "/" + directoryName }

    init(dataDirectory: String) {
        self.dataDirectory = dataDirectory
        path = Self.path(in: dataDirectory)
    }

    /// The path of a file by its name, 32 bytes: two hexadecimal digits of directory and the other 62.
    func path(of name: [UInt8]) -> String { folder(of: name) + "/" + HexText.text(name.dropFirst()) }

    private func folder(of name: [UInt8]) -> String { path + "/" + HexText.text(name.prefix(1)) }

    // MARK: Reading

    /// The bytes of a file. Throws `corrupt` when it is missing or larger than a result can be, `ioError`. Whether they are
    /// the right ones is told by the checksum of the row.
    func read(_ name: [UInt8]) throws(LedgerError) -> [UInt8] {
        let path = path(of: name)
        let bytes: [UInt8]
        do throws(Errno) {
            bytes = try Files.read(path, upTo: Limits.resultByteCount + 1)
        } catch {
            if error == .noSuchFileOrDirectory { throw .corrupt("the body of a result is missing: \(path)") }
            throw DataDirectory.systemError("read \(path)", error.rawValue)
        }
        guard bytes.count <= Limits.resultByteCount else {
            throw .corrupt("the body of a result is too large: \(path)")
        }
        return bytes
    }

    // MARK: Writing

    /// Writes a body and its bytes to disk; the name is durable after `synchronise`. Returns its name.
    ///
    /// A file that is there already is rewritten: it may be damaged, and only its checksum in a row would tell.
    mutating func store(_ body: UnsafeRawBufferPointer) throws(LedgerError) -> [UInt8] {
        let name = Array(SHA256.hash(data: body))
        let folder = folder(of: name)
        try makeDirectory(path, in: dataDirectory)
        try makeDirectory(folder, in: path)
        written.insert(name)
        do throws(Errno) {
            try AtomicFile.replace(path(of: name), with: body, temporary: path + "/" + Self.unfinished)
        } catch {
            throw DataDirectory.systemError("write \(path(of: name))", error.rawValue)
        }
        unsynchronised.insert(folder)
        return name
    }

    private mutating func makeDirectory(_ path: String, in parent: String) throws(LedgerError) {
        if mkdir(path, 0o700) == 0 {
            unsynchronised.insert(parent)
        } else if errno != EEXIST {
            throw DataDirectory.systemError("make the directory \(path)")
        }
    }

    /// Makes the names of all files that were stored durable. Before the commit of the rows that name them.
    mutating func synchronise() throws(LedgerError) {
        // The outer directories first is as good as any order: only all of them together count.
        for directory in unsynchronised.sorted() { try DataDirectory.synchronise(directory) }
        unsynchronised.removeAll()
    }

    /// Notes that a row that named a file was deleted.
    mutating func doom(_ name: [UInt8]) { doomed.insert(name) }

    /// Removes the files that no other row names: after a commit those that lost their rows, and after an undone transaction
    /// those that it wrote.
    mutating func endTransaction(isCommitted: Bool, isNamed: ([UInt8]) throws(LedgerError) -> Bool) {
        defer { (doomed, written) = ([], []) }
        for name in isCommitted ? doomed : written {
            // What cannot be asked or removed now stays as what a crash leaves: a start after one removes it.
            guard (try? isNamed(name)) == false else { continue }
            unlink(path(of: name))
        }
    }

    /// Removes the files that no row names.
    func sweep(isNamed: ([UInt8]) throws(LedgerError) -> Bool) throws(LedgerError) {
        for folder in Self.entries(of: path) {
            if folder == Self.unfinished {
                unlink(path + "/" + folder)
                continue
            }
            for file in Self.entries(of: path + "/" + folder) {
                // Other files are somebody else's, and stay.
                guard let name = HexText.bytes(folder + file), name.count == Self.nameByteCount, try !isNamed(name)
                else { continue }
                unlink(path(of: name))
            }
        }
    }

    private static func entries(of directory: String) -> [String] { (try? Files.names(in: directory)) ?? [] }
}
