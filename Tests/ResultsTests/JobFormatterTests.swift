// How `JobFormatter` formats the lines of `node jobs`.

import AdminCodec
import ClusterModel
import Foundation
@testable import Reports
import TestHarness
import Testing
import Wire

@Suite(.computes) struct JobFormatterTests {
    private static let key = JobKey(Bits128(high: 0x0123_4567_89AB_CDEF, low: 0xF))

    private func record(_ source: [UInt8], pages: PageRange = .all, _ outcome: Outcome = .pending) -> Record {
        Record(
            key: Self.key,
            specification: JobSpecification(
                batch: BatchID(name: "let\"ters"), source: SourceReference(bytes: source), pages: pages,
                language: "deu", priority: -12),
            epoch: 2, outcome: outcome, attempts: 3,
            lastFailure: outcome == .failed
                ? AttemptFailure(attempt: 3, failure: Failure(.undecodable, "no \u{1B}[31mimage")) : nil)
    }

    private func line(_ form: JobFormatter.Form, _ record: Record, running: Set<JobKey> = []) -> String {
        var bytes: [UInt8] = []
        JobFormatter(form, running: running).format(record, to: &bytes)
        return String(decoding: bytes, as: UTF8.self)
    }

    @Test func `a line for people has outcome, source, pages and reason, and no control characters`() {
        let path = Array("/scans/a\u{7}.tif".utf8)
        #expect(
            line(.text, record(path, pages: .pages(first: 5, last: 8), .failed))
                == "0123456789abcdef000000000000000f  failed     /scans/a\u{FFFD}.tif  pages 5 to 8  "
                + "(undecodable: no \u{FFFD}[31mimage)\n")
        let running = line(.text, record(path), running: [Self.key])
        #expect(running.hasPrefix("0123456789abcdef000000000000000f  running    /scans"))
    }

    @Test func `a line of JSON has every field, and names that are not UTF-8`() {
        #expect(
            line(.json, record(Array("/a".utf8) + [0xFF], pages: .pages(first: 5, last: 18), .failed))
                == #"{"job":"0123456789abcdef000000000000000f","source":"file:///a%FF","batch":"let\"ters","page":5,"#
                + #""last_page":18,"outcome":"failed","running":false,"language":"deu","priority":-12,"attempts":3,"#
                + #""epoch":2,"reason":"undecodable: no \u001b[31mimage","damage":null}"# + "\n")
        let running = line(.json, record(Array("/a".utf8)), running: [Self.key])
        #expect(running.contains(#""page":null,"last_page":null,"outcome":"pending","running":true,"#))
    }

    @Test(arguments: [JobFormatter.Form.text, .json])
    func `what an older node sends is printed alike`(form: JobFormatter.Form) {
        var sent = Ocr_V1_JobLine()
        sent.job = Self.key.description
        sent.source = Data("/a b".utf8)
        sent.batch = "let\"ters"
        (sent.firstPage, sent.lastPage) = (5, 8)
        (sent.outcome, sent.language, sent.priority, sent.attempts, sent.epoch) = ("failed", "deu", -12, 3, 2)
        (sent.failure.code, sent.failure.detail) = ("undecodable", "no \u{1B}[31mimage")
        var bytes: [UInt8] = []
        JobFormatter(form).format(JobLine(sent), to: &bytes)
        let same = record(Array("/a b".utf8), pages: .pages(first: 5, last: 8), .failed)
        #expect(String(decoding: bytes, as: UTF8.self) == line(form, same))
    }
}
