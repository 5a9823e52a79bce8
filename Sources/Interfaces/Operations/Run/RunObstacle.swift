// Detects why `node run` makes no progress: all remaining jobs wait for object stores or web servers that deliver
// nothing, for a missing model, or for a fallback engine that is unavailable. Only the run's own jobs count, whatever
// other batches do.

import ClusterModel
import OCRClient
import Reports
import Results

/// What the rest of a batch waits for, according to the status of the cluster and the jobs themselves.
struct RunObstacle {
    /// The error of each failing origin.
    private let reasons: [String: String]
    /// Whether some job runs: then others may only wait for their turn.
    private let isBusy: Bool
    /// The origin to report: the first that is known to fail, or else the first.
    private(set) var origin: String?
    /// Whether the origins of all remaining jobs are known to fail.
    private(set) var isCertain = true

    /// What keeps the nodes from running some of the jobs.
    private(set) var machine: (problem: StatusProblem, isFault: Bool)?
    /// Nil while every node is paused.
    private let report: StatusReport?
    private let profile: Profile
    /// Whether the jobs of each language seen so far wait for `machine`.
    private var isBlocked: [String: Bool] = [:]

    init(_ status: StatusReport, profile: Profile) {
        let isPaused: Bool = status.work.clusterPaused || status.nodes.allSatisfy { $0.paused != false }
        (report, self.profile) = (isPaused ? nil : status, profile)
        let waits = status.nodes.flatMap(\.waits).filter { $0.kind == .origin && !$0.reason.isEmpty }
        reasons = Dictionary(waits.map { ($0.what, $0.reason) }) { first, _ in first }
        isBusy = status.work.running > 0
    }

    /// Adds the next unfinished job. Returns false if it waits for neither a model nor an origin.
    mutating func add(_ source: SourceReference, language: String) -> Bool {
        if isBlocked[language] == nil {
            let found = report?.obstacle(to: language, profile)
            (isBlocked[language], machine) = (found != nil, machine ?? found)
        }
        if isBlocked[language] == true { return true }
        let folder = reasons.keys.filter { source.text.hasPrefix($0 + "/") }.min()
        guard let host = source.host ?? folder else { return false }
        let isFailing = reasons[host] != nil
        if isFailing, origin.map({ reasons[$0] == nil }) ?? true { origin = host }
        if !isFailing {
            guard !isBusy else { return false }
            isCertain = false
        }
        origin = origin ?? host
        return true
    }

    /// "connection refused", with the file and the server; empty before the first job.
    var text: String {
        if let machine { return machine.problem.text }
        guard let origin else { return "" }
        return HumanText.printable(reasons[origin] ?? "no data from \(origin) yet")
    }

    /// Why the run should end now. A fault of idle machines that affects every job needs no patience.
    func abortReason(isOverdue: Bool) -> RunAbortReason? {
        guard let machine else { return isOverdue && isCertain ? .unavailable(text) : nil }
        return isOverdue || machine.isFault && origin == nil && !isBusy ? .machine(machine.problem) : nil
    }
}

/// The reason why `node run` stopped waiting for its batch.
enum RunAbortReason: Sendable {
    /// A source or a fallback engine is unavailable.
    case unavailable(String)
    /// A model that is missing or damaged, workers that cannot start, or an option that no node knows.
    case machine(StatusProblem)
}

/// Polls a batch while `node run` waits for it, to detect that it cannot finish.
struct RunObstacleMonitor: Sendable {
    let batch: String
    /// How long the batch may be blocked without progress before the run is aborted.
    let timeout: Duration
    let report: @Sendable (OperationEvent) -> Void

    private static let pause = Duration.seconds(10)
    private static let shortestPause = Duration.milliseconds(100)

    /// Says what keeps the batch from its end, and returns it when nothing has ended for as long as `timeout`, or at
    /// once if a fault of the machines affects all that is left.
    func watch(_ admin: AdminClient) async throws -> RunAbortReason {
        var ended: UInt64 = 0
        var since = ContinuousClock.now
        var said: String?
        func say(_ text: String, about subject: String) {
            if said != subject { report(.waiting(text)) }
            said = subject
        }
        while true {
            try await Task.sleep(for: min(Self.pause, max(timeout, Self.shortestPause)))
            // A node that does not answer is seen by who waits for the end.
            guard let status = try? await admin.status(),
                let batches = try? await admin.batches(), let own = batches.batch(named: batch)
            else { continue }
            let passes: [BatchDetail] = [own] + batches.batches.filter { $0.improves == own.counts.name }
            let unfinished: [BatchDetail] = passes.filter { $0.counts.remaining > 0 }
            let now: UInt64 = passes.reduce(0) { $0 + $1.counts.ended }
            let isOverdue: Bool = ContinuousClock.now - since >= timeout
            // A job runs whenever an unavailable engine is tried again: that is no progress.
            if now == ended, unfinished.first?.improves != nil, let problem = Self.readerProblem(unfinished, status) {
                say(problem, about: problem)
                if isOverdue { return .unavailable(problem) }
            } else if now == ended, let first = unfinished.first, first.counts.running == 0,
                let obstacle = await obstacle(of: first, status, admin)
            {
                if obstacle.abortReason(isOverdue: false) == nil {
                    say(
                        obstacle.text,
                        about: obstacle.machine?.problem.text ?? (obstacle.isCertain ? obstacle.origin ?? "" : ""))
                }
                if let reason = obstacle.abortReason(isOverdue: isOverdue) { return reason }
            } else {
                (ended, since, said) = (now, .now, nil)
            }
        }
    }

    /// Why the fallback engine of one of these second passes is unavailable; nil if none is.
    private static func readerProblem(_ passes: [BatchDetail], _ status: StatusReport) -> String? {
        passes.lazy.compactMap(\.profile.reader).compactMap { reader in
            StatusReport.problem(ofReader: reader, on: status.nodes).map {
                "fallback engine \(HumanText.printable(reader)): \($0)"
            }
        }.first
    }

    /// Nil if some job of the batch may only be waiting for its turn, or if the jobs cannot be listed.
    private func obstacle(of batch: BatchDetail, _ status: StatusReport, _ admin: AdminClient) async -> RunObstacle? {
        struct MayRun: Error {}
        let pending = JobQuery(batch: batch.counts.label, state: .pending)
        let obstacle = try? await admin.reduce(pending, into: RunObstacle(status, profile: batch.profile)) {
            // One such job settles it, so the rest of the list is not read.
            if !$0.add($1.source, language: $1.part.language) { throw MayRun() }
        }
        return obstacle?.text.isEmpty == false ? obstacle : nil
    }
}
