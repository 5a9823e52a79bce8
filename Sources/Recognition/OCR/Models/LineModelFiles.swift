// The files of an installed line model (docs/guides/models.md).

import ClusterModel
import Crypto
import Glibc
import SystemSupport

/// A directory with ONNX Runtime and a PP-OCR recognition model, as it was when this value was made.
package struct LineModelFiles: Hashable, Sendable {
    /// Of its directory, in commands, and in the `models` of results.
    package static let name: String = "lines"
    package static let runtimeFile: String = "libonnxruntime.so"
    package static let modelFile: String = "inference.onnx"
    /// One character per line. A model with `character` metadata needs none.
    package static let charactersFile: String = "characters.txt"
    /// Finds the lines of a page. With it, the directory reads handwriting.
    package static let detectorFile: String = "detector.onnx"
    /// LANGUAGE and these name its words and its pairs of words, one entry per line, the most frequent first.
    package static let wordsSuffix: String = ".wordlist"
    package static let pairsSuffix: String = ".word.bigrams"
    /// The largest file that is read.
    package static let byteLimit: Int = 256 << 20

    /// The directory as it was named.
    package let path: String
    /// The same without symbolic links, so that a later installation does not change what it names.
    package let directory: String
    /// Whether it has `detectorFile`.
    package let readsHandwriting: Bool
    /// Those that have a word list, sorted.
    package let wordLanguages: [String]
    /// Of the files besides the runtime, the model and its characters.
    private let handwritingNames: [String]
    private let facts: [ModelFileInfo?]

    /// Nil unless the runtime and the model are there and readable.
    package init?(directory: String) {
        // The sandbox forbids readlink. A worker is given the resolved path.
        let resolved: String = ModelDirectory.resolved(directory) ?? directory
        guard [Self.runtimeFile, Self.modelFile].allSatisfy({ access("\(resolved)/\($0)", R_OK) == 0 })
        else { return nil }
        path = directory
        self.directory = resolved
        let names: [String] = ((try? Files.names(in: resolved)) ?? []).sorted()
        readsHandwriting = names.contains(Self.detectorFile)
        wordLanguages = names.filter { $0.hasSuffix(Self.wordsSuffix) }.map {
            String($0.dropLast(Self.wordsSuffix.count))
        }
        handwritingNames = names.filter {
            $0 == Self.detectorFile || $0.hasSuffix(Self.wordsSuffix) || $0.hasSuffix(Self.pairsSuffix)
        }
        facts = Self.paths(in: resolved, adding: handwritingNames).map(ModelDirectory.facts(ofPath:))
    }

    private static func paths(in directory: String, adding names: [String]) -> [String] {
        ([runtimeFile, modelFile, charactersFile] + names).map { "\(directory)/\($0)" }
    }

    /// Those of `Profile.lineModels` that it is.
    package var modelNames: [String] { readsHandwriting ? Profile.lineModels : [Profile.lineModel] }
    package var runtimePath: String { "\(directory)/\(Self.runtimeFile)" }
    package var modelPath: String { "\(directory)/\(Self.modelFile)" }

    /// The files that a sandbox must allow.
    package var readablePaths: [String] {
        [directory] + Self.paths(in: directory, adding: handwritingNames).compactMap(ModelDirectory.resolved)
    }

    /// The model and its characters, with the first 16 hexadecimal digits of the SHA-256 of all files but the runtime.
    ///
    /// - Throws: `languageUnavailable`.
    package func read() throws(Failure) -> (model: [UInt8], characters: [UInt8]?, digest: String) {
        let model: [UInt8] = try Self.contents(of: modelPath)
        let list: String = "\(directory)/\(Self.charactersFile)"
        let characters: [UInt8]? = access(list, F_OK) == 0 ? try Self.contents(of: list) : nil
        var hash = SHA256()
        for bytes in [model, characters ?? []] { bytes.withUnsafeBytes { hash.update(bufferPointer: $0) } }
        for name in handwritingNames { try contents(named: name)?.withUnsafeBytes { hash.update(bufferPointer: $0) } }
        return (model, characters, HexText.text(hash.finalize().prefix(8)))
    }

    /// The detector or a word list; nil if the directory lacks it.
    ///
    /// - Throws: `languageUnavailable`.
    package func contents(named name: String) throws(Failure) -> [UInt8]? {
        handwritingNames.contains(name) ? try Self.contents(of: "\(directory)/\(name)") : nil
    }

    private static func contents(of path: String) throws(Failure) -> [UInt8] {
        guard let facts = ModelDirectory.facts(ofPath: path), let file = fopen(path, "rbe") else {
            throw Failure(.languageUnavailable, "\(path) cannot be opened")
        }
        defer { fclose(file) }
        guard facts.byteCount <= byteLimit else {
            throw Failure(.languageUnavailable, "\(path) is larger than \(byteLimit >> 20) MiB")
        }
        var bytes = [UInt8](repeating: 0, count: Int(facts.byteCount))
        guard fread(&bytes, 1, bytes.count, file) == bytes.count else {
            throw Failure(.languageUnavailable, "\(path) cannot be read")
        }
        return bytes
    }

    /// The library in an ONNX Runtime wheel. A wheel is a ZIP file; this parses it outside the sandbox, as code to be run anyway.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    package static func runtime(inWheel wheel: UnsafeRawBufferPointer) throws(Failure) -> [UInt8] {
        let archive = try ArchiveReader(wheel, as: .zip)
        while let member = try archive.next() {
            guard member.name.hasPrefix("onnxruntime/capi/" + runtimeFile), !member.isLink else { continue }
            let library = MemberBytes()
            try archive.read(into: library, limit: byteLimit + 1)
            guard library.count <= byteLimit else { break }
            return withExtendedLifetime(library) { Array(library.bytes) }
        }
        throw Failure(.undecodable, "it has no \(runtimeFile) of at most \(byteLimit >> 20) MiB")
    }

    /// The content of an xz file.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    package static func unpacked(xz file: UnsafeRawBufferPointer) throws(Failure) -> [UInt8] {
        let (archive, content) = (try ArchiveReader(file, as: .xz), MemberBytes())
        if try archive.next() != nil { try archive.read(into: content, limit: byteLimit + 1) }
        guard content.count <= byteLimit else { throw Failure(.undecodable, "it has over \(byteLimit >> 20) MiB") }
        return withExtendedLifetime(content) { Array(content.bytes) }
    }
}
