// What a repeated submission must show before it finishes a run that was interrupted (docs/guides/inputs.md).
//
// The same command may find other inputs: a mount is down, or a manifest was rewritten.

import ClusterModel
import Wire

/// The evidence that an unfinished run has left about its inputs. The default demands nothing.
struct Resumption: Sendable {
    /// The fewest inputs that the run can have had.
    var inputCount: UInt64 = 0
    /// A source that is in another folder now.
    var displaced: SourceReference?

    /// Why a run with so many inputs does not finish the submission; nil if it does.
    func problem(received: UInt64) -> String? {
        if let displaced {
            return "the submission stays unfinished: an earlier run found another folder at \(displaced.text), "
                + "which may not be mounted now"
        }
        guard received < inputCount else { return nil }
        let reason =
            inputCount > 1
            ? "an earlier run named \(inputCount) inputs, and this one only \(received)"
            : "its sources are empty now, and may not be mounted"
        return "the submission stays unfinished: \(reason)"
    }
}

extension Resumption {
    /// Blocks.
    /// - Parameter earlier: nil if only the batch's sink knows of the run.
    init(after earlier: SubmissionRecord?) {
        // A run may die before it has stored any count.
        inputCount = max(1, earlier?.count ?? 0)
        displaced = earlier.flatMap { SubmissionCodec.recipe($0.recipe) }?.displacedSource()
    }
}
