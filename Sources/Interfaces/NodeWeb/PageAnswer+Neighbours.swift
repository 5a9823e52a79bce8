// From page to page through a file: one of many pages is several jobs.

import ClusterModel
import Dashboard
import NodeServices
import Wire

extension PageAnswer {
    /// Finds the pages before and behind this one.
    ///
    /// - Parameters:
    ///   - job: the job of this page.
    ///   - batch: the one that the job names.
    ///   - others: the other parts of its file, where the job itself cannot tell how many pages there are: it has no result.
    mutating func findNeighbours(of job: Ocr_V1_JobDetail, in batch: BatchID, others: FileParts = FileParts()) {
        let specification = JobSpecification(job, batch: batch)
        var end = pageCount
        if end == nil {
            pageCount = others.pageCount
            end = others.pageCount ?? others.lastPage
            if let end, specification.pages == .all, case .pages(_, let last) = PageSplit.firstPart(pageCount: end) {
                lastPage = last
            }
            lastPage = max(firstPage, min(lastPage, end ?? lastPage))
        }
        func place(_ page: Int) -> PagePlace? {
            if (firstPage...lastPage).contains(page) { return PagePlace(job: self.job.job, page: page) }
            // Whoever submits pages of a file by their numbers has no jobs for the others.
            guard let end, page >= 1, page <= end,
                PageSplit.part(with: firstPage, pageCount: end) == specification.pages
            else { return nil }
            let pages = PageSplit.part(with: page, pageCount: end)
            let key = JobKeys.key(batch: batch, source: specification.source, pages: pages)
            return PagePlace(job: key.bits.hex, page: page)
        }
        previous = place(page - 1)
        next = place(page + 1)
    }
}

/// What the jobs of a file say about its length.
struct FileParts: Hashable, Sendable {
    /// As one that is done has counted them.
    var pageCount: Int?
    /// The last one that any of them names, which may be a little beyond the end. Nil for a file that is one job.
    var lastPage: Int?
}
