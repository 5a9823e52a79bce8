// The context that the coordinator passes to its handlers during one call: the time, the ledger and the effects.

import ClusterModel

/// The time of a step, the ledger inside the caller's transaction, and what is to happen after its commit.
struct Step<StepLedger: Ledger> {
    let now: Instant
    let ledger: StepLedger
    /// In the order in which they are carried out.
    var effects: [CoordinatorEffect]

    /// Takes over the caller's effects, so that appending to them copies nothing; `giveBack` returns them.
    init(now: Instant, ledger: StepLedger, taking effects: inout [CoordinatorEffect]) {
        self.now = now
        self.ledger = ledger
        self.effects = effects
        effects = []
    }

    /// Tells the shell what has happened.
    mutating func report(_ event: CoordinatorEvent) { effects.append(.event(event)) }

    /// Answers a client.
    mutating func reply(_ reply: CoordinatorReply, to request: RequestID) { effects.append(.reply(request, reply)) }

    /// Returns all effects to the caller, also those of a call that throws: some are carried out without a commit.
    mutating func giveBack(_ effects: inout [CoordinatorEffect]) {
        effects = self.effects
        self.effects = []
    }
}

extension Dictionary where Key: Comparable {
    /// In the order of the keys: steps of the same inputs have the same effects.
    var inOrder: [Element] { sorted { $0.key < $1.key } }
}
