// Release 0.1 cannot hold a batch with a later option (docs/internals/protocol.md#options).

import ClusterModel
import Membership

extension Admissions {
    /// The name of a member that runs release 0.1; nil if there is none.
    func firstReleaseMember() async -> String? {
        await questions.otherNodes().map(\.member.facts).filter { $0.version.hasPrefix("0.1.") }.map(\.name).min()
    }

    /// Refuses a profile that a member could not store: its shards would get no jobs.
    ///
    /// - Parameter isFromRemoteCaller: also refuses it, since 0.1 would delete uploads early and follow any redirect.
    func requireReleases(for profile: Profile, language: String = "", isFromRemoteCaller: Bool = false) async throws {
        let isPlain: Bool = LanguageSpecification.hasFirstReleaseNames(language)
        guard isFromRemoteCaller || !profile.laterPairs.isEmpty || !isPlain, let name = await firstReleaseMember()
        else { return }
        guard isPlain else {
            throw OperationError.refused(
                "older-node", "node \(name) runs release 0.1, which cannot use a model named '\(language)'",
                hint: "finish the upgrade; node status shows the versions")
        }
        guard let later = profile.laterPairs.first else {
            throw OperationError.refused(
                "older-node", "node \(name) runs release 0.1, which cannot process uploads and URLs from the API",
                hint: "finish the upgrade; node status shows the versions")
        }
        throw OperationError.refused(
            "option-unknown",
            "node \(name) runs release 0.1, which does not know the option "
                + "'\(later.name)'"
                + (later == .bestQuality ? " with best" : later.name == "outputs" ? " with pdf-layer" : ""),
            hint: "finish the upgrade (node status shows the versions), or leave the option out")
    }
}
