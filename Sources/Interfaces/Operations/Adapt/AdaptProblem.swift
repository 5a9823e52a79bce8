// Why `node adapt` installs no model, and what to try.

import ClusterModel

enum AdaptProblem {
    static let unreadable = OperationError(
        "no page could be read", hint: "fix the problems listed for the pages", code: "unreadable_pages")

    static let noTrainer = OperationError(
        "Tesseract's lstmtraining is not installed",
        hint: "run `apt-get install tesseract-ocr`, or use the portable archive, which includes it", code: "no_trainer")

    static func illegible(with base: String) -> OperationError {
        OperationError(
            "\(base) reads almost nothing on these pages: they may be handwriting, or in another script",
            hint: "check --language; for handwriting, run `node models install handwriting`, and then use --truth, "
                + "or --draft with --quality auto", code: "illegible_pages")
    }

    static func otherPages(_ labels: AdaptReport.Labels) -> OperationError {
        let (message, hint): (String, String) =
            labels == .reader
            ? ("the fallback engine's answers do not match the pages", "check it with `node readers test`")
            : (
                "the transcriptions seem to be of other pages",
                "check that each file is named like its image, that page numbers are not shifted, and that drafts "
                    + "have kept their form feeds"
            )
        return OperationError(message, hint: hint, code: "other_pages")
    }

    static func tooLittleText(characterCount: Int, needed: Int) -> OperationError {
        OperationError(
            "too little text: training needs \(needed) usable characters besides a held-out page, and has \(characterCount)",
            hint: "use at least two full pages, and preferably five; --draft DIR prepares them for correction",
            code: "too_little_text")
    }

    static func noErrors(with base: String, _ labels: AdaptReport.Labels) -> OperationError {
        OperationError(
            "\(base) already reads the held-out pages without errors, so no model was trained",
            hint: labels == .reader
                ? "keep using \(base)" : "correct the drafts first, or transcribe pages that are read badly",
            code: "not_improved")
    }

    static func notImproved(_ labels: AdaptReport.Labels) -> OperationError {
        OperationError(
            "the held-out pages did not improve, so the model was not installed",
            hint: labels == .transcriptions
                ? "transcribe more pages, letter for letter as printed; use pages of one kind; or start from another --language"
                : "correct a few pages from --draft DIR, and pass them with --truth DIR", code: "not_improved")
    }
}
