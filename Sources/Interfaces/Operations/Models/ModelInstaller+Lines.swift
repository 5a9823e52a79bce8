// `node models install lines` and `handwriting`, which are two sizes of one folder (docs/guides/models.md).
//
// Invariant: an installation keeps the detector and the word lists of the one that it replaces.

import ClusterModel
import OCR
import OCRClient
import Results
import SystemPackage
import SystemSupport
import WorkerPool

extension ModelInstaller {
    /// Files by their installed names.
    typealias Contents = [String: [UInt8]]

    /// The paths of the files of `--from`, relative to it.
    private struct LocalFiles {
        var all: [String] = []
        var runtime: String?
        var recogniser: String?
        var detector: String?
    }

    /// A cache of Hugging Face has its files three folders down.
    private static let folderDepth: Int = 3
    private static let entryLimit: Int = 100_000

    /// Returns what was installed, and where.
    func installLineModel(addingHandwriting: Bool, languages: [String]) async throws -> String {
        let local: LocalFiles = try await localFiles(forHandwriting: addingHandwriting)
        let summary: String = try await staged(in: locations.installDirectory, keeping: LineModelFiles.name) {
            staging in
            let present: LineModelFiles? = await disk.run { locations.lineModel }
            var files: Contents = [:]
            if addingHandwriting || present?.readsHandwriting == true {
                files = try await keptFiles(of: present)
                if addingHandwriting {
                    try await addWordLists(of: languages, among: local.all, to: &files)
                } else {
                    context.report(.note("handwriting stays installed, and uses the same recognition model"))
                }
                let published: ModelDownload = PublishedModel.detector.files(context.environment).network
                if let detector = local.detector {
                    files[LineModelFiles.detectorFile] = try await read(detector, like: published)
                } else if files[LineModelFiles.detectorFile] == nil {
                    files[LineModelFiles.detectorFile] = try await download(published)
                }
            }
            if local.recogniser != nil || files[LineModelFiles.modelFile] == nil {
                let isSmall: Bool = files[LineModelFiles.detectorFile] != nil
                (files[LineModelFiles.modelFile], files[LineModelFiles.charactersFile]) = try await recogniser(
                    local, published: isSmall ? .small : .tiny)
            }
            // `install lines` is also how the runtime is updated.
            if !addingHandwriting || local.runtime != nil || files[LineModelFiles.runtimeFile] == nil {
                files[LineModelFiles.runtimeFile] = try await runtimeLibrary(local.runtime)
            }
            context.report(.detail("reading a test line"))
            return try await disk.run { [files] in try publish(files, from: staging) }
        }
        return "\(summary) in \(locations.installDirectory)/\(LineModelFiles.name)"
    }

    /// Tests the files and makes them the installation. Returns what they are. Blocks.
    private func publish(_ files: Contents, from staging: ModelStaging) throws -> String {
        for (name, bytes) in files { try staging.write(bytes, as: name) }
        var workers: WorkerPoolConfiguration = workers
        workers.lineModel = { LineModelLocation(directory: staging.directory) }
        let summary: String = try passing("the line model") { () throws(Failure) in
            try ModelChecks.testLineModel(workers)
        }
        try staging.publish(as: LineModelFiles.name)
        guard let installed = LineModelFiles(directory: staging.directory), installed.readsHandwriting else {
            return summary
        }
        return "\(summary), and handwriting \(ModelChecks.wordLists(of: installed))"
    }

    /// What handwriting can use of an installation. If that fails its test, only its word lists, so that this repairs it.
    private func keptFiles(of present: LineModelFiles?) async throws -> Contents {
        guard let present else { return [:] }
        var names: [String] = present.wordLanguages.flatMap(Langdata.files)
        if await disk.run({ (try? ModelChecks.testLineModel(workers)) != nil }) {
            names.append(LineModelFiles.runtimeFile)
            // The recogniser of `lines` alone finds far fewer handwritten words.
            if present.readsHandwriting {
                names += [LineModelFiles.modelFile, LineModelFiles.charactersFile, LineModelFiles.detectorFile]
            }
        }
        var files: Contents = [:]
        for name in names where await disk.run({ FileStatus("\(present.directory)/\(name)") != nil }) {
            files[name] = try await read(name, in: present.directory)
        }
        return files
    }

    // MARK: The folder of --from

    private func localFiles(forHandwriting: Bool) async throws -> LocalFiles {
        guard let folder else { return LocalFiles() }
        let depth: Int = forHandwriting ? Self.folderDepth : 0
        var local = LocalFiles(all: try await reading(folder) { try Self.paths(in: folder, depth: depth) })
        let parent: String = Self.name(of: folder)
        let models: [String: [String]] = Dictionary(grouping: local.all.filter { $0.hasSuffix(".onnx") }) {
            forHandwriting ? Self.role(ofModel: "\(parent)/\($0)") : "rec"
        }
        let isSmall: (String) -> Bool = { forHandwriting && $0.contains("PP-OCRv6") && $0.contains("_small") }
        local.recogniser = try choose(
            "recognition model", from: models["rec"] ?? [],
            preferring: [{ $0 == LineModelFiles.modelFile }, isSmall, { $0.contains("_rec") }])
        local.detector = try choose(
            "detector", from: models["det"] ?? [], preferring: [{ $0 == LineModelFiles.detectorFile }, isSmall])
        local.runtime = try choose(
            "runtime",
            from: local.all.filter { path in
                let name: String = Self.name(of: path)
                return name.hasPrefix(LineModelFiles.runtimeFile)
                    || name.hasPrefix("onnxruntime-") && name.hasSuffix(".whl")
            },
            preferring: [ModelDownload.runtime.name, LineModelFiles.runtimeFile].map { name in
                { Self.name(of: $0) == name }
            })
        let hasLists: Bool = forHandwriting && local.all.contains { $0.contains(LineModelFiles.wordsSuffix) }
        guard hasLists || local.recogniser != nil || local.detector != nil || local.runtime != nil else {
            throw OperationError(
                "\(folder) has neither a model nor a runtime\(forHandwriting ? " nor a word list" : "")",
                hint: "it needs inference.onnx with inference.yml, and the onnxruntime wheel or libonnxruntime.so")
        }
        return local
    }

    /// The visible entries of a folder and of so many levels below it, the shallowest first. Blocks.
    private static func paths(in folder: String, depth: Int) throws -> [String] {
        var level: [String] = try Files.names(in: folder).sorted()
        var paths: [String] = level
        for _ in 0..<depth {
            level = try level.filter { !name(of: $0).hasPrefix(".") }.flatMap { path -> [String] in
                let inner: [String] = ((try? Files.names(in: "\(folder)/\(path)")) ?? []).sorted().map {
                    "\(path)/\($0)"
                }
                paths += inner
                guard paths.count > entryLimit else { return inner }
                throw OperationError("\(folder) has over \(entryLimit) files", hint: "name the folder of the models")
            }
        }
        return paths.filter { !name(of: $0).hasPrefix(".") }
    }

    /// "det", "rec" or "cls", as PaddleOCR abbreviates them: whichever a path names last, or else "rec".
    private static func role(ofModel path: String) -> String {
        let roles: Set<Substring> = ["det", "detector", "detection", "rec", "recognition", "cls"]
        return String(path.lowercased().split { !$0.isLetter }.last(where: roles.contains)?.prefix(3) ?? "rec")
    }

    /// The last component of a path.
    static func name(of path: String) -> String { FilePath(path).lastComponent?.string ?? "" }

    /// The only candidate, or the only one of the first preference that has one; nil without candidates.
    private func choose(_ what: String, from candidates: [String], preferring preferences: [(String) -> Bool]) throws
        -> String?
    {
        guard candidates.count > 1 else { return candidates.first }
        if let chosen = preferences.map({ candidates.filter($0) }).first(where: { $0.count == 1 }) { return chosen[0] }
        throw OperationError(
            "\(folder ?? "") has more than one \(what): \(candidates.joined(separator: ", "))",
            hint: "keep only one there")
    }

    // MARK: Files

    /// Reads a model of `--from`, and says so if it is not the published one.
    private func read(_ path: String, like published: ModelDownload) async throws -> [UInt8] {
        let model: [UInt8] = try await read(path)
        if case let sha256 = StreamDigest.sha256(of: model), sha256 != published.sha256 {
            context.report(.note("\(path) is not the published PP-OCRv6 model; its SHA-256 is \(sha256)"))
        }
        return model
    }

    /// The model, and its characters unless it has them itself.
    private func recogniser(_ local: LocalFiles, published: PublishedModel) async throws -> ([UInt8]?, [UInt8]?) {
        let (network, description) = published.files(context.environment)
        guard let path = local.recogniser else {
            return (try await download(network), try CharacterList.lines(fromYAML: await download(description)))
        }
        let model: [UInt8] = try await read(path, like: network)
        let parent = String(path.dropLast(Self.name(of: path).count))
        if local.all.contains(parent + description.name) {
            return (model, try CharacterList.lines(fromYAML: await read(parent + description.name)))
        }
        guard local.all.contains(parent + LineModelFiles.charactersFile) else { return (model, nil) }
        return (model, try await read(parent + LineModelFiles.charactersFile))
    }

    private func runtimeLibrary(_ local: String?) async throws -> [UInt8] {
        let published: ModelDownload = .runtime
        let name: String = local.map(Self.name) ?? published.name
        let bytes: [UInt8] = if let local { try await read(local) } else { try await download(published) }
        if name != published.name {
            context.report(.note("\(name) is not the pinned wheel; its SHA-256 is \(StreamDigest.sha256(of: bytes))"))
        } else if local != nil {
            try published.verify(bytes)
        }
        guard name.hasSuffix(".whl") else { return bytes }
        return try await disk.run {
            do {
                return try bytes.withUnsafeBytes { try LineModelFiles.runtime(inWheel: $0) }
            } catch let failure as Failure {
                throw OperationError("\(name) cannot be used: \(failure.detail)", hint: "use \(published.name)")
            }
        }
    }
}
