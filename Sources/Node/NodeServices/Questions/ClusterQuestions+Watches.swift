// Watches as they are, with what the nodes say that run them: `node watch ls`.

import ClusterModel
import Coordination
import FoundationEssentials
import Glibc
import Ledger
import Membership
import NodeEngine
import NodeSupport
import Transport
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

    /// Has watches scan their sources again, because their last scans say nothing about later files. Returns when these
    /// scans have ended, or after `timeout`. Until then no survey calls the watches caught up.
    ///
    /// - Parameter defersSinkCheck: the caller finds out later whether other clusters have written to their sinks.
    /// - Returns: those that no node has reported, or whose node is of an earlier release and does not scan on request.
    func rescan(_ watches: [Watch], within timeout: Duration, defersSinkCheck: Bool = false) async throws -> Set<String>
    {
        let ids: Set<String> = Set(watches.filter(\.isRunning).map(\.id.description))
        guard !ids.isEmpty else { return [] }
        let end: ContinuousClock.Instant = .now + timeout
        let reports: [NodeID: Ocr_V1_ReportResponse] = try await survey().nodes
        try await own.watches.rescan(Array(ids), defersSinkCheck: defersSinkCheck)
        for other in await otherNodes() {
            var request = Ocr_V1_ReportRequest()
            request.defersSinkCheck = defersSinkCheck
            request.rescan = reports[other.member.identity.id]?.watches.map(\.id).filter(ids.contains) ?? []
            if !request.rescan.isEmpty { _ = try await other.ask(PeerMethod.Report.self, request) }
        }
        // A first scan is not waited for: whoever stops the watch then means to cut it short.
        repeat {
            try await Task.sleep(for: Self.rescanPollInterval)
        } while try await survey().nodes.values.lazy.flatMap(\.watches).contains(where: {
            ids.contains($0.id) && $0.rescanning && $0.looks > 0
        }) && .now < end
        return ids.subtracting(reports.values.flatMap(\.watches).filter(\.hasRescanning).map(\.id))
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
