// Files beside the scans that are not submitted.

internal import ClusterModel
internal import PageFormats

/// Why files below a folder or prefix are passed over that nobody misses: reasons that are counted rather than listed.
package enum SkipReason {
    package static let sideFile = "a macOS, Windows or NAS metadata file"
    package static let noImage = "not an image"
    package static let existingOCR = "the OCR of an image, and no job of its own"
    package static let noImageName = "not named like an image"
    package static let filtered = "left out by --include or --exclude"
    package static let sinkOutput = "the output of a sink (another batch can name its pdf folder as a source)"

    /// Extensions of what lies beside scans by the million, so that no request is spent on an object with one.
    private static let textEndings: Set<String> = Set(
        "alto csv hocr htm html json jsonl log md md5 sha1 sha256 tsv txt xml xmp zst".split(separator: " ")
            .map { "*." + $0 })

    /// Whether an object is named like a text file.
    static func isNamedLikeText(_ key: [UInt8]) -> Bool { textEndings.contains(ending(of: key, reason: noImage) ?? "") }

    /// Why a file that is not named like an image is skipped, given its first bytes; nil if it is an image all the same.
    package static func of(_ path: [UInt8], start: [UInt8]) -> String? {
        guard let format = start.prefix(ImageFormat.sniffByteCount).withUnsafeBytes(ImageFormat.sniff) else {
            return PageMarkup(of: start) == nil || PageMarkup.isUnrelated(start) ? noImage : existingOCR
        }
        // Office documents and much else are ZIP files inside, but have an extension. A number is none.
        let parts: [ArraySlice<UInt8>] = RawPath.name(of: path).split(separator: RawPath.dot)
        let isBare: Bool =
            RawPath.name(of: path).first != RawPath.dot
            && (parts.count == 1 || parts.last?.allSatisfy { (0x30...0x39).contains($0) } == true)
        return format.isArchive && !isBare ? noImage : nil
    }

    /// What to count a file as, "*.xml"; nil for a reason that is said of each.
    package static func ending(of path: [UInt8], reason: String) -> String? {
        let name = RawPath.name(of: path)
        switch reason {
        case sideFile: return SideFile.kind(inKey: path) ?? "other"
        case noImage, existingOCR, noImageName, filtered, sinkOutput: break
        default: return nil
        }
        guard let dot = name.lastIndex(of: RawPath.dot), dot != name.startIndex, name.endIndex - dot <= 12 else {
            return "without an extension"
        }
        return "*" + String(decoding: name[dot...], as: UTF8.self).lowercased()
    }
}
