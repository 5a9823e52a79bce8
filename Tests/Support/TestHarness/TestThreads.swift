// Threads on which tests may block.

import Foundation
import Synchronization

/// A fixed pool that lives as long as the process, because a worker dies with the thread that spawned it.
final class TestThreads: TaskExecutor {
    private let jobs: Mutex<[UnownedJob]> = Mutex([])
    private let available: DispatchSemaphore = DispatchSemaphore(value: 0)

    init(count: Int) {
        for _ in 0..<count { Thread.detachNewThread { self.run() } }
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        jobs.withLock { $0.append(job) }
        available.signal()
    }

    private func run() {
        while true {
            available.wait()
            jobs.withLock { $0.removeFirst() }.runSynchronously(on: asUnownedTaskExecutor())
        }
    }
}
