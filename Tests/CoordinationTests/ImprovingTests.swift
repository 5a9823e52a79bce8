// Second passes: whoever runs one asks the primary of the first job, which keeps the better result.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite("A second pass", .computes) struct ImprovingTests {
    private static let second = BatchID(name: "books.redo")

    /// A job under the key that the core makes for it.
    private static func submission(
        _ number: Int, _ batch: BatchID, _ core: Coordinator, pages: PageRange = .all, language: String = "eng"
    ) -> Submission {
        let source = SourceReference(path: "/scans/\(number).tif")
        return Submission(
            key: core.configuration.makeKey(batch, source, pages),
            specification: JobSpecification(batch: batch, source: source, pages: pages, language: language))
    }

    private static func draft(_ name: String, improves: BatchID? = nil) -> BatchDraft {
        BatchDraft(name: name, profile: .standard, language: "eng", createdSeconds: 0, improves: improves)
    }

    // MARK: One node

    /// A node that has the result 5 of job 1, and runs its second pass.
    private func world(
        pages: PageRange = .all, language: String = "eng", _ edit: (inout CoordinatorConfiguration) -> Void = { _ in }
    ) throws -> World {
        var world = try World(slots: 1, edit)
        try world.open()
        try world.step(.submit(world.request(), [Self.submission(1, World.batch, world.coordinator)]))
        try world.end(0, .recognised(World.result(5)))
        try world.step(.openBatch(world.request(), Self.draft(Self.second.name, improves: World.batch)))
        let again = Self.submission(1, Self.second, world.coordinator, pages: pages, language: language)
        try world.step(.submit(world.request(), [again]))
        return world
    }

    private func first(_ world: World) throws -> Record {
        let key = Self.submission(1, World.batch, world.coordinator).key
        return try #require(try world.ledger.record(key))
    }

    @Test func `replaces a result by a better one, and the job is done all the time`() throws {
        var world = try world()
        #expect(try first(world).outcome == .done)
        try world.end(0, .recognised(World.result(7)))
        let record = try first(world)
        #expect(record.outcome == .done && record.resultDigest == World.result(7).digest && record.isConsistent)
        #expect(try world.ledger.result(record.key) == World.result(7))
        #expect(try world.counts(Self.second).done == 1 && world.counts().total == 1)
        #expect(world.events.contains(.improved(record.key, record.specification.source)))
    }

    @Test func `leaves a result that is as good or better`() throws {
        for number in [3, 5] as [UInt64] {
            var world = try world()
            let before = try first(world)
            try world.end(0, .recognised(World.result(number)))
            #expect(try first(world) == before)
            #expect(try world.counts(Self.second).done == 1)
        }
    }

    @Test func `leaves its readings with the result that is kept, once`() throws {
        for (number, kept) in [(3, 5), (7, 7)] as [(UInt64, UInt64)] {
            var world = try world { configuration in
                // A body ends with the results whose readings it has.
                configuration.addReadings = { other, result in
                    let mark = UInt8(truncatingIfNeeded: other.digest.high)
                    guard !result.body.contains(mark + 100) else { return nil }
                    return StoredResult(digest: result.digest, body: result.body + [mark + 100])
                }
            }
            let before = try first(world)
            let running = try #require(world.running.first)
            try world.end(0, .recognised(World.result(number)))
            let after = try first(world)
            #expect(after.epoch > before.epoch && after.resultDigest == World.result(kept).digest && after.isConsistent)
            let added = UInt8(number == kept ? 5 : number) + 100
            #expect(try world.ledger.result(after.key)?.body == [1, 2, 3, added])
            let improved = CoordinatorEvent.improved(after.key, after.specification.source)
            #expect(world.events.contains(improved) == (number == kept))
            // The same end comes once more, as after a crash.
            if number != kept {
                try world.step(.finished(running.slot, running.assignment, .recognised(World.result(number))))
                #expect(try first(world) == after)
            }
        }
    }

    @Test func `that fails leaves the first result`() throws {
        var world = try world()
        let before = try first(world)
        try world.end(0, .failed(Failure(.undecodable, "broken since")))
        #expect(try first(world) == before)
        #expect(try world.counts(Self.second).failed == 1)
    }

    @Test func `in another language gives the job that language with the better result`() throws {
        var world = try world(language: "deu")
        try world.end(0, .recognised(World.result(7)))
        #expect(try first(world).specification.language == "deu")
    }

    @Test func `over the first part of a file betters the job that was submitted`() throws {
        var world = try world(pages: .pages(first: 1, last: 4))
        try world.end(0, .recognised(World.result(7)))
        #expect(try first(world).resultDigest == World.result(7).digest)
    }

    @Test func `does not hide that the file has changed or gets another language elsewhere`() throws {
        var world = try world(language: "deu")
        let before = try first(world)
        try world.end(0, .recognised(World.result(7)))
        let better = try first(world)
        // The other side of a cut has admitted the changed file, and on a third one somebody has relabelled the job.
        var changed = try World(slots: 1)
        try changed.open()
        var submission = Self.submission(1, World.batch, changed.coordinator)
        var specification = submission.specification
        for modified in [1, 2] as [Int64] {
            specification.fingerprint = SourceFingerprint(byteCount: 1, modifiedNanoseconds: modified)
            submission = Submission(key: submission.key, specification: specification)
            try changed.step(.submit(changed.request(), [submission]))
        }
        let relabel = Operation.Kind.relabel(language: "fra", pattern: Array("*".utf8), redo: true)
        let elsewhere = try first(changed)
        #expect(elsewhere.epoch > better.epoch && better.epoch > before.epoch)
        #expect(Record.merge(better, elsewhere) == elsewhere)
        try changed.step(.operate(changed.request(), Operation(kind: relabel, selection: .batch(World.batch))))
        #expect(try first(changed).specification.language == "fra")
        #expect(try first(changed).epoch - elsewhere.epoch > elsewhere.epoch - before.epoch)
    }

    @Test func `leaves the best result of two sides of a cut, in its language`() throws {
        let results = [4, 9, 6].map { World.result($0 << 55) }
        var records: [Record] = []
        for (result, language) in zip(results, ["eng", "deu", "fra"]) {
            var side = try world(language: language)
            try side.end(0, .recognised(result))
            records.append(try first(side))
        }
        let merged = Record.merge(records[0], Record.merge(records[2], records[1]))
        #expect(merged.resultDigest == results[1].digest && merged.specification.language == "deu")
    }

    @Test func `goes with the batch that it betters`() throws {
        var world = try world()
        try world.step(.removeBatch(world.request(), World.batch.name))
        #expect(try world.ledger.batches().allSatisfy(\.isRemoved))
        try world.end(0, .recognised(World.result(7)))
        #expect(try world.counts(Self.second).total == 0 && world.counts().total == 0)
    }

    @Test func `is not mistaken for one of another batch`() throws {
        var world = try world()
        try world.open("letters")
        try world.step(
            .openBatch(world.request(), Self.draft(Self.second.name, improves: BatchID(name: "letters"))))
        guard case .batch(.passDiffers(let existing)) = world.replies.last else { throw Unexpected("no reply") }
        #expect(existing.improves == World.batch)
    }

    // MARK: Several nodes

    private struct Scene {
        let cluster: MiniCluster
        /// Has the first result, and runs nothing else.
        let primary: MiniCluster.Member
        let runner: MiniCluster.Member
        let key: JobKey
        let secondKey: JobKey
        let running: MiniCluster.Running

        func first(at member: MiniCluster.Member) throws -> Record? { try member.ledger.record(key) }
        func second(at member: MiniCluster.Member) throws -> Record? { try member.ledger.record(secondKey) }
    }

    /// A job that is done at one node, and whose second pass runs at another one.
    ///
    /// - Parameter hidesResult: that node dies before anybody else has the first result.
    private func scene(_ count: Int, replicas: Int, hidesResult: Bool = false) throws -> Scene {
        let cluster = try MiniCluster(count, replicas: replicas, slots: 1)
        let some = cluster.members[0]
        try cluster.open(at: some, World.batch.name)
        try cluster.step(
            some, [.openBatch(cluster.request(), Self.draft(Self.second.name, improves: World.batch))])
        try cluster.settle()
        let placement = some.core.placement
        func primary(_ submission: Submission) throws -> NodeID {
            try #require(placement.primary(of: MiniCluster.layout.shard(of: submission.key)))
        }
        let number = try #require(
            try (0..<200).first { number in
                let (one, two) = (
                    Self.submission(number, World.batch, some.core), Self.submission(number, Self.second, some.core)
                )
                let holders = placement.replicas(of: MiniCluster.layout.shard(of: one.key))
                return try primary(one) != primary(two) && (count == replicas || !holders.contains(try primary(two)))
            })
        let submission = Self.submission(number, World.batch, some.core)
        let again = Self.submission(number, Self.second, some.core)
        try cluster.step(some, [.submit(cluster.request(), [submission])])
        try cluster.settle()
        let first = cluster[try primary(submission)]
        if hidesResult { cluster.cuts = Set(cluster.members.map { [first.id, $0.id] }) }
        try cluster.end(try #require(first.running.first), at: first, .recognised(World.result(5)))
        let runner = cluster[try primary(again)]
        try cluster.step(hidesResult ? runner : some, [.submit(cluster.request(), [again])])
        try cluster.settle()
        if hidesResult { try cluster.crash(first) }
        return Scene(
            cluster: cluster, primary: first, runner: runner, key: submission.key, secondKey: again.key,
            running: try #require(runner.running.first))
    }

    @Test func `ends when the first job's primary has committed the better result`() throws {
        let scene = try scene(3, replicas: 3)
        scene.cluster.holds = { _, _, message in if case .improve = message { true } else { false } }
        try scene.cluster.end(scene.running, at: scene.runner, .recognised(World.result(7)))
        #expect(try scene.second(at: scene.runner)?.outcome == .pending)
        #expect(try scene.first(at: scene.primary)?.resultDigest == World.result(5).digest)
        scene.cluster.holds = nil
        scene.cluster.release()
        try scene.cluster.settle()
        for member in scene.cluster.members {
            #expect(try scene.second(at: member)?.outcome == .done)
            #expect(try scene.first(at: member)?.resultDigest == World.result(7).digest)
            #expect(try member.ledger.result(scene.key) == World.result(7))
        }
    }

    @Test func `asks again when the answer is lost, and betters nothing twice`() throws {
        let scene = try scene(3, replicas: 3)
        scene.cluster.holds = { _, _, message in if case .improved = message { true } else { false } }
        try scene.cluster.end(scene.running, at: scene.runner, .recognised(World.result(7)))
        let better = try scene.first(at: scene.primary)
        #expect(try scene.second(at: scene.runner)?.outcome == .pending)
        scene.cluster.holds = nil
        try scene.cluster.advance(scene.cluster.timing.resend * 2)
        #expect(try scene.second(at: scene.runner)?.outcome == .done)
        #expect(try scene.first(at: scene.primary) == better)
        // The late answer is nobody's any more.
        scene.cluster.release()
        try scene.cluster.settle()
    }

    @Test func `ends when the better result has its copies`() throws {
        let scene = try scene(3, replicas: 3)
        scene.cluster.holds = { _, _, message in if case .receipts = message { true } else { false } }
        try scene.cluster.end(scene.running, at: scene.runner, .recognised(World.result(7)))
        #expect(try scene.first(at: scene.primary)?.resultDigest == World.result(7).digest)
        #expect(try scene.second(at: scene.runner)?.outcome == .pending)
        scene.cluster.holds = nil
        scene.cluster.release()
        try scene.cluster.settle()
        #expect(try scene.second(at: scene.runner)?.outcome == .done)
    }

    @Test func `asks the next replica when the first job's primary dies`() throws {
        let scene = try scene(3, replicas: 3)
        scene.cluster.cuts = [[scene.runner.id, scene.primary.id]]
        try scene.cluster.end(scene.running, at: scene.runner, .recognised(World.result(7)))
        #expect(try scene.second(at: scene.runner)?.outcome == .pending)
        try scene.cluster.crash(scene.primary)
        try scene.cluster.advance(scene.cluster.timing.resend * 2)
        #expect(try scene.second(at: scene.runner)?.outcome == .done)
        #expect(try scene.first(at: scene.runner)?.resultDigest == World.result(7).digest)
    }

    @Test func `waits in the queue, not in a slot, while all that have the first result are away`() throws {
        let scene = try scene(4, replicas: 1)
        try scene.cluster.crash(scene.primary)
        try scene.cluster.end(scene.running, at: scene.runner, .recognised(World.result(7)))
        let record = try #require(try scene.second(at: scene.runner))
        #expect(record.outcome == .pending && record.failures == 0)
        #expect(record.reason?.text == "source-unreachable: the nodes that have the first result are unavailable")
        #expect(scene.runner.running.isEmpty)
        try scene.cluster.restart(scene.primary)
        try scene.cluster.advance(.seconds(30))
        try scene.cluster.end(try #require(scene.runner.running.first), at: scene.runner, .recognised(World.result(7)))
        #expect(try scene.first(at: scene.primary)?.resultDigest == World.result(7).digest)
    }

    @Test func `lets the first job run once more whose result went with its node, and betters that`() throws {
        let scene = try scene(2, replicas: 2, hidesResult: true)
        let cluster = scene.cluster
        #expect(try scene.first(at: scene.runner)?.outcome == .pending)
        try cluster.end(scene.running, at: scene.runner, .recognised(World.result(7)))
        // The only slot is not held for ever by a second pass that waits for the job behind it.
        try cluster.advance(.seconds(25))
        #expect(try scene.second(at: scene.runner)?.outcome == .pending)
        let first = try #require(scene.runner.running.first)
        #expect(first.assignment.key == scene.key)
        try cluster.end(first, at: scene.runner, .recognised(World.result(5)))
        try cluster.advance(.seconds(30))
        let second = try #require(scene.runner.running.first)
        try cluster.end(second, at: scene.runner, .recognised(World.result(7)))
        #expect(try scene.second(at: scene.runner)?.outcome == .done)
        #expect(try scene.first(at: scene.runner)?.resultDigest == World.result(7).digest)
    }

    @Test func `is run again elsewhere when its node has to go before the answer`() throws {
        let scene = try scene(3, replicas: 3)
        scene.cluster.cuts = [[scene.runner.id, scene.primary.id]]
        try scene.cluster.end(scene.running, at: scene.runner, .recognised(World.result(7)))
        try scene.cluster.step(scene.runner, [.drain(DrainDirective(mode: .leave, deadline: .seconds(8)))])
        scene.cluster.serviceStates[scene.runner.id] = .draining
        try scene.cluster.tellMembers()
        try scene.cluster.advance(.seconds(7))
        #expect(scene.runner.core.snapshot.runningCount == 0)
        scene.cluster.cuts = []
        let others = scene.cluster.members.filter { $0 !== scene.runner }
        try scene.cluster.advance(.seconds(40))
        let next = try #require(others.first { !$0.running.isEmpty })
        try scene.cluster.end(next.running[0], at: next, .recognised(World.result(7)))
        #expect(try scene.first(at: scene.primary)?.resultDigest == World.result(7).digest)
    }
}
