// Sources in lists: a manifest, names on standard input.

internal import ClusterModel
internal import Glibc
internal import PageFormats
internal import SystemSupport

extension SourceFeed {
    /// Longest name on standard input: that of the longest source, each byte percent-encoded.
    private static let lineByteLimit = Limits.sourceByteCount * 3 + 16

    // MARK: Manifest

    /// Gives out what a manifest names.
    func readManifest(_ manifest: [UInt8], _ body: (FeedItem) -> Bool) throws(SubmissionError) {
        let isRemote = Self.isRemote(manifest)
        let location =
            isRemote ? SourceReference(bytes: manifest).withoutSecrets.bytes : RawPath.absolute(manifest, base: base)
        let (folder, name) = (ManifestLocation(manifest, base: base).folder, Self.name(ofManifest: manifest))
        func take(_ entry: ManifestEntry) -> Bool {
            switch entry {
            case .broken(let line, let reason):
                let row = SourceReference(bytes: location + " line \(line)".utf8)
                return body(.failed(source: row, Failure(.sourceUnreadable, reason)))
            case .entry(let listed): return give(row: listed, of: name, in: folder, isRemote: isRemote, body)
            }
        }
        if let book {
            _ = book.entries.allSatisfy(take)
            return
        }
        try withManifest(manifest) { (source, name) throws(SubmissionError) in
            if let inventory = try Manifest.inventory(&source, name: name) {
                try read(inventory, body)
            } else if let book = try pages(&source, of: manifest) {
                try book.requireImages()
                _ = book.entries.allSatisfy(take)
            } else {
                try Manifest.read(source, name: name, body: take)
            }
        }
    }

    /// The pages of a METS file or a IIIF manifest; nil for another kind of list.
    func pages(_ source: inout ByteSource, of manifest: [UInt8]) throws(SubmissionError) -> BookPages? {
        let (location, name) = (ManifestLocation(manifest, base: base), Self.name(ofManifest: manifest))
        return try BookManifest.read(&source, name: name, at: location, fileGroup: filter.fileGroup, remotes: remotes) {
            row in
            var source = SourceReference(bytes: row)
            let listed = ListedSource(source: row, language: nil, priority: nil, line: 0)
            _ = give(row: listed, of: name, in: location.folder, isRemote: location.isRemote) { item in
                source = item.source ?? source
                return true
            }
            return source
        }
    }

    /// The IIIF manifest that `checkManifest` has found, and whose size it has bounded, for an export that describes the same
    /// book; nil for another kind of list. Blocks.
    package func iiifDocument() throws(SubmissionError) -> [UInt8]? {
        guard let manifest, book?.hasFileGroups == false else { return nil }
        return try withManifest(manifest, BookManifest.whole)
    }

    /// Whether a source is a METS file or a IIIF manifest. Reads it unless it is named like an image.
    package func isBookManifest(_ source: [UInt8]) -> Bool {
        let reference = SourceReference(bytes: source)
        guard !ImageFormat.hasExtension(reference.isPath ? source[...] : source.prefix { $0 != UInt8(ascii: "?") })
        else { return false }
        if reference.remoteScheme != nil {
            return (try? remotes.bytes(of: reference)).map(BookManifest.recognises) ?? false
        }
        // Reading a pipe would block, or consume it.
        let path: [UInt8] = RawPath.absolute(source, base: base)
        guard FileFacts.examine(at: path, followLinks: true)?.kind == .regular else { return false }
        let descriptor = ProtectedFiles.open(path, flags: O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return BookManifest.recognises(ByteSource(descriptor: descriptor, name: ""))
    }

    private static func name(ofManifest path: [UInt8]) -> String { SourceReference(bytes: path).withoutSecrets.text }

    /// Yields the input that one row of a manifest names. Its problems cite the row.
    private func give(
        row listed: ListedSource, of name: String, in folder: [UInt8], isRemote: Bool, _ body: (FeedItem) -> Bool
    ) -> Bool {
        func cited(_ text: String) -> String { "\(text) (\(name) line \(listed.line))" }
        func take(_ item: FeedItem) -> Bool {
            switch item {
            case .failed(let source, let failure):
                return body(.failed(source: source, Failure(failure.code, cited(failure.detail))))
            case .entry(let entry):
                // Under the file's own name, so that the corrected row restarts the same job.
                if let problem = listed.languageProblem {
                    return body(.failed(source: entry.source, Failure(.languageUnavailable, cited(problem))))
                }
                if let problem = listed.priorityProblem, !body(.note(cited(problem))) { return false }
                return body(item)
            case .skipped, .note: return body(item)
            }
        }
        let source = listed.source
        if isRemote, source.first != RawPath.slash, !source.starts(with: Array("file://".utf8)), !Self.isRemote(source)
        {
            return giveRemote(
                SourceReference(bytes: RawPath.join(folder, source)), language: listed.language,
                priority: listed.priority, take)
        }
        return give(source, base: folder, listed: listed, walksDirectories: false, take)
    }

    /// Opens a manifest and reads it as text.
    func withManifest<Value>(
        _ path: [UInt8], _ body: (inout ByteSource, String) throws(SubmissionError) -> Value
    ) throws(SubmissionError) -> Value {
        let name: String = Self.name(ofManifest: path)
        if Self.isRemote(path) {
            var source = try remotes.bytes(of: SourceReference(bytes: path)).text()
            return try body(&source, name)
        }
        let descriptor = ProtectedFiles.open(path, flags: O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw SubmissionError("the manifest \(name) cannot be opened: \(FileSystem.reason(errno))")
        }
        defer { close(descriptor) }
        var source = try ByteSource(descriptor: descriptor, name: "the manifest \(name)").text()
        return try body(&source, name)
    }

    // MARK: Standard input

    /// Gives out what standard input names, one source a line.
    func readStandardInput(_ body: (FeedItem) -> Bool) throws(SubmissionError) -> Bool {
        var early: [UInt8]? = earlyInput
        let source = ByteSource { () throws(SubmissionError) in
            if let piece = early.take() { return piece }
            return try Self.standardInput.read()
        }
        return try readNames(source, body)
    }

    private static var standardInput: ByteSource { ByteSource(descriptor: STDIN_FILENO, name: "standard input") }
    /// A producer that takes longer for its first bytes is checked once the submission has begun.
    private static let earlyInputMilliseconds: CInt = 200

    /// Checks the beginning of standard input, so that an image or a table is refused before a batch is created.
    package mutating func checkStandardInput() throws(SubmissionError) {
        var waiting = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        guard sources.contains([UInt8(ascii: "-")]), !isNullSeparated,
            poll(&waiting, 1, Self.earlyInputMilliseconds) > 0
        else { return }
        let piece: [UInt8] = try Self.standardInput.read()
        earlyInput = piece
        // The piece may end inside a compressed block or a line, which is not an error.
        guard var source = try? ByteSource(bytes: piece).text(),
            let (beginning, _) = try? source.beginning(limit: Self.lineByteLimit, until: { $0.contains(0x0A) }),
            beginning.contains(0x0A) || UnsupportedListFormat.kind(of: beginning) != nil
        else { return }
        try requireNames(beginning)
    }

    /// The same of any bytes.
    func readNames(_ given: ByteSource, _ body: (FeedItem) -> Bool) throws(SubmissionError) -> Bool {
        var source = given
        var separator: UInt8 = 0
        if !isNullSeparated {
            source = try source.text()
            separator = try lineEnd(&source)
        }
        return try RecordReader.read(source, separator: separator, limit: Self.lineByteLimit) {
            (record, number) throws(SubmissionError) in
            guard let record else {
                let inputLine = SourceReference(path: "/dev/stdin line \(number)")
                return body(
                    .failed(
                        source: inputLine, Failure(.sourceUnreadable, "longer than \(Self.lineByteLimit) bytes"))
                )
            }
            if record.isEmpty { return true }
            if isNullSeparated { return give(record, base: base, body) }
            let listed = ListedSource(source: record, language: nil, priority: nil, line: number)
            return give(ListedName.url(record) ?? record, base: base, listed: listed) { item in
                // A line of blanks may be a file's name; mostly it is an empty line.
                if case .failed = item, ListedName.trimmed(record).isEmpty { return true }
                return body(item)
            }
        }
    }

    /// What ends the lines of a list: LF, or CR alone where no LF is. Waits for no more than the first line.
    private func lineEnd(_ source: inout ByteSource) throws(SubmissionError) -> UInt8 {
        let (beginning, isAll) = try source.beginning(limit: Self.lineByteLimit) { $0.contains(0x0A) }
        try requireNames(beginning)
        guard !beginning.contains(0x0A), beginning.contains(0x0D) else { return 0x0A }
        // One name with a CR in it, and no line end.
        let isName = isAll && FileFacts.examine(at: RawPath.absolute(beginning, base: base), followLinks: true) != nil
        return isName ? 0x0A : 0x0D
    }

    private func requireNames(_ beginning: [UInt8]) throws(SubmissionError) {
        if let kind = UnsupportedListFormat.kind(of: beginning) {
            throw SubmissionError("standard input is \(kind.name), not a list of names", hint: kind.fix)
        }
        let firstLine = beginning.prefix { $0 != 0x0A && $0 != 0x0D }
        if isTable(Array(firstLine)) {
            throw SubmissionError(
                "standard input is a table: '\(LegacyText.text(firstLine))'",
                hint: "save it as a file and pass it with --manifest; here every line is one source")
        }
    }

    /// Whether a line is the header of a table, and no file's name.
    private func isTable(_ line: [UInt8]) -> Bool {
        guard !line.isEmpty, line.count <= Limits.sourceByteCount,
            let table = try? TableDialect(of: line, name: ""), table.columns.count > 1
        else { return false }
        return FileFacts.examine(at: RawPath.absolute(line, base: base), followLinks: true) == nil
    }
}
