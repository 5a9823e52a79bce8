// Images whose bytes a PDF can hold as they are: JPEG, JPEG 2000, plain PNG, and a TIFF page in one strip of Group 4.

import ClusterModel

/// An image as a stream of a PDF.
struct PDFImage {
    /// The entries of its dictionary.
    let keys: String
    let bytes: [UInt8]
    let width: Int
    let height: Int
    var orientation: Orientation = .upright
    /// An ICC profile and its number of components, in place of a colour space among the keys.
    var profile: (bytes: [UInt8], componentCount: Int)?

    private static let deviceSpaces: [Int: String] = [1: "/DeviceGray", 3: "/DeviceRGB", 4: "/DeviceCMYK"]
    private static let profileSpaces: [Int: String] = [1: "GRAY", 3: "RGB ", 4: "CMYK"]

    /// A page of a file; nil where it must be encoded again.
    ///
    /// - Parameter isArchival: takes only what PDF/A-2 allows under an sRGB output intent.
    static func wrapping(page number: Int, of decoder: ImageDecoder, isArchival: Bool) -> PDFImage? {
        let view = ByteView(decoder.bytes)
        if let directory = decoder.directory(ofPage: number) { return fax(view, directory) }
        guard let header = decoder.header else { return nil }
        var image: PDFImage? =
            switch decoder.format {
            case .jpeg: jpeg(view, header, isArchival: isArchival)
            case .jpeg2000: jpeg2000(view, header, isArchival: isArchival)
            case .png: png(view, header)
            default: nil
            }
        image?.orientation = header.orientation
        return image
    }

    private init(_ keys: String, _ bytes: [UInt8], width: Int, height: Int) {
        self.keys = "/Width \(width) /Height \(height) " + keys
        (self.bytes, self.width, self.height) = (bytes, width, height)
    }

    private static func jpeg(_ view: ByteView, _ header: ImageHeader, isArchival: Bool) -> PDFImage? {
        var (position, componentCount, isAdobe, profile) = (2, 0, false, [UInt8]())
        while view.byte(position) == 0xFF, let marker = view.byte(position + 1), marker != 0xDA {
            guard let length = view.uint16(position + 2, bigEndian: true), length >= 2 else { return nil }
            let segment: ByteView = view.part(position + 4, length - 2)
            // Readers know Huffman-coded frames of 8 bits, baseline or progressive.
            if (0xC0...0xC2).contains(marker), segment.byte(0) == 8 { componentCount = Int(segment.byte(5) ?? 0) }
            if marker == 0xEE, segment.starts(with: "Adobe") { isAdobe = true }
            if marker == 0xE2, segment.starts(with: "ICC_PROFILE") { profile += segment.part(14).bytes }
            position += marker == 0xFF ? 1 : 2 + length
        }
        guard let space = deviceSpaces[componentCount], componentCount != 4 || !isArchival else { return nil }
        let hasProfile: Bool =
            !isArchival && profile.count > 128
            && profile[16..<20].elementsEqual(profileSpaces[componentCount, default: ""].utf8)
        var image = PDFImage(
            "/Filter /DCTDecode /BitsPerComponent 8" + (hasProfile ? "" : " /ColorSpace \(space)")
                // Adobe's programs write inks inverted.
                + (componentCount == 4 && isAdobe ? " /Decode [1 0 1 0 1 0 1 0]" : ""), Array(view.bytes),
            width: header.width, height: header.height)
        if hasProfile { image.profile = (profile, componentCount) }
        return image
    }

    private static func jpeg2000(_ view: ByteView, _ header: ImageHeader, isArchival: Bool) -> PDFImage? {
        // A bare code stream has no colour space, readers disagree on alpha channels, and few know high-throughput blocks.
        guard let stream = ImageHeader.codeStream(view), stream.count < view.count,
            [1, 3].contains(stream.uint16(40, bigEndian: true)), (stream.uint16(6, bigEndian: true) ?? 0) & 0x4000 == 0,
            !isArchival || isPlainJP2(view.part(0, view.count - stream.count))
        else { return nil }
        return PDFImage("/Filter /JPXDecode", Array(view.bytes), width: header.width, height: header.height)
    }

    /// Whether the boxes before a code stream give all channels one depth, and one colour space that PDF/A allows.
    private static func isPlainJP2(_ boxes: ByteView) -> Bool {
        let colours: [Int] = (0..<boxes.count).filter { boxes.starts(with: "colr", at: $0) }
        guard boxes.starts(with: "jp2 ", at: 20), colours.count == 1, let colour = colours.first,
            !(0..<boxes.count).contains(where: { boxes.starts(with: "bpcc", at: $0) })
        else { return false }
        // An ICC profile, or sRGB, grey or sYCC by number.
        return boxes.byte(colour + 4) == 2
            || boxes.byte(colour + 4) == 1 && [16, 17, 18].contains(boxes.uint32(colour + 7, bigEndian: true))
    }

    private static func png(_ view: ByteView, _ header: ImageHeader) -> PDFImage? {
        guard let depth = view.byte(24), let kind = view.byte(25), [0, 2, 3].contains(kind), view.byte(28) == 0 else {
            return nil
        }
        var (position, samples, palette) = (8, [UInt8](), [UInt8]())
        while let length = view.uint32(position, bigEndian: true), !view.starts(with: "IEND", at: position + 4) {
            if view.starts(with: "tRNS", at: position + 4) { return nil }
            if view.starts(with: "IDAT", at: position + 4) { samples += view.part(position + 8, length).bytes }
            if view.starts(with: "PLTE", at: position + 4) { palette = Array(view.part(position + 8, length).bytes) }
            position += 12 + length
        }
        let indexed: String = "[/Indexed /DeviceRGB \(palette.count / 3 - 1) <\(HexText.text(palette))>]"
        return PDFImage(
            "/Filter /FlateDecode /BitsPerComponent \(depth) /ColorSpace "
                + (kind == 3 ? indexed : kind == 2 ? "/DeviceRGB" : "/DeviceGray")
                + " /DecodeParms << /Predictor 15 /Colors \(kind == 2 ? 3 : 1) /BitsPerComponent \(depth) "
                + "/Columns \(header.width) >>", samples, width: header.width, height: header.height)
    }

    private static func fax(_ view: ByteView, _ directory: TIFFDirectory) -> PDFImage? {
        guard directory.compression == 4, !directory.isTiled, directory.width > 0, directory.height > 0,
            let offset = directory.stripOffset, let count = directory.stripByteCount, count > 0,
            view.part(offset, count).count == count
        else { return nil }
        var bytes = Array(view.part(offset, count).bytes)
        if directory.isBitReversed { bytes = bytes.map { byte in (0..<8).reduce(0) { $0 << 1 | byte >> $1 & 1 } } }
        var image = PDFImage(
            "/Filter /CCITTFaxDecode /BitsPerComponent 1 /ColorSpace /DeviceGray /DecodeParms << /K -1 "
                + "/Columns \(directory.width) /Rows \(directory.height) /BlackIs1 \(directory.photometric == 1) >>",
            bytes,
            width: directory.width, height: directory.height)
        image.orientation = directory.orientation
        return image
    }
}
