// Where the results of a batch go: a folder that every node sees, or a prefix in an object store. Both have the same
// interface: named files, in one location for each batch, that are written once and atomically.

import ClusterModel
import ImageSources
import ObjectStorage
import Results
import SystemSupport

/// Why a sink does not take or give something.
package typealias SinkError = HintedError<Sink>

/// A sink's root, or one batch's folder or prefix in it. Calls suspend; none blocks the cooperative pool.
package protocol SinkStorage: Sendable {
    /// As users write it.
    var text: String { get }
    /// The subfolder or child prefix with this name.
    func child(_ name: String) throws(SinkError) -> any SinkStorage
    /// The names of the children that have results, in byte order; at most `limit`.
    func children(limit: Int) async throws(SinkError) -> [String]
    /// Whether anything is here or below.
    func hasEntries() async throws(SinkError) -> Bool
    /// Gives the files here, some at a time.
    func objects(_ body: ([SinkObject]) async throws -> Void) async throws
    /// The same for all files in a folder and its subfolders. Their names begin with that of the folder.
    func objects(below folder: String, _ body: ([SinkObject]) async throws -> Void) async throws
    /// Gives the bytes of a file piece by piece. Returns nil only if the store says that there is none.
    func read(_ path: [UInt8], _ body: ([UInt8]) throws(SinkError) -> Void) async throws(SinkError) -> SinkObject?
    /// Tests the permission, the encryption key and the storage tier of a file, without its content. Returns false only if
    /// the store says that there is none.
    func canRead(_ path: [UInt8]) async throws(SinkError) -> Bool
    /// Writes a file. It appears when it is whole; when this returns, no crash takes it away.
    @discardableResult
    func write(_ name: String, _ bytes: [UInt8]) async throws(SinkError) -> SinkObject
    /// The same of a file of any size in folders below, which replaces one of its name. Throws `Failure` for a name that
    /// the sink will never take, and otherwise `SinkError`.
    @discardableResult
    func write(_ components: [[UInt8]], from file: OpenFile) async throws -> SinkObject
    /// Creates a batch's location with its label. Where a sink must be visible to every node, a node writes a segment
    /// only if it sees the label.
    func begin(_ label: [UInt8], name: String) async throws(SinkError)
}

extension SinkStorage {
    /// The bytes of a small file. Nil only if the store says that there is none; one larger than `limit` is an error.
    package func contents(_ name: String, limit: Int) async throws(SinkError) -> [UInt8]? {
        var bytes: [UInt8] = []
        let found: SinkObject? = try await read(Array(name.utf8)) { piece throws(SinkError) in
            bytes += piece
            guard bytes.count <= limit else {
                throw SinkError(
                    "\(text)/\(name) is larger than \(limit) bytes", hint: "restore it from a backup, or delete it")
            }
        }
        return found == nil ? nil : bytes
    }

    /// Writes a file of limited size into a folder here.
    @discardableResult
    func write(_ name: String, in folder: String, _ bytes: [UInt8]) async throws -> SinkObject {
        let file: OpenFile = try bytes.withUnsafeBytes { try OpenFile.holding($0) }
        return try await write([Array(folder.utf8), Array(name.utf8)], from: file)
    }

    /// Adds a file of at most `SinkReceipt.fileCount` receipts. Returns its name.
    @discardableResult
    func write(_ receipts: [SinkReceipt]) async throws -> String {
        let name: String = Bits128(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max)).hex + ".json"
        return try await write(name, in: SinkReceipt.folder, SinkReceipt.json(of: receipts)).name
    }

    /// Gives the PDFs some at a time. Returns the sum of their `SinkObject.version`.
    func listPDFs(_ body: ([SinkObject]) async throws -> Void = { _ in }) async throws -> UInt64 {
        var sum: UInt64 = 0
        try await objects(below: "pdf") { objects in
            let pdfs: [SinkObject] = objects.filter { $0.name.utf8.reversed().starts(with: ".pdf".utf8.reversed()) }
            sum = pdfs.reduce(sum) { $0 &+ $1.version }
            try await body(pdfs)
        }
        return sum
    }

    /// The label of the batch that is stored here; nil if there is none.
    package func label() async throws(SinkError) -> SinkLabel? {
        guard let json = try await contents(SinkLabel.name, limit: SinkLabel.byteLimit) else { return nil }
        guard let label = SinkLabel(json: json) else {
            throw SinkError(
                "\(text)/\(SinkLabel.name) cannot be read", hint: "it may come from a newer version of this program")
        }
        return label
    }

    /// The same; also nil for a damaged label, which can be written again.
    func intactLabel() async throws(SinkError) -> SinkLabel? {
        guard let json = try await contents(SinkLabel.name, limit: SinkLabel.byteLimit) else { return nil }
        guard !SinkLabel.isNewer(json) else {
            throw SinkError("\(text)/\(SinkLabel.name) comes from a newer version", hint: "upgrade this node")
        }
        return SinkLabel(json: json)
    }

    /// What is recorded here of the jobs that the batch must contain.
    package func proof() async throws(SinkError) -> SinkProof {
        // The opening last: one that is written in between must count.
        let inventory = try await contents(SinkInventory.name, limit: SinkInventory.byteLimit)
        let opening = try await contents(SinkOpening.name, limit: SinkOpening.byteLimit)
        return SinkProof(
            opening: opening.flatMap(SinkOpening.decoded), inventory: inventory.flatMap(SinkInventory.decoded))
    }

    /// The segments and journal files here that belong to the labelled batch. Reads none of them.
    ///
    /// - Parameter label: nil where the sink has lost it.
    package func jobFiles(_ label: SinkLabel?) async throws -> SinkJobFiles {
        var found: [SinkObject] = []
        try await objects { found += $0 }
        return SinkJobFiles(found, of: label)
    }

    /// Their number and size.
    func listing(_ label: SinkLabel?) async throws -> SinkListing { try await jobFiles(label).listing }

    /// The bytes of a whole segment.
    package func segment(_ name: String) async throws -> [UInt8] {
        guard let bytes = try await contents(name, limit: SinkJobFiles.segmentByteLimit) else {
            throw SinkError("\(text)/\(name) does not exist")
        }
        return bytes
    }

    /// The same; nil if they are damaged, of another batch, or those that a check has found damaged.
    package func intactSegment(_ file: SinkJobFiles.File) async throws -> [UInt8]? {
        let (bytes, mark): ([UInt8], String) = (try await segment(file.name), SinkName.mark(of: file.name))
        let sha256: [UInt8] = file.isSuspect ? try await contents(mark, limit: SinkLabel.byteLimit) ?? [] : []
        return try await BlockingQueue("sink-audit").run {
            try SegmentReader.isIntact(bytes, batch: file.batch)
                && (sha256.isEmpty || sha256.elementsEqual(StreamDigest.sha256(of: bytes).utf8)) ? bytes : nil
        }
    }
}

package enum Sink {
    /// The sink that a text names, in the form in which it is kept: without slashes at its end. Nil for what is none: a
    /// sink is an absolute path, or s3://bucket[/prefix].
    package static func normalised(_ text: String) -> String? {
        var name = text
        while name.hasSuffix("/"), name != "/" { name.removeLast() }
        guard name.utf8.count <= 512, !name.utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) else { return nil }
        if name.hasPrefix("/") { return name == "/" ? nil : name }
        return S3Location(SourceReference(bytes: Array(name.utf8))) == nil ? nil : name
    }

    /// - Parameter text: as `normalised` gave it.
    package static func storage(_ text: String, _ stores: RemoteStores) throws(SinkError) -> any SinkStorage {
        if text.hasPrefix("/") { return SinkFolder(path: text) }
        guard let location = S3Location(SourceReference(bytes: Array(text.utf8))) else {
            throw SinkError("\(text) is not a sink", hint: "expected an absolute path or s3://bucket/prefix")
        }
        return SinkPrefix(s3: stores.s3, location: location, stores: stores)
    }
}
