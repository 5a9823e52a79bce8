// `node adapt --draft`: writes the text of a few varied pages, under the names that `--truth` pairs with their images.

import Adaptation
import ClusterModel
import OCRClient
import Results
import SystemPackage
import SystemSupport

extension OperationContext {
    /// Returns each chosen page and its file. Replaces no file. Needs no node.
    package func draft(_ request: AdaptRequest, in folder: String) async throws -> [(page: String, path: String)] {
        let session: AdaptSession = try await BlockingQueue("adapt").run { try AdaptSession(request, self) }
        let count: Int = request.pageCount ?? DraftSources.defaultPageCount
        let limit: Int = min(AdaptRequest.pageLimit, count * DraftSources.candidatesPerPage)
        let sources: DraftSources = try await session.list(into: DraftSources(limit: limit)) { $0.add($1) }
        let sampled: [AdaptPage] = try await session.sample(of: sources.sample.elements, limit: limit)
        for page in sampled {
            if let problem = page.problem { report(.warning(HumanText.printable("\(page.name): \(problem)"))) }
        }
        return try await session.queue.run {
            func path(_ page: AdaptPage) -> String {
                FilePath(folder).appending(sources.draftName(of: page.image)).string
            }
            // A draft would hide a finished transcription that has another of the accepted names.
            let existing = try? TruthFolder(folder)
            let pages: [AdaptPage] = sampled.filter { FileStatus(path($0)) == nil && existing?.has($0.image) != true }
            guard !pages.isEmpty else {
                throw OperationError(
                    "\(HumanText.printable(folder)) already has drafts of these files",
                    hint: "each file gets one draft: raise --pages to sample more files, or choose another folder")
            }
            let chosen: [AdaptPage] = PageChoice.varied(pages.map(\.lines), count: count).map { pages[$0] }
            guard !chosen.isEmpty else {
                throw pages.allSatisfy { $0.problem != nil }
                    ? AdaptProblem.unreadable : AdaptProblem.illegible(with: session.base)
            }
            for (path, pages) in Dictionary(grouping: chosen, by: path) { try Self.writeDraft(of: pages, to: path) }
            return chosen.map { ($0.name, path($0)) }
        }
    }

    /// Form feeds stand for the pages of the file that were not chosen.
    private static func writeDraft(of pages: [AdaptPage], to path: String) throws {
        let texts: [String] = (1...(pages.map(\.number).max() ?? 1)).map { number in
            pages.first { $0.number == number }?.lines.text ?? ""
        }
        do throws(Errno) {
            try Files.makeFolder(FilePath(path).removingLastComponent().string, permissions: 0o777)
            try AtomicFile.replace(path, with: texts.joined(separator: "\u{0C}").utf8, permissions: 0o666)
        } catch {
            throw OperationError(
                "\(HumanText.printable(path)) cannot be written: \(error.reason)",
                hint: "choose another folder for --draft")
        }
    }
}

/// A sample of the images, and the folder that contains all of them.
private struct DraftSources: Sendable {
    static let defaultPageCount: Int = 5
    static let candidatesPerPage: Int = 6

    private(set) var sample: PlanSample<PlanImage>
    private var common: [Substring]?
    private var depth: Int = 0

    init(limit: Int) { sample = PlanSample(limit: limit) }

    mutating func add(_ image: PlanImage) {
        sample.add(image)
        let folders: [Substring] = image.source.text.split(separator: "/").dropLast()
        common = zip(common ?? folders, folders).prefix { $0 == $1 }.map(\.0)
        depth = max(depth, folders.count)
    }

    /// The image's path below the common folder, with ".txt".
    func draftName(of image: PlanImage) -> String {
        let parts: [Substring] = image.source.text.split(separator: "/")
        let shared: Int = common?.count ?? 0
        // A bare name would also fit the images of subfolders.
        let folders = parts.dropLast().suffix(max(parts.count - 1 - shared, depth > shared ? 1 : 0))
        // `--truth` skips hidden folders, and ".." would leave the folder of drafts.
        let visible: [Substring] = folders.reversed().prefix { !$0.hasPrefix(".") }.reversed()
        return (visible + parts.suffix(1)).joined(separator: "/") + ".txt"
    }
}
