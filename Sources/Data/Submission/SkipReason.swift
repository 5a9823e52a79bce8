// Files beside the scans that are not submitted.

internal import ClusterModel

/// Why files below a folder or prefix are passed over that nobody misses: reasons that are counted rather than listed.
package enum SkipReason {
    package static let sideFile = "a macOS, Windows or NAS metadata file"
    package static let noImage = "not an image"
    package static let noImageName = "not named like an image"
    package static let filtered = "left out by --include or --exclude"
    package static let sinkOutput = "the output of a sink (another batch can name its pdf folder as a source)"

    /// Why a file that is not named like an image is skipped, given its first bytes; nil if it is an image all the same.
    package static func of(start: [UInt8]) -> String? {
        // Office documents and much else are ZIP files inside.
        start.withUnsafeBytes(ImageFormat.sniff)?.isArchive == false ? nil : noImage
    }

    /// What to count a file as, "*.xml"; nil for a reason that is said of each.
    package static func ending(of path: [UInt8], reason: String) -> String? {
        let name = RawPath.name(of: path)
        switch reason {
        case sideFile: return SideFile.kind(inKey: path) ?? "other"
        case noImage, noImageName, filtered, sinkOutput: break
        default: return nil
        }
        guard let dot = name.lastIndex(of: RawPath.dot), dot != name.startIndex, name.endIndex - dot <= 12 else {
            return "without an extension"
        }
        return "*" + String(decoding: name[dot...], as: UTF8.self).lowercased()
    }
}
