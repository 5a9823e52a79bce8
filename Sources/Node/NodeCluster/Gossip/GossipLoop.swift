// The thread that runs the membership core over a real socket (docs/internals/membership.md).
//
// Why a thread of its own: it must answer probes within milliseconds while every core is busy with recognition and the
// ledger's disk is slow. Nothing on it waits for anything but its socket.
//
// One turn: what was posted; every datagram that has arrived; only then the core's deadlines; then the effects in order.
// That is the contract of the core: a node that was held up reads its post before it judges others by its clock.

import ClusterModel
import Membership
import NodeSupport
import Synchronization
import SystemSupport
import Transport
import Wire

/// What the loop asks of the rest of the node; called on its thread, must not wait.
struct GossipHooks: Sendable {
    /// Effects that need TCP or the disk.
    var carryOut: @Sendable (MembershipEffect) -> Void
    var onEvent: @Sendable (MembershipEvent, Membership) -> Void
    /// After a turn in which a member has come, gone or changed.
    var onMembers: @Sendable ([MemberView]) -> Void
    /// After every turn.
    var onTurn: @Sendable (Membership, Instant) -> Void
    var onRefusal: @Sendable (DuplicateIdentity) -> Void
    /// Whether a datagram may be sent to an address.
    var maySend: @Sendable (GossipPacket, Endpoint) -> Bool = { _, _ in true }
}

/// Runs a `Membership` core on its own OS thread.
package final class GossipLoop: Sendable {
    /// A task that runs about once a second on the gossip thread. It must not block.
    package typealias PeriodicTask = @Sendable (Membership) -> Void

    private enum Item: Sendable {
        case periodicTask(PeriodicTask)
        case input(MembershipInput)
        case keyring(Keyring)
        /// Called with nil when the loop has ended.
        case inspect(@Sendable ((core: Membership, counts: DropCounts)?) -> Void)
    }

    private struct Shared {
        var items: [Item] = []
        var nextStream: UInt64 = 1
        /// Who waits for the core's reply to a peer's request; gets nil when the loop has ended.
        var replies: [StreamID: CheckedContinuation<MembershipEffect?, Never>] = [:]
        var hasEnded = false
    }

    /// The most datagrams that one turn handles before it reads the clock again.
    private static let turnDatagramCount = 4_096

    /// Periodic tasks run in the first turn after the lower bound, so they usually share a probe's wake-up.
    private static let periodicTaskInterval: ClosedRange<Duration> = .milliseconds(800)...(.milliseconds(1_200))

    private let socket: DatagramSocket
    private let hooks: GossipHooks
    private let shared = Mutex(Shared())
    private let ended = Latch<Void>()
    private let origin = ContinuousClock.now

    init(socket: DatagramSocket, hooks: GossipHooks) {
        self.socket = socket
        self.hooks = hooks
    }

    /// Starts the thread.
    ///
    /// - Parameter makeCore: called on it with the time that the core is to begin at.
    package func start(
        keyring: Keyring, cluster: ClusterIdentity, makeCore: @escaping @Sendable (Instant) -> Membership
    ) {
        OSThread.start("gossip") { [self] in
            run(makeCore(now), keyring: keyring, cluster: cluster)
            finish()
        }
    }

    package var now: Instant { Instant(nanoseconds: (ContinuousClock.now - origin).nanoseconds + 1) }

    // MARK: From other threads

    package func post(_ input: MembershipInput) { put(.input(input)) }

    /// Accepts and uses these keys from the next turn on.
    package func replace(keyring: Keyring) { put(.keyring(keyring)) }

    /// Runs a task on the gossip thread at once, and then about every second until the loop ends.
    package func add(periodicTask: @escaping PeriodicTask) { put(.periodicTask(periodicTask)) }

    /// Queues an input for the membership core from a periodic task. Unlike `post`, it does not wake the loop, which is
    /// already running.
    package func postFromPeriodicTask(_ input: MembershipInput) { shared.withLock { $0.items.append(.input(input)) } }

    private func put(_ item: Item) { _ = whileRunning { $0.items.append(item) } }

    /// Makes a change and wakes the thread. Returns false, without the change, if the loop has ended.
    private func whileRunning(_ change: (inout Shared) -> Void) -> Bool {
        let isRunning: Bool = shared.withLock { shared in
            if !shared.hasEnded { change(&shared) }
            return !shared.hasEnded
        }
        socket.wake()
        return isRunning
    }

    /// Reads the membership core between two turns. Returns nil after the loop has ended.
    package func inspect<Value: Sendable>(
        _ read: @escaping @Sendable (Membership, DropCounts) -> Value
    ) async -> Value? {
        await withCheckedContinuation { (continuation: CheckedContinuation<Value?, Never>) in
            let item = Item.inspect { state in continuation.resume(returning: state.map { read($0.core, $0.counts) }) }
            if !whileRunning({ $0.items.append(item) }) { continuation.resume(returning: nil) }
        }
    }

    /// The answer to a peer's half of an exchange.
    package func answer(_ state: StateExchange) async -> ExchangeReply {
        let effect: MembershipEffect? = await reply { .exchangeRequested($0, state) }
        return if case .replyToExchange(_, let reply) = effect { reply } else { .refused(.unavailable) }
    }

    /// The answer to a peer's probe over TCP; nil where a datagram would not have been answered either.
    package func answer(_ probe: GossipPacket) async -> GossipPacket? {
        if case .replyToProbe(_, let packet) = await reply(to: { .probeRequested($0, probe) }) { packet } else { nil }
    }

    private func reply(to request: (StreamID) -> MembershipInput) async -> MembershipEffect? {
        await withCheckedContinuation { continuation in
            let isQueued: Bool = whileRunning { shared in
                // Numbers of peers' requests have the top bit set, so that they never meet those that the core gives.
                let stream = StreamID(1 << 63 | shared.nextStream)
                shared.nextStream += 1
                shared.replies[stream] = continuation
                shared.items.append(.input(request(stream)))
            }
            if !isQueued { continuation.resume(returning: nil) }
        }
    }

    /// Says good-bye and returns when that is done and the thread has ended.
    ///
    /// - Parameter comesBack: the node keeps its data and will be started again.
    package func leave(comesBack: Bool = false) async {
        post(comesBack ? .leaveForRestart : .leave)
        await ended.wait()
    }

    // MARK: On the thread

    private func run(_ first: consuming Membership, keyring: Keyring, cluster: ClusterIdentity) {
        var core: Membership = first
        var counts = DropCounts()
        var sealer = GossipSealer(keyring: keyring, cluster: cluster, identity: core.identity)
        var opener = GossipOpener(keyring: keyring, cluster: cluster)
        var primary = keyring.primary
        var effects: [MembershipEffect] = []
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Limits.datagramByteCount + 1, alignment: 8)
        defer { buffer.deallocate() }
        // Addresses whose latest datagram was sealed with another key than the one in use.
        var lagging: [Endpoint: ClusterKey] = [:]
        var periodicTasks: [PeriodicTask] = []
        var lastPeriodicTasks = now
        while true {
            for item in shared.withLock({ exchange(&$0.items, with: []) }) {
                switch item {
                case .input(let input): core.handle(input, at: now, into: &effects)
                case .keyring(let keyring):
                    sealer.replace(keyring: keyring)
                    opener.replace(keyring: keyring)
                    primary = keyring.primary
                    lagging = [:]
                case .inspect(let read): read((core, counts))
                case .periodicTask(let periodicTask):
                    periodicTasks.append(periodicTask)
                    periodicTask(core)
                }
            }
            receive(into: buffer, &core, &counts, &opener, &effects) { source, key in
                if key == primary {
                    if !lagging.isEmpty { lagging[source] = nil }
                } else if lagging.count < Limits.memberCount {
                    lagging[source] = key
                }
            }
            let time = now
            if let due = core.nextDeadline, due <= time { core.handle(.timer, at: time, into: &effects) }
            for effect in effects where !carryOut(effect, core, &sealer, lagging) { return }
            let isChanged = effects.contains { if case .event(let event) = $0 { event.changesMembers } else { false } }
            if isChanged { hooks.onMembers(core.members) }
            effects.removeAll(keepingCapacity: true)
            hooks.onTurn(core, time)
            if time - lastPeriodicTasks >= Self.periodicTaskInterval.lowerBound {
                lastPeriodicTasks = time
                for periodicTask in periodicTasks { periodicTask(core) }
            }
            guard shared.withLock({ $0.items.isEmpty }) else { continue }
            let latest = lastPeriodicTasks + Self.periodicTaskInterval.upperBound
            socket.wait(timeout: max(.zero, min(core.nextDeadline ?? latest, latest) - now))
        }
    }

    private func receive(
        into buffer: UnsafeMutableRawBufferPointer, _ core: inout Membership, _ counts: inout DropCounts,
        _ opener: inout GossipOpener, _ effects: inout [MembershipEffect],
        onKey: (Endpoint, ClusterKey) -> Void
    ) {
        for _ in 0..<Self.turnDatagramCount {
            guard let (count, source) = socket.receive(into: buffer) else { return }
            do throws(DroppedDatagram) {
                guard count <= Limits.datagramByteCount else { throw .oversize }
                let packet = try opener.open(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
                if let key = opener.latestKey { onKey(source, key) }
                core.handle(.datagram(packet, from: source), at: now, into: &effects)
            } catch {
                counts.note(error)
            }
        }
    }

    /// Returns false when the loop has to end.
    private func carryOut(
        _ effect: MembershipEffect, _ core: Membership, _ sealer: inout GossipSealer,
        _ lagging: [Endpoint: ClusterKey]
    ) -> Bool {
        switch effect {
        case .send(let packet, let endpoint):
            let bytes = sealer.seal(packet, with: lagging[endpoint])
            if hooks.maySend(packet, endpoint) { socket.send(bytes, to: endpoint) }
        case .replyToExchange(let stream, _), .replyToProbe(let stream, _):
            shared.withLock { $0.replies.removeValue(forKey: stream) }?.resume(returning: effect)
        case .event(let event): hooks.onEvent(event, core)
        case .raiseBoot:
            sealer.replace(identity: core.identity)
            hooks.carryOut(effect)
        case .probeOverStream, .exchange, .remember: hooks.carryOut(effect)
        case .refuseToRun(let duplicate):
            hooks.onRefusal(duplicate)
            return false
        case .left: return false
        }
        return true
    }

    /// Answers everybody who still waits.
    private func finish() {
        let left: Shared = shared.withLock { exchange(&$0, with: Shared(hasEnded: true)) }
        for case .inspect(let read) in left.items { read(nil) }
        for continuation in left.replies.values { continuation.resume(returning: nil) }
        ended.set(())
        socket.close()
    }
}

extension MembershipEvent {
    /// Whether the event changes the member list: the identity, presence or service state of any member.
    var changesMembers: Bool {
        switch self {
        case .appeared, .restarted, .died, .departed, .forgotten, .serviceStateChanged, .healthChanged, .moved, .joined:
            true
        case .suspected, .cleared, .refuted, .paused, .refreshed, .datagramsBlocked, .datagramsFlow, .joinFailed,
            .joinRefused, .rejected, .identityChallenged, .tableFull:
            false
        }
    }
}
