// From a configuration to the settings of a node's parts.

import CloudMetadata
import ClusterConfiguration
import ClusterModel
import NodeSupport
import OCR
import OCRClient
import Readers
import WorkerPool

/// Settings that `start`, `plan` and `doctor` derive alike.
package enum NodeSettings {
    /// By the wall clock, a page may take this many times its CPU time.
    private static let wallFactor: Int = 10

    /// The configuration of a pool of workers.
    package static func workers(
        _ configuration: NodeConfiguration, slotCount: Int, tessdata: String, share: MachineShare = .current()
    ) -> WorkerPoolConfiguration {
        var workers = WorkerPoolConfiguration(slots: slotCount, tessdata: tessdata)
        let models: OptionalModels = optionalModels(configuration, tessdata: tessdata)
        workers.latestTessdata = { try? Self.tessdata(configuration) }
        workers.bestTessdata = { models.bestTessdata }
        workers.lineModel = {
            models.lineModel.map {
                LineModelLocation(directory: $0.directory, revision: $0.hashValue, names: $0.modelNames)
            }
        }
        workers.sandbox = configuration.worker.sandbox == .on ? .enforced : .off
        if configuration.ocr.engine == .library { workers.fastEngineOff = "the configuration says so" }
        workers.cachedSelfTests = { FastEngine.cachedSelfTests() }
        workers.cacheSelfTest = { FastEngine.cache(selfTest: $0) }
        workers.niceness = configuration.worker.nice
        let fitting = share.workerAddressSpace(
            slotCount: slotCount, prefetchByteCount: configuration.worker.prefetchByteCount)
        workers.memoryLimitBytes = UInt64(min(configuration.worker.memoryByteCount, fitting ?? .max))
        workers.hardDeadline = configuration.limits.pageTimeout
        workers.wallDeadline = configuration.limits.pageTimeout * wallFactor
        // The recogniser is asked to stop a little before it is killed.
        workers.softDeadline = configuration.limits.pageTimeout * 17 / 18
        workers.cpuLimit = .seconds(configuration.worker.cpuSecondsPerPage)
        workers.recycleAfterJobs = configuration.worker.recycleJobs
        workers.recycleRSSBytes = configuration.worker.recycleResidentByteCount
        workers.limits = RecognitionLimits(
            maximumPixels: configuration.limits.maxPixels, maximumBytes: configuration.limits.maxByteCount,
            maximumPages: configuration.limits.maxPages)
        workers.pictureSidePixels = configuration.readers.filter { !$0.value.url.isEmpty }.mapValues {
            ReaderSettings.dialect($0).imageSidePixels
        }
        return workers
    }

    /// Where the line model and tessdata_best are looked for.
    package static func optionalModels(_ configuration: NodeConfiguration, tessdata: String) -> OptionalModels {
        OptionalModels(
            directory: configuration.ocr.modelDirectory, best: configuration.ocr.bestTessdata, tessdata: tessdata)
    }

    /// Where to listen for notices of the machine's cloud; nil for nowhere. Throws `OperationError`.
    package static func cloud(
        _ settings: NodeConfiguration.CloudService, environment: [String: String], machine: MachineIdentity
    ) throws -> CloudSettings? {
        var provider = settings.provider
        if let named = environment["NODE_CLOUD_PROVIDER"], !named.isEmpty {
            guard let known = NodeConfiguration.CloudService.Provider(rawValue: named) else {
                let names = NodeConfiguration.CloudService.Provider.allCases.map(\.rawValue).joined(separator: ", ")
                throw OperationError(
                    "NODE_CLOUD_PROVIDER '\(named)' is not a known cloud provider", hint: "expected one of \(names)",
                    kind: .configuration)
            }
            provider = known
        }
        let endpoint = settings.metadataEndpoint.isEmpty ? nil : settings.metadataEndpoint
        guard provider != .none else { return nil }
        // `auto` names no cloud, so the machine decides.
        let cloud = Cloud(rawValue: provider.rawValue)
        guard let metadata = MetadataEndpoint.find(named: cloud, endpoint: endpoint, machine: machine) else {
            guard let endpoint else { return nil }
            throw OperationError(
                "[cloud] metadata_endpoint is \(endpoint), but no cloud provider was detected",
                hint: "set provider = \"ec2\", \"gcp\" or \"azure\"", kind: .configuration)
        }
        return CloudSettings(metadata: metadata, poll: settings.poll, margin: settings.margin)
    }

    /// The directory of the installed models. Throws where there is none.
    package static func tessdata(_ configuration: NodeConfiguration) throws -> String {
        let configured: String = configuration.ocr.tessdata
        let directory: String? = configured.isEmpty ? nil : configured
        let own: [String] = OptionalModels.ownTessdata(directory: configuration.ocr.modelDirectory)
        guard let found = ModelDirectory.locate(configured: directory, own: own) else {
            throw OperationError(
                "no Tesseract models were found", hint: ModelDirectory.installHint(for: ["eng"], in: directory),
                kind: .configuration)
        }
        return found
    }
}

extension NodeConfiguration {
    /// Reads the file that `--config`, the environment or the usual paths name. Throws `OperationError`.
    package static func found(flag: String?, environment: [String: String]) throws -> NodeConfiguration {
        do { return try load(path: locate(flag: flag, environment: environment), environment: environment) } catch {
            throw OperationError(from: error)
        }
    }
}
