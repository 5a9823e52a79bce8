// Decodes images, including those that Leptonica rejects or warns about: the intact part is recovered, and the loss is
// measured.

import CTesseract
import ClusterModel
import Glibc

extension ImageDecoder {
    /// What a decoder made of bytes, and what it said first.
    struct Attempt {
        var image: OpaquePointer?
        var complaint: String
    }

    /// Calls a decoder and keeps back what it prints.
    static func attempt(
        _ source: UnsafeRawBufferPointer, _ body: (UnsafePointer<UInt8>?, Int) -> OpaquePointer?
    ) -> Attempt {
        var message = [CChar](repeating: 0, count: 400)
        ocr_messages_begin()
        let image = body(source.baseAddress?.assumingMemoryBound(to: UInt8.self), source.count)
        ocr_messages_end(&message, message.count)
        return Attempt(image: image, complaint: text(message))
    }

    /// Gives leptonica a file that was corrected here.
    private static func attempt(corrected file: [UInt8]) -> Attempt {
        file.withUnsafeBytes { attempt($0) { ocr_image_decode($0, $1) } }
    }

    /// Decodes a page of a TIFF: by leptonica where it can, whose pixels are those of ever; else by libtiff.
    func decodeTIFF(_ directory: TIFFDirectory, from source: UnsafeRawBufferPointer) throws(Failure) -> DecodedPage {
        let offset = UInt64(directory.offset)
        // leptonica refuses tiles; whatever it can read is left to it.
        var attempt = Self.attempt(source) { start, count in
            directory.isTiled
                ? ocr_image_decode_tiff_rgba(start, count, offset, directory.hasAlpha, true)
                : ocr_image_decode_tiff(start, count, offset)
        }
        if let image = attempt.image, directory.hasAlpha, !directory.isTiled {
            // libtiff multiplies the colours itself where there are three.
            attempt.image = ocr_image_on_white(image, directory.isMultiplied || directory.samplesPerPixel > 2)
        }
        if attempt.image == nil, directory.hasPackedSamples {
            try Self.reserve(8 * directory.width * directory.height)
            attempt = Self.attempt(source) { ocr_image_decode_tiff_packed($0, $1, offset) }
            return try page(attempt, orientation: directory.orientation, damage: nil)
        }
        if attempt.image == nil, let kind = directory.unsupportedKind { throw unsupported(kind) }
        var loss: PageDamage.Loss?
        // Its RGBA reader knows all of this.
        let isOfLibtiff = directory.isTiled || attempt.image == nil
        if attempt.image == nil || !attempt.complaint.isEmpty {
            var damage = PageDamage(height: directory.height)
            _ = Self.attempt(source) { start, count in
                damage.examine { ocr_tiff_examine(start, count, offset, $0) }
                return nil
            }
            do throws(Failure) {
                loss = try damage.loss(format)
                if attempt.image == nil {
                    try Self.reserve(8 * directory.width * directory.height)
                    attempt.image =
                        Self.attempt(source) { start, count in
                            ocr_image_decode_tiff_rgba(start, count, offset, directory.hasAlpha, loss == nil)
                        }.image
                }
            } catch {
                if let image = attempt.image { ocr_image_free(image) }
                throw error
            }
            if let image = attempt.image { damage.examine { ocr_image_whiten(image, $0) } }
        }
        var page = try page(attempt, orientation: directory.orientation, damage: loss)
        if !isOfLibtiff { page.picture = directory.picture }
        return page
    }

    /// Decodes the only page of any other format.
    func decodeSingle(_ header: ImageHeader) throws(Failure) -> DecodedPage {
        if format == .jpeg2000 { return try decodeJPEG2000(header) }
        let white: [UInt8] = [0xFF, 0xFF, 0xFF]
        if let offset = header.transparentColourOffset, offset + white.count <= bytes.count,
            !ByteView(bytes).starts(with: white, at: offset)
        {
            var opaque = Array(bytes)
            opaque.replaceSubrange(offset..<offset + white.count, with: white)
            return try page(Self.attempt(corrected: opaque), orientation: header.orientation, damage: nil)
        }
        if format == .png, let key = PNGColourKey(ByteView(bytes)) {
            try Self.reserve(header.neededByteCount + bytes.count)
            let opaque = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes.count - key.chunk.count, alignment: 8)
            defer { opaque.deallocate() }
            opaque.copyMemory(from: ByteView(bytes).part(0, key.chunk.lowerBound).bytes)
            UnsafeMutableRawBufferPointer(rebasing: opaque[key.chunk.lowerBound...])
                .copyMemory(from: ByteView(bytes).part(key.chunk.upperBound).bytes)
            return try decode(UnsafeRawBufferPointer(opaque), header, transparent: key.colour)
        }
        if format == .webp { return try decode(withoutUnusedZeros(header), header) }
        return try decode(format == .jpeg ? Self.withoutEmptyEnd(bytes) : bytes, header)
    }

    private func decode(
        _ source: UnsafeRawBufferPointer, _ header: ImageHeader, transparent: UInt32? = nil
    ) throws(Failure) -> DecodedPage {
        var attempt = Self.attempt(source) { ocr_image_decode($0, $1) }
        if attempt.image == nil, let kind = header.unsupportedKind { throw unsupported(kind) }
        // leptonica overlooks what libjpeg says after the last row.
        if format == .jpeg, !attempt.complaint.isEmpty, let image = attempt.image {
            ocr_image_free(image)
            attempt.image = nil
        }
        var damage = PageDamage(height: header.height)
        var loss: PageDamage.Loss?
        if attempt.image == nil {
            try Self.reserve(2 * header.neededByteCount)
            if let repaired = repair(source, header, &damage) {
                if format == .png, !attempt.complaint.isEmpty { damage.words = attempt.complaint }
                do throws(Failure) {
                    loss = try damage.loss(format)
                } catch {
                    ocr_image_free(repaired)
                    throw error
                }
                // These formats do not decode lost rows as white.
                if format == .jpeg || format == .webp { damage.examine { ocr_image_whiten(repaired, $0) } }
                attempt.image = repaired
            }
        }
        if let transparent, let image = attempt.image { ocr_image_whiten_colour(image, transparent) }
        // Tesseract itself sees to the alpha channel of a PNG.
        if format == .webp, let image = attempt.image { attempt.image = ocr_image_on_white(image, false) }
        return try page(attempt, orientation: header.orientation, damage: loss)
    }

    /// Recovers the readable part of an image that Leptonica rejected, and records the loss in `damage`. Returns nil if
    /// nothing can be recovered.
    private func repair(
        _ source: UnsafeRawBufferPointer, _ header: ImageHeader, _ damage: inout PageDamage
    ) -> OpaquePointer? {
        switch format {
        case .jpeg:
            _ = Self.attempt(source) { start, count in
                damage.examine { ocr_jpeg_examine(start, count, $0) }
                return nil
            }
            return Self.attempt(source) { ocr_image_decode_damaged_jpeg($0, $1) }.image
        case .png:
            var count = 0
            let start = source.baseAddress?.assumingMemoryBound(to: UInt8.self)
            guard let repaired = damage.examine({ ocr_png_mended(start, source.count, &count, $0) }) else { return nil }
            defer { free(repaired) }
            return Self.attempt(UnsafeRawBufferPointer(start: repaired, count: count)) { ocr_image_decode($0, $1) }
                .image
        case .webp:
            return Self.attempt(source) { start, count in
                damage.examine { ocr_image_decode_damaged_webp(start, count, $0) }
            }.image
        case .bmp:
            guard let plain = BitmapFile(source, header)?.plain(&damage) else { return nil }
            return Self.attempt(corrected: plain).image
        case .pnm:
            let whole: [UInt8]? = ImageHeader.pnmWhole(ByteView(source), header, &damage)
            if let whole, let image = Self.attempt(corrected: whole).image { return image }
            let scaled: [UInt8]? =
                whole.map { $0.withUnsafeBytes { ImageHeader.pnmOfEightBits(ByteView($0), header) } }
                ?? ImageHeader.pnmOfEightBits(ByteView(source), header)
            return scaled.flatMap { Self.attempt(corrected: $0).image }
        case .gif:
            // Decodes only if nothing but the trailer is missing.
            return Self.attempt(corrected: Array(source) + [0x3B]).image
        case .tiff, .jpeg2000, .pdf, .jpegXL, .heic, .avif, .djvu, .zip, .tar, .gzip: return nil
        }
    }

    /// The page that a decoder gave.
    ///
    /// - Throws: `undecodable` if it gave none, `outOfMemory`, `tooManyPixels`.
    func page(_ attempt: Attempt, orientation: Orientation, damage: PageDamage.Loss?) throws(Failure) -> DecodedPage {
        guard let image = attempt.image else {
            let detail = attempt.complaint.isEmpty ? "the image cannot be decoded" : attempt.complaint
            throw Failure(.undecodable, "\(format.rawValue): \(detail)")
        }
        var page = try DecodedPage(image: image, orientation: orientation)
        // The header may have said something else than what the decoder made of it.
        try ImageHeader.checkSize(width: page.width, height: page.height, limits: limits)
        if !isAsStored, !keepsPixelShape { try page.makeSquare(limits: limits) }
        (page.damage, page.lostShare) = (damage?.remark, damage?.share ?? 0)
        return page
    }

    /// The failure for a sound image of a kind that no decoder takes. Inside a PDF it is a part of the page that is lost.
    private func unsupported(_ kind: String) -> Failure {
        Failure(
            isAsStored ? .undecodable : .unsupportedFormat,
            "\(format.rawValue): \(kind) cannot be read; convert the image to PNG")
    }

    /// A null Pix does not say whether memory or the image is at fault: see to memory first.
    static func reserve(_ byteCount: Int) throws(Failure) {
        guard ocr_can_allocate(byteCount) else {
            throw Failure(.outOfMemory, "\(byteCount >> 20) MiB for the pixels of the page cannot be allocated")
        }
    }

    /// Whether libjpeg notices damage in a JPEG whose header is sound and within the limits.
    static func isDamaged(jpeg bytes: UnsafeRawBufferPointer, limits: RecognitionLimits) -> Bool {
        guard let header = try? ImageHeader.read(bytes, as: .jpeg, limits: limits) else { return false }
        var damage = PageDamage(height: header.height)
        damage.examine { ocr_jpeg_examine(bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), bytes.count, $0) }
        return !damage.isEmpty
    }

    /// A WebP without the zero bytes of an unfinished copy. Empty paper at the foot of a page is packed to zeros, too, but then
    /// the decoder needs all of them.
    private func withoutUnusedZeros(_ header: ImageHeader) -> UnsafeRawBufferPointer {
        // More than an encoder adds at the end, or a decoder reads ahead.
        let slack = 32
        let file = ByteView(bytes).part(0, 8 + (ByteView(bytes).uint32(4, bigEndian: false) ?? 0))
        let zeros = file.zeroTail
        guard zeros > 2 * slack else { return bytes }
        var damage = PageDamage(height: header.height)
        guard let image = repair(file.part(0, file.count - slack).bytes, header, &damage) else { return bytes }
        ocr_image_free(image)
        return damage.isEmpty ? file.part(0, file.count - zeros).bytes : bytes
    }

    /// A JPEG without zero bytes at its end, unless they stand behind the end marker. A copy that was begun and not finished has
    /// them in place of the rest, and decoders take them for pixels.
    private static func withoutEmptyEnd(_ bytes: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        let count = bytes.count - ByteView(bytes).zeroTail
        guard bytes.count - count >= 64, count >= 2, bytes[count - 2] != 0xFF || bytes[count - 1] != 0xD9 else {
            return bytes
        }
        return UnsafeRawBufferPointer(rebasing: bytes[..<count])
    }
}
