// Jobs of a fallback engine take no more slots than the engine reads pages at the same time (Coordinator+Readers).

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite("Turns at a fallback engine", .computes) struct ReaderTurnsTests {
    private static let pass = BatchID(name: "books.redo-paddle")
    private static let broken = WorkOutcome.failed(Failure(.undecodable, "cut off"))

    /// Opens a batch and its second pass by "paddle".
    private static func drafts() -> [BatchDraft] {
        [
            BatchDraft(name: World.batch.name, profile: .standard, language: "eng", createdSeconds: 0),
            BatchDraft(
                name: pass.name, profile: Profile(reader: "paddle"), language: "eng", createdSeconds: 0,
                improves: World.batch),
        ]
    }

    private static func world(slots: Int, turns: Int, connections: Int = 0) throws -> World {
        var world = try World(slots: slots) { configuration in
            configuration.abilities.readerTurns = ["paddle": turns]
            configuration.fetchCount = connections
        }
        for draft in drafts() { try world.step(.openBatch(world.request(), draft)) }
        return world
    }

    private static func submit(
        _ numbers: Range<Int>, to batch: BatchID, priority: Int = 0, in world: inout World
    ) throws {
        let jobs = numbers.map { World.submission($0, batch: batch, priority: priority) }
        try world.step(.submit(world.request(), jobs))
    }

    private static func readings(_ world: World) -> [Int] {
        world.running.indices.filter { world.running[$0].assignment.profile.reader != nil }
    }

    @Test func `a busy one leaves the other slots to first readings, and starts the next page at once`()
        throws
    {
        var world = try Self.world(slots: 4, turns: 1)
        try Self.submit(0..<6, to: Self.pass, in: &world)
        #expect(world.running.count == 1)
        try Self.submit(10..<40, to: World.batch, in: &world)
        #expect(Set(world.running.map(\.slot)).count == 4)
        for left in (0..<6).reversed() {
            let reading = Self.readings(world)
            try #require(reading.count == 1)
            // Nothing lies behind a page that may take minutes.
            #expect(world.running.count { $0.slot == world.running[reading[0]].slot } == 1)
            try world.end(reading[0], Self.broken)
            #expect(try world.counts(Self.pass).pending == left)
        }
        while !world.running.isEmpty { try world.end(0) }
        #expect(try world.counts().done == 30)
    }

    @Test func `something of higher priority goes before pages that wait for it`() throws {
        var world = try Self.world(slots: 2, turns: 1)
        try Self.submit(0..<3, to: Self.pass, in: &world)
        try Self.submit(10..<16, to: World.batch, priority: 5, in: &world)
        try world.end(Self.readings(world)[0], Self.broken)
        #expect(Self.readings(world).isEmpty && !world.running.isEmpty)
        while !world.running.isEmpty { try world.end(0, Self.broken) }
        #expect(try world.counts(Self.pass).pending == 0)
    }

    @Test func `more pages than a lane remembers are all read in the end`() throws {
        var world = try Self.world(slots: 3, turns: 2)
        let count = Limits.laneEntryCount + 500
        for start in stride(from: 0, to: count, by: 500) {
            try Self.submit(start..<min(start + 500, count), to: Self.pass, in: &world)
        }
        var ended = 0
        while !world.running.isEmpty {
            #expect(world.running.count <= 2)
            try world.end(0, Self.broken)
            ended += 1
        }
        #expect(ended == count)
    }

    @Test func `files of waiting pages are fetched for one turn ahead, and the others for all slots`() throws {
        var world = try Self.world(slots: 3, turns: 1, connections: 16)
        func jobs(_ numbers: Range<Int>, _ batch: BatchID) -> [Submission] {
            numbers.map { number in
                Submission(
                    key: World.key(number),
                    specification: JobSpecification(
                        batch: batch, source: SourceReference(path: "s3://scans/\(number)"), language: "eng"))
            }
        }
        try world.step(
            .submit(world.request(), jobs(0..<8, Self.pass)), .submit(world.request(), jobs(10..<30, World.batch)))
        var most = 0
        while let next = world.fetching.first {
            world.fetching.removeFirst()
            try world.step(.fetched(next, nil))
            most = max(most, Self.readings(world).count)
        }
        #expect(most == 1 && Set(world.running.map(\.slot)).count == 3)
        for _ in 0..<200 where !world.running.isEmpty {
            try world.end(Self.readings(world).first ?? 0, Self.broken)
            while let next = world.fetching.first {
                world.fetching.removeFirst()
                try world.step(.fetched(next, nil))
            }
            #expect(Self.readings(world).count <= 1)
        }
        #expect(try world.counts().pending == 0 && world.counts(Self.pass).pending == 0)
    }

    @Test func `a thief whose reader is busy does first readings besides`() throws {
        let cluster = try MiniCluster(2, replicas: 2, slots: 4) { number, configuration in
            configuration.abilities.readerTurns = ["paddle": number]
        }
        let (victim, thief) = (cluster.members[0], cluster.members[1])
        for draft in Self.drafts() { try cluster.step(victim, [.openBatch(cluster.request(), draft)]) }
        try cluster.advance(.seconds(3))
        var last = -1
        func submit(_ count: Int, to batch: BatchID) throws {
            var jobs: [Submission] = []
            while jobs.count < count {
                last = cluster.number(withPrimary: victim, after: last)
                jobs.append(MiniCluster.submission(last, batch: batch))
            }
            try cluster.step(victim, [.submit(cluster.request(), jobs)])
        }
        func readings(_ member: MiniCluster.Member) -> Int {
            member.running.count { $0.assignment.profile.reader != nil }
        }
        func pass(until isReached: () throws -> Bool) throws {
            for _ in 0..<500 {
                if try isReached() { return }
                try cluster.tellLoads()
                try cluster.advance(.milliseconds(100))
                #expect(readings(thief) <= 1 && readings(victim) == 0)
            }
        }
        try submit(20, to: Self.pass)
        try pass { readings(thief) == 1 }
        try submit(40, to: World.batch)
        try pass { thief.running.count == 4 }
        #expect(thief.running.count == 4 && readings(thief) == 1)
        try pass {
            for member in cluster.members {
                for running in member.running { try cluster.end(running, at: member, Self.broken) }
            }
            return try [World.batch, Self.pass].allSatisfy { try victim.ledger.counts($0).pending == 0 }
        }
        #expect(try victim.ledger.counts(Self.pass).failed == 20)
        #expect(try victim.ledger.counts(World.batch).failed == 40)
    }
}
