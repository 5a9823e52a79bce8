// From page to page through a file: one of many pages is several jobs.

import ClusterModel
import Dashboard
import OCRClient
import Reports
import Wire

extension PageAnswer {
    /// Finds the pages before and behind this one.
    ///
    /// - Parameters:
    ///   - job: the job of this page.
    ///   - batch: the one that the job names.
    ///   - others: the other parts of its file, where the job itself cannot tell how many pages there are: it has no result.
    mutating func findNeighbours(of job: JobDetail, in batch: BatchID, others: FileParts = FileParts()) {
        if pageCount == nil {
            pageCount = others.pageCount
            let end = others.pageCount ?? others.lastPage
            if let end, job.line.firstPage == nil, case .pages(_, let last) = PageSplit.firstPart(pageCount: end) {
                lastPage = last
            }
            lastPage = max(firstPage, min(lastPage, end ?? lastPage))
        }
        previous = location(of: page - 1, from: job, in: batch, others: others)
        next = location(of: page + 1, from: job, in: batch, others: others)
    }

    /// Returns the location of a page of this file, or nil if no job has such a page. Valid after `findNeighbours`.
    func location(of page: Int, from job: JobDetail, in batch: BatchID, others: FileParts) -> PageLocation? {
        if (firstPage...lastPage).contains(page) { return PageLocation(job: job.line.job, page: page) }
        let specification = job.specification(in: batch)
        // Whoever submits pages of a file by their numbers has no jobs for the others.
        guard let end = pageCount ?? others.lastPage, page >= 1, page <= end,
            PageSplit.part(with: firstPage, pageCount: end) == specification.pages
        else { return nil }
        let pages = PageSplit.part(with: page, pageCount: end)
        return PageLocation(
            job: JobKeys.key(batch: batch, source: specification.source, pages: pages).bits.hex, page: page)
    }
}

/// What the jobs of a file say about its length.
struct FileParts: Hashable, Sendable {
    /// As one that is done has counted them.
    var pageCount: Int?
    /// The last one that any of them names, which may be a little beyond the end. Nil for a file that is one job.
    var lastPage: Int?
}
