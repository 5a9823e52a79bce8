// What an operator changes from a page.

import ClusterModel
import FoundationEssentials
import Results

/// A change that a page asks for. Decoded from JSON: {"kind": "retry", "batch": …}.
package enum Change: Hashable, Sendable {
    /// Runs failed jobs again.
    /// - Parameters:
    ///   - batch: all when nil.
    ///   - reason: the code of their failure; any when nil.
    case retryFailed(batch: String?, reason: String?)
    /// Runs one job again.
    case retry(job: String)
    /// Recognises one job in another way; the better result stays.
    case redo(job: String, Reading)
    /// Recognises all jobs that have a page below the given confidence again, in another way. The better result stays.
    /// - Parameter batch: all when nil.
    case redoLowConfidence(batch: String?, below: Float, Reading)
    /// Cancels the unfinished jobs of a batch.
    case cancel(batch: String)
    /// Cancels the unfinished jobs of the file that a job belongs to.
    case cancelFile(job: String)
    /// Runs the failed and cancelled jobs of that file again.
    case retryFile(job: String)
    /// Dismisses the failures of a batch: those with one code, or all (nil).
    case dismiss(batch: String, reason: String?)
    /// Deletes a batch with its results.
    case remove(batch: String)
    case pause(node: String)
    case resume(node: String)
    case resumeCluster
    /// Hands everything over and leaves.
    /// - Parameter isTrial: says what would be left, and changes nothing.
    /// - Parameter allowsFewerReplicas: also if fewer nodes than replicas remain.
    case drain(node: String, isTrial: Bool, allowsFewerReplicas: Bool = false)

    /// How pages are to be read, where it is not as before.
    package struct Reading: Hashable, Sendable {
        /// "deu+eng".
        package var language: String?
        /// By the names of `Profile.options`.
        package var options: [String: String]

        package init(language: String? = nil, options: [String: String] = [:]) {
            self.language = language
            self.options = options
        }
    }

    private struct Form: Decodable {
        var kind: String
        var batch: String?
        var reason: String?
        var job: String?
        /// Any job of the file.
        var file: String?
        var node: String?
        var cluster: Bool?
        var isTrial: Bool?
        var allowFewerReplicas: Bool?
        var below: Float?
        var language: String?
        var models: String?
        var quality: String?
        var rotatesPages: Bool?

        var options: [String: String]?

        var reading: Reading {
            let named: [String: String?] = [
                "models": models, "quality": quality, "rotate_pages": rotatesPages == true ? "true" : nil,
            ]
            return Reading(
                language: language.flatMap { $0.isEmpty ? nil : $0 },
                options: named.compactMapValues(\.self).filter { !$0.value.isEmpty }.merging(options ?? [:]) { $1 })
        }
    }

    /// Throws `OperationError` for what is no change.
    package init(json: [UInt8]) throws(OperationError) {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        guard let form = try? decoder.decode(Form.self, from: Data(json)) else {
            throw OperationError("the change is not a JSON object with a `kind`", kind: .badUsage)
        }
        // Without a misspelt `batch`, a retry would apply to all batches.
        let known: [String] = Mirror(reflecting: form).children.compactMap { $0.label?.lowercased() }
        guard let body = try? JSONDecoder().decode(JSONValue.self, from: Data(json)), body.hasEveryMember(of: json),
            case .object(let members) = body
        else { throw .badUsage("a key of the change is given twice") }
        for (key, _) in members where !known.contains(key.lowercased().filter { $0 != "_" }) {
            throw .badUsage("a change has no `\(key)`")
        }
        func named(_ value: String?, _ key: String) throws(OperationError) -> String {
            guard let value, !value.isEmpty else {
                throw OperationError("the change '\(form.kind)' is missing `\(key)`", kind: .badUsage)
            }
            return value
        }
        switch form.kind {
        case "retry":
            if let job = form.job {
                self = .retry(job: job)
            } else if let file = form.file {
                self = .retryFile(job: file)
            } else {
                self = .retryFailed(batch: form.batch, reason: form.reason)
            }
        case "redo":
            if let job = form.job {
                self = .redo(job: job, form.reading)
            } else if let below = form.below, below > 0, below <= 100 {
                self = .redoLowConfidence(batch: form.batch, below: below, form.reading)
            } else {
                throw OperationError(
                    "the change 'redo' is missing `job`, or `below` with a confidence", kind: .badUsage)
            }
        // None of these ever means all batches.
        case "cancel":
            self =
                if let file = form.file { .cancelFile(job: file) } else {
                    .cancel(batch: try named(form.batch, "batch"))
                }
        case "dismiss": self = .dismiss(batch: try named(form.batch, "batch"), reason: form.reason)
        case "remove": self = .remove(batch: try named(form.batch, "batch"))
        case "resume" where form.cluster == true: self = .resumeCluster
        case "pause": self = .pause(node: try named(form.node, "node"))
        case "resume": self = .resume(node: try named(form.node, "node"))
        case "drain":
            // Whoever forgets to say so gets the trial.
            self = .drain(
                node: try named(form.node, "node"), isTrial: form.isTrial ?? true,
                allowsFewerReplicas: form.allowFewerReplicas ?? false)
        default:
            throw OperationError(
                "unknown change '\(form.kind)'",
                hint: "expected one of retry, redo, cancel, dismiss, remove, pause, resume, drain",
                kind: .badUsage)
        }
    }
}

/// What has become of a change.
package struct ChangeAnswer: Encodable, Hashable, Sendable {
    /// One sentence for who asked.
    package var message: String
    /// Jobs that were changed; nil where it is not about jobs.
    @Known package var count: UInt64?

    package init(_ message: String, count: UInt64? = nil) {
        self.message = message
        _count = Known(wrappedValue: count)
    }
}
