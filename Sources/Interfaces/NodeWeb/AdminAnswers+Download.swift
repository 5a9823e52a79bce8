// Exports for a browser.

import ClusterModel
import Dashboard
import NodeEngine
import Operations
import Synchronization
import WorkerPool

private let partialHint: String = "add partial=true to the URL to download what is there"

extension AdminAnswers {
    func download(_ batch: String, as format: Download.Format, isPartial: Bool) async throws(OperationError) -> Download
    {
        if !isPartial, !format.listsFailures {
            let jobs: JobCounts = try await self.batch(batch).batch.jobs
            let damaged = try await Self.asking {
                try await DamagedJobs.counted(in: batch, client, options: Self.options)
            }
            let lacking: UInt64 = jobs.failed + jobs.cancelled + damaged.incomplete
            guard lacking == 0 else {
                throw OperationError(
                    "\(lacking) jobs have no text or lack pages, and \(format.rawValue) would omit that",
                    hint: partialHint, kind: .refused)
            }
        }
        let export = try await Self.asking {
            guard let seat = downloads.take() else {
                throw OperationError(
                    "too many downloads in progress", hint: "wait for them to finish", kind: .unavailable)
            }
            let request = DownloadProcess.Request(
                batch: batch, format: format.rawValue, isPartial: isPartial, dataDirectory: machine.directory,
                configurationFile: configurationFile)
            return try DownloadProcess(request, seat)
        }
        // What is refused is an answer, not a broken file.
        let first: [UInt8]?
        do throws(OperationError) {
            first = try await Self.asking { try await export.next() }
        } catch {
            throw error.kind == .incomplete ? OperationError(error.message, hint: partialHint, kind: .refused) : error
        }
        let begun = Mutex(false)
        return Download(
            pieces: AsyncThrowingStream {
                let isFirst = begun.withLock { begun in
                    defer { begun = true }
                    return !begun
                }
                return isFirst ? first : try await export.next()
            })
    }
}

/// Bounds the processes that browsers cause.
final class DownloadSeats: Sendable {
    /// Given back with its last reference.
    final class Seat: Sendable {
        private let seats: DownloadSeats

        fileprivate init(_ seats: DownloadSeats) { self.seats = seats }

        deinit { seats.taken.withLock { $0 -= 1 } }
    }

    private static let count = 4
    private let taken = Mutex(0)

    /// Nil when there is none.
    func take() -> Seat? {
        let isFree = taken.withLock { taken in
            if taken < Self.count { taken += 1 } else { return false }
            return true
        }
        return isFree ? Seat(self) : nil
    }
}
