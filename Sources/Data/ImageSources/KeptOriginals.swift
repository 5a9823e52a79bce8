// Fetched files that stay in memory for a moment after their recognition, so that their PDFs need no second download.

package import ClusterModel
import Synchronization

/// The latest such files of one node, within the bounds of `Limits.keptOriginalCount`.
package final class KeptOriginals: Sendable {
    private struct Entry {
        let key: JobKey
        let fingerprint: SourceFingerprint?
        let file: OpenFile
        var until: ContinuousClock.Instant
    }

    /// The oldest first.
    private let entries = Mutex<[Entry]>([])

    /// Keeps the file of a job that is about to run, if it was fetched and will get a PDF.
    package func keep(_ source: ResolvedSource, for job: JobSpecification, key: JobKey) {
        guard source.way.isFetched, job.pages == .all, source.byteCount <= Limits.keptOriginalByteCount / 4
        else { return }
        entries.withLock { entries in
            entries.removeAll { $0.key == key }
            entries.append(
                Entry(key: key, fingerprint: job.fingerprint, file: source.file, until: .now + Limits.keptOriginalTime))
            var byteCount: Int64 = entries.reduce(0) { $0 + $1.file.facts.byteCount }
            while entries.count > Limits.keptOriginalCount || byteCount > Limits.keptOriginalByteCount {
                byteCount -= entries.removeFirst().file.facts.byteCount
            }
        }
    }

    /// Restarts the retention period of a job's file, because the job has ended.
    package func renew(_ key: JobKey) {
        entries.withLock { entries in
            guard let index = entries.firstIndex(where: { $0.key == key }) else { return }
            entries[index].until = .now + Limits.keptOriginalTime
            entries.append(entries.remove(at: index))
        }
    }

    /// Gives a file away.
    func take(_ key: JobKey, _ fingerprint: SourceFingerprint?) -> OpenFile? {
        entries.withLock { entries in
            entries.firstIndex { $0.key == key && $0.fingerprint == fingerprint }.map { entries.remove(at: $0).file }
        }
    }

    /// Drops the files that nobody has asked for in time.
    package func removeExpired() { entries.withLock { $0.removeAll { $0.until <= .now } } }
}
