// What a profile asks for besides the text, page by page.

import ClusterModel
import PageFormats

/// The outputs of one job as they grow.
struct OutputCollector {
    private let kinds: [Profile.Output]
    private var bytes: [Profile.Output: [UInt8]] = [:]
    /// One for each page so far, if a self-contained PDF is wanted.
    private(set) var layers: [PageLayer] = []

    /// - Parameter outputs: doubled ones count once; the text is not made here.
    init(_ outputs: [Profile.Output]) {
        kinds = Profile.Output.allCases.filter { $0 != .text && outputs.contains($0) }
    }

    /// Takes the next page.
    ///
    /// - Throws: `tooManyBytes` when an output has grown beyond what can be stored.
    mutating func take(_ page: StoredPage) throws(Failure) {
        if kinds.contains(.pdf) { layers.append(page.textLayer) }
        for kind in kinds {
            bytes[kind, default: []] += PageFormat(rawValue: kind.rawValue)?.written(page) ?? []
            guard bytes[kind, default: []].count <= Limits.outputByteCount else {
                throw Failure(
                    .tooManyBytes, "output \(kind.rawValue) has more than \(Limits.outputByteCount >> 20) MiB")
            }
        }
    }

    /// The outputs, in the order of `Profile.Output`.
    ///
    /// - Parameter document: makes the self-contained PDF, of at most so many bytes.
    func finish(document: (Int) throws(Failure) -> [UInt8]) throws(Failure) -> [OutputBody] {
        var bytes: [Profile.Output: [UInt8]] = bytes
        if kinds.contains(.pdf) {
            // The others are stored at less than a quarter of their size, and the text as it is.
            let others: Int = bytes.values.reduce(0) { $0 + $1.count } / 4 + Limits.resultByteCount / 16
            bytes[.pdf] = try document(Limits.resultByteCount - others)
        }
        return kinds.map { OutputBody(kind: $0, bytes: bytes[$0] ?? []) }
    }
}
