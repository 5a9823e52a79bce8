// `node doctor`: is everything there that a node needs? Each line ok, warn or fail, with its fix.

import ArgumentParser
import ClusterModel
import ClusterConfiguration
import FoundationEssentials
import Operations

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Check this machine's configuration, key, port, seeds, disk and languages.",
        discussion: """
            Also checks the worker sandbox. Each seed is tested separately over UDP and TCP, with the key that the \
            node would use.

            Example: node doctor 10.0.0.1
            """)

    @Argument(
        help: ArgumentHelp("Nodes to test, as HOST or HOST:PORT (default: the configured seeds).", valueName: "seed"))
    var seeds: [String] = []
    @Option(
        name: .customLong("source"),
        help: ArgumentHelp(
            "Also test access to an object store or web server: s3://bucket/prefix, http(s)://…. Repeatable.",
            valueName: "url"))
    var sources: [String] = []
    @Option(help: "The node's data directory.") var dataDir: String?
    @Option(help: "The configuration file.") var config: String?
    @Flag(help: "Print the result as JSON.") var json = false

    func validate() throws {
        for seed in seeds where !AddressText.isSeed(seed) && !AddressText.isRegistry(seed) {
            throw ValidationError("'\(seed)': expected HOST or HOST:PORT (put an IPv6 address in brackets).")
        }
    }

    func run() async throws {
        try ProcessImage.dropRoot(for: checkedService)
        let context = OperationContext(configurationFile: config)
        let report = await context.doctor(seeds: seeds, sources: sources, dataDirectory: dataDir)
        try show(report)
        if !report.healthy { throw ExitCode(OperationError.Kind.failed.exitStatus) }
    }

    /// The service, if it is checked with its own configuration: its user must be able to use all of it.
    private var checkedService: SystemService? {
        let environment = ProcessInfo.processInfo.environment
        let path = NodeConfiguration.locate(flag: config, environment: environment)
        guard path?.hasPrefix(SystemService.configurationDirectory + "/") ?? true else { return nil }
        let configuration = (try? NodeConfiguration.load(path: path)) ?? NodeConfiguration()
        return SystemService(directory: DataDirectories.locate(flag: dataDir, environment: environment, configuration))
    }

    private func show(_ report: DoctorReport) throws {
        if json {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            print(String(decoding: try encoder.encode(report), as: UTF8.self))
            return
        }
        for finding in report.findings {
            func padded(_ text: String, _ width: Int) -> String {
                String((text + String(repeating: " ", count: width)).prefix(width))
            }
            let (message, fix) = (ProgramName.spelled(finding.message), ProgramName.spelled(finding.fix))
            print("\(padded(finding.verdict.rawValue, 5)) \(padded(finding.check, 14)) \(message)")
            if !fix.isEmpty { print("                     → \(fix)") }
        }
    }
}
