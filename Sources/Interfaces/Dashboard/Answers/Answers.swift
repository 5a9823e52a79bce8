// What the web page asks, and what it is told: values that know nothing of how a node comes by them.

import ClusterModel
import Reports
import Results

/// Gives what the pages show. Every call may take as long as the cluster needs to answer.
package protocol Answers: Sendable {
    /// Says of an error what a page, or a caller of the API, can be shown.
    func explain(_ error: any Error) -> OperationError
    func overview() async throws -> Overview
    /// Returns the values that this node exposes at `/metrics`.
    func metrics() async throws -> NodeMetrics
    func batch(_ name: String) async throws -> JSONValue
    /// One page of the table of files: what was submitted, however many jobs each file was split into.
    ///
    /// - Parameters:
    ///   - query: its state selects the files that have a job in that state; `done` those that have no other.
    ///   - after: the `next` of the page before, decoded; empty for the first page.
    ///   - text: what the source must contain, ignoring case.
    func files(_ query: JobQuery, after: [UInt8], containing text: String) async throws -> JSONValue
    /// Refuses a download that would not account for every job, unless `isPartial` allows that. `isForExcel` is about
    /// `tables`: `csv` is always written for Excel.
    func download(_ batch: String, as format: ExportFormat, isPartial: Bool, style: DocumentStyle)
        async throws -> Download
    /// Jobs of which a page was read with less confidence, the worst first.
    ///
    /// - Parameters:
    ///   - batch: all when nil.
    ///   - offset: how many of the least certain are left out; `limit` are wanted then.
    func review(_ batch: String?, below: PageThreshold, offset: Int, limit: Int) async throws -> JSONValue
    func page(_ question: PageQuestion) async throws -> PageAnswer
    func picture(_ question: PageQuestion) async throws -> Picture
    /// A small picture, for lists.
    func thumbnail(_ question: PageQuestion) async throws -> Picture
    /// Recognises a finished page once more to learn where its words are. Its stored result stays as it is.
    func words(_ question: PageQuestion) async throws -> PageWords
    /// The choices that a submission through this node accepts, and what it gets without one.
    func uploadOptions() async throws -> JSONValue
    /// - Parameters:
    ///   - batch: all when nil.
    ///   - isName: whether the words are names.
    ///   - isPartial: whether an answer that may lack pages is better than an error.
    func search(_ query: String, in batch: String?, limit: Int, isName: Bool, isPartial: Bool) async throws -> JSONValue
    func node(_ name: String) async throws -> NodeStatus
    func change(_ change: Change) async throws -> ChangeAnswer
}

/// A value that is written as null where it is not known; left to itself, Swift leaves its key out.
@propertyWrapper
package struct Known<Value: Encodable & Hashable & Sendable>: Encodable, Hashable, Sendable {
    package var wrappedValue: Value?

    package init(wrappedValue: Value?) { self.wrappedValue = wrappedValue }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        if let wrappedValue { try container.encode(wrappedValue) } else { try container.encodeNil() }
    }
}

/// One page of one job.
package struct PageQuestion: Hashable, Sendable {
    /// 32 hexadecimal digits.
    package var job: String
    /// As in the whole file, from 1; nil: the first of the job.
    package let page: Int?
    /// Whether the page may belong to another job of the same file.
    package var isOfFile: Bool
}
