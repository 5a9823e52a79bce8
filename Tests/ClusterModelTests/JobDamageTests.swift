import ClusterModel
import TestHarness
import Testing

@Suite(.computes) struct JobDamageTests {
    private static func result(named name: String, pageCount: Int) -> JobResult {
        var notes = PageNotes(damage: name)
        notes.add(remark: name)
        let page = PageResult(
            text: "", confidence: nil, wordCount: 0, width: 1, height: 1, dpi: 1, rotationDegrees: 0, isBlank: true,
            notes: notes)
        return JobResult(
            pages: Array(repeating: page, count: pageCount), sourceSHA256: [], engine: "", models: "",
            profileDigest: "", node: NodeID(Bits128(high: 0, low: 0)), milliseconds: 0)
    }

    @Test(
        arguments: [
            "box.tar", "not read: timeout.tar", "no PDF: a", "a\nnot relabelled from eng: timeout", "\u{301}a",
            String(repeating: "not read: ", count: 80),
        ], [1, 4])
    func `no name changes what a result or its record lacks`(name: String, pageCount: Int) throws {
        for (isUnread, lacksPDF) in [(false, false), (false, true), (true, false), (true, true)] {
            var result = Self.result(named: name, pageCount: pageCount)
            if isUnread { result.pages[pageCount - 1] = .unread(Failure(.undecodable, name)) }
            if lacksPDF { result.pdfFailure = name }
            let damage = try #require(result.jobDamage(firstPage: 1))
            let stored = Failure(.undecodable, damage.text).detail
            for each in [damage, JobDamage(stored: stored)] {
                #expect(each.hasUnreadPages == isUnread && each.lacksPDF == lacksPDF && !each.isNotRelabelled)
            }
            #expect(Failure.Code.ofUnreadPages(in: stored) == (isUnread ? [.undecodable] : []))
        }
    }

    @Test(arguments: ["gone", "gone; page 1: torn"], [1, 4])
    func `a missing PDF or a failed relabel neither hides damage nor passes for it`(reason: String, pageCount: Int) {
        for (isTorn, lacksPDF, isKept) in (0..<8).map({ ($0 & 1 > 0, $0 & 2 > 0, $0 & 4 > 0) }) {
            var result = Self.result(named: "torn", pageCount: pageCount)
            for index in result.pages.indices.dropLast(isTorn ? 1 : 0) { result.pages[index].notes.damage = nil }
            if isKept { result.pages[0].notes.remark = PageNotes.notRelabelledMark + "eng: timeout" }
            if lacksPDF { result.pdfFailure = reason }
            var part = FilePart(pages: .all, outcome: .done)
            part.damage = result.recordedDamage(firstPage: 1).map(JobDamage.init(stored:))
            #expect(part.verdict == (isTorn ? .damaged : lacksPDF || isKept ? .lacksOutput : .whole))
        }
    }

    @Test func `the stored form is that of earlier releases`() {
        var result = Self.result(named: "torn", pageCount: 2)
        result.pages[1] = .unread(Failure(.timeout, "slow"))
        result.pdfFailure = "gone"
        #expect(
            result.jobDamage(firstPage: 5)
                == JobDamage(stored: "no PDF: gone; page 5: torn; page 6: not read: timeout: slow"))
    }
}
