// `node http-token`: the links that open a node's dashboard for other users and machines.

import ArgumentParser
import ClusterConfiguration
import ClusterModel
import Dashboard
import FoundationEssentials
import Operations
import Results

struct HTTPTokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "http-token", abstract: "Print the links that open the dashboard for other users and machines.",
        discussion: """
            Creates the tokens if they do not exist. Restart a running node after you replace them.

            Example: node http-token --http 0.0.0.0:7480
            """)

    @Option(help: "The node's data directory.") var dataDir: String?
    @Option(help: "The configuration file.") var config: String?
    @Option(
        name: .customLong("http"),
        help: ArgumentHelp(
            "The dashboard's address (default: that of the running node, or the configured one).",
            valueName: "[addr:]port")
    )
    var http: String?
    @Flag(help: "Print the result as JSON.") var json = false

    func validate() throws {
        guard let http, WebAccess.address(http) == nil else { return }
        throw ValidationError("'\(http)' is not a valid address: use PORT or ADDRESS:PORT, as for `node start --http`.")
    }

    func run() async throws {
        let configuration = try NodeConfiguration.found(flag: config)
        let directory = DataDirectories.locate(
            flag: dataDir, environment: ProcessInfo.processInfo.environment, configuration)
        let path = WebAccess.tokenFile(configuration, directory: directory)
        if SystemService(directory: directory)?.caller == .other {
            throw OperationError("the tokens at \(path) belong to the service", hint: "use sudo", kind: .refused)
        }
        let tokens = try WebAccess.readTokens(at: path) ?? Self.create(at: path, for: directory)
        if json {
            return Output.resultLine([
                ("file", .text(path)), ("read", .text(tokens.read)), ("operator", .text(tokens.operating)),
            ])
        }
        let served: String? = http == nil ? await WebAccess.runningAddress(directory: directory) : http
        let address = Self.address(configuration, flag: served)
        Output.resultLine("read-only: \(address)/?token=\(tokens.read)")
        Output.resultLine("operator:  \(address)/?token=\(tokens.operating)")
    }

    private static func create(at path: String, for directory: String) throws -> AccessTokens {
        let tokens = try WebAccess.writeTokens(at: path)
        try DataDirectories.give(path, toOwnerOf: directory)
        return tokens
    }

    /// As others would write it: the name of a proxy where there is one, else the address that is served, or that of this machine
    /// where it means all of them.
    static func address(_ configuration: NodeConfiguration, flag: String?) -> String {
        let http = configuration.http
        let scheme = http.certificateFile.isEmpty ? "http" : "https"
        let served = WebAccess.address(flag ?? http.listen) ?? "0.0.0.0:7480"
        let colon = served.lastIndex(of: ":") ?? served.endIndex
        let isForAll = ["0.0.0.0", "[::]"].contains(served[..<colon])
        let machine = WebAccess.machineHost(http, isIPv4: !served.hasPrefix("["))
        let host = http.names.first ?? (isForAll ? machine : String(served[..<colon]))
        return "\(scheme)://\(isForAll && host.contains(":") ? "[\(host)]" : host)\(served[colon...])"
    }
}
