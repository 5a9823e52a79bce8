// What an export counts, and the manifest that says it.

import ClusterModel

/// Counts of the rows of an export.
package struct ExportTally: Codable, Hashable, Sendable {
    /// Recognised for the job itself.
    package private(set) var done = 0
    /// Done with the result of another job with the same image.
    package private(set) var reused = 0
    package private(set) var failed = 0
    package private(set) var cancelled = 0
    package private(set) var pending = 0
    package private(set) var sources = 0
    package private(set) var pages = 0
    package private(set) var words = 0
    package private(set) var blank = 0
    // Nil in the state of an export that an older program began.
    private var damaged: Int? = 0
    /// Of those damaged, pages that could not be read at all.
    private var unread: Int? = 0
    private var remarked: Int?
    /// Of the cancelled jobs, those that count for nothing: withdrawn rejections, and pages of earlier versions.
    private var withdrawn: Int? = 0
    /// The number of done jobs whose PDF the sink lacks. The name is a key in saved export state, so it must not
    /// change.
    private var unprinted: Int?
    private var worst: FileVerdict? = .whole
    /// The number of pages to review. The name is a key in saved export state, so it must not change.
    private var poor: Int? = 0
    /// Counted only by an export of tables.
    private var tables: Int?
    /// The number of pages that each fallback engine read, and the total cost in millionths of a dollar.
    private var readers: [String: Int]? = [:]
    private var spentMicros: Int? = 0
    private var engines: [String: Int] = [:]
    private var models: [String: Int] = [:]
    private var profiles: [String: Int] = [:]
    private var languages: [String: Int] = [:]
    /// Engines, models, profiles, languages that are told apart; others are counted together as "other".
    private static let kindCount = 1_000

    package init() {}

    /// The number of exported pages to review.
    package var lowConfidencePageCount: Int { poor ?? 0 }
    /// Pages with a remark on their file, or on how they were read.
    package var remarkPageCount: Int { remarked ?? 0 }
    package var tableCount: Int { tables ?? 0 }
    package var withdrawnCount: Int { withdrawn ?? 0 }
    package var missingPDFCount: Int { unprinted ?? 0 }

    /// The verdict on all files so far.
    package var verdict: FileVerdict {
        // An export that an earlier version began has only counts.
        worst
            ?? (pending > 0
                ? .unfinished : failed + cancelled - withdrawnCount + unreadPageCount > 0 ? .lacksPages : .whole)
    }
    package var unreadPageCount: Int { unread ?? 0 }
    /// "1 page not read, 2 pages damaged"; nil where there are none.
    package var damageCounts: String? {
        DamageTally.counts(unread: unreadPageCount, readInPart: (damaged ?? 0) - unreadPageCount)
    }
    package var total: Int { done + reused + failed + cancelled + pending }

    /// - Parameter isNewSource: whether the row before was of another source.
    package mutating func add(_ record: ExportRecord, isNewSource: Bool) {
        let part: FilePart = record.part
        worst = max(verdict, part.verdict)
        switch record.outcome {
        case .done: if record.result?.reused == nil { done += 1 } else { reused += 1 }
        case .failed: failed += 1
        case .cancelled: cancelled += 1
        case .pending: pending += 1
        }
        if part.isWithdrawn || part.isBeyondEnd { withdrawn = withdrawnCount + 1 }
        if part.lacksPDF { unprinted = missingPDFCount + 1 }
        if isNewSource { sources += 1 }
        Self.count(record.language, in: &languages)
        guard let result = record.result else { return }
        pages += result.pages.count
        words += result.wordCount
        blank += result.pages.count { $0.isEmpty }
        damaged = (damaged ?? 0) + result.pages.count { $0.notes.damage != nil }
        unread = (unread ?? 0) + result.unreadPageCount
        if case let count = result.pages.count(where: { $0.notes.remark != nil }), count > 0 {
            remarked = remarkPageCount + count
        }
        poor = (poor ?? 0) + result.pageIndices(below: .review).count
        let readings = result.pages.flatMap(\.notes.readings)
        if !readings.isEmpty {
            var counts = readers ?? [:]
            for reading in readings { Self.count(reading.reader, in: &counts) }
            readers = counts
            spentMicros = (spentMicros ?? 0) + min(readings.costMicros, .max - (spentMicros ?? 0))
        }
        Self.count(result.engine, in: &engines)
        Self.count(result.models, in: &models)
        Self.count(result.profileDigest, in: &profiles)
    }

    mutating func addTables(_ count: Int) { tables = tableCount + count }

    private static func count(_ name: String, in counts: inout [String: Int]) {
        let isKnown = counts[name] != nil || counts.count < kindCount
        counts[isKnown ? name : "other", default: 0] += 1
    }

    /// Names under which the results were made with different model files, sorted.
    private var mixedModels: [String] {
        var digests: [String: Set<String>] = [:]
        for list in models.keys {
            for model in list.split(separator: ",") {
                let parts = model.split(separator: ":").map(String.init)
                if parts.count == 2 { digests[parts[0], default: []].insert(parts[1]) }
            }
        }
        return digests.filter { $0.value.count > 1 }.keys.sorted()
    }

    /// Members of the manifest.
    package var members: [(String, JSONValue)] {
        func list(_ counts: [String: Int], _ name: String, _ counted: String) -> JSONValue {
            .array(
                counts.sorted { $0.key < $1.key }.map {
                    .object([(name, .text($0.key)), (counted, JSONValue($0.value))])
                })
        }
        return [
            (
                "counts",
                .object([
                    ("total", JSONValue(total)), ("done", JSONValue(done)), ("reused", JSONValue(reused)),
                    ("failed", JSONValue(failed)), ("cancelled", JSONValue(cancelled)), ("pending", JSONValue(pending)),
                ])
            ),
            ("sources", JSONValue(sources)), ("pages", JSONValue(pages)), ("words", JSONValue(words)),
            ("blank_pages", JSONValue(blank)), ("damaged_pages", JSONValue(damaged ?? 0)),
            ("unread_pages", JSONValue(unread ?? 0)),
            ("engines", list(engines, "engine", "results")),
            ("models", list(models, "models", "results")), ("mixed_models", .array(mixedModels.map { .text($0) })),
            ("profiles", list(profiles, "profile", "results")),
            ("languages", list(languages, "language", "jobs")),
            ("readers", list(readers ?? [:], "reader", "pages")), ("spent", .double(Double(spentMicros ?? 0) / 1e6)),
        ] + (missingPDFCount > 0 ? [("missing_pdfs", JSONValue(missingPDFCount))] : [])
            + (remarkPageCount > 0 ? [("remark_pages", JSONValue(remarkPageCount))] : [])
    }
}

extension ExportRecord {
    /// Its line in failures.jsonl.
    var failureLine: [UInt8] {
        JSONValue.object([
            ("source", .text(source.text)), ("language", .text(language)),
            ("reason", JSONValue(failure?.text ?? damageReason ?? outcome.name)), ("outcome", .text(outcome.name)),
            ("job", .text(job)), ("page", JSONValue(page)), ("attempts", JSONValue(attempts)),
        ]).bytes
    }
}

/// manifest.json
enum ManifestText {
    /// How every manifest begins.
    static let opening: String = "{\n  \"manifest_version\": "

    static func json(
        _ plan: ExportPlan, _ facts: ExportFacts, _ tally: ExportTally, _ files: ExportFiles, failures: StreamDigest
    ) -> [UInt8] {
        func file(_ name: JSONValue, _ digest: StreamDigest) -> JSONValue {
            .object([("name", name), ("bytes", JSONValue(digest.byteCount)), ("sha256", .text(digest.sha256))])
        }
        let name = plan.name.map { JSONValue.text(TreeIndex.text($0)) } ?? .null
        var list: [JSONValue] = []
        var members: [(String, JSONValue)] = [
            ("manifest_version", .integer(1)), ("batch", .text(facts.batch)), ("batch_created", .text(facts.created)),
            ("format", .text(plan.format.rawValue)), ("compression", plan.isCompressed ? .text("zstd") : .null),
            ("complete", .bool(tally.verdict != .unfinished && !plan.lacksShards)),
        ]
        switch files {
        case .stream(let digest): list.append(file(name, digest))
        case .tree(let tree, let index):
            members += [("documents", JSONValue(tree.fileCount)), ("document_bytes", JSONValue(tree.byteCount))]
            list.append(file(.text(TreeName.index), index))
        }
        list.append(
            file(
                plan.name == nil || plan.format.tree != nil && !plan.isOneTable
                    ? .text(TreeName.failures)
                    : .text(TreeIndex.text((plan.name ?? []) + Array(".failures.jsonl".utf8))), failures))
        members += tally.members + [("files", .array(list))]
        var text = Array("{\n".utf8)
        for (number, (key, value)) in members.enumerated() {
            text += Array("  \"\(key)\": ".utf8)
            value.write(to: &text)
            text += Array((number == members.count - 1 ? "\n" : ",\n").utf8)
        }
        return text + Array("}\n".utf8)
    }
}
