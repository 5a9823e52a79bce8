// The members of an archive, each unpacked when one of its pages is asked for.

import ClusterModel
import PageFormats

/// A member that has been unpacked.
typealias OpenedMember = (location: ArchiveIndex.Location, content: MemberBytes)

/// The pages of an archive. Holds the member that was asked for last.
final class ArchivePages {
    let index: ArchiveIndex
    private let bytes: UnsafeRawBufferPointer
    private let resolution: Int?
    private let limits: RecognitionLimits
    /// The inner archives, if there are any, and the member.
    private(set) var opened: [OpenedMember]
    private var decoder: ImageDecoder?

    /// - Parameter opened: what an earlier job has unpacked of the same file.
    init(
        _ index: ArchiveIndex, of bytes: UnsafeRawBufferPointer, resolution: Int?, limits: RecognitionLimits,
        opened: [OpenedMember]
    ) {
        (self.index, self.bytes, self.resolution, self.limits, self.opened) = (index, bytes, resolution, limits, opened)
    }

    /// The decoder of a member, valid until that of another one is asked for.
    func decoder(of entry: ArchiveIndex.Entry) throws(Failure) -> ImageDecoder {
        if let failure = entry.failure { throw failure }
        if let decoder, opened.map(\.location) == entry.path { return decoder }
        decoder = nil
        opened.removeLast(opened.count - zip(opened, entry.path).prefix { $0.location == $1 }.count)
        for location in entry.path.dropFirst(opened.count) {
            opened.append((location, try content(at: location, in: opened.last?.content)))
        }
        let made = try ImageDecoder(
            opened.last?.content.bytes ?? bytes, pages: .all, resolution: resolution, limits: limits)
        decoder = made
        return made
    }

    /// The existing OCR of a member, if it has any.
    func existingOCR(of entry: ArchiveIndex.Entry) throws(Failure) -> ExistingOCR? {
        guard let (name, location) = entry.companion, try decoder(of: entry).document == nil else { return nil }
        let read = Result { () throws(Failure) -> [UInt8] in
            guard location.byteCount ?? 0 <= Companion.fileByteLimit else { throw Failure(.tooManyBytes, "") }
            let member: MemberBytes = try content(at: location, in: opened.dropLast().last?.content)
            return withExtendedLifetime(member) { Array(member.bytes) }
        }
        return ExistingOCR(name: name, imageName: entry.name, read)
    }

    /// - Parameter outer: the inner archive that has the member; nil for the file itself.
    private func content(at location: ArchiveIndex.Location, in outer: MemberBytes?) throws(Failure) -> MemberBytes {
        // A ZIP member's own header may lack what the directory says of it.
        if location.offset != nil, let direct = try? content(at: location, in: outer, isDirect: true) { return direct }
        return try content(at: location, in: outer, isDirect: false)
    }

    /// - Parameter isDirect: whether to begin at the member's header, instead of passing all before it.
    private func content(at location: ArchiveIndex.Location, in outer: MemberBytes?, isDirect: Bool) throws(Failure)
        -> MemberBytes
    {
        let reader = try ArchiveReader(
            outer?.bytes ?? bytes, as: location.kind, from: isDirect ? location.offset : nil,
            checkpoints: outer == nil ? index.checkpoints : nil)
        var member: ArchiveReader.Member?
        repeat { member = try reader.next() } while !isDirect && member.map({ $0.index < location.index }) == true
        let (content, changed) = (MemberBytes(), Failure(.undecodable, "the archive has changed"))
        guard let member else { throw changed }
        try ArchiveIndex.read(member, from: reader, into: content, limits: limits)
        guard content.count == location.byteCount ?? content.count else { throw changed }
        return content
    }
}
