// The sources of one run. Its batch outlives it, and also has the jobs of files that were deleted or are no longer listed.

import ClusterModel
import ImageSources
import Results
import Submission
import Synchronization
import SystemPackage
import SystemSupport
import Wire

/// Collects sources while they are submitted. It keeps a 64-bit hash of each, not its name.
final class RunSelection: Sendable {
    private struct State {
        /// With the language that a manifest or a rule gives the source.
        var entries: [UInt64: String?] = [:]
        var rejections: [UInt64: Failure] = [:]
        var wholePrefixes: [[UInt8]] = []
        var checksums: [UInt64: UInt64] = [:]
        var uploads: [UInt64: SourceFingerprint] = [:]
    }

    /// Rejected inputs whose reason is kept in full.
    private static let detailLimit: Int = 10_000

    private let state = Mutex(State())

    private static func key(_ source: SourceReference) -> UInt64 { InventoryHash.of(source.withoutSecrets.bytes) }

    /// Notes an item of the feed, and returns what to submit for it. Blocks while it compares a checksum.
    func inspect(_ item: FeedItem) -> [FeedItem] {
        switch item {
        case .entry(let entry):
            let key: UInt64 = Self.key(entry.source)
            let checksum: UInt64? = state.withLock { state in
                if state.entries[key] == nil { state.entries.updateValue(entry.language, forKey: key) }
                return state.checksums.removeValue(forKey: key)
            }
            guard let checksum, let found = entry.fingerprint, Self.checksum(of: entry.source) != checksum else {
                break
            }
            // A node restarts a job when the file's size or time differs from that of the previous submission.
            let other = SourceFingerprint(
                byteCount: found.byteCount, modifiedNanoseconds: found.modifiedNanoseconds ^ 1)
            let restart = SourceEntry(
                source: entry.source, language: entry.language, priority: entry.priority, fingerprint: other)
            return [.entry(restart), item]
        case .failed(let source, let failure): note(failure, of: RejectedInput.source(for: source.withoutSecrets))
        case .skipped(let source, SkipReason.sinkOutput): state.withLock { $0.entries[Self.key(source)] = nil }
        case .skipped, .note: break
        }
        return [item]
    }

    private func note(_ failure: Failure, of source: SourceReference) {
        state.withLock { state in
            state.rejections[Self.key(source)] =
                state.rejections.count < Self.detailLimit ? failure : Failure(failure.code, "")
        }
    }

    /// Turns a submitted source into a failed one.
    func reject(_ source: SourceReference, _ failure: Failure) {
        state.withLock { $0.entries[Self.key(source)] = nil }
        note(failure, of: source)
    }

    /// Selects every job under these S3 prefixes, whose objects only the cluster lists.
    func includeAll(under prefixes: [[UInt8]]) { state.withLock { $0.wholePrefixes = prefixes } }

    /// Notes the content that a local file had when it was last recognised, so that `inspect` restarts the job of a file
    /// that no longer has it. That is the first 64 bits of its SHA-256; 0 where the job has no result to tell it.
    func expectChecksum(of record: ExportRecord) {
        guard record.source.isPath, record.result != nil || record.outcome == .failed && !record.isRejected else {
            return
        }
        let key: UInt64 = Self.key(record.source)
        state.withLock { $0.checksums[key] = $0.checksums[key] ?? record.result?.sourceDigestPrefix ?? 0 }
    }

    /// The first 64 bits of the SHA-256 of a local file. Blocks.
    static func checksum(of source: SourceReference) -> UInt64? {
        guard let file = try? FileDescriptor.open(bytes: source.bytes) else { return nil }
        defer { file.release() }
        var digest = StreamDigest()
        let read: Void? = try? file.readPieces(failure: { $0 as any Error }) { digest.update($0) }
        return read.map { digest.prefix }
    }

    /// Notes which content a remote node was given for a source.
    func note(upload fingerprint: SourceFingerprint, of source: SourceReference) {
        state.withLock { $0.uploads[Self.key(source)] = fingerprint }
    }

    /// Whether a result is of other content than this run has uploaded, because another client uses the same batch.
    func isOfAnotherUpload(_ record: ExportRecord) -> Bool {
        guard let result = record.result, let sent = state.withLock({ $0.uploads[Self.key(record.source)] }) else {
            return false
        }
        return sent != SourceFingerprint(uploadOf: sent.byteCount, digestPrefix: result.sourceDigestPrefix)
    }

    /// How many different sources were submitted by name.
    var count: Int { state.withLock { $0.entries.count } }

    var isEmpty: Bool { state.withLock { $0.entries.isEmpty && $0.wholePrefixes.isEmpty } }

    /// What a source is to the run.
    enum Role: Equatable {
        /// One of those that `count` counts.
        case named(language: String?)
        /// It is under a prefix that is selected as a whole.
        case listed
        case rejected(Failure)
        case foreign
    }

    func role(of source: SourceReference) -> Role {
        let key: UInt64 = Self.key(source)
        return state.withLock { state -> Role? in
            if let language = state.entries[key] { return .named(language: language) }
            if let failure = state.rejections[key] { return .rejected(failure) }
            return nil
        } ?? (isUnderWholePrefix(source) ? .listed : .foreign)
    }

    func isUnderWholePrefix(_ source: SourceReference) -> Bool {
        state.withLock { $0.wholePrefixes.contains { source.bytes.starts(with: $0) } }
    }
}
