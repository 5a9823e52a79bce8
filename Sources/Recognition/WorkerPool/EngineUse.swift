// Whose functions recognise: the library's own, or the fast ones that give the same bytes.

import Synchronization

/// What a worker found out about the fast functions.
package enum EngineReport: Codable, Hashable, Sendable {
    /// They are in use. `networks` names the instructions that networks are computed with, nil where the library computes them.
    case fast(networks: String?)
    /// The library's own are, for this reason.
    case library(because: String)

    package var isFast: Bool { if case .fast = self { true } else { false } }

    /// "fast (AVX2)", or "library's own, because …".
    package var text: String {
        switch self {
        case .fast(let networks?): "fast (\(networks))"
        case .fast(nil): "fast, networks by the library"
        case .library(let reason): "library's own, because \(reason)"
        }
    }
}

/// How a job is to be read.
package enum EngineUse: Codable, Hashable, Sendable {
    case library
    case fast
    /// By the fast functions, then by the library's own, to see that the results are the same. Once in a long while.
    case both
}

/// Whether the workers of a pool use the fast functions. Once off, it stays off.
final class EngineSwitch: Sendable {
    private let reason: Mutex<String?>

    init(off reason: String?) { self.reason = Mutex(reason) }

    /// Why they are not used; nil while they are.
    var offReason: String? { reason.withLock { $0 } }

    /// False if they were off already.
    func turnOff(because new: String) -> Bool {
        reason.withLock { reason in
            guard reason == nil else { return false }
            reason = new
            return true
        }
    }
}
