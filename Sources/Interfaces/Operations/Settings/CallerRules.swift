// What `[api]` allows the callers of the HTTP API to name.

import ClusterConfiguration
import ClusterModel
import ObjectStorage
import Results
import SystemSupport

/// The three lists of `[api]`. Every check throws an error with the code "forbidden".
package struct CallerRules: Sendable {
    package let sources: AllowedPlaces
    private let sinks: AllowedPlaces
    private let webhooks: AllowedPlaces
    /// Resolving a path may hang on a network mount.
    private let queue = BlockingQueue("allowed-places")

    /// Throws for an entry that is no folder, prefix or host.
    package init(_ lists: NodeConfiguration.API) throws(OperationError) {
        sources = try AllowedPlaces(lists.sources, key: "[api] sources")
        sinks = try AllowedPlaces(lists.sinks, key: "[api] sinks")
        webhooks = try AllowedPlaces(lists.webhooks, key: "[api] webhooks")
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
        let place = SourceReference(path: sink.hasSuffix("/") ? sink : sink + "/")
        guard place.isPath || place.isInBucket, await queue.run({ [sinks] in sinks.allows(place) }) else {
            throw Self.refusal(SourceReference(path: sink), "sinks")
        }
    }

    /// Throws unless callers may have the URL notified.
    package func check(webhook: String) throws(OperationError) {
        let place = SourceReference(path: webhook)
        guard place.remoteScheme == .http || place.remoteScheme == .https, webhooks.allows(place) else {
            throw Self.refusal(place, "webhooks")
        }
    }

    private static func refusal(_ place: SourceReference, _ key: String) -> OperationError {
        let slash: String = place.isInBucket && key == "sources" ? "; end a prefix with a slash" : ""
        return .refused(
            "forbidden", "API callers may not use \(HumanText.printable(place.text))",
            hint: "add its folder, bucket or host to [api] \(key) in the node's configuration\(slash)")
    }
}
