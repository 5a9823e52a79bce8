// Where a node's web page is served, and whom it lets in: flags and [http] of cluster.conf, merged and checked.

import ClusterConfiguration
import ClusterModel
import Dashboard
import FoundationEssentials
import Glibc
import Reports
import SystemPackage
import SystemSupport
import Transport

package enum WebAccess {
    /// `--http` alone.
    package static let standardAddress = "127.0.0.1:7480"
    /// Tokens in the data directory, where `node http-token` puts them.
    static let tokenFileName = "http.tokens"
    /// Longest file of tokens.
    private static let tokenFileByteCount = 16 << 10

    /// "ADDR:PORT" of "[ADDR:]PORT"; nil for what is neither.
    package static func address(_ text: String) -> String? {
        let full =
            text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) } ? "127.0.0.1:\(text)" : text
        return AddressText.isAddress(full) ? full : nil
    }

    /// "ADDR:PORT" at which the running node of a data directory serves the page; nil if none does.
    package static func runningAddress(directory: String) async -> String? {
        await Doctor.status(directory)?.own?.webAddress?.split(separator: "/").last.map(String.init)
    }

    /// The file that the configuration names, else that of the data directory.
    package static func tokenFile(_ configuration: NodeConfiguration, directory: String) -> String {
        let named = configuration.http.tokenFile
        return named.isEmpty ? directory + "/" + tokenFileName : DataDirectories.absolute(named)
    }

    /// How to serve the page; nil where none is wanted. Throws `OperationError` where others could reach it without a token.
    package static func settings(
        flag: String?, _ configuration: NodeConfiguration, directory: String
    ) throws -> DashboardSettings? {
        let http = configuration.http
        guard let text = flag ?? (http.listen.isEmpty ? nil : http.listen), let address = address(text),
            let colon = address.lastIndex(of: ":"), let port = Int(address[address.index(after: colon)...])
        else { return nil }
        var host = address[..<colon]
        if host.hasPrefix("[") { host = host.dropFirst().dropLast() }
        let isLoopback = AddressText.isLoopback(address)
        let tokens =
            isLoopback && http.tokenFile.isEmpty
            ? nil : try tokens(at: tokenFile(configuration, directory: directory), address: address)
        var settings = DashboardSettings(
            host: String(host), port: port,
            rules: AccessRules(
                tokens: tokens, isLoopback: isLoopback, names: [ProcessInfo.processInfo.hostName] + http.names))
        if let all = Endpoint(numericHost: String(host), port: 1), all.isUnspecified {
            settings.shownHost = machineHost(http, isIPv4: all.isIPv4)
        }
        settings.curveFile = directory + "/web-curve"
        if !http.certificateFile.isEmpty {
            settings.certificate = (
                DataDirectories.absolute(http.certificateFile), DataDirectories.absolute(http.certificateKeyFile)
            )
        }
        return settings
    }

    /// What others write to reach this machine: its name where one is configured, else the address by which it reaches others.
    ///
    /// - Parameter isIPv4: only such an address is served.
    package static func machineHost(_ http: NodeConfiguration.Web, isIPv4: Bool) -> String {
        let all = isIPv4 ? Endpoint(ipv4: 0, port: 1) : Endpoint(address: Bits128(high: 0, low: 0), port: 1)
        return http.names.first ?? HostAddress.advertised(listen: all, toward: []).endpoint.host
    }

    private static func tokens(at path: String, address: String) throws -> AccessTokens {
        guard let tokens = try readTokens(at: path) else {
            throw OperationError(
                "the dashboard at \(address) needs tokens, and there are none at \(path)",
                hint: "`node http-token --http \(address)` creates them; or serve it on loopback only: --http",
                kind: .configuration)
        }
        return tokens
    }

    /// The tokens of a data directory, which are created if necessary, so that `node http-token` needs no restart. Blocks.
    package static func tokens(in directory: String) throws -> AccessTokens {
        let path: String = directory + "/" + tokenFileName
        return try readTokens(at: path) ?? writeTokens(at: path)
    }

    /// Nil where there is no such file. Throws `OperationError` for one that cannot be used.
    package static func readTokens(at path: String) throws -> AccessTokens? {
        guard access(path, F_OK) == 0 else { return nil }
        let data: [UInt8]
        do {
            data = try Files.read(path, upTo: tokenFileByteCount)
        } catch {
            throw OperationError(
                "the tokens at \(path) cannot be read",
                hint: access(path, R_OK) == 0
                    ? "it must be a regular file" : "make the node's user the owner of the file", kind: .configuration)
        }
        do throws(OperationError) {
            return try AccessTokens(text: String(decoding: data, as: UTF8.self))
        } catch {
            throw OperationError(
                "\(path): \(error.message)", hint: "delete it and run `node http-token` to create a new one",
                kind: .configuration)
        }
    }

    /// Writes new tokens, which only this user can read; never over others. Throws `OperationError`.
    package static func writeTokens(at path: String) throws -> AccessTokens {
        let tokens = AccessTokens()
        do throws(Errno) {
            try Files.createSecret(path, tokens.text)
        } catch {
            throw OperationError(
                "\(path) cannot be written: \(error)",
                hint: error == .noSpace ? "" : "its directory must exist: start the node once, or pass its --data-dir")
        }
        return tokens
    }
}
