// Where the web page is served, by flags and configuration.

import ArgumentParser
import ClusterConfiguration
import ClusterModel
import Dashboard
import Foundation
@testable import Operations
import TestHarness
import Testing
import Transport

@testable import node

@Suite(.computes) struct WebAccessTests {
    /// The address by which this machine reaches others.
    private static let machine = HostAddress.advertised(listen: Endpoint(ipv4: 0, port: 1), toward: []).endpoint.host

    private static func withDirectory(_ test: (String) throws -> Void) throws {
        let directory = NSTemporaryDirectory() + "web-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        try test(directory)
    }

    private static func address(_ arguments: [String], _ file: String = "", in directory: String) throws -> String? {
        let configuration = try NodeConfiguration.parse(bytes: Array(file.utf8), path: "cluster.conf")
        let options = try RunOptions.parse(arguments)
        return try WebAccess.settings(flag: options.http, configuration, directory: directory)?.address
    }

    @Test func `the page is served where the flag says, else where the file says, else nowhere`() throws {
        try Self.withDirectory { (directory: String) throws in
            let file = "[http]\nlisten = \"127.0.0.1:90\"\n"
            #expect(try Self.address([], in: directory) == nil)
            #expect(try Self.address([], file, in: directory) == "http://127.0.0.1:90")
            #expect(try Self.address(["--http"], file, in: directory) == "http://127.0.0.1:7480")
            #expect(try Self.address(["--http", "--detach"], in: directory) == "http://127.0.0.1:7480")
            #expect(try Self.address(["--http", "8080"], in: directory) == "http://127.0.0.1:8080")
            #expect(try Self.address(["--http", "[::1]:8080"], in: directory) == "http://[::1]:8080")
        }
    }

    @Test(arguments: ["0", "70000", "host", "10.1:80", ":80", ""])
    func `what is no address is refused`(text: String) {
        #expect(throws: (any Error).self) { try RunOptions.parse(["--http", text]) }
    }

    @Test func `others reach the page with tokens only, and the refusal says how to get them`() throws {
        try Self.withDirectory { directory in
            do {
                _ = try Self.address(["--http", "0.0.0.0:7480"], in: directory)
                Issue.record("it was allowed")
            } catch let failure as OperationError {
                #expect(failure.hint.contains("node http-token") && failure.kind.exitStatus == 78)
            }
            let path = directory + "/http.tokens"
            let tokens = try WebAccess.writeTokens(at: path)
            #expect(try WebAccess.readTokens(at: path) == tokens)
            let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
            #expect(mode == 0o600)
            #expect(throws: OperationError.self) { try WebAccess.writeTokens(at: path) }
            // Nobody can open 0.0.0.0.
            #expect(try Self.address(["--http", "0.0.0.0:7480"], in: directory) == "http://\(Self.machine):7480")
            let named = "[http]\nnames = [\"ocr.lan\"]\n"
            #expect(try Self.address(["--http", "0.0.0.0:80"], named, in: directory) == "http://ocr.lan:80")
            #expect(try Self.address(["--http", "10.0.0.5:80"], named, in: directory) == "http://10.0.0.5:80")
        }
    }

    @Test(arguments: [
        ("", "10.0.0.5:8080", "http://10.0.0.5:8080"), ("listen = \"[fe80::1]:90\"\n", nil, "http://[fe80::1]:90"),
        ("listen = \"127.0.0.1:7480\"\nnames = [\"ocr.example.org\"]\n", nil, "http://ocr.example.org:7480"),
        ("", "0.0.0.0:8080", "http://\(machine):8080"), ("", "8080", "http://127.0.0.1:8080"),
    ])
    func `the links lead where the page is served`(file: String, flag: String?, address: String) throws {
        let configuration = try NodeConfiguration.parse(bytes: Array("[http]\n\(file)".utf8), path: "cluster.conf")
        #expect(HTTPTokenCommand.address(configuration, flag: flag) == address)
    }

    @Test func `an empty file of tokens is called so, and a folder is not blamed on its owner`() throws {
        try Self.withDirectory { directory in
            let path = directory + "/http.tokens"
            try Data().write(to: URL(filePath: path))
            let empty = #expect(throws: OperationError.self) { try WebAccess.readTokens(at: path) }
            #expect(empty?.message == "\(path): it holds no tokens" && empty?.kind.exitStatus == 78)
            let folder = #expect(throws: OperationError.self) { try WebAccess.readTokens(at: directory) }
            #expect(folder?.hint == "it must be a regular file")
        }
    }

    @Test func `a certificate needs its key`() {
        #expect(throws: ConfigurationError.self) {
            try NodeConfiguration.parse(bytes: Array("[http]\ncertificate = \"a.pem\"\n".utf8), path: "cluster.conf")
        }
    }
}
