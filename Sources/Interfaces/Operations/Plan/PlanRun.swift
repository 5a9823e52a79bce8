// Recognises a sample as a node would, and measures it.

import ClusterModel
import Dispatch
import FoundationEssentials
import NodeEngine
import ObjectStorage
import Readers
import Synchronization
import SystemSupport
import Wire
import WorkerPool

/// A recognition of a sample with one set of models.
final class PlanRun: Sendable {
    private struct State {
        /// By the position of the image.
        var measurements: [Int: PlanMeasurement] = [:]
        /// Languages that each slot has had.
        var loaded: [SlotIndex: Set<String>] = [:]
        /// The CPU time of each slot at the end of its last image.
        var cpuSeconds: [SlotIndex: Double] = [:]
    }

    private let images: [PlanImage]
    private let profile: Profile
    private let keepsTexts: Bool
    private let state = Mutex(State())
    private let finished = DispatchSemaphore(value: 0)
    private let progress: @Sendable (Int) -> Void

    /// - Parameter progress: told how many have ended; on the slots' threads.
    init(_ images: [PlanImage], profile: Profile, keepsTexts: Bool, progress: @escaping @Sendable (Int) -> Void) {
        self.images = images
        self.profile = profile
        self.keepsTexts = keepsTexts
        self.progress = progress
    }

    /// Recognises the sample and returns when it has ended. Blocks: never call it on the cooperative pool.
    ///
    /// - Parameters:
    ///   - configuration: of the workers, with the models' directory.
    ///   - prefetchBytes: memory for images on their way.
    ///   - reader: the profile's fallback engine. It reads the sample's low-confidence pages, at its usual price.
    func run(
        _ configuration: WorkerPoolConfiguration, stores: RemoteStores, prefetchBytes: Int,
        reader: ReaderDefinition?, conditions: EndpointConditions
    ) -> [PlanMeasurement] {
        guard !images.isEmpty else { return [] }
        let directory = DataDirectories.absolute("\(Files.temporaryFolder())/plan-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(atPath: directory) }
        var configuration = configuration
        configuration.slots = min(configuration.slots, images.count)
        let workers = SampleWorkers(
            alone: configuration, stores: stores, prefetchBytes: prefetchBytes, reader: reader, conditions: conditions,
            directory: directory)
        workers.start()
        warmUp(workers, in: directory)
        // For each worker one that it recognises, and one that is fetched meanwhile.
        let window: Int = min(2 * workers.slotCount, images.count)
        for (index, image) in images.enumerated() {
            if index >= window { finished.wait() }
            workers.recognise(image.assignment(index, profile)) { [self] slot, outcome in
                note(outcome, of: index, on: slot, cpuSeconds: slot.flatMap(workers.cpuSeconds))
                finished.signal()
            }
        }
        for _ in 0..<window { finished.wait() }
        workers.stop()
        return state.withLock { state in images.indices.compactMap { state.measurements[$0] } }
    }

    /// Has every worker read a test line, so that its start does not count as the time of an image.
    private func warmUp(_ workers: SampleWorkers, in directory: String) {
        let image = PlanImage(source: SourceReference(path: directory + "/line.pgm"), language: images[0].language)
        // If this fails, so does the line, and each worker's first image is not timed.
        try? Files.makeFolder(directory, permissions: 0o700)
        try? AtomicFile.replace(
            image.source.text, with: ModelTest(language: image.language, profile: profile).page, synchronises: false)
        var profile: Profile = profile
        profile.reader = nil
        for number in 0..<workers.slotCount {
            workers.recognise(image.assignment(images.count + number, profile)) { [self] slot, outcome in
                if let slot, case .recognised = outcome, let seconds = workers.cpuSeconds(of: slot) {
                    state.withLock { ($0.loaded[slot], $0.cpuSeconds[slot]) = ([image.language], seconds) }
                }
                finished.signal()
            }
        }
        for _ in 0..<workers.slotCount { finished.wait() }
    }

    private func note(_ outcome: WorkOutcome, of index: Int, on slot: SlotIndex?, cpuSeconds: Double?) {
        var measurement: PlanMeasurement
        switch outcome {
        case .recognised(let stored): measurement = Self.measurement(stored, pageCount: nil)
        case .recognisedFirstPart(let stored, let count): measurement = Self.measurement(stored, pageCount: count)
        case .failed(let failure): measurement = PlanMeasurement(failure: failure)
        case .returned: measurement = PlanMeasurement(failure: Failure(.interrupted, "given back"))
        }
        if !keepsTexts { measurement.texts = [] }
        let ended = state.withLock { state in
            measurement.isFirst =
                slot.map { state.loaded[$0, default: []].insert(images[index].language).inserted } ?? true
            if let slot, let cpuSeconds {
                measurement.cpuSeconds = max(
                    0, cpuSeconds - (state.cpuSeconds.updateValue(cpuSeconds, forKey: slot) ?? 0))
            }
            state.measurements[index] = measurement
            return state.measurements.count
        }
        progress(ended)
    }

    /// - Parameter pageCount: of the file, where only its first pages were recognised: the others take as long.
    private static func measurement(_ stored: StoredResult, pageCount: Int?) -> PlanMeasurement {
        guard let result = try? ResultCodec.decode(stored.body) else {
            return PlanMeasurement(failure: Failure(.workerProtocol, "a result that cannot be read"))
        }
        let part = pageCount.map { Double($0) / Double(max(1, result.pages.count)) } ?? 1
        return PlanMeasurement(
            seconds: Double(result.milliseconds) / 1_000 * part, confidence: result.confidence.map(Double.init),
            secondReadings: PlanReadings(result.pages, part: part), pageCount: result.pages.count,
            filePageCount: result.filePageCount, texts: result.pages.map(\.text))
    }
}
