// The parts of `node verify` that need no node: what differs and why, the sample of several nodes, who checks what.

import ClusterModel
@testable import NodeServices
import Synchronization
import TestHarness
import Testing
import Wire

@Suite(.computes) struct ResultComparisonTests {
    private func result(_ texts: String..., change: (inout JobResult) -> Void = { _ in }) -> JobResult {
        var result = JobResult(
            pages: texts.map {
                PageResult(
                    text: $0, confidence: 90, wordCount: 3, width: 10, height: 10, dpi: 300, rotationDegrees: 0,
                    isBlank: false)
            },
            sourceSHA256: Array(repeating: 1, count: 32), engine: "tesseract 5.3.0", models: "eng:1",
            profileDigest: "p", node: NodeID(Bits128(high: 0, low: 1)), milliseconds: 1)
        change(&result)
        return result
    }

    private func compare(
        _ first: JobResult, _ second: JobResult, _ sets: (String?, String?) = ("AVX2", "AVX2")
    ) -> ResultComparison {
        ResultComparison(first, second, instructionSets: (first: sets.0, second: sets.1))
    }

    @Test func `each cause is named, and none where nothing is known to differ`() {
        let plain = result("a")
        #expect(compare(plain, result("a") { $0.engine = "tesseract 5.4.0" }).causes == [.engine])
        #expect(compare(plain, result("a") { $0.models = "eng:2" }).causes == [.models])
        #expect(compare(plain, result("a") { $0.profileDigest = "q" }).causes == [.profile])
        #expect(compare(plain, result("b"), ("AVX2", "AVX512")).causes == [.processor])
        let runtimes = ["1.32.0", "1.33.0"].map { version in
            result("a") { $0.engine = EngineName(libraries: "tesseract 5.3.0", quality: .best, runtime: version).text }
        }
        #expect(compare(runtimes[0], runtimes[1]).causes == [.runtime])
        #expect(compare(plain, result("b")).causes == [])
        #expect(compare(plain, result("b"), (nil, "AVX512")).causes == [], "what is not known is no cause")
        let all = result("b") { ($0.engine, $0.models, $0.profileDigest) = ("x", "y", "z") }
        #expect(compare(plain, all, ("NEON", "AVX2")).causes == [.engine, .models, .profile, .processor])
    }

    @Test func `what differs is told by its weight`() {
        let plain = result("a")
        let other = result("b") { $0.pages[0].confidence = 80 }
        #expect(compare(plain, other).difference == .text)
        #expect(compare(plain, result("a") { $0.pages[0].confidence = 90.00001 }).difference == .confidence)
        #expect(compare(plain, result("a") { $0.pages[0].dpi = 200 }).difference == .metrics)
        let output = OutputBody(kind: .hocr, bytes: [1])
        #expect(compare(plain, result("a") { $0.outputs = [output] }).difference == .outputs)
        #expect(compare(plain, result("a") { $0.models = "eng:2" }).difference == .nothing)
        #expect(compare(plain, result("a") { $0.models = "eng:2" }).excerpts == nil)
    }

    @Test func `the texts are shown around their first difference`() throws {
        let begin = String(repeating: "x", count: 100)
        let end = String(repeating: "y", count: 100)
        let first = result("same", begin + "Köln 1914" + end)
        let excerpts = try #require(compare(first, result("same", begin + "Köln 1911" + end)).excerpts)
        #expect(excerpts.page == 2)
        #expect(excerpts.first == "…" + String(repeating: "x", count: 16) + "Köln 1914" + String(end.prefix(39)) + "…")
        #expect(excerpts.second.contains("Köln 1911yyy"))
        // One ends where the other goes on; one lacks a page; one only looks the same.
        let short = try #require(compare(result("ab"), result("abc")).excerpts)
        #expect(short.first == "ab" && short.second == "abc")
        let missing = try #require(compare(result("a", "b"), result("a")).excerpts)
        #expect(missing.page == 2 && missing.first == "b" && missing.second == "")
        #expect(compare(result("\u{E9}"), result("e\u{301}")).difference == .text)
    }
}

/// How many are somewhere at once.
private final class Crowd: Sendable {
    private let counts = Mutex((now: [UInt64: Int](), greatest: [UInt64: Int]()))

    var greatest: [UInt64: Int] { counts.withLock { $0.greatest } }

    func enter(_ position: UInt64) {
        counts.withLock { counts in
            counts.now[position, default: 0] += 1
            counts.greatest[position] = max(counts.greatest[position] ?? 0, counts.now[position] ?? 0)
        }
    }

    func leave(_ position: UInt64) { counts.withLock { $0.now[position, default: 0] -= 1 } }
}

@Suite(.computes) struct SampleFeedTests {
    private static func job(_ position: UInt64, reusedBefore: UInt64 = 0) -> SampledJob {
        SampledJob(
            key: JobKey(Bits128(high: 0, low: position)),
            specification: JobSpecification(
                batch: BatchID(name: "b"), source: SourceReference(path: "/\(position)"), language: "eng"),
            resultDigest: Bits128(high: 0, low: 0), sourceSHA256: [], node: NodeID(Bits128(high: 0, low: 0)),
            reusedBefore: reusedBefore)
    }

    /// A node with these jobs that gives two at a time.
    private static func node(_ locations: [UInt64], reusedAfter: UInt64 = 0) -> SampleFeed.Fetch {
        { after in
            let rest = locations.sorted().filter { position in after.map { position > $0.key.bits.low } ?? true }
            let isLast = rest.count < 2
            return SamplePage(
                jobs: rest.prefix(2).map { job($0, reusedBefore: 1) }, reusedAfter: isLast ? reusedAfter : 0,
                isLast: isLast)
        }
    }

    private static func locations(_ feed: inout SampleFeed, limit: Int = .max) async throws -> [UInt64] {
        var locations: [UInt64] = []
        while locations.count < limit, let job = try await feed.next() { locations.append(job.key.bits.low) }
        return locations
    }

    @Test func `the jobs of all nodes come in one order, each once`() async throws {
        var feed = SampleFeed([Self.node([9, 1, 4, 6, 7]), Self.node([2, 3, 12], reusedAfter: 5), Self.node([])])
        #expect(try await Self.locations(&feed) == [1, 2, 3, 4, 6, 7, 9, 12])
        #expect(feed.reusedCount == 8 + 5, "what stands before a job, and behind the last of a node")
        #expect(try await feed.next() == nil)
        #expect(feed.reusedCount == 13)
    }

    @Test func `only what stands before the taken jobs counts as passed over`() async throws {
        var feed = SampleFeed([Self.node([1, 2, 3], reusedAfter: 5)])
        #expect(try await Self.locations(&feed, limit: 2) == [1, 2])
        #expect(feed.reusedCount == 2)
    }

    @Test func `it goes on behind what was taken when other nodes answer`() async throws {
        struct Gone: Error {}
        let calls = Mutex(0)
        let mortal = Self.node([1, 3, 5, 7])
        var feed = SampleFeed([
            { after in
                let number = calls.withLock { calls in
                    calls += 1
                    return calls
                }
                if number == 2 { throw Gone() }
                return try await mortal(after)
            }, Self.node([2, 8]),
        ])
        #expect(try await Self.locations(&feed, limit: 3) == [1, 2, 3])
        await #expect(throws: Gone.self) { _ = try await feed.next() }
        feed.takeUp([Self.node([2, 8]), Self.node([1, 3, 5, 7])])
        #expect(try await Self.locations(&feed) == [5, 7, 8])
    }
}

@Suite(.computes) struct VerifierTests {
    private static func verifier(_ number: UInt64, workers: UInt64 = 1, _ languages: String...) -> Verifier {
        var report = Ocr_V1_NodeStatus()
        report.name = "n\(number)"
        report.workers = workers
        report.languages = languages
        return Verifier(id: NodeID(Bits128(high: 0, low: number)), other: nil, report: report)
    }

    @Test func `a job goes to another node, best to one with its models, and home only when there is no other`() {
        let (a, b, c) = (Self.verifier(1, "eng", "deu"), Self.verifier(2, "eng"), Self.verifier(3, "eng", "deu"))
        func names(_ verifiers: [Verifier], _ language: String, _ node: Verifier) -> [String] {
            Verifier.candidates(verifiers, for: language, recognisedBy: node.id).map(\.name)
        }
        #expect(names([a, b, c], "eng", a) == ["n2", "n3"])
        #expect(names([a, b, c], "deu+eng", a) == ["n3"])
        #expect(names([a, b], "deu", a) == ["n2"], "it says there that the model is missing")
        #expect(names([a], "eng", a) == ["n1"])
        #expect(names([a, b], "eng", c) == ["n1", "n2"], "its node is gone")
    }

    @Test func `a node has few jobs at once, and who waits gets the first that is free`() async throws {
        let (a, b) = (Self.verifier(1, workers: 1), Self.verifier(2, workers: 8))
        #expect(a.permitCount == 2 && b.permitCount == 3)
        let permits = VerifierPermits([a, b])
        let crowd = Crowd()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<200 {
                group.addTask {
                    try await permits.withOne(of: number % 3 == 0 ? [a] : [a, b]) { verifier in
                        let id = verifier.id.bits.low
                        crowd.enter(id)
                        await Task.yield()
                        crowd.leave(id)
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(crowd.greatest == [1: 2, 2: 3])
    }

    @Test func `who waits and is cancelled gets nothing, and takes nothing along`() async throws {
        let a = Self.verifier(1)
        let permits = VerifierPermits([a])
        try await permits.withOne(of: [a]) { _ in
            try await permits.withOne(of: [a]) { _ in
                let waiting = Task { try await permits.withOne(of: [a]) { _ in } }
                waiting.cancel()
                await #expect(throws: CancellationError.self) { try await waiting.value }
            }
        }
        try await permits.withOne(of: [a]) { _ in try await permits.withOne(of: [a]) { _ in } }
    }

    @Test func `a sample has one job at least, and no more than there are`() throws {
        func count(_ of: Int, _ set: (inout Ocr_V1_VerifyRequest) -> Void) throws -> Int {
            var request = Ocr_V1_VerifyRequest()
            set(&request)
            return try ClusterQuestions.sampleCount(request, of: of)
        }
        #expect(try count(10) { $0.share = 0.01 } == 1)
        #expect(try count(19_950) { $0.share = 0.01 } == 200)
        #expect(try count(7) { $0.share = 1 } == 7)
        #expect(try count(0) { $0.share = 1 } == 0)
        #expect(try count(10) { $0.count = 3 } == 3)
        #expect(try count(10) { $0.count = .max } == 10)
        for share in [0, -1, 1.01, .nan] { #expect(throws: OperationError.self) { try count(10) { $0.share = share } } }
        #expect(throws: OperationError.self) { try count(10) { $0.count = 0 } }
        #expect(throws: OperationError.self) { try count(10) { _ in } }
    }
}
