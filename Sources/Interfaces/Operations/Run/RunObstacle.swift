// Detects why `node run` makes no progress: all remaining jobs wait for object stores or web servers that deliver
// nothing, for a missing model, or for a fallback engine that is unavailable.

import ClusterModel
import GRPCCore
import Reports
import Results
import Wire

/// What the rest of a batch waits for, as a node and the sources of that rest tell it.
struct RunObstacle {
    /// The error of each failing origin.
    private let reasons: [String: String]
    /// Whether some job runs: then others may only wait for their turn.
    private let isBusy: Bool
    /// The origin to report: the first that is known to fail, or else the first.
    private(set) var origin: String?
    /// Whether the origins of all remaining jobs are known to fail.
    private(set) var isCertain = true

    init(_ status: Ocr_V1_StatusResponse) {
        let waits = status.nodes.flatMap(\.waits).filter { $0.kind == "place" && !$0.reason.isEmpty }
        reasons = Dictionary(waits.map { ($0.what, $0.reason) }) { first, _ in first }
        isBusy = status.work.running > 0
    }

    /// Adds the source of the next unfinished job. Returns false if that job is not waiting for an origin.
    mutating func add(_ source: SourceReference) -> Bool {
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

    /// "connection refused", with the file and the server; empty before the first source.
    var text: String {
        guard let origin else { return "" }
        return HumanText.printable(reasons[origin] ?? "no data from \(origin) yet")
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
        var stalled: (text: String, left: UInt64)?
        while true {
            try await Task.sleep(for: min(Self.pause, max(timeout, Self.shortestPause)))
            // A node that does not answer is seen by who waits for the end.
            guard let status = try? await admin.status(Ocr_V1_StatusRequest()),
                let counts = status.batches.first(where: { $0.name == batch })
            else { continue }
            if counts.pending + counts.running == 0 {
                let problem = try? await readerProblem(status, admin)
                if let problem, problem.left == stalled?.left {
                    if ContinuousClock.now - since >= timeout { return .unavailable(problem.text) }
                } else {
                    if let problem { report(.waiting(problem.text)) }
                    since = .now
                }
                stalled = problem
                continue
            }
            let now = counts.done + counts.failed + counts.cancelled
            let isIdle = now == ended && status.work.running == 0 && !status.nodes.contains(where: \.paused)
            let fault = isIdle ? StatusReport.machineObstacle(on: status.nodes) : nil
            if isIdle, fault == nil, let missing = missingModel(status) {
                if said != missing.text { report(.waiting(missing.text)) }
                said = missing.text
                if ContinuousClock.now - since >= timeout { return .machine(missing) }
                continue
            }
            var obstacle: RunObstacle?
            if let fault {
                // Some of the rest may be slow downloads that the fault does not affect.
                let mayProgress =
                    StatusReport.jobsWithoutModel(on: status.nodes) < counts.pending
                    && ContinuousClock.now - since < timeout
                if mayProgress { obstacle = try await self.obstacle(status, admin) }
                guard obstacle != nil else { return .machine(fault) }
            } else if now == ended, counts.running == 0 {
                obstacle = try? await self.obstacle(status, admin)
            }
            guard counts.running == 0, let obstacle else {
                (ended, since, said) = (now, .now, nil)
                continue
            }
            let reason = obstacle.isCertain ? obstacle.origin : ""
            if said != reason { report(.waiting(obstacle.text)) }
            said = reason
            if obstacle.isCertain, ContinuousClock.now - since >= timeout { return .unavailable(obstacle.text) }
        }
    }

    /// What jobs wait for that no node has. Nodes do not say of which batch they are, so it is nil while another has jobs left.
    private func missingModel(_ status: Ocr_V1_StatusResponse) -> StatusProblem? {
        guard status.batches.allSatisfy({ $0.name == batch || $0.pending == 0 }) else { return nil }
        return StatusReport(status).missingModels.first
    }

    /// Returns why the fallback engine of a second pass is unavailable, and how many jobs it has left. Returns nil if
    /// no job waits for an unavailable engine.
    private func readerProblem(
        _ status: Ocr_V1_StatusResponse, _ admin: AdminClient
    ) async throws -> (text: String, left: UInt64)? {
        for pass in try await admin.batches(.init()).batches where pass.improves == batch && !pass.reader.isEmpty {
            // A job runs whenever the reader is tried again: that is no progress.
            let left = pass.counts.pending + pass.counts.running
            guard left > 0, let problem = StatusReport.problem(ofReader: pass.reader, on: status.nodes) else {
                continue
            }
            return ("fallback engine \(HumanText.printable(pass.reader)): \(problem)", left)
        }
        return nil
    }

    /// Nil where something is left that comes from elsewhere, or may only wait for its turn.
    private func obstacle(_ status: Ocr_V1_StatusResponse, _ admin: AdminClient) async throws -> RunObstacle? {
        var request = Ocr_V1_JobsRequest()
        request.batch = batch
        request.outcome = "pending"
        return try await admin.jobs(request) { response in
            var obstacle = RunObstacle(status)
            for try await line in response.messages {
                guard obstacle.add(SourceReference(bytes: Array(line.source))) else { return nil }
            }
            return obstacle.origin == nil ? nil : obstacle
        }
    }
}
