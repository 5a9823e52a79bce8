// How workers are run.

import ClusterModel
import SystemSupport

/// Where the line model is.
package struct LineModelLocation: Hashable, Sendable {
    package let directory: String
    /// Changes when one of its files does. Only for comparisons within this process.
    package let revision: Int
    /// Those of `Profile.lineModels` that it has.
    package let names: [String]

    package init(directory: String, revision: Int = 0, names: [String] = [Profile.lineModel]) {
        self.names = names
        self.directory = directory
        self.revision = revision
    }
}

package struct WorkerPoolConfiguration: Sendable {
    /// What starts this program again, so that node and worker match.
    package static let ownExecutable: String = Installation.current.executable

    package var executable: String
    package var arguments: [String]
    /// 1...`Limits.workerCount`.
    package var slots: Int
    /// Directory of the models: with the optional ones all that a sandboxed worker may read.
    package var tessdata: String
    /// The directory for the jobs that name an `AdaptedModel`; nil outside a node.
    package var adaptedModels: String?
    /// Finds the directory that has replaced `tessdata` since the start, or else that one; nil if it is unknown.
    package var latestTessdata: @Sendable () -> String? = { nil }
    /// Finds the optional models, which may be installed while the pool runs; nil while there are none.
    package var bestTessdata: @Sendable () -> String? = { nil }
    package var lineModel: @Sendable () -> LineModelLocation? = { nil }
    /// For a pool that may live for only one small job: a slot starts its first worker when it gets a job.
    package var startsOnDemand: Bool = false
    /// Added to the node's own, 0...19.
    package var niceness = 10
    /// Address space of one worker; 0 is unlimited (needed under AddressSanitizer).
    package var memoryLimitBytes: UInt64 = 4 << 30
    /// Processor time per page, asked of the recogniser; should be below `hardDeadline`. Zero is none.
    package var softDeadline = Duration.seconds(150)
    /// Processor time per page, by SIGKILL. The first page's counts from the handing over of the job. Also the time in which a
    /// worker has to get some: one that stands still is ended.
    package var hardDeadline = Duration.seconds(180)
    /// Time per page by the clock on the wall, whatever the machine gives the worker; `hardDeadline` where that is more.
    package var wallDeadline = Duration.seconds(1_800)
    /// Processor time per page, by SIGXCPU, whole seconds; zero is unlimited. Above `hardDeadline` it never strikes.
    package var cpuLimit = Duration.seconds(180)
    /// From the spawn of a worker to its readiness, by SIGKILL.
    package var startDeadline = Duration.seconds(30)
    /// Pause after a failed start, doubled with each further one up to `startBackoffLimit`.
    package var startBackoff = Duration.milliseconds(100)
    package var startBackoffLimit = Duration.seconds(30)
    package var recycleAfterJobs = 500
    package var recycleRSSBytes = 1_536 << 20
    package var sandbox = SandboxPolicy.enforced
    /// Why workers are not to use the fast functions; nil if they are.
    package var fastEngineOff: String?
    /// Read and extend the records of passed self-tests for the workers, which can write no file. A record is untrusted text.
    package var cachedSelfTests: @Sendable () -> String = { "" }
    package var cacheSelfTest: @Sendable (String) -> Void = { _ in }
    /// One job in so many is also read by the library's own functions, to see that the results are the same; 0 is none.
    package var comparedJobInterval: UInt64 = 10_000
    package var limits = RecognitionLimits()
    /// By reader, the longer side of the pictures that it gets. Other readers get them at full size.
    package var pictureSidePixels: [String: Int] = [:]

    package init(
        executable: String = WorkerPoolConfiguration.ownExecutable, arguments: [String] = ["worker"], slots: Int,
        tessdata: String
    ) {
        self.executable = executable
        self.arguments = arguments
        self.slots = slots
        self.tessdata = tessdata
    }

    /// The directory from which a model or a specification is loaded; nil if there is none.
    package func directory(of language: String, _ set: Profile.ModelSet) -> String? {
        set == .best ? bestTessdata() : AdaptedModel.all(in: language).isEmpty ? tessdata : adaptedModels
    }
}

/// What an operator may want to hear of; the renderer of logs and metrics is elsewhere.
package enum WorkerEvent: Hashable, Sendable {
    case started(slot: SlotIndex, pid: Int32, sandbox: SandboxReport, engine: EngineReport)
    /// No worker of the pool uses the fast functions any more.
    case fastEngineTurnedOff(because: String)
    /// A worker could not be started; jobs of the slot wait. `consecutive` counts from 1.
    case startFailed(slot: SlotIndex, failure: Failure, consecutive: Int, retryIn: Duration)
    /// A worker ended that was not asked to. `job` is what it was running.
    case died(slot: SlotIndex, pid: Int32, job: JobKey?, failure: Failure)
    case recycled(slot: SlotIndex, pid: Int32, jobs: Int, rssBytes: Int)
}

/// What a slot does now.
package struct SlotStatistics: Hashable, Sendable {
    package enum State: String, Hashable, Sendable {
        case starting, idle, busy, backingOff = "backing-off", stopped
    }

    package var state = State.starting
    package var pid: Int32?
    /// What it works at, and what of it people are told.
    package var job: JobKey?
    package var source: SourceReference?
    package var jobLanguage: String?
    /// When the running job was handed over.
    package var jobStarted: Instant?
    package var jobsDone = 0
    /// Workers started after the first.
    package var restarts = 0
    /// Those that the living worker has loaded.
    package var languages: [String] = []
    /// Of the living worker; 0 where it cannot be read.
    package var rssBytes = 0
    /// Of all workers of this slot so far, the living one included.
    package var cpuSeconds = 0.0

    package init() {}

    mutating func begin(_ assignment: Assignment, at now: Instant) {
        state = .busy
        job = assignment.key
        source = assignment.specification.source
        jobLanguage = assignment.specification.language
        jobStarted = now
    }

    mutating func endJob() {
        job = nil
        source = nil
        jobLanguage = nil
        jobStarted = nil
    }
}
