// Which inputs are left out as the output of a sink.

import ClusterModel
import Foundation
@testable import NodeServices
import Results
import Submission
import TestHarness
import Testing

@Suite(.waits) struct SinkOutputTests {
    private static let label: [UInt8] = {
        var profile = Profile.standard
        profile.outputs = [.text, .pdfLayer]
        return SinkLabel(batch: "b", created: 0, profile: profile, language: "eng").json
    }()
    private static let textLabel = SinkLabel(batch: "item", created: 0, profile: .standard, language: "eng").json

    private func outputs(named: [String], known: [String] = [], own: String? = nil) -> SinkOutputs {
        var outputs = SinkOutputs(named: named.map { Array($0.utf8) })
        (outputs.known, outputs.own) = (known.map { Array($0.utf8) }, own.map { Array($0.utf8) })
        return outputs
    }

    @Test func `objects below a labelled or known pdf prefix are left out unless that prefix is named`() async throws {
        let keys: [String] = ["out/b/pdf/x/pdf/1.pdf", "out/c/pdf/1.pdf", "item/pdf/1.pdf", "out/b/pdfs/1.pdf"]
        func excluded(named: String, own: String? = nil) async throws -> [String] {
            let found = try await outputs(named: [named], known: ["s3://a/out/c/pdf"], own: own)
                .excluded(objects: keys.map { Array("s3://a/\($0)".utf8) }) { source in
                    ["s3://a/out/b/batch.json": Self.label, "s3://a/item/batch.json": Self.textLabel][source.text]
                }
            return keys.filter { found.contains(Array("s3://a/\($0)".utf8)) }
        }
        for named in ["s3://a", "s3://a/", "s3://a/ou", "s3://a/out/b/"] {
            #expect(try await excluded(named: named) == Array(keys[...1]), "\(named)")
        }
        for named in ["pdf", "pdf/", "pdf/x", "pdf/x/pdf/1.pdf"] {
            #expect(try await excluded(named: "s3://a/out/b/" + named) == [keys[1]], "\(named)")
        }
        #expect(try await excluded(named: "s3://a/out/c/pdf/", own: "s3://a/out/c/pdf") == Array(keys[...1]))
    }

    @Test func `files of a sink are recognised through any symbolic link`() throws {
        let site = try SinkSite()
        let (root, files) = (site.directory, FileManager.default)
        for folder in ["sink/b/pdf", "in/pdf", "in/moved", "sink/c"] {
            try files.createDirectory(atPath: "\(root)/\(folder)", withIntermediateDirectories: true)
            try Data().write(to: URL(fileURLWithPath: "\(root)/\(folder)/1.pdf"))
        }
        try Data(Self.label).write(to: URL(fileURLWithPath: root + "/sink/b/batch.json"))
        let links = [
            "alias": "sink", "pdfs": "sink/b/pdf", "in/link.pdf": "sink/b/pdf/1.pdf", "sink/c/pdf": "in/moved",
        ]
        for (link, target) in links {
            try files.createSymbolicLink(atPath: "\(root)/\(link)", withDestinationPath: "\(root)/\(target)")
        }
        let ofB: [String] = ["sink/b/pdf/1.pdf", "alias/b/pdf/1.pdf", "pdfs/1.pdf", "in/link.pdf"]
        let names: [String] = ofB + ["in/moved/1.pdf", "in/pdf/1.pdf", "sink/c/1.pdf"]
        func excluded(named: String, own: String? = nil) -> [String] {
            let found = outputs(named: [root + named], known: [root + "/alias/c/pdf"], own: own.map { root + $0 })
                .excluded(paths: names.map { Array("\(root)/\($0)".utf8) })
            return names.filter { found.contains(Array("\(root)/\($0)".utf8)) }
        }
        #expect(excluded(named: "") == ofB + ["in/moved/1.pdf"])
        #expect(excluded(named: "/pdfs") == ["in/moved/1.pdf"])
        #expect(excluded(named: "/pdfs", own: "/alias/b/pdf") == ofB + ["in/moved/1.pdf"])
    }

    @Test func `a submission says which files of a sink it has skipped, and takes them if their folder is named`()
        throws
    {
        let (site, node) = (try SinkSite(), try RunningNode())
        try site.add("a")
        #expect(node.command(site.submit + ["--outputs", "pdf-layer"]).exitCode == 0)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
        let all = node.command("submit", site.directory, "--batch", "all")
        #expect(all.exitCode == 0 && all.output.contains(" 1 submitted"), "\(all.output)")
        #expect(all.errors.contains("a.pbm.pdf: the output of a sink"), "\(all.errors)")
        let run = node.command("run", site.directory, "--to", node.directory + "/out")
        #expect(run.exitCode == 0, "\(run.errors)")
        #expect(node.command("submit", site.sink + "/b/pdf/", "--batch", "again", "--json").json["new"] as? Int == 1)
    }
}
