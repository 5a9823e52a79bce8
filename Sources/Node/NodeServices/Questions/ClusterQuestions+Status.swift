// What `node status`, `node wait` and `node batches` show: the whole cluster, from any node.

import ClusterModel
import Coordination
import Ledger
import Membership
import NodeCluster
import NodeEngine
import NodeSupport
import Wire

extension ClusterQuestions {
    /// The nodes, and how the work goes.
    package func status(_ request: Ocr_V1_StatusRequest) async throws -> Ocr_V1_StatusResponse {
        let survey = try await survey()
        let batches = try await own.batches(named: nil)
        promptRepairs(survey)
        var response = Ocr_V1_StatusResponse()
        response.answeredBy = facts.id.description
        response.cluster.name = facts.clusterName
        response.cluster.shards = UInt64(facts.layout.count)
        response.cluster.replicas = UInt64(facts.replicas)
        response.cluster.underReplicatedShards = UInt64(survey.choice.underReplicated.count)
        response.cluster.protocolVersion = UInt64(NodeFacts.protocolVersion)
        response.batches = batches.map { Self.status(of: $0, survey) }
        response.work = work(survey, batches)
        if survey.members.isEmpty {
            response.cluster.nodesAlive = 1
            response.cluster.nodesTotal = 1
            response.nodes = survey.nodes.values.map(\.node)
        } else {
            response.cluster.nodesTotal = UInt64(survey.members.count { $0.status != .left })
            response.cluster.nodesAlive = UInt64(survey.members.count { $0.status.isPresent })
            response.nodes = survey.members.map { survey.status(of: $0) }
        }
        return try filtered(response, request)
    }

    private func work(_ survey: ClusterSurvey, _ batches: [Batch]) -> Ocr_V1_WorkStatus {
        var work = Ocr_V1_WorkStatus()
        work.completeness = survey.completenessStatus(of: nil)
        work.complete = work.completeness.value == .complete
        work.unknownShards = UInt64(survey.choice.unknown.count)
        let all = batches.map { Self.status(of: $0.id, survey) }
        // Sums of what is known; a shard that did not answer is missing in them, and `complete` says so.
        work.pending = all.reduce(0) { $0 + $1.pending }
        work.running = all.reduce(0) { $0 + $1.running }
        work.done = all.reduce(0) { $0 + $1.done }
        work.failed = all.reduce(0) { $0 + $1.failed }
        work.cancelled = all.reduce(0) { $0 + $1.cancelled }
        work.total = all.reduce(0) { $0 + $1.total }
        work.damaged = all.reduce(0) { $0 + $1.damaged }
        var (files, pages) = (ReportedSum(), ReportedSum())
        // A second pass reads files and pages that are counted with the first one.
        for (batch, status) in zip(batches, all) where batch.improves == nil {
            files.add(status.hasFiles ? status.files : nil)
            pages.add(status.hasPages ? status.pages : nil)
        }
        if let files = files.value { work.files = files }
        if let pages = pages.value { work.pages = pages }
        if let rate = survey.pagesPerSecond { work.pagesPerSecond = rate }
        let reports = survey.nodes.values
        work.duplicates = reports.reduce(0) { $0 + $1.work.duplicates }
        // Each replica sees a divergence when the second result comes to it.
        work.divergent = reports.map(\.work.divergent).max() ?? 0
        // Since the start of each node; known when each of them says it.
        if !reports.isEmpty, reports.allSatisfy({ $0.node.hasReused }) {
            work.reused = reports.reduce(0) { $0 + $1.node.reused }
        }
        work.deferred = reports.reduce(0) { $0 + $1.work.deferred }
        work.unreachable = survey.unreachable
        // The low-confidence pages of a second pass are counted with its first pass.
        let firsts: [BatchID] = batches.filter { $0.improves == nil }.map(\.id)
        let lowConfidenceCounts: [Int] = firsts.compactMap { survey.lowConfidencePages[$0] }
        if !lowConfidenceCounts.isEmpty || batches.isEmpty { work.poorPages = UInt64(lowConfidenceCounts.reduce(0, +)) }
        if let accuracy = survey.accuracy(of: firsts) { work.accuracy = accuracy }
        work.otherLanguagePages = firsts.compactMap { survey.otherLanguagePages[$0] }.reduce(0, &+)
        work.poorPagesComplete = survey.hasLowConfidenceCounts
        if let rate = survey.jobsPerSecond { work.jobsPerSecond = rate }
        work.watches = UInt64(own.watchCounts.values.reduce(0, +))
        let pending = Int(clamping: work.pending + work.running)
        let isPaused = loop.snapshot?.isClusterPaused ?? false
        work.clusterPaused = isPaused
        if let seconds = survey.etaSeconds(pending: pending, isPaused: isPaused), survey.coversAllShards {
            work.etaSeconds = seconds
        }
        addCosts(survey, to: &work)
        return work
    }

    /// What the machines have cost, are costing and will cost at the current throughput. Adds nothing if none has a
    /// price.
    private func addCosts(_ survey: ClusterSurvey, to work: inout Ocr_V1_WorkStatus) {
        for report in survey.nodes.values {
            for cost in report.costs {
                guard let bits = Bits128(bytes: Array(cost.node)) else { continue }
                own.costs.note(MachineCost(perHour: cost.perHour, spent: cost.spent), of: NodeID(bits))
            }
        }
        let known = own.costs.costs(at: .now)
        let spent = known.values.reduce(0) { $0 + MachineCost.dollars($1.spent) }
        let isPresent = Set(survey.members.filter { $0.status.isPresent }.map(\.identity.id) + [facts.id])
        let perHour = known.filter { isPresent.contains($0.key) }.values.reduce(0) {
            $0 + MachineCost.dollars($1.perHour)
        }
        guard spent > 0 || perHour > 0 else { return }
        work.costSoFar = spent
        work.costPerHour = perHour
        if spent > 0, survey.coversAllShards { work.imagesPerDollar = Double(work.done) / spent }
        if work.hasEtaSeconds { work.costToFinish = work.etaSeconds / 3_600 * perHour }
    }

    /// Leaves only the node that was asked for: by name, id or unique prefix of its id.
    private func filtered(
        _ response: Ocr_V1_StatusResponse, _ request: Ocr_V1_StatusRequest
    ) throws -> Ocr_V1_StatusResponse {
        guard request.hasNode else { return response }
        let known = response.nodes.map { node in
            NamedNode(name: node.name, id: node.id, isPresent: node.state != "dead" && node.state != "left")
        }
        let wanted = try NamedNode.find(request.node, among: known)
        var response = response
        response.nodes = response.nodes.filter { $0.id == wanted.id }
        return response
    }

    /// The statistics of one batch, and the state of its sink.
    static func status(of batch: Batch, _ survey: ClusterSurvey) -> Ocr_V1_BatchStatus {
        var status = status(of: batch.id, survey)
        status.completeness = survey.completenessStatus(of: [batch.id])
        if survey.hasTwin(batch.id) { status.selector = batch.id.selector }
        // A second pass's pages are counted with the first one.
        if batch.improves == nil { status.quality = batch.profile.quality.rawValue }
        guard let sink = batch.sink else { return status }
        status.sink = sink
        status.unsunk = UInt64(survey.undelivered[batch.id] ?? 0)
        status.sinkTrouble = survey.sinkProblems[batch.id] ?? ""
        return status
    }

    /// The statistics of one batch.
    static func status(of id: BatchID, _ survey: ClusterSurvey) -> Ocr_V1_BatchStatus {
        let counts = survey.counts[id] ?? OutcomeCounts()
        let running = survey.running(id)
        var status = Ocr_V1_BatchStatus()
        status.name = id.name
        status.pending = UInt64(counts.pending - running)
        status.running = UInt64(running)
        status.done = UInt64(counts.done)
        status.failed = UInt64(counts.failed)
        status.cancelled = UInt64(counts.cancelled)
        status.total = UInt64(counts.total)
        status.damaged = UInt64(survey.damaged[id] ?? 0)
        if let lowConfidence = survey.lowConfidencePages[id] { status.poorPages = UInt64(lowConfidence) }
        if let accuracy = survey.accuracy(of: [id]) { status.accuracy = accuracy }
        status.otherLanguagePages = survey.otherLanguagePages[id] ?? 0
        if let files = survey.files[id, default: ReportedSum()].value { status.files = files }
        if let pages = survey.pages[id, default: ReportedSum()].value { status.pages = pages }
        return status
    }

    /// All batches, and how they do.
    package func batches(_ request: Ocr_V1_BatchesRequest) async throws -> Ocr_V1_BatchesResponse {
        let survey = try await survey()
        let watches = own.watchCounts
        var response = Ocr_V1_BatchesResponse()
        response.batches = try await own.batches(named: nil).map { batch in
            var detail = Ocr_V1_BatchDetail()
            detail.counts = Self.status(of: batch, survey)
            detail.language = batch.language
            detail.profile = batch.profile
            if let sink = batch.sink { detail.sink = sink }
            if let improves = batch.improves { detail.improves = improves.name }
            detail.createdSeconds = batch.createdSeconds
            detail.watches = UInt64(watches[batch.id] ?? 0)
            return detail
        }
        for batch in try await own.read({ try $0.batches() }) {
            for creation in batch.allCreations where creation.removal != nil {
                var removed = Ocr_V1_RemovedBatch()
                removed.name = batch.id.name
                removed.createdSeconds = batch.isRemoved ? batch.createdSeconds : creation.seconds
                response.removed.append(removed)
            }
        }
        return response
    }
}
