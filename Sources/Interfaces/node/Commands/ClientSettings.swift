// Which node a command speaks to.

import ArgumentParser
import ClusterConfiguration
import ClusterModel
import FoundationEssentials
import OCRClient
import Operations
import Submission

/// Options of every command that speaks to a node.
struct ClientOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The node's data directory.", valueName: "dir"))
    var dataDir: String?

    @Option(help: ArgumentHelp("The configuration file.", valueName: "file"))
    var config: String?

    @Option(
        help: ArgumentHelp(
            "Use the node at this URL, from outside the cluster (default: NODE_SERVER). NODE_TOKEN is the token.",
            valueName: "url"))
    var server: String?

    func validate() throws {
        if server != nil, dataDir != nil { throw ValidationError("Use --server or --data-dir, not both.") }
    }

    /// The URL of a remote node. A flag that selects a local node beats the environment.
    private var remote: String? {
        server ?? ProcessInfo.processInfo.environment["NODE_SERVER"].flatMap { $0.isEmpty || dataDir != nil ? nil : $0 }
    }

    /// The data directory as bytes. Throws `OperationError` when the configuration cannot be read.
    func dataDirectory() throws -> [UInt8] {
        guard remote == nil else {
            throw OperationError.badUsage(
                "this command cannot use --server or NODE_SERVER", hint: "run it on the node's machine, with --data-dir"
            )
        }
        return try Self.dataDirectory(flag: dataDir.map { RawArguments.process.bytes(of: $0) }, config: config)
    }

    /// The data directory that a command means.
    /// A flag beats the environment, which beats the configuration file (docs/reference/cli.md).
    static func dataDirectory(flag: [UInt8]?, config: String?) throws -> [UInt8] {
        try DataDirectories.locate(flag: flag, variable: RawEnvironment.value("NODE_DATA_DIR")) {
            let path = NodeConfiguration.locate(flag: config, environment: ProcessInfo.processInfo.environment)
            return try NodeConfiguration.load(path: path).dataDirectory
        }
    }
}

extension ClientOptions {
    /// Runs `body` with the node that the options name.
    func withNode<Result: Sendable>(_ body: @Sendable (AdminClient) async throws -> Result) async throws -> Result {
        try await context().withNode(body)
    }

    /// For commands that leave the recognition to a running node.
    func noteUnusedConfiguration() {
        if config != nil {
            Output.show(.note("a running node keeps its own settings, whatever --config says"))
        }
    }

    /// The context in which this process runs an operation.
    ///
    /// - Parameter report: by default prints events to standard error.
    func context(report: @escaping @Sendable (OperationEvent) -> Void = { Output.show($0) }) -> OperationContext {
        var context = OperationContext(
            dataDirectory: Result { try dataDirectory() }.mapError { OperationError(from: $0) },
            configurationFile: config,
            environment: ProcessInfo.processInfo.environment, program: CommandLine.arguments[0], report: report)
        if let config, (try? NodeConfiguration.found(flag: config)) == nil,
            remote != nil || (try? dataDirectory()) != nil
        {
            Output.show(.warning("--config has no effect: \(config) is missing or invalid"))
        }
        context.server = remote.map { url in
            Result { () throws(OperationError) in
                try RemoteServer(
                    url, token: context.environment["NODE_TOKEN"], caFile: context.environment["SSL_CERT_FILE"])
            }
        }
        return context
    }
}

extension OperationContext {
    /// The context of this process, for a command that asks no node.
    init(configurationFile: String?) {
        self.init(
            dataDirectory: .success([]), configurationFile: configurationFile,
            environment: ProcessInfo.processInfo.environment, program: CommandLine.arguments[0],
            report: { Output.show($0) })
    }
}

extension NodeConfiguration {
    /// Reads the file that `--config`, this process's environment or the usual paths name.
    static func found(flag: String?) throws -> NodeConfiguration {
        try found(flag: flag, environment: ProcessInfo.processInfo.environment)
    }
}
