// `node export` for a browser: the command itself, in a process of its own. So nothing that a result holds is read in the node,
// and results that are in a sink are taken from there.

internal import Dashboard
import Synchronization
internal import WorkerPool

private let partialHint: String = "add partial=true to the URL to download what is there"

extension AdminAnswers {
    func download(_ batch: String, as format: Download.Format, isPartial: Bool) async throws(AnswerFailure) -> Download
    {
        if !isPartial, !format.listsFailures {
            let jobs: JobCounts = try await self.batch(batch).batch.jobs
            guard jobs.failed + jobs.cancelled == 0 else {
                throw AnswerFailure(
                    .refused,
                    "\(jobs.failed + jobs.cancelled) jobs have no text, and \(format.rawValue) would omit them",
                    hint: partialHint)
            }
        }
        let export = try await Self.asking {
            guard let seat = downloads.take() else {
                throw AnswerFailure(.unavailable, "too many downloads in progress", hint: "wait for them to finish")
            }
            var words = [
                "export", "--batch=" + batch, "--format=" + format.rawValue, "--output=-",
                isPartial ? "--partial" : "--accept-failures", "--data-dir=" + machine.directory,
            ]
            if let configurationFile { words.append("--config=" + configurationFile) }
            if format == .csv { words.append("--excel") }
            return RunningExport(try OutputProcess(arguments: words), seat)
        }
        // What is refused is an answer, not a broken file.
        let first = try await Self.asking { try await export.next() }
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

private final class RunningExport: Sendable {
    private let process: OutputProcess
    private let seat: DownloadSeats.Seat
    private let reads = BlockingQueue("export")

    init(_ process: OutputProcess, _ seat: DownloadSeats.Seat) {
        self.process = process
        self.seat = seat
    }

    /// Nil behind the last piece. Throws `AnswerFailure` when the export has failed.
    func next() async throws -> [UInt8]? {
        let process = process
        let piece = try await reads.run { process.read() }
        guard piece.isEmpty else { return piece }
        let (exitCode, errors) = try await reads.run { process.end() }
        guard exitCode != 0 else { return nil }
        let lines = errors.split(separator: "\n")
        func said(_ mark: String) -> String? {
            lines.last { $0.hasPrefix(mark) }.map { String($0.dropFirst(mark.count)) }
        }
        throw AnswerFailure(
            exitCode == 2 || exitCode == 3 ? .refused : .unavailable,
            said("error: ") ?? "the export failed (exit \(exitCode))",
            hint: exitCode == 2 ? partialHint : said("  hint: ") ?? "")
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
