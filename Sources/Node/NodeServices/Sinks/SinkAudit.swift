// Compares the segments and PDFs of a sink with their receipts, and reads those that have none or have changed.

import ClusterModel
import ImageSources
import NodeCore
import ResultDatabases
import Results
import Synchronization
import SystemSupport

/// One check's use of the receipts of a batch.
struct SinkAudit: Sendable {
    /// Objects that are read at the same time. A segment is in memory as a whole.
    private static let segmentConcurrency: Int = 4
    private static let fetchConcurrency: Int = 16
    private static let probeConcurrency: Int = 64
    /// A whole PDF has its end marker within this many bytes of its end.
    private static let trailerByteCount: Int = 1_024
    /// A changed PDF is copied through memory.
    private static let copyByteLimit: Int = 256 << 20
    private static let listingCount = Atomic<Int>(0)

    let storage: any SinkStorage
    /// Runs the calls of the index.
    let queue: BlockingQueue
    /// Whether the sink is given new receipts, and marks for damaged segments.
    let records: Bool

    /// Returns the name of a segment that is damaged and was not marked as such.
    ///
    /// - Parameter index: nil judges the segments by their own checksums alone.
    func damagedSegment(of label: SinkLabel, readsAll: Bool, _ index: SinkIndex?) async throws -> String? {
        let segments: [SinkObject] = try await storage.jobFiles(label).segments.filter { !$0.isSuspect }.map(\.object)
        if let index { try await loadReceipts(into: index) }
        let damaged: [String?] = try await segments.concurrentMap(limit: Self.segmentConcurrency) { segment in
            let known: [SinkReceipt] = try await queue.run { try index?.receipts(ofSegment: segment.name) ?? [] }
            guard readsAll || !known.contains(where: { $0.tag == segment.tag }) else { return nil }
            let bytes: [UInt8] = try await storage.segment(segment.name)
            let (isIntact, sha256): (Bool, String) = try await BlockingQueue("sink-audit").run {
                (try SegmentReader.isIntact(bytes, batch: label.batch), StreamDigest.sha256(of: bytes))
            }
            if isIntact, known.allSatisfy({ $0.sha256 == sha256 }) {
                try await queue.run { try index?.add([SinkReceipt(segment, sha256: sha256)], of: nil) }
                return nil
            }
            // The listing may not have changed, and every node has to know.
            if records {
                try await storage.write(SinkName.mark(of: segment.name), Array((known.first?.sha256 ?? "").utf8))
            }
            return segment.name
        }
        if let index { try await storeReceipts(of: index) }
        if readsAll { try await requireReadablePDFs() }
        return damaged.compactMap(\.self).first
    }

    /// A lost key and the archive tiers of Intelligent-Tiering show only in a download. `pdfs` finds those that are absent,
    /// empty or listed as archived.
    private func requireReadablePDFs() async throws {
        _ = try await storage.listPDFs { objects in
            _ = try await objects.filter { !$0.isArchived && $0.byteCount > 0 }.concurrentMap(
                limit: Self.probeConcurrency
            ) {
                try await storage.canRead(Array($0.name.utf8))
            }
        }
    }

    /// Finds the files of the index whose PDFs are absent, damaged or out of date. Call after `damagedSegment`, which loads
    /// the receipts.
    func pdfs(of index: SinkIndex) async throws -> PDFAudit {
        let listing: Int = Self.listingCount.add(1, ordering: .relaxed).newValue
        var audit = PDFAudit()
        audit.listing = try await storage.listPDFs { objects in
            audit.archived = audit.archived ?? objects.first(where: \.isArchived)?.name
            try await queue.run { try index.confirm(objects, listing: listing) }
        }
        var last: SourceReference?
        while audit.archived == nil, audit.lost.count < SinkDifferences.lostLimit {
            let sources: [SourceReference] = try await queue.run { [last] in
                try index.sources(after: last, limit: Limits.lookupCount).map(\.source)
            }
            guard !sources.isEmpty else { break }
            last = sources.last
            let unproved = try await queue.run { try index.unprovedPDFs(of: sources, listing: listing) }
            let found = try await unproved.concurrentMap(limit: Self.fetchConcurrency) { try await read($0) }
            for (pdf, found) in zip(unproved, found) where found.isAltered && records { try await keepCopy(of: pdf) }
            let receipts: [SinkReceipt?] = found.map(\.receipt)
            audit.lost += zip(unproved, receipts).filter { $1 == nil }.map(\.0.record)
            try await queue.run { try index.add(receipts.compactMap(\.self), of: nil) }
            try await storeReceipts(of: index)
        }
        return audit
    }

    /// Gives a receipt only if the PDF has the bytes of one. Without any, as in a sink of an earlier release, it has to be whole.
    ///
    /// - Returns: also whether it is whole but has other bytes.
    private func read(_ pdf: SinkIndex.UnprovedPDF) async throws -> (receipt: SinkReceipt?, isAltered: Bool) {
        var (digest, trailer): (StreamDigest, [UInt8]) = (StreamDigest(), [])
        let object: SinkObject? = try await storage.read(pdf.path) { piece in
            digest.update(piece)
            trailer = Array((trailer + piece.suffix(Self.trailerByteCount)).suffix(Self.trailerByteCount))
        }
        let isWhole: Bool = trailer.firstRange(of: "%%EOF".utf8) != nil
        guard let object, pdf.checksums.isEmpty ? isWhole : pdf.checksums.contains(digest.sha256) else {
            return (nil, isWhole)
        }
        return (SinkReceipt(object, sha256: digest.sha256, results: pdf.results), false)
    }

    /// Copies a PDF to NAME~CHECKSUM before it is written again, because somebody may have signed or annotated it.
    private func keepCopy(of pdf: SinkIndex.UnprovedPDF) async throws {
        var bytes: [UInt8] = []
        _ = try await storage.read(pdf.path) { piece throws(SinkError) in
            bytes += piece
            guard bytes.count <= Self.copyByteLimit else {
                throw SinkError(
                    "\(storage.text)/\(String(decoding: pdf.path, as: UTF8.self)) was changed, and is too large to copy",
                    hint: "move it away to have it written again")
            }
        }
        let (sha256, file): (String, OpenFile) = try await BlockingQueue("sink-audit").run { [bytes] in
            (StreamDigest.sha256(of: bytes), try bytes.withUnsafeBytes { try OpenFile.holding($0) })
        }
        let path: [UInt8] = pdf.path + "~\(sha256.prefix(8))".utf8
        try await storage.write(path.split(separator: UInt8(ascii: "/")).map(Array.init), from: file)
    }

    /// A lost, damaged or archived file costs only the downloads that it would have spared.
    private func loadReceipts(into index: SinkIndex) async throws {
        try await storage.objects(below: SinkReceipt.folder) { objects in
            let names: [String] = objects.filter {
                !$0.isArchived && $0.byteCount <= SinkReceipt.fileByteLimit && $0.name.hasSuffix(".json")
            }.map(\.name)
            let missing: [String] = try await queue.run { try index.missingReceiptFiles(among: names) }
            _ = try await missing.concurrentMap(limit: Self.fetchConcurrency) { name in
                let json: [UInt8] = try await storage.contents(name, limit: SinkReceipt.fileByteLimit) ?? []
                try await queue.run { try index.add(SinkReceipt.decoded(json), of: name) }
            }
        }
    }

    private func storeReceipts(of index: SinkIndex) async throws {
        while records, case let receipts = try await queue.run({ try index.unstoredReceipts() }), !receipts.isEmpty {
            let name: String = try await storage.write(receipts)
            try await queue.run { try index.add(receipts, of: name) }
        }
    }
}
