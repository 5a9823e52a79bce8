// Running a child process in a test.

import Foundation

extension Process {
    /// Starts the process and blocks until it exits.
    ///
    /// `waitUntilExit` sometimes spins on an empty run loop, which takes a core for as long as the process runs.
    package func runUntilExit() throws {
        let exited = DispatchSemaphore(value: 0)
        terminationHandler = { _ in exited.signal() }
        try run()
        exited.wait()
        // Only this releases the process and its files. With about 1,350 descriptors open, `run` reads past a buffer.
        waitUntilExit()
    }
}
