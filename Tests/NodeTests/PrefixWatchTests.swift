// Watches of prefixes without a store: what is listed, what is submitted, which messages are deleted.

import ClusterModel
import Foundation
@testable import NodeServices
import Synchronization
import TestHarness
import Testing
import Wire

@testable import ObjectStorage

/// A prefix in memory.
private final class ScriptedPrefix: PrefixLister {
    struct State {
        var objects: [String: String] = [:]
        var requests: [String] = []
        var failure: StoreError?
        var isListed = true
    }

    let prefix = S3Location(bucket: "scans", key: Array("in/".utf8))
    let state: Mutex<State>

    init(_ keys: [String]) {
        state = Mutex(State(objects: Dictionary(uniqueKeysWithValues: keys.map { ($0, "\"1\"") })))
    }

    func page(token: String?, startAfter: [UInt8]?) async throws(StoreError) -> ListedPage {
        let after = token ?? startAfter.map { String(decoding: $0, as: UTF8.self) } ?? ""
        let result: Result<ListedPage, StoreError> = state.withLock { state in
            state.requests.append(token == nil && startAfter != nil ? "end" : token == nil ? "first" : "next")
            if let failure = state.failure { return .failure(failure) }
            var page = ListedPage()
            guard state.isListed else { return .success(page) }
            let rest = state.objects.filter {
                $0.key.utf8.lexicographicallyPrecedes(after.utf8) == false && $0.key != after
            }
            .sorted { $0.key < $1.key }
            page.objects = rest.prefix(1_000).map { key, tag in
                ListedObject(
                    key: Array(key.utf8),
                    fingerprint: SourceFingerprint(byteCount: 1, modifiedNanoseconds: 0, tag: Array(tag.utf8)))
            }
            if rest.count > 1_000 { page.continuationToken = rest[rest.startIndex + 999].key }
            return .success(page)
        }
        return try result.get()
    }

    func object(_ key: [UInt8]) async throws(StoreError) -> ListedObject? {
        let result: Result<ListedObject?, StoreError> = state.withLock { state in
            if let failure = state.failure { return .failure(failure) }
            return .success(
                state.objects[String(decoding: key, as: UTF8.self)].map { tag in
                    ListedObject(
                        key: key,
                        fingerprint: SourceFingerprint(byteCount: 1, modifiedNanoseconds: 0, tag: Array(tag.utf8)))
                })
        }
        return try result.get()
    }

    func scope() -> S3Location { prefix }

    func beginnings(of sources: [SourceReference]) -> [[UInt8]?] { sources.map { _ in [] } }

    var requests: [String] { state.withLock { $0.requests } }
}

/// A fake ledger that records what is submitted, and refuses a configurable number of submissions.
private final class RecordingLedger: Sendable {
    struct State {
        var chunks: [[String]] = []
        var known: Set<String> = []
        var refusals = 0
    }

    let state = Mutex(State())

    func submit(_ entries: [Ocr_V1_SubmitEntry]) -> WatchSubmission {
        state.withLock { state in
            var outcome = WatchSubmission()
            if state.refusals > 0 {
                state.refusals -= 1
                outcome.error = "not now"
                return outcome
            }
            let sources = entries.map { String(decoding: $0.source, as: UTF8.self) }
            state.chunks.append(sources)
            for (source, entry) in zip(sources, entries) {
                let isNew = state.known.insert(source + String(decoding: entry.tag, as: UTF8.self)).inserted
                if isNew { outcome.new += 1 } else { outcome.known += 1 }
            }
            return outcome
        }
    }

    var chunks: [[String]] { state.withLock { $0.chunks } }
    var sources: [String] { chunks.flatMap(\.self) }
}

/// Lets a runner sleep until the test says so.
private final class Pauses: Sendable {
    let begun: AsyncStream<Void>
    private let begin: AsyncStream<Void>.Continuation
    private let waiting = Mutex<[CheckedContinuation<Void, any Error>]>([])

    init() { (begun, begin) = AsyncStream.makeStream(of: Void.self) }

    func sleep() async throws {
        try await withCheckedThrowingContinuation { continuation in
            waiting.withLock { $0.append(continuation) }
            begin.yield()
        }
    }

    /// Returns when the runner sleeps.
    func next() async { for await _ in begun { return } }

    func wake() {
        for sleeper in waiting.withLock({ list in
            defer { list = [] }; return list
        }) { sleeper.resume() }
    }

    func end() {
        let sleepers = waiting.withLock { list in
            defer { list = [] }
            return list
        }
        for sleeper in sleepers { sleeper.resume(throwing: CancellationError()) }
    }
}

private final class ScriptedQueue: EventQueue {
    struct State {
        var messages: [QueueMessage]
        var receiveCount = 0
    }

    let state: Mutex<State>

    init(_ bodies: [String]) {
        state = Mutex(
            State(
                messages: bodies.enumerated().map { QueueMessage(receipt: "r\($0)", body: Array($1.utf8)) }))
    }

    func receive() async throws(StoreError) -> [QueueMessage] {
        await Task.yield()
        if Task.isCancelled { throw StoreError(.cancelled, "given up") }
        return state.withLock { state in
            state.receiveCount += 1
            return state.messages
        }
    }

    func delete(_ messages: [QueueMessage]) async throws(StoreError) {
        state.withLock { state in state.messages.removeAll { messages.contains($0) } }
    }

    var left: [String] { state.withLock { $0.messages.map(\.receipt) } }
    var receiveCount: Int { state.withLock { $0.receiveCount } }
}

@Suite(.waits) struct PrefixWatchTests {
    private static let node = NodeID(Bits128(high: 1, low: 1))

    private func watch() -> Watch {
        Watch(
            id: WatchID(Bits128(high: 0, low: 1)), batch: BatchID(name: "b"),
            source: SourceReference(path: "s3://scans/in/"), language: "eng",
            languageRules: [Array("*/de/*=deu".utf8)], intervalSeconds: 3_600, origin: Self.node, writer: Self.node,
            createdSeconds: 0)
    }

    private func entries(_ count: Int) -> [KnownBlocks.Entry] {
        (0..<count).map { number in
            KnownBlocks.Entry(
                source: SourceReference(path: "s3://scans/in/\(number + 100_000).png"),
                fingerprint: SourceFingerprint(byteCount: 1, modifiedNanoseconds: 0))
        }
    }

    /// One scan: what is given out, all of it safe.
    @Test func `a block is submitted again if one of its objects had another version in between`() {
        var blocks = KnownBlocks()
        let all = entries(5_000)
        _ = scan(&blocks, all)
        blocks.begin(restarted: [all[7].source.hashValue])
        let again = scan(&blocks, all)
        #expect(again.contains(all[7]) && again.count <= KnownBlocks.entryLimit)
        #expect(scan(&blocks, all).isEmpty)
    }

    private func scan(_ blocks: inout KnownBlocks, _ entries: [KnownBlocks.Entry]) -> [KnownBlocks.Entry] {
        blocks.begin()
        var given: [KnownBlocks.Entry] = []
        func take(_ block: [KnownBlocks.Entry]?) {
            guard let block else { return }
            #expect(block.count <= KnownBlocks.entryLimit)
            given += block
            blocks.note(safe: block)
        }
        for entry in entries { take(blocks.add(entry)) }
        take(blocks.end())
        blocks.finish()
        return given
    }

    @Test func `of a listing that is known nothing is given out, and of a changed one the block of the change`() {
        var blocks = KnownBlocks()
        var all = entries(30_000)
        #expect(scan(&blocks, all) == all)
        #expect(scan(&blocks, all).isEmpty)
        #expect(blocks.count < all.count / 50, "\(blocks.count) digests")
        let new = KnownBlocks.Entry(
            source: SourceReference(path: "s3://scans/in/100123a.png"),
            fingerprint: SourceFingerprint(byteCount: 1, modifiedNanoseconds: 0))
        all.insert(new, at: 124)
        let given = scan(&blocks, all)
        #expect(given.contains(new) && given.count <= KnownBlocks.entryLimit)
        #expect(scan(&blocks, all).isEmpty)
        let other = KnownBlocks.Entry(
            source: all[20_000].source, fingerprint: SourceFingerprint(byteCount: 2, modifiedNanoseconds: 0))
        all[20_000] = other
        #expect(scan(&blocks, all).contains(other))
        // What goes is forgotten; when it comes back it is new.
        let gone = all.remove(at: 50)
        _ = scan(&blocks, all)
        all.insert(gone, at: 50)
        #expect(scan(&blocks, all).contains(gone))
    }

    @Test func `a block that is not safe is given out again`() {
        var blocks = KnownBlocks()
        let all = entries(5)
        for _ in 0..<2 {
            blocks.begin()
            var given: [KnownBlocks.Entry] = []
            for entry in all { given += blocks.add(entry) ?? [] }
            given += blocks.end() ?? []
            blocks.finish()
            #expect(given == all)
        }
    }

    @Test func `all is listed once, then its end; what comes behind it is found by one request`() async throws {
        let prefix = ScriptedPrefix((0..<2_500).map { "in/\($0 + 10_000).png" } + ["in/notes.txt", "in/folder/"])
        let (recorder, pauses) = (RecordingLedger(), Pauses())
        let runner = try PrefixRunner(
            watch(), lister: prefix, queue: nil, submit: { recorder.submit($0) },
            sleep: { _ in try await pauses.sleep() })
        runner.start()
        await pauses.next()
        #expect(prefix.requests == ["first", "next", "next"])
        #expect(recorder.sources.count == 2_500 && Set(recorder.sources).count == 2_500)
        #expect(recorder.chunks.allSatisfy { $0.count <= Limits.submissionChunkCount })
        #expect(runner.metrics.scanCount == 1 && runner.metrics.new == 2_500)
        pauses.wake()
        await pauses.next()
        #expect(prefix.requests.dropFirst(3) == ["end"])
        #expect(recorder.sources.count == 2_500)
        prefix.state.withLock { $0.objects["in/zz/de/1.png"] = "\"1\"" }
        pauses.wake()
        await pauses.next()
        #expect(prefix.requests.dropFirst(4) == ["end"])
        #expect(recorder.chunks.last == ["s3://scans/in/zz/de/1.png"])
        runner.stop()
        pauses.end()
    }

    @Test func `what could not be submitted is tried again, and what keeps the watch from working is said`()
        async throws
    {
        let prefix = ScriptedPrefix(["in/1.png"])
        let (recorder, pauses) = (RecordingLedger(), Pauses())
        recorder.state.withLock { $0.refusals = 1 }
        let failure = StoreError(.denied, "access is denied")
        prefix.state.withLock { $0.failure = failure }
        let runner = try PrefixRunner(
            watch(), lister: prefix, queue: nil, submit: { recorder.submit($0) },
            sleep: { _ in try await pauses.sleep() })
        runner.start()
        await pauses.next()
        #expect(runner.metrics.message(watch().id).error == "access is denied")
        prefix.state.withLock { $0.failure = nil }
        pauses.wake()
        await pauses.next()
        #expect(runner.metrics.message(watch().id).error == "not now")
        // The next scan is due in some seconds; until then only the end is scanned.
        while recorder.sources.isEmpty {
            pauses.wake()
            await pauses.next()
        }
        #expect(runner.metrics.message(watch().id).error.isEmpty)
        runner.stop()
        pauses.end()
    }

    @Test
    func `a refused chunk stays an error although later ones are admitted, and failures are retried after a pause`()
        async throws
    {
        let prefix = ScriptedPrefix((0..<2_500).map { "in/\($0 + 10_000).png" })
        let (recorder, pauses) = (RecordingLedger(), Pauses())
        let lengths = Mutex<[Duration]>([])
        recorder.state.withLock { $0.refusals = 1 }
        let runner = try PrefixRunner(
            watch(), lister: prefix, queue: nil, submit: { recorder.submit($0) },
            sleep: { length in
                lengths.withLock { $0.append(length) }
                try await pauses.sleep()
            })
        runner.start()
        for failure in [StoreError(.denied, "access is denied"), nil] {
            await pauses.next()
            #expect(runner.metrics.state(after: .open) == .open && lengths.withLock { $0.last } == .seconds(5))
            prefix.state.withLock { $0.failure = failure }
            pauses.wake()
        }
        await pauses.next()
        #expect(runner.metrics.state(after: .open) == .finished && Set(recorder.sources).count == 2_500)
        runner.stop()
        pauses.end()
    }

    @Test func `the pause between scans grows while nothing comes, and with what a scan takes`() {
        var pacing = ScanScheduler(interval: .seconds(30))
        #expect(pacing.pause(afterScan: .seconds(1), pages: 1, foundNew: false) == .seconds(30))
        #expect(pacing.pause(afterScan: .seconds(1), pages: 9, foundNew: false) == .seconds(60))
        #expect(pacing.pause(afterScan: .seconds(1), pages: 9, foundNew: false) == .seconds(120))
        #expect(pacing.pause(afterScan: .seconds(60), pages: 9, foundNew: false) == .seconds(600))
        #expect(pacing.pause(afterScan: .seconds(1), pages: 9, foundNew: true) == .seconds(30))
        var last = Duration.zero
        for _ in 0..<20 { last = pacing.pause(afterScan: .zero, pages: 9, foundNew: false) }
        #expect(last == .seconds(3_600))
    }

    // MARK: Messages

    private static func record(
        _ key: String, bucket: String = "scans", event: String = "ObjectCreated:Put", tag: String = "abc"
    ) -> String {
        """
        {"Records":[{"eventName":"\(event)","eventTime":"2026-11-25T10:00:00.000Z","s3":{"bucket":{"name":"\(bucket)"},\
        "object":{"key":"\(key)","size":7,"eTag":"\(tag)"}}}]}
        """
    }

    @Test func `messages are read in the forms in which they come`() throws {
        func read(_ text: String) -> [S3Location]? { StoreEvents.read(Array(text.utf8)) }
        let plain = Self.record("in/a+b%2B%C3%BC.png")
        let object = try #require(read(plain)?.first)
        #expect(object == S3Location(bucket: "scans", key: Array("in/a b+ü.png".utf8)))
        let quoted = plain.replacingOccurrences(of: "\"", with: "\\\"")
        #expect(read("{\"Type\":\"Notification\",\"Message\":\"\(quoted)\"}") == [object])
        let bridge = """
            {"detail-type":"Object Created","time":"2026-11-25T10:00:00Z","detail":{"bucket":{"name":"scans"},\
            "object":{"key":"in/a b+ü.png","size":7,"etag":"abc"}}}
            """
        #expect(read(bridge) == [object])
        #expect(read("{\"Event\":\"s3:TestEvent\",\"Bucket\":\"scans\"}") == [])
        #expect(read(Self.record("in/x.png", event: "ObjectRemoved:Delete")) == [])
        for text in ["", "[]", "{}", "no JSON", "{\"Records\":7}", "{\"Type\":\"Notification\",\"Message\":7}"] {
            #expect(read(text) == nil, "\(text)")
        }
        #expect(read(Self.record("")) == [] && read(Self.record("x", bucket: "no/bucket")) == [])
    }

    /// Polls until the condition holds, for 300 s at most.
    private static func wait(until condition: () -> Bool) async throws {
        let end = ContinuousClock.now + .seconds(300)
        while !condition(), ContinuousClock.now < end {
            // The pause between two polls; `yield` would take the processor from the runner.
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    @Test func `a message is deleted when what it tells of is safe, not before; one of another location stays`()
        async throws
    {
        let prefix = ScriptedPrefix(["in/1.png"])
        // A listing would submit the file too, and might take the refusal that is meant for the message.
        prefix.state.withLock { $0.isListed = false }
        let (recorder, pauses) = (RecordingLedger(), Pauses())
        let queue = ScriptedQueue([
            Self.record("in/1.png"), Self.record("other/2.png"), Self.record("in/3.txt"), "not of a store",
            Self.record("in/4.png", event: "ObjectRemoved:Delete"),
        ])
        recorder.state.withLock { $0.refusals = 1 }
        let runner = try PrefixRunner(
            watch(), lister: prefix, queue: queue,
            submit: { entries in
                // All are there while it is not safe.
                let answer = recorder.submit(entries)
                if !answer.isSafe { #expect(queue.left.count == 5) }
                return answer
            }, sleep: { _ in try await pauses.sleep() })
        runner.start()
        try await Self.wait { queue.left.count <= 2 && runner.metrics.messages >= 3 && queue.receiveCount >= 2 }
        #expect(queue.left == ["r1", "r3"])
        #expect(recorder.sources == ["s3://scans/in/1.png"])
        #expect(queue.receiveCount >= 2)
        #expect(runner.metrics.note.contains("stay in the queue"))
        runner.stop()
        pauses.end()
    }

    @Test
    func
        `a message of an upload that was replaced since submits what is there, and one of an object that went nothing`()
        async throws
    {
        let prefix = ScriptedPrefix([])
        prefix.state.withLock { $0.objects["in/1.png"] = "\"second\"" }
        let (recorder, pauses) = (RecordingLedger(), Pauses())
        // Both uploads of the first key, the later one first, and one that was deleted.
        let queue = ScriptedQueue(
            ["second", "first"].map { Self.record("in/1.png", tag: $0) } + [Self.record("in/gone.png")])
        let tags = Mutex<Set<String>>([])
        let runner = try PrefixRunner(
            watch(), lister: prefix, queue: queue,
            submit: { entries in
                tags.withLock { $0.formUnion(entries.map { String(decoding: $0.tag, as: UTF8.self) }) }
                return recorder.submit(entries)
            }, sleep: { _ in try await pauses.sleep() })
        runner.start()
        try await Self.wait { runner.metrics.messages >= 3 }
        #expect(queue.left.isEmpty)
        #expect(Set(recorder.sources) == ["s3://scans/in/1.png"])
        #expect(tags.withLock { $0 } == ["\"second\""])
        runner.stop()
        pauses.end()
    }

    @Test func `a watch is not caught up while it handles a message`() async throws {
        let (prefix, pauses, submissions) = (ScriptedPrefix(["in/1.png"]), Pauses(), Pauses())
        prefix.state.withLock { $0.isListed = false }
        let runner = try PrefixRunner(
            watch(), lister: prefix, queue: ScriptedQueue([Self.record("in/1.png")]),
            submit: { _ in
                try? await submissions.sleep()
                return WatchSubmission()
            }, sleep: { _ in try await pauses.sleep() })
        runner.start()
        await pauses.next()
        await submissions.next()
        #expect(!runner.metrics.message(watch().id).isCaughtUp)
        submissions.wake()
        try await Self.wait { runner.metrics.messages >= 1 }
        #expect(runner.metrics.message(watch().id).isCaughtUp)
        runner.stop()
        pauses.end()
    }

    @Test func `the answer of a queue is read, entities and all`() throws {
        let xml = """
            <?xml version="1.0"?><ReceiveMessageResponse><ReceiveMessageResult>\
            <Message><MessageId>1</MessageId><ReceiptHandle>a&amp;b</ReceiptHandle><Body>{&quot;x&quot;: 1}</Body>\
            <Attribute><Name>Body</Name><Value>no</Value></Attribute></Message>\
            <Message><ReceiptHandle>c</ReceiptHandle><Body></Body></Message><Message><Body>none</Body></Message>\
            </ReceiveMessageResult></ReceiveMessageResponse>
            """
        #expect(
            try QueueClient.messages(xml: Array(xml.utf8)) == [
                QueueMessage(receipt: "a&b", body: Array("{\"x\": 1}".utf8)), QueueMessage(receipt: "c", body: []),
            ])
        #expect(try QueueClient.messages(xml: Array("<ReceiveMessageResponse/>".utf8)).isEmpty)
        #expect(throws: (any Error).self) { try QueueClient.messages(xml: Array("<a><b></a>".utf8)) }
    }
}
