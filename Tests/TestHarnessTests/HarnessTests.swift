import ClusterModel
import Foundation
import TestHarness
import Testing

@Suite(.computes) struct HarnessTests {
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `every test starts once, within the limit of its lane, and an exclusive one alone`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let lanes = (0..<60).compactMap { _ in Lane.allCases.randomElement(using: &random) }
        var admission = Admission<Int>(computing: 2, waiting: 3)
        var (entered, running, finished) = (0, [Int](), [Int]())
        while finished.count < lanes.count {
            if entered < lanes.count, running.isEmpty || Int.random(in: 0..<3, using: &random) > 0 {
                running += admission.enter(lanes[entered], name: "\(entered)", ticket: entered)
                entered += 1
            } else {
                let position = running.indices.randomElement(using: &random)
                let test = running.remove(at: try #require(position, "tests are queued, and none runs"))
                finished.append(test)
                running += admission.leave(lanes[test])
            }
            let unfinished = (0..<entered).filter { !finished.contains($0) }.map { lanes[$0] }
            let busy = running.map { lanes[$0] }
            if busy.contains(.exclusive) {
                #expect(busy.count == 1)
            } else {
                for (lane, width) in [(Lane.computing, 2), (.waiting, 3)] {
                    let expected = min(width, unfinished.count { $0 == lane })
                    #expect(busy.count { $0 == lane } == expected)
                }
            }
        }
        #expect(finished.sorted() == Array(lanes.indices))
    }

    @Test func `queued tests start in the order of their names`() {
        var admission = Admission<String>(computing: 1, waiting: 1)
        var order = ["m", "z", "a", "k"].flatMap { admission.enter(.waiting, name: $0, ticket: $0) }
        for _ in 0..<4 { order += admission.leave(.waiting) }
        #expect(order == ["m", "a", "k", "z"])
    }

    @Test func `the process was started with one OpenMP thread`() throws {
        let file = try #require(FileHandle(forReadingAtPath: "/proc/self/environ"))
        #expect(file.readDataToEndOfFile().split(separator: 0).contains(Data("OMP_THREAD_LIMIT=1".utf8)))
    }
}
