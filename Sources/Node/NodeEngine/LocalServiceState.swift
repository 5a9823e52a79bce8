// Decides whether this node announces itself as serving, draining or failing. The drain, the step loop and the health
// core each supply one part of that state, and none may overwrite another's part.

import ClusterModel
import Coordination
import Membership
import NodeCluster
import NodeCore
import Synchronization

/// This node's service state and health report, which it gossips again after every change.
package final class LocalServiceState: Sendable {
    private struct State {
        var isDraining = false
        var isFailing = false
        var symptom: MemberSymptom?
        var health: NodeHealth?
        var nextReview = Instant.origin
    }

    private let state = Mutex(State())
    let cluster = ClusterReference()

    package func note(isDraining: Bool) { change { $0.isDraining = isDraining } }

    /// Whether writing to the ledger fails.
    package func note(isFailing: Bool) { change { $0.isFailing = isFailing } }

    /// Reports a fault of this machine, or with nil its end. The node is passed over a few seconds later.
    package func note(symptom: MemberSymptom?) { state.withLock { $0.symptom = symptom } }

    /// Runs the health core if that is due. Called after every turn of the gossip thread, which never waits for the disk.
    package func review(_ loop: StepLoop, _ membership: Membership, at now: Instant) {
        state.withLock { state in
            guard now >= state.nextReview, cluster.value != nil else { return }
            // Turns are irregular: half the interval keeps the average below it.
            state.nextReview = now + NodeHealth.reviewInterval / 2
            let signs = HealthObservations(
                runningStep: loop.runningStep, links: loop.snapshot?.links ?? LinkReport(), symptom: state.symptom,
                isStarved: membership.isStarved)
            var health = state.health ?? NodeHealth(node: membership.identity.id)
            let verdict = health.review(signs, members: membership.members, at: now)
            state.health = health
            if verdict != nil { announce(state) }
        }
    }

    private func change(_ edit: (inout State) -> Void) {
        state.withLock { state in
            edit(&state)
            announce(state)
        }
    }

    /// Called under the lock, so that the latest change is the last to be announced.
    private func announce(_ state: State) {
        guard let gossip = cluster.value?.loop else { return }
        let verdict = state.health?.verdict ?? HealthVerdict()
        gossip.post(.health(state.isFailing ? MemberHealth(symptom: .unwritableLedger) : verdict.health))
        // A draining node takes nothing in whether it is healthy or not, and its departure is what the others act on.
        let isAside = state.isFailing || verdict.isPassedOver
        gossip.post(.serviceState(state.isDraining ? .draining : isAside ? .failing : .serving))
    }
}
