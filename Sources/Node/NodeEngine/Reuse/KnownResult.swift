// A result that somebody has, and whether it may stand for another job's. Nobody's word is enough: the result itself says
// of which bytes, models and profile it is, and everything is computed again from that.

import ClusterModel
import Ledger
import Wire

/// The result of a job, as a ledger or another node gives it.
struct KnownResult: Hashable, Sendable {
    let job: JobKey
    /// As the job's record says.
    let pages: PageRange
    let language: String
    /// What its record says the result's digest is; nil where the record is not here.
    let recordDigest: Bits128?
    let body: [UInt8]

    /// Whether its text is here, not in the sink of its batch only.
    var isWhole: Bool { (try? ResultCodec.decode(body, withOutputs: false))?.isWhole ?? true }

    /// The result for another job with this content: the same recognition, marked as reused, without times and costs of its own.
    ///
    /// Nil if this result is for other content, is a stub, or is damaged.
    func copy(for content: ContentKey) -> StoredResult? {
        guard var result = try? ResultCodec.decode(body), result.isWhole,
            ContentKeys.key(of: result, pages: pages, language: language) == content,
            // The index may be older than the job's existing OCR.
            !result.pages.contains(where: { [.existing, .improved].contains($0.notes.textOrigin) }),
            // The first part of a file that was split: the job has to become several itself.
            pages != .all || result.filePageCount == nil,
            recordDigest.map({ $0 == ResultCodec.digest(of: result) }) ?? true
        else { return nil }
        // Corrections belong to their job. The self-contained PDF of a corrected result is gone.
        guard result.corrections.isEmpty else { return nil }
        // The job that was recognised, not one that has a copy itself.
        result.reused = result.reused ?? job
        (result.milliseconds, result.pdfFailure) = (0, nil)
        for index in result.pages.indices {
            // Paid for once, and not by this job.
            result.pages[index].notes.fallbackReading?.costMicros = 0
            result.pages[index].notes.fallbackReading?.milliseconds = 0
            result.pages[index].notes.otherReadings = []
        }
        return try? ResultCodec.encode(result)
    }
}

extension KnownResult {
    /// Nil when the job is not done.
    init?(_ read: ReadRecord) {
        guard read.record.outcome == .done, let result = read.result else { return nil }
        self.init(
            job: read.record.key, pages: read.record.specification.pages,
            language: read.record.specification.language, recordDigest: read.record.resultDigest, body: result.body)
    }

    /// What another node says. Nil when it is about another job, or not of a done one.
    init?(_ detail: Ocr_V1_JobDetail, job: JobKey) {
        guard detail.line.job == job.description, detail.line.outcome == Outcome.done.name, detail.hasResult,
            detail.line.hasFirstPage == detail.line.hasLastPage
        else { return nil }
        self.init(
            job: job, pages: detail.line.pageRange, language: detail.line.language, recordDigest: nil,
            body: Array(detail.result))
    }
}
