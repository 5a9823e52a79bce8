// When nodes exit for lack of work, and when a cluster's disks may go.

import ClusterModel
import NodeCore
import TestHarness
import Testing

@Suite(.computes) struct IdleWatchTests {
    private static let policy = IdlePolicy(idleTime: .seconds(600))

    private static func id(_ number: Int) -> NodeID { NodeID(Bits128(high: 0, low: UInt64(number))) }
    private static func at(_ seconds: Int) -> Instant { .origin + .seconds(seconds) }

    /// Five nodes with the setting and one finished batch whose results are in its sink.
    private static func fleet(_ change: (inout FleetState) -> Void = { _ in }) -> FleetState {
        let nodes = (1...5).map {
            FleetState.Node(id: id($0), holdings: NodeHoldings(), requestCount: 0, policy: policy)
        }
        let work = BatchClaim(
            accounting: Completeness.Evidence(membership: .proved("joined"), unknownShards: 0, isCurrent: true),
            pendingCount: 0, unreplicatedCount: 0, inheritedShardCount: 0, undeliveredCount: 0, sink: .sinkUnchecked)
        var fleet = FleetState(
            nodes: nodes, unansweredCount: 0, work: work, watchCount: 0, webhookCount: 0, replicas: 3)
        (fleet.progress.batchCount, fleet.progress.jobCount) = (1, 100)
        change(&fleet)
        return fleet
    }

    private static func unproved(_ fleet: FleetState) -> [Subject] {
        Verdict(fleet.idle).unproved.map(\.subject).filter { $0 != .sink }
    }

    private static func watch(_ number: Int = 1) -> IdleWatch { IdleWatch(node: id(number), policy: policy, at: at(0)) }

    /// The decision once the cluster has been like this for so long.
    private static func decision(_ fleet: FleetState, after seconds: Int = 86_400) -> IdleWatch.Decision {
        var watch = watch()
        #expect(watch.decide(fleet, at: at(0)) == .stay)
        return watch.decide(fleet, at: at(seconds))
    }

    @Test func `a fleet whose results are all in sinks stops as a whole, after the idle time`() {
        #expect(Self.decision(Self.fleet(), after: 599) == .stay)
        #expect(Self.decision(Self.fleet(), after: 600) == .stopCluster)
        #expect(Self.decision(Self.fleet { $0.nodes.removeLast(4) }) == .stopCluster)
    }

    @Test func `without proof that the work is complete, as many nodes stay as there are replicas`() {
        let fleets = [
            Self.fleet { $0.work.accounting.isCurrent = false }, Self.fleet { $0.work.pendingCount = 1 },
            Self.fleet { $0.nodes[4].holdings.pendingCount = 1 },
        ]
        #expect(fleets.map(Self.unproved) == [[.shards], [.jobs], [.disks]])
        for var fleet in fleets {
            #expect(Self.decision(fleet, after: 599) == .stay)
            #expect(Self.decision(fleet, after: 600) == .shrink([Self.id(4), Self.id(5)]))
            fleet.nodes[0].policy = nil
            #expect(Self.decision(fleet) == .shrink([Self.id(4), Self.id(5)]))
            fleet.nodes.removeSubrange(1...2)
            #expect(Self.decision(fleet) == .shrink([]))
        }
    }

    @Test func `nobody exits while a watch runs or the work is paused`() {
        let fleets = [
            Self.fleet { $0.watchCount = 1 }, Self.fleet { ($0.isHeld, $0.work.pendingCount) = (true, 1) },
            Self.fleet { ($0.isHeld, $0.work.accounting.isCurrent) = (true, false) },
        ]
        for fleet in fleets { #expect(Self.decision(fleet) == .stay) }
    }

    @Test func `a silent node keeps only the replicas, and none once the others have taken over its work`() {
        var fleet = Self.fleet { $0.unansweredCount = 1 }
        #expect(Self.decision(fleet) == .shrink([Self.id(4), Self.id(5)]))
        fleet.passedOverCount = 1
        #expect(Self.decision(fleet) == .stopCluster)
        #expect(Verdict(fleet.shutdown)[.disks].state == .unknown, "its disk may not be deleted")
        (fleet.nodes[0].isFrozen, fleet.nodes[0].requestCount) = (true, 1)
        #expect(Self.decision(fleet) == .stopCluster)
        fleet.nodes[1].holdings.sinklessCount = 1
        #expect(Self.decision(fleet) == .drain([Self.id(5), Self.id(1)]), "a sick node keeps no replica")
    }

    @Test func `whatever is accepted during the check of the sinks prevents the stop`() {
        let checked = Self.fleet { $0.work.sink = .proved("closed") }
        #expect(IdleWatch.Decision.stopCluster.obstacle(in: Self.fleet().confirming(checked)) == nil)
        let later = [
            Self.fleet { $0.watchCount = 1 }, Self.fleet { $0.revision = 1 }, Self.fleet { $0.progress.jobCount = 101 },
            Self.fleet { $0.progress.batchCount = 2 }, Self.fleet { $0.nodes[2].requestCount = 1 },
            Self.fleet { $0.nodes.removeLast() },
        ]
        for fleet in later {
            for decision: IdleWatch.Decision in [.stopCluster, .stopAlone, .giveUp] {
                #expect(decision.obstacle(in: fleet.confirming(checked)) != nil)
            }
        }
    }

    /// A fleet that gives up after two hours.
    private static func limited(_ change: (inout FleetState) -> Void) -> FleetState {
        fleet { fleet in
            for index in fleet.nodes.indices { fleet.nodes[index].policy?.stallTime = .seconds(7_200) }
            change(&fleet)
        }
    }

    @Test func `a fleet without progress gives up after the stall time, also under a watch or a pause`() {
        let fleets = [
            Self.limited { $0.work.pendingCount = 1 }, Self.limited { $0.watchCount = 1 },
            Self.limited { ($0.isHeld, $0.work.pendingCount) = (true, 1) }, Self.limited { $0.unansweredCount = 1 },
        ]
        for fleet in fleets {
            #expect(Self.decision(fleet, after: 7_199) != .giveUp)
            #expect(Self.decision(fleet, after: 7_200) == .giveUp)
        }
        #expect(Self.decision(Self.limited { _ in }) == .stopCluster)
        var watch = Self.watch()
        #expect(watch.decide(fleets[1], at: Self.at(0)) == .stay)
        #expect(watch.decide(Self.limited { _ in }, at: Self.at(9_000)) == .stay, "its watch has just been stopped")
    }

    @Test func `a stalled fleet that no sink can resume keeps its replicas`() {
        let changes: [(inout FleetState) -> Void] = [
            { $0.sinklessBatchCount = 1 }, { $0.nodes[0].holdings.sinklessCount = 1 }, { $0.webhookCount = 1 },
            { $0.nodes[0].holdings.undeliveredCount = 1 }, { $0.nodes[0].fileCount = 1 }, { $0.nodes[0].policy = nil },
        ]
        for change in changes {
            var (watch, fleet) = (Self.watch(), Self.limited { ($0.isHeld, $0.work.pendingCount) = (true, 1) })
            change(&fleet)
            for seconds in [0, 7_200] { #expect(watch.decide(fleet, at: Self.at(seconds)) == .stay) }
            #expect(watch.decide(fleet, at: Self.at(7_800)) == .shrink([Self.id(4), Self.id(5)]))
        }
    }

    @Test func `any progress restarts the time after which a fleet shrinks`() {
        var (watch, fleet) = (Self.watch(), Self.fleet { $0.work.pendingCount = 9 })
        #expect(watch.decide(fleet, at: Self.at(0)) == .stay)
        fleet.work.pendingCount = 8
        #expect(watch.decide(fleet, at: Self.at(600)) == .stay)
        fleet.progress.receivedCount = 1
        #expect(watch.decide(fleet, at: Self.at(1_200)) == .stay)
        watch.noteWork(at: Self.at(1_500))
        #expect(watch.decide(fleet, at: Self.at(1_800)) == .stay)
        #expect(watch.decide(fleet, at: Self.at(2_400)) == .shrink([Self.id(4), Self.id(5)]))
    }

    @Test func `a fleet that cannot close a sink shrinks, and keeps trying to stop`() {
        var watch = Self.watch()
        #expect(watch.decide(Self.fleet(), at: Self.at(0)) == .stay)
        #expect(watch.decide(Self.fleet(), at: Self.at(600)) == .stopCluster)
        watch.noteRefusedStop(at: Self.at(600))
        #expect(watch.decide(Self.fleet(), at: Self.at(630)) == .drain([Self.id(4), Self.id(5)]))
        #expect(watch.decide(Self.fleet { $0.nodes.removeLast(2) }, at: Self.at(660)) == .stopCluster)
    }

    @Test(arguments: [NodeHoldings(sinklessCount: 1), NodeHoldings(undeliveredCount: 1)])
    func `one result outside a sink keeps as many nodes as there are replicas`(holdings: NodeHoldings) {
        var fleet = Self.fleet { $0.nodes[1].holdings = holdings }
        #expect(Verdict(fleet.shutdown)[.disks].state == .refuted)
        #expect(Self.decision(fleet) == .drain([Self.id(4), Self.id(5)]))
        fleet.nodes[4].isLeaving = true
        #expect(Self.decision(fleet) == .drain([Self.id(4)]))
        fleet.nodes.removeLast(2)
        #expect(Self.decision(fleet) == .stay)
        fleet.nodes = [fleet.nodes[1]]
        #expect(Self.decision(fleet) == .stay)
    }

    @Test func `nodes without the setting stay and take over`() {
        let others = [1, 2, 4, 5].map(Self.id)
        #expect(Self.decision(Self.fleet { $0.nodes[2].policy = nil }) == .drain(others))
    }

    @Test func `a fleet that delivers PDFs stays, and shrinks once its sink fails and nothing moves`() {
        var (watch, fleet) = (Self.watch(), Self.fleet { $0.nodes[0].holdings.undeliveredCount = 9 })
        for index in fleet.nodes.indices { fleet.nodes[index].policy?.idleTime = .seconds(10) }
        #expect(watch.decide(fleet, at: Self.at(0)) == .stay)
        #expect(watch.decide(fleet, at: Self.at(500)) == .stay, "one PDF can take minutes")
        (fleet.hasDeliveryProblem, fleet.progress.deliveredPDFCount) = (true, 1)
        #expect(watch.decide(fleet, at: Self.at(1_000)) == .stay, "only some nodes cannot deliver")
        #expect(watch.decide(fleet, at: Self.at(1_010)) == .drain([Self.id(4), Self.id(5)]))
    }

    @Test func `a full disk keeps the fleet only for results without a sink`() {
        var fleet = Self.fleet { $0.nodes[4].holdings = NodeHoldings(pendingCount: 3, undeliveredCount: 2) }
        #expect(Self.decision(fleet) == .shrink([Self.id(4), Self.id(5)]))
        fleet.nodes[4].isFrozen = true
        #expect(Self.decision(fleet) == .stopCluster)
        fleet.nodes[4].holdings.sinklessCount = 1
        #expect(Self.decision(fleet) == .drain([Self.id(4), Self.id(5)]))
    }

    @Test func `a long job or request is work, and a failing watch is a stall`() {
        #expect(Self.decision(Self.fleet { ($0.work.pendingCount, $0.workingCount) = (1, 1) }) == .stay)
        #expect(Self.decision(Self.fleet { $0.nodes[0].requestCount = 1 }) == .stay)
        let failing = Self.fleet { ($0.watchCount, $0.work.accounting.watches.activeCount) = (1, 1) }
        #expect(Self.decision(failing) == .shrink([Self.id(4), Self.id(5)]))
    }

    @Test func `a node that has not joined never stops a cluster, and exits only if its disk has nothing`() {
        var alone = Self.fleet { $0.nodes.removeLast(4) }
        alone.work.accounting.membership = .unknown("no seed has answered")
        #expect(Self.decision(alone) == .stopAlone)
        alone.nodes[0].holdings.sinklessCount = 1
        #expect(Self.decision(alone) == .shrink([]))
    }

    @Test func `an undelivered webhook keeps as many nodes as there are replicas`() {
        #expect(Self.decision(Self.fleet { $0.webhookCount = 1 }) == .drain([Self.id(4), Self.id(5)]))
    }

    @Test func `the stop waits for a node that is handing over, but not for ever`() {
        let fleet = Self.fleet { $0.nodes[0].isLeaving = true }
        #expect(Self.decision(fleet, after: 1_199) == .stay)
        #expect(Self.decision(fleet, after: 1_200) == .stopCluster)
    }

    @Test func `each node keeps its own idle time`() {
        let fleet = Self.fleet { $0.nodes[4].policy?.idleTime = .seconds(3_600) }
        #expect(Self.decision(fleet, after: 600) == .drain([Self.id(3), Self.id(4)]))
        #expect(Self.decision(fleet, after: 3_600) == .stopCluster)
    }

    @Test func `a fleet that never had a batch waits for one, forever unless a limit is set`() {
        var unused = Self.fleet { ($0.progress.batchCount, $0.progress.jobCount) = (0, 0) }
        #expect(Self.decision(unused) == .stay)
        for index in unused.nodes.indices { unused.nodes[index].policy?.firstWorkTime = .seconds(1_800) }
        #expect(Self.decision(unused, after: 1_799) == .stay)
        #expect(Self.decision(unused, after: 1_800) == .stopCluster)
    }

    @Test func `a fleet whose only batch was removed has had its work`() {
        var watch = Self.watch()
        let empty = Self.fleet { ($0.progress.batchCount, $0.progress.jobCount) = (0, 0) }
        #expect(watch.decide(Self.fleet(), at: Self.at(0)) == .stay)
        #expect(watch.decide(empty, at: Self.at(10)) == .stay)
        #expect(watch.decide(empty, at: Self.at(610)) == .stopCluster)
    }

    @Test func `new work restarts the idle time, and a replaced machine does not`() {
        var watch = Self.watch()
        let larger = Self.fleet { $0.progress.jobCount = 101 }
        #expect(watch.decide(Self.fleet(), at: Self.at(0)) == .stay)
        watch.noteWork(at: Self.at(300))
        #expect(watch.decide(Self.fleet(), at: Self.at(600)) == .stay)
        #expect(watch.decide(larger, at: Self.at(1_200)) == .stay, "a job came and went between two checks")
        #expect(watch.decide(Self.fleet { $0.work.accounting.isCurrent = false }, at: Self.at(1_500)) == .stay)
        #expect(watch.decide(larger, at: Self.at(1_800)) == .stopCluster)
    }

    @Test func `of 200 nodes one checks, and another takes over when it is gone`() {
        var watches = (0..<200).map { Self.watch($0) }
        func checkers(from first: Int, during seconds: Range<Int>) -> [Int] {
            var checkers: [Int] = []
            for second in seconds {
                let due = (first..<200).filter { watches[$0].beginCheck(rank: $0 - first, at: Self.at(second)) }
                for checker in due {
                    for other in first..<200 { watches[other].noteCheck(by: Self.id(checker), at: Self.at(second)) }
                }
                checkers += due
            }
            return checkers
        }
        #expect(checkers(from: 0, during: 0..<300) == Array(repeating: 0, count: 10))
        #expect(Set(checkers(from: 1, during: 300..<600)) == [1])
    }
}
