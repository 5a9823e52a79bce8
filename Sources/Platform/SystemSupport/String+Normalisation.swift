// Unicode normalisation without ICU. Job keys and search terms depend on it.

import CUnicode
import Glibc

/// A normalisation form of Unicode (UAX #15).
package enum NormalForm: Sendable {
    case nfc, nfd, nfkc, nfkd

    fileprivate var options: UInt32 {
        let shape: utf8proc_option_t = self == .nfc || self == .nfkc ? UTF8PROC_COMPOSE : UTF8PROC_DECOMPOSE
        return shape.rawValue | UTF8PROC_STABLE.rawValue
            | (self == .nfkc || self == .nfkd ? UTF8PROC_COMPAT.rawValue : 0)
    }
}

extension String {
    /// The same text in a normalisation form.
    package func normalised(_ form: NormalForm) -> String { mapped(form.options) }

    /// The text without case and accents, for comparing names.
    package var folded: String {
        mapped(NormalForm.nfc.options | UTF8PROC_CASEFOLD.rawValue | UTF8PROC_STRIPMARK.rawValue)
    }

    private func mapped(_ options: UInt32) -> String {
        var output: UnsafeMutablePointer<UInt8>?
        let count: Int = utf8proc_map(Array(utf8), utf8.count, &output, utf8proc_option_t(options))
        defer { free(output) }
        // A string is valid UTF-8, so only a lack of memory makes it fail.
        precondition(count >= 0, "text cannot be normalised")
        return String(decoding: UnsafeBufferPointer(start: output, count: count), as: UTF8.self)
    }
}
