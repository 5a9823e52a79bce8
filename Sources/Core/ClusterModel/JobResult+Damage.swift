// Summarises the problems of a result (damaged or unread pages, a missing PDF) as the short text that the job's record
// stores.

extension JobResult {
    /// Leaves most of a record's `Limits.failureDetailByteCount` to its unread pages.
    private static let recordedPDFFailureByteCount: Int = 200

    /// Why the batch's sink has no PDF of this result. It is the first line of the first page's remark, which all versions
    /// store and export.
    package var pdfFailure: String? {
        get {
            guard let remark = pages.first?.notes.remark, remark.hasPrefix(PageNotes.noPDFMark) else { return nil }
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

    /// `damage` for a record, which keeps only its beginning. A missing PDF and a failed `relabel` come first, and then
    /// unread pages if the text is too long, because `wait` and `retry` know them by nothing else.
    package func recordedDamage(firstPage: Int) -> String? {
        let pdf: String? = pdfFailure.map {
            PageNotes.noPDFMark + String(decoding: $0.utf8.prefix(Self.recordedPDFFailureByteCount), as: UTF8.self)
        }
        let marks: [String] = [pdf, relabelFailure].compactMap(\.self)
        let whole: String = (marks + [damage(firstPage: firstPage)].compactMap(\.self)).joined(separator: "; ")
        guard whole.utf8.count > Limits.failureDetailByteCount, pages.count > 1 else {
            return whole.isEmpty ? nil : whole
        }
        let order =
            pages.indices.filter { pages[$0].notes.isUnread } + pages.indices.filter { !pages[$0].notes.isUnread }
        return
            (marks + order.compactMap { index in pages[index].notes.damage.map { "page \(firstPage + index): \($0)" } })
            .joined(separator: "; ")
    }
}

extension Record {
    /// Whether the job is done, and its sink could not be given its PDF.
    package var lacksPDF: Bool { damage?.hasPrefix(PageNotes.noPDFMark) ?? false }
}
