// Detection of page rotation and language, tested on a real node.

import Foundation
import TestHarness
import Testing

@Suite(.waits)
struct RotatedPagesTests {
    private static let onItsSide = TestPaths.repository + "/Tests/Fixtures/images/eng_sideways.png"
    private static let french = TestPaths.repository + "/Samples/fra_typescript.jpg"

    private static func submit(_ node: RunningNode, _ batch: String, _ words: String...) {
        let submitted = node.command(["submit", "--batch", batch] + words)
        #expect(submitted.exitCode == 0, "\(submitted.errors)")
        #expect(node.command("wait", "--batch", batch, "--timeout", "300s").exitCode == 0, "\(node.log)")
    }

    @Test func `a page is turned, its language found, and both are shown and exported`() throws {
        let node = try RunningNode()
        let copy = node.directory + "/copy.png"
        try FileManager.default.copyItem(atPath: Self.onItsSide, toPath: copy)
        Self.submit(node, "turned", "--rotate-pages", "--deskew", Self.onItsSide)
        let turned = try #require(node.rows("turned").first)
        #expect(turned["rotation"] as? Int == 270)
        #expect((turned["width"] as? Int, turned["height"] as? Int) == (640, 480))
        #expect(turned["script"] as? String == "Latin")
        #expect(turned["skew"] as? Double == 0)
        #expect(turned["found_language"] is NSNull)
        #expect(turned["language"] as? String == "eng")
        let shown = node.command("show", turned["job"] as? String ?? "")
        #expect(shown.output.contains("rotated by 270°"), "\(shown.output)")
        let batch = (node.command("batches", "--json").json["batches"] as? [[String: Any]])?.first
        #expect(batch?["rotate_pages"] as? Bool == true)
        #expect(batch?["deskew"] as? Bool == true)

        Self.submit(node, "found", "--language", "auto", Self.onItsSide, Self.french)
        let found = node.rows("found")
        #expect(found.compactMap { $0["language"] as? String }.sorted() == ["eng", "fra"])
        #expect(found.allSatisfy { $0["language"] as? String == $0["found_language"] as? String })
        #expect(found.allSatisfy { $0["reused"] is NSNull })
        #expect(node.command("show", Self.french, "--batch", "found").output.contains("detected language"))
        // The same image is found again, with the options that it had and with no others.
        Self.submit(node, "again", "--language", "auto", copy)
        #expect(node.rows("again").first?["reused"] is String)
        Self.submit(node, "turned-again", "--rotate-pages", "--deskew", copy)
        #expect(node.rows("turned-again").first?["reused"] is String)
        Self.submit(node, "level", "--rotate-pages", copy)
        #expect(node.rows("level").first?["reused"] is NSNull)
    }

    @Test(.systemTier)
    func `what cannot be found out is refused before anything is taken`() throws {
        let models = NSTemporaryDirectory() + "models-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: models, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: models) }
        try FileManager.default.copyItem(
            atPath: "/usr/share/tesseract-ocr/5/tessdata/eng.traineddata", toPath: models + "/eng.traineddata")
        let node = try RunningNode(configuration: "[ocr]\ntessdata = \"\(models)\"\n")
        for options in [["--rotate-pages"], ["--quality", "better"], ["--psm", "1"]] {
            let refused = node.command(["submit", "--batch", "x", Self.onItsSide] + options)
            #expect(refused.exitCode == 3, "\(options): \(refused.errors)")
            #expect(refused.errors.contains("models install fast osd"), "\(refused.errors)")
        }
        #expect(node.command("submit", "--language", "eng+auto", Self.onItsSide).exitCode == 64)
        #expect((node.command("batches", "--json").json["batches"] as? [Any])?.isEmpty == true)
        func verdict(_ lines: String) throws -> [String: Any]? {
            let path = node.directory + "/doctor.conf"
            try "[ocr]\ntessdata = \"\(models)\"\n\(lines)".write(toFile: path, atomically: true, encoding: .utf8)
            let findings = node.command("doctor", "--config", path, "--json").json["findings"] as? [[String: Any]]
            return findings?.first { $0["check"] as? String == "orientation" }
        }
        #expect(try verdict("")?["verdict"] as? String == "warn")
        #expect(try verdict("rotate_pages = true\n")?["verdict"] as? String == "fail")
    }
}
