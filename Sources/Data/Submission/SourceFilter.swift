// `--include`, `--exclude` and `--file-group`: which of the files that sources and lists name are wanted.

internal import ClusterModel

/// Shell patterns. One without a slash is compared with the file's name, any other with the end of its path.
package struct SourceFilter: Sendable {
    private struct Rule: Sendable {
        let pattern: ShellPattern
        let isOfName: Bool

        init(_ text: [UInt8]) {
            isOfName = !text.contains(RawPath.slash)
            let isWhole: Bool = text.first == RawPath.slash || SourceReference(bytes: text).remoteScheme != nil
            let start: [UInt8] = isOfName || isWhole ? [] : Array("*/".utf8)
            let end: [UInt8] = text.last == RawPath.slash ? Array("*".utf8) : []
            pattern = ShellPattern(bytes: start + text + end)
        }

        func applies(to item: FeedItem) -> Bool {
            if case .skipped(let source, _) = item { matches(source) } else { item.source.map(matches) ?? false }
        }

        func matches(_ source: SourceReference) -> Bool {
            let isWeb: Bool = source.remoteScheme != nil && !source.isInBucket
            let path: [UInt8] = isWeb ? Array(source.bytes.prefix { $0 != UInt8(ascii: "?") }) : source.bytes
            return pattern.matches(isOfName ? Array(RawPath.name(of: path)) : path)
        }
    }

    /// Patterns of both kinds together.
    package static let patternLimit: Int = 64

    /// The patterns as they were given.
    package let include: [[UInt8]]
    package let exclude: [[UInt8]]
    /// The `USE` or `ID` of the file group whose images a METS file stands for; nil takes the largest.
    package let fileGroup: String?
    private let including: [Rule]
    private let excluding: [Rule]

    package init(include: [[UInt8]] = [], exclude: [[UInt8]] = [], fileGroup: String? = nil) {
        self.fileGroup = fileGroup
        self.include = include
        self.exclude = exclude
        (including, excluding) = (include.map(Rule.init), exclude.map(Rule.init))
    }

    /// Whether it lets everything pass.
    package var isEmpty: Bool { include.isEmpty && exclude.isEmpty }

    var options: [PatternOption] {
        zip(include, including).map { PatternOption(flag: "--include", value: $0, applies: $1.applies) }
            + zip(exclude, excluding).map { PatternOption(flag: "--exclude", value: $0, applies: $1.applies) }
    }

    /// Whether `--include` names a file, which is then taken whatever its extension.
    func names(_ source: SourceReference) -> Bool { including.contains { $0.matches(source) } }

    /// The item, or the note that it was left out. Only `--exclude` hides a failure: an unreadable folder may hold what
    /// `--include` asks for.
    func applied(to item: FeedItem) -> FeedItem {
        let source: SourceReference
        switch item {
        case .skipped, .note: return item
        case .failed(let failed, _): source = failed
        case .entry(let entry):
            source = entry.source
            if !including.isEmpty, !names(source) {
                return .skipped(source: source.withoutSecrets, reason: SkipReason.filtered)
            }
        }
        return excluding.contains { $0.matches(source) }
            ? .skipped(source: source.withoutSecrets, reason: SkipReason.filtered) : item
    }
}
