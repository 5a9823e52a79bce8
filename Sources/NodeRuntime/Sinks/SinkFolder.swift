// A sink in a folder, which has to be the same for every node: a shared file system, or a cluster of one.

internal import ClusterModel
import Glibc
internal import Results
internal import SystemSupport

/// Files appear by a rename after their bytes are on disk; the folder is synced behind it.
struct SinkFolder: SinkStorage {
    let path: String
    private let queue = BlockingQueue("sink")

    init(path: String) { self.path = path }

    var text: String { path }

    private static func error(_ what: String, _ code: CInt = errno) -> SinkError {
        if code == ProtectedFiles.refusal { return SinkError("\(what): the file \(ProtectedFiles.refusalText)") }
        return SinkError("\(what): \(String(cString: strerror(code)).lowercased())")
    }

    /// Runs blocking work.
    private func run<Value: Sendable>(
        _ work: @escaping @Sendable () throws(SinkError) -> Value
    ) async throws(SinkError) -> Value {
        do {
            return try await queue.run { try work() }
        } catch {
            throw error as? SinkError ?? SinkError("\(error)")
        }
    }

    func child(_ name: String) throws(SinkError) -> any SinkStorage { SinkFolder(path: path + "/" + name) }

    private static func entries(of path: String) throws(SinkError) -> [String] {
        guard let stream = opendir(path) else { throw error("\(path) cannot be read") }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if !name.hasPrefix(".") { names.append(name) }
        }
        return names.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
    }

    func children(limit: Int) async throws(SinkError) -> [String] {
        let path = path
        return try await run { () throws(SinkError) in
            try Self.entries(of: path).lazy.filter { access("\(path)/\($0)/\(SinkLabel.name)", F_OK) == 0 }
                .prefix(limit).map(\.self)
        }
    }

    func names(_ body: ([String]) async throws -> Void) async throws {
        let path = path
        try await body(try await run { () throws(SinkError) in try Self.entries(of: path) })
    }

    func contents(_ name: String, limit: Int) async throws(SinkError) -> [UInt8]? {
        let path = path + "/" + name
        return try await run { () throws(SinkError) in
            let descriptor = ProtectedFiles.open(Array(path.utf8), flags: O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else {
                if errno == ENOENT || errno == ENOTDIR { return nil }
                throw Self.error("\(path) cannot be read")
            }
            defer { close(descriptor) }
            let bytes = try Self.piece(of: descriptor, limit + 1, path)
            return bytes.count <= limit ? bytes : nil
        }
    }

    /// The next bytes: `count`, or fewer at the end.
    private static func piece(of descriptor: CInt, _ count: Int, _ path: String) throws(SinkError) -> [UInt8] {
        var isFailed = false
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            while filled < count {
                let given = Glibc.read(descriptor, buffer.baseAddress?.advanced(by: filled), count - filled)
                if given < 0, errno == EINTR { continue }
                isFailed = given < 0
                guard given > 0 else { return }
                filled += given
            }
        }
        if isFailed { throw error("\(path) cannot be read") }
        return bytes
    }

    private static let pieceByteCount = 1 << 20

    func read(_ name: String, _ body: ([UInt8]) throws -> Void) async throws {
        let path = path + "/" + name
        let descriptor = try await run { () throws(SinkError) in
            let descriptor = ProtectedFiles.open(Array(path.utf8), flags: O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { throw Self.error("\(path) cannot be read") }
            return descriptor
        }
        defer { close(descriptor) }
        while true {
            let bytes = try await run { () throws(SinkError) in
                try Self.piece(of: descriptor, Self.pieceByteCount, path)
            }
            if bytes.isEmpty { return }
            try body(bytes)
        }
    }

    func write(_ name: String, _ bytes: [UInt8]) async throws(SinkError) {
        let folder = path
        try await run { () throws(SinkError) in
            guard access(folder + "/" + SinkLabel.name, F_OK) == 0 else {
                throw SinkError(
                    "\(folder)/\(SinkLabel.name) is not visible on this node",
                    hint: "a folder sink must be shared by all nodes: mount it here")
            }
            try Self.write(folder, name, bytes)
        }
    }

    private static func write(_ folder: String, _ name: String, _ bytes: [UInt8]) throws(SinkError) {
        // Several nodes may write the label at the same time.
        let temporary = "\(folder)/.\(name).\(String(UInt64.random(in: 0 ... .max), radix: 16)).partial"
        let descriptor = ProtectedFiles.open(
            Array(temporary.utf8), flags: O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode: 0o666)
        guard descriptor >= 0 else { throw error("\(folder) cannot be written") }
        adoptMode(of: folder, descriptor, 0o666)
        var position = 0
        var code: CInt = 0
        while position < bytes.count, code == 0 {
            let count = bytes.withUnsafeBytes {
                Glibc.write(descriptor, $0.baseAddress?.advanced(by: position), $0.count - position)
            }
            if count >= 0 { position += count } else if errno != EINTR { code = errno }
        }
        if code == 0, fsync(descriptor) != 0 { code = errno }
        // Some file systems tell of a full disk only here.
        if close(descriptor) != 0, code == 0 { code = errno }
        if code == 0, rename(temporary, "\(folder)/\(name)") != 0 { code = errno }
        guard code == 0 else {
            unlink(temporary)
            throw error("\(folder) cannot be written", code)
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
        fchmod(descriptor, around.permissions & mask | 0o600)
    }

    private static func synchronise(_ folder: String) throws(SinkError) {
        let descriptor = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw error("\(folder) cannot be synced") }
        defer { close(descriptor) }
        // Some network file systems have no such call for folders: their names are as durable as they get.
        if fsync(descriptor) != 0, errno != EINVAL { throw error("\(folder) cannot be synced") }
    }

    func begin(_ label: [UInt8], name: String) async throws(SinkError) {
        let path = path
        try await run { () throws(SinkError) in
            let parent = String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
            // Not made: a mount that is missing would be filled as a folder of this machine.
            guard access(parent, F_OK) == 0 else {
                throw SinkError(
                    "there is no folder \(parent)", hint: "create it; in a cluster it must be shared by all nodes")
            }
            if mkdir(path, 0o777) == 0 {
                let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                if descriptor >= 0 {
                    Self.adoptMode(of: parent, descriptor, 0o777)
                    close(descriptor)
                }
                try Self.synchronise(parent)
            } else if errno != EEXIST {
                throw Self.error("\(path) cannot be created")
            }
            try Self.write(path, name, label)
        }
    }
}
