// The thin shell around `NoticeReader`: asks at intervals, hands on what is new.

internal import ClusterModel
import FoundationEssentials

/// Decides when to poll the metadata service next: at a fixed interval, and with exponential backoff after failures.
/// Jitter keeps machines from retrying at the same moment.
package struct PollSchedule: Sendable {
    /// No further apart than this: a notice may give 30 s.
    private static let longest = Duration.seconds(30)
    private static let longestDoublings = 5

    private let interval: Duration
    private var failures = 0
    private var generator: SeededGenerator

    package init(interval: Duration, seed: UInt64) {
        self.interval = interval
        generator = SeededGenerator(seed: seed)
    }

    /// The wait after a round: the interval, or after failures up to 30 s, between half and the whole of it.
    package mutating func wait(afterFailure isFailure: Bool) -> Duration {
        failures = isFailure ? min(failures + 1, Self.longestDoublings) : 0
        guard failures > 0 else { return interval }
        let ceiling = max(interval, min(Self.longest, interval * (1 << failures)))
        return ceiling * Double.random(in: 0.5...1, using: &generator)
    }
}

/// Polls one metadata service for interruption notices until its task is cancelled.
package struct NoticeWatch: Sendable {
    private let service: MetadataService
    private let interval: Duration
    private let seed: UInt64

    /// - Parameters:
    ///   - interval: time between two polls.
    ///   - timeout: longest time for one request.
    ///   - seed: spreads the retries of machines that start together.
    package init(_ metadata: MetadataEndpoint, interval: Duration, timeout: Duration = .seconds(2), seed: UInt64) {
        service = MetadataService(metadata, timeout: timeout)
        self.interval = interval
        self.seed = seed
    }

    /// Returns when its task is cancelled.
    /// - Parameters:
    ///   - now: the clocks of the node.
    ///   - onChange: is given what is new, in order.
    package func run(
        now: @Sendable () -> ReadingTime = NoticeWatch.systemTime(),
        onChange: @Sendable (NoticeChange) async -> Void
    ) async {
        var reader = NoticeReader(cloud: service.metadata.cloud, interval: interval)
        var schedule = PollSchedule(interval: interval, seed: seed)
        while !Task.isCancelled {
            let (changes, isFailure) = await Self.round(&reader, service, now)
            guard !Task.isCancelled else { return }
            for change in changes { await onChange(change) }
            do { try await Task.sleep(for: schedule.wait(afterFailure: isFailure)) } catch { return }
        }
    }

    /// Asks all that there is to ask; after a failure of the connection the rest is not tried.
    package static func round(
        _ reader: inout NoticeReader, _ service: MetadataService, _ now: @Sendable () -> ReadingTime
    ) async -> (changes: [NoticeChange], isFailure: Bool) {
        var answers: [(question: MetadataRequest, answer: Result<MetadataResponse, MetadataError>)] = []
        var isFailure = false
        for question in reader.questions where !isFailure {
            do throws(MetadataError) {
                answers.append((question, .success(try await service.ask(question))))
            } catch {
                answers.append((question, .failure(error)))
                isFailure = true
            }
        }
        return (reader.take(answers, at: now()), isFailure)
    }

    /// The system's clocks, monotonic from this call on.
    package static func systemTime() -> @Sendable () -> ReadingTime {
        let epoch = ContinuousClock.now
        return {
            ReadingTime(
                instant: Instant(nanoseconds: (ContinuousClock.now - epoch).nanoseconds),
                wall: WallTime(seconds: Int64(Date().timeIntervalSince1970)))
        }
    }
}
