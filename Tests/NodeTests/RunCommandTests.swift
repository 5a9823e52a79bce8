// `node run` as a user types it: no node, no configuration, no data directory of one's own.

import AdminCodec
import ArgumentParser
import ClusterModel
import Foundation
import Glibc
@testable import Operations
import Reports
import TestHarness
import Testing
import Wire

@testable import node

@Suite(.serialized, .waits) struct RunCommandTests {
    /// A home with scans in it, removed with this value.
    final class Home {
        let path = NSTemporaryDirectory() + "run-test-" + String(UInt64.random(in: 0 ..< .max), radix: 36)

        init(_ samples: [String: String]) throws {
            for (name, sample) in samples {
                let target = URL(fileURLWithPath: path + "/scans/" + name)
                try FileManager.default.createDirectory(
                    at: target.deletingLastPathComponent(), withIntermediateDirectories: true)
                try FileManager.default.copyItem(
                    atPath: TestPaths.repository + "/Samples/" + sample, toPath: target.path)
            }
        }

        deinit { try? FileManager.default.removeItem(atPath: path) }

        /// No node answers there.
        var environment: [String: String] {
            [
                "HOME": path, "XDG_STATE_HOME": "", "NODE_DATA_DIR": path + "/no-node", "NODE_CLOUD_PROVIDER": "none",
            ]
        }

        func run(_ words: String..., input: String = "") -> CommandResult {
            CommandResult.run(
                ["run"] + words + ["--workers", "2"], input: input, environment: environment, files: path)
        }

        /// The data directory of the only private node there was.
        func nodeDirectory() throws -> String {
            let state = path + "/.local/state/ocr-cluster"
            let directories = try FileManager.default.contentsOfDirectory(atPath: state)
            try #require(directories.count == 1)
            return "\(state)/\(directories[0])"
        }

        /// Whether that node has ended.
        func hasNodeEnded() throws -> Bool {
            let lock = open(try nodeDirectory() + "/lock", O_RDWR | O_CLOEXEC)
            defer { close(lock) }
            return lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0
        }

        func text(_ name: String) -> String { (try? String(contentsOfFile: path + "/" + name, encoding: .utf8)) ?? "" }
    }

    static let sample = "eng_letter.png"

    @Test func `a folder becomes text, and again only what is new`() throws {
        let home = try Home(["a.png": Self.sample, "letters/b.png": Self.sample])
        let (scans, text) = (home.path + "/scans", home.path + "/text")
        let first = home.run(scans, "--to", text, "--json")
        #expect(first.exitCode == 0, "\(first.errors)")
        #expect(first.json["done"] as? Int == 2 && first.json["written"] as? Int == 2)
        #expect(!home.text("text/a.png.txt").isEmpty)
        #expect(home.text("text/a.png.txt") == home.text("text/letters/b.png.txt"))
        try FileManager.default.copyItem(atPath: scans + "/a.png", toPath: scans + "/c.png")
        let second = home.run(scans, "--to", text, "--json")
        #expect(second.json["done"] as? Int == 3 && second.json["written"] as? Int == 1, "\(second.errors)")
        #expect(second.json["batch"] as? String == first.json["batch"] as? String, "it resumes where it stopped")
        #expect(try home.hasNodeEnded())
    }

    @Test func `one image goes to standard output, and nothing stays`() throws {
        let home = try Home(["a.png": Self.sample])
        let result = home.run(home.path + "/scans/a.png")
        #expect(result.exitCode == 0 && !result.output.isEmpty, "\(result.errors)")
        #expect(!FileManager.default.fileExists(atPath: home.path + "/.local"))
        let listed = home.run("-", input: home.path + "/scans/a.png\n")
        #expect(listed.output == result.output, "\(listed.errors)")
    }

    @Test func `a file that is no image is named with what helps, and the exit code is 1`() throws {
        let home = try Home(["a.png": Self.sample])
        try Data().write(to: URL(fileURLWithPath: home.path + "/scans/empty.png"))
        let result = home.run(home.path + "/scans", "--to", home.path + "/text")
        #expect(result.exitCode == 1)
        #expect(result.errors.contains("empty.png"))
        #expect(!home.text("text/a.png.txt").isEmpty)
        // Whoever takes it away is done with it.
        try FileManager.default.removeItem(atPath: home.path + "/scans/empty.png")
        let again = home.run(home.path + "/scans", "--to", home.path + "/text", "--json")
        #expect(again.exitCode == 0 && again.json["failed"] as? Int == 0, "\(again.errors)")
    }

    @Test func `names that are not there are said before anything is made`() throws {
        let home = try Home([:])
        try FileManager.default.createDirectory(atPath: home.path, withIntermediateDirectories: true)
        let result = home.run(home.path + "/scnas", "--to", home.path + "/text")
        #expect(result.exitCode == 1 && result.errors.contains("there is no \(home.path)/scnas"), "\(result.errors)")
        #expect(!FileManager.default.fileExists(atPath: home.path + "/text"))
        #expect(!FileManager.default.fileExists(atPath: home.path + "/.local"))
    }

    @Test func `the last of several names may be standard output, and is no file for results`() throws {
        let home = try Home(["a.png": Self.sample])
        let scan = home.path + "/scans/a.png"
        let result = home.run(scan, "-", input: "/no/such/scan.png\n")
        #expect(
            result.exitCode == 0 && !result.output.isEmpty && !result.errors.contains("no/such"), "\(result.errors)")
        let named = home.run(scan, home.path + "/out.txt")
        #expect(named.exitCode == 1 && named.output.isEmpty && named.errors.contains("--to DIR"))
    }

    @Test func `a folder is open to others only with what is in it`() throws {
        let home = try Home(["a.png": Self.sample, "letters/b.png": Self.sample])
        func isOpen() -> Bool { RunInput.isOpen(Array((home.path + "/scans").utf8)) }
        func change(_ name: String, _ permissions: Int) throws {
            try FileManager.default.setAttributes(
                [.posixPermissions: permissions], ofItemAtPath: home.path + "/scans" + name)
        }
        for (name, permissions) in [("", 0o755), ("/letters", 0o755), ("/a.png", 0o644), ("/letters/b.png", 0o644)] {
            try change(name, permissions)
        }
        #expect(isOpen())
        try change("/letters/b.png", 0o640)
        #expect(!isOpen())
        try change("/letters/b.png", 0o644)
        try change("/letters", 0o754)
        #expect(!isOpen())
    }

    @Test func `two PDFs do not go to standard output`() throws {
        let home = try Home(["a.png": Self.sample, "b.png": Self.sample])
        let result = home.run(home.path + "/scans", "--format", "pdf")
        #expect(result.exitCode == 1 && result.output.isEmpty && result.errors.contains("--to"), "\(result.errors)")
    }

    @Test func `PDFs do not go among the scans`() throws {
        let home = try Home(["a.png": Self.sample])
        let result = home.run(home.path + "/scans", "--to", home.path + "/scans/out", "--format", "pdf")
        #expect(result.exitCode == 3 && result.errors.contains("--to"))
    }

    @Test(arguments: [
        [], ["a", "--format", "docx"], ["a", "--format", "text,pdf"], ["a", "--to", ""], ["a", "--json"],
        ["a", "--workers", "0"], ["a", "-l", "?"], ["a", "--format", ","],
    ])
    func `what makes no sense is bad usage`(arguments: [String]) {
        do {
            _ = try RunCommand.parse(arguments)
            Issue.record("\(arguments) were taken")
        } catch {
            #expect(RunCommand.exitCode(for: error).rawValue == 64)
        }
    }

    @Test func `it is the sources that keep a run from its end when all of the rest comes from origins that fail`() {
        func obstacle(_ sources: String..., running: UInt64 = 0) -> RunObstacle? {
            var waiting = Ocr_V1_WaitingStatus()
            (waiting.kind, waiting.what, waiting.reason) = ("place", "http://down", "connection refused")
            var node = Ocr_V1_NodeStatus()
            node.waits = [waiting]
            var status = Ocr_V1_StatusResponse()
            status.nodes = [node]
            status.work.running = running
            var obstacle = RunObstacle(StatusReport(status), profile: Profile())
            return sources.allSatisfy { obstacle.add(SourceReference(path: $0), language: "eng") } ? obstacle : nil
        }
        let down = obstacle("http://down/a.png", "http://down/b.png", running: 1)
        #expect(down?.isCertain == true && down?.text == "connection refused")
        let slow = obstacle("s3://slow/a.png", "http://down/b.png")
        #expect(slow?.isCertain == false && slow?.text == "connection refused")
        #expect(obstacle("s3://slow/a.png")?.text == "no data from s3://slow yet")
        // They may wait for their turn.
        #expect(obstacle("s3://slow/a.png", running: 1) == nil && obstacle("http://down/a.png", "/scans/b.png") == nil)
    }

    @Test func `a missing language ends a run that needs it and no other, whatever else the cluster does`() {
        func abortReason(_ languages: String..., running: UInt64 = 0, paused: [Bool] = [false]) -> RunAbortReason? {
            var waiting = Ocr_V1_WaitingStatus()
            (waiting.kind, waiting.what, waiting.jobs) = ("language", "deu", 5)
            var status = Ocr_V1_StatusResponse()
            status.nodes = paused.map { isPaused in
                var node = Ocr_V1_NodeStatus()
                (node.waits, node.languages, node.paused) = ([waiting], ["eng"], isPaused)
                return node
            }
            (status.work.running, status.work.pending) = (running, 100)
            var obstacle = RunObstacle(StatusReport(status), profile: Profile())
            guard languages.allSatisfy({ obstacle.add(SourceReference(path: "/a.png"), language: $0) }) else {
                return nil
            }
            #expect(obstacle.abortReason(isOverdue: false) == nil && obstacle.text.contains("the language deu"))
            return obstacle.abortReason(isOverdue: true)
        }
        #expect(abortReason("deu") != nil && abortReason("deu", running: 3) != nil)
        #expect(abortReason("deu", paused: [true, false]) != nil && abortReason("deu", paused: [true]) == nil)
        #expect(abortReason("eng") == nil && abortReason("deu", "eng") == nil)
    }

    @Test func `the tree begins where all sources are`() {
        func common(_ folders: String...) -> String {
            String(decoding: RunInput.common(folders.map { Array($0.utf8) }), as: UTF8.self)
        }
        #expect(common("/home/a/scans") == "home/a/scans")
        #expect(common("/home/a/scans", "/home/a/letters/x") == "home/a")
        #expect(common("s3://bucket/1914", "s3://bucket/1915") == "s3:/bucket")
        #expect(common("/a", "/b").isEmpty && common().isEmpty)
    }

    @Test func `the data of a private node is where programs keep their state`() {
        #expect(RunDirectory.stateFolder(["HOME": "/home/a"]) == "/home/a/.local/state/ocr-cluster")
        #expect(RunDirectory.stateFolder(["HOME": "/home/a", "XDG_STATE_HOME": "/state"]) == "/state/ocr-cluster")
        #expect(RunDirectory.stateFolder(["XDG_STATE_HOME": "relative", "TMPDIR": "/t"]).hasPrefix("/t/ocr-cluster-"))
    }
}
