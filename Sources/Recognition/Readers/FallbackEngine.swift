// One fallback OCR engine ("reader") of this node. Sends pages to the engine's program or endpoint, caches the
// responses, tracks their cost, and backs off while the engine cannot read any page.
//
//     working ──cannot read any page──▶ resting ──backoff ends──▶ working
//
// While the engine rests, jobs that need it go to other nodes or stay pending.
//
// No status tells whether a page or the engine is at fault, so an empty page is sent after a failure. If that probe fails
// too, the engine rests and no page is blamed. A page that keeps failing between successful probes is given up.

internal import ClusterModel
import FoundationEssentials
import Glibc
internal import ObjectStorage
import Synchronization

/// The page counts, total cost and current problem of one fallback engine. Pages are counted from the node's start.
package struct ReaderMetrics: Hashable, Sendable {
    /// Pages that it has read, and those of which it found no text.
    package var pageCount = 0
    package var failedCount = 0
    /// Pages that it reads now.
    package var runningCount = 0
    /// What it has cost on this machine since it was first used, in millionths of a dollar.
    package var spentMicros = 0
    /// Why the engine is unavailable, or its last failure if it has read no page since. Nil while it works.
    package var problem: String?
}

/// A fallback OCR engine, which rereads low-confidence pages through a local program or an HTTP endpoint.
package final class FallbackEngine: Sendable {
    private enum Source: Sendable {
        /// The engine is a local program, which runs in a pool of processes.
        case readerPool(ReaderPool)
        case endpoint(EndpointReader)
        /// Its description cannot be used.
        case unusable(ReaderFailure)
    }

    private struct State {
        var metrics = ReaderMetrics()
        var restsUntil: ContinuousClock.Instant?
        /// The failure that caused the current or last backoff. Nil once the engine has answered again.
        var problem: ReaderFailure?
        /// Failures of the reader, not of a page, in a row.
        var failures = 0
        /// Pages that wait after a failure, by the names of their answers. Such a page may be what took the engine down.
        var suspects: [String: Suspect] = [:]
        /// Whether the latest page was given up although the server had asked it to come back later.
        var hasIgnoredWait: Bool = false
    }

    private struct Suspect {
        var failure: ReaderFailure
        /// Each failure but the first came right after a successful probe.
        var failureCount: Int
    }

    private static let rest = Duration.seconds(15)
    private static let longestRest = Duration.seconds(300)
    /// A page at which it fails so often while it works is given up.
    private static let blamingFailures = 3
    /// The number of pages read between two sweeps of the response cache.
    private static let tidyInterval = 1_000

    package let definition: ReaderDefinition
    private let source: Source
    private let spending: SpendingTracker
    private let responseCache: ResponseCache?
    private let now: @Sendable () -> ContinuousClock.Instant
    /// Of as many pages as it reads at the same time.
    private let turns: EndpointGates
    /// Suspects are retried one at a time, so that a page that breaks the server gets no other page blamed.
    private let retryTurns: EndpointGates = EndpointGates(limit: 1)
    private let state = Mutex(State())

    /// - Parameters:
    ///   - start: how its program is started; nil is by way of the node's binary.
    ///   - directory: where it keeps what it has cost, and answers; nil keeps nothing.
    ///   - emptyPage: a file with `EmptyPage` that its program may read.
    package init(
        _ definition: ReaderDefinition, start: ReaderStart? = nil, directory: String?, emptyPage: String = "/dev/null",
        conditions: EndpointConditions = EndpointConditions()
    ) {
        switch definition.access {
        case .command where definition.parallelCount < 1:
            source = .unusable(ReaderFailure.unusable("there is not enough memory for it alongside the workers"))
        case .command(let command):
            source = .readerPool(ReaderPool(definition, start ?? ReaderStart(command), emptyPage: emptyPage))
        case .endpoint(let endpoint):
            source =
                EndpointReader(definition, endpoint, conditions).map { .endpoint($0) }
                ?? .unusable(ReaderFailure.unusable("\(endpoint.url) is not an http:// or https:// URL"))
        }
        self.definition = definition
        now = conditions.retry.now
        turns = EndpointGates(limit: max(definition.parallelCount, 1))
        responseCache = directory.map { ResponseCache(directory: "\($0)/\(definition.name).answers") }
        spending = SpendingTracker(
            file: directory.map { "\($0)/\(definition.name).spent" }, limit: definition.spendingLimit)
    }

    /// A snapshot of the engine's page counts, cost and current problem.
    package var metrics: ReaderMetrics {
        var metrics = state.withLock { $0.metrics }
        metrics.spentMicros = spending.micros
        metrics.problem = (refusal ?? state.withLock { $0.problem })?.text
        return metrics
    }

    /// Whether pages may be given to it now.
    package var isWorking: Bool { refusal == nil }

    /// Why no page may be given to it now; nil while it works.
    private var refusal: ReaderFailure? {
        if case .unusable(let failure) = source { return failure }
        if spending.isAtLimit { return Self.atLimit }
        return state.withLock { state in
            guard let end = state.restsUntil, end > now() else { return nil }
            return state.problem
        }
    }

    private static let atLimit = ReaderFailure(
        .spent, "the spending limit is reached ([readers] spending_limit)", isOfReader: true)

    /// The text of a page. Ends early when its task is cancelled.
    package func read(_ page: ReaderPage) async throws(ReaderFailure) -> PageReading {
        let name = await responseCache?.name(of: page, askedBy: fingerprint)
        if let name, let known = await responseCache?.answer(name, for: page.job) {
            var reading = try known.get()
            if let payer = reading.payer, payer != page.owner { reading.costMicros = 0 }
            return reading
        }
        // A page that waits for its turn has not begun: its time has not, and nobody has paid for it.
        guard let turn = await turns.enter(definition.name) else { throw .givenUp }
        defer { withExtendedLifetime(turn) {} }
        if let refusal { throw refusal }
        state.withLock { $0.metrics.runningCount += 1 }
        let began = now()
        var cost = 0
        let outcome: Result<PageReading, ReaderFailure>
        var milliseconds: Int { Int(clamping: (now() - began).nanoseconds / 1_000_000) }
        do throws(ReaderFailure) {
            var reading = try await read(page, named: name ?? page.path) { micros in
                cost += micros
                spending.add(micros)
            }
            (reading.costMicros, reading.milliseconds, reading.payer) = (cost, milliseconds, page.owner)
            outcome = .success(reading)
        } catch {
            var failure: ReaderFailure = error
            (failure.costMicros, failure.milliseconds) = (cost, milliseconds)
            outcome = .failure(failure)
        }
        note(outcome)
        if let responseCache, let name, outcome.isFinal {
            await responseCache.keep(outcome, as: name, for: page.job)
            if case .success = outcome, metrics.pageCount % Self.tidyInterval == 1 { await responseCache.tidy() }
        }
        return try outcome.get()
    }

    /// Asks until the page is read, the page is to blame, or a probe shows that the engine is.
    private func read(_ page: ReaderPage, named name: String, paid: (Int) -> Void) async throws(ReaderFailure)
        -> PageReading
    {
        var suspect: Suspect? = state.withLock { $0.suspects.removeValue(forKey: name) }
        var hasFailed = false
        while true {
            let turn: EndpointPermit? = suspect == nil ? nil : await retryTurns.enter(definition.name)
            defer { withExtendedLifetime(turn) {} }
            if let suspect {
                let failure: ReaderFailure = suspect.failure
                try await probe(after: suspect, named: name, paid: paid)
                if hasFailed, !failure.isOfReader { throw failure }
                if suspect.failureCount >= Self.blamingFailures {
                    state.withLock { $0.hasIgnoredWait = failure.wait != nil }
                    throw ReaderFailure(failure.kind, "repeated failures on this page only: \(failure.message)")
                }
            }
            do throws(ReaderFailure) {
                return try await ask(page, paid: paid)
            } catch {
                guard error.needsProbe else { throw error }
                // If the next page is told to wait as well, a quota has room for probes but not for pages.
                if error.wait != nil, state.withLock({ exchange(&$0.hasIgnoredWait, with: false) }) { throw error }
                suspect = Suspect(failure: error, failureCount: (suspect?.failureCount ?? 0) + 1)
                hasFailed = true
            }
        }
    }

    /// Throws if the engine cannot read an empty page either, and then remembers the suspect.
    private func probe(after suspect: Suspect, named name: String, paid: (Int) -> Void) async throws(ReaderFailure) {
        do throws(ReaderFailure) {
            if let refusal { throw refusal }
            switch source {
            case .unusable(let failure): throw failure
            case .endpoint(let reader): try await reader.probe(isExact: suspect.failure.kind == .rejected, paid: paid)
            case .readerPool(let readerPool): try await readerPool.probe()
            }
            state.withLock { ($0.failures, $0.restsUntil, $0.problem) = (0, nil, nil) }
        } catch {
            // At once, so that the pages that wait for their turn send no further probes.
            if error.isOfReader { rest(after: error) }
            state.withLock { state in
                if state.suspects.count >= ReaderLimits.suspectCount { state.suspects = [:] }
                state.suspects[name] = suspect
            }
            throw error
        }
    }

    /// Finds out whether it could read a page; throws why not. Starts no program.
    package func check() async throws(ReaderFailure) {
        switch source {
        case .endpoint(let reader): try await reader.check()
        case .unusable(let failure): throw failure
        case .readerPool:
            // Whether it starts is found out with the first page.
            guard case .command(let command) = definition.access, let program = command.arguments.first,
                access(program, X_OK) == 0
            else {
                throw .unusable("its program does not exist, or is not executable")
            }
        }
    }

    /// Gives back what it reads, and ends its processes.
    package func stop() { if case .readerPool(let readerPool) = source { readerPool.stop() } }

    /// All that decides an answer besides the page.
    private var fingerprint: String {
        switch definition.access {
        case .command(let command): command.arguments.joined(separator: "\n")
        case .endpoint(let endpoint):
            "\(endpoint.url)\n\(endpoint.model)\n\(endpoint.dialect.fingerprint)"
        }
    }

    private func ask(_ page: ReaderPage, paid: (Int) -> Void) async throws(ReaderFailure) -> PageReading {
        switch source {
        case .unusable(let failure): throw failure
        case .endpoint(let reader): return try await reader.read(page, paid: paid)
        case .readerPool(let readerPool):
            let reading = try await readerPool.read(page)
            paid(definition.price.micros())
            return reading
        }
    }

    private func note(_ outcome: Result<PageReading, ReaderFailure>) {
        if case .failure(let failure) = outcome, failure.isOfReader { rest(after: failure) }
        state.withLock { state in
            state.metrics.runningCount -= 1
            if case .success = outcome {
                state.metrics.pageCount += 1
                (state.failures, state.restsUntil, state.problem, state.hasIgnoredWait) = (0, nil, nil, false)
            } else if outcome.isFinal {
                state.metrics.failedCount += 1
            }
        }
    }

    /// Backs off. Failures during a backoff belong to the same outage, and do not double it.
    private func rest(after failure: ReaderFailure) {
        let now = now()
        state.withLock { state in
            if state.restsUntil ?? now <= now { state.failures += 1 }
            let rest = min(Self.rest * (1 << min(state.failures - 1, 5)), Self.longestRest)
            state.restsUntil = max(state.restsUntil ?? now, now + max(rest, failure.wait ?? .zero))
            state.problem = failure
        }
    }
}

extension Result<PageReading, ReaderFailure> {
    /// Whether the page needs no other answer: it was read, or will not be.
    fileprivate var isFinal: Bool {
        switch self {
        case .success: true
        case .failure(let failure): !failure.isOfReader && failure.kind != .cancelled
        }
    }
}
