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
        if kinds.contains(.pdf) { bytes[.pdf] = try document(Self.pdfByteLimit(beside: bytes.values)) }
        return kinds.map { OutputBody(kind: $0, bytes: bytes[$0] ?? []) }
    }

    /// The other outputs are stored at less than a quarter of their size, and the text as it is.
    fileprivate static func pdfByteLimit(beside others: some Sequence<[UInt8]>) -> Int {
        Limits.resultByteCount - others.reduce(0) { $0 + $1.count } / 4 - Limits.resultByteCount / 16
    }
}

extension JobResult {
    /// Makes the self-contained PDF again from the file, with the words that the pages have now.
    ///
    /// - Parameter firstPage: of this result in the file, from 1.
    package mutating func rewritePDF(from file: UnsafeRawBufferPointer, firstPage: Int, limits: RecognitionLimits)
        throws(Failure)
    {
        let layers = pages.compactMap { $0.stored?.textLayer }
        guard let index = outputs.firstIndex(where: { $0.kind == .pdf }) else { return }
        guard layers.count == pages.count else {
            return pages[0].notes.add(remark: "the PDF lacks the fallback engine's text: a page has too many words")
        }
        let byteLimit = OutputCollector.pdfByteLimit(beside: outputs.filter { $0.kind != .pdf }.map(\.bytes))
        let (bytes, remarks) = try SearchablePDF.selfContained(
            file, pages: firstPage...firstPage + pages.count - 1, layers, index: nil, limits: limits,
            byteLimit: byteLimit)
        outputs[index].bytes = bytes
        for remark in remarks where pages[0].notes.remark?.contains(remark) != true {
            pages[0].notes.add(remark: remark)
        }
    }
}
