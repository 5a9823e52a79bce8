// What this node tells about itself and its jobs: its part of every status (docs/reference/json.md#status).

import AdminCodec
import ClusterModel
import Coordination
import FoundationEssentials
import ImageSources
import Ledger
import Membership
import NodeCluster
import NodeEngine
import NodeSupport
import Reports
import Synchronization
import SystemSupport
import Wire
import WorkerPool

extension NodeAnswers {
    private static let modelReads = BlockingQueue("model-digests")

    /// This node's own metrics, and the jobs of the named shards by batch: `counts.pending` are all that have not
    /// ended,
    /// `counts.running` and `owed` those of this node whatever their shard.
    func ownReport(_ shards: ShardSet) async throws -> Ocr_V1_ReportResponse {
        let (held, undelivered, damaged) = try await reads.run {
            let held = try reader.accounts(shards: shards)
            // Read second, so that a job that ends in between counts as pending or undelivered, never as neither.
            return (held, try reader.undelivered(shards: shards), try reader.damaged(shards: shards))
        }
        let totals = held.totals
        // After them, too: it knows of every job that is done there.
        let rated = await pages(shards)
        guard let snapshot = loop.snapshot else { throw OperationError.starting }
        // A copy for a node that is dead waits for it, or for its successor: nobody waits for that.
        let alive = snapshot.placement.alive
        let stuck = snapshot.outboxCount > 0 ? try await reads.run { try reader.owed(beside: alive) } : [:]
        var report = Ocr_V1_ReportResponse()
        let undeliveredCounts = Dictionary(undelivered.map { ($0.batch.id, $0.count) }, uniquingKeysWith: +)
        let problems = sinks.problems.merging(sinks.failedChecks.withLock { $0 }) { delivery, _ in delivery }
        for entry in totals.batches where !entry.batch.isRemoved {
            var batch = Ocr_V1_ReportBatch()
            batch.name = entry.batch.id.name
            batch.generation = entry.batch.id.generation
            batch.counts.pending = UInt64(entry.counts.pending)
            batch.counts.running = UInt64(snapshot.running[entry.batch.id] ?? 0)
            batch.counts.done = UInt64(entry.counts.done)
            batch.counts.failed = UInt64(entry.counts.failed)
            batch.counts.cancelled = UInt64(entry.counts.cancelled)
            batch.counts.total = UInt64(entry.counts.total)
            batch.counts.damaged = UInt64(damaged[entry.batch.id] ?? 0)
            batch.owed = UInt64(max(0, entry.owed - (stuck[entry.batch.id] ?? 0)))
            batch.unsunk = UInt64(undeliveredCounts[entry.batch.id] ?? 0)
            if let epochs = held.epochs[entry.batch.id] { batch.epochs = UInt64(clamping: epochs) }
            batch.sinkTrouble = problems[entry.batch.id] ?? ""
            if entry.batch.improves == nil { batch.counts.files = UInt64(held.files[entry.batch.id] ?? 0) }
            if let rated {
                let tally = rated.pages[entry.batch.id] ?? PageTally()
                batch.poorPages = UInt64(tally.lowConfidenceCount)
                (batch.ratedPages, batch.accuracySum) = (UInt64(tally.ratedCount), UInt64(tally.accuracySum))
                batch.otherLanguagePages = UInt64(tally.otherLanguageCount)
                // The index follows the ledger: at rest it must cover exactly the done jobs, and in motion be up to date.
                if tally.resultCount == entry.counts.done || (rated.isComplete && entry.counts.pending > 0) {
                    batch.counts.pages = UInt64(tally.pageCount)
                }
            }
            batch.account = Ocr_V1_AccountMessage(held.accounts[entry.batch.id] ?? BatchAccount())
            report.batchReports.append(batch)
        }
        report.poorPagesComplete = rated?.isComplete ?? false
        report.primaryShards = snapshot.primaryShards.words
        report.replicaShards = snapshot.replicaShards.words
        report.syncedShards = snapshot.syncedShards.words
        report.strayShards = snapshot.strayShards.words
        report.shortShards = held.short.words
        report.work.duplicates = UInt64(snapshot.counters.duplicates)
        report.work.divergent = UInt64(totals.divergentCount)
        report.work.deferred = UInt64(snapshot.deferred)
        report.work.unreachable = UInt64(snapshot.unreachable)
        report.node = await nodeStatus(snapshot)
        if snapshot.placement.alive.count <= 1 {
            // The core counts its backlog for others only.
            let pending = totals.batches.reduce(0) { $0 + ($1.batch.isRemoved ? 0 : $1.counts.pending) }
            report.node.pending = UInt64(max(0, pending - snapshot.runningCount))
        }
        report.watches = watches.progress
        // Of those that are there each tells its own.
        let told = costs.costs(at: .now).filter { $0.key == facts.id || !alive.contains($0.key) }
        report.costs = told.sorted { $0.key < $1.key }.map { id, cost in
            var message = Ocr_V1_MachineCostMessage()
            message.node = Data(id.bits.bytes)
            message.perHour = cost.perHour
            message.spent = cost.spent
            return message
        }
        await addTransport(to: &report.node)
        return report
    }

    /// This node's own metrics, as its core has them at hand. `pending` is that of a node that is not alone.
    package func ownStatus() async throws -> NodeStatus {
        guard let snapshot = loop.snapshot else { throw OperationError.starting }
        var node = await nodeStatus(snapshot)
        await addTransport(to: &node)
        return NodeStatus(node)
    }

    private func nodeStatus(_ snapshot: CoordinatorSnapshot) async -> Ocr_V1_NodeStatus {
        var node = Ocr_V1_NodeStatus()
        node.id = facts.id.description
        node.name = facts.name
        node.address = cluster.value?.endpoint.description ?? "unix:\(facts.dataDirectory)/node.sock"
        (node.version, node.knowsAuto) = (NodeFacts.version, true)
        node.state = snapshot.isStopping || snapshot.drain != nil ? "draining" : "alive"
        node.boot = facts.boot.rawValue
        node.incarnation = 0
        node.ageSeconds = 0
        node.workers = UInt64(snapshot.slotCount)
        node.busy = UInt64(snapshot.busySlots)
        node.pending = UInt64(snapshot.backlog)
        node.running = UInt64(snapshot.runningCount)
        node.done = UInt64(snapshot.counters.done)
        node.failed = UInt64(snapshot.counters.failed)
        node.stolenIn = UInt64(snapshot.counters.stolenIn)
        node.stolenOut = UInt64(snapshot.counters.stolenOut)
        node.outbox = UInt64(snapshot.outboxCount)
        node.shardsPrimary = UInt64(snapshot.primaryShards.count)
        node.shardsHeld = UInt64(snapshot.replicaShards.count)
        node.leased = UInt64(snapshot.leasedCount)
        node.held = UInt64(snapshot.held)
        if let seconds = snapshot.secondsToDrain { node.secondsToDrain = seconds }
        if let rate = loop.jobsPerSecond { node.jobsPerSecond = rate }
        node.pagesPerSecond = engine.gauges.pagesPerSecond
        let steals = loop.steals.times
        node.stealAnswers = UInt64(steals.total)
        if let median = steals.quantile(0.5) { node.stealMsMedian = median.inSeconds * 1_000 }
        if let slowest = steals.quantile(0.99) { node.stealMsP99 = slowest.inSeconds * 1_000 }
        let prefetch = engine.sources.prefetcher.metrics()
        node.fetchedImages = UInt64(prefetch.fetchedCount)
        node.fetchedBytes = UInt64(prefetch.fetchedBytes)
        if let rss = ProcessFacts.residentBytes() { node.rssBytes = UInt64(rss) }
        if let left = departure.remainingSeconds { node.drainDeadline = left }
        if !departure.reason.isEmpty { node.drainReason = departure.reason }
        if let notice = notices.text { node.cloudNotice = notice }
        node.stealing = snapshot.isStealing
        node.pid = UInt64(facts.processID)
        node.uptimeSeconds = (ContinuousClock.now - facts.startedAt).inSeconds
        node.paused = snapshot.isPaused
        if let sandbox = engine.workerNote.sandbox { node.sandbox = sandbox }
        if let mode = engine.workerNote.engine { node.engineMode = mode }
        node.languages = languages.installed()
        node.engine = facts.engine
        if let set = facts.instructionSet { node.instructionSet = set }
        node.dataDir = facts.dataDirectory
        if let address = facts.webAddress { node.webAddress = address }
        if let disk = DiskSpace(below: facts.dataDirectory) {
            (node.diskFreeBytes, node.diskBytes) = (disk.free, disk.size)
        }
        node.ledger = loop.failing?.description ?? ""
        node.replicas = UInt64(facts.replicas)
        node.joinTrouble = cluster.value?.joinProblem ?? ""
        node.addressTrouble = cluster.value?.address.problem ?? ""
        node.addressLacksOnlyDatagrams = cluster.value?.address.lacksOnlyDatagrams ?? false
        node.keylessMembers = cluster.value?.keylessMembers ?? []
        node.waits =
            snapshot.waits.map(waiting)
            + engine.workerNote.faults.status(failing: snapshot.machineFault, needs: snapshot.waits.map(\.need))
        node.modelDigests = await Self.modelReads.run { [faults = engine.workerNote.faults] in faults.modelDigests }
        node.readers = engine.fallbackEngines.status
        let cost = costs.own(at: .now)
        if cost.perHour > 0 || cost.spent > 0 {
            node.costPerHour = MachineCost.dollars(cost.perHour)
            node.costSoFar = MachineCost.dollars(cost.spent)
        }
        if let reused = engine.sources.deduplicator?.reusedCount { node.reused = UInt64(reused) }
        if let times = engine.slotTimes { node.waitingSeconds = Double(times.waitingNanoseconds) / 1e9 }
        if let share = engine.waiting.share { node.waitingShare = share }
        node.slots = engine.executor.reports().enumerated().map { index, report in
            var slot = Ocr_V1_SlotStatus()
            slot.slot = UInt32(index)
            slot.state = report.state.rawValue
            if let pid = report.pid { slot.pid = UInt64(pid) }
            if let job = report.job { slot.job = job.description }
            if let source = report.source { slot.source = Data(source.bytes) }
            if let start = report.jobStarted { slot.runningSeconds = (MonotonicClock.now - start).inSeconds }
            slot.jobsDone = UInt64(report.jobsDone)
            if report.rssBytes != 0 { slot.rssBytes = UInt64(report.rssBytes) }
            if !report.languages.isEmpty { slot.language = report.languages.joined(separator: ", ") }
            if let language = report.jobLanguage { slot.language = language }
            return slot
        }
        return node
    }

    private func waiting(_ waits: WaitingJobs) -> Ocr_V1_WaitingStatus {
        var status = Ocr_V1_WaitingStatus()
        switch waits.need {
        case .language(let language, let models):
            status.kind = "language"
            status.what = language
            status.best = models == .best
        case .option(let pair):
            status.kind = "option"
            status.what = "\(pair.name)=\(pair.value)"
        case .reader(let name):
            status.kind = "reader"
            status.what = name
        case .origin(.host(let name)):
            status.kind = "place"
            status.what = name
        case .origin(.node(let id)):
            status.kind = "place"
            status.what = nodeName(id)
        }
        status.jobs = UInt64(waits.count)
        status.more = waits.hasMore
        status.seconds = waits.waited.inSeconds
        status.reason = waits.failure?.detail ?? ""
        return status
    }

    /// What has gone wrong between this node and others.
    private func addTransport(to node: inout Ocr_V1_NodeStatus) async {
        guard let cluster = cluster.value else { return }
        if let (counters, datagrams) = await cluster.loop.inspect({ core, counts in (core.counters, counts) }) {
            node.suspicionsRefuted = UInt64(counters.suspicionsRefuted)
            let drops = datagrams.entries.filter { $0.count > 0 }.map { ($0.reason.rawValue, $0.count) }
            node.droppedDatagrams = Dictionary(uniqueKeysWithValues: drops)
        }
        node.refusedConnections = cluster.refusedConnections.filter { $0.value > 0 }
        node.malformedRequests = cluster.malformed.value
    }
}
