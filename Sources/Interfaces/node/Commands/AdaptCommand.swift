import ArgumentParser
import ClusterModel
import Glibc
import NodeSupport
import Operations
import Results
import Submission

/// `adapt` has flags only for what decides how lines are found.
enum AdaptFlags: FlagScope {
    static let omitted = Set<String>(Profile.options.map(\.name)).subtracting([
        "psm", "dpi", "rotate_pages", "quality",
    ])
}

/// `node adapt`.
struct AdaptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adapt", abstract: "Train a model on your own print or typescript.",
        discussion: """
            Fine-tunes the model of --language on this machine, and installs the result only if held-out pages improve; \
            otherwise it exits with status 1. Without --truth, --batch or --reader, it learns from the pages' confident words. \
            Of transcribed handwriting, it learns the words. --quality defaults to better.

            Example: node adapt scans/ --truth corrected/ --language deu --name letters
            """)

    @Argument(help: ArgumentHelp("Files, directories or URLs, as for `node submit`.", valueName: "source"))
    var sources: [String] = []

    @OptionGroup var client: ClientOptions

    @Option(help: "Name of the new model, for use as a --language.")
    var name: String?

    @Option(name: OptionNames.all("--language"), help: "The model to start from, such as deu.")
    var language: String?

    @Option(
        help: ArgumentHelp(
            "A folder of transcriptions (text, ALTO, PAGE, hOCR or .gt.txt lines) named like the images.",
            valueName: "dir"))
    var truth: String?

    @Option(help: ArgumentHelp("Learn from the corrected lines of this batch, instead of sources.", valueName: "name"))
    var batch: String?

    @Option(
        help: ArgumentHelp(
            "Instead of training, write the text of a few varied pages here, for you to correct.", valueName: "dir"))
    var draft: String?

    @Option(
        help: ArgumentHelp(
            "Learn from a fallback engine, which reads every sampled page at its usual price.", valueName: "name"))
    var reader: String?

    @Option(
        help: ArgumentHelp(
            "The most pages to use (default: 50 with --truth or --batch, 5 with --draft, else 20).", valueName: "n"))
    var pages: Int?

    @Flag(help: "Replace an installed model of this name.")
    var overwrite: Bool = false

    @OptionGroup var profile: ProfileFlags<AdaptFlags>

    @Option(
        name: OptionNames.all("--workers"),
        help: ArgumentHelp("Number of worker processes (default: one per available core).", valueName: "n"))
    var workers: Int?

    @Flag(help: "Print the result as JSON, with every unused line.")
    var json: Bool = false

    func validate() throws {
        if sources.isEmpty != (batch != nil) { throw ValidationError("Specify a SOURCE or --batch, but not both.") }
        if client.server != nil, batch == nil {
            throw ValidationError("adapt trains on this machine; use --server with submit.")
        }
        let modes: [String] = [truth, draft, reader, batch].compactMap(\.self)
        if modes.count > 1 { throw ValidationError("Use only one of --truth, --draft, --reader and --batch.") }
        if modes.contains("") { throw ValidationError("--truth, --draft, --reader and --batch need a value.") }
        if draft == nil, name == nil { throw ValidationError("Specify --name for the new model, or --draft.") }
        if let name, LanguageSpecification.names(in: name)?.count != 1 || name.contains(where: "/@".contains) {
            throw ValidationError("--name must consist of letters, digits, _ and -, such as letters_1914.")
        }
        if let pages, !(1...AdaptRequest.pageLimit).contains(pages) {
            throw ValidationError("--pages must be 1 to \(AdaptRequest.pageLimit).")
        }
        if let workers, !(1...Limits.workerCount).contains(workers) {
            throw ValidationError("--workers must be 1 to \(Limits.workerCount).")
        }
        try LanguageOption.check(language)
        do { _ = try Profile.standard.applying(profile.asked) } catch { throw ValidationError("\(error).") }
    }

    func run() async throws {
        let context = client.context { Output.show($0, showsProgress: !json) }
        let list = SourceList(RawArguments.process.bytes(of: sources), rules: try LanguageRules([[UInt8]]()))
        var request = AdaptRequest(
            try await context.findingManifest(in: list),
            RecognitionRequest(language: language, options: profile.asked))
        (request.truth, request.reader, request.pageCount) = (truth, reader, pages)
        (request.workers, request.overwrites, request.batch) = (workers, overwrite, batch)
        if !json { request.progress = Self.stepDisplay() }
        if let draft {
            try FileMask.share(at: Array(draft.utf8))
            show(try await context.draft(request, in: draft), in: draft)
        } else if let name {
            FileMask.makePublic()
            try await train(request, as: name, context)
        }
    }

    /// Shows the progress of steps: a bar in a terminal, and elsewhere a line for each quarter.
    private static func stepDisplay() -> @Sendable (String, Int, Int) -> Void {
        let lines = Throttle(interval: nil)
        return { step, done, total in
            let text: String = "\(step): \(done) of \(total)"
            let quarter: Int = 4 * done / max(1, total)
            lines.show(text, bar: Output.bar(UInt64(done), of: UInt64(total), text), about: "\(step) \(quarter)")
            if done == total { Output.endProgress() }
        }
    }

    private func show(_ drafts: [(page: String, path: String)], in folder: String) {
        guard !json else {
            let entries: [JSONValue] = drafts.map { .object([("page", .text($0.page)), ("path", .text($0.path))]) }
            return Output.resultLine([("drafts", .array(entries))])
        }
        for draft in drafts { Output.resultLine(HumanText.printable("\(draft.path): \(draft.page)")) }
        Output.message(
            "Correct these files letter for letter, and keep any form feeds. Then replace --draft with "
                + "--truth \(HumanText.printable(folder)) --name \(name ?? "NAME").")
    }

    private func train(_ request: AdaptRequest, as name: String, _ context: OperationContext) async throws {
        // The children end with this process, and a model is installed by one rename, so only temporary files are left.
        let signals = await SignalWatch { _, _ in
            ScratchFolder.removeAll()
            Output.message("interrupted")
            _exit(128 + SIGINT)
        }
        defer { signals.cancel() }
        let report: AdaptReport = try await context.adapt(request, as: name)
        Output.endProgress()
        Output.result(json ? report.json.line + "\n" : report.text)
        if let problem = report.problem { throw problem }
    }
}
