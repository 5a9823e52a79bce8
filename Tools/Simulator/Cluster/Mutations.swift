// Whether the checkers can see what they are for: nodes that are broken on purpose are run until a violation is found.

internal import ClusterModel
package import Coordination

/// One way to break the nodes, and the plans that are tried until it is seen.
package struct Mutation: Sendable {
    package let sabotage: Sabotage
    /// Kinds of faults in which it shows; nil for all.
    let kinds: [ClusterPlan.Fault]?
    let nodes: ClosedRange<Int>
    let requestsSecondPasses: Bool

    package struct Finding: Sendable {
        package let seed: UInt64
        package let violation: ClusterViolation
    }

    package static let all: [Mutation] = Sabotage.allCases.map { sabotage in
        switch sabotage {
        case .acknowledgeBeforeCommit: Mutation(sabotage, [.crashInStep, .leave], 2...5)
        case .dropOutbox: Mutation(sabotage, [], 2...5)
        case .ignoreEpoch: Mutation(sabotage, [.relabel, .retry], 2...5)
        case .keepLeaseOfDead: Mutation(sabotage, [.crash], 3...5)
        case .keepLeaseForever: Mutation(sabotage, [.loss, .partition], 3...5)
        case .dropShardEarly: Mutation(sabotage, [.join, .latency], 3...7)
        case .acknowledgeNewer: Mutation(sabotage, [.latency, .loss], 3...5)
        case .overwriteInsteadOfMerge: Mutation(sabotage, [.latency, .loss], 3...5)
        case .drainWithoutProof: Mutation(sabotage, [.leave, .join], 3...5)
        case .confirmWithoutCopies: Mutation(sabotage, [], 2...5)
        case .claimWithoutGrace: Mutation(sabotage, [.leave], 3...7)
        case .compareOnly: Mutation(sabotage, [.join, .diskLoss], 3...5)
        case .dropLateResults: Mutation(sabotage, [.isolation, .slowNode], 6...9)
        case .sinkBeforeDurable: Mutation(sabotage, [.crash], 2...5)
        case .forgetTombstones: Mutation(sabotage, [.removal, .latency, .loss], 3...5)
        case .keepWorseResult: Mutation(sabotage, [], 1...5, requestsSecondPasses: true)
        case .hideCorrections: Mutation(sabotage, [.relabel], 1...3)
        case .forgetBetterResult: Mutation(sabotage, [.loss, .crash], 3...5, requestsSecondPasses: true)
        case .takeWhatCannotBeRead: Mutation(sabotage, [.lackedLanguage], 2...5)
        case .waitForFilesInSlots: Mutation(sabotage, [.silentHost], 2...5)
        case .forgetAbsence: Mutation(sabotage, [.diskLoss, .restart, .join], 3...5)
        case .proveFromMemory: Mutation(sabotage, [.isolation, .proof], 2...5)
        case .renewOnRaisedBoot: Mutation(sabotage, [.copiedDisk], 1...3)
        case .returnAfterProbe: Mutation(sabotage, [.tightDisk], 3...5)
        case .ignoreQuality: Mutation(sabotage, [.partition], 2...5, requestsSecondPasses: true)
        case .admitWithoutMarks, .admitWithoutCohorts: Mutation(sabotage, nil, 2...3)
        case .removeByName, .shareLineage: Mutation(sabotage, [.merge], 2...4)
        case .keepDegradedPrimaries: Mutation(sabotage, [.tcpDown, .largeMessages, .pairCut, .stalledDisk], 3...5)
        case .blameOwnLinks: Mutation(sabotage, [.tcpDown, .badLinks], 3...5)
        case .keepOldAddress: Mutation(sabotage, [.changedAddress], 3...5)
        case .retryAnywhere: Mutation(sabotage, [.failingMachine], 3...5)
        case .blameJobs: Mutation(sabotage, [.brokenMachine], 3...5)
        case .admitWithoutOpening, .readRemovedBatch: Mutation(sabotage, nil, 1...3)
        case .trustClosedSink: Mutation(sabotage, [.lostSegment], 1...3)
        }
    }

    init(
        _ sabotage: Sabotage, _ kinds: [ClusterPlan.Fault]?, _ nodes: ClosedRange<Int>,
        requestsSecondPasses: Bool = false
    ) {
        self.sabotage = sabotage
        self.kinds = kinds
        self.nodes = nodes
        self.requestsSecondPasses = requestsSecondPasses
    }

    /// The first of the seeds that shows it, and shows nothing when the nodes are whole; nil when none does.
    package func find(in seeds: ClosedRange<UInt64>) -> Finding? {
        for seed in seeds {
            var plan = ClusterPlan(seed: seed)
            plan.nodes = nodes
            plan.kinds = kinds
            plan.requestsSecondPasses = requestsSecondPasses
            (plan.sabotage, plan.makesCorrections) = ([sabotage], sabotage == .hideCorrections)
            plan.isFleet = sabotage == .admitWithoutMarks || sabotage == .admitWithoutCohorts
            plan.writesToSinks = sabotage == .sinkBeforeDurable
            if sabotage == .admitWithoutOpening || sabotage == .readRemovedBatch { plan.playSinkScript() }
            plan.outlastsAbsences = sabotage == .forgetAbsence
            // What whole nodes run once in this very seed, broken ones run twice: the usual excuse would hide it.
            plan.excusesMoves = sabotage != .claimWithoutGrace
            guard let violation = plan.run().violations.first else { continue }
            plan.sabotage = []
            if plan.run().violations.isEmpty { return Finding(seed: seed, violation: violation) }
        }
        return nil
    }
}
