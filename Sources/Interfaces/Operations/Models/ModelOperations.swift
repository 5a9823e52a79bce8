// `node models`: lists and installs the line model and Tesseract's models (docs/guides/models.md). Needs no running node.

import ClusterConfiguration
import ClusterModel
import NodeEngine
import OCR
import OCRClient
import ObjectStorage
import SystemPackage
import SystemSupport
import WorkerPool

/// A set of models on this machine.
package struct InstalledModels: Sendable {
    /// "fast", "best", "lines" or "handwriting".
    package let name: String
    /// Nil if it is not installed.
    package let directory: String?
    /// Its languages, those of the word lists for handwriting, or the digest of the line model.
    package let models: [String]

    /// A sentence for each of `models` that cannot be loaded.
    package var defects: [String] {
        guard let directory, !Profile.lineModels.contains(name) else { return [] }
        return models.compactMap { InstalledLanguages.defect(of: $0, in: directory) }
    }
}

extension OperationContext {
    /// Whether every name in a specification is a language, or a model on this machine.
    package func knows(language: String) async -> Bool {
        let installed: [String] = ((try? await installedModels()) ?? []).flatMap(\.models)
        return (LanguageSpecification.written(language) ?? language).split(separator: "+").map(String.init).allSatisfy {
            $0 == LanguageSpecification.automatic || installed.contains($0) || LanguageWords.isModel($0)
                || LanguageWords.specification($0, installed: installed) != nil
        }
    }

    /// The standard models, tessdata_best, the line model and its files for handwriting.
    package func installedModels() async throws -> [InstalledModels] {
        let configuration: NodeConfiguration = try configuration()
        return try await BlockingQueue("models").run {
            let tessdata: String = try NodeSettings.tessdata(configuration)
            let optional: OptionalModels = NodeSettings.optionalModels(configuration, tessdata: tessdata)
            let sets: [InstalledModels] = [("fast", tessdata), ("best", optional.bestTessdata)].map { name, directory in
                InstalledModels(
                    name: name, directory: directory, models: directory.map(ModelDirectory.installed)?.sorted() ?? [])
            }
            let lines: LineModelFiles? = optional.lineModel
            let digests: [String] = (try? lines?.read().digest).map { [$0] } ?? []
            let handwriting: LineModelFiles? = lines?.readsHandwriting == true ? lines : nil
            return sets + [
                InstalledModels(name: LineModelFiles.name, directory: lines?.path, models: digests),
                InstalledModels(
                    name: Profile.handwritingModel, directory: handwriting?.path,
                    models: handwriting?.wordLanguages ?? []),
            ]
        }
    }

    /// Installs ONNX Runtime and the line model, or all that handwriting needs.
    ///
    /// - Parameters:
    ///   - name: one of `Profile.lineModels`.
    ///   - languages: whose word lists handwriting gets; empty for those of the installed models.
    ///   - folder: has some of the files; the rest is kept or downloaded.
    /// - Returns: what was installed, and where.
    package func installLineModel(_ name: String, languages: [String], from folder: String?) async throws -> String {
        let configuration: NodeConfiguration = try configuration()
        return try await installer(configuration, tessdata: NodeSettings.tessdata(configuration), from: folder)
            .installLineModel(addingHandwriting: name == Profile.handwritingModel, languages: languages)
    }

    /// Installs models of tessdata_fast or tessdata_best, and those that they load.
    ///
    /// - Parameters:
    ///   - languages: empty for all in `folder`, or else for the configured language.
    ///   - folder: has the files; nil downloads them.
    /// - Returns: what was installed, and where.
    package func installModels(_ languages: [String], of set: Profile.ModelSet, from folder: String?) async throws
        -> String
    {
        let configuration: NodeConfiguration = try configuration()
        let target: TessdataTarget = try await BlockingQueue("models").run { try TessdataTarget(set, configuration) }
        return try await installer(configuration, tessdata: target.standard, from: folder)
            .install(languages, to: target)
    }

    private func installer(_ configuration: NodeConfiguration, tessdata: String, from folder: String?) throws
        -> ModelInstaller
    {
        ModelInstaller(
            context: self, folder: folder, defaultLanguage: configuration.ocr.language,
            locations: NodeSettings.optionalModels(configuration, tessdata: tessdata),
            workers: NodeSettings.workers(configuration, slotCount: 1, tessdata: tessdata),
            client: StoreClient(try StoreAccess.publicOptions(configuration, environment: environment)))
    }
}

/// What one `models install` works with.
struct ModelInstaller: Sendable {
    /// How many more models the requested ones may bring along.
    private static let dependencyLimit: Int = 64

    let context: OperationContext
    /// That of `--from`.
    let folder: String?
    let defaultLanguage: String
    let locations: OptionalModels
    let workers: WorkerPoolConfiguration
    let client: StoreClient
    let disk = BlockingQueue("install-models")

    // MARK: Tesseract's models

    func install(_ asked: [String], to target: TessdataTarget) async throws -> String {
        let requested: [String] = try await languages(asked)
        let languages: [String] = try await staged(in: target.directory) { staging in
            let languages: [String] = try await stage(requested, for: target, in: staging)
            try await disk.run {
                for language in languages {
                    try passing(Self.file(of: language)) { () throws(Failure) in
                        try test(language, of: target.set, in: staging.directory)
                    }
                }
            }
            let copies: [String] = try await copy(from: target.replaced, except: languages, to: staging)
            try await disk.run { for name in copies + languages { try staging.publish(file: Self.file(of: name)) } }
            return languages
        }
        if let replaced = target.replaced {
            let copy: String = "\(target.directory) now replaces \(replaced), whose models were copied"
            context.report(.note(copy + "; restart running nodes to use any but adapted models from it"))
        }
        return "\(languages.sorted().joined(separator: " ")) in \(target.directory)"
    }

    /// Writes the requested models and those that they load. Returns the names of all.
    private func stage(_ requested: [String], for target: TessdataTarget, in staging: ModelStaging) async throws
        -> [String]
    {
        var queue: [(language: String, user: String?)] = requested.map { ($0, nil) }
        var seen: Set<String> = Set(requested)
        var written: [String] = []
        while !queue.isEmpty {
            let (language, user) = queue.removeFirst()
            let bytes: [UInt8] = try await model(language, of: target.set, isOptional: user != nil)
            if let user, bytes.isEmpty {
                guard await disk.run({ !target.has(language) }) else { continue }
                let location: String = folder ?? "tessdata_\(target.set.rawValue)"
                context.report(.warning("\(user) also loads \(language), which \(location) lacks; it runs without it"))
                continue
            }
            let dependencies: [String] = try await disk.run {
                try staging.write(bytes, as: Self.file(of: language))
                return ModelDirectory.dependencies(of: language, in: staging.directory)
            }
            written.append(language)
            for name in dependencies where seen.insert(name).inserted { queue.append((name, language)) }
            guard seen.count <= requested.count + Self.dependencyLimit else {
                throw OperationError(
                    "these models load more than \(Self.dependencyLimit) others",
                    hint: "check tessedit_load_sublangs in \(Self.file(of: language))")
            }
        }
        return written
    }

    /// - Parameter isOptional: a model that does not exist is no error, and has no bytes.
    private func model(_ language: String, of set: Profile.ModelSet, isOptional: Bool) async throws -> [UInt8] {
        guard let folder else { return try await download(.tessdata(language, of: set), isOptional: isOptional) }
        let names: [String] = [language, ModelDirectory.publishedName(of: language)]
        let found: String? = await disk.run { names.first { ModelDirectory.facts(of: $0, in: folder) != nil } }
        return found == nil && isOptional ? [] : try await read(Self.file(of: found ?? language))
    }

    /// Stages the models of a directory. Returns their names.
    private func copy(from directory: String?, except newer: [String], to staging: ModelStaging) async throws
        -> [String]
    {
        guard let directory else { return [] }
        let names: [String] = await disk.run { ModelDirectory.all(in: directory).filter { !newer.contains($0) } }
        for file in names.map(Self.file) {
            let bytes: [UInt8] = try await read(file, in: directory)
            try await disk.run { try staging.write(bytes, as: file) }
        }
        return names
    }

    private static func file(of language: String) -> String {
        String(ModelDirectory.path(of: language, in: "").dropFirst())
    }

    func languages(_ asked: [String]) async throws -> [String] {
        var specifications: [String] = asked.isEmpty ? [defaultLanguage] : asked
        if asked.isEmpty, let folder { specifications = await disk.run { ModelDirectory.all(in: folder) } }
        var languages: Set<String> = []
        for specification in specifications {
            guard let names = LanguageSpecification.names(in: specification) else {
                throw OperationError.badUsage(
                    "'\(specification)' is not the name of a model, such as deu or script/Fraktur")
            }
            languages.formUnion(names.filter { $0 != LanguageSpecification.automatic })
        }
        guard !languages.isEmpty else {
            throw OperationError(
                folder.map { "\($0) has no *.traineddata files" } ?? "no language is configured",
                hint: "name the languages, for example: node models install fast deu eng")
        }
        return languages.sorted()
    }

    private func test(_ language: String, of set: Profile.ModelSet, in directory: String) throws(Failure) {
        guard ModelDirectory.isComplete(language, in: directory) else {
            throw Failure(.languageUnavailable, "it is truncated, or not a Tesseract model")
        }
        // The orientation model reads no text.
        guard ModelDirectory.installed(in: directory).contains(language) else { return }
        var workers: WorkerPoolConfiguration = workers
        if set == .best { workers.bestTessdata = { directory } } else { workers.tessdata = directory }
        _ = try ModelTest(language: language, profile: Profile(models: set)).result(workers)
    }

    // MARK: All models

    func staged<Value>(
        in destination: String, keeping link: String? = nil, _ body: (ModelStaging) async throws -> Value
    ) async throws -> Value {
        let staging: ModelStaging = try await disk.run { try ModelStaging(in: destination) }
        let result: Result<Value, any Error>
        do { result = .success(try await body(staging)) } catch { result = .failure(error) }
        await disk.run { staging.clean(keeping: link) }
        return try result.get()
    }

    func passing<Value>(_ what: String, _ test: () throws(Failure) -> Value) throws -> Value {
        do {
            return try test()
        } catch {
            throw OperationError(
                "\(what) failed its test: \(error.detail)", hint: "nothing was installed; see docs/guides/models.md")
        }
    }

    func download(_ file: ModelDownload, isOptional: Bool = false) async throws -> [UInt8] {
        context.report(.detail("downloading \(SourceReference(path: file.url).withoutSecrets.text)"))
        return try await file.fetch(with: client, isOptional: isOptional)
    }

    func read(_ name: String, in directory: String? = nil) async throws -> [UInt8] {
        let path: String = "\(directory ?? folder ?? ".")/\(name)"
        return try await reading(path) {
            let bytes: [UInt8] = try Files.read(path, upTo: LineModelFiles.byteLimit + 1, options: .nonBlocking)
            guard bytes.count <= LineModelFiles.byteLimit else { throw Errno.fileTooLarge }
            return bytes
        }
    }

    func reading<Value: Sendable>(_ path: String, _ body: @escaping @Sendable () throws -> Value) async throws
        -> Value
    {
        do {
            return try await disk.run(body)
        } catch let error as Errno {
            throw OperationError("\(path) cannot be read: \(error.reason)", hint: "check the directory of --from")
        }
    }
}
