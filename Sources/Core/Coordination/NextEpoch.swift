// Chooses the epoch that a job gets when it changes. The new epoch is always later than the old one.
//
// Adding one is not enough. Both sides of a network partition may change the same job, and the merge takes the whole
// record with the later epoch. With equal epochs, it would mix the result of one with the language or file of the
// other. The epoch therefore encodes which change wins:
//
// - A job that restarts, because its file or language has changed, moves to the next *block* of epochs, so that no
//   earlier improvement of its result hides the restart.
// - Within a block, an improved result gets an offset by its quality, so that the better of two concurrent second
//   passes wins.

import ClusterModel

package enum NextEpoch {
    private static let blockSize: UInt32 = Limits.epochBlockSize

    /// Languages are told apart by a hash.
    private static let languageCount: UInt32 = 1_021
    private static let firstQuality: UInt32 = 2_048
    /// The epochs reserved for each quality value. A hash of the language picks one of them.
    private static let epochsPerQuality: UInt32 = 8

    /// The epochs after that of a relabel which `isRelabel` still attributes to it.
    private static let retryCount: UInt32 = 8

    /// The epochs between those of relabels and of better results say which `redo` a file has arrived after. Each order
    /// number has several, so that retries keep it.
    private static let firstArrival: UInt32 = 1_040
    private static let epochsPerArrival: UInt32 = 16
    private static let arrivalCount: Int = Int((firstQuality - firstArrival) / epochsPerArrival)

    private static let maximumQuality = 1_000

    /// Of a job that has no result: whoever has one meanwhile is right.
    package static func retry(after epoch: UInt32) -> UInt32 { sum(epoch, 1) }

    /// The sink has lost the job's result. It skips an epoch, so that replicas can tell this from a retry.
    package static func repetition(after epoch: UInt32) -> UInt32 { sum(epoch, 2) }

    /// Whether `retry` or `relabel` may lead from one epoch to another, as opposed to a `repetition`.
    static func isCommanded(_ epoch: UInt32, after earlier: UInt32) -> Bool {
        epoch == retry(after: earlier) || block(of: epoch) > earlier
    }

    /// The file has changed since it was submitted.
    package static func changedFile(after epoch: UInt32) -> UInt32 { sum(block(of: epoch), blockSize) }

    /// Somebody gives the job another language, and wins over a changed file: the new one is read all the same.
    package static func relabel(to language: String, after epoch: UInt32) -> UInt32 {
        sum(changedFile(after: epoch), 1 + hash(language) % languageCount)
    }

    /// Whether a relabel to that language has begun this epoch, or one a few retries before it.
    package static func isRelabel(_ epoch: UInt32, to language: String) -> Bool {
        hasRestarted(epoch) && epoch &- relabel(to: language, after: epoch - blockSize) < retryCount
    }

    /// A new or changed file is submitted while the `redo` with this order number has yet to select its jobs.
    package static func arrival(afterOrder number: Int, in epoch: UInt32) -> UInt32 {
        let rank = UInt32(number.magnitude % UInt(arrivalCount))
        return max(epoch, sum(block(of: epoch), firstArrival + rank * epochsPerArrival))
    }

    /// Whether `arrival` has begun this epoch, or one a few retries before it, for one of these order numbers.
    package static func isArrival(_ epoch: UInt32, afterOrders numbers: ClosedRange<Int>) -> Bool {
        numbers.prefix(arrivalCount).contains {
            epoch &- arrival(afterOrder: $0, in: block(of: epoch)) < epochsPerArrival
        }
    }

    /// A second pass in that language has given a better result.
    package static func betterResult(quality: Int, in language: String, after epoch: UInt32) -> UInt32 {
        let quality = UInt32(min(max(quality, 0), maximumQuality))
        let offset = firstQuality + quality * epochsPerQuality + hash(language) % epochsPerQuality
        return max(sum(epoch, 1), sum(block(of: epoch), offset))
    }

    /// The result stays, and tells more than before.
    package static func sameResult(after epoch: UInt32) -> UInt32 { sum(epoch, 1) }

    /// The job returns to the result of an earlier epoch. If that was improved, the new epoch still says so.
    package static func returning(to earlier: UInt32, after epoch: UInt32) -> UInt32 {
        max(sum(epoch, 1), isImproved(earlier) ? sum(block(of: epoch), earlier % blockSize) : 0)
    }

    /// Whether a done job in this epoch has the result of a second pass.
    package static func isImproved(_ epoch: UInt32) -> Bool { epoch % blockSize >= firstQuality }

    /// Whether a job in this epoch has restarted with another file or language than it first had.
    package static func hasRestarted(_ epoch: UInt32) -> Bool { epoch >= blockSize }

    private static func block(of epoch: UInt32) -> UInt32 { epoch / blockSize * blockSize }

    /// Peers may send any epoch: the last one has none behind it.
    private static func sum(_ epoch: UInt32, _ step: UInt32) -> UInt32 {
        let (sum, overflows) = epoch.addingReportingOverflow(step)
        return overflows ? .max : sum
    }

    private static func hash(_ text: String) -> UInt32 {
        var sum: UInt32 = 0x811C_9DC5
        for byte in text.utf8 { sum = (sum ^ UInt32(byte)) &* 0x0100_0193 }
        return sum
    }
}
