// Nodes that several tests use at once. Each starts for the first test that wants it, and ends with the test process.

import Foundation
import Glibc
import Synchronization

enum SharedNode {
    /// For tests that only ask: it has no jobs, and nobody gives it any.
    static var idle: RunningNode { get throws { try idleNode.get() } }

    /// For tests that neither change nor count anything outside their own batches and files.
    static var working: RunningNode { get throws { try workingNode.get() } }

    // nonisolated(unsafe): only starting and stopping change a RunningNode, and no test does that to these.
    private nonisolated(unsafe) static let idleNode = Result { try start(workers: 1) }
    private nonisolated(unsafe) static let workingNode = Result { try start(workers: 2) }
    private static let started = Mutex<[(processID: Int32, directory: String)]>([])

    private static func start(workers: Int) throws -> RunningNode {
        let node = try RunningNode(workers: workers)
        let entry = (node.processID, node.directory)
        started.withLock { $0.append(entry) }
        atexit {
            guard let (processID, directory) = SharedNode.started.withLock({ $0.popLast() }) else { return }
            kill(processID, SIGKILL)
            try? FileManager.default.removeItem(atPath: directory)
        }
        return node
    }
}
