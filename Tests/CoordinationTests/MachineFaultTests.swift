// Faults of a machine or of a folder make jobs wait, and use none of their attempts.

import ClusterModel
import Coordination
import Ledger
import Synchronization
import Testing

@Suite struct MachineFaultTests {
    private final class Fault: Sendable {
        let state = Mutex(true)
        var isPresent: Bool { state.withLock { $0 } }
        func repair() { state.withLock { $0 = false } }
    }

    @Test func `a slot whose worker cannot start gets no jobs until it can`() throws {
        let fault = Fault()
        var world = try World { $0.closedSlots = { fault.isPresent ? [SlotIndex(0)] : [] } }
        try world.open()
        try world.submit(0..<10)
        #expect(Set(world.running.map(\.slot)) == [SlotIndex(1)] && world.recalls.isEmpty)
        fault.repair()
        try world.step()
        #expect(Set(world.running.map(\.slot)).count == 2)
    }

    @Test func `jobs that need the orientation model wait while it is unusable`() throws {
        let fault = Fault()
        var world = try World { $0.canRead = { name, _ in name != "osd" || !fault.isPresent } }
        try world.open(profile: Profile(rotatesPages: true))
        try world.step(.submit(world.request(), [World.submission(1, batch: world.opened)]))
        #expect(world.running.isEmpty)
        #expect(world.coordinator.snapshot.waits.map(\.need) == [.language("osd", .fast)])
        fault.repair()
        try world.advance(.seconds(6))
        try world.advance(.seconds(6))
        #expect(world.running.count == 1)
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
        #expect(waits.map(\.need) == [.place(.host("/scans"))] && (waits.first?.count ?? 0) >= 99)
        for _ in 0..<40 {
            while !world.running.isEmpty { try world.end() }
            try world.advance(.seconds(1))
        }
        #expect(try world.counts().done == 100)
    }
}
