// Builds the dashboard's answers from the reports of a node.

import ClusterModel
import FoundationEssentials
import PageFormats
import PageModel
import Reports
import Results

extension Overview {
    package init(_ status: StatusReport, failures: FailureSummary) {
        let readers = status.nodes.flatMap(\.readers).map { ReaderRow(name: $0.name, spent: $0.spent) }
        let batches = status.batches.filter { $0.remaining > 0 } + status.batches.filter { $0.remaining == 0 }
        self.init(
            cluster: status.cluster.name,
            answeredBy: status.own?.name ?? status.answeredBy,
            work: WorkRow(status.work, status.batches),
            troubles: status.problems.map { ProblemRow(text: $0.text, cure: $0.fix, nodes: $0.nodes) }
                + Self.warnings(status),
            failures: failures, batches: batches.prefix(Self.batchLimit).map { BatchRow($0) },
            batchCount: batches.count,
            nodes: status.nodes.filter { $0.state != .left }.map { NodeRow($0) },
            readers: ReaderRow.sums(of: readers))
        departed = Set(status.nodes.map(\.name)).subtracting(nodes.map(\.name)).sorted()
    }

    /// Problem rows for under-replicated shards and divergent jobs, which `node status` shows among its statistics.
    private static func warnings(_ status: StatusReport) -> [ProblemRow] {
        var warnings: [ProblemRow] = []
        let (shards, jobs) = (status.cluster.underReplicatedShards ?? 0, status.work.divergent ?? 0)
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
                        "two nodes produced different results for \(HumanText.count(jobs, "file"))",
                    cure: "`node verify` shows which nodes disagree, and why", nodes: []))
        }
        return warnings
    }
}

extension WorkRow {
    fileprivate init(_ work: WorkStatus, _ batches: [BatchStatus]) {
        self.init(
            jobs: CountsRow(jobs: work.jobs, damaged: work.damaged),
            isComplete: work.complete, unknownShards: work.unknownShards)
        incompleteReason = work.completeness.problem ?? batches.lazy.compactMap(\.sinkShortfall).first ?? ""
        isPaused = work.clusterPaused
        files = work.files
        pages = work.pages
        pagesPerSecond = work.pagesPerSecond
        jobsPerSecond = work.jobsPerSecond
        etaSeconds = work.etaSeconds
        // It grows while nothing else changes: pages need not hear of less than a cent.
        costSoFar = work.costSoFar.map { ($0 * 100).rounded() / 100 }
        costToFinish = work.costToFinish
        (poorPages, accuracy) = (work.lowConfidencePages, work.accuracy)
    }
}

extension BatchStatus {
    /// Why a batch whose jobs have all ended has not finished.
    fileprivate var sinkShortfall: String? {
        guard jobs.remaining == 0 else { return nil }
        return sinkProblem ?? (undelivered > 0 ? "some results are not in their sink yet" : nil)
    }
}

extension BatchAnswer {
    package init(_ batch: BatchDetail, failures: FailureSummary, confidences: [UInt64]) {
        self.init(
            batch: BatchRow(batch.counts), language: batch.language, outputs: batch.outputs,
            createdSeconds: batch.createdSeconds, sink: batch.sink, failures: failures, confidences: confidences)
    }
}

extension BatchRow {
    package init(_ batch: BatchStatus) {
        self.init(
            name: batch.label, jobs: CountsRow(jobs: batch.jobs, damaged: batch.damaged),
            poorPages: batch.lowConfidencePages)
        files = batch.files
        (pages, accuracy) = (batch.pages, batch.accuracy)
        incompleteReason = batch.completeness.problem ?? ""
    }
}

extension FileRow {
    package init(_ line: JobLine, _ counts: BatchStatus) {
        self.init(
            job: JobRow(line), jobs: CountsRow(jobs: counts.jobs, damaged: counts.damaged),
            pages: line.part.filePageCount,
            damage: line.damage)
    }
}

extension NodeRow {
    package init(_ node: NodeStatus) {
        self.init(name: node.name, id: node.id, state: node.state.rawValue)
        isStopped = node.stopped
        isPaused = node.paused == true
        zone = node.zone
        workers = node.workers
        busy = node.busy
        pending = node.pending
        jobsPerSecond = node.jobsPerSecond
        pagesPerSecond = node.pagesPerSecond
        stolenIn = node.stolenIn
        stolenOut = node.stolenOut
        drainDeadline = node.drainDeadline?.rounded()
        drainReason = node.drainReason
        cloudNotice = node.cloudNotice
        if let age = node.ageSeconds, [.suspect, .dead].contains(node.state) {
            ageSeconds = age < 60 ? age.rounded() : (age / 60).rounded() * 60
        }
        slots = node.slots.map { slot in
            SlotRow(
                state: slot.state, language: slot.language,
                runningSeconds: slot.runningSeconds.flatMap { Int(exactly: $0.rounded()) })
        }
    }
}

extension NodeAnswer {
    package init(_ node: NodeStatus) {
        let known: [(String, String?)] = [
            ("Address", node.address), ("Version", node.version),
            ("Uptime", node.uptimeSeconds.map(HumanText.duration)),
            ("Engine", node.engine), ("Engine mode", node.engineMode),
            ("Languages", node.languages.joined(separator: ", ")),
            ("Sandbox", node.sandbox), ("Memory", node.rssBytes.map(HumanText.bytes)),
            ("Data directory", node.dataDir),
            ("Free disk", node.diskFreeBytes.map { "\(HumanText.bytes($0)) of \(HumanText.bytes(node.diskBytes))" }),
            ("Ledger", node.ledgerProblem),
            ("Done since startup", node.done.map(HumanText.count)),
            ("Failed since startup", node.failed.map(HumanText.count)),
            ("Images fetched", node.fetchedImages.map(HumanText.count)),
            ("Replication backlog", node.outbox.map(HumanText.count)),
            ("Primary shards", node.shardsPrimary.map(HumanText.count)),
            ("Total shards", node.shardsHeld.map(HumanText.count)),
            ("Waiting for images", node.waitingShare.map(HumanText.percent)),
            ("Cost so far", node.costSoFar.map { "$" + HumanText.amount($0) }),
        ]
        func facts(_ pairs: [(String, String?)]) -> [Fact] {
            pairs.compactMap { name, text in text.flatMap { $0.isEmpty ? nil : Fact(name, $0) } }
        }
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
            facts: facts(known) + readers + facts(reasons),
            workers: node.slots.map { slot in
                WorkerRow(
                    state: slot.state, language: slot.language,
                    runningSeconds: slot.runningSeconds,
                    job: slot.job, source: slot.source?.text)
            })
    }
}

extension JobRow {
    package init(_ line: JobLine) {
        self.init(
            job: line.job, source: line.source.text, batch: line.batch,
            page: line.firstPage, reason: line.failure?.code, detail: line.failure?.detail,
            confidence: line.review?.confidence, poorPages: line.review?.lowConfidencePages ?? [])
        guard let review = line.review else { return }
        (unreadInkPages, ambiguousPages, advice) = (review.unreadInkPages, review.ambiguousPages, review.advice)
        accuracy = review.worst.map { 100 - 100 * $0.estimate.rate }
        reviewed = review.pages.map {
            ReviewRow(
                page: $0.number, accuracy: $0.accuracy, reason: $0.reason, advice: $0.advice(after: review.quality))
        }
    }
}

extension PageAnswer {
    /// Throws `OperationError` for a page that the job does not have, and for a result that cannot be read.
    package init(_ line: JobLine, _ record: Result<ExportRecord, any Error>, page wanted: Int?) throws {
        let first = line.firstPage ?? 1
        guard case .success(let record) = record else {
            throw OperationError("the result of the job cannot be read", kind: .unavailable)
        }
        guard record.outcome == .done, let result = record.result else {
            self.init(
                job: JobRow(line), outcome: line.stateName, language: line.part.language,
                page: wanted ?? first, firstPage: first, lastPage: line.lastPage ?? first)
            return
        }
        try self.init(line, result, firstPage: first, page: wanted)
    }

    /// One page of a result.
    package init(_ line: JobLine, _ result: JobResult, firstPage first: Int, page wanted: Int?) throws {
        let last = first + result.pages.count - 1
        let number = wanted ?? first
        guard (first...last).contains(number) else {
            throw OperationError(
                "the job covers pages \(first) to \(last), not \(number)",
                hint: "the file's other pages belong to other jobs", kind: .notFound)
        }
        let page = result.pages[number - first]
        self.init(
            job: JobRow(line), outcome: line.stateName, language: page.findings?.language ?? line.part.language,
            page: number,
            firstPage: first, lastPage: last, text: page.text, confidence: page.confidence, width: page.width,
            height: page.height, rotation: page.rotationDegrees, skew: page.findings?.skewDegrees ?? 0,
            words: Self.words(result, at: number - first),
            damage: page.notes.damage, isElsewhere: !result.isWhole)
        pageCount = result.filePageCount ?? last
        if let stored = page.stored { locateWords(of: stored) }
        if let reading = page.notes.fallbackReading, reading.isKept { reader = reading.reader }
        hasUnreadInk = page.notes.hasUnreadInk
        tables = PageTable.all(in: page.text).map { TableLines(firstLine: $0.firstLine, rowCount: $0.rows.count) }
    }

    private mutating func locateWords(of stored: StoredPage) {
        // The image is shown upright, also where the outputs have the coordinates of the file.
        var placement: PagePlacement = stored.geometry.output
        if placement.isRotated {
            (width, height) = (stored.page.width, stored.page.height)
            placement = PagePlacement(width: width, height: height)
        }
        words = stored.page.positionedWords.map { word, position in
            let (left, top, right, bottom) = placement.box(word.box)
            return WordBox(
                text: word.text, confidence: (word.confidence * 100).rounded() / 100, box: [left, top, right, bottom],
                line: position.line, block: position.block, table: position.cell?.table, row: position.cell?.row,
                column: position.cell?.column)
        }
    }

    /// The words of a page that a release up to 0.4 has stored: a line with an array for each page.
    private static func words(_ result: JobResult, at index: Int) -> [WordBox]? {
        guard let output = result.output(.words) else { return nil }
        let lines = output.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        guard index < lines.count, let words = try? JSONDecoder().decode([WordBox].self, from: Data(lines[index]))
        else { return nil }
        return words.filter { $0.box.count == 4 }
    }
}
