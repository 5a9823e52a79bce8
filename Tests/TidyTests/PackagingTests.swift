// The unit and the user data that machines are started with: linted by what is here, and compared with the code.

import Foundation
import TestHarness
import Testing

@Suite(.computes) struct PackagingTests {
    private static let unitPath = "packaging/systemd/ocr-node.service"
    private static let userDataPath = "packaging/cloud-init/user-data.yaml"

    /// Exit code and everything that was said; nil when the program is not here.
    static func run(
        _ program: String, _ arguments: [String], input: String = "", environment: [String: String]? = nil
    ) throws -> (Int32, String)? {
        let paths = (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin").split(separator: ":")
        guard let path = paths.map({ "\($0)/\(program)" }).first(where: FileManager.default.isExecutableFile) else {
            return nil
        }
        let process = Process()
        process.executableURL = URL(filePath: path)
        process.arguments = arguments
        if let environment { process.environment = environment }
        let (output, feed) = (Pipe(), Pipe())
        process.standardInput = feed
        process.standardOutput = output
        process.standardError = output
        try process.run()
        try feed.fileHandleForWriting.write(contentsOf: Data(input.utf8))
        try feed.fileHandleForWriting.close()
        let said = String(decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        process.waitUntilExit()
        return (process.terminationStatus, said)
    }

    /// "Key=value" of the unit, in order, with its section: "[Service] Type".
    private static func settings() throws -> [(key: String, value: String)] {
        var section = ""
        return try SourceTree.text(unitPath).split(separator: "\n").compactMap { line in
            if line.hasPrefix("[") { section = "\(line) " }
            guard !line.hasPrefix("#"), let equals = line.firstIndex(of: "=") else { return nil }
            return (section + line[..<equals], String(line[line.index(after: equals)...]))
        }
    }

    @Test func `the unit drains on SIGTERM with more time than the default deadline, and starts again what failed`()
        throws
    {
        let settings = Dictionary(try Self.settings()) { first, _ in first }
        #expect(settings["[Service] KillSignal"] == "SIGTERM")
        #expect(settings["[Service] KillMode"] == "mixed")
        #expect(settings["[Service] Type"] == "exec")
        #expect(settings["[Service] Restart"] == "on-failure")
        let codes = Set((settings["[Service] RestartPreventExitStatus"] ?? "").split(separator: " "))
        #expect(codes == ["2", "3", "64", "78"])
        let example = try SourceTree.text("cluster.conf.example")
        let deadline = try #require(example.firstMatch(of: #/# stop_deadline = "(\d+)s"/#).flatMap { Int($0.output.1) })
        let stop = try #require(settings["[Service] TimeoutStopSec"].flatMap { Int($0) })
        #expect(stop >= 2 * deadline)
        let start = try #require(settings["[Service] ExecStart"])
        #expect(start.contains(" start --config ") && start.hasSuffix(" --data-dir /var/lib/ocr"))
        #expect(settings["[Service] StateDirectory"] == "ocr")
    }

    @Test func `the unit takes nothing away that the workers' own confinement needs`() throws {
        let keys = Set(try Self.settings().map(\.key))
        for key in ["SystemCallFilter", "MemoryDenyWriteExecute", "RestrictAddressFamilies", "RootDirectory"] {
            #expect(!keys.contains("[Service] \(key)"), "\(key)")
        }
    }

    private static let hasSystemd = (try? run("systemd-analyze", ["--version"])) != nil

    @Test(.systemTier, .enabled(if: hasSystemd, "systemd-analyze is not installed"))
    func `systemd finds nothing wrong with the unit`() throws {
        let directory = NSTemporaryDirectory() + "unit-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        // The binary, its manual and the user are of a machine where it is installed.
        let text = try SourceTree.text(Self.unitPath)
            .replacing("ExecStart=ocr-node", with: "ExecStart=/bin/true")
            .replacing("Documentation=man:ocr-node(1)\n", with: "")
            .replacing("User=ocr", with: "User=daemon").replacing("Group=ocr", with: "Group=daemon")
        let path = directory + "/ocr-node.service"
        try text.write(toFile: path, atomically: true, encoding: .utf8)
        let (status, said) = try #require(try Self.run("systemd-analyze", ["verify", path]))
        #expect(status == 0 && !said.contains("ocr-node.service:"), "\(said)")
    }

    /// Debian's python3-yaml belongs to the system's Python, which need not be the first in PATH.
    private static let yamlPython = ["/usr/bin/python3", "python3"].first {
        (try? run("env", [$0, "-c", "import yaml"]))?.0 == 0
    }

    @Test(.systemTier, .enabled(if: yamlPython != nil, "python3-yaml is not installed"))
    func `the user data is YAML of the keys that cloud-init knows, and its script is one`() throws {
        let text = try SourceTree.text(Self.userDataPath)
        #expect(text.hasPrefix("#cloud-config\n"))
        let check = """
            import sys, yaml
            data = yaml.safe_load(sys.stdin.read())
            known = {"package_update", "users", "write_files", "runcmd"}
            assert set(data) == known, set(data) ^ known
            for file in data["write_files"]:
                assert set(file) == {"path", "owner", "permissions", "content"}, file
                assert file["path"].startswith("/") and isinstance(file["permissions"], str), file
            assert all(isinstance(command, list) for command in data["runcmd"])
            script = {file["path"]: file["content"] for file in data["write_files"]}
            assert data["runcmd"][-1][0] in script
            for path, content in script.items():
                print(path + "\\0" + content, end="\\0")
            """
        let python = try #require(Self.yamlPython)
        let (status, said) = try #require(try Self.run("env", [python, "-c", check], input: text))
        try #require(status == 0, "\(said)")
        let parts = said.split(separator: "\0", omittingEmptySubsequences: false).map(String.init)
        let files = Dictionary(
            uniqueKeysWithValues: stride(from: 0, to: parts.count - 1, by: 2).map { (parts[$0], parts[$0 + 1]) })
        let configuration = try #require(files["/etc/ocr-cluster/cluster.conf"])
        #expect(configuration.contains("provider = \"auto\""))
        let script = try #require(files["/usr/local/sbin/ocr-node-setup"])
        #expect(try Self.run("sh", ["-n"], input: script).map { $0.0 } == 0)
        // A key in user data can be read by every process of the machine.
        #expect(!text.contains("BEGIN ") && !text.contains("aws_secret"))
    }

    @Test(arguments: [
        (["apt-get"], "apt-get install -y awscli"),
        // Ubuntu 24.04: apt knows no such package.
        (["snap"], "snap install aws-cli --classic"), (["aws"], nil),
    ])
    func `the script gets the AWS CLI where the system has it, then the key, then the package`(
        working: [String], install: String?
    ) throws {
        // apt has the package's own dependencies in any case.
        let log = try Self.setUp(
            working, apt: working.contains("apt-get") ? "" : "case \"$*\" in *awscli*) exit 100 ;; esac")
        if let install {
            #expect(log.contains(install), "\(log)")
        } else {
            #expect(!log.contains { $0.contains("aws-cli") || $0.contains("awscli") })
        }
        let key = try #require(log.firstIndex { $0.hasSuffix("/cluster.key /etc/ocr-cluster/cluster.key") }, "\(log)")
        let package = try #require(log.firstIndex { $0.hasSuffix("/ocr-cluster.deb /run/ocr-cluster.deb") }, "\(log)")
        let installed = try #require(log.firstIndex { $0.contains("--force-confold /run/ocr-cluster.deb ") }, "\(log)")
        #expect(key < package && package < installed)
    }

    @Test func `the script takes the package from a web server, and needs no AWS CLI then`() throws {
        let log = try Self.setUp(["curl"], apt: "", from: "https://files.internal")
        #expect(log.contains("curl -fsSL -o /run/ocr-cluster.deb https://files.internal/ocr-cluster/ocr-cluster.deb"))
        #expect(!log.contains { $0.contains("aws") })
    }

    /// Runs the setup script of the user data with stand-ins for all commands that would change this machine. Returns what it
    /// called, in order.
    ///
    /// - Parameters:
    ///   - working: those of apt-get, snap, aws and curl that do what they are asked for.
    ///   - apt: what apt-get does.
    ///   - store: where the key and the package are.
    private static func setUp(
        _ working: [String], apt: String, from store: String = "s3://CHANGE-ME"
    ) throws -> [String] {
        let text = try SourceTree.text(userDataPath)
        let start = try #require(text.range(of: "      #!/bin/sh\n"))
        let script = text[start.lowerBound...].split(separator: "\n", omittingEmptySubsequences: false)
            .prefix { $0.isEmpty || $0.hasPrefix("      ") }.map { $0.dropFirst(6) }.joined(separator: "\n")
            .replacing("s3://CHANGE-ME", with: store)
        let folder = NSTemporaryDirectory() + "setup-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        func make(_ name: String, _ body: String) throws {
            let made = FileManager.default.createFile(
                atPath: "\(folder)/\(name)",
                contents: Data("#!/bin/sh\necho \(name) \"$@\" >>\(folder)/log\n\(body)\n".utf8),
                attributes: [.posixPermissions: 0o755])
            try #require(made)
        }
        // Nothing but these is found.
        let installsAWS = "case \"$*\" in *aws*) /bin/cp \(folder)/chmod \(folder)/aws ;; esac"
        for name in ["chmod", "chown", "rm", "sleep"] { try make(name, "") }
        try make("apt-get", apt + "\n" + (working.contains("apt-get") ? installsAWS : ""))
        try make("snap", working.contains("snap") ? installsAWS : "exit 100")
        for name in ["aws", "curl"] where working.contains(name) { try make(name, "") }
        let (status, said) = try #require(try run("sh", ["-s"], input: script, environment: ["PATH": folder]))
        #expect(status == 0, "\(said)")
        return try String(contentsOfFile: folder + "/log", encoding: .utf8).split(separator: "\n").map(String.init)
    }

    @Test func `the unit starts after file servers are mounted, and sees what is submitted from any folder`() throws {
        let settings = Dictionary(try Self.settings()) { first, _ in first }
        #expect(settings["[Unit] After"]?.split(separator: " ").contains("remote-fs.target") == true)
        #expect(settings["[Service] PrivateTmp"] == nil && settings["[Service] ProtectHome"] == "read-only")
        // SQLite sorts there.
        #expect(settings["[Service] ReadWritePaths"]?.split(separator: " ").contains("/var/tmp") == true)
    }

    /// The number behind a text, up to the next character that is none.
    private static func seconds(after mark: String, in path: String) throws -> Int {
        let text = try SourceTree.text(path)
        let end = try #require(text.range(of: mark)?.upperBound, "\(path) has no \(mark)")
        return try #require(Int(text[end...].prefix(while: \.isNumber)), "\(path): \(mark)")
    }

    @Test func `schedulers wait for longer than the drain takes that they begin`() throws {
        let pod = "packaging/kubernetes/ocr-cluster.yaml"
        #expect(
            try Self.seconds(after: "terminationGracePeriodSeconds: ", in: pod)
                > Self.seconds(after: "--deadline, ", in: pod))
        let allocation = "packaging/slurm/ocr-nodes.sbatch"
        #expect(
            try Self.seconds(after: "--signal=TERM@", in: allocation)
                > Self.seconds(after: "stop_deadline = \\\"", in: allocation))
        let job = "packaging/nomad/ocr-cluster.nomad.hcl"
        #expect(
            try Self.seconds(after: "kill_timeout = \"", in: job) * 60
                > Self.seconds(after: "`stop_deadline = \"", in: job))
    }
}
