// What a done job lacks. Verdicts depend only on the fields of `JobDamage`, never on a message.
//
// A record stores those fields as marks in its text, because released nodes replicate records and drop what they do not
// know. Everything else in that text is escaped, so that no file name can pass for a mark, on any release.

/// The problems of a job that has a result.
package struct JobDamage: Hashable, Sendable {
    /// The description for people, which is also the stored form.
    package fileprivate(set) var text: String
    /// Whether some pages could not be read at all.
    package fileprivate(set) var hasUnreadPages: Bool = false
    /// Whether the sink could not be given the PDF.
    package fileprivate(set) var lacksPDF: Bool = false
    /// Whether the job has kept its earlier text, because it has failed in the language that `relabel` gave it.
    package fileprivate(set) var isNotRelabelled: Bool = false

    /// Whether some page is damaged or unread, whatever else the job lacks.
    package var affectsPages: Bool {
        self != .stamped && text.split(separator: Self.separator).count > [lacksPDF, isNotRelabelled].count { $0 }
    }
}

extension JobDamage {
    fileprivate static let separator: String = "; "

    /// Of a part whose server may have stamped each download. Nothing is known to be lost.
    static let stamped: JobDamage = JobDamage(stored: "the file had other bytes when its first page was read")

    /// Decodes `Record.damage`.
    package init(stored text: String) {
        self.init(
            text: text, hasUnreadPages: text.contains(PageNotes.unreadMark),
            lacksPDF: text.utf8.starts(with: PageNotes.noPDFMark.utf8),
            isNotRelabelled: text.contains(PageNotes.notRelabelledMark))
    }

    /// Hyphenates whatever reads like a mark: "not read: a.tar" becomes "not-read: a.tar".
    static func escaped(_ text: String) -> String {
        [PageNotes.unreadMark, PageNotes.noPDFMark, PageNotes.notRelabelledMark].reduce(text) { text, mark in
            text.replacing(mark.dropLast(), with: mark.dropLast().replacing(" ", with: "-"))
        }
    }
}

extension JobResult {
    /// Leaves most of a record's `Limits.failureDetailByteCount` to its unread pages.
    private static let recordedPDFFailureByteCount: Int = 200

    /// Why the batch's sink has no PDF of this result. It is the first line of the first page's remark, which all versions
    /// store and export.
    package var pdfFailure: String? {
        get {
            guard let remark = pages.first?.notes.remark, remark.utf8.starts(with: PageNotes.noPDFMark.utf8) else {
                return nil
            }
            return String(remark.dropFirst(PageNotes.noPDFMark.count).prefix { $0 != "\n" })
        }
        set {
            guard let first = pages.first else { return }
            let others: String? =
                pdfFailure == nil
                ? first.notes.remark
                : first.notes.remark?.split(
                    separator: "\n", maxSplits: 1
                ).dropFirst().first.map(String.init)
            let own: String? = newValue.map { PageNotes.noPDFMark + $0.map { $0.isNewline ? " " : $0 } }
            let lines: [String] = [own, others].compactMap(\.self)
            pages[0].notes.remark = lines.isEmpty ? nil : lines.joined(separator: "\n")
        }
    }

    /// Nil if the job lacks nothing. A record keeps only the beginning of the text, so a long one has its marks first.
    package func jobDamage(firstPage: Int) -> JobDamage? {
        let pdf: String? = pdfFailure.map {
            PageNotes.noPDFMark
                + JobDamage.escaped(String(decoding: $0.utf8.prefix(Self.recordedPDFFailureByteCount), as: UTF8.self))
                .replacing(JobDamage.separator, with: ", ")
        }
        func text(of indices: [Int]) -> String {
            let described: [String?] = indices.map { index in
                pages[index].notes.storedDamage.map { pages.count == 1 ? $0 : "page \(firstPage + index): \($0)" }
            }
            return ([pdf, relabelFailure] + described).compactMap(\.self).joined(separator: JobDamage.separator)
        }
        let unread: [Int] = pages.indices.filter { pages[$0].notes.isUnread }
        var damage = JobDamage(
            text: text(of: Array(pages.indices)), hasUnreadPages: !unread.isEmpty, lacksPDF: pdf != nil,
            isNotRelabelled: relabelFailure != nil)
        if damage.text.utf8.count > Limits.failureDetailByteCount {
            damage.text = text(of: unread + pages.indices.filter { !pages[$0].notes.isUnread })
        }
        return damage.text.isEmpty ? nil : damage
    }

    /// The value for `Record.damage`.
    package func recordedDamage(firstPage: Int) -> String? { jobDamage(firstPage: firstPage)?.text }
}

extension PageNotes {
    fileprivate var storedDamage: String? {
        guard isUnread else { return damage.map(JobDamage.escaped) }
        return Self.unreadMark + JobDamage.escaped(String((damage ?? "").trimmingPrefix(Self.unreadMark)))
    }
}

extension Record {
    /// Whether the job is done, and its sink could not be given its PDF.
    package var lacksPDF: Bool { damage.map(JobDamage.init(stored:))?.lacksPDF == true }

    /// Whether the job is done without some of its pages.
    package var hasUnreadPages: Bool { damage.map(JobDamage.init(stored:))?.hasUnreadPages == true }
}
