// A `cancel`, `relabel` or `redo` as a record of its batch's inventory (docs/internals/completeness.md#requests).
//
// These commands mean every file that the batch had been given, including those that are not jobs yet. An order therefore names
// the submissions that were running when it was accepted, and stays in force until they have ended. It names a watch only
// until that has made a scan. A `redo` selects at its end, so it marks the files that it does not cover by their epochs.
//
//     open ──all that it covers has finished, and a redo has selected its jobs──▶ finished
//      │ ▲
//      ▼ └──one of them is repeated
//     interrupted (the rest of what it covers is interrupted)
//
// An open order is stored as a listing, so another node takes it over and a new cluster inherits it from the sink.

import ClusterModel
import Coordination
import FoundationEssentials
import Reports
import SwiftProtobuf
import Wire

/// What a job command has yet to do in one batch.
struct JobOrder: Codable, Sendable {
    enum Change: Codable, Hashable, Sendable {
        case cancel
        case relabel(language: String, pattern: Data, redo: Bool)
        /// A serialised `RedoRequest`.
        case redo(request: Data)
    }

    let change: Change
    /// The IDs of the submissions and watches that it waits for.
    var covers: [UInt64]
    /// Rises with each order of a batch, because their effects do not commute.
    let number: Int

    /// The change to single jobs; nil for a second pass.
    var kind: ClusterModel.Operation.Kind? {
        switch change {
        case .cancel: .cancel
        case .relabel(let language, let pattern, let redo):
            .relabel(language: language, pattern: Array(pattern), redo: redo)
        case .redo: nil
        }
    }

    /// The cursor of its record.
    var bytes: [UInt8] { (try? JSONEncoder().encode(self)).map { Array($0) } ?? [] }

    /// A job that does not exist yet, as this order leaves it. No worker may see it in any other state. A `redo` is applied
    /// to the jobs that it does not cover.
    func applied(to entry: Submission) -> Submission {
        var job: JobSpecification = entry.specification
        var epoch: UInt32 = entry.fileEpoch
        var isCancelled: Bool = entry.isRestored
        switch change {
        case .cancel: isCancelled = true
        case .relabel(let language, let pattern, let redo):
            guard redo || !isCancelled, job.language != language,
                PathPattern(Array(pattern)).matches(job.source.bytes)
            else { return entry }
            (job.language, epoch, isCancelled) = (language, NextEpoch.relabel(to: language, after: epoch), false)
        case .redo: epoch = NextEpoch.arrival(afterOrder: number, in: epoch)
        }
        let cancelled = Record(key: entry.key, specification: job, epoch: epoch, outcome: .cancelled)
        return Submission(
            key: entry.key, specification: job, fileEpoch: epoch,
            sinkEntry: isCancelled ? RecordCopy(sequence: 0, record: cancelled, result: nil) : nil,
            isRestored: isCancelled)
    }
}

extension JobOrder {
    /// Nil for the record of another request. Also reads one that was retired.
    init?(_ record: SubmissionRecord) {
        guard record.cursor.first == UInt8(ascii: "{"),
            let order = try? JSONDecoder().decode(Self.self, from: Data(record.cursor))
        else { return nil }
        self = order
    }

    /// The orders among some records, oldest first.
    static func all(in records: [UInt64: SubmissionRecord]) -> [(record: SubmissionRecord, order: JobOrder)] {
        records.values.compactMap { record in JobOrder(record).map { (record: record, order: $0) } }
            .sorted { ($0.order.number, $0.record.id) < ($1.order.number, $1.record.id) }
    }
}

extension JobOrder.Change {
    /// Nil for a command that concerns only jobs that have ended.
    init?(_ kind: ClusterModel.Operation.Kind) {
        switch kind {
        case .cancel: self = .cancel
        case .relabel(let language, let pattern, let redo):
            self = .relabel(language: language, pattern: Data(pattern), redo: redo)
        case .retry, .dismiss: return nil
        }
    }

    /// The command that repeats it. It also identifies the order, in every cluster.
    func command(batch: String) -> String {
        let selection: String = "--batch \(ShellWord.quoted(batch))"
        switch self {
        case .cancel: return "node cancel \(selection)"
        case .relabel(let language, let pattern, let redo):
            let match: String = ShellWord.quoted(String(decoding: pattern, as: UTF8.self))
            return "node relabel \(selection) --language \(ShellWord.quoted(language)) --match \(match)"
                + (redo ? " --redo" : "")
        case .redo(let bytes):
            let request = (try? Ocr_V1_RedoRequest(serializedBytes: bytes)) ?? Ocr_V1_RedoRequest()
            var words: [String] = ["node redo", selection]
            if request.jobs.isEmpty {
                words.append("--below-\(request.byAccuracy ? "accuracy" : "confidence") \(request.belowConfidence)")
            }
            if request.hasLanguage { words.append("--language \(ShellWord.quoted(request.language))") }
            words += Profile.options.compactMap { option in
                guard let value = ((try? request.asked) ?? [:])[option.name] else { return nil }
                guard case .flag = option.kind else { return "--\(option.flag) \(ShellWord.quoted(value))" }
                return (value == "true" ? "--" : "--no-") + option.flag
            }
            return (words + request.jobs.map { "(job \($0), on the dashboard)" }).joined(separator: " ")
        }
    }
}
