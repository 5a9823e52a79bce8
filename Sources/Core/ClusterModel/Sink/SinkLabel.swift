// The label of a batch in a sink (docs/reference/formats.md#sink-layout).

/// `batch.json` of a sink: of which batch its segments are. Written before the first of them.
package struct SinkLabel: SinkFile, Hashable {
    package static let name = "batch.json"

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
    /// The `Batch.identity` of each creation of the removed batches that used this location. Their objects are never read.
    package var removed: [String]?

    package init(batch: String, created: Int64, profile: Profile, language: String) {
        self.batch = batch
        self.created = created
        outputs = profile.outputs.map(\.rawValue)
        options = Dictionary(uniqueKeysWithValues: Profile.options.map { ($0.name, $0.text(profile)) })
            .merging(profile.unknownOptions) { $1 }
        if !profile.autoModels.isEmpty { options?[Profile.recordedModels.name] = Profile.recordedModels.text(profile) }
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
}

extension Batch {
    /// What the batch's objects in a sink carry: 16 hexadecimal digits, of its oldest live creation.
    package var identity: String { (allCreations.first { $0.removal == nil } ?? impliedCreation).identity }
}

extension BatchCreation {
    /// See `Batch.identity`.
    package var identity: String {
        let digits = String(InventoryHash.of(nonce, UInt64(bitPattern: seconds)), radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
