// The members of a ZIP, tar or gzip file, one after the other.

import CArchive
import ClusterModel
import Glibc

/// Reads an archive over bytes that must outlive it.
final class ArchiveReader {
    enum Kind { case zip, tar, compressedTar, gzip, xz }

    struct Member {
        /// Counted from 0, in the order of the archive.
        let index: Int
        /// As the archive has it, in whatever encoding.
        let nameBytes: [UInt8]
        let name: String
        /// Where its header begins, for a reader that is to begin there; nil where that is not known.
        let offset: Int?
        /// As the archive declares it.
        let byteCount: Int?
        let isFolder: Bool
        let isLink: Bool
        let isEncrypted: Bool
    }

    private static let pieceByteCount: Int = 1 << 20
    private static let tarBlockByteCount: Int = 512
    private static let tarRecordByteCount: Int = 10_240
    /// The fixed part of the header of a ZIP member, which ends with the lengths of its name and its extra field.
    private static let zipHeaderByteCount: Int = 30
    /// The upper half of code page 437, in which a ZIP file has its names unless it says otherwise.
    private static let dosCharacters: [Unicode.Scalar] = Array(
        ("ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐"
            + "└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u{A0}").unicodeScalars)

    private let handle: OpaquePointer
    private let bytes: UnsafeRawBufferPointer
    private let kind: Kind
    private let cursor: GzipCursor?
    private var count: Int = 0

    /// - Parameters:
    ///   - offset: that of the member which is to be the first; nil for the whole archive.
    ///   - checkpoints: of a compressed tar file.
    /// - Throws: `outOfMemory`.
    init(_ bytes: UnsafeRawBufferPointer, as kind: Kind, from offset: Int? = nil, checkpoints: GzipCheckpoints? = nil)
        throws(Failure)
    {
        let cursor: GzipCursor? =
            kind == .compressedTar ? try GzipCursor(bytes, from: offset ?? 0, checkpoints: checkpoints) : nil
        let handle: OpaquePointer?
        if let cursor {
            handle = book_archive_open_tar(
                { context, start in
                    guard let context,
                        let piece = Unmanaged<GzipCursor>.fromOpaque(context).takeUnretainedValue().next()
                    else { return -1 }
                    start?.pointee = piece.baseAddress
                    return piece.count
                }, Unmanaged.passUnretained(cursor).toOpaque())
        } else {
            let rest = UnsafeRawBufferPointer(rebasing: bytes.dropFirst(offset ?? 0))
            let format: book_format =
                switch kind {
                case .tar, .compressedTar: BOOK_TAR
                case .gzip: BOOK_GZIP
                case .xz: BOOK_XZ
                case .zip: offset == nil ? BOOK_ZIP : BOOK_ZIP_MEMBER
                }
            handle = book_archive_open(format, rest.baseAddress, rest.count)
        }
        guard let handle else { throw Failure(.outOfMemory, "no memory to open the archive") }
        (self.handle, self.bytes, self.kind, self.cursor) = (handle, bytes, kind, cursor)
    }

    /// The kind of a file whose format is that of an archive.
    ///
    /// - Throws: `outOfMemory`.
    static func kind(of bytes: UnsafeRawBufferPointer, as format: ImageFormat) throws(Failure) -> Kind {
        guard format == .gzip else { return format == .zip ? .zip : .tar }
        return try GzipCursor.holdsTar(bytes) ? .compressedTar : .gzip
    }

    deinit { book_archive_close(handle) }

    private var damage: Failure {
        let format: ImageFormat = kind == .zip ? .zip : kind == .tar ? .tar : .gzip
        let name: String = kind == .xz ? "xz" : format.rawValue
        return Failure(
            .undecodable,
            "the \(name) archive is damaged or cut off (\(String(cString: book_archive_error(handle))))")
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
        let name: [UInt8] =
            kind == .gzip ? [] : Array(UnsafeRawBufferPointer(start: found.name, count: strlen(found.name)))
        return Member(
            index: count - 1, nameBytes: name, name: text(of: name), offset: headerOffset(),
            byteCount: found.byte_count < 0 ? nil : Int(found.byte_count), isFolder: found.is_folder,
            isLink: found.is_link, isEncrypted: found.is_encrypted)
    }

    /// After the last member of a tar file: whether nothing follows it, as if the file was cut off there, or more than
    /// a writer's padding, as if its last members were zeroed.
    var lacksEndMarker: Bool {
        guard kind == .tar || kind == .compressedTar else { return false }
        let rest: Int = (cursor?.position ?? bytes.count) - Int(book_archive_header_position(handle))
        // Writers fill the last record, which has the usual size or, for tapes, a power of two.
        let record: Int = max(Self.tarRecordByteCount, bytes.count & -bytes.count)
        return rest < Self.tarBlockByteCount || kind == .tar && rest >= record + 2 * Self.tarBlockByteCount
    }

    /// Other encodings come out wrong, but distinct names stay distinct.
    private func text(of name: [UInt8]) -> String {
        String(validating: name, as: UTF8.self)
            ?? String(
                String.UnicodeScalarView(
                    name.map { kind == .zip && $0 >= 0x80 ? Self.dosCharacters[Int($0) - 0x80] : Unicode.Scalar($0) }))
    }

    /// libarchive tells only where the header of a ZIP member ends.
    private func headerOffset() -> Int? {
        guard kind == .zip else { return kind == .gzip ? nil : Int(book_archive_header_position(handle)) }
        let (file, end) = (ByteView(bytes), Int(book_archive_position(handle)))
        let latest: Int = end - Self.zipHeaderByteCount
        guard latest >= 0, end <= bytes.count else { return nil }
        return (max(latest - 2 * Int(UInt16.max), 0)...latest).last { start in
            bytes[start] == UInt8(ascii: "P") && file.starts(with: "PK\u{3}\u{4}", at: start)
                && [26, 28].reduce(start) { $0 + (file.uint16(start + $1, bigEndian: false) ?? 0) } == latest
        }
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
