// The existing OCR of a job, which comes the same ways as its image.

package import ClusterModel
import Synchronization

extension ResolvedSource {
    /// The bytes of an assignment's `Companion`; nil if it reads none.
    package func companion(for assignment: Assignment) -> Result<[UInt8], Failure>? {
        assignment.profile.readsExistingOCR ? companions.withLock { $0[assignment.specification.companion] } : nil
    }
}

extension SourceResolver {
    /// Reads the file of an assignment's `Companion`, if it has one, and leaves it with the image. Blocks.
    ///
    /// Fails only if another attempt may read it. Otherwise the page is recognised without it, and says so.
    func addExistingOCR(to image: ResolvedSource, for assignment: Assignment, cancellation: SourceCancellation)
        -> Result<ResolvedSource, Failure>
    {
        let job: JobSpecification = assignment.specification
        guard assignment.profile.readsExistingOCR, let companion = Companion(stored: job.companion) else {
            return .success(image)
        }
        let read: Result<[UInt8], Failure> = open(companion, of: assignment, cancellation).flatMapError { failure in
            // The folder is shared, so this is the file as it was saved after its origin had gone.
            guard image.way == .shared, failure.code == .sourceUnreachable else { return .failure(failure) }
            return FileSource.openFile(companion.source, maximumBytes: Companion.fileByteLimit)
                .map { ResolvedSource($0, way: .shared) }
        }.flatMap { source in
            ServedSource(source.file, of: companion.source).next(limit: Companion.fileByteLimit).map { $0 ?? [] }
        }
        if case .failure(let failure) = read {
            if cancellation.isCancelled { return .failure(Self.cancelled) }
            let isOutage: Bool = [.sourceUnreachable, .sourceUnreadable, .sourceChanged].contains(failure.code)
            // These count as failed attempts, of which the image must keep some.
            if isOutage, assignment.failures == 0 {
                return .failure(Failure(.sourceUnreadable, failure.detail))
            }
        }
        image.companions.withLock { $0[job.companion] = read }
        return .success(image)
    }

    private func open(_ companion: Companion, of assignment: Assignment, _ cancellation: SourceCancellation)
        -> Result<ResolvedSource, Failure>
    {
        var (limited, job): (SourceResolver, JobSpecification) = (self, assignment.specification)
        limited.maximumBytes = Companion.fileByteLimit
        let ticket = FetchTicket(sequence: 0, cancellation: cancellation)
        let grant: (Int) -> MemoryGrant? = { originals.grant($0, to: ticket) { _, _ in } }
        guard companion.source.isPath else {
            (job.source, job.fingerprint, job.signedURL) = (companion.source, nil, nil)
            return limited.fetchRemote(job, cancellation: cancellation, grant: grant)
        }
        guard job.origin != .remoteCaller else {
            job.fingerprint = companion.fingerprint
            let first: JobKey = neighbourhood.firstJob(job)?.key ?? assignment.key
            return spool?.open(first, job.fingerprint).map { .success(ResolvedSource($0, way: .spooled)) }
                ?? limited.fetchUpload(assignment.key, job, cancellation: cancellation, grant: grant)
        }
        let own: Result<OpenFile, Failure>? = openHere(companion, of: assignment.key, job)
        if case .success(let file) = own { return .success(ResolvedSource(file, way: .local)) }
        var request = SourceRequest(key: assignment.key, job)
        request.isForCompanion = true
        let origin: NodeID = job.origin ?? node
        var failure = Failure(.sourceUnreachable, "it is on \(neighbourhood.name(origin)), which cannot serve it")
        if case .failure(let reason) = own { failure = reason }
        // A drain may have handed it over.
        for holder in [origin] + neighbourhood.holders(job).filter({ $0 != origin }) where holder != node {
            guard failure.code == .sourceUnreachable || failure.code == .sourceMissing else { break }
            switch limited.fetch(request, from: holder, cancellation: cancellation, grant: grant) {
            case .file(let source): return .success(source)
            case .failed(let reason): if holder == origin { failure = reason }
            case .notHere, .unreachable, .cancelled: break
            }
        }
        return .failure(failure)
    }

    /// A job's existing OCR from this machine's disk; nil if another node submitted it, and this one does not have it.
    func openHere(_ companion: Companion, of key: JobKey, _ job: JobSpecification) -> Result<OpenFile, Failure>? {
        if let copy = spool?.open(neighbourhood.firstJob(job)?.key ?? key, companion.fingerprint) {
            return .success(copy)
        }
        // Another machine may have another file at this path.
        guard job.origin ?? node == node else { return companion.openSubmitted().map { .success($0) } }
        return FileSource.openFile(companion.source, maximumBytes: Companion.fileByteLimit)
    }
}

extension Companion {
    /// The file at its path, if that has the size and time that were submitted.
    func openSubmitted() -> OpenFile? {
        let file: OpenFile? = try? FileSource.openFile(source, maximumBytes: Self.fileByteLimit).get()
        return file?.differs(from: fingerprint) == false ? file : nil
    }
}
