// The texts in a folder that `run` has written, for `search --from`.
//
// A run without the format `text` keeps each text in `.ocr-text`, so that nobody has to parse its other documents.

import ClusterModel
internal import Glibc
import SystemPackage
import SystemSupport

/// The text of each source in an output folder, as it is now. Calls block.
package struct FolderTexts: Sendable {
    /// One file, whose pages are separated by form feeds.
    package struct Text: Sendable {
        package let source: SourceReference
        /// Changes whenever the file does.
        package let name: String
        fileprivate let path: [UInt8]
        fileprivate let modelPath: String

        /// The document as the result of one job.
        package func record() throws(ExportError) -> ExportRecord {
            guard let file = try? FileDescriptor.open(bytes: path) else { throw .system("it cannot be opened") }
            defer { file.release() }
            guard let bytes = try? file.read(upTo: Limits.segmentByteCount + 1), bytes.count <= Limits.segmentByteCount
            else { throw ExportError("it is unreadable or too large") }
            var pages: [PageResult] = bytes.split(separator: 0x0C, omittingEmptySubsequences: false).map {
                PageResult(
                    text: String(decoding: $0, as: UTF8.self), confidence: nil, wordCount: 0, width: 0, height: 0,
                    dpi: 0,
                    rotationDegrees: 0, isBlank: false)
            }
            FolderModels.restore(&pages, from: modelPath)
            let result = JobResult(
                pages: pages, sourceSHA256: [], engine: "", models: "", profileDigest: "",
                node: NodeID(Bits128(high: 0, low: 0)), milliseconds: 0)
            return ExportRecord(
                job: "", source: source, batch: "", outcome: .done, language: "", attempts: 0, result: result)
        }
    }

    static let hiddenFolder: String = ".ocr-text"

    package private(set) var texts: [Text] = []
    /// Why these may not be the texts of all sources.
    package private(set) var problem: String?

    /// The path of a source's hidden text, or of its page models, within the output folder.
    static func hiddenFile(of source: SourceReference, in hidden: String = hiddenFolder) -> String {
        "\(hidden)/.\(String(InventoryHash.of(source.bytes), radix: 16))"
    }

    /// Removes the hidden files of the sources that have no document any more.
    static func removeHiddenFiles(in folder: [UInt8], except sources: some Collection<SourceReference>) {
        let root = String(decoding: folder, as: UTF8.self)
        for hidden in [hiddenFolder, FolderModels.hiddenFolder] {
            guard FileStatus(folder + "/\(hidden)".utf8, followsLinks: false)?.isFolder == true,
                let names = try? Files.names(in: "\(root)/\(hidden)")
            else { continue }
            for path in Set(names.map { "\(hidden)/\($0)" }).subtracting(sources.map { hiddenFile(of: $0, in: hidden) })
            {
                unlink("\(root)/\(path)")
            }
        }
    }

    /// Whether `run` has written to a folder.
    package static func isOfRun(_ folder: [UInt8]) -> Bool {
        ["/.ocr-documents", "/.ocr-sources"].contains { FileStatus(folder + $0.utf8) != nil }
    }

    /// Reads the records of a folder that `run` has written.
    package init(in folder: String) throws(ExportError) {
        let root: [UInt8] = Array((folder + "/").utf8)
        var documents: [SourceReference: [UInt8]] = [:]
        for (document, origin) in try DocumentOrigins(in: Array(folder.utf8)).byDocument
        where documents[origin.source] == nil || Self.isText(document) {
            documents[origin.source] = document
        }
        let hasHidden: Bool = FileStatus("\(folder)/\(Self.hiddenFolder)") != nil
        for (source, document) in documents {
            let hidden: [[UInt8]] = hasHidden ? [Array(Self.hiddenFile(of: source).utf8)] : []
            var status = stat()
            let file: [UInt8]? = (hidden + (Self.isText(document) ? [document] : [])).first {
                CPath.with(root + $0) { stat($0, &status) } == 0 && status.st_mode & S_IFMT == S_IFREG
            }
            guard let file else {
                problem = "\(folder) lacks the text of \(source.text)"
                continue
            }
            // Every write and every rename sets the change time, and nobody can set it back.
            var version: String = "\(status.st_size) bytes, \(status.st_ctim.tv_sec).\(status.st_ctim.tv_nsec)"
            let models: String = "\(folder)/\(Self.hiddenFile(of: source, in: FolderModels.hiddenFolder))"
            if stat(models, &status) == 0 { version += ", \(status.st_ctim.tv_sec).\(status.st_ctim.tv_nsec)" }
            texts.append(
                Text(
                    source: source, name: "the text of \(source.text) (\(version))", path: root + file,
                    modelPath: models))
        }
        // Equal ranks are ordered by arrival in the index.
        texts.sort { $1.source.bytes.lexicographicallyPrecedes($0.source.bytes) }
        if FileStatus(folder + "/.ocr-sources") == nil { problem = "\(folder) has no record of its documents" }
        if FileStatus(folder + "/.ocr-unfinished") != nil { problem = "the run that writes \(folder) has not finished" }
        problem = try UnfinishedRuns(in: Array(folder.utf8)).problem ?? problem
    }

    static func isText(_ document: [UInt8]) -> Bool {
        document.suffix(TreeKind.text.ending.utf8.count).elementsEqual(TreeKind.text.ending.utf8)
    }
}
