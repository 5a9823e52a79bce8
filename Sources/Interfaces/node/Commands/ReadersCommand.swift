// `node readers`: manages this machine's fallback engines (docs/guides/fallback-engines.md). It needs no running node.

import ArgumentParser
import ClusterConfiguration
import ClusterModel
import NodeSupport
import Operations
import Readers
import Results
import SystemSupport

struct ReadersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "readers", abstract: "Manage fallback OCR engines for low-confidence pages.",
        discussion: "Example: node readers install paddle",
        subcommands: [ReadersListCommand.self, ReadersInstallCommand.self, ReadersTestCommand.self],
        defaultSubcommand: ReadersListCommand.self)
}

extension ClientOptions {
    /// The readers of the node that is meant. Throws `OperationError`.
    fileprivate func readers() throws -> [ReaderDefinition] {
        let configuration = try NodeConfiguration.found(flag: config)
        let slots: Int = configuration.workerCount(cores: MachineShare.current().workerCount)
        return try context().readers(configuration, slots: slots)
    }
}

struct ReadersListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the fallback engines on this machine.",
        discussion: "Example: node readers list",
        aliases: ["ls"])

    @OptionGroup var client: ClientOptions
    @Flag(help: "Print the result as JSON.") var json = false

    func run() async throws {
        let definitions = try client.readers()
        if json {
            let readers = definitions.map { definition in
                JSONValue.object([
                    ("reader", .text(definition.name)), ("place", .text(definition.location)),
                    ("parallel", JSONValue(definition.parallelCount)),
                    ("languages", .array(definition.languages.sorted().map { .text($0) })),
                ])
            }
            return Output.resultLine([("readers", .array(readers))])
        }
        for definition in definitions {
            let languages =
                definition.languages.isEmpty ? "all languages" : HumanText.count(definition.languages.count, "language")
            Output.resultLine(
                "\(definition.name): \(definition.location), \(definition.parallelCount) at a time, \(languages)")
        }
        if definitions.isEmpty {
            Output.message(
                "no fallback engines; run `node readers install paddle`, or configure one in [readers.NAME]")
        }
    }
}

struct ReadersInstallCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "install", abstract: "Install a fallback engine in the data directory. Available: paddle.",
        discussion: """
            Creates a virtual environment (Python 3.11 or newer) with pinned versions and downloads about 100 MB from \
            PyPI. Restart a running node afterwards.

            Example: node readers install paddle
            """)

    @Argument(help: "Name of the fallback engine.") var name: String
    @OptionGroup var client: ClientOptions

    func validate() throws {
        guard name == PaddleInstallation.name else {
            throw ValidationError("'\(name)' cannot be installed; expected \(PaddleInstallation.name).")
        }
    }

    func run() async throws {
        let directory = try client.context().absoluteDataDirectory()
        try ProcessImage.dropRoot(for: SystemService(directory: directory))
        let installation = PaddleInstallation(dataDirectory: directory)
        do {
            try await BlockingQueue("install").run {
                try installation.install { Output.message("\($0)…") }
            }
        } catch let error as InstallationError {
            throw OperationError(error.message, hint: error.hint)
        }
        Output.resultLine("\(name) is installed in \(installation.directory)")
        Output.message("test it: node readers test \(name) PAGE.png; then restart the node")
    }
}

struct ReadersTestCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test", abstract: "Run a fallback engine on one page and print the text.",
        discussion: "Example: node readers test paddle page.png")

    @Argument(help: "Name of the fallback engine.") var name: String
    @Argument(help: "An image or PDF file. Its first page is sent as in a job.") var page: String
    @Option(name: OptionNames.all("--language"), help: "Language of the page, as a Tesseract language code.")
    var language = ""
    @OptionGroup var client: ClientOptions

    func run() async throws {
        let definitions = try client.readers()
        guard let definition = definitions.first(where: { $0.name == name }) else {
            let names = definitions.map(\.name).joined(separator: ", ")
            throw OperationError(
                "there is no fallback engine '\(name)' on this machine",
                hint: names.isEmpty ? "node readers install paddle" : "available: \(names)", kind: .refused)
        }
        let reading = try await client.context().read(page, with: definition, language: language)
        Output.resultLine(reading.text)
        let confidence = reading.confidence.map { ", confidence \(Int($0.rounded()))" } ?? ""
        let cost = reading.costMicros > 0 ? ", \(Double(reading.costMicros) / 1e6) dollars" : ""
        Output.message("\(Double(reading.milliseconds) / 1_000) s\(confidence)\(cost)")
    }
}
