// Inputs that were rejected at submission: failed jobs that never ran, cancelled once their failure is withdrawn.

import ClusterModel

extension Record {
    /// Whether the job stands for such an input. Only whole files are submitted; parts are made from them.
    package var isRejected: Bool {
        (outcome == .failed || outcome == .cancelled) && attempts == 0 && lastFailure != nil
            && lastFailure?.failure.code != .sourceUnreachable
            && specification.pages == .all
    }
}
