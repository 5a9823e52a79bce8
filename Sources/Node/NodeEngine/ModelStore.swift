// The adapted models in a node's data directory (docs/internals/workers.md#adapted-models).
//
// Tesseract loads all models of a job from one directory, so the folder also has a link to each installed model.

import ClusterModel
import Glibc
import OCR
import Synchronization
import SystemPackage
import SystemSupport
import Wire
import WorkerPool

/// Stores and verifies model files, which only workers parse. Everything but `held` blocks.
package final class ModelStore: Sendable {
    private let workers: WorkerPoolConfiguration
    /// The state in which each file had its digest.
    private let verified: Mutex<[AdaptedModel: ModelFileInfo]> = Mutex([:])
    /// The state of the installed models' directory when it was linked. Its lock serialises all changes.
    private let linked: Mutex<ModelFileInfo?> = Mutex(nil)

    /// Call it before a worker starts: a sandbox admits only a folder that exists.
    package init(_ workers: WorkerPoolConfiguration) {
        self.workers = workers
        // `add` reports a folder that cannot be created.
        if let folder = workers.adaptedModels { try? Files.makeFolder(folder, permissions: 0o700) }
        refresh()
    }

    /// The models that workers can use.
    package var held: Set<AdaptedModel> { verified.withLock { Set($0.keys) } }

    /// Notices files that were added, deleted or damaged.
    package func refresh() {
        guard let folder = workers.adaptedModels else { return }
        linked.withLock { linked in
            let known = verified.withLock { $0 }
            var found: [AdaptedModel: ModelFileInfo] = [:]
            for model in ((try? Files.names(in: folder)) ?? []).compactMap(AdaptedModel.init(fileName:)) {
                let facts = ModelDirectory.facts(of: model.description, in: folder)
                if known[model] == facts || read(model) != nil { found[model] = facts }
            }
            if !found.isEmpty, case let installed = ModelDirectory.facts(ofPath: workers.tessdata),
                installed != linked || found != known
            {
                linked = link(into: folder) ? installed : nil
            }
            verified.withLock { $0 = found }
        }
    }

    /// Nil if the file is missing or damaged.
    package func read(_ model: AdaptedModel) -> ModelFile? {
        let bytes = workers.adaptedModels.flatMap {
            try? Files.read("\($0)/\(model.fileName)", upTo: AdaptedModel.byteLimit + 1)
        }
        let file = bytes.flatMap { ModelFile(model, $0) }
        if file == nil { verified.withLock { $0[model] = nil } }
        return file
    }

    /// Stores a model durably. At the limit, it replaces one that is not needed.
    package func add(_ file: ModelFile, keeping needed: [AdaptedModel]) throws {
        guard let folder = workers.adaptedModels else { throw OperationError("this node stores no models") }
        defer { refresh() }
        try linked.withLock { _ in
            guard read(file.model) == nil else { return }
            if held.count >= AdaptedModel.countLimit {
                guard let unused = held.subtracting(needed).min() else {
                    throw OperationError.refused(
                        "too-many-models", "the batches already use \(AdaptedModel.countLimit) adapted models",
                        hint: "remove finished ones with `node batch rm`")
                }
                unlink("\(folder)/\(unused.fileName)")
            }
            do throws(Errno) {
                try Files.makeFolder(folder, permissions: 0o700)
                try AtomicFile.replace("\(folder)/\(file.model.fileName)", with: file.bytes)
                try Files.synchroniseFolder(folder)
            } catch {
                throw OperationError("the model \(file.model) cannot be stored in \(folder): \(error.reason)")
            }
        }
    }

    /// Why a stored model fails the test page in a sandboxed worker; nil if it does not, or no worker starts.
    package func failure(of model: AdaptedModel) -> Failure? {
        let verdict = ModelTest(language: model.description, profile: .standard).run(workers)
        return if case .failed(let failure) = verdict { failure } else { nil }
    }

    /// Whether this machine has an installed model of a name, adapted or not.
    package func isInstalled(_ name: String) -> Bool { ModelDirectory.facts(of: name, in: directory(of: name)) != nil }

    /// The adapted model that is installed on this machine under a name.
    package func installed(_ name: String) throws -> ModelFile? { try Self.installed(name, in: directory(of: name)) }

    /// `adapt` may have installed its model in a directory that did not exist when the node started.
    private func directory(of name: String) -> String {
        workers.latestTessdata().flatMap { ModelProperties(of: name, in: $0)?.isAdapted == true ? $0 : nil }
            ?? workers.tessdata
    }

    /// The same for any directory. A file from a sink keeps the name that it had there.
    package static func installed(_ name: String, in directory: String) throws -> ModelFile? {
        guard ModelProperties(of: name, in: directory)?.isAdapted == true else { return nil }
        let path = ModelDirectory.path(of: name, in: directory)
        let bytes: [UInt8]
        do throws(Errno) { bytes = try Files.read(path, upTo: AdaptedModel.byteLimit + 1) } catch {
            throw OperationError("\(path) cannot be read: \(error.reason)")
        }
        guard let model = AdaptedModel(name) else { return try ModelFile(named: name, bytes) }
        return ModelFile(model, bytes)
    }

    /// Returns false if some link could not be made.
    private func link(into folder: String) -> Bool {
        guard let source = ModelDirectory.resolved(workers.tessdata), let names = try? Files.names(in: source) else {
            return false
        }
        let temporary = folder + "/.link"
        return names.filter { AdaptedModel(fileName: $0) == nil && !$0.hasPrefix(".") }.allSatisfy { name in
            unlink(temporary)
            return symlink("\(source)/\(name)", temporary) == 0 && rename(temporary, "\(folder)/\(name)") == 0
        }
    }
}
