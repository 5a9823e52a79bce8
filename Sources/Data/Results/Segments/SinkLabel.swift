// The label of a batch in a sink (docs/reference/formats.md#sink-layout).

import ClusterModel
internal import FoundationEssentials

/// `batch.json` of a sink: of which batch its segments are. Written before the first of them.
package struct SinkLabel: Codable, Hashable, Sendable {
    package static let name = "batch.json"
    package static let byteLimit = 64 << 10

    package var version = 1
    package var batch: String
    /// Seconds since 1970.
    package var created: Int64
    package var outputs: [String]
    /// `Profile.options` by name, and the language of the batch; nil in the label of an earlier release.
    package var options: [String: String]?
    package var language: String?
    /// True once a cluster has taken the sink over with jobs in it.
    package var resumed: Bool?
    /// Distinguishes the batch's journal from those of removed batches that used this location; nil if there were none.
    package var journal: String?

    package init(batch: String, created: Int64, profile: Profile, language: String) {
        self.batch = batch
        self.created = created
        outputs = profile.outputs.map(\.rawValue)
        options = Dictionary(uniqueKeysWithValues: Profile.options.map { ($0.name, $0.text(profile)) })
            .merging(profile.unknownOptions) { $1 }
        self.language = language
    }

    /// How the batch of this label was made where a submission asks for something else: "psm 3, not 6". Only what the label
    /// names is compared.
    package func differences(from profile: Profile, language wanted: String) -> [String] {
        var pairs = Profile.options.compactMap { option -> (name: String, then: String, now: String)? in
            // An option that came after the label was written had its default then.
            let then = options.map { $0[option.name] ?? option.text(.standard) }
            return then.map { (option.name, $0, option.text(profile)) }
        }
        if options == nil {
            let now = profile.outputs.map(\.rawValue)
            pairs.append(("outputs", outputs.joined(separator: ","), now.joined(separator: ",")))
        }
        if let language { pairs.append(("language", language, wanted)) }
        return pairs.filter { $0.then != $0.now }.map { pair in
            guard Profile.option(pair.name)?.kind != .lines else { return "other \(pair.name)" }
            return
                "\(pair.name) \(pair.then.isEmpty ? "unset" : pair.then), not \(pair.now.isEmpty ? "unset" : pair.now)"
        }
    }

    package var json: [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        // Nothing in it cannot be encoded.
        return ((try? encoder.encode(self)).map(Array.init) ?? []) + [0x0A]
    }

    /// Nil for what is none, or of a newer version.
    package init?(json: [UInt8]) {
        guard let label = try? JSONDecoder().decode(SinkLabel.self, from: Data(json)), label.version == 1 else {
            return nil
        }
        self = label
    }
}
