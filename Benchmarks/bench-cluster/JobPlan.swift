// The numbered jobs of a measurement: the source that names each, and how long each takes.

import ArgumentParser
internal import ClusterModel
import Foundation

/// The time that each job of `bench-cluster work` takes, by its number.
struct JobPlan: Sendable {
    private let durations: [Duration]

    /// - Parameters:
    ///   - path: a file with a line for each job: its seconds at speed 1.
    ///   - speed: the factor by which this node's workers are faster.
    init(secondsAt path: String, speed: Double) throws {
        guard speed > 0 else { throw ValidationError("--speed must be above 0") }
        durations = try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").map { line in
            guard let seconds = Double(line), seconds > 0, seconds.isFinite else {
                throw ValidationError("\(path): '\(line)' is not a number of seconds above 0")
            }
            return .seconds(seconds / speed)
        }
        guard !durations.isEmpty else { throw ValidationError("\(path) is empty; write the seconds of a job per line") }
    }

    /// A path that nobody opens, and whose last digits are the number of the job.
    static func source(ofJob number: Int) -> String { "/scans/volume-\(number / 1_000)/page-\(number).tif" }

    /// The duration of the job with this source. The plan repeats if there are more jobs than lines.
    func duration(of source: SourceReference) -> Duration {
        let number = source.text.split { !$0.isNumber }.last.flatMap { Int($0) } ?? 0
        return durations[number % durations.count]
    }
}
