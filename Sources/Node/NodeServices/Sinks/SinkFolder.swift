// A sink in a folder, which has to be the same for every node: a shared file system, or a cluster of one.

import ClusterModel
import Glibc
import ImageSources
import SystemPackage
import SystemSupport

/// Files appear by a rename after their bytes are on disk; the folder is synced behind it.
struct SinkFolder: SinkStorage {
    let path: String
    private let queue = BlockingQueue("sink")

    var text: String { path }

    private static func error(_ what: String, _ code: CInt = errno) -> SinkError {
        if code == ProtectedFiles.refusal { return SinkError("\(what): the file \(ProtectedFiles.refusalText)") }
        return SinkError("\(what): \(Errno(rawValue: code).reason)")
    }

    func child(_ name: String) throws(SinkError) -> any SinkStorage { SinkFolder(path: path + "/" + name) }

    /// Runs calls of the file system; `what` begins the message of their error.
    private static func trying<Value>(_ what: String, _ body: () throws(Errno) -> Value) throws(SinkError) -> Value {
        do { return try body() } catch { throw Self.error(what, error.rawValue) }
    }

    private static func entries(of path: String) throws(SinkError) -> [String] {
        try trying("\(path) cannot be read") { () throws(Errno) in try Files.names(in: path) }
            .filter { !$0.hasPrefix(".") }.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    private static func parent(of path: String) -> String {
        String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    }

    func children(limit: Int) async throws(SinkError) -> [String] {
        try await queue.run { () throws(SinkError) in
            // A folder that this user may not enter, such as lost+found, is none of the sink's.
            let labelled: [String] = try Self.entries(of: path).filter {
                access("\(path)/\($0)/\(SinkLabel.name)", F_OK) == 0 || ![ENOENT, ENOTDIR, EACCES].contains(errno)
            }
            return Array(labelled.prefix(limit))
        }
    }

    func hasEntries() async throws(SinkError) -> Bool {
        try await queue.run { [path] () throws(SinkError) in
            access(path + "/", F_OK) == 0 ? try !Self.entries(of: path).isEmpty : false
        }
    }

    func objects(_ body: ([SinkObject]) async throws -> Void) async throws {
        let objects: [SinkObject] = try await queue.run { () throws(SinkError) in
            // As in a bucket, the folder of a batch that has not begun counts as empty.
            let isUnused = access(path, F_OK) != 0 && errno == ENOENT
            if isUnused { try Self.requireParent(of: path) }
            return isUnused
                ? []
                : try Self.entries(of: path).map { name throws(SinkError) in
                    try Self.entry(Array(name.utf8), in: path)?.object
                }.compactMap(\.self)
        }
        try await body(objects)
    }

    func objects(below folder: String, _ body: ([SinkObject]) async throws -> Void) async throws {
        var folders: [[UInt8]] = [Array(folder.utf8)]
        while let next = folders.popLast() {
            let names: [[UInt8]] = try await queue.run { [path] () throws(SinkError) in
                do throws(Errno) { return try Files.names(in: Array("\(path)/".utf8) + next) } catch {
                    // A folder that this user may not enter, such as lost+found, proves nothing.
                    if [.noSuchFileOrDirectory, .notDirectory, .permissionDenied].contains(error) { return [] }
                    throw Self.error("\(path)/\(String(decoding: next, as: UTF8.self)) cannot be read", error.rawValue)
                }
            }
            for start in stride(from: 0, to: names.count, by: Limits.lookupCount) {
                let paths: [[UInt8]] = names[start...].prefix(Limits.lookupCount).map { next + "/".utf8 + $0 }
                let entries = try await queue.run { [path] in try paths.map { try Self.entry($0, in: path) } }
                folders += zip(paths, entries).filter { $1?.isFolder == true }.map(\.0)
                try await body(entries.compactMap { $0?.isFolder == false ? $0?.object : nil })
            }
        }
    }

    /// Nil for a file that does not exist. The change time shows even a write that has restored the modification time.
    private static func entry(_ name: [UInt8], in folder: String) throws(SinkError) -> (
        object: SinkObject, isFolder: Bool
    )? {
        var facts = stat()
        let text = String(decoding: name, as: UTF8.self)
        guard CPath.with(Array("\(folder)/".utf8) + name, { stat($0, &facts) }) == 0 else {
            let code: CInt = errno
            guard code == ENOENT else { throw error("\(folder)/\(text) cannot be read", code) }
            return nil
        }
        let tag: String = [facts.st_mtim, facts.st_ctim].map { "\($0.tv_sec).\($0.tv_nsec)" }.joined(separator: "-")
        return (SinkObject(name: text, byteCount: Int64(facts.st_size), tag: tag), facts.st_mode & S_IFMT == S_IFDIR)
    }

    /// What a listing shows of a file that has just been written.
    private static func written(_ name: [UInt8], in folder: String) throws(SinkError) -> SinkObject {
        try entry(name, in: folder)?.object ?? SinkObject(name: String(decoding: name, as: UTF8.self), byteCount: 0)
    }

    private static let pieceByteCount = 1 << 20

    func read(_ name: [UInt8], _ body: ([UInt8]) throws(SinkError) -> Void) async throws(SinkError) -> SinkObject? {
        let what = "\(path)/\(String(decoding: name, as: UTF8.self)) cannot be read"
        let opened: (SinkObject, FileDescriptor)? = try await queue.run { [path] () throws(SinkError) in
            // In this order, a file that is replaced meanwhile does not lend its bytes to the new tag.
            guard let object = try Self.entry(name, in: path)?.object else { return nil }
            let full: [UInt8] = Array("\(path)/".utf8) + name
            return (object, try Self.trying(what) { () throws(Errno) in try FileDescriptor.open(bytes: full) })
        }
        guard let (object, file) = opened else { return nil }
        defer { file.release() }
        while true {
            let bytes: [UInt8] = try await queue.run { () throws(SinkError) in
                try Self.trying(what) { () throws(Errno) in try file.read(upTo: Self.pieceByteCount) }
            }
            try body(bytes)
            if bytes.count < Self.pieceByteCount { return object }
        }
    }

    func canRead(_ name: [UInt8]) async throws(SinkError) -> Bool {
        try await queue.run { [path] () throws(SinkError) in
            guard try Self.entry(name, in: path)?.object != nil else { return false }
            try Self.trying("\(path)/\(String(decoding: name, as: UTF8.self)) cannot be read") { () throws(Errno) in
                try FileDescriptor.open(bytes: Array("\(path)/".utf8) + name).release()
            }
            return true
        }
    }

    /// The sink itself is never created: a missing mount would be filled as a folder of this machine.
    private static func requireParent(of path: String) throws(SinkError) {
        guard access(parent(of: path), F_OK) == 0 else {
            throw SinkError(
                "there is no folder \(parent(of: path))", hint: "create it; in a cluster it must be shared by all nodes"
            )
        }
    }

    private static func requireLabel(in folder: String) throws(SinkError) {
        guard access(folder + "/" + SinkLabel.name, F_OK) == 0 else {
            throw SinkError(
                "\(folder)/\(SinkLabel.name) is not visible on this node",
                hint: "a folder sink must be shared by all nodes: mount it here")
        }
    }

    func write(_ name: String, _ bytes: [UInt8]) async throws(SinkError) -> SinkObject {
        try await queue.run { () throws(SinkError) in
            try Self.requireLabel(in: path)
            try Self.write(path, name, bytes)
            return try Self.written(Array(name.utf8), in: path)
        }
    }

    func write(_ components: [[UInt8]], from file: OpenFile) async throws -> SinkObject {
        let root: String = path
        // A queue of its own: a large file must not hold up the segments.
        return try await BlockingQueue("sink-file").run {
            try Self.requireLabel(in: root)
            do throws(Errno) {
                var folder: [UInt8] = Array(root.utf8)
                for name in components.dropLast() {
                    let parent: [UInt8] = folder
                    folder += [UInt8(ascii: "/")] + name
                    if CPath.with(folder, { mkdir($0, 0o777) }) == 0 {
                        try Self.withFolder(folder) { Self.adoptMode(of: root, $0.rawValue, 0o777) }
                        try Self.withFolder(parent) { opened throws(Errno) in try opened.synchronise() }
                    } else if errno != EEXIST {
                        throw .latest
                    }
                }
                let temporary: String = "/.\(String(UInt64.random(in: 0 ... .max), radix: 16)).partial"
                let target = try AtomicFile(
                    folder + [UInt8(ascii: "/")] + (components.last ?? []), temporary: folder + temporary.utf8,
                    permissions: 0o666)
                do throws(Errno) {
                    Self.adoptMode(of: root, target.descriptor.rawValue, 0o666)
                    try FileDescriptor(rawValue: file.descriptor).readPieces(failure: { $0 }) { piece throws(Errno) in
                        try target.descriptor.write(all: piece)
                    }
                    try target.commit()
                } catch {
                    target.abandon()
                    throw error
                }
                try Self.withFolder(folder) { opened throws(Errno) in try opened.synchronise() }
            } catch {
                // The first folder is that of all files, so a fault in it is the sink's.
                guard [.fileNameTooLong, .notDirectory, .isDirectory].contains(error), let first = components.first,
                    FileStatus(root + "/" + String(decoding: first, as: UTF8.self))?.isFolder == true
                else {
                    throw Self.error("\(root) cannot be written", error.rawValue)
                }
                throw Failure(.unsupportedFormat, "its name cannot be created in the sink: \(error.reason)")
            }
            return try Self.written(Array(components.joined(separator: "/".utf8)), in: root)
        }
    }

    private static func withFolder(_ path: [UInt8], _ body: (FileDescriptor) throws(Errno) -> Void) throws(Errno) {
        let folder = try FileDescriptor.open(bytes: path, options: .directory)
        defer { folder.release() }
        try body(folder)
    }

    private static func write(_ folder: String, _ name: String, _ bytes: [UInt8]) throws(SinkError) {
        // Several nodes may write the label at the same time.
        let temporary = "\(folder)/.\(name).\(String(UInt64.random(in: 0 ... .max), radix: 16)).partial"
        try trying("\(folder) cannot be written") { () throws(Errno) in
            try AtomicFile.replace("\(folder)/\(name)", with: bytes, temporary: temporary, permissions: 0o666) {
                adoptMode(of: folder, $0.rawValue, 0o666)
            }
        }
        try synchronise(folder)
    }

    /// Lets those read a file, or enter a folder, who may do so with the folder around it: a node makes everything for itself
    /// only.
    private static func adoptMode(of folder: String, _ descriptor: CInt, _ mask: mode_t) {
        // What cannot be changed stays closed, which is safe.
        guard let around = FileStatus(folder) else { return }
        // Not left to the setgid bit, which `fchmod` takes from a folder and the service may not set.
        _ = fchown(descriptor, .max, around.group)
        // Other users get access only where they may manage the folder too, as nodes with different user IDs must.
        let isOpenToAll: Bool = around.permissions & (S_IWOTH | S_ISVTX) == S_IWOTH
        fchmod(descriptor, around.permissions & mask & (isOpenToAll ? 0o777 : 0o770) | 0o600)
    }

    private static func synchronise(_ folder: String) throws(SinkError) {
        try trying("\(folder) cannot be synced") { () throws(Errno) in try Files.synchroniseFolder(folder) }
    }

    func begin(_ label: [UInt8], name: String) async throws(SinkError) {
        try await queue.run { () throws(SinkError) in
            let parent = Self.parent(of: path)
            try Self.requireParent(of: path)
            if mkdir(path, 0o777) == 0 {
                try? Self.withFolder(Array(path.utf8)) { Self.adoptMode(of: parent, $0.rawValue, 0o777) }
                try Self.synchronise(parent)
            } else if errno != EEXIST {
                throw Self.error("\(path) cannot be created")
            }
            try Self.write(path, name, label)
        }
    }
}
