// From a job to the bytes of its image, wherever they are.
//
// The order (docs/internals/sources.md#locating-a-file): the file itself when it was submitted here; a spooled copy;
// the same path, when it is proven to be the same file; the origin; whichever node has taken the file over from it. What is
// in an object store or on a web server every node reads by itself.

import CShims
package import ClusterModel
import Glibc
import Synchronization

/// An image that is ready to be read, with the memory that it holds.
package final class ResolvedSource: Sendable {
    package enum Way: Hashable, Sendable {
        case local, spooled, shared
        case fetched(from: NodeID)
        /// From a store or a web server.
        case remote

        /// Whether the bytes came over the network, into memory.
        var isFetched: Bool {
            switch self {
            case .local, .spooled, .shared: false
            case .fetched, .remote: true
            }
        }
    }

    package let way: Way
    package let file: OpenFile
    private let grant: MemoryGrant?
    /// Of the file at its origin; nil if these bytes do not come from there.
    private let modifiedNanoseconds: Int64?
    /// Of bytes in memory, which do not change.
    private let knownDigest = Mutex<SourceDigest?>(nil)
    /// By `JobSpecification.companion`, because jobs of several batches may share the image.
    let companions = Mutex<[[UInt8]: Result<[UInt8], Failure>]>([:])

    init(_ file: OpenFile, way: Way, grant: MemoryGrant? = nil, modifiedNanoseconds: Int64? = nil) {
        self.modifiedNanoseconds = way == .local ? file.facts.modifiedNanoseconds : modifiedNanoseconds
        self.file = file
        self.way = way
        self.grant = grant
    }

    /// Of a regular file, or of a sealed one in memory; valid as long as this value.
    package var descriptor: CInt { file.descriptor }
    package var byteCount: Int64 { file.facts.byteCount }
    /// Memory that it takes of this node's budget.
    package var memoryByteCount: Int { grant?.byteCount ?? 0 }

    /// SHA-256 of its bytes, blocking: about 1 ms a MB. Nil when they cannot be read or change meanwhile.
    ///
    /// - Parameter cache: spares the parts of a long file from reading all of it again.
    package func digest(of source: SourceReference, cache: DigestCache? = nil) -> SourceDigest? {
        // The times of a small file are too coarse to trust, and reading it costs little.
        if grant == nil, let cache, byteCount > Self.cachedByteCount { return try? cache.digest(file, of: source) }
        guard grant != nil else { return try? SourceDigest.compute(file, of: source) }
        return knownDigest.withLock { known in
            if known == nil { known = try? SourceDigest.compute(file, of: source) }
            return known
        }
    }

    /// Whether the file at a job's path is evidently not the one that was submitted. A first run compares only the size,
    /// so that a restored batch can read copies of its files.
    package func hasChanged(for assignment: Assignment) -> Bool {
        let job: JobSpecification = assignment.specification
        guard let submitted = job.fingerprint, job.source.isPath, !job.isUpload else { return false }
        return byteCount != submitted.byteCount
            || assignment.epoch > 0 && modifiedNanoseconds.map { $0 != submitted.modifiedNanoseconds } == true
    }

    /// The version that the file of a submitted job has now; nil if it is the submitted one, or unknown.
    package func otherVersion(than job: JobSpecification) -> SourceFingerprint? {
        guard let submitted = job.fingerprint, job.pages == .all, job.source.isPath, !job.isUpload else { return nil }
        // A file may have been overwritten since it was opened ahead of its job.
        let present: SourceFingerprint? =
            way == .local || way == .shared
            ? FileFacts(of: descriptor)?.fingerprint
            : modifiedNanoseconds.map { SourceFingerprint(byteCount: byteCount, modifiedNanoseconds: $0) }
        return present == submitted ? nil : present
    }

    /// Of a larger file a job reads only some pages.
    private static let cachedByteCount: Int64 = 4 << 20
    private static let readAheadByteCount: Int64 = 64 << 20

    func readAhead() { if memoryByteCount == 0, byteCount <= Self.readAheadByteCount { file.readAhead() } }
}

package struct SourceResolver: Sendable {
    /// What the resolver asks about the cluster. All may be called on any thread.
    package struct Neighbourhood: Sendable {
        /// Nodes that hold the shard of a job, this one perhaps included, in the order in which they are asked.
        package var replicas: @Sendable (JobKey) -> [NodeID]
        /// The label of a node, for reasons.
        package var name: @Sendable (NodeID) -> String
        /// Nodes that may have an upload or a file that was handed over, most likely first.
        package var holders: @Sendable (JobSpecification) -> [NodeID] = { _ in [] }
        /// The first job of a job's file, under whose key the file is handed over, and whether this node serves that
        /// job's path. Blocks.
        package var firstJob: @Sendable (JobSpecification) -> (key: JobKey, isOrigin: Bool)? = { _ in nil }

        package init(replicas: @escaping @Sendable (JobKey) -> [NodeID], name: @escaping @Sendable (NodeID) -> String) {
            self.replicas = replicas
            self.name = name
        }
    }

    package let node: NodeID
    var maximumBytes: Int
    let spool: Spool?
    let peers: any SourcePeers
    let remotes: any RemoteSources
    /// Reads the URLs of API callers, and follows only the redirects that the configuration allows them.
    package var confinedRemotes: (any RemoteSources)?
    let neighbourhood: Neighbourhood
    package let directories: SharedDirectories
    let digests: DigestCache
    var isOnNetwork: @Sendable (OpenFile) -> Bool = { is_on_network($0.descriptor) == 1 }
    let ownFiles = VanishedFolders()
    /// Where fetched files go that are too large for memory; nil keeps them there all the same.
    package var overflowFolder: String?
    package let kept = KeptOriginals()
    /// For files that are fetched outside of any job.
    let originals = MemoryBudget(limit: MemoryFile.byteLimit)

    /// How many times a file is requested when it turns out to be larger than announced.
    private static let sizeAttemptCount = 3

    package init(
        node: NodeID, maximumBytes: Int, spool: Spool?, peers: any SourcePeers, remotes: any RemoteSources,
        neighbourhood: Neighbourhood,
        directories: SharedDirectories = SharedDirectories(), digests: DigestCache = DigestCache()
    ) {
        self.node = node
        self.maximumBytes = maximumBytes
        self.spool = spool
        self.peers = peers
        self.remotes = remotes
        self.neighbourhood = neighbourhood
        self.directories = directories
        self.digests = digests
    }

    /// The label of a node, for reasons.
    package var nodeNameLookup: @Sendable (NodeID) -> String { neighbourhood.name }

    /// Gives the file of a job that has ended, for its delivery. Blocks.
    ///
    /// - Parameter recogniser: the node that ran the job, which may still have the file in memory.
    package func original(
        of key: JobKey, _ specification: JobSpecification, recogniser: NodeID? = nil, cancellation: SourceCancellation
    ) -> Result<ResolvedSource, Failure> {
        if let file = kept.take(key, specification.fingerprint) { return .success(ResolvedSource(file, way: .local)) }
        let ticket = FetchTicket(sequence: 0, cancellation: cancellation)
        let grant: (Int) -> MemoryGrant? = { originals.grant($0, to: ticket) { _, _ in } }
        if let recogniser, recogniser != node, specification.source.remoteScheme != nil,
            case .file(let source) = fetch(
                SourceRequest(key: key, specification), from: recogniser, cancellation: cancellation, grant: grant)
        {
            return .success(source)
        }
        return resolve(key, specification, cancellation: cancellation, grant: grant)
    }

    /// Gives the bytes of a job's source, blocking.
    ///
    /// - Parameter grant: waits until so many bytes of memory may be used; nil when the fetch was cancelled.
    func resolve(
        _ key: JobKey, _ specification: JobSpecification, cancellation: SourceCancellation,
        grant: (Int) -> MemoryGrant?
    ) -> Result<ResolvedSource, Failure> {
        if specification.source.remoteScheme != nil {
            return fetchRemote(specification, cancellation: cancellation, grant: grant)
        }
        if specification.isUpload { return fetchUpload(key, specification, cancellation: cancellation, grant: grant) }
        // An origin that has handed its files over may have come back without them, or with others under their names.
        func handedOver() -> Result<ResolvedSource, Failure>? {
            specification.source.isPath ? fetchCopy(key, specification, cancellation: cancellation, grant: grant) : nil
        }
        guard let origin = specification.origin, origin != node, specification.source.isPath else {
            let own = ownFiles.open(specification.source, maximumBytes: maximumBytes).map {
                ResolvedSource($0, way: .local)
            }
            if case .success(let source) = own, !source.file.differs(from: specification.fingerprint) { return own }
            return hasHandedOver ? handedOver() ?? own : own
        }
        if let copy = spool?.open(key, specification.fingerprint), copy.facts.byteCount <= maximumBytes {
            return .success(ResolvedSource(copy, way: .spooled))
        }
        if let file = openShared(key, specification, origin: origin, cancellation: cancellation) {
            return .success(ResolvedSource(file, way: .shared))
        }
        let request = SourceRequest(key: key, specification, prefersCopy: true)
        var fetched = fetch(request, from: origin, cancellation: cancellation, grant: grant)
        switch fetched {
        case .notHere: if let copy = handedOver() { return copy }
        // The job waits anyway, and the reason names the origin.
        case .unreachable: if case .success(let copy)? = handedOver() { return .success(copy) }
        case .file, .failed, .cancelled: break
        }
        if case .notHere = fetched {
            fetched = fetch(
                SourceRequest(key: key, specification), from: origin, cancellation: cancellation, grant: grant)
        }
        let reason: String
        switch fetched {
        case .file(let source): return .success(source)
        case .failed(let failure): return .failure(Self.failure(failure, on: neighbourhood.name(origin)))
        case .cancelled: return .failure(Self.cancelled)
        case .notHere(let why): reason = "which cannot serve it: \(why)"
        case .unreachable(let why): reason = "which cannot be reached" + (why.isEmpty ? "" : " (\(why))")
        }
        return .failure(Failure(.sourceUnreachable, "its file is on \(neighbourhood.name(origin)), \(reason)"))
    }

    /// Whether other nodes may have copies of this node's files. Looking for one costs a call to every node.
    var hasHandedOver: Bool { spool?.hasHandedOver ?? false }

    /// A copy that a drain has handed over to this node, a replica of the job or any other node. Nil only if all
    /// say that they have none.
    private func fetchCopy(
        _ key: JobKey, _ specification: JobSpecification, cancellation: SourceCancellation,
        grant: (Int) -> MemoryGrant?
    ) -> Result<ResolvedSource, Failure>? {
        if let source = openHandedOver(key, specification) { return .success(source) }
        let request = SourceRequest(key: key, specification)
        let replicas: [NodeID] = neighbourhood.replicas(key)
        let others: [NodeID] = neighbourhood.holders(specification).filter { !replicas.contains($0) }
        var silence: Failure?
        for holder in replicas + others where holder != node && holder != specification.origin {
            // A node without the job's record cannot tell that another file of that path has replaced its own.
            let version: SourceFingerprint? = replicas.contains(holder) ? nil : specification.fingerprint
            switch fetch(request, from: holder, only: version, cancellation: cancellation, grant: grant) {
            case .file(let source): return .success(source)
            case .cancelled: return .failure(Self.cancelled)
            case .unreachable:
                let name: String = neighbourhood.name(holder)
                silence = silence ?? Failure(.sourceUnreachable, "its file may be on \(name), which cannot be reached")
            // What a holder cannot read says nothing about the file.
            case .failed, .notHere: continue
            }
        }
        return silence.map { .failure($0) }
    }

    /// The file of a job, if a node that left has handed it over to this one.
    private func openHandedOver(_ key: JobKey, _ specification: JobSpecification) -> ResolvedSource? {
        let first = neighbourhood.firstJob(specification) ?? (key: key, isOrigin: false)
        if let copy = spool?.open(first.key, specification.fingerprint), copy.facts.byteCount <= maximumBytes {
            return ResolvedSource(copy, way: .spooled)
        }
        guard first.isOrigin, let file = openSubmitted(specification) else { return nil }
        return ResolvedSource(file, way: .shared)
    }

    func fetchUpload(
        _ key: JobKey, _ specification: JobSpecification, cancellation: SourceCancellation, grant: (Int) -> MemoryGrant?
    ) -> Result<ResolvedSource, Failure> {
        var failure = Failure(.sourceMissing, "no node has the uploaded file; upload it again and retry the job")
        guard specification.fingerprint?.isUpload == true else { return .failure(failure) }
        if let copy = spool?.open(key, specification.fingerprint) {
            guard copy.facts.byteCount <= maximumBytes else {
                return .failure(FileSource.tooLarge(copy.facts.byteCount, limit: maximumBytes))
            }
            return .success(ResolvedSource(copy, way: .spooled))
        }
        let request = SourceRequest(key: key, specification)
        for holder in neighbourhood.holders(specification) where holder != node {
            switch fetch(request, from: holder, cancellation: cancellation, grant: grant) {
            case .file(let source): return .success(source)
            case .cancelled: return .failure(Self.cancelled)
            case .notHere: continue
            case .failed(let cause) where failure.code != .sourceUnreachable:
                failure = Self.failure(cause, on: neighbourhood.name(holder))
            case .failed: continue
            case .unreachable(let why):
                failure = Failure(
                    .sourceUnreachable, "its upload may be on \(neighbourhood.name(holder)), which is down (\(why))")
            }
        }
        return .failure(failure)
    }

    /// Nobody asked for it any more; no attempt's fault.
    static let cancelled = Failure(.sourceUnreachable, "the job was released before its file had arrived")

    /// What a node said about its file. A code that has nothing to do with files is not believed.
    private static func failure(_ failure: Failure, on name: String) -> Failure {
        switch failure.code {
        case .sourceMissing, .sourceUnreadable, .sourceChanged, .sourceUnreachable, .notARegularFile, .emptyFile,
            .tooManyBytes, .objectMissing, .objectChanged:
            Failure(failure.code, "on \(name): \(failure.detail)")
        case .outOfMemory: failure
        case .undecodable, .unsupportedFormat, .tooManyPixels, .tooManyPages, .languageUnavailable, .timeout,
            .workerCrashed, .workerKilled, .workerProtocol, .cpuLimit, .engineError, .interrupted:
            Failure(.sourceUnreadable, "on \(name): \(failure.text)")
        }
    }

    // MARK: The same path here

    /// The file at the same path, if it has the size and time that were submitted.
    private func openSubmitted(_ specification: JobSpecification) -> OpenFile? {
        let file = try? FileSource.openFile(specification.source, maximumBytes: maximumBytes).get()
        return file?.facts.fingerprint == specification.fingerprint ? file : nil
    }

    /// The file at the same path, if it is the one of the origin. Its digest is compared with the origin's, unless it
    /// is on a network share that has proven to be the same. If the origin gives none, the directory's record decides.
    func openShared(
        _ key: JobKey, _ specification: JobSpecification, origin: NodeID, cancellation: SourceCancellation
    ) -> OpenFile? {
        let source = specification.source
        guard let file = openSubmitted(specification) else { return nil }
        let directory = SharedDirectories.Directory(of: source, facts: file.facts, other: origin)
        let status: SharedDirectories.ShareStatus = directories.status(directory)
        if status == .notShared { return nil }
        if status == .shared, isOnNetwork(file) { return file }
        let consumer = DescriptionConsumer()
        let request = SourceRequest(key: key, specification, isDigestOnly: true)
        _ = peers.readSource(request, from: origin, cancellation: cancellation, into: consumer)
        guard let description = consumer.description, let theirs = description.digest else {
            return status == .shared ? file : nil
        }
        guard let ours = try? digests.digest(file, of: source) else { return nil }
        let isEqual =
            theirs == ours && description.byteCount == file.facts.byteCount
            && description.modifiedNanoseconds == file.facts.modifiedNanoseconds
        directories.note(directory, isEqual: isEqual)
        return isEqual ? file : nil
    }

    /// The file at the same path where its directory is proven to be shared with the origin; asks nobody.
    func openProven(_ specification: JobSpecification, origin: NodeID) -> OpenFile? {
        guard let file = openSubmitted(specification) else { return nil }
        let directory = SharedDirectories.Directory(of: specification.source, facts: file.facts, other: origin)
        return directories.status(directory) == .shared ? file : nil
    }

    // MARK: From another node

    enum Fetched {
        case file(ResolvedSource)
        case failed(Failure)
        case notHere(String)
        case unreachable(String)
        case cancelled
    }

    /// - Parameter version: refuses a file with another size or modification time.
    func fetch(
        _ request: SourceRequest, from other: NodeID, only version: SourceFingerprint? = nil,
        cancellation: SourceCancellation,
        grant: (Int) -> MemoryGrant?
    ) -> Fetched {
        // What was submitted is only what the size was then; the other node says what it is.
        var expected = Int(clamping: request.fingerprint?.byteCount ?? 0)
        if !(0...maximumBytes).contains(expected) { expected = 0 }
        for _ in 0..<Self.sizeAttemptCount {
            guard let memory = grant(expected) else { return .cancelled }
            let consumer: MemoryConsumer
            do throws(Failure) {
                consumer = try MemoryConsumer(
                    granted: expected, maximumBytes: maximumBytes, overflow: overflowFolder, version: version)
            } catch {
                return .failed(error)
            }
            let end = peers.readSource(request, from: other, cancellation: cancellation, into: consumer)
            if cancellation.isCancelled { return .cancelled }
            switch (end, consumer.finish(isComplete: end == .complete)) {
            case (_, .larger(let byteCount)): expected = byteCount
            case (_, .failed(let failure)): return .failed(failure)
            case (.complete, .file(let file)):
                return .file(
                    ResolvedSource(
                        file, way: .fetched(from: other), grant: memory,
                        modifiedNanoseconds: consumer.modifiedNanoseconds))
            case (.complete, .partial(let why)): return .unreachable(why)
            case (.failed(let failure), _): return .failed(failure)
            case (.notHere(let why), _): return .notHere(why)
            case (.unreachable(let why), _): return .unreachable(why)
            case (.stopped, _): return .unreachable("the transfer ended early")
            case (.cancelled, _): return .cancelled
            }
        }
        return .failed(Failure(.sourceChanged, "\(request.source.text) grew while it was read"))
    }
}

extension SourceResolver {
    /// Memory that is asked for first where the size of an object is not known.
    private static let guessedByteCount = 4 << 20

    /// From a store or a web server: one request where the size was known and right.
    func fetchRemote(
        _ specification: JobSpecification, cancellation: SourceCancellation, grant: (Int) -> MemoryGrant?
    ) -> Result<ResolvedSource, Failure> {
        let source = specification.source
        let remotes = specification.origin == .remoteCaller ? confinedRemotes ?? NoRemotes() : remotes
        var expected = min(maximumBytes, Self.guessedByteCount)
        if let byteCount = specification.fingerprint?.byteCount {
            guard byteCount > 0 else { return .failure(Failure(.emptyFile, "\(source.text) is empty")) }
            guard byteCount <= Int64(maximumBytes) else {
                return .failure(FileSource.tooLarge(byteCount, limit: maximumBytes))
            }
            expected = Int(byteCount)
        }
        for _ in 0..<Self.sizeAttemptCount {
            guard let memory = grant(expected) else { return .failure(Self.cancelled) }
            let consumer: MemoryConsumer
            do throws(Failure) {
                consumer = try MemoryConsumer(granted: expected, maximumBytes: maximumBytes, overflow: overflowFolder)
            } catch {
                return .failure(error)
            }
            let end = remotes.readRemote(
                specification.signedURL?.url ?? source, fingerprint: specification.fingerprint,
                cancellation: cancellation, into: consumer)
            if cancellation.isCancelled { return .failure(Self.cancelled) }
            var isComplete = false
            if case .success = end { isComplete = true }
            switch (consumer.finish(isComplete: isComplete), end) {
            case (.larger(let byteCount), _): expected = byteCount
            case (.failed(let failure), _), (_, .failure(let failure)): return .failure(failure)
            case (.file(let file), .success):
                return .success(ResolvedSource(file, way: .remote, grant: memory))
            case (.partial(let why), .success):
                return .failure(Failure(.sourceUnreadable, "\(source.text): \(why)"))
            }
        }
        return .failure(Failure(.sourceUnreadable, "\(source.text) changes size every time it is read"))
    }
}

extension OpenFile {
    /// Whether its size or time is not that of the submitted version, if that is known.
    func differs(from submitted: SourceFingerprint?) -> Bool {
        submitted.map { $0.byteCount != facts.byteCount || $0.modifiedNanoseconds != facts.modifiedNanoseconds }
            ?? false
    }
}

/// For resolvers that never serve API callers.
private struct NoRemotes: RemoteSources {
    func readRemote(
        _ source: SourceReference, fingerprint: SourceFingerprint?, cancellation: SourceCancellation,
        into consumer: any SourceConsumer
    ) -> Result<Void, Failure> {
        .failure(Failure(.sourceUnreadable, "\(source.text) came through the API, and cannot be fetched here"))
    }
}

/// Takes a description only.
private final class DescriptionConsumer: SourceConsumer {
    private let taken = Mutex<SourceDescription?>(nil)

    var description: SourceDescription? { taken.withLock { $0 } }

    func begin(_ description: SourceDescription) -> Bool {
        taken.withLock { $0 = description }
        return true
    }

    func take(_: UnsafeRawBufferPointer) -> Bool { false }
}

/// Takes a file into memory, and no byte more than was granted.
private final class MemoryConsumer: SourceConsumer {
    enum Verdict {
        case file(OpenFile)
        /// The file has so many bytes, more than were granted.
        case larger(Int)
        case partial(String)
        case failed(Failure)
    }

    private struct State: ~Copyable {
        var file: MemoryFile?
        var announced: Int64?
        var modifiedNanoseconds: Int64?
        var verdict: Verdict?
    }

    private let state: Mutex<State>
    private let granted: Int
    private let maximumBytes: Int
    private let version: SourceFingerprint?

    init(granted: Int, maximumBytes: Int, overflow: String?, version: SourceFingerprint? = nil) throws(Failure) {
        self.version = version
        self.granted = granted
        self.maximumBytes = maximumBytes
        state = Mutex(State(file: try MemoryFile(onDiskIn: granted > MemoryFile.byteLimit ? overflow : nil)))
    }

    /// As the sender has described the file.
    var modifiedNanoseconds: Int64? { state.withLock { $0.modifiedNanoseconds } }

    func begin(_ description: SourceDescription) -> Bool {
        state.withLock { state in
            guard state.announced == nil else { return false }
            (state.announced, state.modifiedNanoseconds) = (description.byteCount, description.modifiedNanoseconds)
            if let version,
                description.modifiedNanoseconds != version.modifiedNanoseconds
                    || description.byteCount != version.byteCount
            {
                state.verdict = .failed(Failure(.sourceChanged, "it is not the file that was submitted"))
                return false
            }
            switch description.byteCount {
            case ..<0: return true
            case 0: state.verdict = .failed(Failure(.emptyFile, "the file is empty"))
            case ...Int64(granted): return true
            case ...Int64(maximumBytes): state.verdict = .larger(Int(description.byteCount))
            default: state.verdict = .failed(FileSource.tooLarge(description.byteCount, limit: maximumBytes))
            }
            return false
        }
    }

    func take(_ bytes: UnsafeRawBufferPointer) -> Bool {
        state.withLock { state in
            guard state.verdict == nil, let announced = state.announced, let sofar = state.file?.byteCount else {
                return false
            }
            if announced < 0, Int64(bytes.count) > Int64(granted) - sofar {
                state.verdict =
                    granted < maximumBytes
                    ? .larger(min(maximumBytes, 8 * granted))
                    : .failed(FileSource.tooLarge(sofar + Int64(bytes.count), limit: maximumBytes))
                return false
            }
            guard announced < 0 || Int64(bytes.count) <= announced - sofar else { return false }
            do throws(Failure) {
                try state.file?.append(bytes)
                return true
            } catch {
                state.verdict = .failed(error)
                return false
            }
        }
    }

    /// What it came to. Once.
    func finish(isComplete: Bool) -> Verdict {
        state.withLock { state in
            if let verdict = state.verdict { return verdict }
            guard let file = state.file.take() else { return .partial("the transfer was consumed twice") }
            let byteCount = file.byteCount
            if isComplete, byteCount == 0, state.announced ?? 0 < 0 {
                return .failed(Failure(.emptyFile, "the file is empty"))
            }
            guard isComplete, let announced = state.announced, announced < 0 || byteCount == announced else {
                return .partial("the transfer ended after \(byteCount) of \(state.announced ?? 0) bytes")
            }
            do throws(Failure) {
                return .file(try file.sealed())
            } catch {
                return .failed(error)
            }
        }
    }
}
