// Decodes batches and their progress, and carries the verdict on their files.

import ClusterModel
import Reports
import Wire

/// A message with the numbers of jobs in each state.
protocol JobCountsMessage {
    var pending: UInt64 { get }
    var running: UInt64 { get }
    var done: UInt64 { get }
    var failed: UInt64 { get }
    var cancelled: UInt64 { get }
}

extension Ocr_V1_BatchStatus: JobCountsMessage {}
extension Ocr_V1_WaitProgress: JobCountsMessage {}
extension Ocr_V1_WorkStatus: JobCountsMessage {}

extension JobCounts {
    init(_ message: some JobCountsMessage) {
        self.init()
        pending = message.pending
        running = message.running
        done = message.done
        failed = message.failed
        cancelled = message.cancelled
    }
}

extension BatchStatus {
    package init(_ message: Ocr_V1_BatchStatus) {
        self.init()
        name = message.name
        jobs = JobCounts(message)
        total = message.total
        sink = message.hasSink ? message.sink : nil
        undelivered = message.unsunk
        sinkProblem = message.sinkTrouble.isEmpty ? nil : message.sinkTrouble
        damaged = message.hasDamaged ? message.damaged : nil
        lowConfidencePages = message.hasPoorPages ? message.poorPages : nil
        completeness = CompletenessReport(message.completeness)
        accuracy = message.hasAccuracy ? message.accuracy : nil
        otherLanguagePages = message.otherLanguagePages
        selector = message.selector.isEmpty ? nil : message.selector
        files = message.hasFiles ? message.files : nil
        pages = message.hasPages ? message.pages : nil
        quality = message.hasQuality ? message.quality : nil
    }
}

extension BatchDetail {
    package init(_ message: Ocr_V1_BatchDetail) {
        self.init()
        counts = BatchStatus(message.counts)
        language = message.language
        outputs = message.outputs
        createdSeconds = message.createdSeconds
        watches = message.watches
        sink = message.hasSink ? message.sink : nil
        improves = message.hasImproves ? message.improves : nil
        profile = message.profile
    }
}

extension BatchList {
    package init(_ message: Ocr_V1_BatchesResponse) {
        self.init()
        batches = message.batches.map { BatchDetail($0) }
        removed = message.removed.map { ($0.name, $0.createdSeconds) }
    }
}

extension CompletenessReport {
    package init(_ message: Ocr_V1_CompletenessStatus) {
        self.init()
        unfinished = message.unfinished.map { SubmissionStatus($0) }
        commands = message.commands
        repair = Repair(rawValue: message.repair)
        repairProblem = message.repairProblem.isEmpty ? nil : message.repairProblem
        unproven = message.unproven
        value = message.value
    }
}

extension SubmissionStatus {
    package init(_ message: Ocr_V1_UnfinishedSubmission) {
        self.init()
        command = message.command
        active = message.active
        repair = message.repair
        count = message.count
    }
}

extension WaitProgress {
    package init(_ message: Ocr_V1_WaitProgress) {
        self.init()
        jobs = JobCounts(message)
        outbox = message.outbox
        jobsPerSecond = message.hasJobsPerSecond ? message.jobsPerSecond : nil
        etaSeconds = message.hasEtaSeconds ? message.etaSeconds : nil
        finished = message.finished
        paused = message.paused
        unknownShards = message.unknownShards
        watches = message.watches
        undelivered = message.unsunk
        sinkProblem = message.sinkTrouble.isEmpty ? nil : message.sinkTrouble
        lowConfidencePages = message.hasPoorPages ? message.poorPages : nil
        hasAllConfidences = message.poorPagesComplete
        obstacle = message.obstacle.isEmpty ? nil : message.obstacle
        completeness = CompletenessReport(message.completeness)
        stalled = message.stalled
        nodeProblems = message.nodeProblems
        unproved = message.hasUnproved ? message.unproved.value : nil
    }
}

extension BatchVerdict {
    /// Nil if the node has sent no verdict, or one of a later version.
    package init?(_ message: Ocr_V1_BatchVerdictMessage) {
        guard message.hasVerdict, let verdict = FileVerdict(rawValue: Int(message.verdict)) else { return nil }
        self.init()
        (self.verdict, count, incomplete) = (verdict, message.damaged, message.incomplete)
        (withoutPDF, notRelabelled, readInPart) = (message.withoutPdf, message.notRelabelled, message.readInPart)
    }

    /// The form in which a node sends it.
    package var message: Ocr_V1_BatchVerdictMessage {
        var message = Ocr_V1_BatchVerdictMessage()
        (message.verdict, message.damaged, message.incomplete) = (UInt32(verdict.rawValue), count, incomplete)
        (message.withoutPdf, message.notRelabelled, message.readInPart) = (withoutPDF, notRelabelled, readInPart)
        return message
    }
}
