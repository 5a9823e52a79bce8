// The public library, against a node.

import ClusterModel
import Foundation
import PageFiles
import Reports
import Results
import Synchronization
import TestHarness
import Testing
import Wire

@testable import OCRClient

extension OCRCluster {
    /// The results of the batch "b".
    func files() async throws -> [RecognisedFile] {
        let files = Mutex<[RecognisedFile]>([])
        try await results(batch: "b") { file in files.withLock { $0.append(file) } }
        return files.withLock { $0 }
    }
}

@Suite(.waits) struct ClientTests {
    private func write(_ bytes: [UInt8], _ name: String, for node: RunningNode) throws -> String {
        let path = node.directory + "/" + name
        try Data(bytes).write(to: URL(filePath: path))
        return path
    }

    private func kind(_ call: () async throws -> Void) async -> OperationError.Kind? {
        await #expect(throws: OperationError.self) { try await call() }?.kind
    }

    @Test func `a submission without options is read at quality auto, in the language that is detected`() async throws {
        let node = try RunningNode(environment: ["NODE_QUALITY": ""])
        let cluster = OCRCluster(dataDirectory: node.dataDirectory)
        _ = try await cluster.submit([TestPaths.repository + "/Samples/fra_typescript.jpg"], batch: "b")
        #expect(try await cluster.wait(batch: "b").verdict == .whole)
        let batch = try await cluster.withNode { try await $0.batches() }.batch(named: "b")
        #expect(batch?.profile.quality == .auto && node.rows("b").first?["language"] as? String == "fra")
    }

    @Test func `a line is corrected once, and restored`() async throws {
        let node = try RunningNode()
        let cluster = OCRCluster(dataDirectory: node.dataDirectory)
        let path = try write(PDFBuilder.text(pageCount: 10, lineCount: 0), "book.pdf", for: node)
        try await cluster.submit([path], batch: "b")
        #expect(try await cluster.wait(batch: "b").verdict == .whole)
        let line = try #require(try await cluster.lines(of: path, page: 7, batch: "b").first)
        let corrected = try await cluster.correct(line, to: "Kowalczyk")[0]
        #expect(try await cluster.files()[0].pages[6].text.hasPrefix("Kowalczyk") && corrected.recognised == line.text)
        #expect(await kind { try await cluster.correct(line, to: "Kowalski") } == .refused)
        #expect(try await cluster.restore(corrected)[0].text == line.text)
    }

    @Test func `a split file is one result, and only its current version counts`() async throws {
        let node = try RunningNode()
        let cluster = OCRCluster(dataDirectory: node.dataDirectory)
        for count in [10, 2, 9, 0] {
            let bytes =
                count > 0 ? PDFBuilder.text(pageCount: count, lineCount: 0) : Array("%PDF-1.7\nand no more".utf8)
            let path = try write(bytes, "book.pdf", for: node)
            #expect(try await cluster.submit([path], batch: "b").submittedCount == 1)
            let verdict: FileVerdict = count > 0 ? .whole : .lacksPages
            #expect(try await cluster.wait(batch: "b").verdict == verdict)
            let files = try await cluster.files()
            #expect(files.map(\.source) == [path] && files.map(\.verdict) == [verdict])
            let file = try await cluster.withNode {
                try await $0.file(of: JobTarget(source: Array(path.utf8)), in: "b")
            }
            #expect(file?.result.verdict == verdict && file?.result.pageCount ?? 0 == count)
            #expect(file?.jobs.count == 1 + PageSplit.furtherParts(pageCount: count).count)
            let pages = files.flatMap(\.pages)
            #expect(pages.map(\.number) == Array(1..<count + 1))
            #expect(pages.allSatisfy { $0.text.contains(PDFBuilder.line($0.number)) })
            #expect(try await cluster.search("document").hits.compactMap(\.page).sorted() == pages.map(\.number))
        }
        #expect(try await cluster.withNode { try await $0.dismiss(JobSelection(batch: "b")) }.count == 1)
        #expect(try await cluster.wait(batch: "b").verdict == .whole)
        #expect(try await cluster.files().map(\.verdict) == [.lacksPages])
        withExtendedLifetime(node) {}
    }

    @Test func `a remote caller needs its token, and gets errors instead of partial answers`() async throws {
        let (port, token) = (try LoopbackPort.free(), "\(UUID())".filter(\.isHexDigit))
        let tokens = URL.temporaryDirectory.appending(path: "tokens-\(UUID())")
        try Data("read r\(token)\noperator \(token)\n".utf8).write(to: tokens)
        defer { try? FileManager.default.removeItem(at: tokens) }
        let node = try RunningNode(
            configuration: "[http]\ntoken_file = \"\(tokens.path)\"\n", flags: ["--http", "\(port)"])
        let path = try write(PDFBuilder.text(pageCount: 2), "a.pdf", for: node)
        let server = "http://127.0.0.1:\(port)"
        #expect(await kind { try await OCRCluster(server: server).submit([path], batch: "b") } == .refused)

        let cluster = try OCRCluster(server: server, token: token)
        #expect(await kind { _ = try await cluster.files() } == .notFound)
        #expect(node.command("pause").exitCode == 0)
        try await cluster.submit([path], batch: "b")
        #expect(await kind { _ = try await cluster.files() } == .incomplete)
        #expect(await kind { _ = try await cluster.wait(batch: "b", timeout: .milliseconds(1)) } == .incomplete)
        #expect(node.command("resume").exitCode == 0)
        #expect(try await cluster.wait(batch: "b").verdict == .whole)
        #expect(try await cluster.files().map(\.pages.count) == [2])
        #expect(try await cluster.submit([path], batch: "b").knownCount == 1)
        let found = try await cluster.search("document", limit: 1)
        #expect(found.hasMore && found.hits.map { $0.snippet.contains("[document]") } == [true])
        let named = try await cluster.search(name: "Urkunde", variants: [["Urkunde", "document"]])
        #expect(named.hits.map { !$0.isExact && $0.line != nil && $0.box?.count == 4 } == [true, true])

        struct Stop: Error {}
        await #expect(throws: Stop.self) { try await cluster.results(batch: "b") { _ in throw Stop() } }
        #expect(await kind { try await cluster.submit([path + ".absent"], batch: "c") } == .failed)
        #expect(await kind { try await cluster.submit([], batch: "d") } == .failed)

        try FileManager.default.createDirectory(atPath: node.directory + "/in/b/pdf", withIntermediateDirectories: true)
        var profile = Profile.standard
        profile.outputs = [.text, .pdfLayer]
        _ = try write(
            SinkLabel(batch: "b", created: 0, profile: profile, language: "eng").json, "in/b/batch.json", for: node)
        for name in ["in/scan.pdf", "in/b/pdf/scan.pdf"] {
            _ = try write(PDFBuilder.text(pageCount: 1), name, for: node)
        }
        #expect(try await cluster.submit([node.directory + "/in"], batch: "e").submittedCount == 1)
        node.kill(SIGKILL)
        #expect(await kind { _ = try await cluster.files() } == .unavailable)
    }

    @Test(.systemTier) func `one connection serves a call beside more than a hundred that wait`() async throws {
        let node = try RunningNode()
        let cluster = OCRCluster(dataDirectory: node.dataDirectory)
        _ = try await cluster.withNode { try await $0.setPaused(true, node: nil) }
        try await cluster.submit([write(PDFBuilder.text(pageCount: 1), "a.pdf", for: node)], batch: "b")
        @Sendable func status(_ admin: AdminClient, beside count: Int) async throws -> StatusReport {
            guard count > 0 else { return try await admin.status() }
            return try await admin.progress(of: "b") { _ in try await status(admin, beside: count - 1) }
        }
        #expect(try await cluster.withNode { try await status($0.within(.seconds(60)), beside: 112) }.work.pending == 1)
        withExtendedLifetime(node) {}
    }

    @Test func `results come from the sink, and throw once it is gone`() async throws {
        let node = try RunningNode()
        let sink = node.directory + "/sink"
        try FileManager.default.createDirectory(atPath: sink, withIntermediateDirectories: true)
        // More jobs than the node reads from a sink at once.
        let paths = try (1...31).map {
            try write(PDFBuilder.text(pageCount: $0 == 1 ? 9 : 1, lineCount: 0), "\($0).pdf", for: node)
        }
        #expect(node.command("submit", paths[0], "--batch", "b", "--sink", sink).exitCode == 0)
        let cluster = OCRCluster(dataDirectory: node.dataDirectory)
        try await cluster.submit(paths, batch: "b")
        #expect(try await cluster.wait(batch: "b").verdict == .whole)
        let pages = try await cluster.files().flatMap(\.pages)
        #expect(pages.count == 39 && pages.allSatisfy { $0.text.contains(PDFBuilder.line($0.number)) })
        try FileManager.default.removeItem(atPath: sink)
        await #expect(throws: OperationError.self) { try await cluster.files() }
        withExtendedLifetime(node) {}
    }

    @Test(arguments: [(Outcome.failed, 2), (.pending, 1), (.done, 1)])
    func `a stream that lacks a job or a result throws`(outcome: Outcome, total: Int) async throws {
        let assembler = FileAssembler { _ in Issue.record("an incomplete file was delivered") }
        var header = Ocr_V1_ExportHeader()
        header.counts.total = UInt64(total)
        try assembler.begin(ExportHeader(header))
        try await assembler.take(
            ExportRecord(
                job: "", source: SourceReference(bytes: Array("/a".utf8)), batch: "b", outcome: outcome,
                language: "eng", attempts: 1))
        #expect(await kind { try await assembler.finish() } == .incomplete)
    }
}
