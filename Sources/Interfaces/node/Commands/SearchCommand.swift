import ArgumentParser
import ClusterModel
import Glibc
import OCRClient
import Operations
import Results

/// `node search`.
struct SearchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "search", abstract: "Search the recognised text.",
        discussion:
            "Prints one line for each matching page. Add ~ after a word to allow for OCR errors; exact matches come first. "
            + "Exits with status 1 if nothing is found, and suggests similar words. Exits with status 2 if some pages "
            + "could not be searched.\n\nExample: node search 'Isaac~ AND 1900'"
    )

    @OptionGroup var client: ClientOptions

    @Argument(
        help: ArgumentHelp(
            "Search terms; supports AND, OR, NOT, -word, \"a phrase\", prefix* and name~.", valueName: "query"))
    var query: [String]

    @Flag(help: "Treat the words as names: also find their misreadings and the names that sound alike.")
    var name: Bool = false

    @Option(
        help: ArgumentHelp(
            "A file with further variants of names, one group on each line: Schwarz, Black. Implies --name.",
            valueName: "file"))
    var variants: String?

    @Option(help: ArgumentHelp("Search only this batch.", valueName: "name"))
    var batch: String?

    @Option(
        help: ArgumentHelp(
            "Search a sink (s3://bucket/prefix or a folder), or a folder written by run, without a node.",
            valueName: "location"))
    var from: String?

    @Option(help: ArgumentHelp("Maximum number of pages, up to 10000.", valueName: "n"))
    var limit: UInt32 = 50

    @Flag(help: "Write JSON Lines.")
    var json = false

    func validate() throws {
        if limit == 0 { throw ValidationError("--limit must be at least 1.") }
    }

    func run() async throws {
        let isColored = Terminal.usesColor(STDOUT_FILENO)
        if query.count > 1, query.contains(where: { $0.contains(" ") && $0.first?.isPunctuation != true }) {
            Output.message("the shell removes outer quotes; for a phrase, type '\"royal society\"'")
        }
        let result: SearchResult = try await search(query.joined(separator: " "))
        Output.endProgress()
        for hit in result.hits { Output.resultLine(json ? document(hit).line : line(hit, isColored: isColored)) }
        let count: Int = result.hits.count
        if result.hasMore {
            let advice = count < limit ? "narrow the query" : "raise --limit to see them"
            Output.message("more than \(count) \(count == 1 ? "page matches" : "pages match"): \(advice)")
        }
        if let query = result.suggestedQuery {
            let words: String = result.suggestions.joined(separator: ", ")
            Output.message(
                HumanText.printable("no page matches; did you mean \(words)? To find them, search for: \(query)"))
        }
        for warning in result.warnings { Output.message(HumanText.printable(warning)) }
        if let gap = result.gap { throw gap }
        if count == 0 { throw ExitCode.failure }
    }

    private func search(_ text: String) async throws -> SearchResult {
        let lines = Throttle(interval: .seconds(10))
        /// Says why no answer comes yet: drawn on a terminal, else a line now and then.
        @Sendable func progress(missing: UInt64) {
            lines.show("waiting for the search index to catch up on about \(HumanText.count(missing, "result"))")
        }
        let context: OperationContext = client.context()
        var listed: [String]? = name ? [] : nil
        if let variants { listed = try await OperationContext.nameVariants(in: variants, for: text) }
        do {
            guard from != nil || batch == nil && client.dataDir == nil && context.hasOnlyRuns else {
                return try await context.withNode { [listed] admin in
                    try await admin.search(
                        text, nameVariants: listed, in: batch, limit: Int(limit), whileIndexing: progress)
                }
            }
            return try await context.search(
                text, nameVariants: listed, from: from, batch: batch, limit: limit, whileIndexing: progress)
        } catch {
            let failure = OperationError(from: error)
            // Status 1 means that nothing matches.
            let kind: OperationError.Kind = failure.kind.exitStatus == 1 ? .incomplete : failure.kind
            let advice: String =
                kind == .unavailable && from == nil ? "--from searches a folder or sink without a node" : ""
            throw OperationError(
                failure.message, hint: [failure.hint, advice].filter { !$0.isEmpty }.joined(separator: "; "), kind: kind
            )
        }
    }

    private func line(_ hit: SearchHit, isColored: Bool) -> String {
        let source = HumanText.printable(hit.source) + (hit.pageCount ?? 1 > 1 ? " page \(hit.page ?? 1)" : "")
        let (begin, end): (String, String) = isColored ? ("\u{1B}[1m", "\u{1B}[0m") : ("[", "]")
        return "\(source): \(marked(hit.markedSnippet, begin: begin, end: end, cell: " | ", row: " ‖ "))"
    }

    /// The snippet with its matches marked. Only rows of tables have tabs; other snippets become one line.
    ///
    /// - Parameters:
    ///   - cell: what stands between cells.
    ///   - row: what stands between rows.
    private func marked(_ snippet: String, begin: String, end: String, cell: String, row: String) -> String {
        let hasRows: Bool = snippet.utf8.contains(UInt8(ascii: "\t"))
        return snippet.map { character -> String in
            switch character {
            case "\u{2}": begin
            case "\u{3}": end
            case "\t": cell
            case "\n" where hasRows: row
            default: character.isWhitespace ? " " : HumanText.printable(String(character))
            }
        }.joined()
    }

    private func document(_ hit: SearchHit) -> JSONValue {
        .object(
            [
                ("job", hit.job.isEmpty ? .null : .text(hit.job)), ("source", .text(hit.source)),
                ("batch", hit.job.isEmpty ? .null : .text(hit.batch)),
                ("page", JSONValue(hit.page)), ("pages", JSONValue(hit.pageCount)),
                ("snippet", .text(marked(hit.markedSnippet, begin: "[", end: "]", cell: "\t", row: "\n"))),
            ] + hit.matchFields)
    }
}
