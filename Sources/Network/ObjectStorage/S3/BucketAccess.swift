// Tells one forbidden object from a bucket that denies this node everything, as during the edit of a policy. Both answer 403,
// but only the first is a fault of the job (docs/guides/s3.md#errors).

package import ClusterModel
import Synchronization

/// What one node has been able to read.
package final class BucketAccess: Sendable {
    private struct Witness {
        let location: S3Location
        let byteCount: Int64
    }

    /// More than one, because a witness may itself have become forbidden.
    private static let witnessCount: Int = 2
    private static let bucketCount: Int = 1_024

    private let s3: S3Client
    /// The latest objects that were read, by bucket.
    private let witnesses: Mutex<[SourceReference: [Witness]]> = Mutex([:])

    init(_ s3: S3Client) { self.s3 = s3 }

    /// Notes that a source could be read.
    package func noteRead(_ source: SourceReference, byteCount: Int64?) {
        guard let location = S3Location(source) else { return }
        let bucket = location.with(key: []).source
        witnesses.withLock { witnesses in
            if witnesses.count >= Self.bucketCount, witnesses[bucket] == nil { witnesses = [:] }
            let others = witnesses[bucket, default: []].filter { $0.location.key != location.key }
            witnesses[bucket] =
                others.suffix(Self.witnessCount - 1) + [Witness(location: location, byteCount: byteCount ?? 0)]
        }
    }

    /// How a job ends whose source gave an error.
    ///
    /// - Parameter wasListed: whether the source comes from a listing, which shows that its bucket can be listed.
    package func failure(of source: SourceReference, after error: StoreError, wasListed: Bool) async -> Failure {
        guard error.kind == .denied, let location = S3Location(source),
            await !answers(around: location, wasListed: wasListed)
        else { return error.failure }
        return StoreError(.unavailable, "bucket \(location.bucket) refuses all requests of this node: \(error.text)")
            .failure
    }

    /// Whether the bucket grants a request that it should. True where there is none to try.
    private func answers(around location: S3Location, wasListed: Bool) async -> Bool {
        let others = witnesses.withLock { $0[location.with(key: []).source] ?? [] }.filter {
            $0.location.key != location.key
        }
        for witness in others {
            do throws(StoreError) {
                try await s3.touch(witness.location, at: max(0, witness.byteCount - 1))
                return true
            } catch {
                if error.kind == .missing || error.kind == .changed { return true }
            }
        }
        guard others.isEmpty else { return false }
        guard wasListed else { return true }
        return (try? await s3.page(location, limit: 1)) != nil
    }
}
