// Which node a command speaks to.

import ArgumentParser
import ClusterConfiguration
import ClusterModel
import FoundationEssentials
import Glibc
import Operations
import Submission
import Synchronization

/// Options of every command that speaks to a node.
package struct ClientOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The node's data directory.", valueName: "dir"))
    package var dataDir: String?

    @Option(help: ArgumentHelp("The configuration file.", valueName: "file"))
    package var config: String?

    package init() {}

    /// The data directory as bytes. Throws `OperationError` when the configuration cannot be read.
    func dataDirectory() throws -> [UInt8] {
        try ClientSettings.dataDirectory(
            flag: dataDir.map { RawArguments.process.bytes(of: $0) },
            config: config.map { RawArguments.process.bytes(of: $0) })
    }
}

/// Finds the data directory: a flag beats the environment, which beats the configuration file (docs/reference/cli.md).
package enum ClientSettings {
    /// The data directory that a command means.
    package static func dataDirectory(flag: [UInt8]?, config: [UInt8]?) throws -> [UInt8] {
        if let flag { return flag }
        if let set = RawEnvironment.value("NODE_DATA_DIR"), !set.isEmpty { return set }
        let file = config ?? RawEnvironment.value("NODE_CONFIG").flatMap { $0.isEmpty ? nil : $0 }
        let path = NodeConfiguration.locate(flag: file.map { String(decoding: $0, as: UTF8.self) }, environment: [:])
        return DataDirectories.orService(Array(try NodeConfiguration.load(path: path).dataDirectory.utf8))
    }
}

extension ClientOptions {
    /// Runs `body` with the node that the options name.
    func withNode<Result: Sendable>(_ body: @Sendable (AdminClient) async throws -> Result) async throws -> Result {
        try await context().withNode(body)
    }

    /// The surroundings of this process, for an operation.
    ///
    /// - Parameter report: by default prints events to standard error.
    func context(report: @escaping @Sendable (OperationEvent) -> Void = { Output.show($0) }) -> OperationContext {
        OperationContext(
            dataDirectory: Result { try dataDirectory() }.mapError { OperationError(from: $0) },
            configurationFile: config,
            environment: ProcessInfo.processInfo.environment, program: CommandLine.arguments[0], report: report)
    }
}

extension NodeConfiguration {
    /// Reads the file that `--config`, this process's environment or the usual paths name.
    static func found(flag: String?) throws -> NodeConfiguration {
        try found(flag: flag, environment: ProcessInfo.processInfo.environment)
    }
}
