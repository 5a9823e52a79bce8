// What the cluster records of a submit command: enough to recognise it, to show it, and to list its sources again.

import ClusterModel
import FoundationEssentials
import Reports
import Submission
import Wire

extension Ocr_V1_SubmitRecipe {
    /// Local paths whose folders are recorded, to tell whether another node sees the same files.
    private static let folderLimit: Int = 8
    /// Bytes of a command that its sources may take.
    private static let shownSourceByteLimit: Int = 512

    /// The recipe of a header.
    init(_ header: Ocr_V1_SubmitHeader, language: String, origin: NodeID) {
        self = header.recipe
        self.language = language
        (priority, namesQuality) = (header.priority, header.profile.namesQuality)
        self.origin = Data(origin.bits.bytes)
    }

    /// The equivalent of a watch.
    init(_ watch: Watch) {
        self.init()
        sources = [Data(watch.source.bytes)]
        languageRules = watch.languageRules.map { Data($0) }
        language = watch.language
        priority = Int32(clamping: watch.priority)
        origin = Data(watch.origin.bits.bytes)
        folders = watch.folder.map { [Ocr_V1_FolderMessage($0)] } ?? []
    }

    /// Whether some inputs are known only to the client, so that the first one identifies the submission.
    var isList: Bool { readsInput || omitsSources }

    /// Whether a node can find at least some of the inputs again.
    var isListable: Bool { !unspecified && !named.isEmpty }

    var originID: NodeID? { Bits128(bytes: [UInt8](origin)).map(NodeID.init) }

    /// The sources and the manifest.
    var named: [SourceReference] {
        (sources + (hasManifest ? [manifest] : [])).map { SourceReference(bytes: Array($0)) }
    }

    /// The local paths whose folders `folders` identifies.
    private var samplePaths: [[UInt8]] { named.filter(\.isPath).prefix(Self.folderLimit).map(\.bytes) }

    /// Which of the files that the sources name are wanted.
    var filter: SourceFilter {
        SourceFilter(
            include: include.map { Array($0) }, exclude: exclude.map { Array($0) },
            fileGroup: fileGroup.isEmpty ? nil : fileGroup)
    }

    var hasPaths: Bool { named.contains(where: \.isPath) }

    /// The S3 prefixes, which the cluster can list, and everything else, which the client must send.
    package var split: (prefixes: Ocr_V1_SubmitRecipe?, rest: Ocr_V1_SubmitRecipe?) {
        func isPrefix(_ source: Data) -> Bool { SourceReference(bytes: Array(source)).isInBucket }
        guard sources.contains(where: isPrefix) else { return (nil, self) }
        var prefixes = self
        prefixes.sources = sources.filter(isPrefix)
        prefixes.clearManifest()
        prefixes.readsInput = false
        var rest = self
        rest.sources = sources.filter { !isPrefix($0) }
        return (prefixes, rest.named.isEmpty && !rest.isList ? nil : rest)
    }

    /// The same for the same inputs in any order. Recognition options are left out: they do not change which jobs there are.
    /// - Parameter first: the first input of a list.
    package func id(first: Data? = nil) -> UInt64 {
        let head: [SourceReference] = first.map { [SourceReference(bytes: Array($0))] } ?? []
        let names: [[UInt8]] =
            (named.map(\.withoutSecrets).sorted() + head.map(\.withoutSecrets)).map(\.bytes)
            + include.map { Array("+".utf8) + $0 } + exclude.map { Array("-".utf8) + $0 }
        return Self.id(names.reduce(live ? 1 : 0) { InventoryHash.of($1, seed: $0) })
    }

    /// A hash as a submission's id, which is none of the reserved ones.
    static func id(_ hash: UInt64) -> UInt64 { max(hash, BatchRepair.id + 1) }

    /// Records the folders of the local sources as this node sees them. Blocks.
    mutating func noteFolders() {
        let found = samplePaths.compactMap { FolderFacts.identity(around: $0) }
        folders = found.count == samplePaths.count ? found.map { Ocr_V1_FolderMessage($0) } : []
    }

    /// Whether the local sources on `node` are those that were submitted. Blocks.
    func isVisible(on node: NodeID) -> Bool {
        if originID == node || !hasPaths { return true }
        return folders.count == samplePaths.count && displacedSource() == nil
    }

    /// The first local source whose folder is not the recorded one. Blocks.
    func displacedSource() -> SourceReference? {
        guard folders.count == samplePaths.count else { return nil }
        return zip(samplePaths, folders).first { path, folder in
            FolderFacts.identity(around: path)?
                .matches(FolderIdentity(number: folder.number, madeNanoseconds: folder.madeNanoseconds)) != true
        }.map { SourceReference(bytes: $0.0) }
    }

    /// The encoded recipe; without the sources if they do not fit into a record.
    package var bytes: [UInt8] {
        let whole = SubmissionCodec.bytes(self)
        guard whole.count > SubmissionRecord.recipeByteCount else { return whole }
        var short = self
        short.sources = []
        short.omitsSources = true
        return SubmissionCodec.bytes(short)
    }

    /// The command that submits the same inputs to `batch` again. The batch supplies its profile and sink.
    package func command(batch: String, beginning: [String] = ["node submit"]) -> String {
        func word(_ bytes: Data) -> String {
            ShellWord.quoted(SourceReference(bytes: Array(bytes)).withoutSecrets.text)
        }
        var words = beginning + ["--batch", ShellWord.quoted(batch), "--language", ShellWord.quoted(language)]
        words += languageRules.flatMap { ["--language-for", word($0)] }
        words += include.flatMap { ["--include", word($0)] } + exclude.flatMap { ["--exclude", word($0)] }
        if priority != 0 { words.append("--priority \(priority)") }
        if nullSeparated { words.append("--null") }
        if hasManifest { words += ["--manifest", word(manifest)] }
        if hasManifest, !fileGroup.isEmpty { words += ["--file-group", ShellWord.quoted(fileGroup)] }
        var room = Self.shownSourceByteLimit
        let shown = sources.prefix { source in
            room -= source.count + 3
            return room >= 0
        }
        words += shown.map(word)
        if shown.count < sources.count || omitsSources { words.append("… (all files as before)") }
        if live { words.append("--watch") }
        if readsInput { words.append("- (the same list on standard input)") }
        if unspecified, !readsInput { words.append("(with --manifest and --language-for as before)") }
        return words.joined(separator: " ")
    }
}

extension Ocr_V1_FolderMessage {
    fileprivate init(_ folder: FolderIdentity) {
        self.init()
        number = folder.number
        madeNanoseconds = folder.madeNanoseconds
    }
}
