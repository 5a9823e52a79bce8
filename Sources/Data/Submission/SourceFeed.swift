// All that a submission names (arguments, standard input, a manifest) as one stream of entries.

package import ClusterModel
internal import Glibc

/// A file to submit.
package struct SourceEntry: Hashable, Sendable {
    /// An absolute path, or a URL that every node reads.
    package let source: SourceReference
    package let language: String?
    package let priority: Int?
    /// Nil if the source was not examined.
    package let fingerprint: SourceFingerprint?
    /// Nil unless a listing or an inventory has named it.
    package let storageClass: StorageClass?
    /// Whether it is an object whose name does not tell whether it is an image.
    package internal(set) var isUnidentified: Bool = false
    /// Its existing OCR.
    package var companion: Companion?
    /// See `Companion.terms`.
    package var terms: String = ""

    package init(
        source: SourceReference, language: String?, priority: Int?, fingerprint: SourceFingerprint?,
        storageClass: StorageClass? = nil
    ) {
        self.source = source
        self.language = language
        self.priority = priority
        self.fingerprint = fingerprint
        self.storageClass = storageClass
    }
}

/// What a feed gives out.
package enum FeedItem: Hashable, Sendable {
    case entry(SourceEntry)
    /// A file below a folder or prefix that is not an input, such as a text file beside the scans.
    case skipped(source: SourceReference, reason: String)
    /// An input that cannot be processed. `source` is a location ("/data/list.csv line 7") when the input itself is unknown.
    case failed(source: SourceReference, Failure)
    /// A problem that does not prevent an input from being processed.
    case note(String)

    /// The object whose first bytes must tell whether it is an input, if any.
    package var unidentified: SourceReference? {
        if case .entry(let entry) = self, entry.isUnidentified { entry.source } else { nil }
    }

    /// What such an object is, given its first bytes. One that cannot be read stays an input, so that its job says why.
    package func identified(by start: [UInt8]?) -> FeedItem {
        guard let source = unidentified, let reason = start.flatMap({ SkipReason.of(source.bytes, start: $0) }) else {
            return self
        }
        // Only the name tells what an archived object is.
        return .skipped(source: source, reason: start == [] ? SkipReason.noImageName : reason)
    }

    /// The same with the existing OCR of its image. Blocks.
    package func paired(by finder: inout CompanionFinder, in book: BookPages? = nil) -> FeedItem {
        guard case .entry(var entry) = self else { return self }
        entry.companion = finder.companion(of: entry.source, listed: book?.readings[entry.source] ?? [])
        entry.terms = book?.terms[entry.source] ?? ""
        return .entry(entry)
    }

    /// The input that becomes a job, if any.
    package var source: SourceReference? {
        switch self {
        case .entry(let entry): entry.source
        case .failed(let source, _): source
        case .skipped, .note: nil
        }
    }
}

/// Where the entries of a submission come from. Memory does not grow with their number.
package struct SourceFeed: Sendable {
    /// Sources as bytes; "-" is standard input.
    package var sources: [[UInt8]]
    /// Given out before the sources, without being examined.
    package var entries: [SourceEntry] = []
    /// Path or URL of the manifest.
    package var manifest: [UInt8]?
    /// Whether names on standard input end with NUL rather than with a line end.
    package var isNullSeparated: Bool
    package var rules: LanguageRules
    package var filter = SourceFilter()
    /// The pages of the manifest, if `checkManifest` has found it to be a METS file or a IIIF manifest.
    package var book: BookPages?
    package var finder = CompanionFinder()
    let remotes: any RemoteListing
    /// Absolute folder that relative sources start from.
    let base: [UInt8]
    /// What `checkStandardInput` has read already.
    var earlyInput: [UInt8]?

    /// - Throws: when the current directory is unknown, or a source is of a kind that this version does not read.
    package init(
        sources: [[UInt8]], manifest: [UInt8]?, isNullSeparated: Bool, rules: LanguageRules,
        remotes: any RemoteListing = NoRemoteListing(), base: [UInt8]? = nil
    ) throws(SubmissionError) {
        self.sources = sources
        self.manifest = manifest
        self.isNullSeparated = isNullSeparated
        self.rules = rules
        self.remotes = remotes
        self.base = if let base { base } else { try FileSystem.currentDirectory() }
        for source in sources {
            if source.isEmpty { throw SubmissionError("an empty SOURCE") }
            if let complaint = Self.complaint(aboutURL: SourceReference(bytes: source)) {
                throw SubmissionError("\(SourceReference(bytes: source).withoutSecrets.text): \(complaint)")
            }
        }
    }

    /// Whether reading this needs stores or web servers, as far as the command line tells.
    package static func isRemote(_ source: [UInt8]) -> Bool { SourceReference(bytes: source).remoteScheme != nil }

    /// Checks the manifest's beginning, so that a wrong one is refused before anything is submitted.
    ///
    /// - Returns: what a person should know about it and is no error.
    @discardableResult
    package mutating func checkManifest() throws(SubmissionError) -> [String] {
        guard let manifest else {
            guard filter.fileGroup == nil else {
                throw SubmissionError("--file-group applies to a METS file", hint: "pass one with --manifest")
            }
            return []
        }
        var notes: [String] = []
        var found: BookPages?
        try withManifest(manifest) { (source, name) throws(SubmissionError) in
            if try Manifest.inventory(&source, name: name) != nil { return }
            found = try pages(&source, of: manifest)
            if let found {
                if !found.hasFileGroups { try found.requireImages() }
                return
            }
            try Manifest.read(source, name: name, note: { notes.append($0) }) { _ in false }
        }
        book = found
        return notes
    }

    /// A source as a command line names it, as the cluster knows it: an absolute path, or a URL as it is.
    package static func absolute(_ given: [UInt8]) throws(SubmissionError) -> [UInt8] {
        if isRemote(given) { return given }
        if let path = path(ofURL: given) { return path }
        return RawPath.absolute(given, base: try FileSystem.currentDirectory())
    }

    /// Reads the text form of a name that is not UTF-8, as every command prints it. Nil for any other name.
    static func path(ofURL name: [UInt8]) -> [UInt8]? {
        name.starts(with: "file:///".utf8) ? SourceReference(text: String(decoding: name, as: UTF8.self)).bytes : nil
    }

    /// Calls `body` with everything that is found, in order; it returns false to end.
    ///
    /// - Returns: a warning for each pattern that applied to nothing.
    @discardableResult
    package func read(_ body: (FeedItem) -> Bool) throws(SubmissionError) -> [String] {
        var unused: [PatternOption] = filter.options + rules.options
        var hasReadAll: Bool = false
        // These wait for each other, so that their requests run at the same time.
        var objects: [FeedItem] = []
        func identify() throws(SubmissionError) -> Bool {
            defer { objects = [] }
            let starts: [[UInt8]?] = try remotes.beginnings(of: objects.compactMap(\.unidentified))
            return zip(objects, starts).allSatisfy { body($0.identified(by: $1)) }
        }
        var (problem, finder): (SubmissionError?, CompanionFinder) = (nil, finder)
        try readAll { found in
            unused.removeAll { $0.applies(found) }
            let item: FeedItem = filter.applied(to: found).paired(by: &finder, in: book)
            guard item.unidentified != nil else {
                hasReadAll = body(item)
                return hasReadAll
            }
            objects.append(item)
            do throws(SubmissionError) {
                hasReadAll = objects.count < Limits.lookupCount ? true : try identify()
            } catch {
                (problem, hasReadAll) = (error, false)
            }
            return hasReadAll
        }
        if let problem { throw problem }
        if hasReadAll, !objects.isEmpty { hasReadAll = try identify() }
        return hasReadAll ? unused.map(\.warning) : []
    }

    /// A warning for each named folder without scans, unless it is the only source and so fails the submission. Blocks.
    package func folderWarnings() -> [String] {
        guard sources.count > 1 || manifest != nil else { return [] }
        return sources.filter { !Self.isRemote($0) }.compactMap {
            Self.warning(about: RawPath.absolute($0, base: base))
        }
    }

    private static func warning(about folder: [UInt8]) -> String? {
        FolderFacts.lacksScans(folder)
            ? "the folder \(SourceReference(bytes: folder).text) has no scans; is it mounted?" : nil
    }

    private func readAll(_ body: (FeedItem) -> Bool) throws(SubmissionError) {
        guard entries.allSatisfy({ body(.entry($0)) }) else { return }
        var rest = sources[...]
        while let source = rest.first {
            let prefixes = rest.prefix { SourceReference(bytes: $0).isInBucket }
            rest.removeFirst(max(prefixes.count, 1))
            let goesOn: Bool =
                if !prefixes.isEmpty {
                    try list(prefixes.map { SourceReference(bytes: $0) }, body)
                } else if source == [UInt8(ascii: "-")] {
                    try readStandardInput(body)
                } else {
                    give(source, base: base, body)
                }
            if !goesOn { return }
        }
        if let manifest { try readManifest(manifest, body) }
    }

    /// Gives out one named source, or what is below it.
    ///
    /// - Parameter listed: what a list says of it; nil for one that was named by itself.
    func give(
        _ given: [UInt8], base: [UInt8], listed: ListedSource? = nil, walksDirectories: Bool = true,
        _ body: (FeedItem) -> Bool
    ) -> Bool {
        let (language, priority) = (listed?.language, listed?.priority)
        func fail(_ path: [UInt8], _ code: Failure.Code, _ reason: String) -> Bool {
            body(.failed(source: SourceReference(bytes: path), Failure(code, reason)))
        }
        if Self.isRemote(given) {
            return giveRemote(SourceReference(bytes: given), language: language, priority: priority, body)
        }
        if let complaint = Self.complaint(aboutURL: SourceReference(bytes: given)) {
            return fail(Array(given.prefix { $0 != UInt8(ascii: "?") }), .sourceUnreadable, complaint)
        }
        let named: [UInt8] = Self.path(ofURL: given) ?? given
        if named.contains(0) { return fail(given, .sourceMissing, "a name cannot contain a NUL byte") }
        var path = RawPath.absolute(named, base: base)
        var found: FileFacts? = FileFacts.examine(at: path, followLinks: true)
        let failure: CInt = errno
        if found == nil, let listed {
            for form in ListedName.otherForms(of: named, wholeLine: listed.wholeLine) where found == nil {
                let other = RawPath.absolute(form, base: base)
                found = FileFacts.examine(at: other, followLinks: true)
                if found != nil { path = other }
            }
        }
        guard let facts = found else {
            let explanation = listed.flatMap { _ in failure == ENOENT ? ListedName.explanation(for: named) : nil }
            return fail(
                path, [ENOENT, ENOTDIR].contains(failure) ? .sourceMissing : .sourceUnreadable,
                FileSystem.reason(failure) + (explanation.map { " (\($0))" } ?? ""))
        }
        switch facts.kind {
        case .directory where walksDirectories:
            if listed != nil, let text = Self.warning(about: path), !body(.note(text)) { return false }
            return DirectoryWalk.walk(path) { found in
                switch found {
                case .skipped(let path, let reason):
                    body(.skipped(source: SourceReference(bytes: path), reason: reason))
                case .unreadable(let path, let reason, _): fail(path, .sourceUnreadable, reason)
                case .file(let path, let fingerprint):
                    body(.entry(entry(path, fingerprint, language: language, priority: priority)))
                }
            }
        case .directory:
            return fail(path, .notARegularFile, "is a directory")
        case .symbolicLink, .other:
            return fail(path, .notARegularFile, "not a regular file")
        case .regular:
            guard facts.isReadableByAll || CPath.with(path, { access($0, R_OK) }) == 0 else {
                return fail(path, .sourceUnreadable, FileSystem.reason(errno))
            }
            guard !isBookManifest(path) else {
                return fail(
                    path, .unsupportedFormat,
                    "a METS file or IIIF manifest, of which a command takes one; submit each with --manifest")
            }
            return body(.entry(entry(path, facts.fingerprint, language: language, priority: priority)))
        }
    }

    func entry(_ path: [UInt8], _ fingerprint: SourceFingerprint?, language: String?, priority: Int?) -> SourceEntry {
        SourceEntry(
            source: SourceReference(bytes: path), language: language ?? rules.language(for: path), priority: priority,
            fingerprint: fingerprint)
    }
}
