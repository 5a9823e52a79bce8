// Carries out what the membership core asks for beyond datagrams: calls over TCP, and what is kept on disk.

import ClusterModel
import Dispatch
import Logging
import Membership
import Transport
import Wire

/// Effects of the membership core that take time. Called on the gossip thread, which waits for none of them.
struct PeerCalls: Sendable {
    let clients: PeerClients
    let cluster: ClusterIdentity
    let directory: String
    let logger: Logger
    /// Small writes, one after the other, off the gossip thread and off the cooperative pool.
    private let disk = DispatchQueue(label: "cluster-files")

    func carryOut(_ effect: MembershipEffect, _ post: @escaping @Sendable (MembershipInput) -> Void) {
        switch effect {
        case .exchange(let stream, let state, let endpoint, let member, let timeout):
            Task {
                let request = GossipCodec.encode(state)
                let result = await clients.ask(
                    PeerMethod.Exchange.self, request, at: endpoint, member: member, timeout: timeout)
                post(.exchanged(stream, Self.outcome(result)))
            }
        case .probeOverStream(let stream, let packet, let endpoint, let member, let timeout):
            Task {
                let request = GossipCodec.probeRequest(packet: packet, cluster: cluster)
                let result = await clients.ask(
                    PeerMethod.Probe.self, request, at: endpoint, member: member, timeout: timeout)
                let answer = try? GossipCodec.decode(result.get(), cluster: cluster)
                // A certificate proves who answered: somebody else's packet is no answer.
                post(.probed(stream, answer?.sender.id == member ? answer : nil))
            }
        case .remember(let members):
            write("the members") { try ClusterFiles.write(members: members, directory: directory) }
        case .raiseBoot(let boot):
            // The ledger stays as it is: what it lacks it gets from the others, by comparison, and what only it has is kept.
            logger.notice(
                "another process used this node's boot number: continuing as boot \(boot.rawValue)")
            write("the boot counter") { try ClusterFiles.write(boot: boot, directory: directory) }
        case .send, .replyToExchange, .replyToProbe, .event, .refuseToRun, .left: break
        }
    }

    private func write(_ what: String, _ work: @escaping @Sendable () throws -> Void) {
        let logger = logger
        disk.async {
            do {
                try work()
            } catch {
                logger.warning("\(what) could not be saved: \(error)")
            }
        }
    }

    /// Keeps the seeds that the node was told to join, for `doctor` and another start. Returns when they are on disk.
    func keep(seeds: [String]) async {
        write("the seeds") { [directory] in try ClusterFiles.write(seeds: seeds, directory: directory) }
        await finishWriting()
    }

    /// The node has joined. The seeds go only where members are on disk: one of the two always leads back to the cluster.
    func dropSeeds() {
        write("the seeds") { [directory] in
            guard !ClusterFiles.members(directory: directory).isEmpty else { return }
            try ClusterFiles.write(seeds: [], directory: directory)
        }
    }

    /// Returns when all that was to be kept so far is on disk, or has failed.
    func finishWriting() async {
        await withCheckedContinuation { continuation in disk.async { continuation.resume() } }
    }

    private static func outcome(_ result: Result<Ocr_V1_ExchangeResponse, PeerFailure>) -> ExchangeOutcome {
        switch result {
        case .failure(let failure): return .failed(failure.message)
        case .success(let response):
            do throws(PacketError) {
                return .answered(try GossipCodec.decode(response))
            } catch {
                return .failed("its response is malformed: \(error)")
            }
        }
    }
}
