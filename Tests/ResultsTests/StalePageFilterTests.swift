// Rows of one file that were read from different bytes.

import ClusterModel
import Results
import TestHarness
import Testing

@Suite(.computes) struct StalePageFilterTests {
    @Test(arguments: [
        ("/a.pdf", 12, FileVerdict.lacksPages), ("s3://b/a.pdf", 12, .lacksPages), ("http://h/a.pdf", 13, .lacksPages),
        ("http://h/a.pdf", 12, .whole),
    ])
    func `a part of other bytes fails its file, unless a web server may only have stamped it`(
        source: String, pageCount: Int, verdict: FileVerdict
    ) {
        let page = PageResult(
            text: "a", confidence: 90, wordCount: 1, width: 9, height: 9, dpi: 300, rotationDegrees: 0, isBlank: false)
        var filter = StalePageFilter()
        let outcomes = zip([nil, 5, 9], [1, 2, 1] as [UInt8]).map { first, content in
            var row = ExportRecord(
                job: "\(first ?? 1)", source: SourceReference(text: source), batch: "b", page: first,
                lastPage: first.map { $0 + 3 }, outcome: .done, language: "eng", attempts: 1, node: "n")
            row.result = JobResult(
                pages: Array(repeating: page, count: 4), sourceSHA256: [content], engine: "", models: "",
                profileDigest: "", node: NodeID(Bits128(high: 0, low: 1)), milliseconds: 1,
                filePageCount: content == 1 ? 12 : pageCount)
            return filter.pass(row).outcome
        }
        #expect(outcomes == [.done, verdict == .whole ? .done : .failed, .done] && filter.file.verdict == verdict)
    }
}
