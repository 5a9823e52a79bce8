// The members of a ZIP, tar or gzip file, one after the other.

import CArchive
import ClusterModel

/// Reads an archive over bytes that must outlive it.
final class ArchiveReader {
    struct Member {
        /// Counted from 0, in the order of the archive.
        let index: Int
        let name: String
        /// As the archive declares it.
        let byteCount: Int?
        let isFolder: Bool
        let isLink: Bool
        let isEncrypted: Bool
    }

    private static let pieceByteCount: Int = 1 << 20

    private let handle: OpaquePointer
    private let format: ImageFormat
    private var count: Int = 0

    /// - Throws: `outOfMemory`.
    init(_ bytes: UnsafeRawBufferPointer, as format: ImageFormat) throws(Failure) {
        let kind: book_format = format == .zip ? BOOK_ZIP : format == .tar ? BOOK_TAR : BOOK_GZIP
        guard let handle = book_archive_open(kind, bytes.baseAddress, bytes.count) else {
            throw Failure(.outOfMemory, "no memory to open the archive")
        }
        self.handle = handle
        self.format = format
    }

    deinit { book_archive_close(handle) }

    private var damage: Failure {
        Failure(
            .undecodable,
            "the \(format.rawValue) archive is damaged or cut off (\(String(cString: book_archive_error(handle))))")
    }

    /// Nil at the end.
    ///
    /// - Throws: `undecodable`.
    func next() throws(Failure) -> Member? {
        var found = book_member()
        let status: Int32 = book_archive_next(handle, &found)
        guard status >= 0 else { throw damage }
        guard status > 0 else { return nil }
        count += 1
        return Member(
            index: count - 1, name: format == .gzip ? "" : String(cString: found.name),
            byteCount: found.byte_count < 0 ? nil : Int(found.byte_count), isFolder: found.is_folder,
            isLink: found.is_link, isEncrypted: found.is_encrypted)
    }

    /// Reads on in the current member, until its end or until `bytes` has `limit`.
    ///
    /// - Throws: `undecodable`.
    func read(into bytes: MemberBytes, limit: Int) throws(Failure) {
        while bytes.count < limit {
            let room: UnsafeMutableRawBufferPointer = try bytes.room(min(Self.pieceByteCount, limit - bytes.count))
            let taken: Int = book_archive_read(handle, room.baseAddress, room.count)
            guard taken >= 0 else { throw damage }
            if taken == 0 { return }
            bytes.count += taken
        }
    }
}

/// The bytes of a member, at an address that stays while decoders use them.
final class MemberBytes {
    private var memory = UnsafeMutableRawBufferPointer(start: nil, count: 0)
    fileprivate(set) var count: Int = 0

    deinit { memory.deallocate() }

    var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: memory[..<count]) }

    /// Space for more behind the bytes.
    fileprivate func room(_ wanted: Int) throws(Failure) -> UnsafeMutableRawBufferPointer {
        if count + wanted > memory.count {
            let capacity: Int = max(count + wanted, 2 * memory.count)
            try ImageDecoder.reserve(capacity)
            let larger = UnsafeMutableRawBufferPointer.allocate(byteCount: capacity, alignment: 16)
            larger.copyMemory(from: bytes)
            memory.deallocate()
            memory = larger
        }
        return UnsafeMutableRawBufferPointer(rebasing: memory[count..<(count + wanted)])
    }
}
