// What `[api]` allows the callers of the HTTP API to name.

import ClusterConfiguration
import ClusterModel
import OCRClient
import ObjectStorage
import Results
import SystemSupport

/// The three lists of `[api]`. Every check throws an error with the code "forbidden".
package struct CallerRules: SubmissionRules {
    package let sources: LocationAllowlist
    private let sinks: LocationAllowlist
    private let webhooks: LocationAllowlist
    /// Resolving a path may hang on a network mount.
    private let queue = BlockingQueue("allowed-places")

    /// Throws for an entry that is no folder, prefix or host.
    package init(_ lists: NodeConfiguration.API) throws(OperationError) {
        sources = try LocationAllowlist(lists.sources, key: "[api] sources")
        sinks = try LocationAllowlist(lists.sinks, key: "[api] sinks")
        webhooks = try LocationAllowlist(lists.webhooks, key: "[api] webhooks")
    }

    /// Whether callers may read each of the sources.
    package func allow(sources named: [SourceReference]) async -> [Bool] {
        await queue.run { [sources] in named.map(sources.allows) }
    }

    /// Throws unless callers may read all of the sources.
    package func check(sources named: [SourceReference]) async throws(OperationError) {
        if let index = await allow(sources: named).firstIndex(of: false) { throw Self.refusal(named[index], "sources") }
    }

    /// Throws unless callers may write to the folder or prefix.
    package func check(sink: String) async throws(OperationError) {
        let location = SourceReference(path: sink.hasSuffix("/") ? sink : sink + "/")
        guard location.isPath || location.isInBucket, await queue.run({ [sinks] in sinks.allows(location) }) else {
            throw Self.refusal(SourceReference(path: sink), "sinks")
        }
    }

    /// Throws unless callers may have the URL notified.
    package func check(webhook: String) throws(OperationError) {
        let location = SourceReference(path: webhook)
        guard location.remoteScheme == .http || location.remoteScheme == .https, webhooks.allows(location) else {
            throw Self.refusal(location, "webhooks")
        }
    }

    private static func refusal(_ location: SourceReference, _ key: String) -> OperationError {
        let slash: String = location.isInBucket && key == "sources" ? "; end a prefix with a slash" : ""
        return .refused(
            "forbidden", "API callers may not use \(HumanText.printable(location.withoutSecrets.text))",
            hint: "add its folder, bucket or host to [api] \(key) in the node's configuration\(slash)")
    }
}
