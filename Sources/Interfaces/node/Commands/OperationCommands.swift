import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results
import Submission

/// `node retry`.
struct RetryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retry", abstract: "Requeue jobs.",
        discussion: """
            Requeues jobs that failed, were cancelled or are missing a page; --failed leaves out the cancelled ones. \
            If no job is named, this applies to the whole --batch or, with only --failed, to all batches.

            Example: node retry --batch letters --failed
            """)

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name.", valueName: "name"))
    var batch: String?

    @Flag(help: "Do not requeue cancelled jobs.")
    var failed = false

    @Argument(help: ArgumentHelp("Job IDs or sources.", valueName: "job"))
    var jobs: [String] = []

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        if jobs.isEmpty, batch == nil, !failed {
            throw ValidationError("Specify jobs, --batch, or --failed for all failed jobs.")
        }
    }

    func run() async throws {
        let selection = try JobSelection(jobs, batch: batch)
        let response = try await client.withNode { try await $0.retry(selection, onlyFailed: failed) }
        try CountText.report(response, name: "retried", verb: "requeued", json: json)
    }
}

/// `node cancel`.
struct CancelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel", abstract: "Cancel unfinished jobs, or dismiss failed ones.",
        discussion: """
            If no job is named, --batch is required, and all of its unfinished jobs are cancelled. Finished results \
            are kept.

            Example: node cancel --batch letters
            """)

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name.", valueName: "name"))
    var batch: String?

    @Flag(help: "Dismiss failed jobs instead: they keep their reasons, but no longer fail the batch.")
    var failed: Bool = false

    @Argument(help: ArgumentHelp("Job IDs or sources.", valueName: "job"))
    var jobs: [String] = []

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        if jobs.isEmpty, batch == nil { throw ValidationError("Specify jobs or --batch.") }
    }

    func run() async throws {
        let selection = try JobSelection(jobs, batch: batch)
        let response = try await client.withNode { try await failed ? $0.dismiss(selection) : $0.cancel(selection) }
        if response.count == 0, !jobs.isEmpty, response.notFound.isEmpty {
            Output.show(.warning("cancel changes only unfinished jobs, and with --failed only failed ones"))
        }
        try CountText.report(response, name: "cancelled", verb: failed ? "dismissed" : "cancelled", json: json)
    }
}

/// `node relabel`.
struct RelabelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "relabel", abstract: "Change the language of submitted jobs.",
        discussion: """
            Unfinished jobs change immediately. Finished jobs change only with --redo, which runs them again.

            Example: node relabel --language deu --match '*/letters/*'
            """)

    @OptionGroup var client: ClientOptions

    @Option(
        name: OptionNames.all("--language"),
        help: ArgumentHelp("New language, such as eng, deu+eng or auto.", valueName: "language"))
    var language: String

    @Option(
        help: ArgumentHelp(
            "Pattern that must match the source, from its start or any folder: * matches anything, ? matches one byte.",
            valueName: "pattern"))
    var match: String

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    var batch: String?

    @Flag(help: "Also change finished jobs and run them again.")
    var redo = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        try LanguageOption.check(language)
        if match.isEmpty { throw ValidationError("--match needs a pattern; '*' matches every source.") }
    }

    func run() async throws {
        let pattern = (isRelative ? Array("*/".utf8) : []) + RawArguments.process.bytes(of: match)
        let response = try await client.withNode {
            let pinned = try await client.context().uploadModels(of: language, $0)
            return try await $0.relabel(pattern, in: batch, as: pinned, redo: redo)
        }
        if response.count == 0 {
            let advice: String = redo ? "" : "; finished jobs change only with --redo"
            Output.show(.warning("--match selects no job to change" + advice))
        }
        try CountText.report(response, name: "relabelled", verb: "relabelled", json: json)
    }

    /// Whether the pattern begins neither as a path or a URL does, nor with a star.
    private var isRelative: Bool { match.prefixMatch(of: #/[\/*]|(s3|gs|http[s?]?)[:*]/#) == nil }
}

extension JobSelection {
    /// The jobs of a command line, by key where a text is one, else by source.
    fileprivate init(_ texts: [String], batch: String?) throws {
        let targets: [JobTarget] = try texts.map { try JobTarget($0) }
        self.init(
            batch: batch, ids: targets.compactMap(\.id), sources: targets.compactMap { $0.id == nil ? $0.source : nil })
    }
}

enum CountText {
    /// Writes how many records changed; the exit code is 1 when something was not found, 2 when not everybody answered.
    static func report(_ response: ChangeResult, name: String, verb: String, json: Bool) throws {
        if json {
            Output.resultLine([
                (name, .unsigned(response.count)), ("not_found", .array(response.notFound.map { .text($0) })),
                ("unknown_shards", .unsigned(response.unknownShards)),
            ])
        } else {
            Output.resultLine("\(HumanText.count(response.count, "job")) \(verb)")
        }
        for text in response.notFound {
            Output.failure(
                OperationError("there is no job \(HumanText.printable(text))", hint: "see the list: node jobs"))
        }
        for warning in response.warnings { Output.show(.warning(warning)) }
        if let gap = response.gap { throw gap }
        if !response.notFound.isEmpty { throw ExitCode.failure }
    }
}
