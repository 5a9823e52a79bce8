// One job as exports write it: the columns of docs/reference/json.md#jobs, whatever the format.

import ClusterModel

/// A job and, when it is done, its result.
package struct ExportRecord: Hashable, Sendable {
    package var job: String
    package var source: SourceReference
    package var batch: String
    /// First page of the job's range; nil when it covers the whole file.
    package var page: Int?
    /// Last page of the job's range; nil when it covers the whole file.
    package var lastPage: Int?
    package var outcome: Outcome
    /// That of the job, or what was found in its pages where the job leaves that to them.
    package var language: String
    package var attempts: Int
    /// `Record.reason`.
    package var failure: Failure?
    /// See `FilePart`.
    package var epoch: UInt32 = 0
    package var version: UInt64?
    /// Name of the node that recognised it.
    package var node: String?
    package var result: JobResult?
    /// Set where the source is a part of a document that `--join` makes.
    package var joined: JoinedPosition?
    /// Set where the searchable PDF of its document was put together.
    package var pdf: AssembledPDF?
    /// Set where its document gets a IIIF manifest.
    package var site: IIIFSite?

    /// What its document is named after.
    package var document: SourceReference { joined?.document ?? source }

    package init(
        job: String, source: SourceReference, batch: String, page: Int? = nil, lastPage: Int? = nil, outcome: Outcome,
        language: String, attempts: Int, failure: Failure? = nil, node: String? = nil, result: JobResult? = nil
    ) {
        self.job = job
        self.source = source
        self.batch = batch
        self.page = page
        self.lastPage = lastPage
        self.outcome = outcome
        self.language = language
        self.attempts = attempts
        self.failure = failure
        self.node = node
        self.result = result
    }

    /// The columns of docs/reference/json.md#jobs in their order. The metrics of a job without a result are null.
    /// Width, height, dpi and rotation are those of the job's first page.
    package var columns: [(String, JSONValue)] {
        let first = result?.pages.first
        return [
            ("job", .text(job)), ("source", .text(source.text)), ("batch", .text(batch)),
            ("page", JSONValue(page ?? (result == nil ? nil : 1))),
            ("pages", JSONValue(result.map { $0.filePageCount ?? $0.pages.count })),
            ("outcome", .text(outcome.name)), ("language", .text(language)),
            ("text", JSONValue(result.flatMap { $0.isWhole ? $0.text : nil })),
            ("confidence", result?.confidence.map { .float($0) } ?? .null), ("words", JSONValue(result?.wordCount)),
            ("width", JSONValue(first?.width)), ("height", JSONValue(first?.height)), ("dpi", JSONValue(first?.dpi)),
            ("rotation", JSONValue(first?.rotationDegrees)),
            ("sha256", JSONValue(result.map { HexText.text($0.sourceSHA256) })),
            ("engine", JSONValue(result?.engine)),
            ("models", JSONValue(result?.models)), ("profile", JSONValue(result?.profileDigest)),
            ("node", JSONValue(node ?? result?.node.description)), ("attempts", JSONValue(attempts)),
            ("milliseconds", JSONValue(result?.milliseconds)), ("reason", JSONValue(failure?.text)),
        ]
    }

    /// "damaged: page 2: not read: …" or "no PDF: …": the `reason` of a done job in formats that have no other field
    /// for it.
    var damageReason: String? {
        let damage: String? = result?.damage(firstPage: page ?? 1).map { "damaged: \($0)" }
        let reasons: [String] = [result?.pdfFailure.map { PageNotes.noPDFMark + $0 }, result?.relabelFailure, damage]
            .compactMap(\.self)
        return reasons.isEmpty ? nil : reasons.joined(separator: "; ")
    }

    /// The names of `columns`.
    package static let columnNames = ExportRecord(
        job: "", source: SourceReference(bytes: []), batch: "", outcome: .pending, language: "", attempts: 0
    ).columns.map(\.0)

    /// What JSON Lines adds to the columns: the job whose recognition the result repeats, whether the job is blank, what was
    /// found out about its first page where that was asked for, what of its pages is damaged, and its pages one by one.
    package var details: [(String, JSONValue)] {
        let reused = ("reused", JSONValue(result?.reused?.description))
        guard let result else { return [reused] }
        let pages = result.pages.enumerated().map { index, page in
            let metrics: [(String, JSONValue)] = [
                ("page", JSONValue((self.page ?? 1) + index)), ("text", result.isWhole ? .text(page.text) : .null),
                ("confidence", page.confidence.map { .float($0) } ?? .null), ("words", JSONValue(page.wordCount)),
                ("width", JSONValue(page.width)), ("height", JSONValue(page.height)), ("dpi", JSONValue(page.dpi)),
                ("rotation", JSONValue(page.rotationDegrees)), ("blank", .bool(page.isEmpty)),
            ]
            return JSONValue.object(metrics + Self.members(page.findings) + Self.members(page.notes))
        }
        var notes = PageNotes(
            damage: result.damage(firstPage: page ?? 1), isUnread: false,
            hasUnreadInk: result.pages.contains { $0.notes.hasUnreadInk },
            enhancement: result.pages.count == 1 ? result.pages[0].notes.enhancement : nil,
            fallbackReading: result.pages.count == 1 ? result.pages[0].notes.fallbackReading : nil,
            otherReadings: result.pages.count == 1 ? result.pages[0].notes.otherReadings : [])
        let remarks: [String] = result.pages.compactMap(\.notes.remark)
        if !remarks.isEmpty { notes.remark = remarks.joined(separator: "; ") }
        if result.pages.count == 1 {
            (notes.textOrigin, notes.member) = (result.pages[0].notes.textOrigin, result.pages[0].notes.member)
            (notes.warnings, notes.estimate) = (result.pages[0].notes.warnings, result.pages[0].notes.estimate)
        }
        return [reused, ("blank", .bool(result.isEmpty))] + Self.members(result.pages.first?.findings)
            + Self.members(notes) + (pages.count > 1 ? Self.spent(result.pages.flatMap(\.notes.readings)) : [])
            + (result.unreadPageCount > 0 ? [("unread_pages", JSONValue(result.unreadPageCount))] : [])
            + Self.corrections(of: result) + (pages.count > 1 ? [("page_results", .array(pages))] : [])
    }

    /// Nothing where there is nothing to say.
    static func members(_ notes: PageNotes) -> [(String, JSONValue)] {
        var members: [(String, JSONValue)] = []
        if let damage = notes.damage { members.append(("damage", .text(damage))) }
        if notes.isUnread { members.append(("unread", .bool(true))) }
        if notes.hasUnreadInk { members.append(("unread_ink", .bool(true))) }
        if let origin = notes.textOrigin { members.append(("text_origin", .text(origin.rawValue))) }
        if let member = notes.member { members.append(("member", .text(member))) }
        if let remark = notes.remark { members.append(("remark", .text(remark))) }
        if !notes.warnings.isEmpty { members.append(("warnings", .array(notes.warnings.map(JSONValue.text)))) }
        if let estimate = notes.estimate {
            let parts: [(String, JSONValue)] = [
                ("word_errors", .float(estimate.rate)), ("cause", .text(estimate.cause.rawValue)),
                ("evidence", .array(estimate.evidence.map(JSONValue.float))),
            ]
            members.append(("estimate", .object(parts)))
        }
        if let enhancement = notes.enhancement { members += Self.members(enhancement) }
        return members + Self.readings(of: notes)
    }

    /// Nothing where there are none.
    private static func corrections(of result: JobResult) -> [(String, JSONValue)] {
        let items: [JSONValue] = result.pages.compactMap(\.corrected).flatMap { page in
            page.corrections.current.map {
                .object([
                    ("page", JSONValue($0.page)), ("recognised", .text($0.recognised)), ("text", JSONValue($0.text)),
                    ("applied", .bool(!page.hiddenIDs.contains($0.id))),
                ])
            }
        }
        return items.isEmpty ? [] : [("corrections", .array(items))]
    }

    /// Who has read a page besides Tesseract, and what that cost; nothing where nobody has.
    static func readings(of notes: PageNotes) -> [(String, JSONValue)] {
        guard let first = notes.readings.first else { return [] }
        let others = notes.readings.dropFirst().map { JSONValue.object(members($0)) }
        return members(first) + (others.isEmpty ? [] : [("other_readers", .array(others))]) + spent(notes.readings)
    }

    private static func spent(_ readings: [FallbackReading]) -> [(String, JSONValue)] {
        readings.isEmpty ? [] : [("spent", .double(Double(readings.costMicros) / 1e6))]
    }

    private static func members(_ reading: FallbackReading) -> [(String, JSONValue)] {
        [
            ("reader", .text(reading.reader)), ("reader_kept", .bool(reading.isKept)),
            ("reader_cost", .double(Double(reading.costMicros) / 1e6)),
            ("reader_milliseconds", JSONValue(reading.milliseconds)), ("reader_trouble", JSONValue(reading.problem)),
        ]
    }

    private static func members(_ enhancement: PageEnhancement) -> [(String, JSONValue)] {
        [
            ("read_scale", .float(enhancement.scale)), ("readings", JSONValue(enhancement.readings)),
            ("dropped_lines", JSONValue(enhancement.droppedLines)),
        ]
    }

    /// Nothing where nothing was to be found out.
    private static func members(_ findings: PageFindings?) -> [(String, JSONValue)] {
        guard let findings else { return [] }
        return [
            ("found_language", JSONValue(findings.language)), ("script", JSONValue(findings.script)),
            ("script_confidence", .float(findings.scriptConfidence)),
            ("orientation_confidence", .float(findings.orientationConfidence)),
            ("skew", .float(findings.skewDegrees)),
        ]
    }
}
