// The files of requests, on disk while their requests last, so that memory does not grow with their size or number.

import ClusterModel
import Dashboard
import Dispatch
import Glibc
import HTTPTypes
import Hummingbird
import NIOCore
import NodeSupport
import Submission
import Synchronization
import SystemPackage
import SystemSupport

/// A file that a caller has sent. Deleted with its last reference.
final class IncomingFile: Sendable {
    /// Characters of a name.
    static let nameLength: Int = 255

    /// Never used twice in a process: fetched files are shared by their paths.
    let path: SourceReference
    /// What the caller calls it, without folders and control characters.
    let name: String
    /// Its folders, such as "box/v1/", without "." and "..".
    let folders: String
    /// The name as it was sent, with its folders.
    private let givenName: [UInt8]
    private let start = Mutex<[UInt8]>([])
    private let state: Mutex<(descriptor: SystemPackage.FileDescriptor?, room: [Permits.Permit])>

    fileprivate init(path: String, name: String?) throws(Errno) {
        self.path = SourceReference(path: path)
        givenName = Array((name ?? "").utf8)
        let parts: [String] = (name ?? "").unicodeScalars.split { $0 == "/" || $0 == "\\" }.map { part in
            String(
                String.UnicodeScalarView(
                    Array(part.filter { $0.value >= 0x20 && $0.value != 0x7F }).suffix(Self.nameLength)))
        }
        func isNamed(_ part: String) -> Bool { part.contains { $0 != "." } }
        self.name = parts.last.flatMap { isNamed($0) ? $0 : nil } ?? "upload"
        folders = parts.dropLast().filter(isNamed).map { $0 + "/" }.joined()
        let descriptor = try SystemPackage.FileDescriptor.open(
            bytes: self.path.bytes, .writeOnly, options: [.create, .exclusiveCreate], permissions: 0o600)
        state = Mutex((descriptor, []))
    }

    deinit {
        close()
        DispatchQueue.global().async { [path] in _ = CPath.with(path.bytes) { unlink($0) } }
    }

    var isEmpty: Bool { state.withLock { $0.room.isEmpty } }

    /// Why a folder submission would skip the file. One without a name is meant as a scan.
    var skipReason: String? {
        if SideFile.kind(inKey: givenName) != nil { return SkipReason.sideFile }
        guard !givenName.isEmpty, !ImageFormat.hasExtension(givenName) else { return nil }
        return SkipReason.of(Array(name.utf8), start: start.withLock { $0 })
    }

    fileprivate func append(_ bytes: [UInt8], room: Permits.Permit) throws(Errno) {
        start.withLock { $0 += bytes.prefix(ImageFormat.sniffByteCount - $0.count) }
        try state.withLock { state throws(Errno) in
            state.room.append(room)
            try state.descriptor?.write(all: bytes)
        }
    }

    fileprivate func close() { state.withLock { $0.descriptor.take() }?.release() }
}

/// The folder `incoming` of the data directory.
final class IncomingFiles: Sendable {
    /// Of the body of one request.
    let byteLimit: Int
    private let folder: String
    private let room: Permits
    private let count = Atomic<UInt64>(0)

    /// What a form may have besides its files.
    private static let formByteCount: Int = 1 << 20
    private static let fieldByteLimit: Int = 16 << 10
    private static let fileLimit: Int = Limits.submissionChunkCount
    /// Above the parameters of any route.
    private static let fieldLimit: Int = 100
    /// Of all requests together, unless two files of the largest size need more.
    private static let totalByteLimit: Int = 2 << 30
    /// Stays free for the ledger.
    private static let reservedByteCount: UInt64 = 256 << 20
    private static let hint: String = "the limit is [limits] max_bytes"

    /// Creates the folder, and removes what an earlier process has left in it.
    init(in dataDirectory: String, byteLimit: Int) async throws {
        self.byteLimit = byteLimit
        folder = dataDirectory + "/incoming"
        room = Permits(max(Self.totalByteLimit, 2 * byteLimit), of: "bytes of uploads")
        try await BlockingQueue("incoming").run { [folder] in
            do throws(Errno) {
                try Files.makeFolder(folder, permissions: 0o700)
                for name in try Files.names(in: folder) { unlink("\(folder)/\(name)") }
            } catch {
                throw OperationError(
                    "\(folder) cannot be used: \(error)", hint: "check its owner", kind: .configuration)
            }
        }
    }

    /// Stores the files of a request, and adds the other fields of a form to its arguments. None of the files is empty.
    ///
    /// - Parameter onBatch: gets the field `batch` of a form while the rest is still arriving.
    /// - Parameter skips: whether the caller leaves out the files with a `skipReason`, which may then be empty.
    func receive(_ call: inout Call, skips: Bool = false, onBatch: (String) -> Void = { _ in }) async throws
        -> [IncomingFile]
    {
        var form: MultipartReader? = try MultipartReader(contentType: call.request.headers[.contentType] ?? "")
        let limit: Int = byteLimit + (form == nil ? 0 : Self.formByteCount)
        // Only a trial: room is taken as the bytes arrive.
        if let announced = call.bodyByteCount, announced <= limit { _ = try room.take(announced) }
        try call.admitBody(upTo: limit, hint: Self.hint)
        let reception = Reception(self, parameters: Set(call.route.parameters.map(\.name)).subtracting(["name"]))
        let name: String? =
            call.text("name") ?? call.request.headers[.contentDisposition].flatMap(MultipartReader.fileName)
        if form == nil { try await reception.take([.part(field: "", fileName: name ?? "")]) }
        var received: Int = 0
        do {
            for try await piece in call.request.body {
                received += piece.readableBytes
                guard received <= limit else { throw Call.tooLarge(limit, hint: Self.hint) }
                try await reception.take(
                    try form?.events(after: piece.readableBytesView) ?? [.bytes(Array(buffer: piece))])
                if let batch = reception.parts.withLock({ $0.fields.first { $0.0 == "batch" }?.1 }) {
                    onBatch(String(decoding: batch.prefix(2 * Limits.batchNameByteCount), as: UTF8.self))
                }
            }
        } catch {
            throw error as? OperationError ?? Call.brokenBody
        }
        try form?.finish()
        let (files, fields) = reception.parts.withLock { ($0.files, $0.fields) }
        files.last?.close()
        try call.add(fields)
        guard !files.isEmpty else {
            throw OperationError.badUsage("the form has no file", hint: "curl: -F file=@scan.png")
        }
        if let empty = files.first(where: { $0.isEmpty && (!skips || $0.skipReason == nil) }) {
            throw OperationError.refused("unprocessable", "the file \(empty.name) is empty")
        }
        return files
    }

    /// The parts of one request.
    private final class Reception: Sendable {
        struct Parts {
            var files: [IncomingFile] = []
            var fields: [(String, [UInt8])] = []
            var isInFile: Bool = false
        }

        let parts = Mutex(Parts())
        private let owner: IncomingFiles
        private let disk = BlockingQueue("incoming")
        /// The fields that are options even if they come from a file, as a list of words does.
        private let parameters: Set<String>

        init(_ owner: IncomingFiles, parameters: Set<String>) { (self.owner, self.parameters) = (owner, parameters) }

        func take(_ events: [MultipartReader.Event]) async throws {
            try await disk.run { [self] in
                do {
                    for event in events { try parts.withLock { try take(event, &$0) } }
                } catch let error as Errno {
                    throw OperationError(
                        "the file cannot be stored: \(error)", hint: "use another node", kind: .unavailable)
                }
            }
        }

        private func take(_ event: MultipartReader.Event, _ parts: inout Parts) throws {
            switch event {
            case .part(let field, let fileName):
                parts.files.last?.close()
                parts.isInFile = fileName != nil && !parameters.contains(field) || field == "file"
                guard parts.isInFile ? parts.files.count < fileLimit : parts.fields.count < fieldLimit else {
                    throw OperationError.refused(
                        "too-large", "a form has at most \(fileLimit) files and \(fieldLimit) other fields",
                        hint: "send several requests with the same batch")
                }
                guard parts.isInFile else { return parts.fields.append((field, [])) }
                let number: UInt64 = owner.count.add(1, ordering: .relaxed).newValue
                parts.files.append(try IncomingFile(path: "\(owner.folder)/\(number)", name: fileName))
            case .bytes(let bytes) where bytes.isEmpty: return
            case .bytes(let bytes) where parts.isInFile:
                guard DiskSpace(below: owner.folder)?.free ?? .max > reservedByteCount else { throw Errno.noSpace }
                try parts.files.last?.append(bytes, room: try owner.room.take(bytes.count))
            case .bytes(let bytes):
                parts.fields[parts.fields.count - 1].1 += bytes
                guard parts.fields[parts.fields.count - 1].1.count <= fieldByteLimit else {
                    throw OperationError.refused("too-large", "a form field has at most \(fieldByteLimit) bytes")
                }
            }
        }
    }
}
