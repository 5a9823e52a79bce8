// The two formats of a node's log (docs/operating/monitoring.md#logs).

import ClusterModel
import FoundationEssentials
import Logging

/// How log lines are written.
package enum LogFormat: String, Sendable {
    /// For people. The message names everything, so metadata is left out.
    case text
    /// One object per line, with the metadata as further keys.
    case json
}

/// Formats entries and passes each line on.
struct LineLogHandler: LogHandler {
    private struct Stream: TextOutputStream, Sendable {
        let take: @Sendable (String) -> Void
        func write(_ text: String) { take(text) }
    }

    let label: String
    let format: LogFormat
    let take: @Sendable (String) -> Void
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level = .info

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        switch format {
        case .text:
            var plain: LogEvent = event
            plain.metadata = nil
            StreamLogHandler(label: label, stream: Stream(take: take)).log(event: plain)
        case .json:
            var fields: [String: String] = metadata.merging(event.metadata ?? [:]) { $1 }.mapValues(\.description)
            fields["time"] = Date().formatted(Date.ISO8601FormatStyle(includingFractionalSeconds: true))
            fields["level"] = event.level.rawValue
            fields["message"] = event.message.description
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            // A dictionary of strings always encodes.
            take(String(decoding: (try? encoder.encode(fields)) ?? Data(), as: UTF8.self) + "\n")
        }
    }
}

extension Logger.Metadata {
    /// The metadata of a line about a job.
    package static func job(_ key: JobKey, _ source: SourceReference) -> Logger.Metadata {
        ["job": "\(key)", "source": "\(source.text)"]
    }

    /// The metadata of a line about another node.
    package static func peer(_ id: NodeID) -> Logger.Metadata { ["peer": "\(id)"] }
}
