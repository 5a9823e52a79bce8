// What the workers of this node say of themselves: said once in the log, and in every status.

import Logging
import Synchronization
import WorkerPool

package final class WorkerNote: Sendable {
    private struct Reports {
        var sandbox: SandboxReport?
        var engine: EngineReport?
    }
    private let reports = Mutex(Reports())
    private let logger: Logger

    package let faults: MachineFaults

    init(_ logger: Logger, faults: MachineFaults) {
        self.logger = logger
        self.faults = faults
    }

    /// What confines them, as the latest of them said; nil before the first did.
    package var sandbox: String? { reports.withLock { $0.sandbox?.text } }

    /// Whose functions recognise: "fast (AVX2)"; nil before the first worker said so.
    package var engine: String? { reports.withLock { $0.engine?.text } }

    /// Takes an event of the pool; what was not so before is logged.
    package func note(_ event: WorkerEvent) {
        faults.note(event)
        switch event {
        case .started(_, _, let sandbox, let engine):
            let old = reports.withLock { exchange(&$0, with: Reports(sandbox: sandbox, engine: engine)) }
            if old.sandbox != sandbox { log(sandbox) }
            if old.engine != engine { logger.info("engine: \(engine.text)") }
        case .fastEngineTurnedOff(let reason):
            let engine = EngineReport.library(because: reason)
            reports.withLock { $0.engine = engine }
            logger.warning("engine: \(engine.text)")
        case .startFailed, .died, .recycled: break
        }
    }

    private func log(_ sandbox: SandboxReport) {
        if sandbox.isComplete {
            logger.info("workers are confined: \(sandbox.text)")
        } else {
            logger.warning("workers are NOT fully confined: \(sandbox.text)")
        }
    }
}
