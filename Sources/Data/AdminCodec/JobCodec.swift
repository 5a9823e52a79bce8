// Encodes queries for jobs, and decodes the jobs and their results.

import ClusterModel
import Reports
import Results
import Wire

extension Ocr_V1_JobsRequest {
    package init(_ query: JobQuery) {
        self.init()
        if let name = query.batch { batch = name }
        if let state = query.state { outcome = state.rawValue }
        if let below = query.below { threshold = below }
        limit = UInt64(clamping: query.limit ?? 0)
    }
}

extension JobLine {
    package init(_ message: Ocr_V1_JobLine) {
        self.init()
        job = message.job
        source = SourceReference(bytes: Array(message.source))
        batch = message.batch
        firstPage = message.hasFirstPage ? Int(message.firstPage) : nil
        lastPage = message.hasLastPage ? Int(message.lastPage) : nil
        running = message.running
        priority = Int(message.priority)
        attempts = Int(message.attempts)
        failure = message.hasFailure ? FailureReport(message.failure) : nil
        damage = message.hasDamage ? message.damage : nil
        part = message.part
        (isRejected, correctionCount) = (message.isRejected, Int(message.correctionCount))
        if message.hasDamage { unreadCodes = message.unreadCodes }
        review = message.hasConfidence ? PageReview(message) : nil
    }
}

extension FailureReport {
    package init(_ message: Ocr_V1_FailureMessage) {
        self.init()
        code = message.code
        detail = message.detail
    }
}

extension PageReview {
    package init(_ message: Ocr_V1_JobLine) {
        self.init()
        confidence = message.confidence
        lowConfidencePages = message.poorPages.map { Int($0) }
        unreadInkPages = message.unreadInkPages.map { Int($0) }
        quality = message.hasQuality ? message.quality : nil
        ambiguousPages = message.ambiguousPages.map { Int($0) }
        pages = message.reviewed.map {
            let cause: ErrorEstimate.Cause = ErrorEstimate.Cause(rawValue: $0.cause) ?? .words
            return ReviewedPage(number: Int($0.number), estimate: ErrorEstimate(rate: $0.errorRate, cause: cause))
        }
        guard pages.isEmpty else { return }
        // A node of 0.4 tells only the confidence of the worst page.
        pages = (lowConfidencePages.isEmpty ? [1] : lowConfidencePages).map {
            let cause: ErrorEstimate.Cause =
                unreadInkPages.contains($0) ? .ink : ambiguousPages.contains($0) ? .order : .words
            let rate: Float = ErrorEstimate.rate(atConfidence: message.confidence)
            return ReviewedPage(number: $0, estimate: ErrorEstimate(rate: rate, cause: cause))
        }
    }
}

extension ExportRecord {
    /// Reads what the node sent. Throws when the result's bytes are damaged.
    package init(_ row: Ocr_V1_ExportRow) throws(ResultCodecError) {
        let result = row.hasResult ? try ResultCodec.decode(Array(row.result)) : nil
        self.init(
            job: row.job, source: SourceReference(bytes: Array(row.source)), batch: row.batch,
            page: row.hasFirstPage ? Int(row.firstPage) : nil, lastPage: row.hasLastPage ? Int(row.lastPage) : nil,
            outcome: Outcome(name: row.outcome) ?? .pending, language: result?.textLanguage ?? row.language,
            attempts: Int(row.attempts),
            failure: row.hasFailure ? Failure(row.failure) : nil,
            node: row.hasNode ? row.node : nil,
            result: result)
        (epoch, version) = (row.epoch, row.hasVersion ? row.version : nil)
    }

}
