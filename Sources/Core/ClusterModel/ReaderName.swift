// Validates the names of fallback OCR engines, as given in cluster.conf and on the command line.

/// The rules for a fallback engine's name, which becomes part of the names of files and batches.
package enum ReaderName {
    package static let byteCount = 40
    private static let bytes = Set("abcdefghijklmnopqrstuvwxyz0123456789_-".utf8)

    /// 1 to 40 small letters, digits, `_` and `-`, not beginning with `-`.
    package static func isValid(_ name: String) -> Bool {
        (1...byteCount).contains(name.utf8.count) && name.utf8.allSatisfy { bytes.contains($0) } && !name.hasPrefix("-")
    }
}
