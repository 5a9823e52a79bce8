// What listings, inventories and manifests say about the sources of a plan that are in S3.

import ClusterModel
import Submission

/// Totals of the `s3://` sources. Its size does not grow with their number.
struct S3Sources: Hashable, Sendable {
    /// The objects of one storage class.
    struct Total: Hashable, Sendable {
        var objectCount: Int = 0
        /// Of the objects whose size is known.
        var byteCount: Int64 = 0
    }

    /// Keys in one answer to a LIST request.
    private static let keysPerList: Int = 1_000

    /// Prefixes that are listed.
    var prefixCount: Int = 0
    /// Objects that were found, including those that are not inputs.
    var keyCount: Int = 0
    /// The inputs. Those of an unknown class count as Standard.
    var totals: [StorageClass: Total] = [:]
    /// Inputs whose class is unknown, such as those of a manifest.
    var unknownClassCount: Int = 0

    /// The number of inputs.
    var objectCount: Int { totals.values.reduce(0) { $0 + $1.objectCount } }

    /// LIST requests of one submission. Each prefix may end with a page that is not full.
    var listCount: Int { prefixCount == 0 ? 0 : prefixCount + max(0, keyCount - 1) / Self.keysPerList }

    /// Makes it describe a larger or smaller collection of such sources.
    mutating func scale(by factor: Double) {
        func scaled(_ count: some BinaryInteger) -> Int {
            Int(min((Double(count) * factor).rounded(), S3Forecast.countLimit))
        }
        (keyCount, unknownClassCount) = (scaled(keyCount), scaled(unknownClassCount))
        totals = totals.mapValues { Total(objectCount: scaled($0.objectCount), byteCount: Int64(scaled($0.byteCount))) }
    }

    /// Counts an item of a feed if it is in S3.
    mutating func add(_ item: FeedItem) {
        switch item {
        case .entry(let entry):
            guard entry.source.remoteScheme == .s3 else { return }
            keyCount += 1
            if entry.storageClass == nil { unknownClassCount += 1 }
            let storageClass = entry.storageClass ?? StorageClass.standard
            totals[storageClass, default: Total()].objectCount += 1
            totals[storageClass, default: Total()].byteCount += entry.fingerprint?.byteCount ?? 0
        case .skipped(let source, _):
            if source.remoteScheme == .s3 { keyCount += 1 }
        case .failed, .note: break
        }
    }
}
