// The file that `node backup` writes and `node restore` reads (docs/operating/backup.md#file-format).
//
// Format: the signature; blocks, each its length (4 bytes, big-endian) and one Zstandard frame of a `BackupBlock`; a length of
// 0; the SHA-256 of everything before, in hexadecimal. All calls block.

import ClusterModel
import Results
import SystemPackage
import SystemSupport
internal import Wire

private enum BackupFormat {
    static let family: [UInt8] = Array("ocr-cluster backup ".utf8)
    static let signature: [UInt8] = family + Array("1\n".utf8)
    static let digestByteCount: Int = 64
    /// Of one block, compressed or not: the largest result with all that surrounds it.
    static let blockByteCount: Int = Limits.resultByteCount + (2 << 20)

    static func length(_ count: Int) -> [UInt8] { withUnsafeBytes(of: UInt32(count).bigEndian) { Array($0) } }
}

/// Writes a backup, which appears under its name only after `finish`.
///
/// `@unchecked Sendable`: used only by the blocks of one serial `BlockingQueue`.
final class BackupWriter: @unchecked Sendable {
    private let output: OutputFile
    private let path: [UInt8]?

    /// Refuses to replace anything but an earlier backup or an empty file.
    ///
    /// - Parameter path: nil for standard output.
    init(path: [UInt8]?) throws {
        if let path, let existing = FileStatus(path) {
            let file = existing.isFile ? try? FileDescriptor.open(bytes: path) : nil
            defer { file?.release() }
            guard let start = try? file?.read(upTo: BackupFormat.family.count), BackupFormat.family.starts(with: start)
            else {
                throw OperationError(
                    "\(SourceReference(bytes: path).text) exists and is not a readable backup",
                    hint: "choose another file name", kind: .refused)
            }
        }
        self.path = path
        output = try OutputFile(path: path, isSecret: true)
        try output.write(BackupFormat.signature)
    }

    func write(_ block: Ocr_V1_BackupBlock) throws {
        let bytes = try BackupCodec.bytes(of: block)
        let packed = Zstandard.pack(bytes)
        guard !packed.isEmpty, max(bytes.count, packed.count) <= BackupFormat.blockByteCount else {
            throw OperationError("a block of \(bytes.count) bytes cannot be compressed into the backup")
        }
        try output.write(BackupFormat.length(packed.count) + packed)
    }

    /// Makes the file durable under its name.
    func finish() throws {
        try output.write(BackupFormat.length(0))
        try output.write(Array(output.digest.sha256.utf8))
        try output.finish()
        guard let path else { return }
        let folder: String = FilePath(String(decoding: path, as: UTF8.self)).removingLastComponent().string
        try? Files.synchroniseFolder(folder.isEmpty ? "." : folder)
    }

    /// Removes what was written; an earlier backup of the same name stays.
    func abandon() { output.abandon() }
}

/// Reads a backup whose checksum and structure were verified.
final class BackupReader: Sendable {
    /// One batch in the file.
    struct Section: Sendable {
        let header: Ocr_V1_BackupBatch
        let counts: Ocr_V1_BackupBatchEnd
        /// Of the block after the header.
        let offset: Int
    }

    let sections: [Section]
    /// The offsets of the chunks of each adapted model.
    let models: [String: [Int]]
    /// The first 64 bits of the file's checksum.
    let id: UInt64
    private let blocks: BlockFile

    /// Reads the whole file once. Throws `OperationError` unless all of it is there and undamaged.
    init(path: [UInt8]) throws {
        let name: String = HumanText.printable(SourceReference(bytes: path).text)
        guard FileStatus(path)?.isFile != false else {
            throw OperationError("\(name) is not a regular file", hint: "specify a file that `node backup` wrote")
        }
        do throws(Errno) {
            blocks = BlockFile(descriptor: try .open(bytes: path), name: name)
        } catch {
            throw OperationError("\(name) cannot be read: \(error.reason)")
        }
        (sections, models, id) = try blocks.verify()
    }

    /// False if there is no file at a path, or one that is known to be something else. Blocks.
    static func mayBeBackup(_ path: [UInt8]) -> Bool {
        guard FileStatus(path)?.isFile == true else { return false }
        let start: [UInt8]? = try? Files.read(String(decoding: path, as: UTF8.self), upTo: BackupFormat.family.count)
        return start?.starts(with: BackupFormat.family) ?? true
    }

    /// One of `models`.
    func model(_ name: String) throws -> ModelFile {
        var receiver = ModelFile.Receiver()
        for offset in models[name] ?? [] { try receiver.add(block(at: offset).block.model) }
        return try receiver.finish()
    }

    /// The block at an offset, and the offset of the next.
    func block(at offset: Int) throws -> (block: Ocr_V1_BackupBlock, next: Int) {
        guard let frame = try blocks.frame(at: offset) else { throw blocks.damage(at: offset) }
        return (try blocks.unpack(frame, at: offset), offset + 4 + frame.count)
    }
}

/// The open file of a `BackupReader`.
private final class BlockFile: Sendable {
    private static let hint = "use another copy of the backup, or take a new one"
    private let descriptor: FileDescriptor
    private let name: String

    init(descriptor: FileDescriptor, name: String) {
        self.descriptor = descriptor
        self.name = name
    }

    deinit { descriptor.release() }

    func verify() throws -> (sections: [BackupReader.Section], models: [String: [Int]], id: UInt64) {
        try checkSignature()
        var digest = StreamDigest()
        digest.update(BackupFormat.signature)
        var sections: [BackupReader.Section] = []
        var models: [String: [Int]] = [:]
        var open: (header: Ocr_V1_BackupBatch, offset: Int)?
        while let frame = try frame(at: digest.byteCount) {
            let offset: Int = digest.byteCount
            digest.update(BackupFormat.length(frame.count) + frame)
            switch (try unpack(frame, at: offset).kind, open) {
            case (.batch(let header), nil): open = (header, digest.byteCount)
            case (.jobs, .some): break
            case (.model(let chunk), nil): models[chunk.model, default: []].append(offset)
            case (.end(let counts), let begun?):
                sections.append(BackupReader.Section(header: begun.header, counts: counts, offset: begun.offset))
                open = nil
            default: throw damage(at: offset)
            }
        }
        digest.update(BackupFormat.length(0))
        let stored: [UInt8] = try read(BackupFormat.digestByteCount + 1, at: digest.byteCount)
        guard stored.count >= BackupFormat.digestByteCount else { throw truncation }
        guard open == nil, stored == Array(digest.sha256.utf8), let id = UInt64(digest.sha256.prefix(16), radix: 16)
        else { throw OperationError("\(name) is damaged: its checksum does not match", hint: Self.hint) }
        return (sections, models, id)
    }

    private func checkSignature() throws {
        let start: [UInt8] = try read(BackupFormat.signature.count, at: 0)
        if start == BackupFormat.signature { return }
        if BackupFormat.signature.starts(with: start) { throw truncation }
        guard start.starts(with: BackupFormat.family) else {
            throw OperationError("\(name) is not a backup", hint: "specify a file that `node backup` wrote")
        }
        throw OperationError("\(name) has the backup format of a later release", hint: "upgrade this machine")
    }

    /// The compressed block at an offset; nil where the blocks end.
    func frame(at offset: Int) throws -> [UInt8]? {
        let prefix: [UInt8] = try read(4, at: offset)
        guard prefix.count == 4 else { throw truncation }
        let length: Int = prefix.reduce(0) { $0 << 8 | Int($1) }
        guard length <= BackupFormat.blockByteCount else { throw damage(at: offset) }
        let frame: [UInt8] = try read(length, at: offset + 4)
        guard frame.count == length else { throw truncation }
        return length == 0 ? nil : frame
    }

    func unpack(_ frame: [UInt8], at offset: Int) throws -> Ocr_V1_BackupBlock {
        guard let bytes = Zstandard.unpack(frame, sizes: 1...BackupFormat.blockByteCount),
            let block = try? BackupCodec.block(from: bytes)
        else { throw damage(at: offset) }
        return block
    }

    /// Fewer than `count` bytes at the end of the file.
    private func read(_ count: Int, at offset: Int) throws -> [UInt8] {
        do throws(Errno) {
            _ = try Errno.catching { try descriptor.seek(offset: Int64(offset), from: .start) }
            return try descriptor.read(upTo: count)
        } catch {
            throw OperationError("\(name) cannot be read: \(error.reason)")
        }
    }

    private var truncation: OperationError { OperationError("\(name) is truncated", hint: Self.hint) }

    func damage(at offset: Int) -> OperationError {
        OperationError("\(name) is damaged at byte \(offset)", hint: Self.hint)
    }
}
