// The life of a batch's sink (docs/internals/completeness.md#the-life-of-a-sink). Nodes and the simulator run the same
// procedures. This file begins and opens a sink; SinkLifecycle+Checking compares it with its batch and closes it.
//
// Invariants:
// - A submission or watch is in the catalogue before the sink is opened for it, and admits no job before that.
// - Nothing in a sink is deleted. The label names the removed batches whose objects must not be read.
// - The label of a later batch with other options is never replaced.

package import ClusterModel
package import Coordination

/// The procedures for the sink of one batch. Performs no I/O.
package struct SinkLifecycle: Sendable {
    /// The record among a batch's submissions whose run rises with each reopening.
    package static let reopeningID: UInt64 = InventoryHash.of(Array("reopening".utf8))
    /// How often an opening is written again for submissions that other nodes began meanwhile. Each of them writes too.
    private static let openingLimit: Int = 4
    /// A label that is younger than its batch by more than this is not that of a simultaneous submission.
    private static let simultaneousSeconds: Int64 = 60

    /// The batch's folder or prefix, for messages.
    let location: String

    package init(location: String) { self.location = location }

    // MARK: Beginning

    /// Prepares the sink for a new batch: refuses jobs that it must not continue, and writes the label, which proves that
    /// the sink can be written. Throws `OperationError`.
    ///
    /// - Parameter removed: the removed batches that had the same name and sink.
    package func begin(_ draft: BatchDraft, removed: [Batch], isDryRun: Bool) -> SinkProcedure<Void> {
        SinkProcedure(mayChange: !isDryRun) { ask in
            let header: SinkHeader = try ask(SinkRequest.readHeader)
            let found: SinkLabel? = header.label
            let listing: SinkListing = try ask { .list(found, $0) }
            // Whoever removes a batch and submits it again may want new results.
            guard removed.isEmpty || listing.segments == 0 else {
                throw OperationError.refused(
                    "sink-taken", "\(location) has the results of an earlier batch \(draft.name), which was removed",
                    hint: "submit to another --batch or --sink, or remove them")
            }
            var label = SinkLabel(
                batch: draft.name, created: draft.createdSeconds, profile: draft.profile, language: draft.language)
            label.follow(removed, after: found)
            let isSuccessor: Bool = found?.journal != label.journal
            if !isSuccessor, listing != SinkListing() {
                try requireSameOptions(as: draft, found, ask)
                // Once the label says that the sink was resumed, any writer may be one of its clusters.
                if let found, let refusal = stranger(in: try ask({ .index(found, $0) }), found, header.proof, own: []) {
                    throw refusal
                }
                (label.created, label.resumed) = (found?.created ?? label.created, true)
            } else if !isSuccessor, header.proof.inventory != nil {
                label.resumed = true
            }
            guard !isDryRun else { return }
            // Before the label, which says that this was done: a new batch must not inherit removed submissions.
            if isSuccessor, found != nil { try forgetSubmissions(ask) }
            try ask { .begin(label, $0) }
            if isSuccessor, found == nil { try forgetSubmissions(ask) }
            try ask { .index(label, $0) }
        }
    }

    private func forgetSubmissions(_ ask: SinkSteps) throws {
        try ask { .write(SinkOpening(token: "removed", submissions: []), $0) }
        try ask { .write(SinkInventory(token: "", generation: 0, jobs: 0, checksum: nil, submissions: []), $0) }
    }

    private func requireSameOptions(as draft: BatchDraft, _ found: SinkLabel?, _ ask: SinkSteps) throws {
        var differences: [String] = found?.differences(from: draft.profile, language: draft.language) ?? []
        if differences.isEmpty, found?.options == nil {
            var profile: Profile = draft.profile
            profile.reader = nil
            try ask { .index(found, $0) }
            if try !ask({ .agrees(profile, language: draft.language, hasLabel: found != nil, $0) }) {
                differences = [found == nil ? "its \(SinkLabel.name) is lost" : "--psm, --dpi, --models, …"]
            }
        }
        guard differences.isEmpty else {
            throw OperationError.refused(
                "sink-taken",
                "\(location) has the jobs of an earlier batch \(draft.name) with other options "
                    + "(\(differences.joined(separator: "; ")))",
                hint: "submit with the same options to resume it, or to another --batch or --sink")
        }
    }

    /// Prepares the sink for a further submission to a batch. That is the user's request to make an empty location again.
    ///
    /// - Parameter mayBeUnmounted: whether the location is a folder that does not exist, and may be on a missing mount.
    package func rejoin(isDryRun: Bool, mayBeUnmounted: Bool = false) -> SinkProcedure<SinkLabel?> {
        SinkProcedure(mayChange: !isDryRun) { ask in
            guard let state = try ask(SinkRequest.readBatch) else { return nil }
            let header: SinkHeader = try ask(SinkRequest.readHeader)
            if let found = header.label {
                if let conflict = conflict(of: found, with: state) { throw conflict }
                return found
            }
            if try mayBeUnmounted || isEmpty(header, ask) && ask({ .delegate(.locate, $0) }) != nil {
                throw OperationError.refused(
                    "sink", "\(location)/\(SinkLabel.name) is not visible on this node",
                    hint: "a folder sink must be shared by all nodes: mount it here. If its results were deleted, "
                        + "create \(location) to have them recognised again")
            }
            guard !isDryRun else { return nil }
            try ask { .remember({ $0.opened = nil }, $0) }
            return try repairLabel(header.label, of: state, ask)
        }
    }

    // MARK: Opening

    /// Records that jobs are being added, unless this node has done so for the same submissions and watches.
    package func open() -> SinkProcedure<Void> {
        SinkProcedure { ask in
            guard var state = try ask(SinkRequest.readBatch) else { return }
            for _ in 0..<Self.openingLimit where !state.isOpened {
                let header: SinkHeader = try ask(SinkRequest.readHeader).excluding(state.removed)
                if let conflict = header.label.flatMap({ conflict(of: $0, with: state) }) { throw conflict }
                let hasObjects: Bool = try header.label != nil || !isEmpty(header, ask)
                let label: SinkLabel? = hasObjects ? try repairLabel(header.label, of: state, ask) : nil
                let inherited: [SinkSubmission] = try inherited(from: header.proof, label, by: state, ask)
                if !inherited.isEmpty {
                    try ask { .inherit(inherited, $0) }
                    guard let changed = try ask(SinkRequest.readBatch) else { return }
                    state = changed
                }
                let reasons: SinkMemory.Reasons = state.reasons
                let opening: SinkOpening = try writeOpening(of: state, after: header.proof.opening, ask)
                // Admission relies on a recent index, which may lack what another cluster has written.
                if label != nil, header.proof.opening != nil, state.memory.indexedTerm != opening.term {
                    try ask { .index(label, $0) }
                }
                try ask { .remember({ ($0.opened, $0.indexedTerm) = (reasons, opening.term) }, $0) }
                // A submission on another node may have written before this one, and must stay listed.
                guard let latest = try ask(SinkRequest.readBatch) else { return }
                state = latest
            }
        }
    }

    /// Whether a command has to reopen the sink, because its inventory does not cover the batch as it is now. That includes
    /// the effect of an earlier command which could not reopen it.
    ///
    /// - Parameter mayHaveRestarted: whether this command may have restarted jobs of the batch.
    package func needsReopening(mayHaveRestarted: Bool) -> SinkProcedure<Bool> {
        SinkProcedure(mayChange: false) { ask in
            let header: SinkHeader = try ask(SinkRequest.readHeader)
            guard let closed = header.proof.inventory, closed.token == header.proof.token else {
                // A check that began before the command may be about to close it.
                return mayHaveRestarted
            }
            let survey: SinkSurvey = try ask(SinkRequest.survey)
            if closed.reopening != survey.reopening { return true }
            return closed.revision == nil || survey.revision == nil
                ? mayHaveRestarted : closed.revision != survey.revision
        }
    }

    /// Writes an opening with a new token, which continues the term of the one that it replaces if that is this cluster's.
    func writeOpening(of state: SinkBatchState, after found: SinkOpening?, _ ask: SinkSteps) throws -> SinkOpening {
        let prefix: String = found.flatMap { $0.identity == state.batch.identity ? $0.term + "/" : nil } ?? ""
        let opening = SinkOpening(
            token: try prefix + ask(SinkRequest.makeToken), submissions: state.reasons.submissions,
            identity: state.batch.identity)
        try ask { .write(opening, $0) }
        return opening
    }

    /// What another cluster left unfinished and this one has not been given.
    func inherited(from proof: SinkProof, _ label: SinkLabel?, by state: SinkBatchState, _ ask: SinkSteps) throws
        -> [SinkSubmission]
    {
        // A batch that has forgotten submissions would take its own for those of another cluster.
        guard state.inventory.horizon == 0 else { return [] }
        func isForeign(_ submission: SinkSubmission) -> Bool {
            UInt64(submission.id, radix: 16).map { state.inventory.submissions[$0] == nil } == true
        }
        let wasClosedElsewhere: Bool = proof.inventory?.submissions.contains(where: isForeign) == true
        let unfinished: [SinkSubmission] =
            wasClosedElsewhere ? proof.unfinished(holding: try ask { .index(label, $0) }.counts) : proof.unfinished
        return unfinished.filter(isForeign)
    }

    /// Records why the fleet has shrunk before the batch was complete.
    package func recordStall(_ reason: String, seconds: Int64) -> SinkProcedure<Void> {
        SinkProcedure { ask in
            let header: SinkHeader = try ask(SinkRequest.readHeader)
            guard header.label != nil else { throw OperationError("\(location) has no \(SinkLabel.name)") }
            try ask { .write(SinkStall(token: header.proof.token, time: seconds, reason: reason), $0) }
        }
    }

    // MARK: The label

    /// Whether a location without a label has nothing else of the batch either, as an empty mount point has.
    func isEmpty(_ header: SinkHeader, _ ask: SinkSteps) throws -> Bool {
        try header.proof.opening == nil && header.proof.inventory == nil && ask { .list(nil, $0) } == SinkListing()
    }

    /// The error if a later batch with other options has taken the location over.
    func conflict(of found: SinkLabel, with state: SinkBatchState) -> OperationError? {
        let batch: Batch = state.batch
        let differences: [String] = found.differences(from: batch.profile, language: batch.language)
        let isLater: Bool = found.created > batch.createdSeconds + Self.simultaneousSeconds
        guard found.removed?.contains(batch.identity) == true || isLater && !differences.isEmpty else { return nil }
        let options: String = differences.isEmpty ? "" : " with other options (\(differences.joined(separator: "; ")))"
        return OperationError.refused(
            "sink-taken", "\(location) now belongs to a later batch \(batch.id.name)\(options)",
            hint: "remove this cluster's batch with `node batch rm \(batch.id.name)`")
    }

    /// Replaces a label that is lost, that of an earlier release or a removed batch, or that of a simultaneous submission
    /// whose options were refused. Returns the label that the sink has afterwards.
    @discardableResult
    func repairLabel(_ found: SinkLabel?, of state: SinkBatchState, _ ask: SinkSteps) throws -> SinkLabel {
        precondition(found.flatMap { conflict(of: $0, with: state) } == nil, "the label of a later batch is replaced")
        let batch: Batch = state.batch
        var label = SinkLabel(
            batch: batch.id.name, created: found?.created ?? batch.createdSeconds, profile: batch.profile,
            language: batch.language)
        // Without the old label, nothing rules out that another cluster has used the sink.
        label.resumed = found == nil ? true : found?.resumed
        label.follow(state.removed, after: found)
        // Journal files have been written under the name that the label has.
        if let journal = found?.journal { label.journal = journal }
        guard label != found else { return label }
        if found == nil { try ask { .warn("\(location) has lost its \(SinkLabel.name); writing it again", $0) } }
        try ask { .begin(label, $0) }
        return label
    }
}

extension SinkOpening {
    /// The same for all openings that a cluster writes until another cluster opens the sink.
    var term: String { String(token.prefix { $0 != "/" }) }
}

extension Batch {
    /// The removed batches whose objects this batch must not read. `restore` records the first whose objects it continues.
    ///
    /// - Parameter removed: those with the same name and sink, the oldest first.
    package func disowned(among removed: [Batch]) -> [Batch] {
        let own: [String] = allCreations.map(\.identity)
        return Array(removed.prefix { !$0.allCreations.map(\.identity).contains(where: own.contains) })
    }
}

extension SinkLabel {
    /// Whether it keeps the objects of all these removed batches from being read.
    func excludes(_ batches: [Batch]) -> Bool {
        Set(removed ?? []).isSuperset(of: batches.flatMap(\.allCreations).map(\.identity))
    }

    /// Sets the batch's objects apart from those of removed batches. The result is the same on every node.
    fileprivate mutating func follow(_ batches: [Batch], after found: SinkLabel?) {
        let identities: Set<String> = Set(batches.flatMap(\.allCreations).map(\.identity) + (found?.removed ?? []))
        removed = identities.isEmpty ? nil : identities.sorted()
        let sum: UInt64 = batches.reduce(0) { sum, batch in
            sum
                &+ batch.allCreations.reduce(batch.version) {
                    InventoryHash.of($0 &+ $1.nonce, UInt64(bitPattern: $1.seconds))
                }
        }
        journal = batches.isEmpty ? found?.journal : String(sum, radix: 16)
    }
}
