// Frames as bytes: payload length (4 bytes), kind (1 byte), payload; integers little-endian, strings and lists with a
// 4-byte count before them. The two messages of the handshake, which precedes every image, are JSON. Both ends are one
// binary, so there is no evolution; yet a worker that decodes hostile images may send anything: every length is bounded
// before it is believed, and nothing here traps.

import ClusterModel
import FoundationEssentials

/// Why bytes are not a frame.
package enum FrameError: Error, Hashable, Sendable {
    case unknownKind(UInt8)
    case tooLong(kind: UInt8, byteCount: UInt32)
    case malformed(kind: UInt8)

    package var text: String {
        switch self {
        case .unknownKind(let kind): "a message of unknown kind \(kind)"
        case .tooLong(let kind, let byteCount): "a message of kind \(kind) that claims \(byteCount) bytes"
        case .malformed(let kind): "a malformed message of kind \(kind)"
        }
    }
}

extension Frame {
    /// Bytes of length and kind.
    static let headerByteCount = 5
    /// Bound of every frame but results and pictures.
    static let smallByteCount: UInt32 = 64 << 10
    /// Of a job with its word lists, and of a piece of a PDF.
    static let largeByteCount: UInt32 = 1 << 20

    enum Kind: UInt8 {
        case hello = 1
        case job = 2
        case ready = 16
        case page = 17
        case languages = 18
        case result = 19
        case failure = 20
        case pageCount = 21
        case engineDiffers = 22
        case picture = 23
        case document = 24

        var longestPayload: UInt32 {
            switch self {
            case .hello, .ready, .languages, .engineDiffers: Frame.smallByteCount
            case .job: Frame.largeByteCount + UInt32(Limits.resultByteCount)
            case .document: Frame.largeByteCount
            case .page, .pageCount: 4
            case .picture: UInt32(Limits.pagePictureByteCount) + 4
            case .result: UInt32(Limits.resultByteCount) + 16
            case .failure: UInt32(Limits.failureDetailByteCount) + 2
            }
        }
    }

    var kind: Kind {
        switch self {
        case .hello: .hello
        case .job: .job
        case .ready: .ready
        case .page: .page
        case .pageCount: .pageCount
        case .languages: .languages
        case .engineDiffers: .engineDiffers
        case .result: .result
        case .failure: .failure
        case .picture: .picture
        case .document: .document
        }
    }

    /// The frame's bytes with their header.
    package var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.bytes = [0, 0, 0, 0, kind.rawValue]
        switch self {
        case .hello(let hello): writer.bytes += (try? JSONEncoder().encode(hello)) ?? Data()
        case .job(let request): request.write(to: &writer)
        case .ready(let ready): writer.bytes += (try? JSONEncoder().encode(ready)) ?? Data()
        case .page(let page): writer.integer(page)
        case .pageCount(let count): writer.integer(count)
        case .languages(let names):
            writer.integer(UInt32(names.count))
            for name in names { writer.string(name) }
        case .engineDiffers(let detail): writer.string(detail)
        case .result(let result):
            writer.integer(result.digest.high)
            writer.integer(result.digest.low)
            writer.bytes += result.body
        case .failure(let failure):
            writer.integer(failure.code.rawValue)
            writer.bytes += Array(failure.detail.utf8)
        case .picture(let page, let bytes):
            writer.integer(page)
            writer.bytes += bytes
        case .document(let bytes): writer.bytes += bytes
        }
        let length = UInt32(clamping: writer.bytes.count - Frame.headerByteCount)
        for index in 0..<4 { writer.bytes[index] = UInt8(truncatingIfNeeded: length >> (8 * UInt32(index))) }
        return writer.bytes
    }

    /// Length and kind of a header, checked against the kind's bound.
    static func header(_ bytes: ArraySlice<UInt8>) throws(FrameError) -> (kind: Kind, byteCount: Int) {
        var reader = ByteReader(bytes)
        guard let length = reader.integer(UInt32.self), let rawKind = reader.integer(UInt8.self) else {
            throw .malformed(kind: 0)
        }
        guard let kind = Kind(rawValue: rawKind) else { throw .unknownKind(rawKind) }
        guard length <= kind.longestPayload else { throw .tooLong(kind: rawKind, byteCount: length) }
        return (kind, Int(length))
    }

    /// A frame from its whole payload.
    static func decode(_ kind: Kind, _ payload: ArraySlice<UInt8>) throws(FrameError) -> Frame {
        var reader = ByteReader(payload)
        let frame: Frame? =
            switch kind {
            case .hello: (try? JSONDecoder().decode(WorkerHello.self, from: Data(reader.rest()))).map(Frame.hello)
            case .job: WorkerRequest(from: &reader).map(Frame.job)
            case .ready: (try? JSONDecoder().decode(WorkerReady.self, from: Data(reader.rest()))).map(Frame.ready)
            case .page: reader.integer(UInt32.self).map(Frame.page)
            case .pageCount: reader.integer(UInt32.self).map(Frame.pageCount)
            case .languages: languages(from: &reader)
            case .engineDiffers: reader.string().map(Frame.engineDiffers)
            case .result: result(from: &reader)
            case .failure: failure(from: &reader)
            case .picture: reader.integer(UInt32.self).map { .picture($0, Array(reader.rest())) }
            case .document: .document(Array(reader.rest()))
            }
        guard let frame, reader.isAtEnd else { throw .malformed(kind: kind.rawValue) }
        return frame
    }

    private static func languages(from reader: inout ByteReader) -> Frame? {
        guard let count = reader.integer(UInt32.self), count <= 1_024 else { return nil }
        var names: [String] = []
        for _ in 0..<count {
            guard let name = reader.string() else { return nil }
            names.append(name)
        }
        return .languages(names)
    }

    private static func result(from reader: inout ByteReader) -> Frame? {
        guard let high = reader.integer(UInt64.self), let low = reader.integer(UInt64.self) else { return nil }
        return .result(StoredResult(digest: Bits128(high: high, low: low), body: Array(reader.rest())))
    }

    private static func failure(from reader: inout ByteReader) -> Frame? {
        guard let raw = reader.integer(UInt16.self), let code = Failure.Code(rawValue: raw),
            let detail = String(validating: reader.rest(), as: UTF8.self)
        else { return nil }
        return .failure(Failure(code, detail))
    }
}
