// Why an object could not be had, and what that means for the job that wants it.

package import ClusterModel

package struct StoreError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Kind: Hashable, Sendable {
        /// There is no such object.
        case missing
        /// The object is another one than was submitted.
        case changed
        /// The store does not give this object.
        case denied
        /// It is larger than is read.
        case tooLarge
        case empty
        /// The answer makes no sense.
        case unusable
        /// The store's problem, which is every one without evidence against the object.
        case unavailable
        case cancelled
    }

    package let kind: Kind
    /// What was asked for, what came, what to do; no secret in it.
    package let text: String
    /// The reply that caused it, if one did.
    package let reply: StoreReply?

    package init(_ kind: Kind, _ text: String, reply: StoreReply? = nil) {
        self.kind = kind
        self.text = text
        self.reply = reply
    }

    /// The error of a reply, as far as it is known without a control request.
    init(_ reply: StoreReply, _ text: String) {
        self.init(reply.objectFault(control: .unknown) ?? .unavailable, text, reply: reply)
    }

    package var description: String { text }

    /// Whether the server has answered about this one object, so that asking again would not help.
    package var concernsObject: Bool {
        kind == .unavailable ? reply.map { $0.needsControl && !$0.isRetried } ?? false : kind != .cancelled
    }

    /// How the job's attempt ends.
    package var failure: Failure {
        switch kind {
        case .missing: Failure(.objectMissing, text)
        case .changed: Failure(.objectChanged, text)
        case .denied, .unusable: Failure(.sourceUnreadable, text)
        case .tooLarge: Failure(.tooManyBytes, text)
        case .empty: Failure(.emptyFile, text)
        case .unavailable, .cancelled: Failure(.sourceUnreachable, text)
        }
    }
}
