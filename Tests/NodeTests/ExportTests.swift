// `node export` as a user has it, and to a store.

import Foundation
import TestHarness
import Testing

@Suite(.waits)
struct ExportTests {
    private static let images = TestPaths.repository + "/Tests/Fixtures/images"

    /// A node with a finished batch: an image, and a file that is none.
    private func node(_ environment: [String: String] = [:]) throws -> RunningNode {
        let node = try RunningNode(environment: environment)
        let folder = node.directory + "/in"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try FileManager.default.copyItem(
            atPath: TestPaths.repository + "/Samples/zxx_blank.tif", toPath: folder + "/a.tif")
        try "no image".write(toFile: folder + "/b.png", atomically: true, encoding: .utf8)
        #expect(node.command("submit", folder, "--batch", "b").exitCode == 0)
        #expect(node.command("wait", "--batch", "b", "--timeout", "300s").exitCode == 1)
        return node
    }

    private func json(_ path: String) throws -> [String: Any] {
        let data = try #require(FileManager.default.contents(atPath: path), "\(path)")
        return try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
    }

    @Test func `folders and databases go to standard output, too`() throws {
        let node = try node()
        func bytes(_ name: String) -> Data? { FileManager.default.contents(atPath: node.directory + "/" + name) }
        for (format, name) in [("text", "x.tar"), ("sqlite", "x.sqlite")] {
            let export = ["export", "--batch", "b", "--format", format]
            #expect(node.command(export).exitCode == 64, "nobody wants them on a terminal")
            #expect(node.command(export + ["-o", node.directory + "/" + name]).exitCode == 2)
            let shell = Process()
            shell.executableURL = URL(fileURLWithPath: "/bin/sh")
            shell.arguments = [
                "-c", #"exec "$0" "$@" > "$OUT""#, TestPaths.binary, "export", "--batch", "b", "--format", format, "-o",
                "-",
                "--data-dir", node.dataDirectory,
            ]
            shell.environment = ["OUT": node.directory + "/out"]
            shell.standardError = FileHandle.nullDevice
            try shell.runUntilExit()
            #expect(shell.terminationStatus == 2)
            #expect(bytes("out") != nil && bytes("out") == bytes(name), "\(format)")
        }
    }

    @Test func `an export says what is in it, and what failed can be submitted`() throws {
        let node = try node()
        let path = node.directory + "/x.jsonl.zst"
        let export = ["export", "--batch", "b", "-o", path]
        // One job failed: the export is whole, and says so.
        #expect(node.command(export).exitCode == 2)
        let first = FileManager.default.contents(atPath: path)
        let manifest = try json(path + ".manifest.json")
        #expect(
            manifest["counts"] as? [String: Int] == [
                "total": 2, "done": 1, "reused": 0, "failed": 1, "cancelled": 0, "pending": 0,
            ])
        #expect(manifest["complete"] as? Bool == true && manifest["compression"] as? String == "zstd")
        #expect(node.command(export).exitCode == 2)
        #expect(FileManager.default.contents(atPath: path) == first)
        let again = node.command("submit", "--manifest", path + ".failures.jsonl", "--batch", "again", "--json")
        #expect(again.json["new"] as? Int == 1, "\(again.errors)")
        let stream = node.command(
            "export", "--batch", "b", "--manifest", node.directory + "/m.json", "--failures",
            node.directory + "/f.jsonl")
        #expect(stream.lines.count == 2)
        #expect((try json(node.directory + "/m.json")["counts"] as? [String: Int])?["total"] == 2)
        #expect(try json(node.directory + "/f.jsonl")["outcome"] as? String == "failed")
    }

    @Test func `numbers in names stand in the order of their values where that is asked for`() throws {
        let node = try RunningNode()
        let (folder, sink) = (node.directory + "/in", node.directory + "/sink")
        for path in [folder, sink] {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        for name in ["1", "2", "10"] {
            try FileManager.default.copyItem(
                atPath: TestPaths.repository + "/Samples/zxx_blank.tif", toPath: "\(folder)/\(name).tif")
        }
        #expect(node.command("submit", folder, "--batch", "b").exitCode == 0)
        #expect(node.command("submit", folder, "--batch", "s", "--sink", sink).exitCode == 0)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
        func names(_ words: String...) -> [String] {
            node.command(["export"] + words).lines.compactMap { line in
                (line["source"] as? String).map { URL(filePath: $0).deletingPathExtension().lastPathComponent }
            }
        }
        #expect(names("--batch", "b") == ["1", "10", "2"])
        #expect(names("--batch", "b", "--order", "natural") == ["1", "2", "10"])
        #expect(names("--from", sink) == ["1", "10", "2"])
        #expect(names("--from", sink, "--order", "natural") == ["1", "2", "10"])
        #expect(
            node.command("export", "--batch", "b", "--format", "text", "-o", sink + "/t", "--order", "natural").exitCode
                == 64)
    }

    @Test func `options that do not fit the format are refused`() throws {
        let node = try node()
        #expect(node.command("export", "--batch", "b", "--format", "text").exitCode == 64)
        #expect(node.command("export", "--batch", "b", "--index", "x").exitCode == 64)
    }

    @Test(.systemTier)
    func `an export to a store is what it is to a path`() throws {
        let moto = try MotoServer(checksSignatures: true)
        try moto.aws("s3", "mb", "s3://out")
        let node = try node(moto.environment)
        func fetched(_ key: String) throws -> Data? {
            let target = node.directory + "/fetched"
            try moto.aws("s3", "cp", "--quiet", "s3://out/" + key, target)
            return FileManager.default.contents(atPath: target)
        }
        // What a killed export left.
        try moto.aws("s3api", "create-multipart-upload", "--bucket", "out", "--key", "x.jsonl")
        let export = node.command("export", "--batch", "b", "-o", "s3://out/x.jsonl")
        #expect(export.exitCode == 2, "\(export.errors)")
        #expect(export.errors.contains("an interrupted upload to the same key was removed"), "\(export.errors)")
        #expect(!(try moto.aws("s3api", "list-multipart-uploads", "--bucket", "out").contains("UploadId")))
        #expect(node.command("export", "--batch", "b", "-o", node.directory + "/x.jsonl").exitCode == 2)
        for ending in ["", ".manifest.json", ".failures.jsonl"] {
            #expect(
                try fetched("x.jsonl" + ending)
                    == FileManager.default.contents(atPath: node.directory + "/x.jsonl" + ending), "\(ending)")
        }
        #expect(node.command("export", "--batch", "b", "--format", "text", "-o", "s3://out/t.tar").exitCode == 2)
        #expect(
            node.command("export", "--batch", "b", "--format", "text", "-o", node.directory + "/t.tar").exitCode == 2)
        #expect(try fetched("t.tar") == FileManager.default.contents(atPath: node.directory + "/t.tar"))
        #expect(
            node.command("export", "--batch", "b", "--format", "text", "-o", "s3://out/t", "--unpacked").exitCode == 2)
        let keys = try moto.aws("s3", "ls", "--recursive", "s3://out").split(separator: "\n").map {
            $0.split(separator: " ").last.map(String.init) ?? ""
        }
        // With a prefix moto computes another signature than the command.
        #expect(
            keys.filter { $0.hasPrefix("t/") } == [
                "t/a.tif.txt", "t/failures.jsonl", "t/index.jsonl", "t/manifest.json",
            ])
        #expect(node.command("export", "--batch", "b", "--format", "sqlite", "-o", "s3://out/d").exitCode == 2)
        #expect(
            node.command("export", "--batch", "b", "--format", "sqlite", "-o", node.directory + "/d").exitCode == 2)
        #expect(try fetched("d") == FileManager.default.contents(atPath: node.directory + "/d"))
        let lost = node.command("export", "--batch", "b", "-o", "s3://nowhere/x.jsonl")
        #expect(lost.exitCode == 1 && lost.errors.contains("there is no bucket nowhere"), "\(lost.errors)")
    }
}
