// The oracle for sinks. It compares an export from a sink alone with what clients were told, and asks neither a ledger nor
// `SinkLifecycle`.

internal import ClusterModel
internal import Coordination
internal import NodeCore

/// A run of a submission whose client was told that it has finished.
struct ConfirmedRun {
    let batch: BatchID
    let id: UInt64
    let numbers: Range<Int>
}

/// What `export --from-sink` finds.
struct SinkExport {
    /// The newest line of each job.
    let lines: SimulatedIndex
    /// The identities of the writers of the segments.
    let identities: Set<String>
    /// Nil without a label.
    let completeness: Completeness?

    /// - Parameter seesRot: false judges a claim that does not promise to have read the segments.
    init(_ location: SinkLocation, name: String, seesRot: Bool = true) {
        let files: [String: StoredObject] = location.jobFiles(of: location.label)
        let segments: [String: StoredObject] = files.filter(\.value.isSegment)
        let readable: [String: StoredObject] = segments.filter {
            $1.condition == .intact || $1.condition == .rotten && !seesRot
        }
        let (lines, proof) = (SimulatedIndex(readable), location.proof)
        (self.lines, identities) = (lines, Set(segments.values.compactMap(\.identity)))
        let batch = BatchID(name: name, generation: proof.inventory?.generation ?? 0)
        var held = SinkHoldings(keys: KeyTally())
        held.epochs = lines.epochSum
        for line in lines.newest {
            let job: JobSpecification = line.record.specification
            held.keys += KeyTally(JobRegistry.key(batch, job.source, job.pages))
            held.lackingPartCount += PageSplit.furtherParts(pageCount: line.stub?.filePageCount ?? 0).count { pages in
                !lines.jobs(of: job.source).contains { $0.record.specification.pages == pages }
            }
        }
        let hasGrown: Bool =
            proof.inventory?.listing.map { $0.journals != files.count - segments.count } == true
            && SimulatedIndex(files).counts.undelivered > 0
        completeness =
            location.label == nil ? nil : hasGrown ? .unknown(.submissionInterrupted) : proof.completeness(of: held)
    }
}

/// What held when somebody asked for a verdict.
struct SinkQuestion {
    let check: SinkCheck
    let shell: SimulatedSinkShell
    let confirmedCount: Int
    let changeCount: Int
    let wasWatched: Bool

    init(_ check: SinkCheck, by shell: SimulatedSinkShell) {
        (self.check, self.shell) = (check, shell)
        (confirmedCount, changeCount) = (shell.world.checker.confirmed.count, shell.location.authors.count)
        wasWatched = shell.world.isWatched(shell.id)
    }
}

extension ClusterWorld {
    /// A client was told that its submission has finished.
    func confirm(_ numbers: Range<Int>, of record: SubmissionRecord, in batch: BatchID) {
        checker.confirmed.append(ConfirmedRun(batch: batch, id: record.id, numbers: numbers))
        checkExport(of: batch.name)
    }

    func isWatched(_ id: BatchID) -> Bool {
        running.contains { $0.core?.watches.contains { $0.batch == id && $0.isRunning } == true }
    }

    /// Whether nodes that did not know of a removal have made two live batches of one name, which share a location.
    func isContested(_ name: String) -> Bool {
        var merged: [BatchID: Batch] = [:]
        for batch in disks.flatMap(batches) where batch.id.name == name {
            merged[batch.id] = merged[batch.id].map { Batch.merge($0, batch) } ?? batch
        }
        let live: [Batch] = merged.values.filter { !$0.isRemoved }
        if live.count > 1 || live.contains(where: { $0.latestRemoval != nil }) { checker.contested.insert(name) }
        return checker.contested.contains(name)
    }

    /// A proved verdict implies an export with every page that was confirmed before the question.
    func checkProved(_ question: SinkQuestion, _ survey: SinkSurvey) {
        let (id, location) = (question.shell.id, question.shell.location)
        let changes: ArraySlice<SinkLocation.Author> = location.authors[question.changeCount...]
        guard !changes.contains(.damage), !client.removals.contains(id), !isContested(id.name) else { return }
        // Another cluster's submissions are known only through the sink, which outlasts the loss of one object.
        let includesAll: Bool = settings.sinkScript != nil && location.damageCount <= 1
        let runs: [ConfirmedRun] = checker.confirmed.prefix(question.confirmedCount).filter { run in
            run.batch == id && (includesAll || survey.submissions.contains { $0.id == run.id })
        }
        let export = SinkExport(location, name: id.name, seesRot: [.forecast, .shutdown].contains(question.check))
        func complain(_ why: String) { violate(.sink, "\(question.check) has proved \(id), and \(why)") }
        checker.proofCount += 1
        if settings.sinkScript == .model, !AdaptedModel.all(in: Self.adaptedLanguage).allSatisfy(location.has) {
            complain("the sink lacks the model")
        }
        // The verdict does not cover the PDFs of jobs that were restarted after its survey.
        let hasRestarted: Bool = sinkSurvey(of: id, from: question.shell.node)?.epochs ?? 0 > survey.epochs ?? .max
        if let problem = problem(of: export, runs, needsPDFs: !hasRestarted) { complain(problem) }
        guard changes.allSatisfy({ $0 == question.shell.author }) else { return }
        if !export.identities.isDisjoint(with: removedIdentities(of: id.name, at: question.shell.node)) {
            complain("the export has a segment of a removed batch")
        }
        let isClosed: Bool = question.check == .shutdown || !question.wasWatched && !isWatched(id)
        // A batch without any submission has nothing to close.
        if export.completeness == nil || isClosed && !survey.submissions.isEmpty && export.completeness != .complete {
            complain("the export is \(export.completeness.map { "\($0)" } ?? "without a label")")
        }
    }

    /// An export of an undamaged sink that calls itself complete has every page that was confirmed.
    func checkExport(of name: String) {
        let location: SinkLocation = store[name]
        guard location.damageCount == 0, let inventory = location.proof.inventory,
            inventory.token == location.proof.token
        else { return }
        let id = BatchID(name: name, generation: inventory.generation)
        let export = SinkExport(location, name: name)
        guard export.completeness == .complete, !client.removals.contains(id), !isContested(name),
            let problem = problem(of: export, checker.confirmed.filter { $0.batch == id }, needsPDFs: false)
        else { return }
        violate(.sink, "the export of \(id) is complete, and \(problem)")
    }

    /// What an export lacks of some submissions; nil if it has every page exactly once, and the PDFs.
    func problem(of export: SinkExport, _ runs: [ConfirmedRun], needsPDFs: Bool = true) -> String? {
        for number in Set(runs.flatMap(\.numbers)).sorted() {
            let lines: [Record] = export.lines.jobs(of: source(number)).map(\.record)
            guard let first = lines.first, first.specification.pages == .all else { return "file \(number) is missing" }
            // The line of a first part that has no result stands for its whole file.
            guard first.outcome == .done else { continue }
            var counts = [Int](repeating: 0, count: pageCount(of: number))
            for line in lines {
                let pages: PageRange = line.specification.pages
                guard
                    case .pages(let low, let high) = pages == .all
                        ? PageSplit.firstPart(pageCount: counts.count) : pages
                else {
                    for page in counts.indices { counts[page] += 1 }
                    continue
                }
                for page in counts.indices where (low...high).contains(page + 1) { counts[page] += 1 }
            }
            guard counts.allSatisfy({ $0 == 1 }) else { return "the pages of file \(number) occur \(counts) times" }
            guard needsPDFs, settings.deliversPDFs, lines.allSatisfy({ $0.outcome == .done && !$0.lacksPDF }) else {
                continue
            }
            if !lines.compactMap(\.resultDigest).allSatisfy({
                store.deliveredPDFs.contains($0) && !store.lostPDFs.contains($0)
            }) {
                return "file \(number) has no PDF"
            }
        }
        return nil
    }

    /// Only what a sink has lost is recognised again.
    func checkRepetitions(_ entries: [Submission]) {
        for entry in entries {
            if jobs[entry.key]?.hasLostLine != true, !isContested(entry.specification.batch.name) {
                violate(.sink, "\(ClusterText.text(entry.key)) is repeated, although the sink has lost nothing of it")
            }
            // Another engine may read it differently, and a second pass that was relabelled has another result by now.
            if entry.sinkEntry?.result == nil { jobs.edit(entry.key) { $0.isFirstMissing = true } }
        }
    }

    /// A batch adopts only files that somebody has submitted to it, never those of a removed batch.
    func checkAdoptions(_ entries: [Submission], by shell: SimulatedSinkShell) {
        for entry in entries where jobs[entry.key] == nil {
            if !isContested(shell.id.name), !client.removals.contains(shell.id) {
                violate(.sink, "\(shell.id) adopts \(entry.specification.source.text) of another batch")
            }
            register(
                SimulatedJob(
                    key: entry.key, batch: shell.id, behaviour: .succeeds, duration: .milliseconds(100),
                    language: entry.specification.language, mayBeGone: true), entry.specification.source)
        }
    }
}
