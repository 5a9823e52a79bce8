// SIGTERM, SIGINT and SIGHUP: how a machine, or a person at a terminal, asks a program to end.

import Dispatch
import Glibc

/// Calls back when the process is asked to end, and says whether it was for the first time.
///
/// `@unchecked Sendable`: the sources are set once and only cancelled afterwards.
package final class SignalWatch: @unchecked Sendable {
    private let sources: [any DispatchSourceSignal]
    private let firstSignal = Latch<Void>()

    /// Whether the process was asked to end.
    package var hasCome: Bool { firstSignal.value != nil }

    /// Returns once the signals are handled. Until then they keep their default action, so none is lost.
    ///
    /// - Parameter onHangUp: takes SIGHUP, which then does not ask for the end.
    package init(
        _ onSignal: @escaping @Sendable (_ name: String, _ isFirst: Bool) -> Void,
        onHangUp: (@Sendable () -> Void)? = nil
    ) async {
        let firstSignal = firstSignal
        sources = [(SIGTERM, "SIGTERM"), (SIGINT, "SIGINT"), (SIGHUP, "SIGHUP")].compactMap { number, name in
            // Started with nohup, to outlive its terminal.
            if number == SIGHUP, Self.isIgnored(number) { return nil }
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            source.setEventHandler {
                if number == SIGHUP, let onHangUp { return onHangUp() }
                onSignal(name, firstSignal.set(()))
            }
            return source
        }
        // Dispatch installs its handler later, on a thread of its own.
        for source in sources {
            await withCheckedContinuation { continuation in
                source.setRegistrationHandler { continuation.resume() }
                source.resume()
            }
        }
    }

    private static func isIgnored(_ number: Int32) -> Bool {
        var action = sigaction()
        sigaction(number, nil, &action)
        return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
            == unsafeBitCast(SIG_IGN, to: Int.self)
    }

    package func cancel() { for source in sources { source.cancel() } }
}
