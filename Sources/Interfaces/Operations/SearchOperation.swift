// Searching a sink, or a folder that `run` has written, without a node.

import ClusterModel
import Glibc
import Ledger
import NodeServices
import OCRClient
import ResultDatabases
import Results
import SearchWords
import SystemSupport

extension OperationContext {
    private static let variantFileByteLimit: Int = 16 << 20

    /// The output folders that `run` has left for a user who has never started a node.
    /// Empty if the context has a node. One that is down must not be mistaken for one without results.
    private var earlierRuns: [[UInt8]] {
        guard server == nil, let directory = try? dataDirectory.get(), FileStatus(directory + "/lock".utf8) == nil,
            errno == ENOENT
        else { return [] }
        return RunDirectory.earlier(environment)
    }

    /// Whether `search` can take the output folders of runs in place of a node.
    package var hasOnlyRuns: Bool { !earlierRuns.isEmpty }

    /// The lines of a file of name variants that concern a query.
    package static func nameVariants(in path: String, for query: String) async throws -> [String] {
        let hint: String = "list names that stand for one another on one line, as in: Schwarz, Black, Czarny"
        return try await BlockingQueue("name-variants").run {
            guard let bytes = try? Files.read(path, upTo: variantFileByteLimit + 1),
                bytes.count <= variantFileByteLimit,
                let text = String(validating: bytes, as: UTF8.self)
            else {
                throw OperationError.badUsage(
                    "\(path) is not a readable UTF-8 file of up to \(variantFileByteLimit >> 20) MiB", hint: hint)
            }
            let lines: [String] = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(
                String.init)
            if let number = NameVariants.firstFaultyLine(of: lines) {
                throw OperationError.badUsage("line \(number) of \(path) has only one name", hint: hint)
            }
            return NameVariants.lines(lines, for: query)
        }
    }

    /// Searches what is stored at a location. The index is kept in the user's state folder, never at the location.
    ///
    /// - Parameters:
    ///   - nameVariants: see `NearQuery`.
    ///   - text: nil for the output folders of all earlier runs.
    ///   - batch: nil for all batches of a sink.
    ///   - whileIndexing: gets the number of results that the search is waiting for.
    package func search(
        _ query: String, nameVariants: [String]?, from text: String?, batch: String?, limit: UInt32,
        whileIndexing: (UInt64) -> Void
    ) async throws -> SearchResult {
        var folder: String = RunDirectory.stateFolder(environment) + "/search"
        try? Files.makeFolder(folder, permissions: 0o700)
        let isPrivate: Bool = FileStatus(folder).map { $0.owner == geteuid() && $0.permissions == 0o700 } ?? false
        let scratch: ScratchFolder? = isPrivate && access(folder, W_OK) == 0 ? nil : try ScratchFolder()
        defer { withExtendedLifetime(scratch) {} }
        if let scratch {
            report(.warning("the index is not kept, because \(folder) is not a private folder that can be written"))
            folder = String(decoding: scratch.path, as: UTF8.self)
        }
        let root: (any SinkStorage)? = try text.map { try SinkResults.storage(at: $0, context: self) }
        let paths: [[UInt8]] = root.map { [Array($0.text.utf8)] } ?? earlierRuns
        if let root, batch != nil, paths.contains(where: FolderTexts.isOfRun) {
            throw OperationError.badUsage("\(root.text) was written by `run`, and has no batches", hint: "omit --batch")
        }
        if root == nil {
            report(.note("there is no node; output folders of `node run` to search: \(paths.count)"))
        }
        let isFolder: Bool = batch == nil && root?.text.hasPrefix("/") != false
        let tree: ResultTree? = isFolder ? await BlockingQueue("result-tree").run { ResultTree(paths) } : nil
        var locations: [any SinkStorage] =
            try tree?.locations.map { try SinkResults.storage(at: $0, context: self) } ?? []
        if let root, locations.isEmpty { locations = try await Self.batches(batch, in: root) }
        let merge = try await SearchMerge(query, nameVariants: nameVariants, limit: limit) { question in
            var parts: [SearchResults] = (tree?.problems ?? []).map {
                SearchResults(
                    shortfall: .missedPages($0, hint: "make it readable, or search a folder that does not have it"))
            }
            for storage in locations {
                let part = try await SearchResults(of: storage.text) {
                    try await TextIndex.with(of: storage.text, in: folder) { index in
                        let gap: OperationError? =
                            question.isForSuggestions ? nil : try await update(index, storage, tree, whileIndexing)
                        var results: SearchResults = try await index.search(
                            question.query, nameVariants: question.nameVariants, limit: question.limit,
                            timeout: question.timeout, as: nil)
                        results.shortfall = gap ?? results.shortfall
                        return results
                    }
                }
                parts.append(part)
            }
            return parts
        }
        var result = SearchResult()
        (result.hasMore, result.warnings) = (merge.hasMore, merge.warnings)
        (result.gap, result.suggestions, result.suggestedQuery) = (merge.gap, merge.suggestions, merge.suggestedQuery)
        result.hits = merge.hits.map {
            var hit = SearchHit(
                job: $0.origin.key, batch: $0.origin.batch, source: $0.origin.source, page: $0.page,
                pageCount: $0.pageCount,
                markedSnippet: $0.snippet, isExact: $0.distance == 0)
            (hit.probability, hit.line, hit.box) = ($0.probability, $0.location?.line, $0.location?.box)
            return hit
        }
        return result
    }

    /// The named batch of a sink, or all of them.
    private static func batches(_ name: String?, in root: any SinkStorage) async throws -> [any SinkStorage] {
        if name == nil, !root.text.hasPrefix("/"), try await root.label() == nil {
            var batches: [any SinkStorage] = []
            for child in try await root.children(limit: .max).map({ try root.child($0) }) {
                do {
                    let none = SinkProof(opening: nil, inventory: nil)
                    if try await child.label() == nil, try await child.proof() == none { continue }
                } catch {
                    // Its search reports the error.
                }
                batches.append(child)
            }
            if !batches.isEmpty { return batches }
        }
        return [try await SinkResults.find(name, in: root).0]
    }

    /// Brings an index up to date. Returns why it may lack pages.
    private func update(
        _ index: TextIndex, _ storage: any SinkStorage, _ tree: ResultTree?, _ progress: (UInt64) -> Void
    ) async throws -> OperationError? {
        if let tree, tree.runs.contains(storage.text) {
            if let version = tree.version, try await index.matches(version: version) { return nil }
            let queue = BlockingQueue("folder-texts")
            let documents: FolderTexts = try await queue.run { [folder = storage.text] in try FolderTexts(in: folder) }
            let skipped = try await index.update(
                to: documents.texts.map(\.name), maySupersede: false, progress: progress
            ) {
                number in .document(try await queue.run { try documents.texts[number].record() })
            }
            let problem: String? = documents.problem ?? skipped.first
            if problem == nil, let version = tree.version { try await index.confirm(version: version) }
            return problem.map { .missedPages($0, hint: "repeat the `node run` command") }
        }
        guard let label = try await storage.label() else { throw SinkError("it has no \(SinkLabel.name)") }
        let reading = try await SinkReading(storage, label, expected: nil)
        let skipped = try await index.update(
            to: reading.listing, of: storage, last: reading.foreign, progress: progress)
        for sentence in skipped { report(.warning("\(storage.text)/\(sentence)")) }
        if !reading.isChecked { report(.warning("\(storage.text) is too old to record whether jobs are missing")) }
        return try await reading.problem(
            holding: index.holdings(of: reading.keys).held, damage: skipped.first,
            hasForeignLines: index.hasLines(of: reading.foreign.map(\.indexedName))
        ).map {
            .missedPages($0.text, hint: skipped.isEmpty ? $0.hint : "restore those segments, or make them readable")
        }
    }
}
