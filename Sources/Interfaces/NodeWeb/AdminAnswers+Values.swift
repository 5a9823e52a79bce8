// What a node says, as the values of the web page.

import ClusterModel
import Dashboard
import FoundationEssentials
import OCRClient
import Reports
import Results
import Wire

extension Overview {
    init(_ status: Ocr_V1_StatusResponse, failures: FailureSummary) {
        let readers = status.nodes.flatMap(\.readers).map { ReaderRow(name: $0.name, spent: $0.spent) }
        self.init(
            cluster: status.cluster.name,
            answeredBy: status.nodes.first { $0.id == status.answeredBy }?.name ?? status.answeredBy,
            work: WorkRow(status.work, status.batches),
            troubles: StatusReport(status).problems.map { ProblemRow(text: $0.text, cure: $0.fix, nodes: $0.nodes) }
                + Self.warnings(status),
            failures: failures, batches: status.batches.map { BatchRow($0) },
            nodes: status.nodes.filter { $0.state != "left" }.map { NodeRow($0) },
            readers: ReaderRow.sums(of: readers))
        departed = Set(status.nodes.map(\.name)).subtracting(nodes.map(\.name)).sorted()
    }

    /// Problem rows for under-replicated shards and divergent jobs, which `node status` shows among its statistics.
    private static func warnings(_ status: Ocr_V1_StatusResponse) -> [ProblemRow] {
        var warnings: [ProblemRow] = []
        let (shards, jobs) = (status.cluster.underReplicatedShards, status.work.divergent)
        if shards > 0 {
            warnings.append(
                ProblemRow(
                    text:
                        "\(HumanText.count(shards)) of \(HumanText.count(status.cluster.shards)) shards under-replicated",
                    cure: "replication is in progress: do not remove any machine until it finishes", nodes: []))
        }
        if jobs > 0 {
            warnings.append(
                ProblemRow(
                    text:
                        "two nodes produced different results for \(HumanText.count(jobs)) \(jobs == 1 ? "file" : "files")",
                    cure: "`node verify` shows which nodes disagree, and why", nodes: []))
        }
        return warnings
    }
}

extension WorkRow {
    fileprivate init(_ work: Ocr_V1_WorkStatus, _ batches: [Ocr_V1_BatchStatus]) {
        self.init(
            jobs: JobCounts(
                pending: work.pending, running: work.running, done: work.done, failed: work.failed,
                cancelled: work.cancelled, total: work.total, damaged: work.damaged),
            isComplete: work.complete, unknownShards: work.unknownShards)
        incompleteReason = work.completeness.problem ?? batches.lazy.compactMap(\.sinkShortfall).first ?? ""
        isPaused = work.clusterPaused
        files = work.hasFiles ? work.files : nil
        pages = work.hasPages ? work.pages : nil
        pagesPerSecond = work.hasPagesPerSecond ? work.pagesPerSecond : nil
        jobsPerSecond = work.hasJobsPerSecond ? work.jobsPerSecond : nil
        etaSeconds = work.hasEtaSeconds ? work.etaSeconds : nil
        // It grows while nothing else changes: pages need not hear of less than a cent.
        costSoFar = work.hasCostSoFar ? (work.costSoFar * 100).rounded() / 100 : nil
        costToFinish = work.hasCostToFinish ? work.costToFinish : nil
        poorPages = work.hasPoorPages ? work.poorPages : nil
    }
}

extension Ocr_V1_BatchStatus {
    /// Why a batch whose jobs have all ended has not finished.
    fileprivate var sinkShortfall: String? {
        guard pending + running == 0 else { return nil }
        return !sinkTrouble.isEmpty ? sinkTrouble : unsunk > 0 ? "some results are not in their sink yet" : nil
    }
}

extension JobCounts {
    fileprivate init(_ batch: Ocr_V1_BatchStatus) {
        self.init(
            pending: batch.pending, running: batch.running, done: batch.done, failed: batch.failed,
            cancelled: batch.cancelled, total: batch.total, damaged: batch.damaged)
    }
}

extension BatchRow {
    init(_ batch: Ocr_V1_BatchStatus) {
        self.init(name: batch.label, jobs: JobCounts(batch), poorPages: batch.hasPoorPages ? batch.poorPages : nil)
        files = batch.hasFiles ? batch.files : nil
        pages = batch.hasPages ? batch.pages : nil
        incompleteReason = batch.completeness.problem ?? ""
    }
}

extension FileRow {
    init(_ line: Ocr_V1_JobLine) {
        self.init(
            job: JobRow(line), jobs: JobCounts(line.file.jobs), pages: line.hasFilePages ? Int(line.filePages) : nil,
            damage: line.hasDamage ? line.damage : nil)
    }
}

extension NodeRow {
    init(_ node: Ocr_V1_NodeStatus) {
        self.init(name: node.name, id: node.id, state: node.state)
        isStopped = node.stopped
        isPaused = node.paused
        zone = node.hasZone ? node.zone : nil
        workers = node.hasWorkers ? node.workers : nil
        busy = node.hasBusy ? node.busy : nil
        pending = node.hasPending ? node.pending : nil
        jobsPerSecond = node.hasJobsPerSecond ? node.jobsPerSecond : nil
        pagesPerSecond = node.hasPagesPerSecond ? node.pagesPerSecond : nil
        stolenIn = node.hasStolenIn ? node.stolenIn : nil
        stolenOut = node.hasStolenOut ? node.stolenOut : nil
        drainDeadline = node.hasDrainDeadline ? node.drainDeadline.rounded() : nil
        drainReason = node.hasDrainReason ? node.drainReason : nil
        cloudNotice = node.hasCloudNotice ? node.cloudNotice : nil
        if node.hasAgeSeconds, ["suspect", "dead"].contains(node.state) {
            ageSeconds = node.ageSeconds < 60 ? node.ageSeconds.rounded() : (node.ageSeconds / 60).rounded() * 60
        }
        slots = node.slots.map { slot in
            SlotRow(
                state: slot.state, language: slot.hasLanguage ? slot.language : nil,
                runningSeconds: slot.hasRunningSeconds ? Int(exactly: slot.runningSeconds.rounded()) : nil)
        }
    }
}

extension NodeAnswer {
    init(_ node: Ocr_V1_NodeStatus) {
        let known: [(String, Bool, String)] = [
            ("Address", !node.address.isEmpty, node.address), ("Version", !node.version.isEmpty, node.version),
            ("Uptime", node.hasUptimeSeconds, HumanText.duration(node.uptimeSeconds)),
            ("Engine", node.hasEngine, node.engine), ("Engine mode", node.hasEngineMode, node.engineMode),
            ("Languages", !node.languages.isEmpty, node.languages.joined(separator: ", ")),
            ("Sandbox", node.hasSandbox, node.sandbox), ("Memory", node.hasRssBytes, HumanText.bytes(node.rssBytes)),
            ("Data directory", node.hasDataDir, node.dataDir),
            (
                "Free disk", node.hasDiskFreeBytes,
                "\(HumanText.bytes(node.diskFreeBytes)) of \(HumanText.bytes(node.diskBytes))"
            ), ("Ledger", !node.ledger.isEmpty, node.ledger),
            ("Done since startup", node.hasDone, HumanText.count(node.done)),
            ("Failed since startup", node.hasFailed, HumanText.count(node.failed)),
            ("Images fetched", node.hasFetchedImages, HumanText.count(node.fetchedImages)),
            ("Replication backlog", node.hasOutbox, HumanText.count(node.outbox)),
            ("Primary shards", node.hasShardsPrimary, HumanText.count(node.shardsPrimary)),
            ("Total shards", node.hasShardsHeld, HumanText.count(node.shardsHeld)),
            ("Waiting for images", node.hasWaitingShare, HumanText.percent(node.waitingShare)),
            ("Cost so far", node.hasCostSoFar, "$" + HumanText.amount(node.costSoFar)),
        ]
        let reasons = [
            ("Dropped datagrams", StatusReport.droppedText(node)),
            ("Refused connections", StatusReport.refusedText(node)),
        ]
        let readers: [Fact] = node.readers.map { reader in
            let cost = reader.spent > 0 ? "; $\(HumanText.amount(reader.spent)) total" : ""
            return Fact("Fallback engine \(reader.name)", "\(HumanText.count(reader.pages)) read since startup\(cost)")
        }
        self.init(
            node: NodeRow(node),
            facts: known.filter(\.1).map { Fact($0.0, $0.2) } + readers
                + reasons.compactMap { name, text in text.map { Fact(name, $0) } },
            workers: node.slots.map { slot in
                WorkerRow(
                    state: slot.state, language: slot.hasLanguage ? slot.language : nil,
                    runningSeconds: slot.hasRunningSeconds ? slot.runningSeconds : nil,
                    job: slot.hasJob ? slot.job : nil, source: slot.hasSource ? SourceText.text(slot.source) : nil)
            })
    }
}

extension JobRow {
    init(_ line: Ocr_V1_JobLine) {
        self.init(
            job: line.job, source: SourceText.text(line.source), batch: line.batch,
            page: line.hasFirstPage ? Int(line.firstPage) : nil, reason: line.hasFailure ? line.failure.code : nil,
            detail: line.hasFailure ? line.failure.detail : nil, confidence: line.hasConfidence ? line.confidence : nil,
            poorPages: line.poorPages.map { Int($0) })
        unreadInkPages = line.unreadInkPages.map { Int($0) }
        ambiguousPages = line.ambiguousPages.map { Int($0) }
        advice = PageReview(line).advice
    }
}

extension FoundPage {
    init(_ hit: SearchHit) {
        self.init(
            job: hit.job, source: hit.source, batch: hit.batch, page: max(1, hit.page ?? 1),
            pages: max(1, hit.pageCount ?? 1), snippet: SnippetPart.parts(of: hit.markedSnippet))
        exact = hit.isExact
    }
}

extension PageAnswer {
    /// Throws `OperationError` for a page that the job does not have, and for a result that cannot be read.
    init(_ job: Ocr_V1_JobDetail, page wanted: Int?) throws {
        let line = job.line
        let first = line.hasFirstPage ? Int(line.firstPage) : 1
        guard line.outcome == Outcome.done.name, job.hasResult else {
            self.init(
                job: JobRow(line), outcome: line.running ? "running" : line.outcome, language: line.language,
                page: wanted ?? first, firstPage: first, lastPage: line.hasLastPage ? Int(line.lastPage) : first)
            return
        }
        guard let result = try? ResultCodec.decode(Array(job.result)) else {
            throw OperationError("the result of the job cannot be read", kind: .unavailable)
        }
        try self.init(line, result, firstPage: first, page: wanted)
    }

    /// One page of a result.
    init(_ line: Ocr_V1_JobLine, _ result: JobResult, firstPage first: Int, page wanted: Int?) throws {
        let last = first + result.pages.count - 1
        let number = wanted ?? first
        guard (first...last).contains(number) else {
            throw OperationError(
                "the job covers pages \(first) to \(last), not \(number)",
                hint: "the file's other pages belong to other jobs", kind: .notFound)
        }
        let page = result.pages[number - first]
        self.init(
            job: JobRow(line), outcome: line.outcome, language: page.findings?.language ?? line.language, page: number,
            firstPage: first, lastPage: last, text: page.text, confidence: page.confidence, width: page.width,
            height: page.height, rotation: page.rotationDegrees, skew: page.findings?.skewDegrees ?? 0,
            words: Self.words(result, at: number - first) ?? Self.tableWords(result, page: number),
            damage: page.notes.damage, isElsewhere: !result.isWhole)
        pageCount = result.filePageCount ?? last
        if let reading = page.notes.fallbackReading, reading.isKept { reader = reading.reader }
        hasUnreadInk = page.notes.hasUnreadInk
        tables = PageTable.all(in: page.text).map { TableLines(firstLine: $0.firstLine, rowCount: $0.rows.count) }
    }

    /// The words of a page by the output `tsv`, which is all that `node run` can ask for.
    private static func tableWords(_ result: JobResult, page: Int) -> [WordBox]? {
        result.outputs.first { $0.kind == .tsv }.map { WordBox.words(inTSV: $0.bytes, page: page) }
    }

    /// The words of a page: a line with an array for each page.
    private static func words(_ result: JobResult, at index: Int) -> [WordBox]? {
        guard let output = result.outputs.first(where: { $0.kind == .words }) else { return nil }
        let lines = output.bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard index < lines.count, let words = try? JSONDecoder().decode([WordBox].self, from: Data(lines[index]))
        else { return nil }
        return words.filter { $0.box.count == 4 }
    }
}
