// `node models`: the models of this machine (docs/guides/models.md). Works without a running node.

import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results

struct ModelsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "models",
        abstract: "Manage languages, and the models for handwriting, --quality best and --model best.",
        discussion: "Example: node models install fast deu",
        subcommands: [ModelsListCommand.self, ModelsInstallCommand.self], defaultSubcommand: ModelsListCommand.self)
}

/// Models belong to the machine, not to a node: there is no data directory or server to name.
struct ModelOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The configuration file.", valueName: "file")) var config: String?

    var context: OperationContext { OperationContext(configurationFile: config) }
}

struct ModelsListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the models on this machine.", discussion: "Example: node models list",
        aliases: ["ls"])

    @OptionGroup var options: ModelOptions
    @Flag(help: "Print the result as JSON.") var json = false

    func run() async throws {
        let sets: [InstalledModels] = try await options.context.installedModels()
        for defect in sets.flatMap(\.defects) { Output.show(.warning(HumanText.printable(defect))) }
        if json {
            let values: [JSONValue] = sets.map { set in
                .object([
                    ("name", .text(set.name)), ("directory", JSONValue(set.directory)),
                    ("models", .array(set.models.map { .text($0) })),
                ])
            }
            return Output.resultLine([("sets", .array(values))])
        }
        for set in sets {
            let state: String? = set.directory.map { (set.models + ["in", $0]).joined(separator: " ") }
            Output.resultLine(HumanText.printable("\(set.name): \(state ?? "not installed")"))
            if state == nil { Output.message("install it: node models install \(set.name)") }
        }
    }
}

struct ModelsInstallCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install",
        abstract: "Download, test and install models. Running nodes use them without a restart.",
        discussion: """
            fast: Tesseract's standard models, for --language. best: its tessdata_best models, for --model best. \
            lines: ONNX Runtime and the PP-OCRv6 tiny line model for --quality auto and best, about 32 MB. \
            handwriting: the same with a larger model, a line detector and word lists, about 60 MB, and up to 20 MB per language. \
            As root it installs for all users and the service. See docs/guides/models.md.

            Example: node models install fast deu fra
            """)

    @Argument(help: "fast (tessdata_fast), best (tessdata_best), lines, or handwriting.") var name: String
    @Argument(
        help: """
            The languages (default for fast and best: all in --from, or else the configured language; for handwriting: \
            the installed ones in Latin script).
            """)
    var languages: [String] = []
    @Option(help: ArgumentHelp("Take the files from this directory instead of downloading them.", valueName: "dir"))
    var from: String?
    @OptionGroup var options: ModelOptions

    func validate() throws {
        guard (Profile.lineModels + ["fast", "tessdata_fast", "best", "tessdata_best"]).contains(name) else {
            throw ValidationError(
                "'\(name)' cannot be installed; expected lines, or fast, best or handwriting followed by languages.")
        }
        guard name != "lines" || languages.isEmpty else { throw ValidationError("lines takes no languages.") }
    }

    func run() async throws {
        FileMask.makePublic()
        let installed: String =
            try await Profile.lineModels.contains(name)
            ? options.context.installLineModel(name, languages: languages, from: from)
            : options.context.installModels(languages, of: name.hasSuffix("best") ? .best : .fast, from: from)
        Output.resultLine(HumanText.printable("installed \(installed)"))
    }
}
