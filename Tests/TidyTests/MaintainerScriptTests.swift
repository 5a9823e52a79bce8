// What the package's scripts do to a machine: run with stand-ins for the machine's programs and places.

import Foundation
import TestHarness
import Testing

@Suite(.computes) struct MaintainerScriptTests {
    /// A machine in a folder, removed with this value.
    private final class Machine {
        let root = NSTemporaryDirectory() + "machine-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        var data: String { root + "/data" }

        /// - Parameters:
        ///   - node: what `ocr-node` does when it is asked: a shell's commands.
        ///   - systemctl: the same of `systemctl`; nil where there is no systemd.
        init(node: String, systemctl: String? = "") throws {
            for folder in ["bin", "programs", "data", "etc"] + (systemctl == nil ? [] : ["systemd"]) {
                try FileManager.default.createDirectory(atPath: "\(root)/\(folder)", withIntermediateDirectories: true)
            }
            for name in ["deb-systemd-helper", "deb-systemd-invoke", "getent", "adduser", "deluser"] {
                try make(name, "")
            }
            try make("systemctl", systemctl ?? "exit 1")
            try make("ocr-node", node)
            for name in ["ledger.sqlite", "lock"] { try write(name) }
        }

        deinit { try? FileManager.default.removeItem(atPath: root) }

        private func make(_ name: String, _ body: String) throws {
            let text = "#!/bin/sh\necho \(name) \"$@\" >>\(root)/log\n\(body)\n"
            let made = FileManager.default.createFile(
                atPath: "\(root)/programs/\(name)", contents: Data(text.utf8), attributes: [.posixPermissions: 0o755])
            try #require(made)
        }

        /// Writes a file of the data directory.
        func write(_ name: String, at date: Date = Date(timeIntervalSinceNow: -60)) throws {
            let path = "\(data)/\(name)"
            try #require(FileManager.default.createFile(atPath: path, contents: Data()))
            try FileManager.default.setAttributes([.modificationDate: date], ofItemAtPath: path)
        }

        /// Runs a script as dpkg does. Returns what it said.
        @discardableResult
        func run(_ script: String, _ words: String...) throws -> String {
            var text = try SourceTree.text("packaging/debian/" + script)
            // A plain file stands for the node's socket.
            for (real, other) in [
                ("/var/lib/ocr", data), ("/usr/bin/node", root + "/bin/node"), ("[ -S ", "[ -e "),
                ("/run/systemd/system", root + "/systemd"), ("/etc/ocr-cluster", root + "/etc"),
            ] {
                text = text.replacing(real, with: other)
            }
            let environment = ["PATH": root + "/programs:/usr/bin:/bin"]
            let (status, said) = try #require(
                try PackagingTests.run("sh", ["-s", "--"] + words, input: text, environment: environment))
            #expect(status == 0, "\(script) \(words): \(said)")
            return said
        }

        var log: String { (try? String(contentsOfFile: root + "/log", encoding: .utf8)) ?? "" }
        var hasData: Bool { FileManager.default.fileExists(atPath: data) }
        var node: String? { try? FileManager.default.destinationOfSymbolicLink(atPath: root + "/bin/node") }
    }

    private static let isEmpty = #"case "$1" in batches) echo '{"batches":[]}' ;; esac"#
    /// The last node of a cluster, with results: a drain is refused.
    private static let isFull = #"case "$*" in batches*) echo '{"batches":[{}]}' ;; *--restart*) ;; *) exit 3 ;; esac"#

    @Test(arguments: ["configure", "abort-upgrade", "abort-remove"])
    func `the node starts after an installation, and after what dpkg gave up`(reason: String) throws {
        let machine = try Machine(node: Self.isFull)
        try machine.write("nothing-only-here")
        try machine.run("postinst", reason, "1")
        #expect(machine.log.contains("deb-systemd-invoke start ocr-node.service"))
        #expect(machine.node == "ocr-node")
        // What was true of the data is no longer when the node runs.
        try machine.run("postrm", "purge")
        #expect(machine.hasData)
    }

    @Test(arguments: [true, false])
    func `a language that is installed starts the service that had none, and none that was stopped`(hasFailed: Bool)
        throws
    {
        let machine = try Machine(
            node: Self.isEmpty, systemctl: #"case "$*" in *is-failed*) exit \#(hasFailed ? 0 : 1) ;; esac"#)
        try machine.run("postinst", "triggered", "/usr/share/tesseract-ocr")
        #expect(machine.log.contains("deb-systemd-invoke start ocr-node.service") == hasFailed)
        let triggers = try SourceTree.text("packaging/debian/triggers")
        #expect(triggers.contains("interest-noawait /usr/share/tesseract-ocr\n"))
    }

    @Test func `an upgrade without systemd says how the node that ran is started again`() throws {
        let machine = try Machine(node: Self.isFull, systemctl: nil)
        #expect(!(try machine.run("postinst", "configure", "1")).contains("start"))
        try machine.write("node.sock")
        try machine.run("prerm", "upgrade", "2")
        #expect(try machine.run("postinst", "configure", "1").contains("ocr-node start --detach"))
        #expect(!(try machine.run("postinst", "configure", "1")).contains("start"))
    }

    @Test func `purge removes the data of a node that had nothing`() throws {
        let machine = try Machine(node: Self.isEmpty)
        try machine.write("node.sock")
        try machine.run("postinst", "configure")
        try machine.run("prerm", "remove")
        #expect(machine.node == nil && machine.hasData)
        try machine.run("postrm", "remove")
        try machine.run("postrm", "purge")
        #expect(!machine.hasData)
    }

    @Test func `purge keeps results that are nowhere else, and says where they are`() throws {
        let machine = try Machine(node: Self.isFull)
        try machine.write("node.sock")
        // Of an earlier removal.
        try machine.write("nothing-only-here", at: Date())
        try machine.run("prerm", "remove")
        #expect(try machine.run("postrm", "purge").contains("\(machine.data) stays"))
        #expect(machine.hasData)
    }

    @Test func `purge keeps what a node wrote after the package was removed`() throws {
        let machine = try Machine(node: Self.isEmpty)
        try machine.write("node.sock")
        try machine.run("prerm", "remove")
        try machine.write("ledger.sqlite-wal", at: Date(timeIntervalSinceNow: 60))
        try machine.run("postrm", "purge")
        #expect(machine.hasData)
    }

    @Test func `the node of Node.js is neither replaced nor removed`() throws {
        let machine = try Machine(node: Self.isEmpty)
        let path = machine.root + "/bin/node"
        try #require(FileManager.default.createFile(atPath: path, contents: Data("js".utf8)))
        for (script, reason) in [("postinst", "configure"), ("postinst", "triggered"), ("prerm", "remove")] {
            try machine.run(script, reason)
            #expect(FileManager.default.contents(atPath: path) == Data("js".utf8), "\(script) \(reason)")
        }
        try FileManager.default.removeItem(atPath: path)
        try machine.run("postinst", "triggered")
        #expect(machine.node == "ocr-node")
    }
}
