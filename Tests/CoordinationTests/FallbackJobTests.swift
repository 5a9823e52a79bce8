// Pages that Tesseract reads with low confidence become jobs for the batch's fallback engine.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite("A low-confidence page", .computes) struct FallbackJobTests {
    private static let pass = BatchID(name: "books.redo-paddle")
    private static let profile = Profile(reader: "paddle")

    /// A node that runs job 1 of a batch with a reader. Results below 5 need the fallback engine.
    private func world() throws -> World {
        var world = try World(slots: 1) { configuration in
            configuration.abilities.readerTurns = ["paddle": 1]
            configuration.needsFallback = { result, language, name in
                language == "eng" && name == "paddle" && result.digest.high < 5
            }
        }
        try world.open(profile: Self.profile)
        let source = SourceReference(path: "/scans/1.tif")
        let key = world.coordinator.configuration.makeKey(world.opened, source, .all)
        try world.step(
            .submit(
                world.request(),
                [
                    Submission(
                        key: key, specification: JobSpecification(batch: world.opened, source: source, language: "eng"))
                ]))
        return world
    }

    @Test func `is a job of the reader when its first result is stored`() throws {
        var world = try world()
        #expect(world.running.first?.assignment.profile.reader == nil)
        try world.end(0, .recognised(World.result(3)))
        #expect(try world.counts().done == 1 && world.counts(Self.pass).pending == 1)
        let again = try #require(world.running.first?.assignment)
        #expect(again.specification.batch == Self.pass && again.profile.reader == "paddle")
        try world.end(0, .recognised(World.result(7)))
        let first = try #require(
            try world.ledger.record(
                world.coordinator.configuration.makeKey(
                    world.opened, again.specification.source, .all)))
        #expect(first.outcome == .done && first.resultDigest == World.result(7).digest)
    }

    @Test func `makes no second pass where it is read with certainty`() throws {
        var world = try world()
        try world.end(0, .recognised(World.result(6)))
        #expect(try world.counts().done == 1 && world.ledger.batches().count == 1)
    }

    @Test func `is not lost when the node dies before its first result is stored`() throws {
        var world = try world()
        let (slot, assignment) = world.running.removeFirst()
        try world.step(.finished(slot, assignment, .recognised(World.result(3))), commit: false)
        try world.restart()
        #expect(try world.counts().pending == 1)
        try world.end(0, .recognised(World.result(3)))
        #expect(try world.counts().done == 1 && world.counts(Self.pass).total == 1)
    }

    @Test func `waits for a reader that does not answer, and goes on by itself`() throws {
        var world = try world()
        try world.change { $0.readerTurns = [:] }
        try world.end(0, .recognised(World.result(3)))
        #expect(world.running.isEmpty)
        try world.change { $0.readerTurns = ["paddle": 1] }
        try world.advance(.seconds(6))
        #expect(world.running.first?.assignment.specification.batch == Self.pass)
    }

    @Test func `stays as it is when somebody has removed the second pass`() throws {
        var world = try world()
        try world.end(0, .recognised(World.result(3)))
        try world.step(.removeBatch(world.request(), Self.pass.name))
        // Its page is interrupted.
        try world.end(0, .returned)
        let source = SourceReference(path: "/scans/2.tif")
        let key = world.coordinator.configuration.makeKey(world.opened, source, .all)
        let specification = JobSpecification(batch: world.opened, source: source, language: "eng")
        try world.step(.submit(world.request(), [Submission(key: key, specification: specification)]))
        let index = try #require(world.running.firstIndex { $0.assignment.key == key })
        try world.end(index, .recognised(World.result(3)))
        #expect(try world.counts().done == 2)
        #expect(try world.ledger.batches().count { !$0.isRemoved } == 1)
    }
}
