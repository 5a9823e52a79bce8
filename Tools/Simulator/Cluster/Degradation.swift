// Partial failures of a simulated machine, such as blocked traffic or a stalled disk, and how the cluster is expected
// to respond to each.

internal import ClusterModel
internal import Membership

/// A partial failure that has been injected into a simulated cluster, and the response that the checkers expect.
struct Degradation {
    /// Of the failures of `failingMachine`.
    static let failureDetail: String = "only here"

    /// Nodes that the cluster may pass over, though only one of them at a time.
    private(set) var suspects: [ClusterNode] = []
    /// Whether one of them must be passed over, because it cannot serve as a primary.
    private(set) var needsPassingOver: Bool = true
    /// Failed attempts that the fault may cost a job.
    private(set) var excusedFailures: UInt32 = 0
    private(set) var text: String = ""

    /// Injects the fault. At least three nodes are running.
    init(_ kind: ClusterPlan.Fault, in cluster: ClusterWorld, chance: inout Chance) {
        let nodes = cluster.running.shuffled(using: &chance.generator)
        let (node, others) = (nodes[0], nodes.dropFirst())
        let world = cluster.world
        suspects = [node]
        text = node.name
        switch kind {
        case .tcpDown: world.cuts.connections = paths(between: node, and: others, &chance)
        case .largeMessages: world.cuts.largePackets = paths(between: node, and: others, &chance)
        case .udpDown:
            world.cuts.datagrams = paths(between: node, and: others, &chance)
            suspects = []
            needsPassingOver = false
        case .oneWayCut:
            let isInbound = chance.happens(0.5)
            world.cuts.oneWay = Set(others.map { isInbound ? Self.path($0, node) : Self.path(node, $0) })
            text += isInbound ? " hears nobody" : " is heard by nobody"
        case .pairCut, .badLinks:
            // Somebody still reaches both ends of every bad link.
            let far = others.prefix(kind == .pairCut ? 1 : min(2 + chance.number(below: 3), others.count - 1))
            let cut = paths(between: node, and: far, &chance)
            let isTCPOnly = chance.happens(0.4)
            if isTCPOnly { world.cuts.connections = cut } else { world.cuts.oneWay = cut }
            text += " \(far.map(\.name).joined(separator: " "))\(isTCPOnly ? ", TCP only" : "")"
            if far.count == 1 { suspects += far }
            // A submission through a third node would never need the link.
            cluster.client.gateway = far.first
            // The two may have no shard in common, and progress is checked in any case.
            needsPassingOver = false
        case .stalledDisk: node.isDiskStalled = true
        case .changedAddress:
            world.move(node.member, toSubnet: 1)
            cluster.noticeAddress(of: node)
            needsPassingOver = false
        case .brokenMachine:
            // It keeps its shards, and the others steal its jobs.
            node.isBroken = true
            needsPassingOver = false
        case .failingMachine:
            let codes: [Failure.Code] = [.workerCrashed, .timeout, .sourceUnreadable, .outOfMemory]
            node.jobFailure = Failure(codes[chance.number(below: codes.count)], Self.failureDetail)
            needsPassingOver = false
            excusedFailures = 1
        case .overload:
            world.stall(.saturated)
            for node in nodes { node.commitMean = chance.uniform(.milliseconds(50), .milliseconds(600)) }
            (suspects, needsPassingOver, text) = ([], false, "everywhere")
        default: preconditionFailure("\(kind) is no sickness")
        }
        for suspect in suspects { suspect.isDegraded = true }
    }

    /// Repairs the fault. A changed address stays.
    func end(in cluster: ClusterWorld) {
        cluster.world.restorePaths()
        cluster.world.stall(nil)
        for node in cluster.nodes {
            node.isDegraded = false
            node.isBroken = false
            node.jobFailure = nil
            node.lacked.removeAll()
            node.commitMean = cluster.settings.commitMean
            cluster.unstallDisk(of: node)
        }
    }

    private static func path(_ from: ClusterNode, _ to: ClusterNode) -> Int { Partitions.path(from.index, to.index) }

    /// The paths to the node, those from it, or both.
    private mutating func paths(
        between node: ClusterNode, and others: ArraySlice<ClusterNode>, _ chance: inout Chance
    ) -> Set<Int> {
        let (inbound, outbound) = (others.map { Self.path($0, node) }, others.map { Self.path(node, $0) })
        let choice = chance.number(below: 3)
        text += [" <-", " ->", " <->"][choice]
        return Set([inbound, outbound, inbound + outbound][choice])
    }
}
