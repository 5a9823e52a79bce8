// Watches as they are, with what the nodes say that run them: `node watch ls`.

import ClusterModel
import Coordination
import FoundationEssentials
import Glibc
import Membership
import NodeEngine
import NodeSupport
import Wire

extension ClusterQuestions {
    /// All watches, or those of one batch.
    package func watches(_ request: Ocr_V1_WatchesRequest) async throws -> Ocr_V1_WatchesResponse {
        let all = loop.snapshot?.watches ?? []
        guard request.hasBatch else { return try await details(of: all.map(\.id)) }
        let batch = try await own.batch(named: request.batch).id
        return try await details(of: all.filter { $0.batch == batch }.map(\.id))
    }

    /// How often the nodes are asked whether their scans have ended. They report only when asked.
    private static let rescanPollInterval: Duration = .milliseconds(200)
    private static let firstScanPause: Duration = .milliseconds(10)

    /// Has watches scan their sources again, because their last scans say nothing about later files. Returns when these
    /// scans have ended, or after `timeout`. Until then no survey calls the watches caught up.
    ///
    /// - Parameter defersSinkCheck: the caller finds out later whether other clusters have written to their sinks.
    /// - Returns: those that no node has reported.
    func rescan(_ watches: [Watch], within timeout: Duration, defersSinkCheck: Bool = false) async throws -> Set<String>
    {
        var request = Ocr_V1_ReportRequest()
        (request.rescan, request.defersSinkCheck) = (watches.filter(\.isRunning).map(\.id.description), defersSinkCheck)
        guard !request.rescan.isEmpty else { return [] }
        let end: ContinuousClock.Instant = .now + timeout
        let unreported: Set<String> = try await requestScans(request)
        // A first scan is not waited for: whoever stops the watch then means to cut it short.
        repeat {
            try await Task.sleep(for: Self.rescanPollInterval)
        } while try await progress(of: request.rescan).contains(where: { $0.rescanning && $0.looks > 0 }) && .now < end
        return unreported
    }

    /// Has watches submit what their sources hold now, and waits for those scans. Other surveys notice only the files that
    /// are found, so callers that poll do not keep each other from seeing a complete batch.
    ///
    /// - Returns: false if a watch has no node or is failing. A survey then says why.
    func scan(_ watches: [Watch]) async throws -> Bool {
        var request = Ocr_V1_ReportRequest()
        (request.rescan, request.isQuietRescan) = (watches.filter(\.isRunning).map(\.id.description), true)
        guard !request.rescan.isEmpty else { return true }
        guard (try? await requestScans(request))?.isEmpty == true else { return false }
        var tickets: [String: UInt64] = [:]
        var pause: Duration = Self.firstScanPause
        while true {
            try await Task.sleep(for: pause)
            pause = min(pause * 2, Self.rescanPollInterval)
            let all: [Ocr_V1_WatchProgress] = try await progress(of: request.rescan)
            guard Set(all.map(\.id)) == Set(request.rescan), all.allSatisfy(\.error.isEmpty) else { return false }
            // A runner that has restarted counts from 0, and its first scan is later than the request.
            tickets.merge(all.map { ($0.id, $0.requestedScans) }, uniquingKeysWith: min)
            if all.allSatisfy({ $0.looks > 0 && !$0.rescanning && $0.servedScans >= tickets[$0.id] ?? 0 }) {
                return true
            }
        }
    }

    /// Passes a request on to the nodes that run its watches. Returns the watches that no node has reported.
    private func requestScans(_ request: Ocr_V1_ReportRequest) async throws -> Set<String> {
        let reports: [NodeID: Ocr_V1_ReportResponse] = try await survey().nodes
        try await own.watches.rescan(request)
        for other in await otherNodes() {
            let running: [String] = reports[other.member.identity.id]?.watches.map(\.id) ?? []
            if running.contains(where: request.rescan.contains) {
                _ = try await other.ask(PeerMethod.Report.self, request)
            }
        }
        return Set(request.rescan).subtracting(reports.values.flatMap(\.watches).map(\.id))
    }

    private func progress(of ids: [String]) async throws -> [Ocr_V1_WatchProgress] {
        try await survey().nodes.values.flatMap(\.watches).filter { ids.contains($0.id) }
    }

    /// The running watches of some batches.
    func watches(of batches: [Batch]) -> [Watch] {
        (loop.snapshot?.watches ?? []).filter { watch in watch.isRunning && batches.contains { $0.id == watch.batch } }
    }

    /// Watches as they are now, with what the nodes say that run them.
    func details(of ids: [WatchID]) async throws -> Ocr_V1_WatchesResponse {
        let survey = try await survey()
        let serving = loop.snapshot?.servingNodes ?? []
        let watches = Dictionary(uniqueKeysWithValues: (loop.snapshot?.watches ?? []).map { ($0.id, $0) })
        var response = Ocr_V1_WatchesResponse()
        response.watches = ids.compactMap { watches[$0] }.map { watch in
            var detail = Ocr_V1_WatchDetail()
            detail.id = watch.id.description
            detail.batch = watch.batch.name
            detail.source = Data(watch.source.bytes)
            detail.language = watch.language
            detail.languageRules = watch.languageRules.map { Data($0) }
            detail.priority = Int32(clamping: watch.priority)
            detail.intervalSeconds = watch.intervalSeconds
            detail.queueURL = watch.queueURL
            detail.origin = watch.origin == facts.id ? facts.name : survey.name(of: watch.origin)
            detail.running = watch.isRunning
            detail.createdSeconds = watch.createdSeconds
            if let runner = WatchPlacement.runner(of: watch, serving: serving) {
                detail.runner = runner == facts.id ? facts.name : survey.name(of: runner)
                let progress = survey.nodes[runner]?.watches.first { $0.id == detail.id }
                if let progress { detail.progress = progress }
            } else if watch.isRunning, case .absent(let reason) = runner(of: watch, survey) {
                detail.reason = reason
            }
            return detail
        }
        return response
    }
}
