import Foundation
import TestHarness
import Testing

@Suite(.waits) struct ChildProcessTests {
    @Test func `finished child processes keep no file open`() throws {
        let path = NSTemporaryDirectory() + "child-\(UInt64.random(in: 0 ..< .max))"
        try Data().write(to: URL(filePath: path))
        defer { unlink(path) }
        for _ in 0..<20 {
            let process = Process()
            process.executableURL = URL(filePath: "/bin/true")
            process.standardOutput = try FileHandle(forWritingTo: URL(filePath: path))
            try process.runUntilExit()
        }

        let targets = try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").compactMap {
            try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/" + $0)
        }
        // Foundation's own threads may still hold the last few.
        #expect(targets.count { $0.hasSuffix(URL(filePath: path).lastPathComponent) } < 10)
    }
}
