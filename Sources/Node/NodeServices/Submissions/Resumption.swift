// What a repeated submission must show before it finishes a run that was interrupted (docs/guides/inputs.md).
//
// The same command may find other inputs: a mount is down, or a manifest was rewritten.

import ClusterModel
import enum Submission.FolderFacts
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
            return "the submission stays unfinished: an earlier run may have read another folder at \(displaced.text), "
                + "which is not mounted now"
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
    /// - Parameter current: that of the repetition. A sink records no folders, so an empty one may be a mount point.
    init(after earlier: SubmissionRecord?, repeating current: Ocr_V1_SubmitRecipe? = nil) {
        // A run may die before it has stored any count.
        inputCount = max(1, earlier?.count ?? 0)
        if let recipe = earlier.flatMap({ SubmissionCodec.recipe($0.recipe) }), recipe.hasPaths {
            displaced = recipe.displacedSource()
        } else {
            displaced = current?.named.first { $0.isPath && FolderFacts.lacksScans($0.bytes) }
        }
    }
}
