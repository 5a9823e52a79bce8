// Slots get what can be done at once: their files are here, their languages installed. What has to wait waits beside the others.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite(.computes) struct FetchingTests {
    private static func submission(_ number: Int, _ source: String, language: String = "eng") -> Submission {
        Submission(
            key: World.key(number),
            specification: JobSpecification(
                batch: World.batch, source: SourceReference(path: source), language: language))
    }

    private static func world(slots: Int = 2, connections: Int = 8) throws -> World {
        var world = try World(slots: slots) { $0.fetchCount = connections }
        try world.open()
        return world
    }

    @Test func `a slot gets a job from afar when its file is here`() throws {
        var world = try Self.world()
        try world.step(.submit(world.request(), [Self.submission(1, "https://scans.example.org/1.png")]))
        #expect(world.running.isEmpty && world.fetching.count == 1)
        // Nobody has begun it: a crash now leaves nothing behind.
        #expect(try world.record(1)?.attempts == 0)
        try world.step(.fetched(world.fetching[0], nil))
        #expect(world.running.map(\.assignment.key) == [World.key(1)])
        #expect(try world.record(1)?.attempts == 1)
    }

    @Test(arguments: [1, 2, 5]) func `slots that are idle for want of a file count as waiting`(jobs: Int) throws {
        var world = try Self.world(slots: 2)
        try world.advance(.seconds(7))
        try world.step(.submit(world.request(), (0..<jobs).map { Self.submission($0, "s3://scans/\($0)") }))
        try world.advance(.seconds(1))
        #expect(world.coordinator.counters.fetchWait.total(at: world.now) == .seconds(min(jobs, 2)))
        for assignment in world.fetching.prefix(2) { try world.step(.fetched(assignment, nil)) }
        try world.advance(.seconds(1))
        #expect(world.coordinator.counters.fetchWait.total(at: world.now) == .seconds(min(jobs, 2)))
    }

    @Test(
        "more files are fetched ahead where jobs are short, so that none ends before the next file is here",
        arguments: [(1_000, 3), (200, 7), (2_000, 3)])
    func ahead(milliseconds: Int, count: Int) throws {
        var world = try Self.world(slots: 1, connections: 16)
        try world.step(.submit(world.request(), (0..<30).map { Self.submission($0, "s3://scans/\($0)") }))
        #expect(world.fetching.count == 2)
        try world.step(.fetched(world.fetching.removeFirst(), nil))
        try world.advance(.milliseconds(milliseconds))
        try world.end()
        #expect(world.fetching.count == count)
    }

    @Test func `hundreds of jobs in a row that take no time are done like others`() throws {
        var world = try Self.world(slots: 1)
        try world.step(.submit(world.request(), (0..<400).map { Self.submission($0, "/scans/\($0)") }))
        // From here the typical time sinks through all that is less than a nanosecond.
        try world.advance(.milliseconds(1))
        while !world.running.isEmpty { try world.end() }
        #expect(try world.counts().done == 400)
    }

    @Test func `a host that says nothing holds no slot and only its share of the connections`() throws {
        var world = try Self.world()
        try world.step(.submit(world.request(), (0..<30).map { Self.submission($0, "http://silent/\($0)") }))
        #expect(world.fetching.count == 4)
        try world.advance(.seconds(6))
        let there = (100..<104).map { Self.submission($0, "http://other/\($0)") }
        try world.step(.submit(world.request(), there + [Self.submission(200, "/scans/200")]))
        #expect(world.running.map(\.assignment.key) == [World.key(200)])
        #expect(world.fetching.count { $0.specification.source.text.hasPrefix("http://other") } == 4)
        let waits = world.coordinator.snapshot.waits
        #expect(waits.map(\.need) == [.origin(.host("http://silent"))] && (waits.first?.count ?? 0) > 20)
    }

    @Test func `jobs that were not tried are shown with the reason of their origin`() throws {
        var world = try Self.world()
        try world.step(.submit(world.request(), (0..<30).map { Self.submission($0, "http://down/\($0)") }))
        try world.step(.fetched(world.fetching.removeFirst(), Failure(.sourceUnreachable, "refused")))
        try world.step(.submit(world.request(), [Self.submission(30, "http://other/30")]))
        let origins = FailingOrigins(world.coordinator.snapshot.waits, at: world.coordinator.configuration.node)
        let reasons = try [0, 29, 30].map { try world.record($0).flatMap { origins.explaining($0).reason?.detail } }
        #expect(reasons == ["refused", "waits behind another job: refused", nil])
    }

    @Test func `a cancelled job's transfer ends at once, and its file is not asked for again`() throws {
        var world = try Self.world()
        try world.step(.submit(world.request(), (0..<6).map { Self.submission($0, "http://silent/\($0)") }))
        let under = world.fetching
        #expect(!under.isEmpty)
        try world.step(.operate(world.request(), Operation(kind: .cancel, selection: .batch(World.batch))))
        #expect(world.fetching.isEmpty && Set(world.abandoned.map(\.key)) == Set(under.map(\.key)))
        try world.advance(.seconds(60))
        #expect(world.fetching.isEmpty && world.running.isEmpty)
    }

    @Test func `one that does not answer is tried again, and its jobs go on when it does`() throws {
        var world = try Self.world()
        try world.step(.submit(world.request(), (0..<5).map { Self.submission($0, "http://down/\($0)") }))
        while let next = world.fetching.first {
            world.fetching.removeFirst()
            try world.step(.fetched(next, Failure(.sourceUnreachable, "connection refused")))
        }
        #expect(world.coordinator.snapshot.unreachable == 5)
        var done = 0
        for _ in 0..<60 where done < 5 {
            try world.advance(.seconds(1))
            for file in world.fetching {
                world.fetching.removeAll { $0 == file }
                try world.step(.fetched(file, nil))
            }
            while !world.running.isEmpty {
                try world.end()
                done += 1
            }
        }
        #expect(try world.counts().done == 5)
        #expect(try world.record(0)?.failures == 0)
    }

    @Test func `a file that was unreachable and is then denied runs out of attempts`() throws {
        var world = try Self.world()
        try world.step(.submit(world.request(), [Self.submission(0, "http://down/0")]))
        try world.step(.fetched(world.fetching.removeFirst(), Failure(.sourceUnreachable, "connection refused")))
        var denials: UInt32 = 0
        for _ in 0..<60 {
            try world.advance(.seconds(30))
            guard let next = world.fetching.popLast() else { continue }
            try world.step(.fetched(next, Failure(.sourceUnreadable, "access is denied")))
            denials += 1
        }
        #expect(try world.counts().failed == 1)
        #expect(denials == world.coordinator.configuration.maximumFailures)
    }

    @Test func `the jobs of an origin that is permanently gone are failed after a while, and others not`() throws {
        let timeout = Duration.seconds(7_200)
        var world = try World {
            $0.fetchCount = 8
            $0.sourcePatience = timeout
        }
        try world.open()
        let gone = (0..<5).map { Self.submission($0, "http://gone/\($0)") }
        try world.step(.submit(world.request(), gone))
        func fetchInVain() throws {
            while let next = world.fetching.first {
                world.fetching.removeFirst()
                try world.step(.fetched(next, Failure(.sourceUnreachable, "no such host")))
            }
        }
        while world.now - .origin < timeout {
            try fetchInVain()
            #expect(try world.counts().failed == 0)
            let waits = world.coordinator.snapshot.waits
            #expect(waits.map(\.count) == [5] && waits.first?.waited == world.now - .origin)
            #expect(waits.first?.failure?.detail == "no such host")
            try world.advance(.seconds(60))
        }
        for _ in 0..<70 {
            try fetchInVain()
            try world.advance(.seconds(60))
        }
        #expect(try world.counts().failed == 5)
        let reason = try #require(try world.record(0)?.reason)
        #expect(reason == Failure(.sourceUnreachable, "gave up after 2 h ([work] source_patience): no such host"))
        try world.advance(.seconds(86_400))
        // Somebody has put it up again.
        try world.step(
            .operate(world.request(), Operation(kind: .retry(onlyFailed: true), selection: .batch(World.batch))))
        for _ in 0..<60 where try world.counts().done < 5 {
            try world.advance(.seconds(15))
            for file in world.fetching {
                world.fetching.removeAll { $0 == file }
                try world.step(.fetched(file, nil))
            }
            while !world.running.isEmpty { try world.end() }
        }
        #expect(try world.counts().done == 5)
    }

    @Test func `a node leaves jobs alone whose language it lacks, does those behind them, and goes on when it has it`()
        throws
    {

        var world = try World(slots: 1) { $0.abilities.models = [.fast: ["eng"]] }
        try world.open()
        let french = (0..<3_000).map { Self.submission($0, "/scans/\($0)", language: "fra") }
        for start in stride(from: 0, to: french.count, by: 1_000) {
            try world.step(.submit(world.request(), Array(french[start..<start + 1_000])))
        }
        try world.step(.submit(world.request(), [Self.submission(9_000, "/scans/9000")]))
        for _ in 0..<10 where world.running.isEmpty { try world.step() }
        #expect(world.running.map(\.assignment.key) == [World.key(9_000)])
        let waits = try #require(world.coordinator.snapshot.waits.first)
        #expect(waits.need == .language("fra", .fast) && waits.count == Limits.laneEntryCount && waits.hasMore)
        #expect(try world.record(0)?.attempts == 0)
        try world.change { $0.models = [.fast: ["eng", "fra"]] }
        try world.end()
        try world.advance(.seconds(10))
        #expect(world.running.first?.assignment.specification.language == "fra")
        #expect(world.coordinator.snapshot.waits.isEmpty)
    }

}

@Suite(.computes) struct LedgerRecoveryTests {
    @Test func `a node comes back after growing pauses while its disk fills at once`() {
        var recovery = LedgerRecovery()
        var now = Instant.origin
        var pauses: [Double] = []
        for _ in 0..<9 {
            let next = recovery.fail(at: now)
            pauses.append((next - now).inSeconds)
            now = next
            recovery.succeed(at: now)
            now = now + .seconds(1)
        }
        #expect(pauses == [5, 10, 20, 40, 80, 160, 300, 300, 300])
        #expect((recovery.fail(at: now + .seconds(3_600)) - now).inSeconds == 3_605)
    }
}

@Suite(.computes) struct AbsenceTests {
    @Test func `where no node can write, those that can read answer for their shards`() throws {
        var world = try World { $0.isAlone = false }
        let other = ClusterMember(id: NodeID(Bits128(high: 9, low: 9)), boot: Boot(1))
        let failing = ClusterMember(id: World.node, boot: Boot(1), serviceState: .failing)
        try world.step(.members([failing]))
        #expect(world.coordinator.snapshot.placement.table.members.map(\.id) == [World.node])
        try world.step(.members([failing, other]))
        #expect(world.coordinator.snapshot.placement.table.members.map(\.id) == [other.id])
    }

    @Test func `a node that starts replaces a member that has been away for long enough at once`() throws {
        let dead = NodeID(Bits128(high: 9, low: 9))
        func table(absence: Duration) throws -> [NodeID] {
            var world = try World { $0.isAlone = false }
            let own = ClusterMember(id: World.node, boot: Boot(1))
            try world.step(.members([own, ClusterMember(id: dead, boot: Boot(1), isAlive: false, absence: absence)]))
            return world.coordinator.snapshot.placement.table.members.map(\.id)
        }
        #expect(try table(absence: .seconds(3_600)) == [World.node])
        #expect(try table(absence: .seconds(60)) == [World.node, dead].sorted())
    }
}
