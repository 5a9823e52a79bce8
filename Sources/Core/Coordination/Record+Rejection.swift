// Identifies the records of inputs that were rejected at submission. They are failed jobs that never ran, and become
// cancelled when their failure is withdrawn.

import ClusterModel

extension Record {
    /// Whether the job stands for such an input. Only whole files are submitted; parts are made from them.
    package var isRejected: Bool {
        (outcome == .failed || outcome == .cancelled) && attempts == 0 && lastFailure != nil
            && lastFailure?.failure.code != .sourceUnreachable
            && specification.pages == .all
    }
}
