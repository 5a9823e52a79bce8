// What this node answers to its peers over TCP: a handler for each call of `Protos/peer.proto`, which decodes, asks the cores
// or the node's own services, and encodes. A new call is a handler here, and `clients.ask` or `follow` where it is made.

import ClusterModel
import Coordination
import FoundationEssentials
import Membership
import NodeCluster
import NodeCore
import NodeEngine
import NodeSupport
import Results
import SwiftProtobuf
import Transport
import Wire

/// Answers the calls of other nodes once it is open. That is a circle: the datagrams, which the cluster part answers as well,
/// have the port that the server was given when it began to listen.
package final class PeerService: Sendable {
    private let admin: AdminService
    private let opened = ClusterReference()

    package init(_ admin: AdminService) { self.admin = admin }

    /// Lets calls in.
    package func open(_ cluster: Cluster) { opened.set(cluster) }

    /// What other nodes pass on. Throws until calls are let in.
    private var commands: AdminService {
        get throws {
            guard opened.value != nil else { throw OperationError.starting }
            return admin
        }
    }

    private var sources: NodeSources { get throws { try commands.own.engine.sources } }

    /// Counts a request that could not be decoded, and returns its error.
    private func malformed(_ error: any Error) -> any Error {
        opened.value?.malformed.add(1)
        return error
    }

    /// How many small messages of a stream may be written ahead of the connection.
    private static let lineWindow = 64

    /// All handlers.
    package var answers: PeerHandlers {
        var answers = PeerHandlers()
        addMembership(to: &answers)
        addWork(to: &answers)
        addQuestions(to: &answers)
        return answers
    }

    // MARK: Membership and keys

    private func addMembership(to answers: inout PeerHandlers) {
        answers.answer(PeerMethod.Exchange.self) { [self] request, peer in
            guard let cluster = opened.value else { return GossipCodec.encode(.refused(.unavailable)) }
            guard let state = try? GossipCodec.decode(request), state.sender.identity.id == peer else {
                cluster.malformed.add(1)
                return GossipCodec.encode(.refused(.unavailable))
            }
            if let requester = state.sender.facts?.endpoint,
                cluster.address.obstacle(toward: requester, isOutgoing: false) != nil
            {
                return GossipCodec.encode(.refused(.unavailable))
            }
            return GossipCodec.encode(await cluster.loop.answer(state))
        }
        answers.answer(PeerMethod.Probe.self) { [self] request, peer in
            guard let cluster = opened.value else { return Ocr_V1_ProbeResponse() }
            let identity: ClusterIdentity = cluster.clusterIdentity
            guard let packet = try? GossipCodec.decode(request, cluster: identity), packet.sender.id == peer else {
                cluster.malformed.add(1)
                return GossipCodec.probeResponse(packet: nil, cluster: identity)
            }
            var response = GossipCodec.probeResponse(packet: await cluster.loop.answer(packet), cluster: identity)
            if request.hasCallBack {
                await CallBack.carryOut(
                    request.callBack, of: peer, await cluster.keys.current, identity, into: &response)
            }
            return response
        }
        answers.answer(PeerMethod.Keyring.self) { [self] request, _ in
            if let cluster = opened.value { return await cluster.keys.answer(request) }
            return Ocr_V1_KeyringResponse.with { $0.refusal = "the node is starting" }
        }
    }

    // MARK: Coordination and files

    private func addWork(to answers: inout PeerHandlers) {
        var busy = Ocr_V1_DeliverResponse()
        busy.busy = true
        answers.answer(PeerMethod.Deliver.self, busy: busy) { [self, busy] request, peer in
            guard let cluster = opened.value else { return busy }
            return try deliver(request, from: peer, in: cluster)
        }
        answers.receive(PeerMethod.DeliverStream.self, isOpenEnded: true) { [self, busy] requests, peer in
            guard let cluster = opened.value else { throw OperationError.starting }
            for try await request in requests {
                let answer = try await PeerSender.retryWhileBusy {
                    try deliver(request, from: peer, in: cluster).busy ? .busy : .taken
                }
                // What follows would be stale by the time there is room.
                if answer == .busy { return busy }
            }
            return Ocr_V1_DeliverResponse()
        }
        answers.stream(PeerMethod.ReadSource.self) { [self] request, _, send in
            try await sources.answers.readSource(request, send: send)
        }
        answers.answer(PeerMethod.OfferSpool.self) { [self] offer, _ in
            try await sources.answers.offerSpool(offer)
        }
        answers.receive(PeerMethod.WriteSpool.self) { [self] chunks, _ in
            try await sources.answers.writeSpool(chunks)
        }
        answers.stream(PeerMethod.ReadModel.self) { [self] request, _, send in
            for chunk in try await commands.sinks.models.chunks(for: request) { try await send(chunk) }
        }
        answers.answer(PeerMethod.HoldModel.self) { [self] request, peer in
            try await commands.sinks.models.hold(request, for: peer)
        }
        answers.answer(PeerMethod.Contents.self) { [self] request, _ in
            let deduplicator: Deduplicator? = try sources.deduplicator
            let message: ContentMessage
            do { message = try ContentCodec.decode(request) } catch { throw malformed(error) }
            // A node that reuses nothing remembers nothing.
            return ContentCodec.encode(found: deduplicator?.answer(message) ?? [])
        }
    }

    // MARK: Questions about jobs, and commands

    private func addQuestions(to answers: inout PeerHandlers) {
        answers.answer(PeerMethod.Report.self) { [self] request, _ in
            let own = try commands.own
            try await own.watches.rescan(request)
            let none = ShardSet(layout: own.facts.layout)
            return try await own.ownReport(request.shards.isEmpty ? none : try own.shards(request.shards))
        }
        // Formatted lines come by the thousand in one message.
        answers.stream(PeerMethod.ListJobs.self, window: { $0.form == .fields ? Self.lineWindow : 1 }) {
            [self] request, _, send in try await commands.own.listHere(request, send)
        }
        answers.stream(PeerMethod.ExportShards.self) { [self] request, _, send in
            try await commands.own.exportHere(request, send)
        }
        answers.stream(PeerMethod.SearchShards.self, window: { _ in Self.lineWindow }) { [self] request, _, send in
            try await commands.own.searchHere(request, send)
        }
        answers.answer(PeerMethod.LookUp.self) { [self] request, _ in
            let own: NodeAnswers = try commands.own
            let keys = request.keys.prefix(Limits.lookupCount + 1).compactMap { Bits128(bytes: $0).map(JobKey.init) }
            guard keys.count == request.keys.count else {
                throw malformed(OperationError.badUsage("invalid or too many job keys"))
            }
            var response = Ocr_V1_PeerLookUpResponse()
            response.jobs = try await own.lookupHere(keys, withResult: request.withResult)
            return response
        }
        answers.answer(PeerMethod.SampleShards.self) { [self] request, _ in
            let page = try await commands.own.sampleHere(request)
            var response = Ocr_V1_PeerSampleResponse()
            response.jobs = page.jobs.map { SampleCodec.encode($0) }
            response.reusedAfter = page.reusedAfter
            return response
        }
        answers.stream(PeerMethod.Recognise.self) { [self] request, _, send in
            let own: NodeAnswers = try commands.own
            let question: RecogniseQuestion
            do {
                question = try SampleCodec.decode(request)
            } catch {
                throw malformed(OperationError.badUsage("the job to be recognised is malformed: \(error)"))
            }
            try await own.recogniseHere(question) {
                try await send(SampleCodec.encode($0, known: question.knownDigest))
            }
        }
        answers.stream(PeerMethod.Drain.self) { [self] request, _, send in
            try await commands.drainHere(request, send)
        }
        answers.answer(PeerMethod.Pause.self) { [self] request, _ in
            try await commands.setPausedHere(request)
        }
        answers.answer(PeerMethod.CheckSink.self) { [self] request, _ in
            guard let check = SinkCheck(rawValue: request.check) else {
                throw OperationError.badUsage("this version does not know the check '\(request.check)'")
            }
            let id = BatchID(name: request.batch, generation: request.generation)
            let finding: Finding = try await commands.sinks.check(check, of: id, isForPeer: true)
            var reply = Ocr_V1_FindingMessage(finding, about: .sink)
            if check == .export, let proved = try commands.sinks.keeper.memory(of: id).exported {
                reply.sinkInventory = Data(proved.json)
            }
            return reply
        }
    }

    /// Takes messages of a coordination core, or says that there is no room.
    private func deliver(_ request: Ocr_V1_DeliverRequest, from peer: NodeID, in cluster: Cluster) throws
        -> Ocr_V1_DeliverResponse
    {
        var response = Ocr_V1_DeliverResponse()
        response.acceptsStream = true
        guard request.messages.count <= Limits.deliveryMessageCount else {
            throw malformed(
                OperationError.badUsage("at most \(Limits.deliveryMessageCount) messages are allowed per delivery"))
        }
        // One of whom nobody has heard yet tries again until membership knows it.
        guard cluster.feed.knows(peer) else {
            response.busy = true
            return response
        }
        var messages: [CoordinationMessage] = []
        messages.reserveCapacity(request.messages.count)
        for envelope in request.messages {
            do throws(PacketError) {
                messages.append(try CoordinationCodec.decode(envelope, layout: admin.facts.layout))
            } catch {
                // The others of the delivery count; what this one lacks is asked for again.
                cluster.malformed.add(1)
            }
        }
        let byteCount = messages.reduce(0) { $0 + $1.approximateByteCount }
        response.busy = !admin.loop.deliver(messages, from: peer, byteCount: byteCount)
        return response
    }
}
