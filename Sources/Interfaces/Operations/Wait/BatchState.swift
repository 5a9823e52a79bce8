// The verdict of `wait` as a value, for callers that poll and for webhooks.

import ClusterModel
import OCRClient
import Reports
import Results
import Synchronization

/// How a batch stands.
package struct BatchState: Sendable {
    /// Every state but `running` is final until somebody submits or retries.
    package enum Verdict: String, CaseIterable, Sendable {
        case running
        /// Every page has its text: `wait` exits with 0.
        case succeeded
        /// Every job has ended, and some failed, were cancelled, or lack pages or a PDF: `wait` exits with 1.
        case failed
        /// Jobs or results are lost, or a submission was interrupted: `wait` exits with 2.
        case incomplete
    }

    package var name: String
    package let verdict: Verdict
    package let progress: WaitProgress
    /// Nil until all jobs have ended.
    let result: WaitResult?
    /// Nil unless `countingFiles` could count them.
    var fileCount: UInt64?

    /// The verdict on all files.
    package var files: FileVerdict { result?.verdict ?? .unfinished }

    /// The counts of `wait` in words. They are of parts, which callers would take for files.
    package var summary: String {
        let parts: UInt64 = progress.remaining + progress.ended
        var opening: String = ""
        if let fileCount, (1..<max(parts, 1)).contains(fileCount) {
            opening =
                "\(HumanText.count(fileCount, "file")) in \(HumanText.count(parts)) parts: "
        }
        return opening + progress.summary + (result?.files.counts.map { "; \($0)" } ?? "")
    }

    /// The body of `GET /v1/batches/NAME` and of a webhook.
    package var json: JSONValue {
        .object([
            ("name", .text(name)), ("state", .text(verdict.rawValue)), ("final", .bool(verdict != .running)),
            ("summary", .text(summary)), ("files", fileCount.map(JSONValue.unsigned) ?? .null),
            ("jobs", progress.outcomesJSON),
            ("jobs_with_unread_pages", count(\.incomplete)), ("jobs_without_pdf", count(\.withoutPDF)),
            ("jobs_with_damage", count(\.count)),
            ("eta_seconds", JSONValue(progress.etaSeconds)),
        ])
    }

    private func count(_ jobs: KeyPath<BatchVerdict, UInt64>) -> JSONValue {
        result.map { .unsigned($0.files[keyPath: jobs]) } ?? .null
    }
}

extension OperationContext {
    /// How much longer a batch without pending jobs has to become final.
    private static let confirmationTime: Duration = .seconds(3)

    /// A state with the number of its batch's files, if the cluster can tell it now.
    package func countingFiles(of state: BatchState) async -> BatchState {
        let batches: BatchList? = try? await withNode { try await $0.batches() }
        var counted: BatchState = state
        counted.fileCount = batches?.batch(named: state.name)?.counts.files
        return counted
    }

    /// The state of a batch as soon as it is final, or after `timeout`.
    package func state(ofBatch name: String, timeout: Duration) async throws -> BatchState {
        let reported = Mutex<WaitProgress?>(nil)
        let latest: @Sendable () -> WaitProgress? = { reported.withLock { $0 } }
        let (running, noteRunning) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        var context: OperationContext = self
        context.report = { event in
            guard case .progress(let progress) = event else { return }
            reported.withLock { $0 = progress }
            if !progress.finished, !progress.stalled { noteRunning.yield() }
        }
        return try await withThrowingTaskGroup(of: BatchState?.self) { group in
            group.addTask { [context] in
                do {
                    let result: WaitResult = try await context.cluster().wait(batch: name)
                    return BatchState(
                        name: name, verdict: result.verdict.shortfall == nil ? .succeeded : .failed,
                        progress: result.progress,
                        result: result)
                } catch {
                    guard let last = latest(), last.stalled else { throw error }
                    // A sink that cannot be checked now may be readable later, so that state is not final.
                    let isFinal: Bool = last.unproved?.isFinal ?? true
                    return BatchState(
                        name: name, verdict: isFinal ? .incomplete : .running, progress: last, result: nil)
                }
            }
            group.addTask {
                // Only after the first answer: a batch that has ended is never reported as running.
                for await _ in running { break }
                try await Task.sleep(for: timeout)
                // A cluster confirms the end of a batch by a second survey, so its first answer is never final.
                if latest()?.remaining == 0 { try await Task.sleep(for: Self.confirmationTime) }
                guard let last = latest(), !last.finished, !last.stalled else { return nil }
                return BatchState(name: name, verdict: .running, progress: last, result: nil)
            }
            defer { group.cancelAll() }
            for try await case let state? in group { return state }
            throw CancellationError()
        }
    }
}
