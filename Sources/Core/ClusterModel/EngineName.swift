// The `engine` of a result: the software that recognised it. The content key and `verify` both read it.

/// "tesseract 5.3.0 leptonica-1.82.0", followed by " rules-3" above plain quality and " onnxruntime-1.32.0" at the best.
package struct EngineName: Hashable, Sendable {
    /// The revision of what `better` and `best` do to a page. Raise it whenever their output changes: deduplication then
    /// ignores earlier results. Those of revision 1 do not name it.
    private static let rulesRevision: Int = 7
    private static let rulesPrefix: String = " rules-"
    private static let runtimePrefix: String = " onnxruntime-"

    /// The libraries and rules. Results are interchangeable only if these are equal.
    package let recogniser: String
    /// The version of ONNX Runtime. Like the processor, it changes only the rounding.
    package let runtime: String?

    /// - Parameter libraries: Tesseract and Leptonica with their versions.
    package init(libraries: String, quality: Profile.Quality, runtime: String? = nil) {
        recogniser = quality == .plain ? libraries : "\(libraries)\(Self.rulesPrefix)\(Self.rulesRevision)"
        self.runtime = runtime
    }

    /// Parses `JobResult.engine`.
    package init(_ text: String) {
        let start: String.Index? = text.lastIndex(of: " ").flatMap {
            text[$0...].hasPrefix(Self.runtimePrefix) ? $0 : nil
        }
        recogniser = String(text[..<(start ?? text.endIndex)])
        runtime = start.map { String(text[$0...].dropFirst(Self.runtimePrefix.count)) }
    }

    /// Whether the text is Tesseract's as it is.
    package var isPlain: Bool { !recogniser.contains(Self.rulesPrefix) }

    package var text: String { recogniser + (runtime.map { Self.runtimePrefix + $0 } ?? "") }
}
