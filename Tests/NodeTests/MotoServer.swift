// A real implementation of the S3 API on loopback: moto's server (scripts/install-packages.sh test-system), filled by the `aws`
// command as an operator fills it, or by plain requests where it matters only what is there, because they are faster.
// Nothing here asks any other host.

import ClusterModel
import Foundation
import Glibc
import NodeObservation
import TestHarness
import Testing

final class MotoServer {
    let directory: String
    let port: UInt16
    private let process: Process
    /// For `aws` and for nodes.
    private(set) var environment: [String: String]

    var address: String { "http://127.0.0.1:\(port)" }

    private static func find(_ program: String) -> String? {
        let paths = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map(String.init)
        return ([TestPaths.repository + "/.build/moto/bin"] + paths).map { "\($0)/\(program)" }
            .first { access($0, X_OK) == 0 }
    }

    /// - Parameter checksSignatures: requests are refused that are not signed by a user of the server.
    init(checksSignatures: Bool) throws {
        directory = NSTemporaryDirectory() + "moto-test-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        port = try LoopbackPort.free()
        environment = [
            "AWS_ENDPOINT_URL": "http://127.0.0.1:\(port)", "AWS_ACCESS_KEY_ID": "testing",
            "AWS_SECRET_ACCESS_KEY": "testing", "AWS_DEFAULT_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_CONFIG_FILE": directory + "/config", "AWS_SHARED_CREDENTIALS_FILE": directory + "/credentials",
        ]
        process = Process()
        process.executableURL = URL(fileURLWithPath: try #require(Self.find("moto_server")))
        process.arguments = ["-H", "127.0.0.1", "-p", "\(port)"]
        var variables = TestEnvironment.inherited
        // The user, its key and its policy are made before anything is checked.
        if checksSignatures { variables["INITIAL_NO_AUTH_ACTION_COUNT"] = "3" }
        process.environment = variables
        let log = directory + "/moto.log"
        _ = FileManager.default.createFile(atPath: log, contents: nil)
        process.standardOutput = FileHandle(forWritingAtPath: log)
        process.standardError = FileHandle(forWritingAtPath: log)
        try process.run()
        try waitUntilItAnswers()
        if checksSignatures { try makeUser() }
    }

    deinit {
        stop()
        try? FileManager.default.removeItem(atPath: directory)
    }

    /// Ends the server; nothing listens at its port any more.
    func stop() {
        guard process.isRunning else { return }
        kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }

    /// Each request that the server has answered: "GET /bucket/key HTTP/1.1".
    var requests: [String] {
        let log = (try? String(contentsOfFile: directory + "/moto.log", encoding: .utf8)) ?? ""
        return log.split(separator: "\n").compactMap { line in
            let parts = line.split(separator: "\"", omittingEmptySubsequences: false)
            return parts.count >= 3 && parts[1].hasSuffix("HTTP/1.1") ? String(parts[1]) : nil
        }
    }

    /// Makes a bucket by a request that nobody signs: for a server that checks no signatures.
    func makeBucket(_ name: String) throws { try run("curl", ["-fsS", "-X", "PUT", address + "/" + name]) }

    /// Puts a file at "BUCKET/KEY", or a range of files ("FOLDER/[1-9].png") at "BUCKET/PREFIX/", readable for everybody: for a
    /// server that checks no signatures.
    func put(_ file: String, _ location: String) throws {
        let path = try #require(location.addingPercentEncoding(withAllowedCharacters: .urlPathAllowed))
        try run("curl", ["-fsS", "-H", "x-amz-acl: public-read", "-H", "Expect:", "-T", file, address + "/" + path])
    }

    /// Runs the `aws` command; throws what it printed when it fails.
    @discardableResult
    func aws(_ words: String...) throws -> String { try run("python", ["-IS"] + Self.warmCLI.get().words + words) }

    /// The loaded `aws` command, shared by all servers. It ends when this process closes `lifeline`, by exiting.
    private static let warmCLI: Result<(words: [String], lifeline: Pipe), any Error> = Result {
        let words: [String] = [
            TestPaths.repository + "/Tests/Deployment/warm_aws.py", NSTemporaryDirectory() + "aws-\(UUID())",
        ]
        let (server, lifeline, output) = (Process(), Pipe(), Pipe())
        _ = fcntl(lifeline.fileHandleForWriting.fileDescriptor, F_SETFD, FD_CLOEXEC)
        server.executableURL = URL(filePath: try #require(find("python")))
        server.arguments = words
        server.environment = TestEnvironment.inherited.merging(["AWS_EC2_METADATA_DISABLED": "true"]) { $1 }
        (server.standardInput, server.standardOutput, server.standardError) = (lifeline, output, output)
        try server.run()
        let greeting = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self)
        try #require(greeting.hasPrefix("ready"), "the AWS CLI cannot be loaded: \(greeting)")
        return (words, lifeline)
    }

    @discardableResult
    private func run(_ program: String, _ words: [String]) throws -> String {
        let command = Process()
        command.executableURL = URL(fileURLWithPath: try #require(Self.find(program)))
        command.arguments = words
        command.environment = TestEnvironment.inherited.merging(environment) { $1 }
        let name = directory + "/" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        _ = FileManager.default.createFile(atPath: name, contents: nil)
        command.standardOutput = FileHandle(forWritingAtPath: name)
        command.standardError = FileHandle(forWritingAtPath: name)
        try command.runUntilExit()
        let output = String(decoding: FileManager.default.contents(atPath: name) ?? Data(), as: UTF8.self)
        guard command.terminationStatus == 0 else {
            throw TimedOut(description: "\(program) \(words.joined(separator: " ")): \(output)")
        }
        return output
    }

    private func makeUser() throws {
        try identity("CreateUser")
        let key = try identity("CreateAccessKey")
        let parts = [#/<AccessKeyId>(.+?)</#, #/<SecretAccessKey>(.+?)</#].compactMap { key.firstMatch(of: $0)?.1 }
        try #require(parts.count == 2)
        let policy = #"{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}"#
        try identity("PutUserPolicy", "PolicyName=all", "PolicyDocument=" + policy)
        environment["AWS_ACCESS_KEY_ID"] = String(parts[0])
        environment["AWS_SECRET_ACCESS_KEY"] = String(parts[1])
    }

    /// Asks for an action on the server's user. That it is meant for IAM stands in the signature, which is not checked yet.
    @discardableResult
    private func identity(_ action: String, _ parameters: String...) throws -> String {
        let scope = "Credential=testing/20260101/us-east-1/iam/aws4_request, SignedHeaders=host, Signature=0"
        let form = ["Action=" + action, "UserName=scanner", "Version=2010-05-08"] + parameters
        return try run(
            "curl",
            ["-fsS", "-H", "Authorization: AWS4-HMAC-SHA256 " + scope, address]
                + form.flatMap { ["--data-urlencode", $0] })
    }

    private func waitUntilItAnswers() throws {
        let end = Date(timeIntervalSinceNow: 120)
        while true {
            let connection = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
            defer { close(connection) }
            var address = LoopbackPort.address(port)
            let status = withUnsafePointer(to: &address) {
                $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    connect(connection, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
                }
            }
            if status == 0 { return }
            guard Date() < end, process.isRunning else { throw TimedOut(description: "moto_server does not start") }
            poll(nil, 0, 50)
        }
    }
}
