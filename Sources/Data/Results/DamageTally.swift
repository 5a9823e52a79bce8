// What is said of pages of done jobs whose text is missing, or may be: nobody would look for them among the failures.

import ClusterModel

/// Counts such pages and names the first of each kind. Memory does not grow with their number.
package struct DamageTally: Sendable {
    private var unread = NameSample()
    private var readInPart = NameSample()
    private var wordless = NameSample()
    private var partlyRead = NameSample()
    private var remarks = NameSample()
    private var origins: [PageNotes.TextOrigin: Int] = [:]
    private var fixes: Set<String> = []

    package init() {}

    package mutating func add(_ record: ExportRecord) {
        for (index, page) in (record.result?.pages ?? []).enumerated() {
            if let origin = page.notes.textOrigin { origins[origin, default: 0] += 1 }
            if let remark = page.notes.remark { remarks.add("\(record.source.text): \(remark)") }
            guard page.notes.damage != nil || page.notes.hasUnreadInk else { continue }
            let name = "\(record.source.text) page \((record.page ?? 1) + index)"
            if page.notes.hasUnreadInk { if page.isBlank { wordless.add(name) } else { partlyRead.add(name) } }
            guard let damage = page.notes.damage else { continue }
            if page.notes.isUnread {
                unread.add("\(name): \(damage.trimmingPrefix(PageNotes.unreadMark))")
                fixes.formUnion(Failure.Code.ofUnreadPages(in: damage).map { $0.fix(for: damage) })
            } else {
                readInPart.add("\(name): \(damage)")
            }
        }
    }

    /// Lines for a person, the worst first.
    package var notes: [String] {
        let fix = fixes.isEmpty ? "" : " → " + fixes.sorted().joined(separator: "; ")
        return [(unread, "not read\(fix)"), (readInPart, "damaged: text may be missing"), (remarks, "with a remark")]
            .flatMap { group, what in group.lines(under: "\(Self.pages(group.count)) \(what)") }
    }

    /// One line for each page that is named, for a caller without a screen.
    package var warnings: [String] {
        let groups: [(NameSample, String)] = [
            (unread, "not read"), (readInPart, "damaged"), (partlyRead, "large unrecognised areas"),
            (wordless, "not blank, but no text recognised"), (remarks, "remark"),
        ]
        return groups.flatMap { group, what in
            group.lines(under: what).dropFirst().map { "\(what): \($0.drop { $0 == " " })" }
        }
    }

    private func count(_ origin: PageNotes.TextOrigin) -> Int { origins[origin, default: 0] }

    /// Pages on which much ink gave no words.
    private var unreadInkCount: Int { wordless.count + partlyRead.count }

    /// Says how many pages had their text already, and what became of it; nil if there are none.
    package var existingTextNote: String? {
        let existing: String =
            "existing OCR: \(Self.pages(count(.existing))) kept, \(HumanText.count(UInt64(count(.improved)))) improved"
        var parts: [String] = [
            (count(.extracted), "had visible text, which was extracted"), (count(.kept), "kept an earlier OCR layer"),
        ]
        .filter { $0.0 > 0 }.map { "\(Self.pages($0.0)) \($0.1)" }
        if count(.existing) + count(.improved) > 0 { parts.append(existing) }
        return parts.isEmpty ? nil : parts.joined(separator: "; ") + " (--existing-text)"
    }

    /// Members of a JSON document. As in the manifest of an export, unread pages are among the damaged ones.
    package var members: [(String, JSONValue)] {
        [
            ("damaged_pages", JSONValue(unread.count + readInPart.count)), ("unread_pages", JSONValue(unread.count)),
            ("unread_ink_pages", JSONValue(unreadInkCount)), ("remark_pages", JSONValue(remarks.count)),
            ("extracted_pages", JSONValue(count(.extracted))),
            ("kept_pages", JSONValue(count(.kept) + count(.existing))),
            ("improved_pages", JSONValue(count(.improved))),
        ]
    }

    package var counts: String? { Self.counts(unread: unread.count, readInPart: readInPart.count) }

    /// "1 page not read, 2 pages damaged"; nil where there are none.
    static func counts(unread: Int, readInPart: Int) -> String? {
        let parts = [(unread, "not read"), (readInPart, "damaged")].filter { $0.0 > 0 }
        return parts.isEmpty ? nil : parts.map { "\(pages($0.0)) \($0.1)" }.joined(separator: ", ")
    }

    private static func pages(_ count: Int) -> String { HumanText.count(count, "page") }
}

extension Failure.Code {
    /// Whether the same file fails again whatever else is changed.
    package var isOfTheFile: Bool {
        switch self {
        case .undecodable, .unsupportedFormat, .emptyFile, .notARegularFile, .objectMissing, .objectChanged: true
        default: false
        }
    }

    /// Returns the fix for a failure with this code and the given reason. Some limits are constants that no setting
    /// raises; their reasons name no configuration key.
    package func fix(for reason: String) -> String {
        guard !reason.contains("[limits]") else { return fix }
        if self == .tooManyPixels, reason.contains("longest side") { return "scale it down, or lower --dpi for a PDF" }
        return self == .tooManyBytes || self == .tooManyPages ? "split or unpack the file" : fix
    }

    /// The fix for a failure with this code, as in docs/reference/failures.md#failure-codes. It is worded for a user
    /// who has the file and will rerun the command.
    package var fix: String {
        switch self {
        case .undecodable: "scan or copy the file again"
        case .unsupportedFormat: "convert it to PNG, TIFF, JPEG or PDF"
        case .tooManyPixels: "raise [limits] max_pixels, or scale it down"
        case .tooManyBytes: "raise [limits] max_bytes, or split the file"
        case .tooManyPages: "raise [limits] max_pages, or split the file"
        case .emptyFile: "copy it again: the file is empty"
        case .notARegularFile: "specify a regular file"
        case .languageUnavailable: "install the missing model"
        case .objectMissing: "upload it again"
        case .objectChanged, .sourceChanged: "rerun the command: the file changed during processing"
        case .sourceMissing: "mount it or move it back"
        case .sourceUnreadable: "check its permissions and the disk"
        case .sourceUnreachable: "check that its object store, server or machine is reachable"
        case .timeout: "raise [limits] page_timeout; a very noisy page may never finish"
        case .cpuLimit: "raise [worker] cpu_seconds_per_page"
        case .outOfMemory: "raise [worker] memory, or use fewer --workers"
        case .workerKilled: "use fewer --workers: the machine may be out of memory"
        case .workerCrashed, .workerProtocol: "run `node doctor`; if only this file fails, convert it"
        case .engineError: "check --psm, --dpi and the language models"
        case .interrupted: "rerun the command, and check what is killing the node"
        }
    }
}
