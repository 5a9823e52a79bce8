// The corrected lines of a batch as training material, for `adapt --batch`.

import Adaptation
import ClusterModel
import Glibc
import OCRClient
import PageFormats
import PageModel
import Reports
import Results
import SystemPackage
import SystemSupport

extension OperationContext {
    /// The `limit` pages of a batch with the most corrected lines, each in the language that has read it. Throws if there is none.
    ///
    /// - Parameter folder: gets their scans, from wherever the cluster has them.
    func correctedPages(of batch: String, limit: Int, in folder: String) async throws -> [AdaptPage] {
        let pages: [AdaptPage] = try await withNode { admin in
            let jobs: [JobLine] = try await admin.collect(JobQuery(batch: batch, state: .done)) {
                $0.correctionCount > 0 ? $0 : nil
            }
            var pages: [AdaptPage] = []
            for line in jobs.sorted(by: { $0.correctionCount > $1.correctionCount }).prefix(limit) {
                let found = try await admin.editableJobs(
                    of: JobTarget(id: line.job), in: batch, page: line.firstPage ?? 1)
                guard let job = found.first(where: { $0.id == line.job }) else { continue }
                let path: String = "\(folder)/\(HexText.text(job.result.sourceSHA256))"
                let problem: String? = FileStatus(path) == nil ? try await Self.copyScan(of: job, to: path, admin) : nil
                for (own, result) in zip(job.pages, job.result.pages) {
                    let lines: [EditableLine] = own.lines.filter { $0.isCorrected && !$0.text.isEmpty }
                    let language: String = result.findings?.language ?? line.part.language
                    var page = AdaptPage(
                        image: PlanImage(source: SourceReference(path: path), language: language), number: own.number,
                        reference: lines.map { $0.text + "\n" }.joined())
                    (page.title, page.correctedLines, page.problem) = (line.source.text, lines, problem)
                    if !lines.isEmpty { pages.append(page) }
                }
            }
            return pages
        }
        guard !pages.isEmpty else {
            throw OperationError("batch \(batch) has no corrected lines", hint: "correct some: node correct --help")
        }
        return Array(pages.sorted { $0.correctedLines.count > $1.correctedLines.count }.prefix(limit))
    }

    /// Returns why the scan is not available.
    private static func copyScan(of job: EditableJob, to path: String, _ admin: AdminClient) async throws -> String? {
        let disk = BlockingQueue("adapt-scans")
        let file = try FileDescriptor.open(bytes: Array(path.utf8), .writeOnly, options: [.create], permissions: 0o600)
        defer { file.release() }
        var problem: String?
        do {
            try await admin.original(of: job.id) { bytes in try await disk.run { try file.write(all: bytes) } }
            let content: UInt64? = await disk.run { RunSelection.checksum(of: SourceReference(path: path)) }
            if content != job.result.sourceDigestPrefix { problem = "its scan has changed" }
        } catch  where !Task.isCancelled {
            problem = OperationError(from: error).message
        }
        if problem != nil { unlink(path) }
        return problem
    }
}

extension PageLines {
    /// Lines that are less similar to a correction, and to the reading that it replaces, are other lines.
    private static let leastSimilarity: Double = 0.5

    /// Only the lines that some corrections stand for. The others must count neither as labels nor as errors.
    func selecting(_ corrected: [EditableLine]) -> PageLines {
        let read: [[Unicode.Scalar]] = lines.map { Array($0.text.unicodeScalars) }
        let chosen: [Int] = corrected.compactMap { line in
            let texts: [[Unicode.Scalar]] = [line.text, line.recognised].map { Array($0.unicodeScalars) }
            let scores: [Double] = read.map { own in texts.map { Alignment.similarity(own, $0) }.max() ?? 0 }
            return scores.max().flatMap { $0 >= Self.leastSimilarity ? scores.firstIndex(of: $0) : nil }
        }
        var selected = PageLines(lines: Set(chosen).sorted().map { lines[$0] })
        selected.filePageCount = filePageCount
        return selected
    }
}
