// Lists the files that this node has and that other nodes will need when it has gone.

import ClusterModel
import ImageSources
import Ledger
import Wire

/// One pass over this node's paths, first those whose records are here and then the others, and over its spool. A record
/// that is handed over meanwhile moves from the first group to the second, so it may be counted twice but is not missed.
struct SpoolCandidates {
    private enum Stage {
        case records(after: Int64)
        case origins(after: JobKey?)
        case copies(ArraySlice<SpooledCopy>)
        case over
    }

    private static let pageCount: Int = Limits.lookupCount
    /// Pages after which it pays to ask the cluster for its finished batches.
    private static let shortPassCount: Int = 8

    private let reader: LedgerReader
    private let node: NodeID
    private let spool: Spool
    private let needs: OriginalNeeds
    private let staying: Set<NodeID>
    private let finishedBatches: () -> Set<BatchID>
    private var finished: Set<BatchID> = []
    private var stage: Stage = .records(after: 0)
    private var pagesRead: Int = 0
    /// Why files may be needed besides the candidates; nil if none is.
    private(set) var uncounted: String?

    /// - Parameter serving: the nodes that stay.
    init(
        reader: LedgerReader, node: NodeID, spool: Spool, needs: OriginalNeeds, serving: Set<NodeID>,
        finishedBatches: @escaping () -> Set<BatchID>
    ) {
        (self.reader, self.node, self.spool, self.needs) = (reader, node, spool, needs)
        (staying, self.finishedBatches) = (serving.subtracting([node]), finishedBatches)
    }

    /// Empty after the last. Blocks.
    mutating func next(isLate: () -> Bool) throws -> [SpoolCandidate] {
        while true {
            pagesRead += 1
            if pagesRead == Self.shortPassCount { finished = finishedBatches() }
            let found: [SpoolCandidate]
            switch stage {
            case .records(let after):
                let page = try reader.jobs(
                    withFilesOn: node, excluding: finished, afterSequence: after, limit: Self.pageCount)
                stage = page.last.map { .records(after: $0.sequence) } ?? .origins(after: nil)
                found = try paths(of: page.map(\.record.key))
            case .origins(let after):
                let page = try reader.origins(after: after, limit: Self.pageCount)
                stage = page.last.map { .origins(after: $0.key) } ?? .copies(spool.copies[...])
                // Those whose records are here were listed before.
                found = try paths(
                    of: page.filter {
                        try !finished.contains($0.batch) && reader.record($0.key)?.record.specification.origin != node
                    }.map(\.key))
            case .copies(let rest):
                stage = rest.isEmpty ? .over : .copies(rest.dropFirst(Self.pageCount))
                found = try copies(Array(rest.prefix(Self.pageCount)))
            case .over: return []
            }
            if pagesRead > Self.shortPassCount, isLate() {
                (stage, uncounted) = (.over, "the time ran out before all files were checked")
            }
            if !found.isEmpty { return found }
        }
    }

    private mutating func paths(of keys: [JobKey]) throws -> [SpoolCandidate] {
        guard !keys.isEmpty else { return [] }
        let batches = Dictionary(uniqueKeysWithValues: try reader.batches().map { ($0.id, $0) })
        return try originals(try needs.needs(of: keys)).flatMap { original -> [SpoolCandidate] in
            var file: JobSpecification = original.file
            let origins: [NodeID?] = ([original.job] + original.pending).map(\.specification.origin)
            guard !file.isUpload, !origins.allSatisfy({ $0.map(staying.contains) == true }) else { return [] }
            // One copy, under the key of the first job, serves all jobs of a file.
            let first = JobKeys.key(
                batch: batches[file.batch]?.improves ?? file.batch, source: file.source, pages: .all)
            guard try first == original.job.key || !reader.servesFile(of: first, as: node) else { return [] }
            file.origin = node
            let image = SpoolCandidate(key: original.job.key, specification: file, isSpare: original.isSpare)
            guard let companion = Companion(stored: file.companion), companion.source.isPath,
                batches[file.batch]?.profile.readsExistingOCR == true
            else { return [image] }
            file.fingerprint = companion.fingerprint
            return [image, SpoolCandidate(key: image.key, specification: file, isSpare: original.isSpare)]
        }
    }

    private mutating func copies(_ copies: [SpooledCopy]) throws -> [SpoolCandidate] {
        guard !copies.isEmpty else { return [] }
        return originals(try needs.needs(ofCopies: copies.map { ($0.key, $0.fingerprint) })).filter {
            $0.file.origin != node
        }.map {
            SpoolCandidate(key: $0.job.key, specification: $0.file, isSpare: $0.isSpare)
        }
    }

    private mutating func originals(_ needs: [OriginalNeeds.Need]) -> [OriginalNeeds.Original] {
        needs.compactMap { need in
            switch need {
            case .needed(let original): return original
            case .unknown: uncounted = "the nodes that hold some of their jobs do not respond"
            case .ended, .noJob: break
            }
            return nil
        }
    }
}
