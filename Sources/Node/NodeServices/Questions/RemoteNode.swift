// Other nodes: as operators name them, and as commands and questions are passed on to them.

import ClusterModel
import Membership
import NodeCore
import NodeEngine
import Synchronization
import Transport
import Wire

/// Another node that a command is passed on to.
struct RemoteNode: Sendable {
    let member: MemberView
    let clients: PeerClients

    /// Longest silence of a node that answers with a stream.
    static let silence = Duration.seconds(60)
    /// How long a call to another node may take, unless the caller sets a timeout.
    static let defaultTimeout = Duration.seconds(10)

    var name: String { member.facts.name }

    /// Asks the node; what it refuses is thrown as it said it.
    func ask<Call: PeerCall>(
        _ call: Call.Type, _ request: Call.Input, timeout: Duration = defaultTimeout
    ) async throws -> Call.Output {
        try await answer(
            clients.ask(
                call, request, at: member.facts.endpoint, member: member.identity.id, timeout: timeout))
    }

    /// Takes what the node answers, message by message.
    func follow<Call: PeerCall>(
        _ call: Call.Type, _ request: Call.Input, receive: @escaping @Sendable (Call.Output) async throws -> Void
    ) async throws {
        try await answer(
            clients.follow(
                call, request, at: member.facts.endpoint, member: member.identity.id, silence: Self.silence,
                receive: receive))
    }

    func lookup(_ keys: [JobKey], withResult: Bool) async throws -> [Ocr_V1_JobDetail] {
        try await ask(PeerMethod.LookUp.self, Ocr_V1_PeerLookUpRequest(keys, withResult: withResult)).jobs
    }

    func checkSink(of batch: BatchID, _ check: SinkCheck, timeout: Duration) async throws -> Ocr_V1_FindingMessage {
        var request = Ocr_V1_CheckSinkRequest()
        (request.batch, request.generation, request.check) = (batch.name, batch.generation, check.rawValue)
        return try await ask(PeerMethod.CheckSink.self, request, timeout: timeout)
    }

    /// Its next jobs of a sample.
    func sample(_ request: Ocr_V1_PeerSampleRequest, timeout: Duration) async throws -> SamplePage {
        let response = try await ask(PeerMethod.SampleShards.self, request, timeout: timeout)
        return SamplePage(
            jobs: try response.jobs.map { try SampleCodec.decode($0) }, reusedAfter: response.reusedAfter,
            isLast: response.jobs.count < Int(request.limit))
    }

    /// Has a job recognised there; `working` when it broke off.
    func recognise(_ question: RecogniseQuestion) async throws -> RecogniseReply {
        let last = Mutex(RecogniseReply.working)
        try await follow(PeerMethod.Recognise.self, SampleCodec.encode(question)) { message in
            let reply = try SampleCodec.decode(message, known: question.knownDigest)
            last.withLock { $0 = reply }
        }
        return last.withLock { $0 }
    }

    /// What the other node said to a person, else why it said nothing.
    private func answer<Value>(_ result: Result<Value, PeerFailure>) throws -> Value {
        switch result {
        case .success(let value): return value
        case .failure(let failure):
            if let answer = failure.answer { throw answer }
            throw OperationError(
                "node \(name): \(failure.message)", hint: "see `node status`", code: "node-unreachable")
        }
    }
}

extension [RemoteNode] {
    /// The first of these nodes to confirm that it can read the sink of a batch; nil if all deny it.
    func locateSink(of batch: BatchID, timeout: Duration) async throws -> (peer: RemoteNode, finding: Finding)? {
        try await withThrowingTaskGroup(of: (RemoteNode, Finding).self) { group in
            for peer in self {
                group.addTask { (peer, try await peer.checkSink(of: batch, .locate, timeout: timeout).value) }
            }
            defer { group.cancelAll() }
            var failure: (any Error)?
            while let result = await group.nextResult() {
                switch result {
                case .success(let (peer, finding)): if finding.state == .proved { return (peer, finding) }
                case .failure(let error): failure = error
                }
            }
            // The peer that did not answer may be the one that has the mount.
            if let failure { throw failure }
            return nil
        }
    }
}

extension NamedNode {
    init(_ member: MemberView) {
        self.init(
            name: member.facts.name, id: member.identity.id.description, isPresent: member.status.isPresent)
    }
}

/// A node as an operator names it.
struct NamedNode: Hashable, Sendable {
    let name: String
    /// 32 hexadecimal digits.
    let id: String
    /// Whether it is there; false for one that is dead or has left.
    var isPresent = true

    /// The node of that id or name, or the only one whose id begins so.
    ///
    /// Throws `OperationError` when none or more than one is meant.
    static func find(_ text: String, among nodes: [NamedNode]) throws -> NamedNode {
        let wanted = text.lowercased()
        var found = nodes.filter { $0.id == wanted }
        if found.isEmpty { found = nodes.filter { $0.name == text } }
        // A recreated machine has the same name as the one that is gone.
        if found.count > 1, found.contains(where: \.isPresent) { found = found.filter(\.isPresent) }
        if found.isEmpty, !wanted.isEmpty { found = nodes.filter { $0.id.hasPrefix(wanted) } }
        guard let node = found.first else {
            let names = nodes.prefix(8).map(\.name).joined(separator: ", ")
            throw OperationError.notFound("there is no node \(text)", hint: "nodes: \(names)")
        }
        // Names are labels: two nodes may have the same.
        guard found.count == 1 else {
            throw OperationError(
                "\(found.count) nodes are called \(text)",
                hint: "specify one by its ID: \(found.prefix(5).map(\.id).joined(separator: ", "))", code: "ambiguous")
        }
        return node
    }
}
