// Combines the jobs of one file into one verdict. Users think in files, but the cluster stores jobs that cover page
// ranges, and keeps those of a file's earlier versions. Every exit status, HTTP status, manifest and webhook derives
// from these verdicts.

/// How a file stands, from best to worst. The verdict on several files is the worst of theirs.
public enum FileVerdict: Int, Hashable, Comparable, CaseIterable, Codable, Sendable {
    /// Every page has its text.
    case whole = 0
    /// Every page was read, but the sink could not be given the PDF, or the text is from before a `relabel` that failed.
    case lacksOutput = 2
    /// Every page was read, but some are damaged and may lack text.
    case damaged = 1
    /// It has ended, and some pages have no text.
    case lacksPages = 3
    /// Some pages are still to be recognised.
    case unfinished = 4

    /// By the order of the cases. The raw values are stored, and sent between releases.
    public static func < (left: FileVerdict, right: FileVerdict) -> Bool {
        left != right && allCases.first { $0 == left || $0 == right } == left
    }

    /// Whether every page has all its text.
    public var hasAllText: Bool { self < .damaged }

    /// The kind of failure that an operation on such files ends with; nil for success.
    package var shortfall: OperationError.Kind? {
        switch self {
        case .whole: nil
        case .damaged, .lacksOutput, .lacksPages: .failed
        case .unfinished: .incomplete
        }
    }
}

/// What one job contributes to its file.
package struct FilePart: Hashable, Sendable {
    package let pages: PageRange
    package fileprivate(set) var outcome: Outcome
    /// `Record.reason`.
    package var failure: Failure?
    package var damage: JobDamage?
    /// Pages of the whole file, where the job's result is at hand.
    package var filePageCount: Int?
    /// `SourceFingerprint.version`; nil without a fingerprint, and from sinks before 0.3.
    package var version: UInt64?
    /// The SHA-256 of the file that was recognised, if its result is at hand.
    package var content: [UInt8]?
    /// `SourceReference.mayBeStamped`.
    package var mayBeStamped: Bool = false
    /// With `language`, it stands in for an unknown `version`.
    package var epoch: UInt32 = 0
    package var language: String = ""
    /// A rejected input that was corrected, or is no longer wanted.
    package var isWithdrawn: Bool = false

    package init(pages: PageRange, outcome: Outcome) {
        self.pages = pages
        self.outcome = outcome
    }

    /// Whether the job is done without some of its pages.
    package var hasUnreadPages: Bool { damage?.hasUnreadPages == true }

    /// Whether the job is done, and its sink could not be given the PDF.
    package var lacksPDF: Bool { damage?.lacksPDF == true }

    /// Whether the job has kept its earlier text, because it has failed in the language that `relabel` gave it.
    package var isNotRelabelled: Bool { damage?.isNotRelabelled == true }

    /// Whether the cluster has cancelled it, because its file has become shorter.
    package var isBeyondEnd: Bool { pages != .all && outcome == .cancelled && failure?.code == .sourceChanged }

    /// What the part makes of its file, if it is current.
    package var verdict: FileVerdict {
        switch outcome {
        case .pending: .unfinished
        case .failed: .lacksPages
        case .cancelled: isWithdrawn || isBeyondEnd ? .whole : .lacksPages
        case .done where hasUnreadPages: .lacksPages
        case .done where damage?.affectsPages == true: .damaged
        case .done: lacksPDF || isNotRelabelled ? .lacksOutput : .whole
        }
    }
}

/// The current parts of a file.
package struct FileResult: Hashable, Sendable {
    /// In page order.
    package private(set) var parts: [FilePart] = []

    /// - Parameter parts: the job that was submitted, then the others in page order.
    package init(_ parts: some Sequence<FilePart> = []) {
        for part in parts { add(part) }
    }

    /// Takes the next job. Returns false, and leaves it out, if it belongs to an earlier version of the file.
    @discardableResult
    package mutating func add(_ part: FilePart) -> Bool {
        let part: FilePart = checked(part)
        guard !isSuperseded(part) else { return false }
        parts.append(part)
        return true
    }

    private var first: FilePart? { parts.first.flatMap { $0.pages == .all ? $0 : nil } }

    /// The next job as it counts. One that was read from other bytes than the first part has failed, because together they
    /// may lack or repeat pages. It only gets a note if its server may have stamped the same document.
    package func checked(_ part: FilePart) -> FilePart {
        guard hasOtherContent(part), missingParts.contains(part.pages) else { return part }
        var checked: FilePart = part
        if part.mayBeStamped, part.filePageCount == pageCount {
            checked.damage = part.damage ?? JobDamage.stamped
        } else {
            (checked.outcome, checked.damage) = (.failed, nil)
            checked.failure = Failure(.sourceChanged, "the file changed while its pages were recognised")
        }
        return checked
    }

    /// Whether a part was read from other bytes than the first, although nobody has submitted another version of the file.
    private func hasOtherContent(_ part: FilePart) -> Bool {
        guard let first, let now = first.content, let then = part.content else { return false }
        return now != then && first.version == part.version
            && first.epoch / Limits.epochBlockSize <= part.epoch / Limits.epochBlockSize
    }

    private func isSuperseded(_ part: FilePart) -> Bool {
        guard part.pages != .all, let first, !part.isBeyondEnd else { return part.isBeyondEnd }
        if let count = first.filePageCount,
            part.pages.firstPage > count || PageSplit.part(with: part.pages.firstPage, pageCount: count) != part.pages
        {
            return true
        }
        if let now = first.version, let then = part.version { return now != then }
        // A job restarts for another version or another language. A first part that is done has restarted the others.
        return first.outcome != .done && first.language == part.language
            && part.epoch / Limits.epochBlockSize < first.epoch / Limits.epochBlockSize
    }

    /// Nil until a part is done whose result is at hand.
    package var pageCount: Int? { parts.lazy.compactMap(\.filePageCount).first }

    /// The parts that the file has and that are not here.
    package var missingParts: [PageRange] {
        let present = Set(parts.map { PageSplit.firstPass(of: $0.pages) })
        return ([.all] + PageSplit.furtherParts(pageCount: pageCount ?? 0)).filter { !present.contains($0) }
    }

    /// Whether every part is here and has ended, so that the file's documents can be written.
    package var hasEnded: Bool { parts.allSatisfy { $0.outcome != .pending } && missingParts.isEmpty }

    /// The verdict on the parts that are here.
    package var verdictOnParts: FileVerdict { parts.map(\.verdict).max() ?? .whole }

    package var verdict: FileVerdict {
        // Only a first part that is done promises that the others exist, so that a repair brings them back.
        max(verdictOnParts, missingParts.isEmpty ? .whole : first?.outcome == .done ? .unfinished : .lacksPages)
    }

    /// Pending while the file is unfinished; otherwise the worst outcome of its parts.
    package var outcome: Outcome {
        guard verdict != .unfinished else { return .pending }
        return [.failed, .cancelled].first { outcome in parts.contains { $0.outcome == outcome } } ?? .done
    }

    /// Why the first part with the file's outcome has it.
    package var failure: Failure? {
        let outcome: Outcome = outcome
        return parts.first { $0.outcome == outcome && $0.failure != nil }?.failure
    }

    /// That of the first damaged part.
    package var damage: String? { parts.lazy.compactMap(\.damage).first?.text }
}

extension Record {
    /// The job as a part of its file.
    package var part: FilePart {
        var part = FilePart(pages: specification.pages, outcome: outcome)
        (part.failure, part.version) = (reason, specification.fingerprint?.version)
        part.damage = damage.map(JobDamage.init(stored:))
        (part.epoch, part.language) = (epoch, specification.language)
        return part
    }
}
