// Log lines of membership: `info` and above are what an operator acts on or looks for afterwards.

import AdminCodec
import ClusterModel
import Logging
import Membership
import NodeSupport
import Reports
import Wire

enum MembershipLog {
    static func note(_ event: MembershipEvent, _ core: Membership, to logger: Logger) {
        /// "scan-3 (10.0.0.3:7400)", or the id of one that is not known any more.
        func label(_ id: NodeID) -> String {
            core.view(of: id).map { "\($0.facts.name) (\($0.facts.endpoint))" } ?? "\(id)"
        }
        switch event {
        case .appeared(let identity, let facts):
            logger.info(
                "member \(facts.name) (\(facts.endpoint)) joined: \(identity.id), boot \(identity.boot.rawValue)",
                metadata: .peer(identity.id))
        case .restarted(let identity, let previous):
            logger.info(
                "member \(label(identity.id)) has restarted: boot \(previous.rawValue) to \(identity.boot.rawValue)",
                metadata: .peer(identity.id))
        case .suspected(let id, let accuser):
            logger.notice(
                "member \(label(id)) is suspect: \(label(accuser)) got no response from it",
                metadata: .peer(id))
        case .cleared(let id):
            logger.notice("member \(label(id)) responded: no longer suspect", metadata: .peer(id))
        case .died(let id, let accuser) where id == accuser:
            logger.info("member \(label(id)) has stopped for a restart", metadata: .peer(id))
        case .died(let id, let accuser):
            logger.warning("member \(label(id)) is dead: detected by \(label(accuser))", metadata: .peer(id))
        case .departed(let id): logger.info("member \(label(id)) has left", metadata: .peer(id))
        case .serviceStateChanged(let id, .serving):
            logger.info("member \(label(id)) is back in service", metadata: .peer(id))
        case .serviceStateChanged(let id, .draining):
            logger.info("member \(label(id)) is draining", metadata: .peer(id))
        case .serviceStateChanged(let id, .failing):
            if let problem = problem(of: id, core) { logger.warning("member \(problem.sentence)") }
        case .healthChanged(let id):
            // Most symptoms are followed by a change of the service state, and are logged with it.
            guard id == core.identity.id, let problem = problem(of: id, core) else { break }
            logger.notice("this node: \(problem.sentence)")
        case .moved(let id, let previous):
            logger.notice("member \(label(id)) has changed its address from \(previous)", metadata: .peer(id))
        case .forgotten(let id): logger.info("member \(id) is forgotten: gone for too long")
        case .refuted(let incarnation, let accuser):
            logger.notice(
                "\(label(accuser)) suspected this node; refuted with incarnation \(incarnation). If this happens often, this machine or its network is overloaded"
            )
        case .paused(let duration):
            logger.warning(
                "this node was not running for \(Self.seconds(duration)) s (stopped, or starved of CPU): it declares no member dead until it has refreshed its view"
            )
        case .refreshed: logger.info("refreshed the membership view after the pause")
        case .datagramsBlocked(let id):
            logger.warning(
                "member \(label(id)) is reachable over TCP but not UDP: allow UDP to that port in firewalls and security groups, both ways",
                metadata: .peer(id))
        case .datagramsFlow(let id):
            logger.info("member \(label(id)) is reachable over UDP again", metadata: .peer(id))
        case .joined(let endpoint, let members):
            logger.info("joined the cluster through \(endpoint): \(members) members")
        case .joinFailed(let endpoint, let why, let wait):
            logger.warning("no cluster at \(endpoint): \(why); retrying in \(Self.seconds(wait)) s")
        case .joinRefused(let endpoint, let refusal, let wait):
            logger.error("\(endpoint) refused this node: \(refusal); retrying in \(Self.seconds(wait)) s")
        case .rejected(let id, let endpoint, .release(let version)):
            logger.error("node \(id) at \(endpoint) is refused: \(ClusterMismatch.release(version))")
        case .rejected(let id, let endpoint, let mismatch):
            logger.warning("node \(id) at \(endpoint) belongs to another cluster: \(mismatch)")
        case .identityChallenged(let endpoint):
            logger.warning(
                "a node at \(endpoint) has this node's ID, possibly from a copied data directory; comparing uptimes")
        case .tableFull(let id):
            logger.error("member \(id) is rejected: the limit of \(Limits.memberCount) members is reached")
        }
    }

    private static func problem(of id: NodeID, _ core: Membership) -> StatusProblem? {
        guard let member = core.view(of: id) else { return nil }
        var node = Ocr_V1_NodeStatus(member, at: member.since)
        node.noteHealth(of: member) { core.view(of: $0)?.facts.name ?? "\($0)" }
        return StatusProblem(health: NodeStatus(node))
    }

    private static func seconds(_ duration: Duration) -> Double { (duration.inSeconds * 10).rounded() / 10 }
}
