// What a running node knows about itself besides its jobs.

import ClusterModel
import Glibc
import WorkerPool

/// Facts that do not change while the node runs.
package final class NodeFacts: Sendable {
    package let id: NodeID
    package let boot: Boot
    /// "tesseract 5.3.0 leptonica-1.82.0".
    package let engine: String
    /// The instruction set whose code Tesseract has chosen here; nil where it does not tell.
    package let instructionSet: String?
    package let processID: Int32 = getpid()
    package let startedAt: ContinuousClock.Instant = .now
    private let options: NodeOptions

    package var name: String { options.name }
    package var clusterName: String { options.clusterName }
    package var dataDirectory: String { options.dataDirectory }
    package var layout: ShardLayout { options.layout }
    package var slotCount: Int { options.workers.slots }
    /// Language of submissions that name none; empty if it depends on the quality level.
    package var defaultLanguage: String { options.defaultLanguage }
    package var defaultProfile: Profile { options.defaultProfile }
    /// Whether it serves one `node run` alone.
    package var isTemporary: Bool { options.workers.startsOnDemand }
    package var stopDeadline: Duration { options.stopDeadline }
    /// Copies wanted of each record.
    package var replicas: Int { options.replicas }
    /// Where its web page is; nil where it has none.
    package var webAddress: String? { options.webAddress }

    package static let version = BuildVersion.text
    package static let protocolVersion = 1

    package init(_ options: NodeOptions, id: NodeID, boot: Boot, engine: String, instructionSet: String?) {
        self.options = options
        self.id = id
        self.boot = boot
        self.engine = engine
        self.instructionSet = instructionSet
    }
}
