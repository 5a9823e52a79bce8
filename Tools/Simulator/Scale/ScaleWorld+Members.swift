// What nodes hear of each other, machines that come and go, and the clients that submit.

internal import ClusterModel
internal import Coordination
internal import Membership

extension ScaleWorld {
    // MARK: The oracle

    /// The truth of now, in order of the ids.
    func noteMembers() {
        let present = nodes.filter { !$0.isGone }.sorted { $0.id < $1.id }
        memberList = present.map { ClusterMember(id: $0.id, boot: Boot(1), serviceState: $0.serviceState) }
        memberViews = present.map { view(of: $0) }
    }

    /// Everybody hears of a change, each at a time of its own.
    func spread(_ delay: (Duration, Duration)) {
        noteMembers()
        for node in nodes where !node.isGone {
            queue.insert(.hearMembers(node.index), at: now + chance.uniform(delay.0, delay.1))
        }
    }

    /// Gives a node one second's load updates: those of a few random members.
    func hearLoads(_ node: ScaleNode) throws(LedgerError) {
        guard !node.isGone else { return }
        queue.insert(.hearLoads(node.index), at: now + .seconds(1))
        reviewHealth(of: node)
        var heard: [MemberLoad] = []
        for _ in 0..<ScalePlan.freshLoads {
            let other = nodes[chance.number(below: nodes.count)]
            guard !other.isGone, other !== node, !heard.contains(where: { $0.id == other.id }) else { continue }
            heard.append(MemberLoad(id: other.id, metrics: other.metrics(at: now), age: .zero))
        }
        guard !heard.isEmpty else { return }
        try hand(.loads(heard), to: node)
    }

    // MARK: Machines that are replaced

    /// One of the machines that serve gets notice.
    func giveNotice() throws(LedgerError) {
        let serving = nodes.filter { !$0.isGone && $0.serviceState == .serving }
        guard serving.count > 1 else { return }
        let node = serving[chance.number(below: serving.count)]
        node.serviceState = .draining
        node.noticeTime = now
        spread(ScalePlan.propagationTime)
        queue.insert(.cutOff(node.index), at: now + ScalePlan.notice)
        try hand(.drain(DrainDirective(mode: .leave, deadline: ScalePlan.drainDeadline)), to: node)
    }

    /// The drain has ended: the process leaves, and another machine comes.
    func leave(_ node: ScaleNode) {
        metrics.drains.add((now - (node.noticeTime ?? now)).inSeconds)
        replace(node, ScalePlan.propagationTime)
    }

    /// The machine ends whether it is safe or not.
    func cutOff(_ node: ScaleNode) {
        guard !node.isGone else { return }
        metrics.cutOff += 1
        replace(node, ScalePlan.deathDetectionTime)
    }

    private func replace(_ node: ScaleNode, _ delay: (Duration, Duration)) {
        silence(node)
        count(slots: -node.machine.slots)
        node.isGone = true
        node.inbox = []
        metrics.replaced += 1
        spread(delay)
        let fresh = addNode(node.machine)
        spread(ScalePlan.propagationTime)
        queue.insert(.hearLoads(fresh.index), at: now + chance.uniform(.zero, .seconds(1)))
        for (index, client) in clients.enumerated() where client.node == node.index {
            clients[index].node = fresh.index
            if let sent = client.sent { clients[index].next = sent.lowerBound }
            clients[index].sent = nil
            queue.insert(.submit(client: index), at: now + .seconds(2))
        }
    }

    // MARK: Clients

    func submit(_ index: Int) throws(LedgerError) {
        let client = clients[index]
        guard client.sent == nil, client.next < client.end else { return }
        let chunk = client.next..<min(client.end, client.next + Limits.submissionChunkCount)
        clients[index].sent = chunk
        let node = nodes[client.node]
        try hand(
            .submit(
                RequestID(UInt64(index + 1)), chunk.map { mix.submission($0, batch: batch, origin: node.id) }),
            to: node)
    }

    func take(_ reply: CoordinatorReply, to request: RequestID, from node: ScaleNode) throws(LedgerError) {
        guard case .submitted(let admission) = reply, request.rawValue > 0 else { return }
        let index = Int(request.rawValue - 1)
        guard clients[index].node == node.index, let sent = clients[index].sent else { return }
        clients[index].sent = nil
        // What was not answered for is submitted again: safe, because keys are the same.
        let isComplete = admission.unanswered == 0 && admission.refusal == nil
        clients[index].next = isComplete ? sent.upperBound : sent.lowerBound
        if isComplete { return try submit(index) }
        queue.insert(.submit(client: index), at: now + .seconds(1))
    }
}
