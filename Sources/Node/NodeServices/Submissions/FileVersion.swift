// Orders the versions of a file that a cluster and a backup have.

import ClusterModel
import Coordination

/// The version of a file that a job was submitted with. A source without a fingerprint has only one.
package struct FileVersion: Sendable {
    package let hash: UInt64
    package let epoch: UInt32
    private let modifiedNanoseconds: Int64

    package init(_ fingerprint: SourceFingerprint?, epoch: UInt32) {
        (hash, modifiedNanoseconds, self.epoch) = (
            fingerprint?.version ?? 0, fingerprint?.modifiedNanoseconds ?? 0, epoch
        )
    }

    /// Whether both its time and its epoch say that this version has replaced another. Neither proves that alone: an older
    /// file may be put back, and the epochs of two clusters are unrelated.
    package func follows(_ other: FileVersion) -> Bool {
        modifiedNanoseconds > other.modifiedNanoseconds && epoch >= NextEpoch.changedFile(after: other.epoch)
    }

    /// Whether the two versions differ, and it is unknown which has replaced the other.
    package func conflicts(with other: FileVersion) -> Bool {
        hash != other.hash && !follows(other) && !other.follows(self)
    }
}
