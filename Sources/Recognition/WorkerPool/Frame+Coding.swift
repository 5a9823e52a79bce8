// Frames as bytes: payload length (4 bytes), kind (1 byte), payload; integers are little-endian. Structures are JSON,
// but the bytes of results, pictures and documents are sent as they are. Both ends are one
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
    private static let languageLimit: Int = 1_024
    /// Separates the JSON of a job, which has no line feed, from its existing OCR or its revised result.
    private static let jsonEnd: UInt8 = 0x0A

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
        var bytes: [UInt8] = [0, 0, 0, 0, kind.rawValue]
        switch self {
        case .hello(let hello): bytes.append(json: hello)
        case .job(var request):
            let attachment: [UInt8] = request.existingOCR?.bytes ?? request.revisedResult
            request.existingOCR?.bytes = []
            bytes.append(json: request)
            bytes += [Self.jsonEnd] + attachment
        case .ready(let ready): bytes.append(json: ready)
        case .page(let number), .pageCount(let number): bytes += number.littleEndianBytes
        case .languages(let names): bytes.append(json: names)
        case .engineDiffers(let detail): bytes += detail.utf8
        case .result(let result): bytes += result.digest.bytes + result.body
        case .failure(let failure): bytes += failure.code.rawValue.littleEndianBytes + failure.detail.utf8
        case .picture(let page, let picture): bytes += page.littleEndianBytes + picture
        case .document(let piece): bytes += piece
        }
        bytes.replaceSubrange(..<4, with: UInt32(clamping: bytes.count - Self.headerByteCount).littleEndianBytes)
        return bytes
    }

    /// Length and kind of a header, checked against the kind's bound.
    static func header(_ bytes: ArraySlice<UInt8>) throws(FrameError) -> (kind: Kind, byteCount: Int) {
        guard let length = UInt32(littleEndianBytes: bytes.dropLast()), let rawKind = bytes.last else {
            throw .malformed(kind: 0)
        }
        guard let kind = Kind(rawValue: rawKind) else { throw .unknownKind(rawKind) }
        guard length <= kind.longestPayload else { throw .tooLong(kind: rawKind, byteCount: length) }
        return (kind, Int(length))
    }

    /// A frame from its whole payload.
    static func decode(_ kind: Kind, _ payload: ArraySlice<UInt8>) throws(FrameError) -> Frame {
        let frame: Frame? =
            switch kind {
            case .hello: payload.json().map(Frame.hello)
            case .job: job(from: payload)
            case .ready: payload.json().map(Frame.ready)
            case .page: UInt32(littleEndianBytes: payload).map(Frame.page)
            case .pageCount: UInt32(littleEndianBytes: payload).map(Frame.pageCount)
            case .languages:
                payload.json().flatMap { (names: [String]) in names.count <= languageLimit ? .languages(names) : nil }
            case .engineDiffers: String(validating: payload, as: UTF8.self).map(Frame.engineDiffers)
            case .result:
                Bits128(bytes: payload.prefix(16)).map {
                    .result(StoredResult(digest: $0, body: Array(payload.dropFirst(16))))
                }
            case .failure: failure(from: payload)
            case .picture:
                UInt32(littleEndianBytes: payload.prefix(4)).map { .picture($0, Array(payload.dropFirst(4))) }
            case .document: .document(Array(payload))
            }
        guard let frame else { throw .malformed(kind: kind.rawValue) }
        return frame
    }

    private static func job(from payload: ArraySlice<UInt8>) -> Frame? {
        guard let end = payload.firstIndex(of: jsonEnd), var request: WorkerRequest = payload[..<end].json() else {
            return nil
        }
        let attachment = Array(payload[(end + 1)...])
        if request.existingOCR == nil {
            request.revisedResult = attachment
        } else {
            request.existingOCR?.bytes = attachment
        }
        return .job(request)
    }

    private static func failure(from payload: ArraySlice<UInt8>) -> Frame? {
        guard let code = UInt16(littleEndianBytes: payload.prefix(2)).flatMap(Failure.Code.init(rawValue:)),
            let detail = String(validating: payload.dropFirst(2), as: UTF8.self)
        else { return nil }
        return .failure(Failure(code, detail))
    }
}

/// As the texts of its `storedOptions`, in their order.
extension Profile: Codable {
    package init(from decoder: any Decoder) throws {
        self.init()
        var texts = try decoder.unkeyedContainer()
        for option in Self.storedOptions where try !option.set(&self, texts.decode(String.self)) {
            throw DecodingError.dataCorruptedError(in: texts, debugDescription: "an invalid value of an option")
        }
    }

    package func encode(to encoder: any Encoder) throws {
        try Self.storedOptions.map { $0.text(self) }.encode(to: encoder)
    }
}

extension FixedWidthInteger {
    fileprivate var littleEndianBytes: [UInt8] { withUnsafeBytes(of: littleEndian, Array.init) }

    /// Nil for any other number of bytes than its own.
    fileprivate init?(littleEndianBytes bytes: ArraySlice<UInt8>) {
        guard bytes.count == Self.bitWidth / 8 else { return nil }
        self.init(littleEndian: bytes.withUnsafeBytes { $0.loadUnaligned(as: Self.self) })
    }
}

extension [UInt8] {
    fileprivate mutating func append(json value: some Encodable) {
        self += (try? JSONEncoder().encode(value)) ?? Data()
    }
}

extension ArraySlice<UInt8> {
    fileprivate func json<Value: Decodable>() -> Value? { try? JSONDecoder().decode(Value.self, from: Data(self)) }
}
