// The replicated record of one request, such as a `submit`: what it asked for, and whether it finished.

/// One submission to a batch. Copies merge to the one with the highest (run, state, step).
package struct SubmissionRecord: Hashable, Sendable {
    package enum Kind: UInt8, Hashable, Sendable {
        /// A client sends the inputs through `owner`; the submission is interrupted if either of them stops.
        case client = 0
        /// The cluster lists the sources, and another node continues from `cursor` if `owner` stops.
        case listing = 1
        /// The cluster lists recorded sources again to restore lost jobs.
        case repair = 2
    }

    package enum State: UInt8, Hashable, Sendable {
        case open = 0
        case interrupted = 1
        case finished = 2
        /// An operator has accepted that it did not finish.
        case accepted = 3
    }

    package static let commandByteCount: Int = 1_024
    package static let recipeByteCount: Int = 16 << 10
    package static let cursorByteCount: Int = 4 << 10

    /// The same for the same sources and rules, so that repeating a command resumes its submission.
    package let id: UInt64
    /// Rises each time the submission is started.
    package var run: UInt32
    package var state: State
    /// Rises with each update within one run and state.
    package var step: UInt64
    package var kind: Kind
    /// The process that runs it.
    package var owner: NodeID
    package var boot: Boot
    /// Inputs accepted so far.
    package var count: UInt64
    /// The command that repeats it, for people. At most `commandByteCount` bytes are kept.
    package var command: String
    /// Its sources and rules, as the shell encodes them; empty if they cannot be listed again. At most `recipeByteCount`.
    package var recipe: [UInt8]
    /// Where a listing continues, as the shell encodes it. At most `cursorByteCount`.
    package var cursor: [UInt8]
    /// Orders the batch's submissions by their latest change. `Inventory.recording` sets it.
    package var stamp: UInt64 = 0

    package init(
        id: UInt64, run: UInt32 = 1, state: State = .open, step: UInt64 = 0, kind: Kind = .client, owner: NodeID,
        boot: Boot, count: UInt64 = 0, command: String = "", recipe: [UInt8] = [], cursor: [UInt8] = []
    ) {
        self.id = id
        self.run = run
        self.state = state
        self.step = step
        self.kind = kind
        self.owner = owner
        self.boot = boot
        self.count = count
        self.command = command
        self.recipe = recipe
        self.cursor = cursor
    }

    package var isUnfinished: Bool { state == .open || state == .interrupted }

    /// The `cancel`, `relabel` or `redo` that it stands for, as JSON; nil for other requests. It is stored as the cursor,
    /// because release 0.4 drops unknown fields and rejects unknown kinds. No other cursor of these kinds begins with a brace.
    package var order: String? {
        kind != .repair && cursor.first == UInt8(ascii: "{") ? String(decoding: cursor, as: UTF8.self) : nil
    }

    /// Whether it is still being worked on.
    ///
    /// - Parameter ownerBoot: the boot of `owner` if that node is running now.
    package func isActive(ownerBoot: Boot?) -> Bool { state == .open && (kind != .client || ownerBoot == boot) }

    /// The record within the limits. A recipe or cursor that is too long is dropped, since a part of one would mislead.
    var bounded: SubmissionRecord {
        var record = self
        while record.command.utf8.count > Self.commandByteCount { record.command.removeLast() }
        if recipe.count > Self.recipeByteCount { record.recipe = [] }
        if cursor.count > Self.cursorByteCount { record.cursor = [] }
        return record
    }

    package static func merge(_ left: SubmissionRecord, _ right: SubmissionRecord) -> SubmissionRecord {
        precondition(left.id == right.id, "merge of two different submissions")
        var (left, right) = (left, right)
        left.stamp = max(left.stamp, right.stamp)
        right.stamp = left.stamp
        let first = (left.run, left.state.rawValue, left.step)
        let second = (right.run, right.state.rawValue, right.step)
        if first != second { return first > second ? left : right }
        return left == right || right.bytes.lexicographicallyPrecedes(left.bytes) ? left : right
    }
}
