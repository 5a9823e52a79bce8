// Threads for work that blocks for a long time.

import CShims
import Glibc

/// Starts detached threads.
package enum OSThread {
    private final class Work {
        let name: String
        let body: @Sendable () -> Void

        init(_ name: String, _ body: @escaping @Sendable () -> Void) {
            self.name = name
            self.body = body
        }
    }

    /// Enough for a folder walk, which recurses once per level, whatever `ulimit -s` says.
    private static let stackByteCount: Int = 4 << 20

    /// Runs `body` on a new thread. Traps if the system has none left.
    package static func start(_ name: String, _ body: @escaping @Sendable () -> Void) {
        let isStarted: Bool = tryToStart(name, body)
        precondition(isStarted, "no thread for \(name)")
    }

    /// Runs `body` on a new thread. Returns false if the system has none left.
    package static func tryToStart(_ name: String, _ body: @escaping @Sendable () -> Void) -> Bool {
        var attributes = pthread_attr_t()
        pthread_attr_init(&attributes)
        defer { pthread_attr_destroy(&attributes) }
        pthread_attr_setstacksize(&attributes, stackByteCount)
        let work = Unmanaged.passRetained(Work(name, body))
        var thread = pthread_t()
        let code: CInt = pthread_create(
            &thread, &attributes,
            { argument in
                guard let argument else { return nil }
                let work = Unmanaged<Work>.fromOpaque(argument).takeRetainedValue()
                name_this_thread(work.name)
                work.body()
                return nil
            }, work.toOpaque())
        if code == 0 { pthread_detach(thread) } else { work.release() }
        return code == 0
    }
}
