// `node jobs` and `node show` of a node with many jobs and batches.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.waits)
struct JobListTests {
    @Test func `every job is listed once, within its limit, also where they come in several pages`() throws {
        let node = try RunningNode(workers: 1)
        #expect(node.command("pause").exitCode == 0)
        let folder = node.directory + "/scans"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        let image = node.directory + "/blank.tif"
        try FileManager.default.copyItem(
            atPath: TestPaths.repository + "/Tests/Fixtures/images/zxx_blank.tif", toPath: image)
        let names = (10_000..<14_500).map { "\(folder)/\($0).tif" }
        for name in names { #expect(link(image, name) == 0) }
        #expect(node.command("submit", "--batch", "many", "-", input: names.joined(separator: "\n")).exitCode == 0)
        let jobs = node.command("jobs", "--json").lines
        #expect(Set(jobs.compactMap { $0["source"] as? String }) == Set(names) && jobs.count == names.count)
        #expect(node.command("jobs", "--limit", "2001").output.split(separator: "\n").count == 2_001)
        #expect(node.command("jobs", "--outcome", "done").output.isEmpty)
    }

    @Test func `show finds a source in each of many batches, with the parts of a large file`() throws {
        let node = try RunningNode(workers: 1)
        let image = TestPaths.repository + "/Tests/Fixtures/images/zxx_blank.tif"
        for number in 1...12 {
            #expect(node.command("submit", "--batch", "b\(number)", image).exitCode == 0)
        }
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
        let shown = node.command("show", "--json", image).lines
        #expect(shown.compactMap { $0["batch"] as? String }.sorted() == (1...12).map { "b\($0)" }.sorted())
        #expect(node.command("show", "--batch", "b7", "--json", image).lines.count == 1)
        #expect(node.command("show", image + ".none").exitCode != 0)
    }
}
