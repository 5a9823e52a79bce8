// The program that loads exports into OpenSearch, beside a server that refuses some documents.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.computes) struct OpenSearchTests {
    /// Answers as `_bulk` does: documents whose id has "bad" are refused, those with "late" the first time they come.
    private static let server = #"""
        import http.server, json, sys
        seen, index = set(), []
        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self, code, value):
                body = json.dumps(value).encode()
                self.send_response(code); self.send_header("Content-Length", str(len(body))); self.end_headers()
                self.wfile.write(body)
            def body(self): return self.rfile.read(int(self.headers.get("Content-Length") or 0))
            def do_GET(self): self.body(); self.answer(200 if index else 404, {})
            def do_PUT(self): index.append(json.loads(self.body())["mappings"]); self.answer(200, {"acknowledged": True})
            def do_POST(self):
                items = []
                for line in self.body().splitlines()[::2]:
                    name = json.loads(line)["index"]["_id"]
                    status = 400 if "bad" in name else 429 if "late" in name and name not in seen else 201
                    seen.add(name)
                    error = {"error": {"type": "e", "reason": "no room for it"}} if status > 300 else {}
                    items.append({"index": {"_id": name, "status": status} | error})
                self.answer(200 if index else 404, {"errors": any("error" in i["index"] for i in items), "items": items})
            def log_message(self, *_): pass
        server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        print(server.server_port, flush=True)
        server.serve_forever()
        """#

    /// Exit code and messages of the program for documents with these ids.
    private func load(_ names: [String]) throws -> (code: Int32, said: String) {
        let (server, output) = (Process(), Pipe())
        server.executableURL = URL(filePath: "/usr/bin/env")
        server.arguments = ["python3", "-c", Self.server]
        server.standardOutput = output
        try server.run()
        defer {
            // Tests run with signals blocked, which their children inherit.
            kill(server.processIdentifier, SIGKILL)
            server.waitUntilExit()
        }
        let port = String(decoding: output.fileHandleForReading.availableData, as: UTF8.self)
            .trimmingCharacters(in: .newlines)
        // Files: the server of another test would inherit a pipe, and keep it open.
        let folder = FileManager.default.temporaryDirectory.appending(path: "opensearch-" + UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let (export, said) = (folder.appending(path: "export"), folder.appending(path: "said"))
        let lines = names.map { #"{"index":{"_index":"letters","_id":"\#($0)"}}"# + "\n" + #"{"text":"x"}"# + "\n" }
        try Data(lines.joined().utf8).write(to: export)
        try Data().write(to: said)
        let program = Process()
        program.executableURL = SourceTree.root.appending(path: "packaging/opensearch/load-opensearch.sh")
        program.arguments = ["http://127.0.0.1:\(port)", export.path]
        program.standardInput = FileHandle.nullDevice
        program.standardError = try FileHandle(forWritingTo: said)
        program.standardOutput = program.standardError
        try program.runUntilExit()
        return (program.terminationStatus, String(decoding: try Data(contentsOf: said), as: UTF8.self))
    }

    @Test func `all documents are loaded, also those that the server is too busy for at first`() throws {
        let (code, said) = try load((0..<1_500).map { "a-\($0)" } + ["late-1"])
        #expect(code == 0 && said.isEmpty, "\(said)")
    }

    @Test func `the mapping separates words at punctuation, in texts and in queries`() throws {
        let file = try Data(contentsOf: SourceTree.root.appending(path: "packaging/opensearch/index.json"))
        let index = try JSONSerialization.jsonObject(with: file) as? [String: [String: Any]]
        let analysis = try #require(index?["settings"]?["analysis"] as? [String: [String: [String: Any]]])
        for analyzer in ["page", "page_search"] {
            var text = "d'Aubigny Miller’s J.Wagner Schul-\nze Wag=\nner MÜL-\nLER Anglo-\nSaxon"
            for name in try #require(analysis["analyzer"]?[analyzer]?["char_filter"] as? [String]) {
                let filter = try #require(analysis["char_filter"]?[name] as? [String: String])
                text = text.replacingOccurrences(
                    of: filter["pattern"] ?? "", with: filter["replacement"] ?? "", options: .regularExpression)
            }
            #expect(text == "d Aubigny Miller s J Wagner Schulze Wagner MÜLLER Anglo \nSaxon")
        }
    }

    @Test func `a refused document is named, and the exit code is 1`() throws {
        let (code, said) = try load(["a-1", "bad-1"] + (0..<1_500).map { "b-\($0)" })
        #expect(code == 1 && said.contains("1 documents were refused"), "\(said)")
        #expect(said.contains("bad-1: no room for it"), "\(said)")
    }
}
