import Foundation
import TestHarness
import Testing

@Suite(.waits) struct SummaryTests {
    @Test func `the summary of a crash ends with its cause, however long the backtrace is`() throws {
        let others = (2...500).map { "Thread \($0):\n\n  0  0x00007f4cb90ed545 poll + 101 in libc.so.6\n\n" }.joined()
        let log = NSTemporaryDirectory() + "summary-\(UInt64.random(in: 0 ..< .max)).log"
        try """
        Module/File.swift:2: Precondition failed: the cause

        Thread 1 "worker" crashed:

          0      0x00007f4cba6f9361 _assertionFailure(_:_:file:line:flags:) + 225 in libswiftCore.so
          1 [ra] 0x000055d570349e85 culprit(_:) + 148 in tests

        \(others)
        """.write(toFile: log, atomically: false, encoding: .utf8)
        defer { unlink(log) }

        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(filePath: Checkout.root + "/scripts/summarise-tests.sh")
        (process.arguments, process.standardOutput) = ([log, "132"], output)
        try process.run()
        let text = String(decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        process.waitUntilExit()

        let ending = text.split(separator: "\n").suffix(18).joined(separator: "\n")
        #expect(process.terminationStatus == 1)
        #expect(ending.contains("culprit(_:)") && ending.contains("Precondition failed: the cause"), "\(text)")
    }
}
