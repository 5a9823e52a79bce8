// `node http-token`: the links that open a node's web page from other machines.

import ArgumentParser
import ClusterConfiguration
import Dashboard
import FoundationEssentials
import Operations
import Results

struct HTTPTokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "http-token", abstract: "Print the links that open the dashboard from other machines.",
        discussion: """
            Creates the tokens if they do not exist. Restart a running node to load them.

            Example: node http-token --data-dir /var/lib/ocr
            """)

    @Option(help: "The node's data directory.") var dataDir: String?
    @Option(help: "The configuration file.") var config: String?
    @Option(
        name: .customLong("http"),
        help: ArgumentHelp("The dashboard's address, if it is not in the configuration file.", valueName: "[addr:]port")
    )
    var http: String?
    @Flag(help: "Print the result as JSON.") var json = false

    func validate() throws {
        guard let http, WebAccess.address(http) == nil else { return }
        throw ValidationError("'\(http)' is not a valid address: use PORT or ADDRESS:PORT, as for `node start --http`.")
    }

    func run() async throws {
        try await runCommand {
            let configuration = try NodeConfiguration.found(flag: config)
            let directory = DataDirectories.absolute(
                configuration.dataDirectory(flag: dataDir, environment: ProcessInfo.processInfo.environment))
            let path = WebAccess.tokenFile(configuration, directory: directory)
            let tokens = try WebAccess.readTokens(at: path) ?? WebAccess.writeTokens(at: path)
            if json {
                let document = JSONValue.object([
                    ("file", .text(path)), ("read", .text(tokens.read)), ("operator", .text(tokens.operating)),
                ])
                Output.resultLine(document.line)
                return 0
            }
            let address = Self.address(configuration, flag: http)
            Output.resultLine("read-only: \(address)/?token=\(tokens.read)")
            Output.resultLine("operator:  \(address)/?token=\(tokens.operating)")
            return 0
        }
    }

    /// As others would write it: the name of a proxy where there is one, else the address that is served, or that of this machine
    /// where it means all of them.
    static func address(_ configuration: NodeConfiguration, flag: String?) -> String {
        let http = configuration.http
        let scheme = http.certificateFile.isEmpty ? "http" : "https"
        let served = WebAccess.address(flag ?? http.listen) ?? "0.0.0.0:7480"
        let colon = served.lastIndex(of: ":") ?? served.endIndex
        let isForAll = ["0.0.0.0", "[::]"].contains(served[..<colon]) || AddressText.isLoopback(served)
        let machine = WebAccess.machineHost(http, isIPv4: !served.hasPrefix("["))
        let host = http.names.first ?? (isForAll ? machine : String(served[..<colon]))
        return "\(scheme)://\(isForAll && host.contains(":") ? "[\(host)]" : host)\(served[colon...])"
    }
}
