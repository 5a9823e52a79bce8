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
    func files(_ question: FilesQuestion) async throws -> JSONValue
    /// Refuses a download that would not account for every job, unless `isPartial` allows that. `isForExcel` is about
    /// `tables`: `csv` is always written for Excel.
    func download(_ batch: String, as format: ExportFormat, isPartial: Bool, style: DocumentStyle)
        async throws -> Download
    /// Jobs of which a page was read with less confidence, the worst first.
    func review(_ question: ReviewQuestion) async throws -> JSONValue
    func page(_ question: PageQuestion) async throws -> PageAnswer
    func picture(_ question: PageQuestion) async throws -> Picture
    /// A small picture, for lists.
    func thumbnail(_ question: PageQuestion) async throws -> Picture
    /// Recognises a finished page once more to learn where its words are. Its stored result stays as it is.
    func words(_ question: PageQuestion) async throws -> PageWords
    /// The choices that a submission through this node accepts, and what it gets without one.
    func uploadOptions() async throws -> JSONValue
    func search(_ question: SearchQuestion) async throws -> JSONValue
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
    package let job: String
    /// As in the whole file, from 1; nil: the first of the job.
    package let page: Int?
    /// Whether the page may belong to another job of the same file.
    package let isOfFile: Bool

    package init(job: String, page: Int?, isOfFile: Bool = false) {
        self.job = job
        self.page = page
        self.isOfFile = isOfFile
    }
}

package struct SearchQuestion: Hashable, Sendable {
    package let query: String
    /// All when nil.
    package let batch: String?
    package let limit: Int
    /// Whether an answer that may lack pages is better than an error.
    package let isPartial: Bool
    /// Whether the words are names.
    package var isName: Bool = false
}

package struct ReviewQuestion: Hashable, Sendable {
    /// All when nil.
    package let batch: String?
    package let below: PageThreshold
    /// How many of the least certain are left out, and how many are wanted then.
    package let offset: Int
    package let limit: Int
}

/// One page of the table of files: what was submitted, however many jobs each file was split into.
package struct FilesQuestion: Hashable, Sendable {
    /// All when nil.
    package let batch: String?
    /// What the source must contain, ignoring case.
    package let text: String
    /// Selects the files that have a job in this state; `done` those that have no other.
    package let state: JobQuery.State?
    /// The `next` of the page before, decoded; empty for the first page.
    package let after: [UInt8]
    package let limit: Int
}
