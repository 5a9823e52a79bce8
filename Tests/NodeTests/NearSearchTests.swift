// Near matches and suggestions through the command and both HTTP interfaces.

import ClusterModel
import Foundation
import PageFiles
import TestHarness
import Testing

@Suite(.waits)
struct NearSearchTests {
    @Test(.systemTier)
    func `any node finds the near matches of the whole cluster, exact ones first, and suggests them`()
        async throws
    {
        let port = try LoopbackPort.free()
        let cluster = try RunningCluster()
        let other = try cluster.add("a")
        let node = try cluster.add("b", flags: ["--http", "\(port)"])
        // Enough that each node leads some.
        let paths: [String] = try (1...12).map { number in
            let path: String = "\(cluster.directory)/\(number).pdf"
            let lines: [String] = [number % 4 == 0 ? "Isaac Adams" : "Tsaac Adams", "Entry \(number) of the directory"]
            try Data(PDFBuilder.page(saying: lines)).write(to: URL(fileURLWithPath: path))
            return path
        }
        #expect(other.command(["submit", "--batch", "b"] + paths).exitCode == 0)
        #expect(other.command("submit", "--batch", "exact", paths[3]).exitCode == 0)
        #expect(other.command("wait").exitCode == 0)

        let order: [Bool] = (0..<12).map { $0 < 3 }
        for asked in [node, other] {
            let near = asked.command("search", "Isaac~", "--batch", "b", "--json")
            #expect(near.exitCode == 0 && near.lines.map { $0["exact"] as? Bool } == order, "\(near.errors)")
        }
        let few = node.command("search", "Isaac~", "--batch", "b", "--limit", "3")
        #expect(few.output.split(separator: "\n").map { $0.contains("[Isaac]") } == [true, true, true])

        let none = node.command("search", "Jsaac", "Adams")
        #expect(none.exitCode == 1 && none.output.isEmpty)
        #expect(["Isaac", "Tsaac", ": Jsaac~ Adams~"].allSatisfy { none.errors.contains($0) }, "\(none.errors)")
        #expect(node.command("search", "Jsaac", "--batch", "exact").errors.contains("did you mean Isaac? "))
        #expect(node.command("search", "Zacharias").errors.isEmpty)
        let prefix = node.command("search", "Isa*~", "--batch", "b")
        #expect(prefix.exitCode == 2 && prefix.output.contains("[Isaac]") && prefix.errors.contains("prefix"))

        for (route, list, refusal) in [("/api/search", "hits", 503), ("/v1/search", "items", 409)] {
            let near = try await WebPageTests.json(port, route + "?batch=b&q=Isaac~")
            #expect((near[list] as? [[String: Any]])?.map { $0["exact"] as? Bool } == order)
            #expect(near["suggestions"] as? [String] == [] && near["suggested_query"] is NSNull)
            let none = try await WebPageTests.json(port, route + "?q=Jsaac")
            #expect((none["suggestions"] as? [String])?.sorted() == ["Isaac", "Tsaac"])
            #expect(none["suggested_query"] as? String == "Jsaac~")
            #expect(try await WebPageTests.ask(port, route + "?q=Isa*~").status == refusal)
            #expect(try await WebPageTests.ask(port, route + "?q=Isa*~&partial=true").status == 200)
        }

        var (names, after): ([String], String?) = ([], "")
        while let cursor = after, names.count <= paths.count {
            let page = try await WebPageTests.json(port, "/api/files?batch=b&limit=5&after=\(cursor)")
            names += (page["files"] as? [[String: Any]] ?? []).compactMap {
                ($0["job"] as? [String: Any])?["source"] as? String
            }
            after = (page["next"] as? String)?.addingPercentEncoding(withAllowedCharacters: .alphanumerics)
        }
        #expect(names == paths)
    }
}
