// What packets and full exchanges say about members, as protobuf and back. Decoding checks every field: see GossipCodec.

import ClusterModel
internal import FoundationEssentials

extension GossipCodec {
    // MARK: Encoding

    package static func encode(_ identity: MemberIdentity) -> Ocr_V1_IdentityMessage {
        var message = Ocr_V1_IdentityMessage()
        message.id = .init(identity.id.bits.bytes)
        message.boot = identity.boot.rawValue
        message.session = identity.session
        return message
    }

    package static func encode(_ endpoint: Endpoint) -> Ocr_V1_EndpointMessage {
        var message = Ocr_V1_EndpointMessage()
        message.address = .init(endpoint.bytes)
        message.port = UInt32(endpoint.port)
        return message
    }

    package static func encode(_ facts: MemberFacts) -> Ocr_V1_FactsMessage {
        var message = Ocr_V1_FactsMessage()
        message.name = facts.name
        message.endpoint = encode(facts.endpoint)
        message.zone = facts.zone
        message.version = facts.version
        message.standing = UInt32(facts.serviceState.rawValue)
        if !facts.health.isEmpty { message.health = encode(facts.health) }
        return message
    }

    private static func encode(_ health: MemberHealth) -> Ocr_V1_HealthMessage {
        var message = Ocr_V1_HealthMessage()
        message.symptom = UInt32(health.symptom?.rawValue ?? 0)
        message.silentPeers = health.silentPeers.map { Data($0.bits.bytes) }
        message.silentCount = UInt32(health.silentCount)
        message.reach = UInt32(health.reach.rawValue)
        return message
    }

    package static func encode(_ update: MemberUpdate) -> Ocr_V1_UpdateMessage {
        var message = Ocr_V1_UpdateMessage()
        message.identity = encode(update.identity)
        message.incarnation = update.incarnation
        message.status = UInt32(update.status.rawValue)
        if let accuser = update.accuser { message.accuser = .init(accuser.bits.bytes) }
        if let facts = update.facts { message.facts = encode(facts) }
        message.statusAgeSeconds = update.statusAgeSeconds
        return message
    }

    package static func encode(_ load: LoadRecord) -> Ocr_V1_LoadMessage {
        var message = Ocr_V1_LoadMessage()
        message.node = .init(load.node.bits.bytes)
        message.boot = load.boot.rawValue
        message.version = load.version
        message.ageMilliseconds = load.ageMilliseconds
        message.workers = load.metrics.workers
        message.busy = load.metrics.busy
        message.backlog = load.metrics.backlog
        if let seconds = load.metrics.secondsToDrain { message.secondsToDrain = seconds }
        message.isRefusing = !load.metrics.isAccepting
        message.isDraining = load.metrics.isDraining
        if let seconds = load.metrics.drainDeadlineSeconds { message.drainDeadlineSeconds = seconds }
        message.costPerHour = load.metrics.costPerHour
        message.costSoFar = load.metrics.costSoFar
        return message
    }

    // MARK: Decoding

    package static func decode(_ message: Ocr_V1_IdentityMessage) throws(PacketError) -> MemberIdentity {
        MemberIdentity(id: try CoordinationCodec.node(message.id), boot: Boot(message.boot), session: message.session)
    }

    /// An address at which a node can be reached: not "every interface", with a port.
    package static func decode(_ message: Ocr_V1_EndpointMessage) throws(PacketError) -> Endpoint {
        guard let port = UInt16(exactly: message.port), port > 0 else { throw .malformed("port") }
        // Checked before it is copied.
        guard message.address.count == 4 || message.address.count == 16,
            let endpoint = Endpoint(bytes: Array(message.address), port: port), !endpoint.isUnspecified
        else { throw .malformed("address") }
        return endpoint
    }

    package static func decode(_ message: Ocr_V1_FactsMessage) throws(PacketError) -> MemberFacts {
        var facts = MemberFacts(
            name: try label(message.name, "name"), endpoint: try decode(message.endpoint),
            zone: try label(message.zone, "zone"), version: try label(message.version, "version"),
            serviceState: serviceState(message.standing))
        if message.hasHealth { facts.health = try decode(message.health) }
        return facts
    }

    private static func decode(_ message: Ocr_V1_HealthMessage) throws(PacketError) -> MemberHealth {
        var health = MemberHealth(
            silentCount: UInt16(clamping: message.silentCount),
            reach: LinkReach(rawValue: UInt8(clamping: message.reach)) ?? .isolated)
        if message.symptom != 0 {
            health.symptom = MemberSymptom(rawValue: UInt8(clamping: message.symptom)) ?? .unknown
        }
        for id in message.silentPeers.prefix(MemberHealth.namedPeerLimit) {
            health.silentPeers.append(try CoordinationCodec.node(id))
        }
        return health
    }

    /// Decodes a member's service state. An unknown state, from a later version, counts as draining, so that the member
    /// is given no data to hold.
    private static func serviceState(_ number: UInt32) -> ServiceState {
        UInt8(exactly: number).flatMap { ServiceState(rawValue: $0) } ?? .draining
    }

    package static func decode(_ message: Ocr_V1_UpdateMessage) throws(PacketError) -> MemberUpdate {
        let status = try UInt8(exactly: message.status).flatMap(MemberStatus.init(rawValue:)).required("status")
        guard message.statusAgeSeconds == 0 || !status.isPresent else { throw .malformed("age of a status") }
        let update = MemberUpdate(
            identity: try decode(message.identity), incarnation: message.incarnation, status: status,
            accuser: try CoordinationCodec.optionalNode(message.accuser),
            facts: message.hasFacts ? try decode(message.facts) : nil, statusAgeSeconds: message.statusAgeSeconds)
        guard update.isConsistent else { throw .malformed("update that contradicts itself") }
        return update
    }

    package static func decode(_ message: Ocr_V1_LoadMessage) throws(PacketError) -> LoadRecord {
        guard message.workers <= Limits.workerCount, message.busy <= Limits.workerCount else {
            throw .malformed("number of workers")
        }
        return LoadRecord(
            node: try CoordinationCodec.node(message.node), boot: Boot(message.boot), version: message.version,
            ageMilliseconds: message.ageMilliseconds,
            metrics: LoadMetrics(
                workers: message.workers, busy: message.busy, backlog: message.backlog,
                secondsToDrain: message.hasSecondsToDrain ? message.secondsToDrain : nil,
                isAccepting: !message.isRefusing, isDraining: message.isDraining,
                drainDeadlineSeconds: message.hasDrainDeadlineSeconds ? message.drainDeadlineSeconds : nil,
                costPerHour: message.costPerHour, costSoFar: message.costSoFar))
    }

    static func label(_ text: String, _ part: String) throws(PacketError) -> String {
        guard text.utf8.count <= Limits.memberLabelByteCount else { throw .malformed(part) }
        return text
    }
}
