// What signals do to a running node (docs/operating/scaling-down.md#signals-and-pausing).

import ClusterModel
import Dispatch
import FoundationEssentials
import Glibc
import Logging
import NodeEngine
import NodeServices
import NodeSupport

extension NodeParts {
    /// Lets a drain that ends at its deadline do so by itself.
    private static let enforcementDelay = Duration.seconds(1)

    /// The first signal drains the node, as `node drain` does; another one ends it at once.
    func watchSignals(_ options: NodeOptions, _ watchdog: ExitWatchdog, _ logger: Logger) async -> SignalWatch {
        let (departure, executor, sinks) = (ending.departure, engine.executor, service.own.sinks)
        let onSignal: @Sendable (String, Bool) -> Void = { name, isFirst in
            guard isFirst else {
                logger.notice("\(name) again: stopping at once")
                watchdog.expect(within: .zero)
                departure.request(within: .zero)
                sinks.hasten()
                return executor.hasten()
            }
            let cancelCount = departure.cancelCount
            let parameters = DrainParameters(deadline: options.stopDeadline, endsAtDeadline: true, reason: name)
            Task { await drainControl.begin(parameters) }
            // The deadline also holds against other drain requests with a later one.
            let delay = (options.stopDeadline + Self.enforcementDelay).inSeconds
            DispatchQueue.global().asyncAfter(deadline: .now() + delay) {
                guard departure.cancelCount == cancelCount else { return }
                watchdog.expect(within: .zero)
                departure.force()
                executor.hasten()
            }
        }
        // A service has no terminal that could hang up, and systemd would not restart it after the orderly exit.
        guard ProcessInfo.processInfo.environment["SYSTEMD_EXEC_PID"] == String(getpid()) else {
            return await SignalWatch(onSignal)
        }
        return await SignalWatch(
            onSignal, onHangUp: { logger.notice("SIGHUP ignored: restart the service to apply a new configuration") })
    }
}
