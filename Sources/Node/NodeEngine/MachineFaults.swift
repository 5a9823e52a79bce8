// What keeps this machine from recognising: models that fail the test page, and workers that cannot start
// (docs/internals/workers.md#machine-faults). Such faults use no attempt of a job.

import ClusterModel
import Coordination
import Dispatch
import Logging
import OCR
import Synchronization
import Wire
import WorkerPool

package final class MachineFaults: Sendable {
    private struct Model: Hashable {
        let name: String
        let set: Profile.ModelSet

        /// The line model. No language has this name.
        static let lines = Model(name: "", set: .fast)
        static let detector: Model = Model(name: JobRequirement.orientationModel, set: .fast)
    }

    private struct Finding {
        let test: ModelTest
        /// The state of the file, and the time, when the test began.
        let facts: ModelFileInfo?
        let began: ContinuousClock.Instant
        let failure: Failure?
    }

    private struct State {
        var passed: [Model: Finding] = [:]
        var broken: [Model: Finding] = [:]
        /// Why the latest worker of a slot did not start.
        var closed: [SlotIndex: Failure] = [:]
        var isWatching = false
        var isStopped = false
    }

    /// A broken model is tested again when its file has changed, and after `retestInterval` in any case.
    private static let watchIntervalSeconds: Int = 5
    private static let retestInterval: Duration = .seconds(60)
    /// Failed starts in a row that close a slot. The first may be the fast engine's fault.
    private static let failedStartCount: Int = 2

    let names: ModelNames
    package let store: ModelStore
    private let workers: WorkerPoolConfiguration
    private let installed: ModelFiles
    private let logger: Logger
    private let onSlotChange: @Sendable (_ hasNoWorker: Bool) -> Void
    private let state = Mutex(State())
    /// Runs one test at a time.
    private let tests = DispatchQueue(label: "model-tests")

    init(
        _ workers: WorkerPoolConfiguration, logger: Logger,
        onSlotChange: @escaping @Sendable (_ hasNoWorker: Bool) -> Void
    ) {
        self.workers = workers
        self.logger = logger
        self.onSlotChange = onSlotChange
        installed = ModelFiles(workers)
        names = ModelNames(workers)
        store = ModelStore(workers)
    }

    // MARK: Questions

    /// The models and slots that work now. Does not wait.
    var abilities: NodeAbilities {
        let (broken, closed) = state.withLock { (Array($0.broken.keys), Set($0.closed.keys)) }
        var abilities = NodeAbilities()
        abilities.closedSlots = closed
        var usable = closed.count < workers.slots ? installed.listings.mapValues(\.readable) : [:]
        usable[.fast]?.formUnion(store.held.map(\.description))
        let automatic = LanguageSpecification.automatic
        for model in broken {
            usable[model.set]?.remove(model.name)
            if model == .detector { usable = usable.mapValues { $0.subtracting([automatic]) } }
            if models(of: automatic, model.set).contains(model) { abilities.lacked[model.set] = [automatic] }
        }
        abilities.models = usable
        abilities.lineModels = broken.contains(.lines) ? [] : installed.lineModels
        abilities.hasBrokenDetector = broken.contains(.detector)
        return abilities
    }

    /// Digests by name: of the language models that were used, and of the line model while it is usable, which tells other
    /// nodes that this one has it. Blocks while a new line model is read.
    package var modelDigests: [String: String] {
        var digests: [String: String] = names.usedDigests
        if state.withLock({ $0.broken[.lines] == nil }), let digest = names.lineModelDigest {
            for name in workers.lineModel()?.names ?? [] { digests[name] = digest }
        }
        return digests
    }

    /// An entry of kind "model" for each unusable file, and one of kind "workers" if some cannot start.
    ///
    /// - Parameter failure: see `CoordinatorSnapshot.machineFault`. It adds an entry of kind "jobs".
    /// - Parameter needs: what jobs wait for. Unreadable files that no job needs are not reported.
    package func status(failing failure: Failure?, needs: [JobRequirement]) -> [Ocr_V1_WaitingStatus] {
        func entry(_ kind: String, _ what: String, _ reason: String) -> Ocr_V1_WaitingStatus {
            var status = Ocr_V1_WaitingStatus()
            (status.kind, status.what, status.reason) = (kind, what, reason)
            return status
        }
        let (broken, closed) = state.withLock { ($0.broken, $0.closed) }
        var reasons: [String: String] = [:]
        for (model, finding) in broken { reasons[path(of: model)] = finding.failure?.detail }
        let listings = installed.listings
        for case .language(let language, let set) in needs {
            for name in LanguageSpecification.names(in: language) ?? [] {
                let model = Model(
                    name: name == LanguageSpecification.automatic ? JobRequirement.orientationModel : name, set: set)
                if listings[set]?.unreadable.contains(model.name) == true {
                    reasons[path(of: model)] = "the file cannot be read"
                }
            }
        }
        var entries = reasons.sorted { $0.key < $1.key }.map { entry("model", $0.key, $0.value) }
        if let reason = closed.values.map(\.detail).min() {
            entries.append(entry("workers", "\(closed.count) of \(workers.slots)", reason))
        }
        if let failure { entries.append(entry("jobs", failure.code.name, failure.detail)) }
        return entries
    }

    // MARK: Events

    package func note(_ event: WorkerEvent) {
        switch event {
        case .started(let slot, _, _, _): set(slot, closedBecause: nil)
        case .startFailed(let slot, let failure, let consecutive, _):
            if consecutive >= Self.failedStartCount { set(slot, closedBecause: failure) }
        case .died, .recycled, .fastEngineTurnedOff: break
        }
    }

    private func set(_ slot: SlotIndex, closedBecause reason: Failure?) {
        state.withLock { state in
            let hasChanged = state.closed[slot]?.code != reason?.code
            state.closed[slot] = reason
            // Overload makes workers slow to start on all machines at once. Their jobs are stolen, and the shards stay.
            if hasChanged { onSlotChange(state.closed.values.count { $0.code != .timeout } >= workers.slots) }
        }
    }

    /// The outcome that counts: `returned` for a failure that is this machine's fault. Blocks while models are tested.
    func judge(_ outcome: WorkOutcome, of assignment: Assignment) -> WorkOutcome {
        // Only the temporary node of `run` starts its workers on demand, and it has no peers to compare models with.
        if case .recognised = outcome, !workers.startsOnDemand {
            for model in models(of: assignment.specification.language, assignment.profile.models) {
                names.noteUse(of: model.name, model.set)
            }
        }
        guard case .failed(let failure) = outcome else { return outcome }
        switch failure.code {
        case .workerCrashed, .workerKilled, .workerProtocol, .engineError, .outOfMemory, .timeout, .cpuLimit,
            .languageUnavailable:
            break
        default: return outcome
        }
        let failedAt = ContinuousClock.now
        let isFullSize = failure.code == .outOfMemory || failure.code == .workerKilled
        installed.forget()
        for model in AdaptedModel.all(in: assignment.specification.language) { _ = store.read(model) }
        if canRun(assignment) { tests.sync { examine(assignment, failedAt: failedAt, isFullSize: isFullSize) } }
        return canRun(assignment) && !isStopped ? outcome : .returned
    }

    /// Cancels tests.
    package func stop() { state.withLock { $0.isStopped = true } }

    // MARK: Tests

    private var isStopped: Bool { state.withLock { $0.isStopped } }

    private func support(for assignment: Assignment) -> [JobRequirement] {
        JobRequirement.support(for: assignment.profile, language: assignment.specification.language)
    }

    private func canRun(_ assignment: Assignment) -> Bool {
        let abilities: NodeAbilities = abilities
        let language = JobRequirement.language(assignment.specification.language, assignment.profile.models)
        return (support(for: assignment) + [language]).allSatisfy { need in
            switch need {
            case .language(let name, let set): abilities.canRead(name, set)
            case .option(let pair): abilities.supports(pair)
            case .reader, .origin: true
            }
        }
    }

    /// Tests the models of a job until one fails. The orientation and line models come last: their tests need a working language.
    private func examine(_ assignment: Assignment, failedAt: ContinuousClock.Instant, isFullSize: Bool) {
        let (language, set) = (assignment.specification.language, assignment.profile.models)
        var needed = models(of: language, set)
        for case .language(JobRequirement.orientationModel, let own) in support(for: assignment) {
            needed.append(Model(name: JobRequirement.orientationModel, set: own))
        }
        guard let first = needed.first else { return }
        if assignment.profile.quality == .auto { needed += installedDetector }
        if assignment.profile.needsLineModel { needed.append(.lines) }
        for model in needed where canRun(assignment) {
            if let known = state.withLock({ $0.passed[model] }), known.facts == facts(of: model) {
                // One test of the first model shows that the machine works; the others only have to be unchanged.
                if model != first && model != .lines || known.began >= failedAt { continue }
            }
            var profile = Profile(models: set)
            let isDetector = model.name == JobRequirement.orientationModel
            if isDetector, model.set == .fast { profile.rotatesPages = true }
            if isDetector, model.set == .best { profile.pageSegmentationMode = 1 }
            if model == .lines { profile.quality = .best }
            var test = ModelTest(language: isDetector || model == .lines ? first.name : model.name, profile: profile)
            test.isFullSize = isFullSize
            run(test, of: model)
        }
    }

    private func run(_ test: ModelTest, of model: Model) {
        guard !isStopped else { return }
        let (before, began) = (facts(of: model), ContinuousClock.now)
        let failure: Failure?
        switch test.run(workers, isCancelled: { isStopped }) {
        case .unknown: return
        case .passed: failure = nil
        case .failed(let reason): failure = reason
        }
        let finding = Finding(test: test, facts: before, began: began, failure: failure)
        let wasBroken: Bool = state.withLock { state in
            let wasBroken = state.broken[model] != nil
            state.passed[model] = failure == nil ? finding : nil
            state.broken[model] = failure == nil ? nil : finding
            return wasBroken
        }
        if let failure, !wasBroken {
            logger.error("\(path(of: model)) fails the test page; its jobs wait or go to other nodes: \(failure.text)")
        } else if failure == nil, wasBroken {
            logger.notice("\(path(of: model)) works again")
        }
        watch()
    }

    /// Schedules the next check of the broken models, if there are any.
    private func watch() {
        let isWanted: Bool = state.withLock { state in
            guard !state.isWatching, !state.broken.isEmpty, !state.isStopped else { return false }
            state.isWatching = true
            return true
        }
        guard isWanted else { return }
        tests.asyncAfter(deadline: .now() + .seconds(Self.watchIntervalSeconds)) { [self] in
            for (model, finding) in state.withLock({ $0.broken }) {
                let current = facts(of: model)
                if current == nil {
                    state.withLock { $0.broken[model] = nil }
                } else if current != finding.facts || ContinuousClock.now - finding.began >= Self.retestInterval {
                    run(finding.test, of: model)
                }
            }
            state.withLock { $0.isWatching = false }
            watch()
        }
    }

    // MARK: Files

    private func models(of language: String, _ set: Profile.ModelSet) -> [Model] {
        guard LanguageSpecification.isAutomatic(language) else {
            return (LanguageSpecification.names(in: language) ?? []).map { Model(name: $0, set: set) }
        }
        return LanguageCandidates.names(language, in: directory(of: Model(name: language, set: set))).map {
            Model(name: $0, set: set)
        } + installedDetector
    }

    private var installedDetector: [Model] { facts(of: .detector) == nil ? [] : [.detector] }

    private func directory(of model: Model) -> String {
        workers.directory(of: model.name, model.set) ?? workers.tessdata
    }

    private func path(of model: Model) -> String {
        guard model == .lines else { return ModelDirectory.path(of: model.name, in: directory(of: model)) }
        return "\(workers.lineModel()?.directory ?? LineModelFiles.name)/\(LineModelFiles.modelFile)"
    }

    private func facts(of model: Model) -> ModelFileInfo? { ModelDirectory.facts(ofPath: path(of: model)) }
}
