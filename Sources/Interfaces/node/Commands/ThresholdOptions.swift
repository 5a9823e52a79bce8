// The flags with which `jobs` and `redo` select pages.

import ArgumentParser
import ClusterModel

/// A confidence or an estimated accuracy.
struct ThresholdOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Select done jobs with a page below this estimated accuracy (at most 100). The review lists those below 90.",
            valueName: "percent"))
    var belowAccuracy: Float?

    @Option(
        name: OptionNames.all("--below-confidence"),
        help: ArgumentHelp(
            "Select done jobs with a page below this confidence (at most 100). A page with large unrecognised areas counts as 0.",
            valueName: "n"))
    var belowConfidence: Float?

    /// Nil if neither flag is given.
    var value: PageThreshold? {
        belowAccuracy.map { PageThreshold($0, isAccuracy: true) } ?? belowConfidence.map { PageThreshold($0) }
    }

    func validate() throws {
        guard belowAccuracy == nil || belowConfidence == nil else {
            throw ValidationError("--below-accuracy cannot be combined with --below-confidence.")
        }
        guard let value, !(value.limit > 0 && value.limit <= 100) else { return }
        throw ValidationError(
            "--below-\(value.isAccuracy ? "accuracy" : "confidence") must be more than 0 and at most 100.")
    }
}
