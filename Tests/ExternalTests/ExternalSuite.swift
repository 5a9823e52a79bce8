// Runs suites that are written in Python or shell as Swift tests, so that one runner schedules, filters and reports all.

import Foundation
import TestHarness
import Testing

enum ExternalSuite {
    /// The interpreter of a virtual environment that scripts/install-packages.sh has created.
    static func python(_ environment: String) -> String { "\(Checkout.root)/.build/\(environment)/bin/python" }

    /// The names of the test modules in a folder.
    static func modules(in folder: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: Checkout.root + "/" + folder)
            .filter { $0.hasPrefix("test_") && $0.hasSuffix(".py") }.sorted()
    }

    static func unittest(_ python: String, in folder: String, matching pattern: String = "test_*.py") throws {
        let output = try run(python, "-m", "unittest", "discover", "-v", "-s", folder, "-p", pattern)
        let hasRunTests = output.contains("\nRan ") && !output.contains("\nRan 0 ")
        #expect(hasRunTests, "\(folder)/\(pattern)")
    }

    /// Runs a command in the checkout, expects it to succeed, and returns its output.
    @discardableResult
    static func run(_ command: String...) throws -> String {
        // Not a pipe, which a leaked child would keep open.
        let log = URL.temporaryDirectory.appending(path: "suite-\(UUID())")
        try Data().write(to: log)
        defer { try? FileManager.default.removeItem(at: log) }
        let (process, file) = (Process(), try FileHandle(forWritingTo: log))
        process.executableURL = URL(filePath: "/usr/bin/env")
        // The child would inherit the blocked signals of this thread.
        process.arguments =
            ["--default-signal", "--chdir", Checkout.root, "NODE_UNDER_TEST=\(Checkout.node)"] + command
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = file
        process.standardError = file
        try process.runUntilExit()
        let output = String(decoding: try Data(contentsOf: log), as: UTF8.self)
        if process.terminationStatus == 0 {
            TestLog.write(output)
        } else {
            Issue.record(
                "\(command.joined(separator: " ")) exited with status \(process.terminationStatus):\n\(output)")
        }
        return output
    }
}
