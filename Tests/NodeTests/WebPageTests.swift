// The web page of a running node, asked as a browser asks. Every request goes to a node that the test has started.

import Foundation
import HTTPTypes
import HummingbirdTesting
import NIOCore
import PageFiles
import TestHarness
import Testing

@Suite(.waits)
struct WebPageTests {
    private static let sample = TestPaths.repository + "/Samples/eng_letter.png"

    static func ask(
        _ port: UInt16, _ address: String, host: String = "localhost", headers: HTTPFields = [:], body: String? = nil
    ) async throws -> (status: Int, body: [UInt8]) {
        // The threads of these tests may all wait for programs, and a node closes connections that ask nothing.
        try await Task { () async throws -> (status: Int, body: [UInt8]) in
            let timeout = TestClient.Configuration(timeout: .seconds(300))
            return try await TestClient.withClient(host: "127.0.0.1", port: Int(port), configuration: timeout) {
                client in
                let response = try await client.execute(
                    TestClient.Request(
                        address, method: body == nil ? .get : .post, authority: host, headers: headers,
                        body: body.map { ByteBuffer(string: $0) }))
                return (response.status.code, response.body.map { Array($0.readableBytesView) } ?? [])
            }
        }.value
    }

    static func metrics(_ port: UInt16) async throws -> String {
        String(decoding: try await ask(port, "/metrics").body, as: UTF8.self)
    }

    static func json(_ port: UInt16, _ address: String) async throws -> [String: Any] {
        let answer = try await ask(port, address)
        #expect(answer.status == 200, "\(address): \(String(decoding: answer.body, as: UTF8.self))")
        return try #require(try JSONSerialization.jsonObject(with: Data(answer.body)) as? [String: Any])
    }

    @Test(.bothTiers)
    func `a run, its failure and a page beside its text are shown, and a search finds the word`() async throws {
        let port = try LoopbackPort.free()
        let node = try RunningNode(flags: ["--http", "\(port)"])
        #expect(RunningCluster.members(node).first?["web_address"] as? String == "http://127.0.0.1:\(port)")
        #expect(node.command("doctor").output.contains("serves it at http://127.0.0.1:\(port)"))
        let broken = node.directory + "/<script>.png"
        try Data([0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A] + Array(repeating: 7, count: 99)).write(
            to: URL(fileURLWithPath: broken))
        #expect(
            node.command("submit", Self.sample, broken, "--batch", "b", "--outputs", "text,words").exitCode == 0)
        #expect(node.command("wait").exitCode == 1)

        let overview = try #require(try await Self.json(port, "/api/overview")["overview"] as? [String: Any])
        let work = try #require(overview["work"] as? [String: Any])
        let counts = try #require(work["jobs"] as? [String: Int])
        #expect(counts["done"] == 1 && counts["failed"] == 1 && counts["damaged"] == 0)
        let metrics = try await Self.ask(port, "/metrics")
        #expect(String(decoding: metrics.body, as: UTF8.self).contains("ocr_cluster_jobs{outcome=\"done\"} 1\n"))
        if Tier.share(of: [false, true]).contains(true) {
            try Promtool.check(["check", "metrics"], input: metrics.body, in: node.directory)
            try Promtool.check(
                ["check", "rules", TestPaths.repository + "/packaging/prometheus/alerts.yml"], in: node.directory)
        }

        let job = try #require(node.command("jobs", "--outcome", "done", "--json").lines.first?["job"] as? String)
        let page = try await Self.json(port, "/api/page?job=\(job)")
        let words = try #require(page["words"] as? [[String: Any]])
        let longest = try #require(
            words.compactMap { $0["text"] as? String }.filter { $0.allSatisfy { $0.isASCII && $0.isLetter } }
                .max { $0.count < $1.count })
        let hits = try #require(try await Self.json(port, "/api/search?q=\(longest)")["hits"] as? [[String: Any]])
        #expect(hits.first?["job"] as? String == job)
        let saved = try await Self.ask(port, "/api/export?batch=b&format=jsonl")
        #expect(
            String(decoding: saved.body, as: UTF8.self) == node.command("export", "--batch", "b", "--partial").output)
        let archive = try await Self.ask(port, "/api/export?batch=b&format=text")
        #expect(archive.body.count % 512 == 0 && Array(archive.body[257..<262]) == Array("ustar".utf8))
        let later = try await Self.ask(port, "/api/export?batch=b&format=pdf")
        #expect(later.status == 200 && String(decoding: later.body, as: UTF8.self).contains("%PDF-"))
        #expect(try await Self.ask(port, "/api/export?batch=b&format=dolma").status == 409, "it omits the failure")
        let picture = try await Self.ask(port, "/api/picture?job=\(job)")
        #expect(picture.body == Array(try Data(contentsOf: URL(fileURLWithPath: Self.sample))))
    }

    @Test func `a download with pending or lost results is refused unless it may be partial`() async throws {
        let port = try LoopbackPort.free()
        let node = try RunningNode(flags: ["--http", "\(port)"])
        func statuses(_ batch: String) async throws -> [Int] {
            let address = "/api/export?batch=\(batch)&format=csv"
            return [
                try await Self.ask(port, address).status, try await Self.ask(port, address + "&partial=true").status,
            ]
        }
        let sink = node.directory + "/sink"
        try FileManager.default.createDirectory(atPath: sink, withIntermediateDirectories: false)
        #expect(node.command("submit", Self.sample, "--batch", "sunk", "--sink", sink).exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        #expect(try await statuses("sunk") == [200, 200])
        for name in try FileManager.default.subpathsOfDirectory(atPath: sink) where name.hasSuffix(".zst") {
            try FileManager.default.removeItem(atPath: sink + "/" + name)
        }
        #expect(try await statuses("sunk") == [409, 200])
        #expect(node.command("pause").exitCode == 0)
        #expect(node.command("submit", Self.sample, "--batch", "pending").exitCode == 0)
        #expect(try await statuses("pending") == [409, 200])
    }

    @Test(.systemTier)
    func `a download reads a sink with the node's own configuration`() async throws {
        let (moto, port) = (try MotoServer(checksSignatures: false), try LoopbackPort.free())
        try moto.makeBucket("out")
        var environment = moto.environment
        environment["AWS_ENDPOINT_URL"] = "http://127.0.0.1:\(try LoopbackPort.free())"
        let node = try RunningNode(
            configuration: "[s3]\nendpoint = \"\(moto.address)\"\n", flags: ["--http", "\(port)"],
            environment: environment)
        #expect(node.command("submit", Self.sample, "--batch", "b", "--sink", "s3://out/x").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        #expect(try await Self.json(port, "/api/export?batch=b&format=jsonl")["outcome"] as? String == "done")
    }

    @Test(.systemTier)
    func `any node shows each page of a file, whoever has recognised it`() async throws {
        let port = try LoopbackPort.free()
        let cluster = try RunningCluster()
        let other = try cluster.add("a")
        try cluster.add("b", flags: ["--http", "\(port)"])
        let file = TestPaths.repository + "/Samples/eng_two_pages.tif"
        #expect(other.command("submit", file, "--batch", "b").exitCode == 0)
        #expect(other.command("wait").exitCode == 0)
        let job = try #require(other.command("jobs", "--json").lines.first?["job"] as? String)
        var pictures: Set<[UInt8]> = []
        for page in 1...2 {
            let picture = try await Self.ask(port, "/api/picture?job=\(job)&page=\(page)")
            #expect(picture.status == 200)
            #expect([[0xFF, 0xD8], [0x89, 0x50]].contains(Array(picture.body.prefix(2))))
            pictures.insert(picture.body)
        }
        #expect(pictures.count == 2)
        #expect(try await Self.ask(port, "/api/picture?job=\(job)&page=3").status == 404)
    }

    @Test func `whoever turns pages comes through the whole file, of however many jobs it is`() async throws {
        let port = try LoopbackPort.free()
        let node = try RunningNode(flags: ["--http", "\(port)"])
        let file = node.directory + "/ten.pdf"
        try Data(PDFBuilder.text(pageCount: 10)).write(to: URL(fileURLWithPath: file))
        #expect(node.command("submit", file, "--batch", "b", "--outputs", "text,tsv").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let jobs = node.command("jobs", "--json").lines
        #expect(jobs.count == 3)
        let first = try #require(jobs.first { !($0["page"] is Int) }?["job"] as? String)

        var location: (job: String, page: Int)? = (first, 1)
        var seen: [String] = []
        while let here = location, seen.count < 20 {
            let page = try await Self.json(port, "/api/page?job=\(here.job)&page=\(here.page)")
            seen.append(try #require(page["text"] as? String))
            let words = try #require(page["words"] as? [[String: Any]]).compactMap { $0["text"] as? String }
            #expect(words.joined(separator: " ").hasPrefix(PDFBuilder.line(here.page)), "\(words)")
            #expect(page["page_count"] as? Int == 10)
            let before = page["previous"] as? [String: Any]
            #expect(before?["page"] as? Int == (here.page == 1 ? nil : here.page - 1))
            let next = page["next"] as? [String: Any]
            location = next.flatMap { next in
                guard let job = next["job"] as? String, let page = next["page"] as? Int else { return nil }
                return (job, page)
            }
        }
        #expect(seen.count == 10)
        for (index, text) in seen.enumerated() { #expect(text.hasPrefix(PDFBuilder.line(index + 1)), "\(text)") }

        // Also while no part has a result, and the end of the last one is not known.
        #expect(node.command("pause").exitCode == 0)
        #expect(node.command("relabel", "--language", "deu", "--match", "*", "--redo").exitCode == 0)
        var waiting: [Int] = []
        location = (first, 1)
        while let here = location, waiting.count < 20 {
            let page = try await Self.json(port, "/api/page?job=\(here.job)&page=\(here.page)")
            #expect(page["outcome"] as? String == "pending")
            waiting.append(here.page)
            location = (page["next"] as? [String: Any]).flatMap { next in
                guard let job = next["job"] as? String, let page = next["page"] as? Int else { return nil }
                return (job, page)
            }
        }
        #expect(waiting == Array(1...12))
    }

    @Test func `changes are taken from the page, and from nowhere else`() async throws {
        let port = try LoopbackPort.free()
        let node = try RunningNode(flags: ["--http", "\(port)"])
        let token = try #require(try await Self.json(port, "/api/session")["page_token"] as? String)
        let name = try #require(HTTPField.Name("X-Page-Token"))
        let change = #"{"kind":"pause","node":"\#(try #require(node.status()["answered_by"]))"}"#
        func isPaused() -> Bool { RunningCluster.members(node).first?["paused"] as? Bool == true }

        let foreign: HTTPFields = [.origin: "http://evil.example", name: token]
        #expect(try await Self.ask(port, "/api/change", headers: foreign, body: change).status == 403)
        #expect(
            try await Self.ask(port, "/api/change", headers: [.origin: "http://localhost"], body: change).status == 403)
        #expect(try await Self.ask(port, "/api/overview", host: "evil.example").status == 403)
        #expect(!isPaused())
        let own: HTTPFields = [.origin: "http://localhost", name: token]
        #expect(try await Self.ask(port, "/api/change", headers: own, body: change).status == 200)
        #expect(isPaused())
    }

    @Test func `the worst page is found by its confidence, and read better in its language`() async throws {
        let port = try LoopbackPort.free()
        let node = try RunningNode(flags: ["--http", "\(port)"])
        let file = TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png"
        #expect(node.command("submit", file, Self.sample, "--batch", "b", "--language", "eng").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let review = try await Self.json(port, "/api/review?below=100&batch=b")
        let jobs = try #require(review["jobs"] as? [[String: Any]])
        let counts = try #require(review["confidences"] as? [Int])
        #expect(counts.count == 100 && counts.reduce(0, +) == 2 && jobs.count == 2)
        let worst = try #require(jobs.first)
        let before = try #require(worst["confidence"] as? Double)
        #expect(worst["source"] as? String == file && counts[Int(before)] >= 1)

        let job = try #require(worst["job"] as? String)
        let token = try #require(try await Self.json(port, "/api/session")["page_token"] as? String)
        let headers: HTTPFields = [
            .origin: "http://localhost", try #require(HTTPField.Name("X-Page-Token")): token,
        ]
        let change = #"{"kind":"redo","job":"\#(job)","language":"deu"}"#
        #expect(try await Self.ask(port, "/api/change", headers: headers, body: change).status == 200)
        #expect(node.command("wait").exitCode == 0)
        let page = try await Self.json(port, "/api/page?job=\(job)")
        #expect(try #require(page["confidence"] as? Double) > before)
        // The second pass is no further file.
        let all = try await Self.json(port, "/api/review?below=100")
        #expect((all["confidences"] as? [Int])?.reduce(0, +) == 2)
        #expect((all["jobs"] as? [Any])?.count == 2 && all["more_count"] as? Int == 0)
        let again = try await Self.ask(port, "/api/change", headers: headers, body: change)
        #expect(String(decoding: again.body, as: UTF8.self).contains("\"count\":0"))
    }

    @Test func `a port that is taken ends the start with its reason`() throws {
        let port = try LoopbackPort.free()
        let first = try RunningNode(flags: ["--http", "\(port)"])
        let second = try RunningNode(flags: ["--http", "\(port)"], waits: false)
        #expect(
            second.exitCode() == 78
                && second.log.contains("the dashboard cannot be served at 127.0.0.1:\(port): Address already"))
        #expect(!first.status().isEmpty)
    }
}
