// scripts/demo.sh, which is the first thing that a new user runs.

import Foundation
import TestHarness
import Testing

@Suite(.waits, .serialized) struct DemoTests {
    /// Runs the demo, and checks that it leaves no process behind.
    private func demo(in home: RunCommandTests.Home, _ variables: [String: String] = [:]) throws -> CommandResult {
        let own = ["NODE_BIN": TestPaths.binary, "DEMO_DIR": home.path, "SCANS": "", "MAKEFLAGS": ""]
        let result = CommandResult.run(
            [], program: Checkout.root + "/scripts/demo.sh", environment: own.merging(variables) { $1 },
            files: home.path)
        let survivors = try FileManager.default.contentsOfDirectory(atPath: "/proc").filter {
            let environment = try? FileHandle(forReadingAtPath: "/proc/\($0)/environ")?.readToEnd()
            return environment?.range(of: Data("DEMO_DIR=\(home.path)".utf8)) != nil
        }
        #expect(survivors.isEmpty)
        return result
    }

    @Test func `three nodes join and recognise the samples, and one drains`() throws {
        let result = try demo(in: RunCommandTests.Home(["unused.tif": "zxx_blank.tif"]))
        #expect(result.exitCode == 0, "\(result.errors)")
        for phrase in ["3 of 3 nodes alive", "7 done", "safe to terminate", "--- eng_letter.png.txt\nKingsbridge"] {
            #expect(result.output.contains(phrase))
        }
    }

    @Test(.systemTier) func `a node that has not joined is stopped too`() throws {
        let home = try RunCommandTests.Home(["unused.tif": "zxx_blank.tif"])
        let wrapper = home.path + "/node"
        try "#!/bin/sh\n[ \"$1\" != join ] || exit 9\nexec '\(TestPaths.binary)' \"$@\"\n".write(
            toFile: wrapper, atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: wrapper)
        #expect(try demo(in: home, ["NODE_BIN": wrapper]).exitCode == 9)
    }

    @Test(.systemTier)
    func `a folder with an unreadable file gives the other text and fails, whatever the desktop's language`()
        throws
    {
        let home = try RunCommandTests.Home(["a notice.webp": "eng_notice.webp"])
        try Data("no image".utf8).write(to: URL(filePath: home.path + "/scans/broken.png"))
        let result = try demo(in: home, ["SCANS": home.path + "/scans", "LANGUAGE": "en_GB:en"])
        #expect(result.exitCode == 1 && result.errors.contains("broken.png"), "\(result.errors)")
        #expect(result.output.contains("--- a notice.webp.txt\nThe reading room"))
    }
}
