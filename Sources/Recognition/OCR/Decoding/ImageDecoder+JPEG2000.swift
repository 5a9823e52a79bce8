// JPEG 2000: what leptonica does not notice or does not take.

import CImages
import ClusterModel

extension ImageDecoder {
    /// Of a code stream at least one in so many bytes is zero at the end when a copy was not finished. Empty pages have runs of
    /// zero bytes, too, but short ones.
    private static let emptyShare = 4
    private static let cmyk: Int = 12
    private static let sRGB: Int = 16

    /// Decodes a JPEG 2000: by leptonica, or by poppler where it refuses or samples have more than 8 bits.
    ///
    /// - Throws: `undecodable` where more than a twentieth of the code stream is missing.
    func decodeJPEG2000(_ header: ImageHeader) throws(Failure) -> DecodedPage {
        guard let stream = ImageHeader.codeStream(ByteView(bytes)), let length = Self.streamLength(stream) else {
            throw Failure(.undecodable, "JPEG 2000: the tiles are damaged or cut off")
        }
        var present = min(length, stream.count)
        let empty = stream.part(0, present).zeroTail
        if empty > present / Self.emptyShare { present -= empty }
        let depth = (stream.byte(42).map { Int($0 & 0x7F) } ?? 7) + 1
        let start = bytes.count - stream.count
        // Grey or three colours, and one more: images of other numbers have no alpha channel.
        let componentCount = stream.uint16(40, bigEndian: true)
        let boxes: ByteView = ByteView(bytes).part(0, start)
        var opacity: Opacity? = componentCount == 2 || componentCount == 4 ? Self.opacity(boxes) : nil
        // Some encoders do not declare the fourth channel of an RGB image.
        if opacity == nil, componentCount == 4, Self.colourSpace(boxes) == Self.sRGB { opacity = .plain }
        guard opacity == nil || componentCount == 4 else {
            throw Failure(
                .unsupportedFormat, "JPEG 2000: grey with transparency cannot be read; save it without transparency")
        }
        let hasEnd = ByteView(bytes).starts(with: [0xFF, 0xD9], at: start + length - 2)
        guard present < length || !hasEnd else { return try decode(bytes, header, depth: depth, opacity, loss: nil) }
        // Each byte is about some part of the page, or of its detail.
        var damage = PageDamage(height: header.height)
        let lost = Int((Double(length - present) / Double(length) * Double(header.height)).rounded(.up))
        damage.lose((header.height - min(lost, header.height))..<header.height)
        damage.words = "the code stream ends after \(present) of \(length) bytes"
        let loss = try damage.loss(format)
        // openjpeg wants as many bytes as the tiles announce, and the end marker behind them.
        let end = start + length
        try Self.reserve(header.neededByteCount + max(end, bytes.count) + 2)
        let whole = UnsafeMutableRawBufferPointer.allocate(byteCount: max(end + 2, bytes.count), alignment: 8)
        defer { whole.deallocate() }
        whole.copyMemory(from: bytes)
        for index in bytes.count..<whole.count { whole[index] = 0 }
        if !hasEnd { (whole[end], whole[end + 1]) = (0xFF, 0xD9) }
        return try decode(UnsafeRawBufferPointer(whole), header, depth: depth, opacity, loss: loss)
    }

    private func decode(
        _ source: UnsafeRawBufferPointer, _ header: ImageHeader, depth: Int, _ opacity: Opacity?, loss: PageDamage.Loss?
    ) throws(Failure) -> DecodedPage {
        try Self.reserve(header.neededByteCount)
        let boxes: ByteView = Self.boxes(ByteView(source))
        let isInk: Bool = Self.colourSpace(boxes) == Self.cmyk
        var attempt = depth > 8 || isInk ? Attempt(complaint: "") : Self.attempt(source) { ocr_image_decode($0, $1) }
        guard let image = attempt.image else {
            do throws(Failure) {
                var page = try PDFDocument.page(
                    ofImage: source, filter: "JPXDecode", keys: isInk ? "/ColorSpace /DeviceCMYK" : "", header,
                    limits: limits)
                if let (across, down) = Self.resolution(boxes) { page.setResolution(across: across, down: down) }
                (page.damage, page.lostShare) = (loss?.remark, loss?.share ?? 0)
                return page
            } catch {
                guard error.code == .undecodable else { throw error }
                let detail = attempt.complaint.isEmpty ? error.detail : attempt.complaint
                throw Failure(.undecodable, "\(format.rawValue): \(detail)")
            }
        }
        if let opacity {
            // leptonica keeps the channel and does not say that it is there.
            ocr_image_note_alpha(image)
            attempt.image = ocr_image_on_white(image, opacity == .multiplied)
        }
        return try page(attempt, orientation: header.orientation, damage: loss)
    }

    /// What stands before the code stream.
    static func boxes(_ file: ByteView) -> ByteView {
        file.part(0, file.count - (ImageHeader.codeStream(file)?.count ?? 0))
    }

    /// The enumerated colour space that the boxes name (ITU T.801 §M.11.7.3).
    private static func colourSpace(_ boxes: ByteView) -> Int? {
        guard let start = boxes.offset(of: "colr", within: boxes.count), boxes.byte(start + 4) == 1 else { return nil }
        return boxes.uint32(start + 7, bigEndian: true)
    }

    /// Pixels per inch of the capture, or else for display (ITU T.800 §I.5.3.7).
    static func resolution(_ boxes: ByteView) -> (across: Double, down: Double)? {
        guard let start = boxes.offset(of: "resc", within: boxes.count) ?? boxes.offset(of: "resd", within: boxes.count)
        else { return nil }
        func perInch(_ fraction: Int, _ exponent: Int) -> Double? {
            guard let over = boxes.uint16(start + fraction, bigEndian: true),
                let under = boxes.uint16(start + fraction + 2, bigEndian: true), under > 0,
                let power = boxes.byte(start + exponent).flatMap({ Double("1e\(Int8(bitPattern: $0))") })
            else { return nil }
            return Double(over) / Double(under) * power * 0.0254
        }
        guard let down = perInch(4, 12), let across = perInch(8, 13) else { return nil }
        return (across, down)
    }

    /// What an alpha channel did to the colours.
    private enum Opacity { case plain, multiplied }

    /// Whether the boxes before a code stream define an alpha channel (ITU T.800 §I.5.3.6).
    private static func opacity(_ boxes: ByteView) -> Opacity? {
        // The box tells its length before its name.
        guard let start = boxes.offset(of: "cdef", within: boxes.count), start >= 4,
            let count = boxes.uint16(start + 4, bigEndian: true),
            boxes.uint32(start - 4, bigEndian: true) == 10 + 6 * count
        else { return nil }
        for index in 0..<count {
            switch boxes.uint16(start + 8 + 6 * index, bigEndian: true) {
            case 1: return .plain
            case 2: return .multiplied
            default: continue
            }
        }
        return nil
    }

    /// Bytes of a code stream as its tile parts announce them (ITU T.800 §A.4.2); nil where they are not to be found. A tile part
    /// that does not tell its length reaches to the end.
    private static func streamLength(_ stream: ByteView) -> Int? {
        var position = 2
        for _ in 0..<1 << 18 {
            guard let marker = stream.uint16(position, bigEndian: true) else { return position }
            switch marker {
            case 0xFF90:
                guard let length = stream.uint32(position + 6, bigEndian: true) else { return position + 12 }
                if length == 0 { return max(stream.count, position + 12) }
                guard length >= 14 else { return nil }
                position += length
            case 0xFFD9: return position + 2
            case 0xFF30...0xFFFF:
                guard let length = stream.uint16(position + 2, bigEndian: true), length >= 2 else { return position }
                position += 2 + length
            // Behind the last tile part the end marker may be missing.
            default: return position
            }
        }
        return nil
    }
}
