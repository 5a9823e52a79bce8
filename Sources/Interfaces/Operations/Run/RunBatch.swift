// The batch of a run: how it stood before, and the changes that make its jobs those of this run.

import ClusterModel
import NodeEngine
import OCRClient
import Reports
import Results

/// A batch as a run found it before it submitted anything.
struct RunBatch: Sendable {
    /// What `align` found out about the jobs.
    struct History: Sendable {
        /// Hashes of the jobs that were done before the run, and stay so.
        fileprivate var unchanged: Set<UInt64> = []
        /// Sources under the prefixes that are selected as a whole.
        fileprivate(set) var listedCount: UInt64 = 0

        func isUnchanged(job: String) -> Bool { unchanged.contains(InventoryHash.of(job.utf8)) }
    }

    /// Sources whose language one run changes. Each change scans the batch.
    private static let relabelLimit: Int = 1_000

    var name: String
    let isNew: Bool
    /// Whether it had unfinished work or a watch, which somebody else may be waiting for.
    let wasBusy: Bool
    private let language: String
    /// Hashes of the jobs that had ended, with their epochs.
    private var ended: Set<UInt64> = []

    init(named name: String, _ admin: AdminClient) async throws {
        self.name = name
        let detail = try await admin.batches().batch(named: name)
        isNew = detail == nil
        wasBusy = detail.map { $0.counts.remaining + $0.watches > 0 } ?? false
        language = detail?.language ?? ""
        guard !isNew else { return }
        ended = try await admin.reduce(JobQuery(batch: name), into: []) { ended, line in
            if Self.hasEnded(line) { ended.insert(Self.version(line)) }
        }
    }

    private static func hasEnded(_ line: JobLine) -> Bool { line.part.outcome != .pending }

    private static func version(_ line: JobLine) -> UInt64 {
        InventoryHash.of(line.job.utf8, seed: UInt64(line.part.epoch))
    }

    // MARK: After the submission

    private struct Changes: Sendable {
        var history = History()
        var restarted: [String] = []
        var cancelled: [String] = []
        var languages: [SourceReference: String] = [:]
    }

    /// Restarts the run's jobs that were cancelled, that failed for a reason outside the file, or whose manifest row has
    /// another language now. Cancels unfinished jobs whose sources are no longer wanted.
    func align(with selection: RunSelection, _ input: RunInput, _ admin: AdminClient) async throws -> History {
        guard !isNew else { return History() }
        let changes: Changes = try await admin.reduce(JobQuery(batch: name), into: Changes()) { changes, line in
            note(line, selection, input, in: &changes)
        }
        for jobs in changes.cancelled.chunked(by: Limits.operationJobCount) {
            try await admin.cancel(JobSelection(batch: name, ids: jobs)).requireWhole()
        }
        try await relabel(changes.languages, selection, admin)
        for jobs in changes.restarted.chunked(by: Limits.operationJobCount) {
            try await admin.retry(JobSelection(batch: name, ids: jobs)).requireWhole()
        }
        for pass in try await readerPasses(admin) where pass.counts.cancelled > 0 {
            try await admin.retry(JobSelection(batch: pass.counts.name)).requireWhole()
        }
        return changes.history
    }

    private func note(_ line: JobLine, _ selection: RunSelection, _ input: RunInput, in changes: inout Changes) {
        guard !line.isRejected else { return }
        let source = line.source
        switch selection.role(of: source) {
        case .foreign, .rejected:
            // A file that exists may have been submitted by a watch a moment ago.
            if !Self.hasEnded(line), input.isList || RunInput.isMissing(source.bytes) {
                changes.cancelled.append(line.job)
            }
            return
        case .named(let asked):
            if input.manifest != nil, !Self.means(asked ?? language, line.part.language) {
                changes.languages[source] = asked ?? language
                return
            }
        case .listed: break
        }
        if line.firstPage ?? 1 <= 1, selection.isUnderWholePrefix(source) { changes.history.listedCount += 1 }
        // The cancellation of an earlier run continues through its listing until this run has submitted.
        guard line.part.outcome == .cancelled || Self.hasEnded(line) && ended.contains(Self.version(line)) else {
            return
        }
        if Self.deservesRetry(line) {
            changes.restarted.append(line.job)
        } else {
            changes.history.unchanged.insert(InventoryHash.of(line.job.utf8))
        }
    }

    private static func deservesRetry(_ line: JobLine) -> Bool {
        let part: FilePart = line.part
        return switch part.outcome {
        case .cancelled: !part.isBeyondEnd
        case .failed: part.failure?.code.isOfTheFile != true
        case .done, .pending: !line.unreadCodes.allSatisfy(\.isOfTheFile)
        }
    }

    /// Whether a language, as a manifest writes it, is that of a job.
    static func means(_ written: String, _ language: String) -> Bool {
        if case let plain = AdaptedModel.removingDigests(from: language), plain != language, means(written, plain) {
            return true
        }
        return written == language
            || LanguageWords.specification(written, installed: language.split(separator: "+").map(String.init))
                == language
    }

    private func relabel(_ languages: [SourceReference: String], _ selection: RunSelection, _ admin: AdminClient)
        async throws
    {
        // The node takes a pattern, which cannot quote a "*".
        guard languages.count <= Self.relabelLimit,
            !languages.keys.contains(where: { $0.bytes.contains(UInt8(ascii: "*")) })
        else {
            throw OperationError(
                "the manifest changes the language of \(HumanText.count(languages.count, "file")) that "
                    + "an earlier run recognised",
                hint: "specify a new folder with --to", kind: .refused)
        }
        for (source, language) in languages {
            do {
                try await admin.relabel(source.bytes, in: name, as: language, redo: true).requireWhole()
            } catch  where OperationError(from: error).kind == .refused {
                selection.reject(source, Failure(.languageUnavailable, OperationError(from: error).description))
            }
        }
    }

    // MARK: Stopping

    /// Cancels the unfinished jobs, which the next run restarts. Returns how many there were.
    func cancel(_ admin: AdminClient) async throws -> UInt64 {
        var count: UInt64 = try await admin.cancel(JobSelection(batch: name)).requireWhole()
        for pass in try await readerPasses(admin) {
            count += try await admin.cancel(JobSelection(batch: pass.counts.name)).requireWhole()
        }
        return count
    }

    /// Cancels what interrupted runs with other sources or options left in a private node, which would come first.
    func cancelOthers(_ admin: AdminClient) async throws {
        for other in try await admin.batches().batches
        where other.counts.name != name && other.improves != name && other.counts.remaining > 0 {
            try await admin.cancel(JobSelection(batch: other.counts.name)).requireWhole()
        }
    }

    // MARK: Calls

    /// The batches in which a fallback engine reads this one's low-confidence pages.
    private func readerPasses(_ admin: AdminClient) async throws -> [BatchDetail] {
        let all: [BatchDetail] = try await admin.batches().batches
        guard let reader = all.first(where: { $0.counts.name == name })?.profile.reader else { return [] }
        return all.filter { $0.improves == name && $0.profile.reader == reader }
    }
}

extension ChangeResult {
    /// Returns the count, unless the change has a gap.
    @discardableResult
    fileprivate func requireWhole() throws -> UInt64 {
        if let gap { throw gap }
        return count
    }
}
