// The jobs of a simulated cluster: what happens when they are run, and what was promised about them.

internal import ClusterModel
internal import Coordination

/// What happens when a worker runs a simulated job.
enum Behaviour: Hashable {
    case succeeds
    case failsPermanently
    /// That many starts end in a transient failure.
    case failsAtFirst(Int)
    case fails
    /// That many starts take the whole node with them.
    case killsNodeAtFirst(Int)
    case killsNode
}

/// What somebody was told about a job, and may rely on.
struct Promise {
    /// Disks that held it when it was promised, and how many disks had been lost until then.
    var copies: Int
    var lossesBefore: Int
    var epoch: UInt32
    /// The result of that epoch was safe too.
    var isDone: Bool
}

struct SimulatedJob {
    let key: JobKey
    let batch: BatchID
    let behaviour: Behaviour
    let duration: Duration
    /// With which it was submitted.
    let language: String
    /// Of a job of a second pass: the one whose result it may better.
    var first: JobKey?

    /// Of the first part of a split file.
    var filePageCount: Int?

    /// Its batch was asked to be removed: nothing is promised any more.
    var mayBeGone = false
    var promise: Promise?
    var mayBeCancelled = false
    /// A second pass found nobody who had its result, which was on disks that nobody could ask.
    var isFirstMissing = false
    /// The sink has lost an object that had it.
    var hasLostLine: Bool = false
    /// It has failed on a machine where every job fails.
    var hasMetFailingMachine: Bool = false
    var starts = 0
    /// Attempts that ended in a failure that counts, and starts that ended in nothing, in all epochs.
    var transientFailures = 0
    var interruptions = 0
    /// An attempt at the node to which it was given: two sides of a cut may give out the same number.
    struct Attempt: Hashable {
        let epoch: UInt32
        let number: UInt32
        let node: NodeID

        init(epoch: UInt32, number: UInt32, node: NodeID) {
            self.epoch = epoch
            self.number = number
            self.node = node
        }

        init(_ assignment: Assignment, at node: NodeID) {
            self.init(epoch: assignment.epoch, number: assignment.attempt, node: node)
        }
    }

    /// Attempts that were given out, and those that have ended in a result or a failure.
    var opened: Set<Attempt> = []
    var ended: Set<Attempt> = []
    /// Ends with a result, by epoch.
    var results: [UInt32: Int] = [:]

    init(
        key: JobKey, batch: BatchID, behaviour: Behaviour, duration: Duration, language: String, first: JobKey? = nil,
        mayBeGone: Bool
    ) {
        self.key = key
        self.batch = batch
        self.behaviour = behaviour
        self.duration = duration
        self.language = language
        self.first = first
        self.mayBeGone = mayBeGone
    }

    var openCount: Int { opened.count - ended.count }
    /// The most attempts whose end nobody knew at one time: a node that stood still may tell of one after the job was given
    /// up.
    private(set) var openPeak = 0

    /// An attempt was given out: a returned one may be, under the same number.
    mutating func open(_ attempt: Attempt) {
        opened.insert(attempt)
        ended.remove(attempt)
        openPeak = max(openPeak, openCount)
    }

    mutating func end(_ attempt: Attempt) { ended.insert(attempt) }

    /// A node is gone: attempts of which only it knew the end look to all others as if they had none.
    mutating func forgetEnds(at node: NodeID, known: (Attempt) -> Bool) {
        let forgotten = ended.filter { $0.node == node && !known($0) }
        ended.subtract(forgotten)
        openPeak = max(openPeak, openCount)
    }

    /// A job of a second pass is run again whenever the answer of the first one's primary is lost with its node: not counted.
    var duplicates: Int { first != nil ? 0 : results.values.reduce(0) { $0 + max(0, $1 - 1) } }
}

/// All jobs that clients have ever submitted to a simulated cluster, by key and in order of submission.
struct JobRegistry {
    private(set) var jobs: [SimulatedJob] = []
    private var index: [JobKey: Int] = [:]

    subscript(key: JobKey) -> SimulatedJob? { index[key].map { jobs[$0] } }

    mutating func edit(_ key: JobKey, _ body: (inout SimulatedJob) -> Void) {
        if let position = index[key] { body(&jobs[position]) }
    }

    mutating func editAll(_ body: (inout SimulatedJob) -> Void) {
        for position in jobs.indices { body(&jobs[position]) }
    }

    /// Adds it unless it is there.
    mutating func add(_ job: @autoclosure () -> SimulatedJob, key: JobKey) {
        guard index[key] == nil else { return }
        index[key] = jobs.count
        jobs.append(job())
    }

    /// A key as good as that of SHA-256: spread evenly, the same for the same job.
    static func key(_ batch: BatchID, _ number: Int) -> JobKey {
        var seed = UInt64(batch.generation) << 32 | UInt64(number)
        for byte in batch.name.utf8 { seed = (seed ^ UInt64(byte)) &* 0x100_0000_01B3 }
        var generator = SeededGenerator(seed: seed)
        return JobKey(Bits128(high: generator.next(), low: generator.next()))
    }

    private static let partKey: @Sendable (BatchID, SourceReference, PageRange) -> JobKey =
        CoordinatorConfiguration(node: NodeID(Bits128(high: 0, low: 0)), slotCount: 1, seed: 0).makeKey

    /// The key of a file or of one of its parts.
    @Sendable static func key(_ batch: BatchID, _ source: SourceReference, _ pages: PageRange) -> JobKey {
        guard pages == .all, let number = number(of: source) else { return partKey(batch, source, pages) }
        return key(batch, number)
    }

    /// The number with which the name of a simulated file ends.
    static func number(of source: SourceReference) -> Int? {
        source.bytes.split(separator: UInt8(ascii: "/")).last.flatMap { Int(String(decoding: $0, as: UTF8.self)) }
    }

    /// The result of a job: the same wherever it is run, unless the engines differ.
    ///
    /// - Parameter filePageCount: for the first part of a split file.
    static func result(_ key: JobKey, language: String, engine: UInt64, filePageCount: Int? = nil) -> StoredResult {
        var seed = key.bits.high ^ key.bits.low &+ engine &* 0x9E37_79B9
        for byte in language.utf8 { seed = (seed ^ UInt64(byte)) &* 0x100_0000_01B3 }
        var generator = SeededGenerator(seed: seed)
        let digest = Bits128(high: generator.next(), low: generator.next())
        return StoredResult(digest: digest, body: digest.bytes + (filePageCount.map { [UInt8($0)] } ?? []))
    }
}

/// The body of a simulated result is its digest, which stands for the text, and then the page count of a split file.
extension StoredResult {
    private static let textByteCount: Int = 16

    var hasText: Bool { body.count >= Self.textByteCount }
    var stub: StoredResult { hasText ? StoredResult(digest: digest, body: Array(body[Self.textByteCount...])) : self }
    var whole: StoredResult { StoredResult(digest: digest, body: digest.bytes + stub.body) }
    var filePageCount: Int? { stub.body.first.map(Int.init) }
}
