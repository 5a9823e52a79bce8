// Before a node goes: its files that are still needed, copied to nodes that stay.

package import ClusterModel
import Dispatch
import Synchronization
internal import SystemSupport

/// How the writing of a copy to another node ended.
package enum SpoolWriteEnd: Hashable, Sendable {
    /// The copy is durable there, and has this digest.
    case stored(SourceDigest)
    case refused(String)
    /// The file could not be read to its end here.
    case failed(Failure)
    case unreachable(String)
    case cancelled
}

/// Why offers were not answered.
package struct SpoolUnreachable: Error, Hashable, Sendable {
    package let detail: String
    package init(_ detail: String) { self.detail = detail }
}

/// Sends copies to other nodes. The calls block the calling thread, which is never one of the cooperative pool.
package protocol SpoolPeers: Sendable {
    /// The answers to at most `Limits.spoolOfferCount` offers, in their order.
    func offerSpool(
        _ offers: [SpoolOffer], to node: NodeID, cancellation: SourceCancellation
    ) -> Result<[SpoolAnswer], SpoolUnreachable>
    /// Writes one copy. `next` gives its bytes in order, nil after the last; it reads from the disk, and blocks.
    func writeSpool(
        _ offer: SpoolOffer, to node: NodeID, cancellation: SourceCancellation,
        next: @escaping @Sendable () -> Result<[UInt8]?, Failure>
    ) -> SpoolWriteEnd
}

/// A job whose file is still needed, and which this node has: its own, or a copy in its spool.
package struct SpoolCandidate: Hashable, Sendable {
    package let key: JobKey
    package let specification: JobSpecification
    /// Whether the node may leave although the file cannot be opened any more.
    let isSpare: Bool

    package init(key: JobKey, specification: JobSpecification, isSpare: Bool = false) {
        (self.key, self.specification, self.isSpare) = (key, specification, isSpare)
    }
}

/// What spooling came to. Every candidate is in exactly one of `stored`, `present`, `readable`, `left`, `unreadable`.
package struct SpoolReport: Hashable, Sendable {
    package struct Left: Hashable, Sendable {
        package let key: JobKey
        package let source: SourceReference
        package let why: String
    }

    /// Copies that were sent, and their bytes.
    package var stored = 0
    package var storedBytes: Int64 = 0
    /// Copies that were there before.
    package var present = 0
    /// Files that another node reads itself.
    package var readable = 0
    /// Files that too few other nodes have, and the first of them, at most `Limits.spoolReportCount`.
    package var left = 0
    package var examples: [Left] = []
    /// Those that are left and that this machine cannot read either.
    package var missing: Int = 0
    /// Copies that are gone, and files that no job could use: nothing is lost by its going.
    package var unreadable = 0

    package init() {}

    mutating func leave(_ candidate: SpoolCandidate, _ why: String, isMissing: Bool = false) {
        left += 1
        if isMissing { missing += 1 }
        guard examples.count < Limits.spoolReportCount else { return }
        examples.append(Left(key: candidate.key, source: candidate.specification.source, why: why))
    }

    /// Counts a file that could not be opened. An I/O error does not prove that it is gone.
    mutating func note(_ failure: Failure, opening candidate: SpoolCandidate) {
        if failure.code == .sourceUnreadable, !candidate.isSpare {
            leave(candidate, failure.text, isMissing: true)
        } else {
            unreadable += 1
        }
    }
}

package struct SpoolSender: Sendable {
    /// Where copies of a job's file are wanted, best first. Nodes that go themselves are not among them.
    package typealias Targets = @Sendable (JobKey) -> [NodeID]

    private var node: NodeID { resolver.node }
    private let resolver: SourceResolver
    private let peers: any SpoolPeers
    private let targets: Targets
    private let name: @Sendable (NodeID) -> String

    package init(
        _ resolver: SourceResolver, peers: any SpoolPeers, targets: @escaping Targets,
        name: @escaping @Sendable (NodeID) -> String
    ) {
        self.resolver = resolver
        self.peers = peers
        self.targets = targets
        self.name = name
    }

    /// Spools the files of all candidates to other nodes, and blocks until that is done or the deadline passes.
    /// Candidates that remain at the deadline are counted as left.
    ///
    /// - Parameters:
    ///   - deadline: nil for none.
    ///   - cancellation: ends calls that are under way; cancel it at the deadline. Nothing is sent afterwards.
    ///   - replicas: how many of its targets must have a file, if it has so many.
    ///   - page: the next candidates, at most a few hundred at a time; empty after the last. Its error ends the run.
    ///   - copies: false only asks the others: what they do not have is counted as left.
    ///   - progress: called after each page.
    package func run(
        until deadline: DispatchTime?, cancellation: SourceCancellation, copies: Bool = true, replicas: Int = 1,
        page: () throws -> [SpoolCandidate], progress: (SpoolReport) -> Void = { _ in }
    ) throws -> SpoolReport {
        let run = SpoolRun(copies: copies, replicas: replicas, deadline: deadline, cancellation: cancellation)
        while case let candidates = try page(), !candidates.isEmpty {
            for chunk in candidates.chunked(by: Limits.spoolOfferCount) { assign(chunk, run) }
            progress(run.report)
        }
        return run.report
    }

    /// A file on its way: which nodes it may still go to.
    private struct Parcel: Sendable {
        let candidate: SpoolCandidate
        let offer: SpoolOffer
        let isMissing: Bool
        var targets: [NodeID]
        /// How many of them have yet to take it.
        var wantedCount: Int
        var why = "no other node is available to take it"

        func refused(_ why: String) -> Parcel {
            var parcel = self
            parcel.why = why
            return parcel
        }

        /// A target has the file. Returns the parcel if others must too, and otherwise records the outcome.
        func taken(in run: SpoolRun, _ outcome: (inout SpoolReport) -> Void) -> Parcel? {
            var parcel = self
            parcel.wantedCount -= 1
            guard parcel.wantedCount <= 0 else { return parcel }
            run.change(outcome)
            return nil
        }
    }

    /// Offers the file of each candidate to its target nodes in turn until enough have it, and records the outcome in
    /// `run`.
    private func assign(_ candidates: [SpoolCandidate], _ run: SpoolRun) {
        var parcels: [Parcel] = []
        for candidate in candidates {
            guard !run.isOver else {
                run.change { $0.leave(candidate, "the deadline passed") }
                continue
            }
            let byteCount: Int64
            var isMissing = false
            switch open(candidate, run.cancellation) {
            case .success(let file): byteCount = file.facts.byteCount
            case .failure(let failure):
                guard failure.code == .sourceUnreadable, !candidate.isSpare,
                    let submitted = candidate.specification.fingerprint
                else {
                    run.change { $0.note(failure, opening: candidate) }
                    continue
                }
                // Another node may have it.
                (byteCount, isMissing) = (submitted.byteCount, true)
            }
            let offer = SpoolOffer(key: candidate.key, specification: candidate.specification, byteCount: byteCount)
            let nodes: [NodeID] = targets(candidate.key).filter { $0 != node }
            parcels.append(
                Parcel(
                    candidate: candidate, offer: offer, isMissing: isMissing, targets: nodes,
                    wantedCount: isMissing ? 1 : min(run.replicas, nodes.count)))
        }
        if run.copies, parcels.contains(where: { $0.candidate.specification.origin ?? node == node }) {
            resolver.spool?.recordHandover()
        }
        // One round for each choice: those that were refused try their next node.
        while !parcels.isEmpty {
            var byTarget: [NodeID: [Parcel]] = [:]
            for parcel in parcels {
                guard let target = parcel.targets.first(where: { run.isUsable($0) }) else {
                    run.change { $0.leave(parcel.candidate, parcel.why, isMissing: parcel.isMissing) }
                    continue
                }
                var rest = parcel
                rest.targets = Array(parcel.targets.drop { $0 != target }.dropFirst())
                byTarget[target, default: []].append(rest)
            }
            parcels = byTarget.keys.sorted().flatMap { deliver(byTarget[$0] ?? [], to: $0, run) }
        }
    }

    /// Offers parcels to a node and sends those that it wants; returns those that have to go elsewhere.
    private func deliver(_ parcels: [Parcel], to target: NodeID, _ run: SpoolRun) -> [Parcel] {
        guard !run.isOver else {
            for parcel in parcels { run.change { $0.leave(parcel.candidate, "the deadline passed") } }
            return []
        }
        let answers: [SpoolAnswer]
        switch peers.offerSpool(parcels.map(\.offer), to: target, cancellation: run.cancellation) {
        case .success(let given) where given.count == parcels.count: answers = given
        case .success: return refuse(parcels, "\(name(target)) returned the wrong number of responses", target, run)
        case .failure(let error):
            return refuse(parcels, "\(name(target)) cannot be reached: \(error.detail)", target, run)
        }
        var elsewhere: [Parcel?] = []
        var wanted: [Parcel] = []
        for (parcel, answer) in zip(parcels, answers) {
            switch answer {
            case .wanted where !run.copies:
                run.change { $0.leave(parcel.candidate, "no other node has it", isMissing: parcel.isMissing) }
            case .wanted: wanted.append(parcel)
            case .present: elsewhere.append(parcel.taken(in: run) { $0.present += 1 })
            case .readable: elsewhere.append(parcel.taken(in: run) { $0.readable += 1 })
            case .refused(let why): elsewhere.append(parcel.refused("\(name(target)): \(why)"))
            }
        }
        let sending = wanted
        let rejected = Mutex<[Int: Parcel]>([:])
        SpoolRun.concurrently(sending.count, width: Limits.spoolSendCount) { index in
            guard let parcel = send(sending[index], to: target, run) else { return }
            rejected.withLock { $0[index] = parcel }
        }
        return elsewhere.compactMap(\.self) + rejected.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value)
    }

    private func refuse(_ parcels: [Parcel], _ why: String, _ target: NodeID, _ run: SpoolRun) -> [Parcel] {
        run.giveUp(target)
        return parcels.map { $0.refused(why) }
    }

    /// Sends one file; returns the parcel when it has to go elsewhere.
    private func send(_ parcel: Parcel, to target: NodeID, _ run: SpoolRun) -> Parcel? {
        func leave(_ why: String) -> Parcel? {
            run.change { $0.leave(parcel.candidate, why) }
            return nil
        }
        guard !run.isOver else { return leave("the deadline passed") }
        guard run.isUsable(target) else { return parcel }
        // Opened again: hundreds of files are not held open while they wait.
        let file: OpenFile
        switch open(parcel.candidate, run.cancellation) {
        case .success(let opened): file = opened
        case .failure(let failure):
            run.change { $0.note(failure, opening: parcel.candidate) }
            return nil
        }
        guard file.facts.byteCount == parcel.offer.byteCount else {
            return leave("the file changed while it was offered")
        }
        let served = ServedSource(file, of: parcel.candidate.specification.source)
        let sent = RunningDigest()
        let end = peers.writeSpool(parcel.offer, to: target, cancellation: run.cancellation) {
            let chunk = served.next()
            if case .success(let bytes?) = chunk { bytes.withUnsafeBytes { sent.update($0) } }
            return chunk
        }
        switch end {
        case .stored(let digest):
            guard digest == sent.digest else { return parcel.refused("\(name(target)) stored different content") }
            run.change { $0.storedBytes += parcel.offer.byteCount }
            return parcel.taken(in: run) { $0.stored += 1 }
        case .refused(let why): return parcel.refused("\(name(target)): \(why)")
        case .failed(let failure): return leave(failure.text)
        case .unreachable(let why):
            run.giveUp(target)
            return parcel.refused("\(name(target)) cannot be reached: \(why)")
        case .cancelled: return leave("the deadline passed")
        }
    }

    private func open(_ candidate: SpoolCandidate, _ cancellation: SourceCancellation) -> Result<OpenFile, Failure> {
        let specification = candidate.specification
        if let copy = resolver.spool?.open(candidate.key, specification.fingerprint) { return .success(copy) }
        if specification.origin == nil || specification.origin == node {
            // One that cannot be read here is no loss: the page is recognised without it, and says so.
            if let companion = specification.offeredCompanion {
                return FileSource.openFile(companion.source, maximumBytes: Companion.fileByteLimit)
                    .mapError { Failure(.sourceMissing, $0.detail) }
            }
            // The file may have been moved, be on a mount that is down, or be in the middle of a rewrite.
            let wasUsable: Bool =
                specification.fingerprint.map { $0.byteCount > 0 && $0.byteCount <= resolver.maximumBytes } ?? true
            return FileSource.openFile(specification.source, maximumBytes: resolver.maximumBytes).flatMap { file in
                // An earlier drain may have handed over the version that was submitted.
                file.differs(from: specification.fingerprint)
                    ? resolver.original(of: candidate.key, specification, cancellation: cancellation).map(\.file)
                    : .success(file)
            }.mapError { wasUsable ? Failure(.sourceUnreadable, $0.detail) : $0 }
        }
        let isThere: Bool = resolver.spool?.contains(candidate.key, specification.fingerprint) == true
        return .failure(
            Failure(isThere ? .sourceUnreadable : .sourceMissing, "no copy of it can be read from the spool"))
    }
}

/// What the threads of one run share.
private final class SpoolRun: Sendable {
    private struct State {
        var report = SpoolReport()
        var unusable: Set<NodeID> = []
    }

    let copies: Bool
    let replicas: Int
    private let deadline: DispatchTime?
    let cancellation: SourceCancellation
    private let state = Mutex(State())

    init(copies: Bool, replicas: Int, deadline: DispatchTime?, cancellation: SourceCancellation) {
        (self.copies, self.replicas, self.deadline, self.cancellation) = (copies, replicas, deadline, cancellation)
    }

    var isOver: Bool { cancellation.isCancelled || deadline.map { .now() >= $0 } ?? false }

    var report: SpoolReport { state.withLock { $0.report } }

    func change(_ body: (inout SpoolReport) -> Void) { state.withLock { body(&$0.report) } }

    /// Nothing more is sent to this node in this run.
    func giveUp(_ node: NodeID) { state.withLock { _ = $0.unusable.insert(node) } }

    func isUsable(_ node: NodeID) -> Bool { state.withLock { !$0.unusable.contains(node) } }

    /// Runs `body` for 0 ..< count on at most `width` threads of their own, and waits for all.
    static func concurrently(_ count: Int, width: Int, _ body: @escaping @Sendable (Int) -> Void) {
        let next = Atomic(0)
        let ended = DispatchGroup()
        @Sendable func work() {
            while case let index = next.add(1, ordering: .relaxed).oldValue, index < count { body(index) }
        }
        for _ in 0..<max(0, min(width, count) - 1) {
            ended.enter()
            OSThread.start("spool") {
                work()
                ended.leave()
            }
        }
        work()
        ended.wait()
    }
}
