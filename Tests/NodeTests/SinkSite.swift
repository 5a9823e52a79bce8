// The surroundings of tests in which a sink outlives its cluster.

import ClusterModel
import Foundation
import ResultDatabases
import Results
import Testing

/// Sources and a sink that outlive the nodes.
final class SinkSite {
    let directory = NSTemporaryDirectory() + "sink-test-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
    var sources: String { directory + "/in" }
    var sink: String { directory + "/sink" }
    /// The path of a segment as releases up to 0.3 named it, without its ending.
    var untaggedStem: String { sink + "/b/b52955e9-c0814613d7361eee-000001" }
    var submit: [String] { ["submit", sources, "--batch", "b", "--sink", sink, "--json"] }

    init() throws {
        for path in [sources, sink] {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    /// A blank image with bytes of its own.
    func add(_ name: String, _ note: String = "") throws {
        let bytes = Data("P4\n# \(name)\(note)\n32 32\n".utf8) + Data(count: 128)
        try bytes.write(to: URL(fileURLWithPath: "\(sources)/\(name).pbm"))
    }

    func export(_ words: String...) -> CommandResult {
        CommandResult.run(["export", "--from", sink] + words, files: directory)
    }

    func files(_ ending: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: sink + "/b").filter { $0.hasSuffix(ending) }
            .map { "\(sink)/b/\($0)" }
    }

    /// The name of each row's file, its first page and the node that recognised it.
    func rows() -> [String] {
        export("--partial").lines.map { row in
            let name = (row["source"] as? String ?? "").split(separator: "/").last ?? ""
            return "\(name) \(row["page"] as? Int ?? 0) \(row["node"] as? String ?? "-")"
        }
    }

    /// Leaves what an earlier release would have written of some jobs.
    func makeEarlier(keeping isKept: (ExportRecord) -> Bool) throws {
        let (merge, writer) = (try SegmentMerge(), try SegmentWriter())
        for path in try files(SegmentWriter.nameEnding) {
            try merge.beginSegment()
            try merge.add(Array(try Data(contentsOf: URL(fileURLWithPath: path))))
            try merge.endSegment()
        }
        _ = try merge.finish()
        while let record = try merge.next() {
            guard isKept(record) else { continue }
            let digest = record.result.map { _ in Bits128(high: 1, low: 1) }
            try writer.add(SegmentRecord(record: record, epoch: 0, digest: digest))
        }
        for path in try files("") { try FileManager.default.removeItem(atPath: path) }
        try Data(try writer.finish()).write(to: URL(fileURLWithPath: untaggedStem + SegmentWriter.nameEnding))
        let now = Int(Date().timeIntervalSince1970)
        try #"{"batch":"b","created":\#(now),"outputs":["text"],"version":1}"#
            .write(toFile: sink + "/b/batch.json", atomically: true, encoding: .utf8)
    }

    /// The exit status of an export, and what the manifest of one with --partial claims.
    func verdict() throws -> String {
        let manifest = directory + "/manifest.json"
        #expect(export("--partial", "--manifest", manifest).exitCode == 0)
        let json = try JSONSerialization.jsonObject(with: try Data(contentsOf: URL(fileURLWithPath: manifest)))
        let claim = try #require((json as? [String: Any])?["complete"] as? Bool)
        return "\(export().exitCode) \(claim)"
    }
}
