// What a status says about one node. docs/reference/json.md#status describes each field; nil means unknown.

import ClusterModel

/// A member's state, as commands name it.
package enum NodeState: String, Sendable {
    case alive, suspect, draining, dead, left
    /// Dead by its own announcement. See `NodeStatus.shownState`.
    case stopped
    /// A state of a later release.
    case unknown
}

/// One member of the cluster.
package struct NodeStatus: Sendable {
    package var id: String = ""
    package var name: String = ""
    package var address: String = ""
    package var version: String = ""
    package var state: NodeState = .unknown
    package var boot: UInt64?
    package var incarnation: UInt64?
    package var ageSeconds: Double?
    package var zone: String?
    package var workers: UInt64?
    package var busy: UInt64?
    package var pending: UInt64?
    package var running: UInt64?
    package var done: UInt64?
    package var failed: UInt64?
    package var stolenIn: UInt64?
    package var stolenOut: UInt64?
    package var outbox: UInt64?
    package var shardsPrimary: UInt64?
    package var shardsHeld: UInt64?
    package var jobsPerSecond: Double?
    package var rssBytes: UInt64?
    package var suspicionsRefuted: UInt64?
    package var drainDeadline: Double?
    package var pid: UInt64?
    package var uptimeSeconds: Double?
    package var paused: Bool?
    package var sandbox: String?
    package var languages: [String] = []
    package var engine: String?
    package var slots: [SlotStatus] = []
    package var dataDir: String?
    package var droppedDatagrams: [String: UInt64] = [:]
    package var datagramsBlocked: Bool?
    package var secondsToDrain: Double?
    package var leased: UInt64?
    /// Empty if the ledger can be written. See `ledgerProblem`.
    package var ledger: String?
    package var refusedConnections: [String: UInt64] = [:]
    package var malformedRequests: UInt64?
    package var held: UInt64?
    package var drainReason: String?
    package var stealAnswers: UInt64?
    package var stealMsMedian: Double?
    package var stealMsP99: Double?
    package var cloudNotice: String?
    package var stealing: Bool?
    package var reused: UInt64?
    package var waitingSeconds: Double?
    package var waitingShare: Double?
    package var costPerHour: Double?
    package var costSoFar: Double?
    package var fetchedImages: UInt64?
    package var fetchedBytes: UInt64?
    package var instructionSet: String?
    package var waits: [WaitingStatus] = []
    package var replicas: UInt64?
    package var joinProblem: String?
    /// The members with which it has no key in common.
    package var keylessMembers: [String] = []
    /// Why other nodes cannot reach its advertised address.
    package var addressProblem: String?
    package var addressLacksOnlyDatagrams: Bool = false
    package var engineMode: String?
    package var readers: [ReaderStatus] = []
    package var webAddress: String?
    package var diskFreeBytes: UInt64?
    package var diskBytes: UInt64?
    package var stopped: Bool = false
    /// Nil for a healthy node.
    package var health: HealthStatus?
    /// By the name of the model, such as "deu" or "best/deu".
    package var modelDigests: [String: String] = [:]
    package var pagesPerSecond: Double?

    package init() {}

    /// `state`, except that a node which was stopped on purpose is not shown as dead.
    package var shownState: NodeState { stopped ? .stopped : state }
    /// Whether it has neither died nor left.
    package var isPresent: Bool { state != .dead && state != .left }
    /// Whether other nodes have taken over its shards and its work.
    package var isPassedOver: Bool { health?.passedOver == true }
    /// Whether it is passed over or has a symptom.
    package var isDegraded: Bool { isPassedOver || health?.symptom != nil }
    /// Why its ledger cannot be written.
    package var ledgerProblem: String? { ledger == "" ? nil : ledger }
    /// Whether one of `Profile.lineModels` works there.
    package func has(lineModel name: String) -> Bool { modelDigests[name] != nil }
}

/// What a node reports about its ability to serve.
package struct HealthStatus: Sendable {
    package var passedOver: Bool = false
    package var symptom: MemberSymptom?
    /// Up to three of the `silentCount` peers that do not answer it.
    package var silentPeers: [String] = []
    package var silentCount: Int = 0
    package var cutOff: Bool = false

    package init() {}
}

/// A fallback engine of a node.
package struct ReaderStatus: Sendable {
    package var name: String = ""
    package var pages: UInt64 = 0
    package var failed: UInt64 = 0
    package var running: UInt64 = 0
    package var spent: Double = 0
    package var problem: String?

    package init() {}
}

/// Jobs that wait for something that a node lacks.
package struct WaitingStatus: Sendable {
    package var kind: Kind = .unknown
    package var what: String = ""
    package var jobs: UInt64 = 0
    /// There are more jobs than the node has counted.
    package var more: Bool = false
    package var seconds: Double = 0
    package var reason: String = ""
    /// Whether the language is one of tessdata_best.
    package var best: Bool = false

    package init() {}

    /// What is missing or faulty.
    package enum Kind: String, Sendable {
        case language, option, reader, model, workers, jobs, unknown
        case origin = "place"
    }
}

/// One worker of a node.
package struct SlotStatus: Sendable {
    package var slot: Int = 0
    package var state: String = ""
    package var pid: UInt64?
    package var job: String?
    package var source: SourceReference?
    package var runningSeconds: Double?
    package var jobsDone: UInt64?
    package var rssBytes: UInt64?
    package var language: String?

    package init() {}
}
