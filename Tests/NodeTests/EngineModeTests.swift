// Which functions recognise, as a user of the node sees it, and what is kept of a page that they read differently.

import ClusterModel
import Foundation
import Glibc
@testable import NodeEngine
import Synchronization
import TestHarness
import Testing

import WorkerPool

@Suite(.waits) struct EngineModeTests {
    /// What the status says once the first worker is ready.
    private static func mode(of node: RunningNode) throws -> String {
        var mode: String?
        try node.wait("a worker says whose functions recognise") {
            let nodes = node.status()["nodes"] as? [[String: Any]]
            mode = nodes?.first?["engine_mode"] as? String
            return mode != nil
        }
        return try #require(mode)
    }

    @Test func `a node recognises with the fast engine, and says so`() throws {
        let node = try SharedNode.idle
        #expect(try Self.mode(of: node).hasPrefix("fast"))
        #expect(node.command("status").output.contains("engine fast"))
        #expect(node.command("doctor").output.contains("fast ("))
        #expect(node.log.contains("engine: fast"))
    }

    @Test func `a job that is read both ways has one result, and no difference`() throws {
        let image = TestPaths.repository + "/Samples/eng_letter.png"
        let tessdata = try #require(TestPaths.models)
        var spent: [Double] = []
        for interval: UInt64 in [0, 1] {
            var workers = WorkerPoolConfiguration(
                executable: TestPaths.binary, arguments: ["worker", Bits128(high: 0, low: 1).hex], slots: 1,
                tessdata: tessdata)
            workers.niceness = 0
            workers.comparedJobInterval = interval
            let outcomes = Mutex<[WorkOutcome]>([])
            let differences = Mutex(0)
            let ended = DispatchSemaphore(value: 0)
            let pool = WorkerPool(
                workers,
                openSource: { _ in .success(OpenedSource(descriptor: open(image, O_RDONLY | O_CLOEXEC))) },
                validate: { _ in true },
                onOutcome: { _, _, outcome, _ in
                    outcomes.withLock { $0.append(outcome) }
                    ended.signal()
                }, onEvent: { _ in }, onDifference: { _, _, _ in differences.withLock { $0 += 1 } })
            pool.start()
            // The first one loads the models.
            for number: UInt64 in [1, 2] {
                if number == 2 { spent.append(-pool.statistics()[0].cpuSeconds) }
                pool.assign(
                    Assignment(
                        key: JobKey(Bits128(high: 0, low: number)), epoch: 0, attempt: 1,
                        specification: JobSpecification(
                            batch: BatchID(name: "b"), source: SourceReference(path: image), language: "eng"),
                        profile: Profile(outputs: Profile.Output.allCases)), to: SlotIndex(0))
                ended.wait()
            }
            spent[spent.count - 1] += pool.statistics()[0].cpuSeconds
            pool.stop(deadline: .zero)
            #expect(outcomes.withLock { $0.filter(\.isResult).count } == 2)
            #expect(differences.withLock { $0 } == 0)
        }
        #expect(spent[1] > 2 * spent[0], "the library's own functions take several times as long")
    }

    @Test func `a page that was read differently is kept, and keeps the fast engine off after a restart`() throws {
        let node = try RunningNode()
        #expect(try Self.mode(of: node).hasPrefix("fast"))
        let image = TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png"
        let descriptor = open(image, O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        let assignment = Assignment(
            key: JobKey(Bits128(high: 1, low: 2)), epoch: 0, attempt: 1,
            specification: JobSpecification(
                batch: BatchID(name: "b"), source: SourceReference(path: image), language: "deu"), profile: .standard)
        let cases = EngineMismatchStore(dataDirectory: node.dataDirectory)
        #expect(cases.reason == nil)
        try cases.keep(assignment, image: descriptor, engine: "fast (AVX2)", detail: "result 1 instead of 2")
        let reason = try #require(cases.reason)
        let folder = node.dataDirectory + "/engine-cases/"
        let name = assignment.key.description
        #expect(reason.contains(folder + name + ".txt"))
        #expect(FileManager.default.contentsEqual(atPath: folder + name + ".image", andPath: image))
        #expect(try String(contentsOfFile: folder + name + ".txt", encoding: .utf8).contains("language: deu\n"))

        #expect(node.command("drain", "--restart").exitCode == 0)
        #expect(node.exitCode() == 0)
        try node.start()
        #expect(try Self.mode(of: node) == "library's own, because " + reason)
        _ = node.command("submit", image, "--batch", "d", "--language", "deu")
        #expect(node.command("wait").exitCode == 0)
    }
}
