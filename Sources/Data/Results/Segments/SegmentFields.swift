// Reads what `SegmentRecord.line` and `ReadingsLine.line` have written.

import ClusterModel
internal import FoundationEssentials

/// A JSON object of a segment line: the line itself, or a part of it. It is valid only while that line is decoded.
struct SegmentFields: Decodable {
    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private let members: KeyedDecodingContainer<Name>

    init(from decoder: any Decoder) throws { members = try decoder.container(keyedBy: Name.self) }

    static func decode<Value: Decodable>(_ line: [UInt8]) throws(ExportError) -> Value {
        do {
            return try JSONDecoder().decode(Value.self, from: Data(line))
        } catch {
            throw error as? ExportError ?? ExportError("a line of the sink is damaged: \(error)")
        }
    }

    func required<Value: Decodable>(_ name: String) throws -> Value {
        try members.decode(Value.self, forKey: Name(stringValue: name))
    }

    /// Nil for a member that is missing or null.
    func optional<Value: Decodable>(_ name: String, as type: Value.Type = Value.self) throws -> Value? {
        try members.decodeIfPresent(type, forKey: Name(stringValue: name))
    }

    /// Of a line whose job is done.
    func result(ofJob job: String) throws -> JobResult {
        guard let source = try optional("sha256", as: String.self).flatMap(HexText.bytes),
            let engine: String = try optional("engine"), let models: String = try optional("models"),
            let profile: String = try optional("profile")
        else { throw ExportError("the line of job \(job) in the sink has no result") }
        // They are listed where there is more than one; else the line itself is the page.
        var pages: [PageResult] = try (optional("page_results") ?? [self]).map { try $0.page() }
        // One for each page, or none.
        for (index, model) in zip(pages.indices, try optional("page_models", as: [Data].self) ?? []) {
            pages[index].model = Array(model)
        }
        for (index, bytes) in zip(pages.indices, try optional("page_corrections", as: [Data].self) ?? []) {
            pages[index].corrected = CorrectedPage(bytes: bytes)
        }
        let outputs: [String: String]? = try optional("outputs")
        let bodies: [OutputBody] = try Profile.Output.allCases.compactMap { kind in
            guard let text = outputs?[kind.rawValue] else { return nil }
            guard let data = Data(base64Encoded: text) else {
                throw ExportError("the output \(kind.rawValue) of job \(job) in the sink is damaged")
            }
            return OutputBody(kind: kind, bytes: Array(data))
        }
        let pageCount: Int? = try optional("pages")
        return try JobResult(
            pages: pages, sourceSHA256: source, engine: engine, models: models, profileDigest: profile,
            // The line has its name, which `ExportRecord.node` keeps.
            node: NodeID(Bits128(high: 0, low: 0)), milliseconds: optional("milliseconds") ?? 0,
            filePageCount: pageCount == pages.count ? nil : pageCount,
            reused: optional("reused", as: String.self).flatMap(Bits128.init(hex:)).map(JobKey.init), outputs: bodies)
    }

    private func page() throws -> PageResult {
        let notes: PageNotes = try notes()
        let wordCount: Int = try required("words")
        return try PageResult(
            text: required("text"), confidence: optional("confidence"), wordCount: wordCount, width: required("width"),
            height: required("height"), dpi: required("dpi"), rotationDegrees: required("rotation"),
            isBlank: required("blank") || notes.isUnread || notes.hasUnreadInk && wordCount == 0, findings: findings(),
            notes: notes)
    }

    /// A page has all of them, or none.
    private func findings() throws -> PageFindings? {
        guard let script: Float = try optional("script_confidence"),
            let orientation: Float = try optional("orientation_confidence"), let skew: Float = try optional("skew")
        else { return nil }
        return try PageFindings(
            script: optional("script"), scriptConfidence: script, orientationConfidence: orientation, skewDegrees: skew,
            language: optional("found_language"))
    }

    /// A page has them where there is something to say.
    private func notes() throws -> PageNotes {
        var notes = try PageNotes(
            damage: optional("damage"), isUnread: optional("unread") ?? false,
            hasUnreadInk: optional("unread_ink") ?? false, enhancement: enhancement())
        notes.take(try readings())
        notes.textOrigin = try optional("text_origin").flatMap(PageNotes.TextOrigin.init(rawValue:))
        notes.member = try optional("member")
        try notes.restore(remark: optional("remark"), warnings: optional("warnings") ?? [])
        notes.estimate = try optional("estimate", as: Self.self).map {
            try ErrorEstimate(
                rate: $0.required("word_errors"), cause: ErrorEstimate.Cause(rawValue: $0.required("cause")) ?? .words,
                evidence: $0.required("evidence"))
        }
        return notes
    }

    /// How the page was enhanced for recognition; nil unless the line has all three fields.
    private func enhancement() throws -> PageEnhancement? {
        guard let scale: Float = try optional("read_scale"), let readings: Int = try optional("readings"),
            let droppedLines: Int = try optional("dropped_lines")
        else { return nil }
        return PageEnhancement(scale: scale, readings: readings, droppedLines: droppedLines)
    }

    /// The fallback readings of a page. Their texts, and Tesseract's where it was not kept, are gone.
    func readings() throws -> [FallbackReading] {
        guard let reader: String = try optional("reader") else { return [] }
        let cost: Double = try optional("reader_cost") ?? 0
        let first = try FallbackReading(
            reader: reader, isKept: optional("reader_kept") ?? false, problem: optional("reader_trouble"),
            costMicros: Int((min(max(cost, 0), 1e9) * 1e6).rounded()),
            milliseconds: optional("reader_milliseconds") ?? 0)
        let others: [SegmentFields] = try optional("other_readers") ?? []
        return try [first] + others.prefix(Limits.pageReadingCount).flatMap { try $0.readings() }
    }
}
