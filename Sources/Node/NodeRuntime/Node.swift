// A node: puts the parts together, runs until it is asked to stop, takes them apart in the right order.
//
// Order of the end: no more claims; slots finish or give back; the ledger takes their results and closes; the others are
// told; the admin socket loses its name, and the data directory its lock, so that another node may start there; its
// connections close last, so that `node drain` hears how it ended.

import CShims
import ClusterModel
import Coordination
import GRPCCore
import GRPCNIOTransportHTTP2
import Glibc
import Ledger
import Logging
import NodeCluster
import NodeEngine
import NodeServices
import NodeSupport
import ServiceLifecycle
import SystemSupport
import Transport
import WorkerPool

package struct Node: Sendable {
    private let options: NodeOptions
    private let logger: Logger
    private let makeExecutor: SlotExecutorFactory?
    private let frontEnd: FrontEndFactory?

    /// Longest path of a Unix socket (sun_path, with its final zero).
    private static let socketPathByteCount = 108
    /// How long streams that follow progress may stay open during shutdown.
    private static let streamTimeout = Duration.seconds(3)

    /// - Parameter makeExecutor: makes what runs the jobs instead of worker processes; for measurements.
    package init(
        _ options: NodeOptions, logger: Logger, frontEnd: FrontEndFactory? = nil,
        makeExecutor: SlotExecutorFactory? = nil
    ) {
        var options = options
        // A node that was told to join and has not found its cluster yet resumes the search.
        if options.seeds.isEmpty { options.seeds = ClusterFiles.seeds(directory: options.dataDirectory) }
        self.options = options
        self.logger = logger
        self.makeExecutor = makeExecutor
        self.frontEnd = frontEnd
    }

    /// Runs the node. Throws `OperationError` when it could not start or had to end.
    ///
    /// - Parameter abort: called on another thread when the shutdown hangs beyond its deadline; ends the process without waiting
    ///   for anything, with the failure's exit status or with 0.
    package func run(abort: @escaping @Sendable (OperationError?) -> Void = { _exit($0?.kind.exitStatus ?? 0) })
        async throws
        -> NodeEnd
    {
        // glibc gives threads heaps of their own, each of which keeps what it had at its fullest. A node's threads seldom
        // allocate at the same time: with one heap it has 30 MB less after 100,000 jobs, at the same rate.
        use_one_heap()
        ProtectedFiles.protect(DataDirectory.protectedPaths(in: options.dataDirectory), in: options.dataDirectory)
        if let warning = NetworkFileSystem.warning(about: options.dataDirectory) {
            logger.warning("\(warning): \(NetworkFileSystem.advice)")
        }
        if makeExecutor == nil {
            if let complaint = FileLimit.complaint(slots: options.workers.slots) {
                throw OperationError(complaint.message, hint: complaint.hint, kind: .configuration)
            }
            try await DirectoryCheck.run(options, logger)
        }
        return try await runOnce(abort)
    }

    /// The owner of a data directory commands its node; its group does, too, where the directory says so by its setgid bit
    /// beside the group's right to enter (mode 2750, as the package makes it).
    static func socketMode(in directory: String) -> mode_t {
        let marks = S_ISGID | S_IXGRP
        return (FileStatus(directory)?.permissions ?? 0) & marks == marks ? 0o660 : 0o600
    }

    /// Runs until the stop.
    private func runOnce(_ abort: @escaping @Sendable (OperationError?) -> Void) async throws -> NodeEnd {
        let socketPath = options.dataDirectory + "/node.sock"
        guard socketPath.utf8.count < Self.socketPathByteCount else {
            throw OperationError(
                "the path of the data directory is too long for a Unix socket: \(options.dataDirectory)",
                hint: "use a path of at most \(Self.socketPathByteCount - 11) bytes", kind: .configuration)
        }
        let zoned = await CloudZone.apply(to: options, logger)
        let parts = try await NodeParts.start(zoned, socketPath: socketPath, logger, makeExecutor, frontEnd)
        let (facts, ending, departure) = (parts.engine.facts, parts.ending, parts.ending.departure)
        // The ledger's lock is held: a socket that is there belongs to a node that has died.
        unlink(socketPath)
        let transport = LocalServer.transport(at: socketPath)
        let server = GRPCServer(transport: transport, services: [parts.service])
        let watchdog = ExitWatchdog(parts, exit: abort)
        defer { watchdog.disarm() }
        let signals = await parts.watchSignals(options, watchdog, logger)
        let verdict = try await withThrowingTaskGroup(of: Void.self, returning: ExitVerdict.self) { group in
            group.addTask { try await server.serve() }
            guard await transport.listeningAddress != nil else {
                try await group.next()
                throw OperationError("the admin socket does not exist")
            }
            chmod(socketPath, Self.socketMode(in: options.dataDirectory))
            logger.info(
                "node \(facts.name) (\(facts.id)) is ready: \(options.dataDirectory), workers: \(facts.slotCount)"
            )
            try await serve(parts.services(options, logger)) {
                await departure.requested()
                let flushTime = min(.seconds(departure.remainingSeconds ?? 0), SinkWriter.flushTime.upperBound)
                watchdog.expect(within: max(departure.finishingTime, flushTime))
            }
            await parts.cluster.leave(comesBack: departure.mode == .restart || ending.startsAgain)
            let verdict = await ExitVerdict(parts.drainControl)
            // In this order: the next socket of that name belongs to whoever has the lock then.
            unlink(socketPath)
            parts.engine.directory.unlock()
            // Those who follow the stop, here or at another node, hear of its end before anything closes.
            watchdog.settle(within: parts.drainControl.relayTime) { conclusion(verdict, parts) }
            departure.advance(to: .left)
            await departure.waitForFollowers(within: max(Self.streamTimeout, parts.drainControl.relayTime))
            await parts.site?.stop()
            await parts.cluster.close()
            server.beginGracefulShutdown()
            // Streams that follow something (wait, status) do not end by themselves.
            group.addTask { try await Task.sleep(for: Self.streamTimeout) }
            try await group.next()
            group.cancelAll()
            return verdict
        }
        signals.cancel()
        departure.advance(to: .over)
        if let reason = try ending.outcome() {
            do throws(LedgerError) {
                try LedgerRenewal.setAside(options, because: reason, logger)
            } catch {
                throw OperationError(ledger: error)
            }
            return .startAgain
        }
        return try verdict.conclude(node: facts.name, directory: options.dataDirectory, logger)
    }

    /// Runs services until `end` returns, and then stops them one by one, the last first.
    private func serve(_ services: [any Service], until end: @escaping @Sendable () async -> Void) async throws {
        typealias Member = ServiceGroupConfiguration.ServiceConfiguration
        // Unless it is named, the group describes a service by reflection, which takes a tenth of a node's startup.
        func member(_ service: any Service, onReturn: Member.TerminationBehavior) -> Member {
            Member(service: service, successTerminationBehavior: onReturn, serviceName: "\(type(of: service))")
        }
        // A service with nothing to do on this node returns at once.
        let members: [Member] = services.map { member($0, onReturn: .ignore) }
        let trigger: Member = member(ClosureService { await end() }, onReturn: .gracefullyShutdownGroup)
        var quiet: Logger = logger
        quiet.logLevel = max(logger.logLevel, .warning)
        try await ServiceGroup(configuration: ServiceGroupConfiguration(services: members + [trigger], logger: quiet))
            .run()
    }

    /// How a node ends that has left in order and then hangs; nil for exit status 0.
    private func conclusion(_ verdict: ExitVerdict, _ parts: NodeParts) -> OperationError? {
        let name = parts.engine.facts.name
        do throws(OperationError) {
            let startsAgain = try parts.ending.outcome() != nil
            if !startsAgain, try verdict.conclude(node: name, directory: options.dataDirectory, logger) == .stopped {
                return nil
            }
            return OperationError("node \(name) has stopped, but its shutdown did not finish in time")
        } catch {
            return error
        }
    }
}
