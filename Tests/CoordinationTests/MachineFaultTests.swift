// Faults of a machine or of a folder make jobs wait, and use none of their attempts.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite(.computes) struct MachineFaultTests {

    @Test func `a slot whose worker cannot start gets no jobs until it can`() throws {
        var world = try World { $0.abilities.closedSlots = [SlotIndex(0)] }
        try world.open()
        try world.submit(0..<10)
        #expect(Set(world.running.map(\.slot)) == [SlotIndex(1)] && world.recalls.isEmpty)
        try world.change { $0.closedSlots = [] }
        #expect(Set(world.running.map(\.slot)).count == 2)
    }

    @Test func `auto runs without the orientation model, but not with a broken one`() throws {
        var world = try World {
            $0.abilities.lacked = [.fast: ["osd"]]
            $0.abilities.hasBrokenDetector = true
        }
        try world.open(profile: Profile(quality: .auto))
        try world.step(.submit(world.request(), [World.submission(1, batch: world.opened)]))
        #expect(world.running.isEmpty)
        try world.change { $0.hasBrokenDetector = false }
        try world.advance(.seconds(6))
        try world.advance(.seconds(6))
        #expect(world.running.count == 1)
    }

    @Test func `jobs that need the orientation model wait while it is unusable`() throws {
        var world = try World { $0.abilities.lacked = [.fast: ["osd"]] }
        try world.open(profile: Profile(rotatesPages: true))
        try world.step(.submit(world.request(), [World.submission(1, batch: world.opened)]))
        #expect(world.running.isEmpty)
        #expect(world.coordinator.snapshot.waits.map(\.need) == [.language("osd", .fast)])
        try world.change { $0.lacked = [:] }
        try world.advance(.seconds(6))
        try world.advance(.seconds(6))
        #expect(world.running.count == 1)
    }

    @Test func `a job with an unknown option is left to other nodes, and those behind it run`() throws {
        let later = OptionPair("word_list", "names")
        var world = try World()
        try world.open(profile: try #require(Profile(pairs: [later])))
        try world.step(.submit(world.request(), [World.submission(1, batch: world.opened)]))
        try world.advance(.seconds(6))
        #expect(world.running.isEmpty)
        #expect(world.coordinator.snapshot.waits.map(\.need) == [.option(later)])
        #expect(try world.record(1)?.attempts == 0)
        try world.open("plain")
        try world.step(.submit(world.request(), [World.submission(2, batch: BatchID(name: "plain"))]))
        #expect(world.running.map(\.assignment.key) == [World.key(2)])
    }

    @Test func `the jobs of an unavailable folder wait, are tried rarely, and resume`() throws {
        var world = try World { $0.unavailableFolder = { _, _ in "/scans" } }
        try world.open()
        try world.submit(0..<100)
        var tries = 0
        for _ in 0..<60 {
            while !world.running.isEmpty {
                try world.end(0, .failed(Failure(.sourceUnreachable, "gone")))
                tries += 1
            }
            try world.advance(.seconds(1))
        }
        #expect(tries < 15)
        let waits = world.coordinator.snapshot.waits
        #expect(waits.map(\.need) == [.origin(.host("/scans"))] && (waits.first?.count ?? 0) >= 99)
        for _ in 0..<40 {
            while !world.running.isEmpty { try world.end() }
            try world.advance(.seconds(1))
        }
        #expect(try world.counts().done == 100)
    }
}
