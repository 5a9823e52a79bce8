// How the background parts of a node follow the shutdown of their ServiceLifecycle group.

import ServiceLifecycle

/// Returns when the group stops the calling service.
package func awaitShutdown() async { try? await gracefulShutdown() }

/// Runs a loop until the group stops the calling service, and then cancels it. Does not wait for the loop to end: it may hang
/// on a disk, which must not delay the exit.
package func runUntilShutdown(_ loop: @escaping @Sendable () async -> Void) async {
    let task = Task { await loop() }
    await awaitShutdown()
    task.cancel()
}

/// Stops a part that runs before its group does, at its position in the shutdown order.
package struct ShutdownStep: Service {
    private let stop: @Sendable () async -> Void

    package init(_ stop: @escaping @Sendable () async -> Void) { self.stop = stop }

    package func run() async {
        await awaitShutdown()
        await stop()
    }
}
