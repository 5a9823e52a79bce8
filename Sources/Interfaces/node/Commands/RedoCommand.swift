import ArgumentParser
import Glibc
import ClusterModel
import OCRClient
import Operations
import Reports
import Results

/// `node redo`.
struct RedoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "redo", abstract: "Rerun OCR on low-confidence results and keep the better text.",
        discussion: """
            Uses the best models unless --language or another recognition option is given. A result \
            is replaced only by a better one. Rerunning the command adds only new jobs. See docs/guides/accuracy.md.

            Example: node redo --batch letters --below-accuracy 90 --quality best
            """)

    @OptionGroup var client: ClientOptions

    @OptionGroup var threshold: ThresholdOptions

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    var batch: String?

    @Option(
        name: OptionNames.all("--language"),
        help: ArgumentHelp("Use a different language, such as eng or deu+eng.", valueName: "language"))
    var language: String?

    @OptionGroup var profile: ProfileFlags<PageFlags>

    @Flag(help: "Count the matching jobs without changing anything.")
    var dryRun = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        guard threshold.value != nil else { throw ValidationError("Specify --below-accuracy or --below-confidence.") }
        if let language, LanguageSpecification.written(language) == nil {
            throw ValidationError("'\(language)' is not a valid language; examples: eng, deu+eng")
        }
        if profile.asked["reader"] == "" { throw ValidationError("--reader needs a name; `node readers` lists them.") }
    }

    func run() async throws {
        client.noteUnusedConfiguration()
        if profile.asked["pdfa"] != nil || profile.asked["coordinates"] != nil {
            Output.show(.warning("--pdfa and --coordinates change only the outputs of pages whose text improves"))
        }
        let (batches, passes) = try await client.withNode { (try await $0.batches(), try await follow($0)) }
        Output.endProgress()
        report(passes)
        for counts in passes.compactMap({ batches.batch(named: batch ?? $0.batch)?.counts }) {
            noteUnfinished(counts)
        }
        try end(passes)
    }

    /// The last word on each batch.
    private func follow(_ admin: AdminClient) async throws -> [RedoProgress] {
        let isInteractive = !json && Terminal.isInteractive(STDERR_FILENO)
        var language = language
        if let given = language { language = try await client.context().uploadModels(of: given, admin) }
        return try await admin.redo(
            batch: batch, below: threshold.value, language: language, asked: profile.asked, isDryRun: dryRun
        ) { progress in
            if isInteractive { Output.draw("\(HumanText.printable(progress.batch)): \(Self.counts(progress))") }
        }
    }

    private func report(_ passes: [RedoProgress]) {
        if json {
            let total = passes.reduce(0) { $0 + $1.newCount }
            return Output.resultLine([("redone", .unsigned(total)), ("batches", .array(passes.map(Self.document)))])
        }
        for pass in passes {
            Output.resultLine(
                "batch \(HumanText.printable(pass.batch)): \(Self.counts(pass)) (\(dryRun ? "would be" : "as") "
                    + "\(HumanText.printable(pass.secondBatch)))")
        }
        guard !dryRun, passes.contains(where: { $0.newCount > 0 }) else { return }
        Output.message("follow progress: node wait\(batch.map { " --batch \(HumanText.printable($0))" } ?? "")")
        if let few = passes.first(where: { $0.copies < $0.wantedCopies }) {
            Output.message("note: \(few.copies) of \(few.wantedCopies) replicas")
        }
    }

    /// Says that the pass selects more than was counted, which may cost money.
    private func noteUnfinished(_ counts: BatchStatus) {
        let isArriving: Bool = counts.completeness.unfinished.contains { $0.active && !$0.repair }
        guard counts.remaining > 0 || isArriving else { return }
        Output.message(
            "note: batch \(HumanText.printable(counts.name)) has \(HumanText.count(counts.remaining, "unfinished job"))"
                + (isArriving ? " and is still being submitted" : "") + "; their low-confidence results "
                + "\(dryRun ? "would" : "will") be recognised again too, but not those of later submissions")
    }

    private func end(_ passes: [RedoProgress]) throws {
        if let skipping = passes.first(where: { $0.skipped > 0 }) {
            throw OperationError(
                "\(HumanText.count(passes.reduce(0) { $0 + $1.skipped }, "job was", "jobs were")) "
                    + "skipped: \(skipping.skippedReason)",
                hint: "install it on each node and rerun the command")
        }
        try passes.requireConfirmed()
    }

    private static func counts(_ pass: RedoProgress) -> String {
        var parts = [
            HumanText.count(pass.found, "low-confidence result"),
            "\(HumanText.count(pass.newCount)) to recognise again",
        ]
        if pass.knownCount > 0 { parts.append("\(HumanText.count(pass.knownCount)) already submitted") }
        if pass.same > 0 { parts.append("\(HumanText.count(pass.same)) already recognised with these options") }
        return parts.joined(separator: ", ")
    }

    private static func document(_ pass: RedoProgress) -> JSONValue {
        .object([
            ("batch", .text(pass.batch)), ("second_batch", .text(pass.secondBatch)), ("found", .unsigned(pass.found)),
            ("same", .unsigned(pass.same)), ("new", .unsigned(pass.newCount)), ("known", .unsigned(pass.knownCount)),
            ("skipped", .unsigned(pass.skipped)),
            ("skipped_reason", pass.skippedReason.isEmpty ? .null : .text(pass.skippedReason)),
            ("unanswered", .unsigned(pass.unanswered)), ("copies", .unsigned(UInt64(pass.copies))),
            ("wanted_copies", .unsigned(UInt64(pass.wantedCopies))),
        ])
    }
}
