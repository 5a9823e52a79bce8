// Which source files a drain hands over and the spool keeps, over a table of jobs.

import ClusterModel
import ImageSources
import TestHarness
import Testing
import Wire

@testable import NodeEngine

@Suite(.computes) struct OriginalNeedsTests {
    /// The jobs of one file, in a batch and in a second pass over it.
    private struct File {
        static let batch = BatchID(name: "b")
        static let pass = BatchID(name: "b.reader")
        static let fingerprint = SourceFingerprint(byteCount: 1, modifiedNanoseconds: 2)

        var source = SourceReference(path: "/scans/a.pdf")
        var origin = NodeID(Bits128(high: 0, low: 1))
        var outputs: [Profile.Output] = [.text]
        var sink: String?
        var found = OriginalNeeds.Found()

        func key(_ pages: PageRange = .all, in batch: BatchID = batch) -> JobKey {
            JobKeys.key(batch: batch, source: source, pages: pages)
        }

        mutating func set(
            _ outcome: Outcome, _ pages: PageRange = .all, in batch: BatchID = batch, pageCount: Int = 1,
            isDelivered: Bool = false
        ) {
            var part = FilePart(pages: pages, outcome: outcome)
            part.filePageCount = outcome == .done ? pageCount : nil
            let specification = JobSpecification(
                batch: batch, source: source, pages: pages, language: "eng", fingerprint: Self.fingerprint,
                origin: origin)
            var job = OriginalNeeds.Job(key: key(pages, in: batch), specification, part)
            job.isDelivered = isDelivered
            found.jobs[job.key] = job
        }

        func need(_ fingerprint: SourceFingerprint = fingerprint) throws -> String {
            var profile = Profile()
            profile.outputs = outputs
            let first = Batch(
                id: Self.batch, profile: profile, language: "eng", version: 1, writer: origin, createdSeconds: 0,
                sink: sink)
            var second = Batch(
                id: Self.pass, profile: profile, language: "eng", version: 1, writer: origin, createdSeconds: 0)
            second.improves = Self.batch
            let needs = OriginalNeeds(
                find: { keys, _ in
                    OriginalNeeds.Found(
                        jobs: found.jobs.filter { keys.contains($0.key) }, unknown: found.unknown.intersection(keys))
                }, batches: { [first, second] })
            return switch try needs.needs(ofCopies: [(key(), fingerprint)])[0] {
            case .needed(let original): original.isSpare ? "spare" : "needed"
            case .ended: "ended"
            case .noJob: "no job"
            case .unknown: "unknown"
            }
        }
    }

    private static let parts: [PageRange] = PageSplit.furtherParts(pageCount: 10)

    @Test func `a file is needed while its job is pending, and unknown while its replicas are silent`() throws {
        var file = File()
        #expect(try file.need() == "no job")
        file.found.unknown = [file.key()]
        #expect(try file.need() == "unknown")
        file.found.unknown = []
        for outcome in Outcome.allCases {
            file.set(outcome)
            #expect(try file.need() == (outcome == .pending ? "needed" : outcome == .failed ? "spare" : "ended"))
            #expect(try file.need(SourceFingerprint(byteCount: 1, modifiedNanoseconds: 3)) == "no job")
        }
    }

    @Test func `a file is needed until its PDF is in the sink`() throws {
        var file = File(outputs: [.text, .pdfLayer], sink: "/results")
        file.set(.done)
        #expect(try file.need() == "needed")
        file.set(.done, isDelivered: true)
        #expect(try file.need() == "ended")
        file.set(.done, pageCount: 10, isDelivered: true)
        file.set(.done, Self.parts[0], isDelivered: true)
        for outcome in Outcome.allCases {
            file.set(outcome, Self.parts[1])
            #expect(try file.need() == "needed", "the last part is \(outcome)")
        }
        file.set(.done, Self.parts[1], isDelivered: true)
        #expect(try file.need() == "ended")
    }

    @Test(arguments: [Outcome.done, .failed]) func `a split file is needed while any part is pending`(first: Outcome)
        throws
    {
        var file = File()
        file.set(first, pageCount: 10)
        file.set(.done, Self.parts[0])
        #expect(try file.need() == (first == .done ? "needed" : "spare"), "a lost part comes back")
        file.set(.pending, Self.parts[1])
        #expect(try file.need() == "needed")
        file.set(.done, Self.parts[1])
        #expect(try file.need() == (first == .done ? "ended" : "spare"))
    }

    @Test func `without a sink, a file is needed for as long as its PDF can be exported`() throws {
        var file = File(outputs: [.text, .pdfLayer])
        file.set(.done)
        #expect(try file.need() == "needed")
        file.origin = .remoteCaller
        file.set(.done)
        #expect(try file.need() == "spare", "its client has it too")
    }

    @Test func `a file is needed while a second pass over any part is pending or cannot be looked up`() throws {
        for pages in [PageSplit.firstPart(pageCount: 10)] + Self.parts {
            var file = File()
            for part in [.all] + Self.parts { file.set(.done, part, pageCount: 10) }
            file.set(.pending, pages, in: File.pass)
            #expect(try file.need() == "needed")
            file.set(.done, pages, in: File.pass)
            #expect(try file.need() == "ended")
            file.found.unknown = [file.key(pages, in: File.pass)]
            #expect(try file.need() == "needed")
        }
    }

    @Test func `an upload is also needed for a retry, and for a PDF that is made on request`() throws {
        var file = File(source: SourceReference(path: Uploads.folder + "a.png"), origin: .remoteCaller)
        file.set(.failed)
        #expect(try file.need() == "needed")
        file.set(.done)
        #expect(try file.need() == "ended")
        file.outputs.append(.pdfLayer)
        #expect(try file.need() == "needed")
    }
}
