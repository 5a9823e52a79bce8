// Workers outside the queue: they recognise single images as a node would, with its limits, sandbox and prefetching,
// but record nothing in a ledger. `node plan` and `node verify` use them for samples, and the dashboard for page
// images.
//
//     waiting ──a worker is free──▶ running ──▶ ended
//        │                            │ ▲
//        └───────── cancelled ────────┘ └── interrupted in another one's place, or its slot closes: waiting again
//
// Invariant: every request is answered exactly once.

import ClusterModel
import ImageSources
import Synchronization
import Wire
import WorkerMain
import WorkerPool

package final class SampleWorkers: Sendable {
    /// Told how a request ended, and on which slot; nil where it never began. On a slot's thread, or on that of `cancel` or
    /// `stop`; it may ask for more.
    package typealias End = @Sendable (SlotIndex?, WorkOutcome) -> Void

    /// What is made of an image.
    package enum Product: Hashable, Sendable {
        case texts, pictures, lines

        fileprivate var arguments: [String] {
            switch self {
            case .texts: []
            case .pictures: [PictureWorker.argument]
            case .lines: [LineWorker.argument]
            }
        }
    }

    private struct Request {
        let assignment: Assignment
        let end: End
        var isCancelled = false

        func isOf(_ other: Assignment) -> Bool { assignment.key == other.key && assignment.epoch == other.epoch }
    }

    private struct State {
        var free: [SlotIndex]
        /// Slots whose workers cannot start. They keep trying, but get no requests.
        var closed: Set<SlotIndex> = []
        var waiting: [Request] = []
        var running: [SlotIndex: Request] = [:]
        /// Nil before the start and after the stop.
        var pool: WorkerPool?
    }

    /// Failed starts of a worker in a row, after which its slot is closed.
    private static let startLimit: Int = 4

    private let configuration: WorkerPoolConfiguration
    private let product: Product
    private let prefetcher: SourcePrefetcher
    private let fallbackEngines: FallbackEngines?
    private let state: Mutex<State>

    /// - Parameters:
    ///   - node: named in the results.
    ///   - prefetchBytes: memory for images on their way.
    ///   - fallbackEngines: for requests whose profile names one.
    package init(
        _ configuration: WorkerPoolConfiguration, node: NodeID, resolver: SourceResolver, prefetchBytes: Int,
        product: Product = .texts, fallbackEngines: FallbackEngines? = nil
    ) {
        self.fallbackEngines = fallbackEngines
        var configuration = configuration
        configuration.arguments = ["worker", node.description] + product.arguments
        self.configuration = configuration
        self.product = product
        prefetcher = SourcePrefetcher(resolver, budgetBytes: prefetchBytes)
        state = Mutex(State(free: (0..<configuration.slots).reversed().map { SlotIndex($0) }))
    }

    package var slotCount: Int { configuration.slots }

    /// The CPU time that the workers of a slot have used since the start.
    package func cpuSeconds(of slot: SlotIndex) -> Double? {
        state.withLock { $0.pool }?.statistics()[slot.rawValue].cpuSeconds
    }

    /// Once.
    package func start() {
        let pool = WorkerPool(
            configuration,
            openSource: { [prefetcher] assignment in
                prefetcher.open(assignment).map { $0.opened(for: assignment) }
            },
            validate: { [product] stored in
                // Lines are checked when they are decoded.
                guard product == .texts else { return product == .lines || PictureWorker.isPicture(stored) }
                return (try? ResultCodec.decode(stored.body)).map { ResultCodec.digest(of: $0) == stored.digest }
                    ?? false
            },
            onOutcome: { [self] slot, assignment, outcome, _ in end(assignment, outcome, on: slot) },
            onEvent: { [self] in note($0) },
            onPicture: { [fallbackEngines] in fallbackEngines?.take($0, page: $1, $2) },
            complete: { [fallbackEngines] in fallbackEngines?.complete($0, $1) ?? $1 })
        state.withLock { $0.pool = pool }
        prefetcher.start()
        pool.start()
    }

    /// Gives back what runs and what waits, and ends the workers. Blocks: never call it on the cooperative pool, or from an
    /// `End`.
    package func stop() {
        let (pool, waiting) = state.withLock { ($0.pool.take(), exchange(&$0.waiting, with: [])) }
        for request in waiting { request.end(nil, .returned) }
        prefetcher.stop()
        fallbackEngines?.stop(after: .zero)
        pool?.stop(deadline: .zero)
    }

    /// Recognises an image as soon as a worker is free; its bytes are fetched while it waits. Returns at once.
    ///
    /// - Parameter assignment: its key and epoch together are those of no other request that is under way.
    package func recognise(_ assignment: Assignment, then end: @escaping End) {
        prefetcher.expect(assignment)
        let isStopped = state.withLock { state in
            if state.pool != nil { state.waiting.append(Request(assignment: assignment, end: end)) }
            return state.pool == nil
        }
        if isStopped { end(nil, .returned) } else { advance() }
    }

    /// Nobody wants it any more: it ends as `returned`, unless another end comes first.
    package func cancel(_ assignment: Assignment) {
        let (waiting, slot, pool) = state.withLock { state -> (Request?, SlotIndex?, WorkerPool?) in
            if let index = state.waiting.firstIndex(where: { $0.isOf(assignment) }) {
                return (state.waiting.remove(at: index), nil, nil)
            }
            let slot = state.running.first { $0.value.isOf(assignment) }?.key
            if let slot { state.running[slot]?.isCancelled = true }
            return (nil, slot, state.pool)
        }
        if let waiting {
            prefetcher.discard(assignment)
            waiting.end(nil, .returned)
        }
        // A slot that waits for an image hears of nothing else.
        if let slot, let running = pool?.interrupt(slot) { prefetcher.discard(running) }
    }

    private func note(_ event: WorkerEvent) {
        switch event {
        case .started(let slot, _, _, _):
            if state.withLock({ $0.closed.remove(slot) }) != nil { advance() }
        case .startFailed(let slot, let failure, let count, _):
            if count >= Self.startLimit { close(slot, because: failure) }
        case .died, .recycled, .fastEngineTurnedOff: break
        }
    }

    /// Lets the request of a slot wait for another. If all are closed, requests fail: unlike jobs, they have no other node to
    /// go to.
    private func close(_ slot: SlotIndex, because failure: Failure) {
        let pool: WorkerPool? = state.withLock { state in
            state.closed.insert(slot)
            return state.pool
        }
        pool?.interrupt(slot)
        let hopeless: [Request] = state.withLock { state in
            state.closed.count == slotCount ? exchange(&state.waiting, with: []) : []
        }
        for request in hopeless {
            prefetcher.discard(request.assignment)
            request.end(nil, .failed(Failure(.workerCrashed, "no worker can be started: \(failure.detail)")))
        }
    }

    /// Hands what waits to workers that are free.
    private func advance() {
        while true {
            let next = state.withLock { state -> (Assignment, SlotIndex, WorkerPool)? in
                guard let pool = state.pool, !state.waiting.isEmpty,
                    let index = state.free.lastIndex(where: { [closed = state.closed] in !closed.contains($0) })
                else { return nil }
                let slot: SlotIndex = state.free.remove(at: index)
                let request: Request = state.waiting.removeFirst()
                state.running[slot] = request
                return (request.assignment, slot, pool)
            }
            guard let (assignment, slot, pool) = next else { return }
            pool.assign(assignment, to: slot)
            // A cancellation just before this found nothing in the slot to interrupt.
            if state.withLock({ $0.running[slot].map { $0.isCancelled && $0.isOf(assignment) } }) == true {
                cancel(assignment)
            }
        }
    }

    private func end(_ assignment: Assignment, _ outcome: WorkOutcome, on slot: SlotIndex) {
        prefetcher.discard(assignment)
        let ended = state.withLock { state -> Request? in
            let request = state.running.removeValue(forKey: slot)
            state.free.append(slot)
            // Interrupted while the one that was meant had just ended, or because its slot was closed.
            if let request, outcome == .returned, !request.isCancelled, state.pool != nil {
                state.waiting.insert(request, at: 0)
                return nil
            }
            return request
        }
        ended?.end(slot, outcome)
        advance()
    }
}
