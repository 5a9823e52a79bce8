// Release 0.1 cannot hold a batch with a later option (docs/internals/protocol.md#options).

import ClusterModel
import Membership

extension AdminService {
    /// Refuses a profile that a member could not store: its shards would get no jobs.
    ///
    /// - Parameter isFromRemoteCaller: also refuses it, since 0.1 would delete uploads early and follow any redirect.
    func requireReleases(for profile: Profile, isFromRemoteCaller: Bool = false) async throws {
        guard isFromRemoteCaller || !profile.laterPairs.isEmpty else { return }
        let old: [String] = await questions.otherNodes().map(\.member.facts).filter { $0.version.hasPrefix("0.1.") }
            .map(\.name)
        guard let name = old.min() else { return }
        guard let later = profile.laterPairs.first else {
            throw OperationError.refused(
                "older-node", "node \(name) runs release 0.1, which cannot process uploads and URLs from the API",
                hint: "finish the upgrade; node status shows the versions")
        }
        throw OperationError.refused(
            "option-unknown", "node \(name) runs release 0.1, which does not know the option '\(later.name)'",
            hint: "finish the upgrade (node status shows the versions), or leave the option out")
    }
}
