// One page of a list of files. The parts of a split file are in different shards, so the nodes are asked twice: for the first
// files that they have a wanted job of, and then for all jobs of the files that came first overall.

import ClusterModel
import FoundationEssentials
import SwiftProtobuf
import Synchronization
import SystemSupport
import Wire

extension ClusterQuestions {
    /// Stands before a position in `nextFiles` if the list is in natural order, so that all its pages have one order. No source
    /// begins with it.
    private static let naturalMark: UInt8 = 0

    /// Writes a line for each file, then one with `nextFiles` if the list may continue.
    ///
    /// An outcome selects the files that have such a job; `done` those that have no other.
    func files(
        _ request: Ocr_V1_JobsRequest, of batch: BatchID?, _ survey: ClusterSurvey,
        to send: @escaping @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        let outcome = request.hasOutcome ? try NodeAnswers.outcome(named: request.outcome) : nil
        var part = Ocr_V1_PeerListRequest(batch)
        if let outcome { part.outcome = outcome.name }
        part.files = request.files
        part.files.positions = []
        let limit = min(FileFilter(part.files).limit, FileFilter.fileLimit - 1)
        part.files.limit = UInt32(limit + 1)
        let after: Data = request.files.after
        part.files.natural = request.files.natural && (after.first ?? Self.naturalMark) == Self.naturalMark
        if part.files.natural { part.files.after = Data(after.dropFirst()) }
        let found = try await firstFiles(part, survey)
        let positions = found.prefix(limit)
        let mark: [UInt8] = part.files.natural ? [Self.naturalMark] : []

        part.files.natural = false
        part.clearOutcome()
        part.files.positions = positions.map { Data($0) }
        let running = Set(survey.runningKeys.map(\.description))
        let jobs = Mutex<[[UInt8]: [Ocr_V1_JobLine]]>([:])
        if !positions.isEmpty {
            try await listFiles(part, survey) { line in
                let position = FileFilter.position(source: line.source, batch: line.batch)
                jobs.withLock { $0[position, default: []].append(line) }
            }
        }
        for position in positions {
            var (file, tally) = (FileResult(), FileTally())
            for var job in jobs.withLock({ $0[position] ?? [] }).sorted(by: { $0.firstPage < $1.firstPage })
            where file.add(job.part) {
                if let checked = file.parts.last { job.note(checked) }
                tally.add(job, isRunning: running.contains(job.job))
            }
            let hasOutcome: Bool = file.parts.contains { $0.outcome == outcome ?? $0.outcome }
            guard let line = tally.line, hasOutcome, outcome != .done || line.file.jobs.done == line.file.jobs.total
            else { continue }
            try await send(line)
        }
        if found.count > limit, let last = positions.last {
            try await send(Ocr_V1_JobLine.with { $0.nextFiles = Data(mark + last) })
        }
        try survey.requireComplete(batch, "files may be missing from the list")
    }

    /// The positions of the first files overall.
    private func firstFiles(_ request: Ocr_V1_PeerListRequest, _ survey: ClusterSurvey) async throws -> [[UInt8]] {
        let filter = FileFilter(request.files)
        let first = Mutex(FirstFiles(limit: filter.limit, order: filter.order))
        try await listFiles(request, survey) { line in first.withLock { $0.add(line) } }
        return first.withLock { $0.files.map(\.position) }
    }

    /// Asks all chosen nodes at once, and passes on the jobs that the request selects.
    private func listFiles(
        _ request: Ocr_V1_PeerListRequest, _ survey: ClusterSurvey, take: @escaping @Sendable (Ocr_V1_JobLine) -> Void
    ) async throws {
        let passes = request.hasBatch ? [] : try await own.batches(named: nil).filter { $0.improves != nil }
        let hidden = Set(passes.map(\.id.name))
        let receive: @Sendable (Ocr_V1_JobLine) async throws -> Void = { line in
            if !line.sortsNaturally, !hidden.contains(line.batch) { take(line) }
        }
        _ = try await chosenNodes(survey).concurrentMap(limit: .max) { node, shards in
            var part = request
            part.shards = shards.words
            try await list(part, on: node, receive)
        }
    }
}

/// Sums up the jobs of one file.
private struct FileTally: Sendable {
    private var shown: Ocr_V1_JobLine?
    private var jobs = Ocr_V1_BatchStatus()
    private var pageCount: UInt32?

    mutating func add(_ job: Ocr_V1_JobLine, isRunning: Bool) {
        jobs.total += 1
        switch Outcome(name: job.outcome) {
        case .done: jobs.done += 1
        case .failed: jobs.failed += 1
        case .cancelled: jobs.cancelled += 1
        case .pending, nil: if isRunning { jobs.running += 1 } else { jobs.pending += 1 }
        }
        if job.hasDamage { jobs.damaged += 1 }
        if job.hasFilePages, pageCount == nil { pageCount = job.filePages }
        if shown.map({ Self.rank(job) < Self.rank($0) }) ?? true { shown = job }
    }

    /// The lowest one represents the file.
    private static func rank(_ job: Ocr_V1_JobLine) -> (Int, UInt32) {
        (job.outcome == Outcome.failed.name ? 0 : job.hasDamage ? 1 : 2, job.firstPage)
    }

    var line: Ocr_V1_JobLine? {
        guard var line = shown else { return nil }
        line.file.jobs = jobs
        if let pageCount { line.filePages = pageCount }
        return line
    }
}
