// The result that a job had before it was restarted (docs/internals/completeness.md#earlier-results).
//
// `Record.merge` prefers the later epoch, so a rerun that fails would replace good text with its failure. Ledgers and sinks
// therefore keep the displaced result, and the job returns to it in a further epoch.

/// A result that a later epoch of its job has displaced.
package struct EarlierResult: Hashable, Sendable {
    package let epoch: UInt32
    /// That of its record.
    package let language: String
    /// `SourceFingerprint.version` of the file that was recognised.
    package let version: UInt64?
    package var result: StoredResult

    package init(epoch: UInt32, language: String, version: UInt64?, result: StoredResult) {
        (self.epoch, self.language, self.version, self.result) = (epoch, language, version, result)
    }

    /// - Parameter record: the done record that has `result`.
    package init(_ record: Record, _ result: StoredResult) {
        self.init(
            epoch: record.epoch, language: record.specification.language,
            version: record.specification.fingerprint?.version, result: result)
    }

    /// Whether `record` is a rerun of the same file that lacks text.
    package func isDisplaced(by record: Record) -> Bool { record.lacksText && precedes(record) }

    /// The text of a changed file is obsolete.
    private func precedes(_ record: Record) -> Bool {
        record.epoch > epoch && !record.part.isBeyondEnd && record.specification.fingerprint?.version == version
    }

    /// Whether the job must return to this result, because its rerun has ended without a result or with a worse one.
    ///
    /// - Parameters:
    ///   - rerun: the result of `record`, if it is done.
    ///   - decode: decodes a result, not necessarily with its outputs.
    package func replaces(_ record: Record, rerun: StoredResult?, decode: (StoredResult) -> JobResult?) -> Bool {
        guard record.outcome != .pending, precedes(record) else { return false }
        guard let rerun else { return true }
        guard let now = decode(rerun), let then = decode(result) else { return false }
        let isSameFile: Bool = now.isOfSameFile(as: then, at: record.specification.source)
        // Other bytes may repair the unread pages of a file, but must not join the old parts of a split one.
        let isSplit: Bool = record.specification.pages != .all || PageSplit.isSplit(pageCount: now.filePageCount ?? 0)
        guard isSameFile || !isSplit && then.readPageCount < then.pages.count else { return true }
        guard isSameFile, now.readPageCount == then.readPageCount else { return now.readPageCount < then.readPageCount }
        // A rerun has the options of the first pass, which a second pass may have improved on.
        return (then.keptLanguage ?? language) == record.specification.language && then.recognised.isBetter(than: now)
    }

    /// The done record that has this result, for a job in a later state.
    package func record(of job: Record, damage: String?) -> Record {
        var done = Record(
            key: job.key, specification: job.specification, epoch: epoch, attempts: 1, cohorts: job.cohorts)
        done.specification.language = language
        done.end(with: result, damage: damage)
        return done
    }
}

extension Record {
    /// Whether some of the job's pages have no text, or none has.
    package var lacksText: Bool { outcome != .done || hasUnreadPages }
}

extension JobResult {
    fileprivate var readPageCount: Int { pages.count { !$0.notes.isUnread } }

    /// The line of the first page's remark which says that a `relabel` has failed: "not relabelled from eng: timeout".
    package var relabelFailure: String? {
        pages.first?.notes.remark?.split(separator: "\n").first { $0.hasPrefix(PageNotes.notRelabelledMark) }
            .map(String.init)
    }

    /// The language of the text, if that is not its job's.
    package var textLanguage: String? { foundLanguage ?? keptLanguage }

    fileprivate var keptLanguage: String? {
        relabelFailure.map { String($0.dropFirst(PageNotes.notRelabelledMark.count).prefix { $0 != ":" }) }
    }

    /// Notes whether this result, which a job returns to, is in another language than its failed rerun.
    ///
    /// - Parameter language: that of the record which had this result.
    package mutating func keep(from language: String, after rerun: Record) {
        guard let first = pages.first else { return }
        let own: String = keptLanguage ?? language
        var lines: [String] = (first.notes.remark ?? "").split(separator: "\n").map(String.init)
            .filter { $0 != relabelFailure }
        if own != rerun.specification.language {
            let code: Failure.Code =
                rerun.reason?.code ?? Failure.Code.ofUnreadPages(in: rerun.damage ?? "").first ?? .sourceChanged
            lines.append("\(PageNotes.notRelabelledMark)\(own): \(code.name)")
        }
        pages[0].notes.remark = lines.isEmpty ? nil : lines.joined(separator: "\n")
    }
}
