// From page to page through a file of which some parts have no result.

import ClusterModel
import Dashboard
import Foundation
@testable import OCRClient
@testable import NodeWeb
import TestHarness
import Testing
import Wire

@Suite(.computes) struct PageNeighboursTests {
    private static let batch = BatchID(name: "b", generation: 1)
    private static let source = SourceReference(path: "/scans/ten.pdf")

    private static func key(_ pages: PageRange) -> String {
        JobKeys.key(batch: batch, source: source, pages: pages).description
    }

    /// A part that failed, at one of its pages.
    private static func answer(_ pages: PageRange, at page: Int, _ others: FileParts) throws -> PageAnswer {
        var job = Ocr_V1_JobDetail()
        job.line.job = key(pages)
        job.line.source = Data(source.bytes)
        job.line.batch = batch.name
        job.line.outcome = Outcome.failed.name
        if case .pages(let first, let last) = pages {
            job.line.firstPage = UInt32(first)
            job.line.lastPage = UInt32(last)
        }
        var answer = try PageAnswer(JobDetail(job).line, JobDetail(job).record, page: page)
        answer.findNeighbours(of: JobDetail(job), in: batch, others: others)
        return answer
    }

    @Test(arguments: [
        // Another part has counted the pages; none has.
        (FileParts(pageCount: 10, lastPage: 12), 10), (FileParts(lastPage: 12), 12),
    ])
    func `a part that failed leads on to the next one, and back`(others: FileParts, end: Int) throws {
        let parts: [PageRange] = [.all, .pages(first: 5, last: 8), .pages(first: 9, last: 12)]
        var location: PageLocation? = PageLocation(job: Self.key(.all), page: 1)
        var seen: [PageLocation] = []
        while let here = location, seen.count < 20 {
            let part = try #require(parts.first { Self.key($0) == here.job })
            let answer = try Self.answer(part, at: here.page, others)
            #expect(answer.previous == seen.last && answer.pageCount == others.pageCount)
            seen.append(here)
            location = answer.next
        }
        #expect(seen.map(\.page) == Array(1...end))
    }

    @Test func `a file that is one job leads nowhere while its pages are not counted`() throws {
        let answer = try Self.answer(.all, at: 1, FileParts())
        #expect(answer.previous == nil && answer.next == nil)
    }
}
