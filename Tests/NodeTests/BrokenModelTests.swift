// A model that does not load fails no job.

import Foundation
import TestHarness
import Testing

@Suite(.waits)
struct BrokenModelTests {
    @Test(.systemTier)
    func `a damaged model is named, and its jobs run once it is replaced`() async throws {
        let locations: [String] = [
            ProcessInfo.processInfo.environment["TESSDATA_PREFIX"] ?? "", "/usr/share/tesseract-ocr/5/tessdata",
        ]
        let installed = try #require(
            locations.first { FileManager.default.fileExists(atPath: $0 + "/eng.traineddata") })
        let whole = try Data(contentsOf: URL(filePath: installed + "/eng.traineddata"))
        let folder = NSTemporaryDirectory() + "models-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let model = folder + "/eng.traineddata"
        // Its table of contents is intact, so only loading it shows the damage.
        try (whole.prefix(whole.count / 2) + Data(count: whole.count / 2 + 1)).write(to: URL(filePath: model))
        let unused = folder + "/unused.traineddata"
        try whole.prefix(whole.count / 3).write(to: URL(filePath: unused))

        let port = try LoopbackPort.free()
        let node = try RunningNode(
            workers: 1, configuration: "[ocr]\ntessdata = \"\(folder)\"\n[work]\nmax_attempts = 1\n",
            flags: ["--http", "\(port)"])
        let page = TestPaths.repository + "/Tests/Fixtures/corpus/images/eng_slip.png"
        try FileManager.default.createSymbolicLink(atPath: folder + "/fra.traineddata", withDestinationPath: "gone")
        for (language, defect) in [("eng+unused", "is damaged"), ("fra", "is a broken symbolic link")] {
            let refused = node.command("submit", page, "-l", language)
            #expect(refused.exitCode == 3 && refused.errors.contains(defect), "\(refused.errors)")
        }
        try FileManager.default.removeItem(atPath: folder + "/fra.traineddata")
        #expect(node.command("submit", page, "--batch", "b").exitCode == 0)
        try node.wait("status names the file") {
            node.command("status", "--json").output.contains("cannot use the model")
        }
        #expect(try await WebPageTests.metrics(port).contains(#"symptom="unusable-model"} 1"#))
        let doctor = node.command("doctor", "--config", node.directory + "/test.conf")
        #expect(doctor.exitCode == 1 && doctor.output.contains("\(model) fails the test page"))
        #expect(doctor.output.contains("\(unused) fails the test page"))

        try whole.write(to: URL(filePath: model), options: .atomic)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
    }
}
