// What the web page asks, and what it is told: values that know nothing of how a node comes by them.

/// Gives what the pages show. Every call may take as long as the cluster needs to answer, and throws `AnswerFailure`.
package protocol Answers: Sendable {
    func overview() async throws(AnswerFailure) -> Overview
    /// What this node alone counts, for `/metrics`.
    func figures() async throws(AnswerFailure) -> NodeFigures
    func batch(_ name: String) async throws(AnswerFailure) -> BatchAnswer
    /// Refuses a download that would not account for every job, unless `isPartial` allows that.
    func download(_ batch: String, as format: Download.Format, isPartial: Bool) async throws(AnswerFailure) -> Download
    /// Jobs of which a page was read with less confidence, the worst first.
    func review(_ question: ReviewQuestion) async throws(AnswerFailure) -> ReviewAnswer
    func page(_ question: PageQuestion) async throws(AnswerFailure) -> PageAnswer
    func picture(_ question: PageQuestion) async throws(AnswerFailure) -> Picture
    func search(_ question: SearchQuestion) async throws(AnswerFailure) -> SearchAnswer
    func node(_ name: String) async throws(AnswerFailure) -> NodeAnswer
    func change(_ change: Change) async throws(AnswerFailure) -> ChangeAnswer
}

/// Why there is no answer: what is wrong, and what to do about it.
package struct AnswerFailure: Error, Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// What was asked for is not there.
        case notFound
        /// The question is none.
        case badQuestion
        /// A check refused a change; nothing was changed.
        case refused
        /// Whoever has to answer does not, for now.
        case unavailable
    }

    package let kind: Kind
    package let message: String
    /// Empty where nothing is to be done.
    package let hint: String

    package init(_ kind: Kind, _ message: String, hint: String = "") {
        self.kind = kind
        self.message = message
        self.hint = hint
    }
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

    package init(job: String, page: Int?) {
        self.job = job
        self.page = page
    }
}

package struct SearchQuestion: Hashable, Sendable {
    package let query: String
    /// All when nil.
    package let batch: String?
    package let limit: Int

    package init(query: String, batch: String?, limit: Int) {
        self.query = query
        self.batch = batch
        self.limit = limit
    }
}

package struct ReviewQuestion: Hashable, Sendable {
    /// All when nil.
    package let batch: String?
    /// 0...100.
    package let below: Float
    /// How many of the least certain are left out, and how many are wanted then.
    package let offset: Int
    package let limit: Int

    package init(batch: String?, below: Float, offset: Int = 0, limit: Int) {
        self.batch = batch
        self.below = below
        self.offset = offset
        self.limit = limit
    }
}
