// The shapes of the API's responses.

import ClusterModel
import Dashboard
import Operations

extension Schema {
    /// One page of a list.
    ///
    /// - Parameter more: further members.
    static func page(of item: Schema, more: [Field] = []) -> Schema {
        var name: String = "Page"
        if case .named(let itemName, _) = item { name = itemName + "Page" }
        return .named(
            name,
            .object(
                [
                    .required("items", .array(item)),
                    .required("next", .nullable(.text()), "The `cursor` of the next page; null on the last."),
                ] + more))
    }

    static let problem: Schema = .named(
        "Problem",
        .object([
            .required("type", .text()), .required("title", .text()), .required("status", .integer()),
            .required("detail", .text()), .required("code", .text(), "A stable word for programs."),
            .optional("hint", .text(), "What to do next."),
        ]))

    static let health: Schema = .named("Health", .object([.required("status", .choice(["ok"]))]))

    static let changed: Schema = .named(
        "Change", .object([.required("changed", .integer(), "Jobs that were affected.")]))

    static let jobState: Schema = .choice([Outcome.pending, .done, .failed, .cancelled].map(\.name))

    private static let counts: Schema = .named(
        "JobCounts", .object(["pending", "done", "failed", "cancelled"].map { .required($0, .integer()) }))

    static let batch: Schema = .named(
        "Batch",
        .object([
            .required("name", .text()),
            .required(
                "state", .choice(BatchState.Verdict.allCases.map(\.rawValue)),
                "Only succeeded means that every page has its text."),
            .required("final", .flag), .required("summary", .text()),
            .required("files", .nullable(.integer()), "Submitted files; null while they cannot be counted."),
            .required("jobs", counts, "The parts of the files: a long file has several."),
            .required("jobs_with_unread_pages", .nullable(.integer())),
            .required("jobs_without_pdf", .nullable(.integer()), "Their PDF could not be made for the sink."),
            .required(
                "jobs_with_damage", .nullable(.integer()), "Done jobs that may lack text; includes the two above."),
            .required("eta_seconds", .nullable(.number)),
        ]))

    static let event: Schema = .named(
        "Event",
        .object([
            .required("type", .choice(["batch.ended"])),
            .required("timestamp", .text(), "When the sending node saw that the batch had ended, in ISO 8601."),
            .required("data", batch),
        ]))

    static let listedBatch: Schema = .named(
        "ListedBatch",
        .object([
            .required("name", .text()), .required("created", .integer(), "Seconds since 1970."),
            .required("language", .text()), .required("outputs", .array(.text())),
            .required("sink", .nullable(.text())), .required("files", .nullable(.integer())),
            .required("jobs", counts), .required("counts_complete", .flag, "Whether the counts cover every job."),
        ]))

    static let submission: Schema = .named(
        "Submission",
        .object([
            .required("batch", .text()), .required("new", .integer()), .required("changed", .integer()),
            .required("known", .integer()), .required("failed", .integer(), "Inputs that became failed jobs."),
            .required("skipped", .integer(), "Failed inputs, and files under folders and prefixes that are no scans."),
            .required("replicas", .integer(), "The fewest nodes that have any of the jobs or uploads."),
            .required(
                "jobs", .array(.object([.required("id", .text()), .required("source", .text())])),
                "The first 1,000, in the order of the request, without the objects of prefixes. GET /v1/jobs lists all."
            ),
            .required("warnings", .array(.text()), "What was asked for and not applied, or may not work."),
        ]))

    static let job: Schema = .named(
        "Job",
        .object([
            .required("id", .text()), .required("batch", .text()), .required("source", .text()),
            .required("state", jobState, "Of the whole file."), .required("final", .flag),
            .required("language", .text()),
            .required("pages", .nullable(.integer())),
            .required("has_unread_pages", .flag, "Some pages of a file that is done could not be read."),
            .required("lacks_pdf", .flag, "Its PDF could not be made for the sink."),
            .required("damage", .nullable(.text())),
            .required("error", .nullable(.object([.required("code", .text()), .required("detail", .text())]))),
        ]))

    static let hits: Schema = .page(
        of: hit,
        more: [
            .required("suggestions", .array(.text()), "If nothing matches: similar words on the searched pages."),
            .required("suggested_query", .nullable(.text()), "The `q` that finds the pages with the suggestions."),
        ])

    private static let hit: Schema = .named(
        "Hit",
        .object([
            .required("job", .text()), .required("batch", .text()), .required("source", .text()),
            .required("page", .nullable(.integer())),
            .required(
                "snippet", .text(),
                "Matches are in square brackets. In a table, whole rows with tabs between their cells."),
            .required("exact", .flag, "False if the page matches only because of a ~ or of name."),
            .required("probability", .nullable(.number), "An estimate that the page has the words, from 0 to 1."),
            .required("line", .nullable(.integer()), "Of the best match. Null for a result of a release up to 0.4."),
            .required("box", .nullable(.array(.integer(), 4...4)), "Its x0, y0, x1, y1, as in the output words."),
        ]))

    private static let word: Schema = .named(
        "Word",
        .object([
            .required("text", .text()), .required("confidence", .number),
            .required("box", .array(.integer(), 4...4), "x0, y0, x1, y1 in pixels of the upright page."),
            .required("line", .integer()), .required("block", .integer()),
            .optional("table", .integer(), "Of a word in a table: its table on the page, from 1."),
            .optional("row", .integer(), "From 1."), .optional("column", .integer(), "From 1."),
            .optional("region", .integer(), "On a page in columns: its region in reading order, from 1."),
        ]))

    private static let documentPage: Schema = .named(
        "DocumentPage",
        .object(
            ["page", "width", "height", "dpi", "rotation"].map { .required($0, .integer()) } + [
                .required("text", .text()), .required("language", .text()), .required("confidence", .nullable(.number)),
                .required("damage", .nullable(.text())),
                .required("unread_ink", .flag, "The page has large unrecognised areas."),
                .required("remark", .nullable(.text()), "A note that is not damage, such as how the page was read."),
                .required("words", .nullable(.array(word)), "Null in a batch without the output `words`."),
            ]))

    static let document: Schema = .named(
        "Document",
        .object([
            .required("source", .text()), .required("complete", .flag), .required("page_count", .integer()),
            .required("pages", .array(documentPage)),
        ]))
}
