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
    /// Recognises all jobs that have a page below the threshold again, in another way. The better result stays.
    /// - Parameter batch: all when nil.
    case redoLowConfidence(batch: String?, below: PageThreshold, Reading)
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
        package var options: [String: String] = [:]
    }

    /// The members of a change that were not used yet.
    private struct Form {
        var members: [String: JSONValue]

        mutating func text(_ key: String) -> String? {
            take(key) { if case .text(let text) = $0 { text } else { nil } }
        }

        mutating func flag(_ key: String) -> Bool? { take(key) { if case .bool(let flag) = $0 { flag } else { nil } } }

        /// A value of another type stays unused.
        mutating func take<Value>(_ key: String, _ convert: (JSONValue) -> Value?) -> Value? {
            let value: Value? = members[key].flatMap(convert)
            if value != nil { members[key] = nil }
            return value
        }

        mutating func required(_ key: String) throws(OperationError) -> String {
            guard let value = text(key), !value.isEmpty else { throw .badUsage("the change is missing `\(key)`") }
            return value
        }

        mutating func reading() -> Reading {
            let named: [String: String?] = [
                "models": text("models"), "quality": text("quality"),
                "rotate_pages": flag("rotates_pages") == true ? "true" : nil,
            ]
            let others: [(String, String)]? = take("options") {
                if case .object(let members) = $0 { members.map { ($0, $1.plainText) } } else { nil }
            }
            return Reading(
                language: text("language").flatMap { $0.isEmpty ? nil : $0 },
                options: named.compactMapValues(\.self).filter { !$0.value.isEmpty }.merging(others ?? []) { $1 })
        }
    }

    /// Throws `OperationError` for what is no change, and for an unused key: a misspelt `batch` would mean all batches.
    package init(json: [UInt8]) throws(OperationError) {
        guard let body = try? JSONDecoder().decode(JSONValue.self, from: Data(json)), case .object(let members) = body
        else { throw .badUsage("the change is not a JSON object with a `kind`") }
        guard body.hasEveryMember(of: json) else { throw .badUsage("a key of the change is given twice") }
        var form = Form(members: Dictionary(members.filter { if case .null = $1 { false } else { true } }) { $1 })
        try self.init(try form.required("kind"), &form)
        if let key = form.members.keys.min() { throw .badUsage("this change has no `\(key)` of that type") }
    }

    private init(_ kind: String, _ form: inout Form) throws(OperationError) {
        switch kind {
        case "retry":
            self =
                form.text("job").map(Change.retry) ?? form.text("file").map(Change.retryFile)
                ?? .retryFailed(batch: form.text("batch"), reason: form.text("reason"))
        case "redo":
            if let job = form.text("job") {
                self = .redo(job: job, form.reading())
            } else if let below = form.take("below", { Float($0.line) }), below > 0, below <= 100 {
                let threshold = PageThreshold(below, isAccuracy: form.flag("by_accuracy") ?? false)
                self = .redoLowConfidence(batch: form.text("batch"), below: threshold, form.reading())
            } else {
                throw .badUsage("the change 'redo' is missing `job`, or `below` with a confidence")
            }
        // None of these ever means all batches.
        case "cancel" where form.members["file"] != nil: self = .cancelFile(job: try form.required("file"))
        case "cancel": self = .cancel(batch: try form.required("batch"))
        case "dismiss": self = .dismiss(batch: try form.required("batch"), reason: form.text("reason"))
        case "remove": self = .remove(batch: try form.required("batch"))
        case "resume" where form.flag("cluster") == true: self = .resumeCluster
        case "pause": self = .pause(node: try form.required("node"))
        case "resume": self = .resume(node: try form.required("node"))
        case "drain":
            // Whoever forgets to say so gets the trial.
            self = .drain(
                node: try form.required("node"), isTrial: form.flag("is_trial") ?? true,
                allowsFewerReplicas: form.flag("allow_fewer_replicas") ?? false)
        default:
            throw OperationError(
                "unknown change '\(kind)'",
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
