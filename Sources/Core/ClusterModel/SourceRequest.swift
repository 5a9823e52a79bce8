// The requests with which a node fetches a job's source file from another node, or offers it one to spool.

/// A job's source, asked of another node. The key is that of (batch, source, pages), so that a node can check that the
/// job exists before it opens anything.
package struct SourceRequest: Hashable, Sendable {
    package let key: JobKey
    package let batch: BatchID
    package let source: SourceReference
    package let pages: PageRange
    /// The file as it was submitted: names the spooled copy that is meant.
    package let fingerprint: SourceFingerprint?
    /// Only size, modification time and digest are wanted.
    package let isDigestOnly: Bool
    /// The caller looks for a copy elsewhere if the origin has handed files over and lacks the submitted version.
    package let prefersCopy: Bool
    /// The job's `Companion` is wanted instead of its source.
    package var isForCompanion: Bool = false

    package init(
        key: JobKey, batch: BatchID, source: SourceReference, pages: PageRange, fingerprint: SourceFingerprint?,
        isDigestOnly: Bool = false, prefersCopy: Bool = false
    ) {
        self.key = key
        self.batch = batch
        self.source = source
        self.pages = pages
        self.fingerprint = fingerprint
        self.isDigestOnly = isDigestOnly
        self.prefersCopy = prefersCopy
    }

    package init(key: JobKey, _ specification: JobSpecification, isDigestOnly: Bool = false, prefersCopy: Bool = false)
    {
        self.init(
            key: key, batch: specification.batch, source: specification.source, pages: specification.pages,
            fingerprint: specification.fingerprint, isDigestOnly: isDigestOnly, prefersCopy: prefersCopy)
    }
}

/// A file that a node would like to have copied.
package struct SpoolOffer: Hashable, Sendable {
    package let key: JobKey
    package let specification: JobSpecification
    /// Size of the file as it is now.
    package let byteCount: Int64

    package init(key: JobKey, specification: JobSpecification, byteCount: Int64) {
        self.key = key
        self.specification = specification
        self.byteCount = byteCount
    }
}
