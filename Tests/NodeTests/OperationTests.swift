// The use cases as a program calls them: no command line, no printing.

import ClusterModel
import Foundation
import OCRClient
import Reports
import Results
import Submission
import Synchronization
import TestHarness
import Testing
import Wire

@testable import Operations

extension RunningNode {
    /// The surroundings for operations on this node, with an empty environment.
    func context(report: @escaping @Sendable (OperationEvent) -> Void = { _ in }) -> OperationContext {
        OperationContext(
            dataDirectory: .success(Array(dataDirectory.utf8)), configurationFile: directory + "/test.conf",
            environment: [:], program: "node", report: report)
    }
}

@Suite(.waits)
struct OperationTests {
    private static let scan = TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png"

    private func request(_ paths: [String], _ options: [String: String] = [:]) throws -> SubmitRequest {
        var request = SubmitRequest(
            SourceList(paths.map { Array($0.utf8) }, rules: try LanguageRules([[UInt8]]())),
            RecognitionRequest(options: options))
        request.batch = "b"
        return request
    }

    @Test func `submit, wait and export account for a good and a missing input`() async throws {
        let node = try RunningNode()
        let details = Mutex<[String]>([])
        let context = node.context { if case .detail(let line) = $0 { details.withLock { $0.append(line) } } }
        let submitted = try await context.submit(request([Self.scan, node.directory + "/missing.png"]))
        #expect(submitted.new == 1 && submitted.failed == 1)
        #expect(details.withLock { $0.contains { $0.contains("missing.png") } })
        #expect(throws: OperationError.self) { try submitted.shortfall(isDryRun: false) }

        let waited = try await context.cluster().wait(batch: "b")
        #expect(waited.progress.done == 1 && waited.verdict == .lacksPages)

        let output = BufferedOutput()
        let plan = ExportPlan(format: .jsonl, path: nil)
        let tally = try await context.export(
            ExportRequest(batch: "b", plan: plan, acceptsPartial: false), stream: output)
        #expect(tally.total == 2 && tally.verdict == .lacksPages && output.bytes.count { $0 == 0x0A } == 2)

        do {
            _ = try await context.submit(request([Self.scan], ["word_list": "names"]))
            Issue.record("an unknown option was accepted")
        } catch {
            #expect(
                OperationError(from: error).kind == .refused && OperationError(from: error).code == "option-unknown")
        }
        withExtendedLifetime(node) {}
    }

    @Test func `every option has a default in cluster.conf, a flag of submit and redo, and a JSON key`() throws {
        let node = try RunningNode(configuration: "[ocr]\nshrink = true\noutputs = \"tsv\"\npsm = 4\n")
        #expect(node.command("submit", Self.scan, "--batch", "b", "--psm", "6", "--no-deskew").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let redo = node.command("redo", "--below-confidence", "100", "--psm", "11", "--no-shrink")
        #expect(redo.exitCode == 0 && redo.output.contains("b.redo-psm11-no-shrink"), "\(redo.output) \(redo.errors)")
        let batches = try #require(node.command("batches", "--json").json["batches"] as? [[String: Any]])
        #expect(
            batches.map { $0["psm"] as? Int } == [6, 11] && batches.map { $0["shrink"] as? Bool } == [true, false])
        #expect(
            batches.allSatisfy { batch in
                batch["outputs"] as? [String] == ["text", "tsv"]
                    && Profile.options.allSatisfy { batch.keys.contains($0.name) }
            })
    }
}
